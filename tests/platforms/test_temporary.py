"""A test's HSM: ``hsmbridge temporary`` over its pipes, pytest's fixtures, and what is left after a kill."""

import json
import shlex
import subprocess
import sys
from collections.abc import Iterator
from contextlib import closing, contextmanager
from pathlib import Path

import botocore.session
import pytest

from bridge.engine import Attribute, HsmError, MechanismType, Role
from bridge.server.client import RemoteSession, connect
from bridge.server.home_lock import is_served
from bridge.system import real_time
from bridge.testing.hsm import TemporaryHsm
from bridge.testing.temporary_folder import TemporaryFolder
from platforms.programs import PATIENCE, PYTEST, command, hsmbridge, run, until

TWIN = """{"matched_keys": [{"attributes": {"label": "Schlüssel", "key-type": "aes", "key-length-bytes": 32},
  "key-info": {"key-owners": [{"username": "app"}]}}]}"""
TOKEN_KEY = {Attribute.VALUE_LEN: 32, Attribute.TOKEN: True}

USERS_TESTS = """
from contextlib import closing

import pytest

from bridge.engine import Attribute, MechanismType, Role
from bridge.server.client import connect


@pytest.mark.cloudhsm(twin="Bank \\u00e4.json")
def test_twin(cloudhsm):
    assert cloudhsm.user == "app"
    assert cloudhsm.session.find({Attribute.LABEL: "Schl\\u00fcssel"})


@pytest.mark.cloudhsm(hsms=2)
def test_drill(cloudhsm):
    assert cloudhsm.drill("replace-hsm", lambda: cloudhsm.session.random(1)).recovered
    cloudhsm.reset()


def test_address(cloudhsm):
    with closing(connect(f"{cloudhsm.host}:{cloudhsm.port}", ca=cloudhsm.ca_file)) as session:
        session.login(Role.CRYPTO_USER, cloudhsm.user, cloudhsm.password.encode())
        session.generate_key(MechanismType.DES3_KEY_GEN, {})


def test_provider(cloudhsm_provider):
    from jpype import JClass

    keys = JClass("java.security.KeyPairGenerator").getInstance("EC", cloudhsm_provider)
    signature = JClass("java.security.Signature").getInstance("SHA256withECDSAinP1363Format", cloudhsm_provider)
    keys.initialize(256)
    signature.initSign(keys.generateKeyPair().getPrivate())
    assert len(signature.sign()) == 64


@pytest.mark.cloudhsm(twin="Bank \\u00e4.json")
def test_aws(aws_endpoint):
    assert aws_endpoint.active_cluster().user == "app"
"""

WAITING_TEST = """
import subprocess
import sys


def test_waits(cloudhsm):
    {start_daemon}
    print("\\nSERVED", flush=True)
    sys.stdin.read()
"""

KILLED_CLIENT = """
import os, subprocess, sys

server = subprocess.Popen(sys.argv[1:], stdin=subprocess.PIPE, stdout=subprocess.PIPE)
os.write(server.stdin.fileno(), b"\\n")
server.stdout.readline()
os._exit(9)
"""
SCRIPT = [sys.executable, "-c", "import subprocess, sys; subprocess.run(sys.argv[1:], stdin=0, stdout=1, stderr=2)"]


class Client:
    def __init__(self, process: subprocess.Popen[bytes]) -> None:
        self.process = process

    def ask(self, *words: str | Path) -> dict:
        self.process.stdin.write(shlex.join(map(str, words)).encode() + b"\r\n")
        self.process.stdin.flush()
        return json.loads(self.process.stdout.readline().decode("ascii"))


