"""Clients of PKCS#11 that outlive a test, and the files that they were given."""

import json

import pytest

from support.machine import Machine
from testing.pytest_runs import run

pytestmark = pytest.mark.programs

FILE = """
user.billing = test-password
key.invoices = ec secp256r1
configure-pkcs11 = --enable-certificate-storage
"""

APPLICATION = """
import os

import pkcs11
from pkcs11 import Attribute, KeyType, Mechanism, ObjectClass

PIN = "billing:test-password"


def load(path=None):
    return pkcs11.lib(str(path or os.environ["HSMBRIDGE_PKCS11_LIBRARY"])).get_token()


def private_key(session):
    return session.get_key(label="invoices", object_class=ObjectClass.PRIVATE_KEY)


def sign(key):
    return key.sign(bytes(32), mechanism=Mechanism.ECDSA)


def new_key(session):
    return session.generate_key(KeyType.AES, 256, label="new")
"""

IN_CONFTEST = """
import application, pytest

TOKEN = application.load()


@pytest.fixture(scope="session")
def key():
    with TOKEN.open(user_pin=application.PIN) as session:
        yield application.private_key(session)
"""

WITH_A_WIDER_FIXTURE = """
import os

import application, pytest


@pytest.mark.parametrize("turn", range(3))
def test_signs(key, cloudhsm, turn):
    application.sign(key)
    assert cloudhsm.operations("invoices") == {"sign": 1}


def test_without_an_hsm():
    assert "HSMBRIDGE_PKCS11_LIBRARY" not in os.environ
"""

OF_A_MARKED_MODULE = """
import os

import application, jpype, pytest

pytestmark = pytest.mark.cloudhsm(properties="hsmbridge.properties")


@pytest.fixture(scope="module")
def keys():
    jpype.startJVM()
    provider = jpype.JClass("java.security.Security").getProvider("SunPKCS11")
    provider = provider.configure(os.environ["HSMBRIDGE_SUNPKCS11_CONFIG"])
    keys = jpype.JClass("java.security.KeyStore").getInstance("PKCS11", provider)
    keys.load(None, list(application.PIN))
    return keys


@pytest.mark.parametrize("turn", range(2))
def test_signs(cloudhsm, keys, turn):
    signature = jpype.JClass("java.security.Signature").getInstance("SHA256withECDSA", keys.getProvider())
    signature.initSign(keys.getKey("invoices", None))
    signed = signature.sign()
    assert cloudhsm.operations("invoices") == {"sign": 1}

    signature = jpype.JClass("java.security.Signature").getInstance("SHA256withECDSA")
    signature.initVerify(keys.getCertificate("invoices"))
    assert signature.verify(signed)
"""

WITHOUT_A_FILE = """
import application, pkcs11, pytest


@pytest.fixture(scope="module")
def kept():
    kept = {}
    yield kept
    kept["session"].close()


def pin_of(cloudhsm):
    return f"{cloudhsm.user}:{cloudhsm.password}"


def test_loads(cloudhsm, kept):
    kept["session"] = application.load(cloudhsm.pkcs11_library).open(rw=True, user_pin=pin_of(cloudhsm))
    kept["key"] = application.new_key(kept["session"])


def test_is_logged_in_and_has_lost_its_key(cloudhsm, kept):
    application.new_key(kept["session"])
    assert "generate" in str(cloudhsm.report()["operations"])
    with pytest.raises(pkcs11.ObjectHandleInvalid):
        kept["key"].destroy()


@pytest.mark.parametrize("turn", range(2))
def test_a_library_that_it_loads_itself_has_no_login(cloudhsm, turn):
    application.load(cloudhsm.pkcs11_library).open(user_pin=pin_of(cloudhsm))
"""

KEPT_FILES = """
import os, subprocess

import pytest

FIRST = {}
KEYTOOL = "keytool -J-XX:TieredStopAtLevel=1 -list"


@pytest.mark.parametrize("turn", range(2))
def test_in_children(cloudhsm, turn):
    for name in ("KEYSTORE", "TRUSTSTORE", "CA", "PKCS11_LIBRARY", "SUNPKCS11_CONFIG"):
        assert os.path.isfile(FIRST.setdefault(name, os.environ[f"HSMBRIDGE_{name}"]))

    def listed(options, file):
        without_locale = {"PATH": os.environ["PATH"]}
        return subprocess.check_output([*f"{KEYTOOL} {options}".split(), file], env=without_locale, text=True)

    assert "test-ca" in listed("-storepass any-password -keystore", FIRST["TRUSTSTORE"])
    of_token = "-storetype PKCS11 -storepass billing:test-password -addprovider SunPKCS11 -providerarg"
    assert "invoices" in listed(of_token, FIRST["SUNPKCS11_CONFIG"])
    assert "find" in str(cloudhsm.report()["operations"])
"""

