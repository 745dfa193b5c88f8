"""The requests about one HSM, as a test framework in another language sends them to ``hsmbridge temporary``."""

import json
import subprocess
from contextlib import closing
from pathlib import Path

import pytest

from bridge.cluster import Cluster
from bridge.engine import HsmError, Role

pytestmark = pytest.mark.programs


class Client:
    """Has one HSM of the command."""

    def __init__(self, process):
        self._process = process
        self._hsm = self._send("")
        self._home = Path(self._hsm["home"])

    def _send(self, line):
        print(line, file=self._process.stdin)
        return json.loads(self._process.stdout.readline())

    def request(self, words):
        return self._send(f"{self._home.name} {words}")

    def can_log_in(self):
        with closing(Cluster(self._home)) as cluster:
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
        ("check always test", "A check fails on may-fail, fails, never; not on 'always'."),
        ("accept ecdsa-p1336=Soon", "Did you mean ecdsa-p1363?"),
        ("accept ecdsa-p1363", "or expected without a reason"),
    ],
)
def test_a_wrong_request_is_refused(client, request_words, error):
    assert error in client.request(request_words)["error"]
