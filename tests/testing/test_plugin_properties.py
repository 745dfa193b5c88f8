"""pytest takes hsmbridge.properties if it is named."""

import subprocess
import sys

import pytest

from support.mounting import mount_namespace
from support.needs import needs
from testing.pytest_runs import run

pytestmark = pytest.mark.programs

FILE = """
mode = fips
user.orders = s3cr3t-password
key.receipts = ec secp256r1
keystore = target/keys.p12
key.broker = ec secp256r1
keystore.for-tls = broker
pkcs11-library = target/library.so
configure-jce = --enable-ecdh-without-kdf
expect.ecdsa-p1363 = A probe
"""

TESTS = """
import os

import pytest
from jpype import JClass


@pytest.mark.parametrize("turn", range(2))
def test_finds_key_and_files(cloudhsm_provider, cloudhsm, turn):
    assert JClass("java.lang.System").getProperty("hsmbridge.keystore") == os.environ["HSMBRIDGE_KEYSTORE"]
    assert os.environ["HSMBRIDGE_PKCS11_LIBRARY"] == str(cloudhsm.pkcs11_library)
    keys = JClass("java.security.KeyStore").getInstance("CloudHSM")
    keys.load(JClass("java.io.FileInputStream")("target/keys.p12"), None)
    assert len(keys.getCertificateChain("receipts")) == 2

    further = os.environ["HSMBRIDGE_KEYSTORE_FOR_TLS"]
    assert JClass("java.lang.System").getProperty("hsmbridge.keystore.for-tls") == further
    keys.load(JClass("java.io.FileInputStream")(further), None)
    assert len(keys.getCertificateChain("broker")) == 2
    assert keys.getCertificateChain("receipts") is None


@pytest.mark.cloudhsm(mode="non-fips")
def test_overrides_one_key(cloudhsm):
    assert cloudhsm.user == "orders"
    assert cloudhsm.session.settings.mode == "non-fips"
    assert cloudhsm.session.settings.ecdh_without_kdf


@pytest.mark.parametrize("algorithm", ["SHA256withECDSAinP1363Format", "MD2withRSA"])
def test_hides_a_refusal(cloudhsm_provider, algorithm):
    with pytest.raises(Exception):
        JClass("java.security.Signature").getInstance(algorithm, cloudhsm_provider)
"""

WITHOUT_LIBRARY = """
from bridge.pkcs11 import build

build.TREE_MODULE = build.TREE_MODULE.with_name("never-compiled.so")
"""

MISSING_THE_LIBRARY = """
import os


def test_needs_only_the_keystore(cloudhsm):
    assert os.path.isfile(os.environ["HSMBRIDGE_KEYSTORE"])


def test_names_the_library(cloudhsm):
    os.environ["HSMBRIDGE_PKCS11_LIBRARY"]


def test_fails_in_other_words(cloudhsm):
    open("target/token.cfg")
"""

NAMED = "--cloudhsm-properties=hsmbridge.properties"


def test_each_test_gets_the_keys_and_is_judged_as_under_junit(machine, tmp_path):
    (tmp_path / "hsmbridge.properties").write_text(FILE)
    (tmp_path / "pytest.ini").write_text("[pytest]\ncloudhsm_properties = hsmbridge.properties")

    output = run(machine, tmp_path, TESTS)

    assert "1 failed, 4 passed" in output
    assert "FAILED test_it.py::test_hides_a_refusal[MD2withRSA]" in output


@pytest.mark.parametrize(
    ("line", "option", "message"),
    [
        ("key.old = rsa 1024", "--showlocals", "line 11: This HSM is in FIPS"),
        ("ca = test_it.py", "--showlocals", "line 11: hsmbridge writes"),
        ("", "-n2", "line 8: Tests that run in"),
    ],
)
def test_a_line_that_cannot_be_followed_is_named_without_a_password(machine, tmp_path, line, option, message):
    (tmp_path / "hsmbridge.properties").write_text(FILE + line)

    output = run(machine, tmp_path, "def test_it(cloudhsm): pass", NAMED, option)

    assert message in output
    assert "s3cr3t" not in output


@needs("mount")
def test_the_library_works_where_the_temporary_folder_is_mounted_noexec(machine, tmp_path):
    program = """if True:
        import pkcs11
        from bridge.testing.hsm import TemporaryHsm
        with TemporaryHsm() as hsm:
            print(pkcs11.lib(str(hsm.pkcs11_library)).get_token().label)"""
    script = 'mount -t tmpfs -o noexec tmpfs "$TMPDIR" && exec "$@"'
    command = [*mount_namespace(), "sh", "-c", script, "sh", sys.executable, "-c", program]

    ran = subprocess.run(command, cwd=tmp_path, env=machine.environment, capture_output=True, text=True)

    assert ran.stdout == "hsm1\n", ran.stderr
    assert list((tmp_path / ".cache/hsmbridge").iterdir()) == []


@pytest.mark.parametrize(
    ("line", "explained"),
    [("sunpkcs11-config = target/token.cfg", 2), ("configure-pkcs11 = --enable-certificate-storage", 2), ("", 1)],
)
def test_without_a_library_a_test_that_misses_it_is_told_why(machine, tmp_path, line, explained):
    (tmp_path / "hsmbridge.properties").write_text(f"key.receipts = ec secp256r1\n{line}")
    (tmp_path / "without_library.py").write_text(WITHOUT_LIBRARY)

    output = run(machine, tmp_path, MISSING_THE_LIBRARY, NAMED, "--tb=short", "-p", "without_library")

    assert "2 failed, 1 passed" in output
    assert output.count("installed without a compiler for C23") == explained
