"""The requests about one HSM, as a test framework in another language sends them to ``hsmbridge temporary``."""

import json
import socket
import ssl
import subprocess
from contextlib import closing
from pathlib import Path

import pytest

from bridge.cluster import Cluster
from bridge.engine import HsmError, Role
from bridge.server.client import connect

pytestmark = pytest.mark.programs


class Client:
    """Has one HSM of the command."""

    def __init__(self, process):
        self._process = process
        self._hsm = self.send("")
        self.home = Path(self._hsm["home"])

    def send(self, line):
        print(line, file=self._process.stdin)
        return json.loads(self._process.stdout.readline())

    def request(self, words):
        return self.send(f"{self.home.name} {words}")

    def can_log_in(self):
        with closing(Cluster(self.home)) as cluster:
            try:
                cluster.open_session().login(Role.CRYPTO_USER, self._hsm["user"], self._hsm["password"].encode())
            except HsmError:
                return False
        return True


@pytest.fixture
def client(machine):
    command = ["hsmbridge", "temporary"]
    pipe = subprocess.PIPE
    with subprocess.Popen(command, env=machine.environment, stdin=pipe, stdout=pipe, text=True, bufsize=1) as process:
        yield Client(process)


@pytest.mark.parametrize("way_back", ["restore", "reset"])
def test_going_back_ends_a_fault(client, way_back):
    client.request("save")
    client.request("--unreachable")
    assert not client.can_log_in()

    assert client.request(way_back) == {}
    assert client.can_log_in()


def test_a_check_without_findings_has_an_empty_answer(client):
    assert client.request("check may-fail 'A test'") == {}


@pytest.mark.parametrize(
    ("request_words", "error"),
    [
        ("restore", "There is no checkpoint to restore"),
        ("drill refuse-login 0", "The patience of a drill is more than 0 seconds, not 0."),
        ("drill refuse-login nan", "The patience of a drill is more than 0 seconds, not nan."),
        ("check always test", "A check fails on may-fail, fails, never; not on 'always'."),
        ("accept ecdsa-p1336=Soon", "Did you mean ecdsa-p1363?"),
        ("accept ecdsa-p1363", "or expected without a reason"),
    ],
)
def test_a_wrong_request_is_refused(client, request_words, error):
    assert error in client.request(request_words)["error"]


def test_nobody_connects_before_the_test_has_asked_for_the_address(client):
    (address,) = json.loads((client.home / "serve.json").read_text())["listen"]
    host, port = address.split(":")
    anybody = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    anybody.check_hostname = False
    anybody.verify_mode = ssl.CERT_NONE
    with socket.create_connection((host, port)) as connection, pytest.raises(ssl.SSLError):
        anybody.wrap_socket(connection)

    endpoint = client.request("endpoint")

    assert endpoint["host"] == "127.0.0.1"
    assert endpoint["port"] == int(port)
    connect(address, ca=Path(endpoint["ca"])).close()


def test_a_request_gives_users_their_passwords(client):
    answer = client.send("--user 'Orders=a = b, or not' --user batch=test-password")

    assert answer["user"] == "orders"
    assert answer["password"] == "a = b, or not"


def test_the_command_line_takes_no_password(machine):
    command = ["hsmbridge", "temporary", "--user", "orders=test-password"]

    assert subprocess.run(command, env=machine.environment, input=b"", capture_output=True).returncode == 2


@pytest.mark.parametrize(
    ("line", "error"), [("check never", "with the name of the test's HSM"), ("check never test x", "no HSM 'x'")]
)
def test_a_wrong_check_of_the_run_is_refused(client, line, error):
    assert error in client.send(line)["error"]