@contextmanager
def temporary(*options: str) -> Iterator[Client]:
    words = [*command(), "temporary", *options]
    with subprocess.Popen(words, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as process:
        yield Client(process)
        process.communicate(timeout=PATIENCE)


def log_in(hsm: dict) -> closing[RemoteSession]:
    session = connect(f"unix:{Path(hsm['home'], 'engine.sock')}")
    session.login(Role.CRYPTO_USER, hsm["user"], hsm["password"].encode())
    return closing(session)


def left_in(folder: Path) -> list[Path]:
    return list((folder / "tmp").glob("hsm*"))


def left_after_another_test(folder: Path) -> list[Path]:
    TemporaryHsm().close()
    return left_in(folder)


def verdict(file: Path) -> str:
    return json.loads(hsmbridge("report", file, "--json").stdout)["data"]["verdict"]


@pytest.fixture(autouse=True)
def only_our_plugin(folder, monkeypatch) -> None:
    monkeypatch.setenv("PYTEST_DISABLE_PLUGIN_AUTOLOAD", "1")


@pytest.fixture
def twin(folder) -> Path:
    file = folder / "Bank ä.json"
    file.write_text(TWIN, "utf-8")
    return file


@pytest.fixture
def report(folder, monkeypatch) -> Path:
    monkeypatch.setenv("HSMBRIDGE_REPORT", str(folder / "Prüfung.json"))
    return folder / "Prüfung.json"


def test_a_twin_goes_back_to_a_checkpoint_and_is_removed_while_a_client_is_connected(folder, twin):
    with temporary() as client:
        hsm = client.ask("--twin", twin)
        name = Path(hsm["home"]).name
        with log_in(hsm) as session:
            keys = session.find({Attribute.LABEL: "Schlüssel"})
            assert len(keys) == 1

            assert client.ask(name, "save") == {}
            session.generate_key(MechanismType.AES_KEY_GEN, TOKEN_KEY)
            assert client.ask(name, "restore").keys() == {"removed"}
            assert session.find({}) == keys

            assert client.ask(name) == {}
            assert left_in(folder) == []


def test_a_drill_calls_the_program_and_the_end_of_the_input_writes_the_report(folder, report):
    with temporary() as client:
        hsm = client.ask("--hsms", "2")
        name = Path(hsm["home"]).name
        with log_in(hsm) as session:
            answer = client.ask(name, "drill", "replace-hsm")
            while answer.get("call"):
                session.generate_key(MechanismType.AES_KEY_GEN, {Attribute.VALUE_LEN: 32})
                answer = client.ask("returned")

        assert answer["recovered"]
        assert client.ask(name, "reset") == {}
        assert verdict(report) == "unfinished"

    assert verdict(report) != "unfinished"
    assert left_in(folder) == []


def test_aws_serves_a_cluster_from_its_own_process_and_deletes_it(folder):
    with temporary("--aws") as client:
        url = client.ask("url")["url"]
        deleted = client.ask("cluster", "--hsms=1")
        with log_in(deleted) as session:
            assert session.random(1)

        login = {"aws_access_key_id": "test", "aws_secret_access_key": "test"}
        with closing(
            botocore.session.Session().create_client("cloudhsmv2", "us-east-1", endpoint_url=url, **login)
        ) as aws:
            (cluster,) = aws.describe_clusters()["Clusters"]
            aws.delete_hsm(ClusterId=cluster["ClusterId"], HsmId=cluster["Hsms"][0]["HsmId"])
            assert aws.describe_clusters()["Clusters"][0]["Hsms"] == []
        assert not Path(deleted["home"]).exists()

        forgotten = client.ask("cluster")
        assert "error" not in client.ask("reset")
        until(lambda: not Path(forgotten["home"]).exists(), "the reset removes the cluster")

    assert client.process.returncode == 0
    assert left_in(folder) == []


@pytest.mark.parametrize("script", [[], SCRIPT], ids=["directly", "through a script"])
def test_a_killed_client_leaves_no_process_no_folder_and_an_unfinished_run(folder, report, script):
    # This returns when the command has ended too, because they share the standard error.
    run(sys.executable, "-c", KILLED_CLIENT, *script, *command(), "temporary", exit_code=9)

    assert left_in(folder) == []
    assert verdict(report) == "unfinished"


def test_the_fixtures_give_a_twin_a_drill_an_address_a_provider_aws_and_the_report(folder, twin, report):
    (folder / "test_it.py").write_text(USERS_TESTS)

    printed = run(*PYTEST, "--cloudhsm-as-aws=false", exit_code=1).stdout

    assert "1 failed, 4 passed" in printed
    assert "FAILED test_it.py::test_provider - Failed" in printed
    assert "ecdsa-p1363 (AWS refuses)" in printed
    assert verdict(report) == "fails"
    assert left_in(folder) == []


@pytest.mark.parametrize(
    "start_daemon",
    ["cloudhsm.port", f"subprocess.run({[*command(), 'serve', '--on-demand']!a}, check=True)"],
    ids=["for the address", "on demand"],
)
def test_a_killed_pytest_leaves_no_daemon_and_the_next_test_removes_its_folder(folder, start_daemon):
    (folder / "test_it.py").write_text(WAITING_TEST.format(start_daemon=start_daemon))
    with subprocess.Popen([*PYTEST, "-s"], stdin=subprocess.PIPE, stdout=subprocess.PIPE) as process:
        assert b"SERVED" in map(bytes.strip, process.stdout)
        (home,) = folder.glob("tmp/hsm-*/hsm-*/hsm-*")  # in the folder of the machine
        assert is_served(home)

        process.kill()
        until(lambda: not is_served(home), "the daemon ends")

    if sys.platform == "win32":  # there, the daemon's last open files are in the way for a moment
        until(lambda: not left_after_another_test(folder), "the daemon has closed its files")
    assert left_after_another_test(folder) == []


@pytest.mark.windows
def test_a_file_that_stays_open_in_a_home_delays_no_later_test(folder, monkeypatch):
    earlier = TemporaryFolder()
    (earlier.path / "home").mkdir()
    pauses = []

    with (earlier.path / "home/open").open("wb"):
        earlier.close()
        monkeypatch.setattr(real_time, "sleep", pauses.append)
        assert left_after_another_test(folder) == [earlier.path]
        assert pauses == []

    assert left_after_another_test(folder) == []


@pytest.mark.windows
def test_the_pkcs11_library_is_refused_in_one_line():
    with TemporaryHsm() as hsm, pytest.raises(HsmError, match=r"^[^\n]*PKCS#11[^\n]*container[^\n]*$"):
        _ = hsm.pkcs11_library
