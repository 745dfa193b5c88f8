"""What the first test has patched, with pytest's own means, stays in no later test's HSM."""

import json

import pytest

from support.machine import TWIN
from testing.pytest_runs import run

pytestmark = pytest.mark.programs

FILE = """
user.orders = test-password
key.tokens = ec secp256r1
key.records = aes 256
keystore = target/keys.p12
"""

REPLACED = """
import logging, os, time
from unittest import mock

import pytest
from jpype import JClass


@pytest.fixture
def patched():
    replaced = ["os.urandom", "socket.socket", "subprocess.Popen", "time.sleep", "time.monotonic"]
    mocks = [mock.patch(name, side_effect=AssertionError(name)) for name in replaced]
    mocks.append(mock.patch("builtins.open", mock.mock_open(read_data="mocked")))
    mocks += [mock.patch("secrets.token_bytes", return_value=b"x"), mock.patch("time.time", return_value=1e9)]
    for each in [*mocks, mock.patch("logging.getLogger")]:
        each.start()
    yield
    mock.patch.stopall()


def check(cloudhsm):
    keys = JClass("java.security.KeyStore").getInstance("CloudHSM")
    keys.load(JClass("java.io.FileInputStream")(os.environ["HSMBRIDGE_KEYSTORE"]), None)
    keys.getCertificate("tokens").checkValidity()

    generator = JClass("javax.crypto.KeyGenerator").getInstance("AES", "CloudHSM")
    generator.init(256)
    for key in (generator.generateKey(), keys.getKey("records", None)):
        cipher = JClass("javax.crypto.Cipher").getInstance("AES/GCM/NoPadding", "CloudHSM")
        cipher.init(1, key)
        cipher.doFinal(b"record")
        assert len(cipher.getIV()) == 12
    assert len(cloudhsm.session.random(16)) == 16
    assert cloudhsm.port


def test_first(patched, cloudhsm, cloudhsm_provider):
    check(cloudhsm)
    assert time.time() == 1e9
    assert isinstance(os.urandom, mock.Mock)


def test_second(cloudhsm, cloudhsm_provider):
    check(cloudhsm)
    from bridge.twin import summary

    assert isinstance(summary._log, logging.Logger)
"""

SURROUNDINGS = """
import os, shutil, tempfile
from pathlib import Path

import pytest
from jpype import JClass

PROJECT = Path.cwd()


@pytest.fixture(scope="session", autouse=True)
def of_project():
    with pytest.MonkeyPatch.context() as changes:
        changes.setenv("HSMBRIDGE_RATE", "9")
        yield


@pytest.fixture(scope="class")
def elsewhere(tmp_path_factory):
    folder = tmp_path_factory.mktemp("elsewhere")
    with pytest.MonkeyPatch.context() as changes:
        changes.chdir(folder)
        changes.setattr(tempfile, "tempdir", str(folder))
        changes.setenv("HSMBRIDGE_REPORT", str(folder / "report.json"))
        changes.setenv("HSMBRIDGE_RATE", "5000")
        changes.setenv("HSMBRIDGE_AS_AWS", "true")
        for name in ("JAVA_HOME", "PATH", "LANG"):
            changes.delenv(name)
        yield
    shutil.rmtree(folder)


@pytest.mark.usefixtures("elsewhere")
class TestElsewhere:
    def test_begins_the_class(self):
        pass

    def test_first(self, cloudhsm, cloudhsm_provider, aws_endpoint):
        assert cloudhsm.pkcs11_library.exists()
        assert os.environ["HSMBRIDGE_KEYSTORE"] == str(PROJECT / "target/keys.p12")

    @pytest.mark.cloudhsm(properties="marked.properties")
    def test_marked(self, cloudhsm):
        assert os.environ["HSMBRIDGE_KEYSTORE"] == str(Path.cwd() / "keys.p12")


@pytest.mark.cloudhsm(as_aws=False)
def test_second(cloudhsm, cloudhsm_provider, aws_endpoint):
    assert cloudhsm.pkcs11_library.exists()
    assert cloudhsm.session.strictness == "false"
    assert not (aws_endpoint.active_cluster().home / "as-aws").exists()
    assert JClass("java.lang.System").getProperty("sun.jnu.encoding") == "UTF-8"


@pytest.mark.cloudhsm(properties="marked.properties")
def test_marked(cloudhsm):
    assert os.environ["HSMBRIDGE_KEYSTORE"] == str(PROJECT / "keys.p12")
"""

TWIN_FROM_ELSEWHERE = """
import os


def test_leaves_the_project(tmp_path):
    os.chdir(tmp_path)


def test_twin(cloudhsm, aws_endpoint):
    assert cloudhsm.user == aws_endpoint.active_cluster().user == "app"
"""

NAMED = "--cloudhsm-properties=hsmbridge.properties"


def test_replaced_functions_of_python_reach_neither_this_hsm_nor_the_next(machine, tmp_path):
    (tmp_path / "hsmbridge.properties").write_text(FILE)
    output = run(machine, tmp_path, REPLACED, NAMED)
    assert " 2 passed in " in output, output


def test_variables_and_folders_end_with_their_fixture(machine, tmp_path):
    (tmp_path / "hsmbridge.properties").write_text(FILE)
    (tmp_path / "marked.properties").write_text("key.tokens = aes 256\nkeystore = keys.p12")

    output = run(machine, tmp_path, SURROUNDINGS, NAMED, "--cloudhsm-report=report.json")

    assert " 5 passed in " in output, output
    assert json.loads((tmp_path / "report.json").read_text())["rate"] == 9


def test_the_path_of_an_option_holds_in_another_working_directory(machine, tmp_path):
    (tmp_path / "twin.json").write_text(TWIN)
    output = run(machine, tmp_path, TWIN_FROM_ELSEWHERE, "--cloudhsm-twin=twin.json")
    assert " 2 passed in " in output, output
