"""AWS's steps for mutual TLS, and what is left to a client without a certificate once it is enforced."""

import json
import shlex
import ssl
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path

import pytest

from bridge.engine import Attribute, MechanismType, ReturnCode
from bridge.pkcs11.attributes import long_bytes
from bridge.pkcs11.constants import Cka
from bridge.server.client import connect
from support.cli.command import ADMIN
from support.client_trees import COMPONENTS, PIN, Cluster, Tree, running_cluster
from support.engine.samples import refused
from support.server.peer import Peer

_AS_ADMIN = {"CLOUDHSM_ROLE": "admin", "CLOUDHSM_PIN": f"admin:{ADMIN['HSMBRIDGE_ADMIN_PASSWORD']}"}
_ENFORCE = "cluster mtls set-enforcement --level"

_CERTIFICATES = (
    "req -new -x509 -days 9130 -newkey rsa:2048 -nodes -keyout root.key -subj /CN=root -out root.crt",
    "req -new -newkey rsa:2048 -nodes -keyout ssl-client.key -subj /CN=client -out ssl-client.csr",
    "x509 -req -days 1826 -in ssl-client.csr -CA root.crt -CAkey root.key -CAcreateserial -out ssl-client.crt",
)
_WITHOUT_LOGIN = (
    "users",
    "hsms",
    "hsm_info",
    "trust_anchors",
    "mtls_enforcement",
    "quorum_values",
    "timeouts",
    "mfa_token",
)


@pytest.fixture(scope="module")
def own_cluster() -> Iterator[Cluster]:
    with running_cluster() as running:
        yield running


@pytest.fixture(scope="module")
def admin(own_cluster: Cluster, tmp_path_factory: pytest.TempPathFactory) -> Tree:
    """A tree whose cloudhsm-cli has a certificate from a registered trust anchor."""
    tree = Tree(tmp_path_factory.mktemp("admin") / "cloudhsm")
    tree.use(own_cluster)
    for line in _CERTIFICATES:
        tree.ok("openssl", *line.split())

    folder = tree.root.parent
    chain = (folder / "ssl-client.crt").read_text() + (folder / "root.crt").read_text()
    (folder / "ssl-client.pem").write_text(chain)

    tree.cli("cluster mtls register-trust-anchor --path root.crt", **_AS_ADMIN, HSMBRIDGE_AS_AWS="true")
    tree.configure("cli", *certificate_options(folder))
    return tree


@pytest.fixture
def enforced(admin: Tree) -> Iterator[None]:
    admin.cli(f"{_ENFORCE} cluster", **_AS_ADMIN, HSMBRIDGE_AS_AWS="true")
    yield
    admin.cli(f"{_ENFORCE} none", **_AS_ADMIN)


def certificate_options(folder: Path) -> list[object]:
    certificate = ["--client-cert-hsm-tls-file", folder / "ssl-client.pem"]
    return [*certificate, "--client-key-hsm-tls-file", folder / "ssl-client.key"]


@pytest.mark.usefixtures("enforced")
@pytest.mark.parametrize("component", COMPONENTS)
def test_no_component_connects_without_a_certificate(new_tree, own_cluster, admin, classes, programs, component):
    new_tree.use(own_cluster)
    no_login = {"HSM_USER": "", "HSM_PASSWORD": "", "CLOUDHSM_PIN": ""}
    command, variables = {
        "cli": (["cloudhsm-cli", "user", "list"], no_login),
        "jce": (["java", "-cp", f"{classes}:{new_tree.jar}", "App"], no_login),
        "pkcs11": ([programs / "token_info", new_tree.module], no_login),
        "dyn": (["openssl", "genrsa", "-engine", "cloudhsm", "2048"], {}),
    }[component]

    ran = new_tree.run(*command, **variables)
    assert ran.returncode != 0
    message = ran.stdout + ran.stderr + new_tree.log(component)
    assert "this connection shows no client certificate" in message
    assert f"`configure-{component} --client-cert-hsm-tls-file FILE --client-key-hsm-tls-file FILE`" in message

    new_tree.configure(component, *certificate_options(admin.root.parent))
    new_tree.ok(*command, **variables)


def test_an_open_connection_loses_what_needs_no_login(own_cluster, admin, request):
    with closing(connect(own_cluster.address, ca=own_cluster.ca)) as session:
        for name in _WITHOUT_LOGIN:
            assert getattr(session, name)()

        request.getfixturevalue("enforced")
        for name in (*_WITHOUT_LOGIN, "cluster_home"):
            with refused(ReturnCode.DEVICE_REMOVED, "no client certificate"):
                getattr(session, name)()

    with refused(ReturnCode.DEVICE_REMOVED, "no client certificate"):
        connect(own_cluster.address, ca=own_cluster.ca)


def test_an_open_connection_with_a_login_loses_its_keys_and_the_certificates(own_cluster, admin, request):
    context = ssl.create_default_context(cafile=own_cluster.ca)
    context.check_hostname = False
    context.verify_flags &= ~ssl.VERIFY_X509_STRICT
    is_certificate = (Cka.CLASS, long_bytes(1))
    fields = ((0x80, long_bytes(0)), (Attribute.TOKEN, b"\x01"), (Attribute.VALUE, b"value"), (0x101, b"subject"))

    peer = Peer.tls(("127.0.0.1", own_cluster.port), context)
    with peer.open_session(interface="pkcs11", behavior="standard") as program:
        program.call("login", 1, 1, PIN.encode())
        certificate = program.call("createObject", 1, (is_certificate, *fields))
        calls = [
            ("values", 1, certificate, (Attribute.VALUE,)),
            ("beginSearch", 1, (is_certificate,)),
            ("generateKey", 1, (MechanismType.AES_KEY_GEN, None), ((Attribute.VALUE_LEN, long_bytes(32)),)),
        ]
        for call in calls:
            program.call(*call)
        program.call("endSearch", 1)

        request.getfixturevalue("enforced")
        for call in calls:
            with refused(ReturnCode.DEVICE_REMOVED):
                program.call(*call)


@pytest.mark.usefixtures("enforced")
def test_the_servers_own_tools_go_on_and_its_admin_has_a_way_back(new_tree, own_cluster):
    assert "alice" in own_cluster.run_here("user", "list")
    assert own_cluster.run_here("report")
    assert own_cluster.run_here("aws", "--status")
    (described,) = own_cluster.client("cloudhsmv2", region="us-east-1").describe_clusters()["Clusters"]
    assert described["State"] == "ACTIVE"

    new_tree.use(own_cluster)
    assert "no client certificate" in new_tree.cli_refusal("user list")
    assert json.loads(own_cluster.run_here(*shlex.split(f"{_ENFORCE} none")))["error_code"] == 0
    assert new_tree.cli("user list")["users"]
