"""The first clusters of a server: that of ``--ready``, as containers start it, and those that clients create."""

import json
import os
import re
import shutil
import signal
import stat
from contextlib import closing
from pathlib import Path
from typing import Any
from unittest.mock import patch
from urllib.request import urlopen

import boto3
import pytest

from aws.container.remote import login_variables, sign
from bridge.aws.cloudhsm.ready_cluster import Users, begin_cluster, finish_cluster
from bridge.aws.core.service import Call, Caller, Client
from bridge.aws.iam.identities import ADMINISTRATOR, FIRST_ACCOUNT
from bridge.cli.commands.aws.first_cluster import make_ready
from bridge.cli.session.login_file import read_login
from bridge.cluster import Cluster
from bridge.engine import Role
from bridge.server.home_lock import is_served
from bridge.server.listeners import Address
from support import forking
from support.aws.container import Container
from support.aws.customer import ADMIN_PASSWORD, NEW, Authority, Customer
from support.aws.served import REGION
from support.cli.command import answer, clean_environment, process, run
from support.ports import free_port
from support.waiting import PATIENCE, until

pytestmark = pytest.mark.programs


def test_shell_on_another_machine_signs_and_finds_the_cluster(container, tmp_path):
    sign(tmp_path, login_variables(container))
    describe = 'aws cloudhsmv2 describe-clusters --query "Clusters[].[State,Hsms[0].EniIp]" --output text'
    script = f'echo "$AWS_ACCESS_KEY_ID"; {describe} --endpoint-url "$AWS_ENDPOINT_URL_CLOUDHSM_V2"; hsmbridge key list'
    printed = container.elsewhere(script)
    assert printed.split()[:3] == ["test", "ACTIVE", "127.0.0.1"]
    assert '"signer"' in printed


def test_random_password_is_only_in_the_private_login_file(container):
    (login,) = container.home.glob("clusters/*/env.sh")
    assert stat.S_IMODE(login.stat().st_mode) == 0o600
    password = login_variables(container)["HSM_PASSWORD"]
    assert len(password) == 24
    files = [file for file in container.home.rglob("*") if file.is_file() and password.encode() in file.read_bytes()]
    assert files == [login]


def describe(client: Any, cluster: str) -> Any:
    return client.describe_clusters(Filters={"clusterIds": [cluster]})["Clusters"][0]


def initialized_cluster(client: Any, ca: Path, **hsm: str) -> str:
    """Create a cluster with one HSM, and write its CA's certificate to a file."""
    cluster = client.create_cluster(**NEW)["Cluster"]["ClusterId"]
    authority = Authority()
    client.create_hsm(ClusterId=cluster, AvailabilityZone=f"{client.meta.region_name}a", **hsm)
    signed = authority.sign(describe(client, cluster)["Certificates"]["ClusterCsr"])
    client.initialize_cluster(ClusterId=cluster, SignedCert=signed, TrustAnchor=authority.certificate)
    assert describe(client, cluster)["State"] == "INITIALIZED"
    ca.write_text(authority.certificate)
    return cluster


def test_cluster_is_configured_and_activated_with_clients_alone(served, tmp_path):
    client = served.client("cloudhsmv2")
    ca = tmp_path / "customerCA.crt"
    cluster = initialized_cluster(client, ca, IpAddress="10.0.1.5")
    options = ["--cluster-id", cluster, "--endpoint", served.url, "--region", REGION, "--config", tmp_path / "jce.cfg"]
    ran = process(served.home, served.variables, "configure", *options, "--hsm-ca-cert", ca)
    assert ran.returncode == 0, ran.stderr
    (server,) = json.loads((tmp_path / "jce.cfg").read_text())["clusters"][0]["cluster"]["servers"]
    assert re.fullmatch(r"127\..*\.5", server["hostname"])
    door = ["--endpoint", f"{server['hostname']}:2223", "--hsm-ca-cert", ca]
    ran = process(tmp_path, {}, "cluster", "activate", "--password", ADMIN_PASSWORD.decode(), *door)
    assert "Cluster activation successful" in ran.stdout, ran.stderr
    assert describe(client, cluster)["State"] == "ACTIVE"

    # No user started the daemon, so it stops and restarts with the server.
    home = served.home / "clusters" / cluster
    assert is_served(home)
    served.run("--stop")
    assert not is_served(home)
    served.variables = served.start()
    until(lambda: is_served(home), "the cluster is reached again")
    client.delete_hsm(ClusterId=cluster, EniIp="10.0.1.5")
    assert describe(client, cluster)["Hsms"] == []
    assert not home.exists()


