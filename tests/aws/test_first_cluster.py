"""``hsmbridge aws --ready``, as containers start it: the next line signs, also from another machine."""

from __future__ import annotations

import json
import os
import shutil
import signal
import stat
from contextlib import closing
from pathlib import Path
from typing import Any
from unittest.mock import patch
from urllib.request import urlopen

import forking
import pytest
from cli.command import clean_environment, run
from server.daemon import until

from aws.container import Container, free_ports
from bridge.aws.api import Api
from bridge.aws.cloudhsm import CloudHsm, Homes
from bridge.aws.cloudhsm.certificates import sign_with_new_ca
from bridge.aws.cloudhsm.ready_cluster import Users, begin_cluster, finish_cluster
from bridge.aws.identities import ADMINISTRATOR, FIRST_ACCOUNT, Identities
from bridge.aws.records import Place, Records
from bridge.aws.server_files import DATABASE, aws_folder
from bridge.aws.service_interface import Call, Caller, Client
from bridge.cli.first_cluster import make_ready
from bridge.cli.login_file import read_login
from bridge.cluster import Cluster
from bridge.engine import Role, Session
from bridge.server.listeners import Address

SIGN = """
hsmbridge key generate-asymmetric-pair ec --curve secp256r1 --public-label new --private-label signer \\
    --private-attributes sign=true
hsmbridge crypto sign ecdsa --key-filter attr.label=signer --hash-function sha256 --data aGVsbG8=
"""


def test_the_next_line_signs(container: Container) -> None:
    assert '"signature"' in container.elsewhere(SIGN)
    asked = 'echo "$AWS_ACCESS_KEY_ID"; aws cloudhsmv2 describe-clusters --query "Clusters[].[State,Hsms[0].EniIp]"'
    assert container.elsewhere(f"{asked} --output text").split() == ["test", "ACTIVE", "127.0.0.1"]


def test_only_the_volume_has_random_passwords(container: Container) -> None:
    (login,) = container.home.glob("clusters/*/env.sh")
    assert stat.S_IMODE(login.stat().st_mode) == 0o600
    password = container.elsewhere('echo "$HSM_PASSWORD"').strip()
    assert len(password) == 24
    files = [file for file in container.home.rglob("*") if file.is_file() and password.encode() in file.read_bytes()]
    assert files == [login]


def test_each_cluster_has_a_port_that_configure_writes(container: Container) -> None:
    service = container.client("cloudhsmv2", region="us-east-1")
    subnets = ["subnet-11111111"]
    made = service.create_cluster(HsmType="hsm2m.medium", Mode="NON_FIPS", SubnetIds=subnets)["Cluster"]["ClusterId"]
    given = {"ClusterId": made}
    service.create_hsm(**given, AvailabilityZone="us-east-1a")
    (known,) = service.describe_clusters(Filters={"clusterIds": [made]})["Clusters"]
    certificate, authority = sign_with_new_ca(known["Certificates"]["ClusterCsr"])
    service.initialize_cluster(**given, SignedCert=certificate, TrustAnchor=authority)
    service.describe_clusters()
    container.home.with_name("customer.crt").write_text(authority)
    elsewhere = f"""
    cd {container.home.parent}
    hsmbridge configure --config new.cfg --cluster-id {made} --hsm-ca-cert customer.crt
    export HSMBRIDGE_TLS_CA=$PWD/customer.crt HSMBRIDGE_ENDPOINT=127.0.0.1:{container.port + 1}
    hsmbridge user list
    """
    shown = container.elsewhere(elsewhere)
    assert f'"port": {container.port + 1}' in shown
    assert "unactivated-admin" in shown
    here = json.loads(container.run_here("configure", "--cluster-id", made))["data"]["config"]["clusters"]
    assert [server["port"] for server in here[0]["cluster"]["servers"]] == [container.port + 1]


def test_the_outside_address_is_that_of_the_request_or_of_a_variable(tmp_path: Path) -> None:
    with closing(Records(aws_folder(tmp_path) / DATABASE)) as records:
        clusters = CloudHsm(records, Homes(tmp_path), Place(FIRST_ACCOUNT, "us-east-1"), outside=Address("::", 1))
        cluster = begin_cluster(clusters, 0)
        finish_cluster(clusters, 0, cluster, Users(b"admin-password", "alice", b"alice-password"))
        api = Api({"cloudhsmv2": clusters}, Identities(records), lambda: 0.0, lambda *_: None)

        def shown(host: str) -> str:
            caller, client = Caller(FIRST_ACCOUNT, "admin", "key", (ADMINISTRATOR,)), Client(host=host)
            call = Call("DescribeClusters", {}, caller, clusters.home_place, 0.0, "", client)
            return str(api.execute("cloudhsmv2", call)["Clusters"][0]["Hsms"][0]["EniIp"])

        assert [shown(host) for host in ("localhost", "10.0.0.7", "hsm")] == ["127.0.0.1", "10.0.0.7", "hsm"]
        for named in ("hsm.example", "hsm.example:4567"):
            with patch.dict(os.environ, HSMBRIDGE_HOST=named):
                assert shown("localhost") == "hsm.example"