REFUSED_OUTSIDE = """
import contextlib

import application, pkcs11, pytest


def use_two_hashes(session):
    hashes = (pkcs11.Mechanism.SHA256, pkcs11.MGF.SHA1, None)
    public, _ = session.generate_keypair(pkcs11.KeyType.RSA, 2048)
    with contextlib.suppress(pkcs11.PKCS11Error):
        public.encrypt(b"key", mechanism=pkcs11.Mechanism.RSA_PKCS_OAEP, mechanism_param=hashes)


@pytest.fixture(scope="module")
def session():
    with application.load().open(rw=True, user_pin=application.PIN) as session:
        if WHEN == "set-up":
            use_two_hashes(session)
        yield session
        if WHEN == "teardown":
            use_two_hashes(session)


if WHEN == "import":
    with application.load().open(rw=True, user_pin=application.PIN) as opened:
        use_two_hashes(opened)


def test_it(cloudhsm, session):
    pass
"""

OF_THE_JOB = """
import os

OF_MODULE = os.environ["HSMBRIDGE_PKCS11_LIBRARY"]


def test_it(cloudhsm):
    assert OF_MODULE == "/of/the/job.so" != os.environ["HSMBRIDGE_PKCS11_LIBRARY"]
"""

NAMED = "--cloudhsm-properties=hsmbridge.properties"


@pytest.fixture(autouse=True)
def project(tmp_path):
    (tmp_path / "hsmbridge.properties").write_text(FILE)
    (tmp_path / "application.py").write_text(APPLICATION)


@pytest.mark.parametrize("workers", ["0", "2"])
def test_a_library_of_conftest_and_a_key_of_a_wider_fixture_reach_each_hsm(machine, tmp_path, workers):
    (tmp_path / "conftest.py").write_text(IN_CONFTEST)
    output = run(machine, tmp_path, WITH_A_WIDER_FIXTURE, NAMED, "-n", workers)
    assert " 4 passed in " in output, output
    assert "Nothing was used that AWS is known to refuse." in output


def test_so_does_a_library_at_a_chosen_path(machine, tmp_path):
    (tmp_path / "hsmbridge.properties").write_text(f"{FILE}pkcs11-library = target/library.so")
    (tmp_path / "conftest.py").write_text(IN_CONFTEST.replace("load()", 'load("target/library.so")'))

    output = run(machine, tmp_path, WITH_A_WIDER_FIXTURE, NAMED)

    assert " 4 passed in " in output, output
    assert list((tmp_path / "target").iterdir()) == []


def test_so_does_sunpkcs11_in_a_wider_fixture_of_a_marked_module(machine, tmp_path):
    output = run(machine, tmp_path, OF_A_MARKED_MODULE)
    assert " 2 passed in " in output, output


def test_a_kept_session_stays_logged_in_and_its_keys_end(machine, tmp_path):
    output = run(machine, tmp_path, WITHOUT_A_FILE)
    assert " 4 passed in " in output, output


@pytest.mark.parametrize("name", ["plain", "Paweł ${user.dir} 🔑"])
def test_the_files_of_the_first_test_work_in_the_children_of_the_next(machine, tmp_path, name):
    folder = machine.temporary / name
    folder.mkdir()
    below = Machine({**machine.environment, "TMPDIR": str(folder)}, folder)

    output = run(below, tmp_path, KEPT_FILES, NAMED)

    folder.rmdir()
    assert " 2 passed in " in output, output


@pytest.mark.parametrize(("when", "result"), [("import", "passed"), ("set-up", "failed"), ("teardown", "error")])
def test_a_finding_outside_the_tests_hsm_fails_the_run(machine, tmp_path, when, result):
    tests = f"WHEN = {when!r}\n{REFUSED_OUTSIDE}"
    output = run(machine, tmp_path, tests, NAMED, "--cloudhsm-report=report.json", exit_code=1)

    assert f" 1 {result} in " in output, output
    (finding,) = json.loads((tmp_path / "report.json").read_text())["refused"]
    assert (finding["row"], finding["refusals"]) == ("pkcs11-oaep-two-hashes", 1)