def test_configure_writes_the_port_of_each_cluster(container, tmp_path):
    ca = tmp_path / "customer.crt"
    cluster = initialized_cluster(container.client("cloudhsmv2", region="us-east-1"), ca)
    remote = login_variables(container)
    configure = ("configure", "--config", tmp_path / "new.cfg", "--hsm-ca-cert", ca)
    assert f'"port": {container.port + 1}' in run(tmp_path, remote, *configure, "--cluster-id", cluster).stdout
    second = {"HSMBRIDGE_TLS_CA": str(ca), "HSMBRIDGE_ENDPOINT": f"127.0.0.1:{container.port + 1}"}
    assert "unactivated-admin" in run(tmp_path, second, "user", "list").stdout
    here = json.loads(container.run_here("configure", "--cluster-id", cluster))["data"]["config"]["clusters"]
    assert [server["port"] for server in here[0]["cluster"]["servers"]] == [container.port + 1]


def ready_cluster(customer: Customer) -> str:
    cluster = begin_cluster(customer.hsm, 0)
    finish_cluster(customer.hsm, 0, cluster, Users(b"admin-password", "alice", b"alice-password"))
    return cluster


def test_published_address_comes_from_the_request_or_a_variable(tmp_path):
    customer = Customer(tmp_path, outside=Address("::", 1))
    ready_cluster(customer)

    def address(host: str) -> str:
        caller = Caller(FIRST_ACCOUNT, "admin", "key", (ADMINISTRATOR,))
        call = Call("DescribeClusters", {}, caller, customer.hsm.home_place, 0.0, "", Client(host=host))
        return str(customer.api.execute("cloudhsmv2", call)["Clusters"][0]["Hsms"][0]["EniIp"])

    assert [address(host) for host in ("localhost", "10.0.0.7", "hsm")] == ["127.0.0.1", "10.0.0.7", "hsm"]
    for variable in ("hsm.example", "hsm.example:4567"):
        with patch.dict(os.environ, HSMBRIDGE_HOST=variable):
            assert address("localhost") == "hsm.example"
    # A port that is published on the container's host does not help another container.
    with patch.dict(os.environ, HSMBRIDGE_HOST="localhost:4567"):
        assert address("hsm") == "hsm"
        assert address("localhost") == "127.0.0.1"


def test_cluster_keeps_its_port_while_it_has_no_hsm(tmp_path):
    customer = Customer(tmp_path, outside=Address("127.0.0.1", 5000))

    def clusters() -> dict[int, str]:
        return {address.port: home.name for home, address in customer.hsm.served_homes().items()}

    assert {ready_cluster(customer), ready_cluster(customer)} == {clusters()[5000], clusters()[5001]}
    customer.hsm.homes.drop(clusters()[5000])
    third = ready_cluster(customer)
    assert clusters().keys() == {5001, 5002}
    assert clusters()[5002] == third