def test_a_cluster_keeps_its_port_while_it_has_no_hsm(tmp_path: Path) -> None:
    with closing(Records(aws_folder(tmp_path) / DATABASE)) as records:
        place, users = Place(FIRST_ACCOUNT, "us-east-1"), Users(b"admin-password", "alice", b"alice-password")
        clusters = CloudHsm(records, Homes(tmp_path), place, outside=Address("127.0.0.1", 5000))

        def made() -> str:
            cluster = begin_cluster(clusters, 0)
            finish_cluster(clusters, 0, cluster, users)
            return cluster

        def ports() -> dict[str, int]:
            return {home.name: address.port for home, address in clusters.served_homes().items() if address}

        first, second = made(), made()
        assert sorted(ports().values()) == [5000, 5001]
        gone = min((first, second), key=lambda name: ports()[name])
        clusters.homes.drop(gone)
        third = made()
        assert ports()[third] == 5002
        assert gone not in ports()


def test_passwords_come_from_variables_and_secret_files(tmp_path_factory: pytest.TempPathFactory) -> None:
    folder = tmp_path_factory.mktemp("given")  # sockets have short paths
    secret = folder / "secret"
    secret.write_text("from a file\n")
    given = {"HSM_USER": "app", "HSM_PASSWORD_FILE": str(secret), "HSMBRIDGE_ADMIN_PASSWORD": "from-a-variable"}
    server = Container(folder / "home", **given)
    try:
        assert server.elsewhere('echo "$HSM_USER $HSM_PASSWORD"') == "app from a file\n"
        assert '"signature"' in server.elsewhere(SIGN)
        assert [read_login(file) for file in server.home.rglob("env.sh")] == [{"HSM_USER": "app"}]
        assert "signer" in server.run_here("key", "list")
        server.run_here("user", "create", "--username", "bob", "--role", "crypto-user", "--password", "bobs-secret")
        both = run(server.home, given | {"HSM_PASSWORD": "not the one"}, "aws", "login").stdout
        assert "export HSM_PASSWORD='from a file'" in both
        assert run(server.home, given | {"HSM_USER": "bob"}, "key", "list").exit_code == 2, "the file is not bob's"
        assert run(server.home, given | {"HSM_USER": "bob", "HSM_PASSWORD": "bobs-secret"}, "keys").exit_code == 0
        assert server.elsewhere('test "$AWS_ACCESS_KEY_ID" != test; aws sts get-caller-identity --query Arn').strip()
    finally:
        server.run("--stop")


def test_in_the_foreground_its_clusters_log_there_too(tmp_path_factory: pytest.TempPathFactory) -> None:
    folder = tmp_path_factory.mktemp("shown")
    home, errors = folder / "home", folder / "errors"
    options = ("--foreground", "--ready", "--listen", "127.0.0.1:0", "--hsm-ports", str(free_ports()))
    with errors.open("wb") as output:
        arguments = ["-m", "bridge.cli", "aws", *options]
        server = forking.start(arguments, clean_environment(home, {}), stderr=output.fileno())

    def logged(message: str) -> list[dict[str, Any]]:
        return [line for line in map(json.loads, errors.read_text().splitlines()) if line["message"] == message]

    until(lambda: len(logged("serving")) == 2, "both serve")
    (address,) = (line["listen"] for line in logged("serving") if line["home"] == str(home))
    with urlopen(f"http://{address}/console/login") as answer:  # from then on it ends in order
        assert answer.status == 200
    server.send_signal(signal.SIGTERM)
    assert server.wait(20) == 0, errors.read_text()
    assert len(logged("stopped")) == 2
    assert not list(home.glob("clusters/*/serve.log"))


def test_after_a_kill_the_next_start_makes_it(tmp_path: Path) -> None:
    home = tmp_path / "home"
    with pytest.raises(KeyboardInterrupt), patch.object(Session, "create_user", side_effect=KeyboardInterrupt):
        make_ready(home)
    make_ready(home)
    (first,) = home.glob("clusters/*")
    login = read_login(first / "env.sh")
    with closing(Cluster(first)) as cluster:
        cluster.open_session().login(Role.CRYPTO_USER, login["HSM_USER"], login["HSM_PASSWORD"].encode())
    shutil.rmtree(first)
    make_ready(home)
    assert not first.exists(), "somebody has deleted it"


def test_a_home_with_a_cluster_stays_as_it_is(home: Path) -> None:
    make_ready(home)
    assert not (home / "clusters").exists()


def test_ports_for_others_take_an_address(tmp_path: Path) -> None:
    result = run(tmp_path, {}, "aws", "--hsm-ports", "2223")
    assert (result.exit_code, "requires --listen" in result.stderr) == (2, True)


def test_a_kept_password_that_was_changed_elsewhere_locks_nobody_out(tmp_path: Path) -> None:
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
