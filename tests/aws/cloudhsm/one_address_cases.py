"""How new HSMs get their addresses on a machine with only 127.0.0.1; test_one_address.py runs this on one."""

import socket
import subprocess
from collections.abc import Iterator
from contextlib import ExitStack, closing, contextmanager
from ipaddress import IPv4Address, IPv4Network

import pytest
from botocore.exceptions import ClientError

from bridge.aws.cloudhsm.resource_records import HSM
from bridge.cluster.identifiers import devices
from bridge.locate.hsm_address import reachable_address, stand_in_port
from support.aws.customer import Customer
from support.aws.place import served_cluster
from support.cli.command import answer, run
from support.needs import SEARCH_PATH
from support.server.daemon import Daemon, serving
from support.waiting import until

PORTS = 20743


@pytest.fixture
def cluster(customer: Customer) -> str:
    return customer.new_cluster()


@pytest.fixture
def addresses(customer: Customer, cluster: str) -> list[str]:
    """The addresses that an HSM of the cluster can get."""
    (subnet,) = customer.client("ec2").describe_subnets(SubnetIds=["subnet-11111111"])["Subnets"]
    return [str(address) for address in IPv4Network(subnet["CidrBlock"])][4:-1]


def occupy(stack: ExitStack, addresses: list[str]) -> None:
    for address in addresses:
        stack.enter_context(socket.create_server(("127.0.0.1", stand_in_port(address))))


@contextmanager
def added_address(address: str) -> Iterator[None]:
    def ip(*words: str) -> str:
        return subprocess.check_output(["ip", *words], env={"PATH": SEARCH_PATH}, text=True)

    (only,) = ip("-o", "-4", "address", "show").splitlines()
    assert " 127.0.0.1/32 " in only, "this is not the test's own network"

    ip("address", "add", address, "dev", "lo")
    try:
        yield
    finally:
        ip("address", "del", address, "dev", "lo")


def add_hsm_with_the_port_of(customer: Customer, address: str) -> None:
    """Give another cluster an HSM with another address and the same port, as one from Linux may have."""
    hsm = customer.add_hsm(customer.new_cluster())
    with customer.hsm.editing(HSM, customer.hsm.home_place, hsm) as record:
        record["_address"] = str(IPv4Address(address) + PORTS)


@pytest.mark.parametrize(
    ("named", "reached"),
    [
        (("127.0.1.1", 2223), ("127.0.0.1", 18472)),
        (("127.254.253.254", 2223), ("127.0.0.1", 31266)),
        (("127.0.1.1", 2224), ("127.0.1.1", 2224)),
        (("127.0.0.1", 2223), ("127.0.0.1", 2223)),
        (("127.0.1.256", 2223), ("127.0.1.256", 2223)),
        (("10.0.1.5", 2223), ("10.0.1.5", 2223)),
        (("localhost", 2223), ("localhost", 2223)),
    ],
)
def test_a_port_stands_in_only_for_the_address_of_an_hsm(named, reached):
    """Java computes the same ports, and configuration files may name them."""
    assert reachable_address(*named) == reached


def test_a_new_hsm_avoids_the_ports_of_programs_and_of_other_hsms(customer, cluster, addresses):
    free, of_hsm, *of_programs = addresses
    with ExitStack() as stack:
        add_hsm_with_the_port_of(customer, of_hsm)
        occupy(stack, of_programs)
        assert customer.add_hsm(cluster)["EniIp"] == free

        with pytest.raises(ClientError, match="has no free address"):
            customer.add_hsm(customer.new_cluster())


def test_an_address_outside_loopback_gets_a_free_port_too(customer, cluster, addresses):
    with ExitStack() as stack:
        occupy(stack, addresses[1:])
        customer.add_hsm(cluster, IpAddress="10.0.1.5")

    assert [hsm["_address"] for _, _, hsm in customer.hsm.records.scan(HSM)] == addresses[:1]


def test_a_wanted_address_with_the_port_of_another_hsm_is_refused(customer, cluster, addresses):
    add_hsm_with_the_port_of(customer, addresses[0])

    with pytest.raises(ClientError, match="Name another address, or none"):
        customer.add_hsm(cluster, IpAddress=addresses[0])
    assert customer.add_hsm(cluster, IpAddress=addresses[1])["EniIp"] == addresses[1]


def test_the_daemon_names_a_port_that_another_program_has_and_takes_it_later():
    with served_cluster() as place:
        place.daemon.stop()
        with ExitStack() as stack:
            occupy(stack, [place.host])
            place.daemon.start()
            log = place.daemon.errors.read_text()

        assert f"Cannot listen on 127.0.0.1:{stand_in_port(place.host)}" in log
        assert "replace the HSM" in log
        until(lambda: place.daemon.facts()["listen"], "it listens")
        place.connect().close()


def test_a_cluster_from_linux_keeps_its_address_and_moves_there_when_it_is_added():
    with ExitStack() as stack:
        with added_address("127.0.0.2/8"):  # all of them, as on Linux
            place = stack.enter_context(served_cluster())
            assert place.daemon.facts()["listen"] == [f"{place.host}:2223"]
            place.daemon.stop()

        place.daemon.start()
        assert place.daemon.facts()["listen"] == [f"127.0.0.1:{stand_in_port(place.host)}"]
        place.connect().close()

        with added_address(f"{place.host}/32"):
            until(lambda: place.daemon.facts()["listen"] == [f"{place.host}:2223"], "it has moved")
            place.connect().close()


def test_a_clone_has_the_same_ca_and_its_own_port():
    with served_cluster() as place:
        clone = place.home.with_name("clone")
        cloned = run(place.home, {}, "cluster", "clone", clone)
        assert cloned.exit_code == 0, cloned.output
        hsm, _ = devices(clone)
        place.add_alice()

        def has_alice(address: str) -> bool:
            with closing(place.connect(address)) as session:
                return "alice" in {user.name for user in session.users()}

        with serving(Daemon(clone)):
            assert has_alice(place.host)
            assert not has_alice(hsm.membership.address)


def test_a_cluster_with_a_port_for_other_machines_is_configured_at_127_0_0_1(customer):
    cluster = customer.active_cluster()
    with customer.hsm.editing("cluster", customer.hsm.home_place, {"ClusterId": cluster}) as record:
        record["_port"] = 2223

    answer(run(customer.folder, {}, "configure", "--cluster-id", cluster))

    assert '"hostname": "127.0.0.1"' in (customer.folder / "cloudhsm-jce.cfg").read_text()