def test_passwords_come_from_variables_and_secret_files(tmp_path_factory):
    folder = tmp_path_factory.mktemp("given")  # sockets have short paths
    secret = folder / "secret"
    secret.write_text("from a file\n")
    params = {"HSM_USER": "app", "HSM_PASSWORD_FILE": str(secret), "HSMBRIDGE_ADMIN_PASSWORD": "from-a-variable"}
    with Container(folder / "home", **params) as server:
        remote = login_variables(server, **params)
        assert remote["HSM_USER"] == "app"
        assert remote["HSM_PASSWORD"] == "from a file"
        sign(folder / "elsewhere", remote)
        assert [read_login(file) for file in server.home.rglob("env.sh")] == [{"HSM_USER": "app"}]
        assert "signer" in server.run_here("key", "list")
        server.run_here("user", "create", "--username", "bob", "--role", "crypto-user", "--password", "bobs-secret")
        both = run(server.home, params | {"HSM_PASSWORD": "not the one"}, "aws", "login").stdout
        assert "export HSM_PASSWORD='from a file'" in both
        assert run(server.home, params | {"HSM_USER": "bob"}, "key", "list").exit_code == 2, "the file is not bob's"
        assert run(server.home, params | {"HSM_USER": "bob", "HSM_PASSWORD": "bobs-secret"}, "keys").exit_code == 0
        key = {name.lower(): remote[name] for name in ("AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY")}
        identity = boto3.client("sts", "us-east-1", endpoint_url=server.url, **key).get_caller_identity()
        assert identity["Arn"].endswith(":user/admin")


def test_foreground_server_is_awaited_by_commands_and_logs_for_its_clusters(tmp_path_factory):
    folder = tmp_path_factory.mktemp("shown")
    home = folder / "home"
    errors = folder / "errors"
    options = ("--foreground", "--ready", "--listen", "127.0.0.1:0", "--hsm-ports", str(free_port()))
    with errors.open("wb") as log:
        server = forking.start(["-m", "bridge.cli", "aws", *options], clean_environment(home, {}), stderr=log.fileno())
    try:
        until((home / "aws/state.db").exists, "it has begun")
        assert answer(run(home, {}, "key", "list"))["total_key_count"] == 0
        with urlopen(run(home, {}, "aws", "console").stdout.partition("?")[0]) as page:  # noqa: S310
            assert page.status == 200
        until(lambda: errors.read_text().count('"serving"') == 2, "both serve")
    finally:
        server.send_signal(signal.SIGTERM)
    assert server.wait(PATIENCE) == 0, errors.read_text()
    assert [json.loads(line)["message"] for line in errors.read_text().splitlines()].count("stopped") == 2
    assert not list(home.glob("clusters/*/serve.log"))


def test_deleted_first_cluster_is_not_recreated(tmp_path):
    home = tmp_path / "home"
    make_ready(home)
    (first,) = home.glob("clusters/*")
    shutil.rmtree(first)
    make_ready(home)
    assert not first.exists()


def test_home_with_a_cluster_is_left_unchanged(home):
    make_ready(home)
    assert not (home / "clusters").exists()


def test_hsm_ports_require_listen(tmp_path):
    result = run(tmp_path, {}, "aws", "--hsm-ports", "2223")
    assert result.exit_code == 2
    assert "requires --listen" in result.stderr


def test_outdated_saved_password_locks_nobody_out(tmp_path):
    make_ready(tmp_path)
    (first,) = tmp_path.glob("clusters/*")
    with closing(Cluster(first)) as cluster, closing(cluster.open_session()) as session:
        session.login(Role.ADMIN, "admin", read_login(first / "env.sh")["HSMBRIDGE_ADMIN_PASSWORD"].encode())
        session.change_password(Role.ADMIN, "admin", b"another-one")
    create = ("user", "create", "--username", "bob", "--role", "crypto-user", "--password", "bobs-secret")
    assert "is not tried again: set HSMBRIDGE_ADMIN_PASSWORD" in run(tmp_path, {}, *create).stdout
    assert {run(tmp_path, {}, *create).exit_code for _ in range(5)} == {2}
    assert run(tmp_path, {"HSMBRIDGE_ADMIN_PASSWORD": "another-one"}, *create).exit_code == 0
    assert run(tmp_path, {}, "key", "list").exit_code == 0
