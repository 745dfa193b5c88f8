"""When ``hsmbridge aws`` has returned, its start or its stop is complete."""

import os
import signal
import socket
import tempfile
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from pathlib import Path
from typing import NamedTuple
from urllib.parse import urlsplit

import pytest

from bridge.aws.cloudhsm.delays import DAY
from bridge.aws.http.server_files import aws_path, read_server_info
from bridge.cli.commands.aws import cluster_daemons
from bridge.cluster.interprocess_lock import InterProcessLock
from bridge.server import control
from bridge.server.client import connect
from bridge.server.home_lock import is_served
from bridge.server.hsm_listeners import hsm_addresses
from bridge.server.listeners import Address, tcp_listener
from bridge.store.disk.layout import CUSTOMER_CA, IDENTITY, MASTER_KEY
from bridge.store.disk.sqlite import DATABASE
from support.aws.account import Clock
from support.aws.customer import Customer, services_of_server
from support.aws.served import Served
from support.cli.command import process, run
from support.waiting import until

pytestmark = pytest.mark.programs


class Stopped(NamedTuple):
    """A home without a server, and the home and the addresses of its active cluster."""

    home: Path
    cluster: Path
    addresses: list[Address]

    def answering_hsms(self) -> list[Address]:
        """Ask each HSM once."""
        return [address for address in self.addresses if self._answers(address)]

    def _answers(self, address: Address) -> bool:
        with socket.socket() as probe:
            if probe.connect_ex(address):
                return False
        with closing(connect(str(address), ca=self.cluster / IDENTITY / CUSTOMER_CA)) as session:
            return bool(session.users())


@pytest.fixture
def stopped() -> Iterator[Stopped]:
    with tempfile.TemporaryDirectory(prefix="hb", dir="/tmp") as folder:  # the socket's path must be short
        with closing(Customer(Path(folder))) as customer:
            identifier = customer.active_cluster()
            customer.add_hsm(identifier, "b")
        cluster = customer.home(identifier)
        yield Stopped(Path(folder), cluster, list(hsm_addresses(cluster)))


def test_the_hsms_answer_after_a_start_and_their_ports_are_free_after_a_stop(stopped):
    with Served(stopped.home) as server:
        assert stopped.answering_hsms() == stopped.addresses

    for address in (*stopped.addresses, Address("127.0.0.1", urlsplit(server.url).port)):
        tcp_listener(address).close()
    assert not is_served(stopped.cluster)
    assert not is_served(aws_path(stopped.home))


def test_the_hsms_answer_also_if_the_server_ran_already(stopped):
    with Served(stopped.home) as server:
        control.stop(stopped.cluster)
        server.run()
        assert stopped.answering_hsms() == stopped.addresses


def test_a_backup_that_waits_for_a_lock_delays_no_daemon(stopped):
    with (
        services_of_server(stopped.home, in_threads=True) as services,
        ThreadPoolExecutor() as timer,
        InterProcessLock(stopped.cluster),
    ):
        first_round = timer.submit(services["cloudhsmv2"].run_due_tasks, Clock().now + 2 * DAY)
        until(lambda: stopped.answering_hsms() == stopped.addresses, "the HSMs")
        assert not first_round.done()


def test_a_stop_ends_the_daemons_of_a_killed_server(stopped):
    folder = aws_path(stopped.home)
    with Served(stopped.home):
        os.kill(read_server_info(folder)["pid"], signal.SIGKILL)
        until(lambda: not is_served(folder), "the end of the server")
        assert is_served(stopped.cluster)

    assert not is_served(stopped.cluster)

    try:
        assert process(stopped.cluster, {}, "serve", "--on-demand").returncode == 0
        assert run(stopped.home, {}, "aws", "--stop").exit_code == 0
        assert is_served(stopped.cluster), "a program's daemon is not the server's"
    finally:
        control.stop(stopped.cluster)


def test_a_damaged_hsm_gets_a_warning_and_the_other_answers(stopped, monkeypatch):
    monkeypatch.setattr(cluster_daemons, "_LISTEN_SECONDS", 0.1)
    (stopped.cluster / DATABASE).write_text("damaged")
    with Served(stopped.home):
        result = run(stopped.home, {}, "aws")
        assert stopped.answering_hsms() == stopped.addresses[1:]

    assert result.exit_code == 0
    assert f"An HSM of {stopped.cluster.name} does not answer at its address." in result.stderr


def test_a_cluster_that_cannot_be_served_gets_a_warning(stopped, monkeypatch):
    monkeypatch.setattr(cluster_daemons, "_START_SECONDS", 0.1)
    with Served(stopped.home):
        (stopped.cluster / MASTER_KEY).write_text("damaged")
        control.stop(stopped.cluster)
        result = run(stopped.home, {}, "aws")

    assert result.exit_code == 0
    assert "export AWS_PROFILE" in result.stdout
    assert f"The HSMs of {stopped.cluster.name} do not answer." in result.stderr


def test_an_hsm_whose_port_is_taken_gets_a_warning(stopped, monkeypatch):
    monkeypatch.setattr(cluster_daemons, "_LISTEN_SECONDS", 0.1)
    with tcp_listener(stopped.addresses[0]), Served(stopped.home):
        result = run(stopped.home, {}, "aws")

    assert result.exit_code == 0
    assert f"An HSM of {stopped.cluster.name} does not answer at its address." in result.stderr
    assert "End the program that has the port" in (stopped.cluster / "serve.log").read_text()


_ASKING_OR_STOPPING = {
    "aws --stop": (0, 0),
    "aws --status": (3, 3),
    "aws console --timeout 0": (1, 1),
    "aws login --timeout 0": (1, 1),
    "aws list-users": (0, 0),
    "aws control": (1, 1),
    "serve --stop": (0, 0),
    "xks --stop": (1, 0),
    "xks --status": (1, 3),
}
"""Commands, with their exit codes for a missing home and for one without servers."""


@pytest.mark.parametrize("line", _ASKING_OR_STOPPING)
def test_asking_and_stopping_create_nothing(home, tmp_path, line):
    before = set(home.iterdir())

    codes = tuple(run(each, {}, *line.split()).exit_code for each in (tmp_path / "missing/home", home))

    assert codes == _ASKING_OR_STOPPING[line]
    assert not (tmp_path / "missing").exists()
    assert set(home.iterdir()) == before