def test_workers_fail_the_run_once_for_a_finding_of_an_import(machine, tmp_path):
    output = run(machine, tmp_path, f"WHEN = 'import'\n{REFUSED_OUTSIDE}", NAMED, "-n", "2", exit_code=1)

    assert output.count('If you expect this error, add: --cloudhsm-expect="pkcs11-oaep-two-hashes=REASON"') == 1


def test_a_finding_fails_the_run_if_a_test_without_an_hsm_ends_its_fixture(machine, tmp_path):
    tests = f"WHEN = 'teardown'\n{REFUSED_OUTSIDE}\ndef test_without_an_hsm():\n    pass"

    output = run(machine, tmp_path, tests, NAMED, exit_code=1)

    assert " 2 passed in " in output, output
    assert "hsmbridge fails this run for findings outside the tests" in output


@pytest.mark.parametrize("option", ["--cloudhsm-expect=pkcs11-oaep-two-hashes=A probe", "--cloudhsm-fail-on=never"])
def test_the_options_apply_outside_the_tests(machine, tmp_path, option):
    output = run(machine, tmp_path, f"WHEN = 'import'\n{REFUSED_OUTSIDE}", NAMED, option, exit_code=0)

    assert "fails this run" not in output


def test_a_kept_key_of_an_earlier_test_is_explained(machine, tmp_path):
    tests = f"{WITHOUT_A_FILE}\ndef test_uses_it(cloudhsm, kept):\n    kept['key'].label"
    assert "A key ends with the test that has created it." in run(machine, tmp_path, tests)


def test_a_module_keeps_the_library_of_the_job(machine, tmp_path):
    machine.environment["HSMBRIDGE_PKCS11_LIBRARY"] = "/of/the/job.so"
    assert " 1 passed in " in run(machine, tmp_path, OF_THE_JOB, NAMED)


MISBEHAVING = """
import json, os, signal, socket, subprocess

import application, pkcs11, pytest

KEPT = {}


def log_in(cloudhsm):
    return application.load(cloudhsm.pkcs11_library).open(rw=True, user_pin=f"{cloudhsm.user}:{cloudhsm.password}")


def test_misbehaves(cloudhsm):
    KEPT["session"] = log_in(cloudhsm)
    tree = cloudhsm.pkcs11_library.parents[1]
    (tree / "etc/cloudhsm-pkcs11.cfg").write_text("broken")
    with pytest.raises(pkcs11.PKCS11Error):
        KEPT["session"].generate_key(pkcs11.KeyType.AES, 64)
    assert any(log.read_text() for log in tree.glob("run/*"))

    os.kill(json.loads((cloudhsm.home / "serve.json").read_text())["pid"], signal.SIGKILL)


def test_the_next(cloudhsm):
    assert not any(log.read_text() for log in cloudhsm.pkcs11_library.parents[1].glob("run/*"))
    application.new_key(KEPT["session"])
    application.new_key(log_in(cloudhsm))


@pytest.mark.parametrize("how", ["stop", "close", "stop"])
def test_an_hsm_that_is_down_refuses_connections(cloudhsm, how):
    address = (cloudhsm.host, cloudhsm.port)
    application.new_key(KEPT["session"])
    if how == "stop":
        subprocess.run(["hsmbridge", "serve", "--stop"], check=True)
    else:
        cloudhsm.close()

    with pytest.raises(ConnectionRefusedError):
        socket.create_connection(address)
    with pytest.raises(pkcs11.DeviceRemoved):
        application.new_key(KEPT["session"])
"""


def test_a_test_that_breaks_its_client_or_ends_its_daemon_does_not_harm_the_next(machine, tmp_path):
    output = run(machine, tmp_path, MISBEHAVING)
    assert " 5 passed in " in output, output


OWN_CONFTEST = """
import os

os.environ["HSMBRIDGE_CA"] = "own.pem"
os.chdir("elsewhere")
"""

WITH_OWN_CONFTEST = """
import os


def test_without_an_hsm():
    assert os.environ["HSMBRIDGE_CA"] == "own.pem"


def test_with_one(cloudhsm):
    assert os.path.isfile("keys.p12")
"""


def test_conftest_keeps_its_variables_and_its_working_directory(machine, tmp_path):
    (tmp_path / "hsmbridge.properties").write_text(f"{FILE}keystore = keys.p12")
    (tmp_path / "conftest.py").write_text(OWN_CONFTEST)
    (tmp_path / "elsewhere").mkdir()

    output = run(machine, tmp_path, WITH_OWN_CONFTEST, NAMED, str(tmp_path))

    assert " 2 passed in " in output, output
