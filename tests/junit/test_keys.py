"""Keys, certificates and the machine's files from hsmbridge.properties. See ``cases/WithKeys.java``."""

import zipfile
from contextlib import closing
from dataclasses import replace

import pytest
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.serialization import BestAvailableEncryption, pkcs12

from bridge.properties.reading import read_properties
from bridge.twin.chosen_paths import ChosenPaths
from support.docs.pages import block
from support.needs import needs

pytestmark = [needs("mvn"), pytest.mark.parametrize("junit", ["newest"], indirect=True)]

LOGIN = """
mode = fips
user.orders = test-password
environment-login = orders
"""
KEYS = f"""{LOGIN}
key.receipts = ec secp256r1
key.invoices = rsa 2048 extractable=false
key.data = aes 256
keystore-password = changeit
"""
STORAGE = "configure-pkcs11 = --enable-certificate-storage\n"
PATHS = "keystore = chosen/keys.p12\npkcs11-library = chosen/library.so\n"

PASSING = {
    "OnJce": 3,
    "OnSunPkcs11": 1,
    "Serving": 6,
    "OnAnotherCluster": 1,
    "AtChosenPaths": 1,
    "WithTheManualsAttributes": 2,
}


@pytest.fixture(scope="module")
def run(junit):
    attributes = block("sunpkcs11-attributes").text
    (junit.project / "manual.cfg").write_text("name = A\nlibrary = ${hsmbridge.pkcs11.library}\n" + attributes)
    names = (*PASSING, "ReadingForEachSignature")

    # Serving does TLS with an EC key.
    (junit.project / "tls.security").write_text("jdk.security.provider.preferred=Group.SHA2ECDSA:CloudHSM\n")
    options = ["-Djava.security.properties=tls.security"]
    return junit.run(*(f"WithKeys${name}" for name in names), file=KEYS + STORAGE + PATHS, options=options)


def traces_of(run, name=""):
    return [trace for test, each in run.traces.items() if test.startswith(f"WithKeys${name}") for trace in each]


@pytest.mark.parametrize(("name", "tests"), PASSING.items())
def test_the_class_passes(run, name, tests):
    assert traces_of(run, name) == [""] * tests, run.end


def test_loading_the_keystore_for_each_signature_is_a_finding(run):
    (trace,) = traces_of(run, "ReadingForEachSignature")

    assert "-for-each-operation" in trace


def test_the_chosen_paths_end_with_the_run(junit, run):
    assert run.end == ""
    assert list((junit.project / "chosen").iterdir()) == []


def test_a_fork_whose_path_another_one_has_runs_no_test(junit, tmp_path):
    file = tmp_path / "hsmbridge.properties"
    file.write_text(f"{KEYS}keystore = {tmp_path}/keys.p12")

    with closing(ChosenPaths(read_properties(file))):
        run = junit.run("WithKeys$OnJce", file=file.read_text())

    assert run.count() == 0
    assert "name ${hsmbridge.keystore} in your configuration" in run.end


@pytest.mark.parametrize(
    ("lines", "finding"),
    [("", "certificate-storage-off"), (f"{STORAGE}hsm-type = hsm1.medium", "key-without-certificate")],
)
def test_the_report_says_why_sunpkcs11_shows_no_private_key(junit, lines, finding):
    run = junit.run("WithKeys$WithoutCertificates", file=KEYS + lines)

    assert traces_of(run) == [""]
    assert finding in run.errors


def test_a_twin_lies_beside_the_file_and_its_keystore_opens_with_the_variable(junit):
    key = ec.generate_private_key(ec.SECP256R1())
    keystore = pkcs12.serialize_key_and_certificates(b"legacy", key, None, None, BestAvailableEncryption(b"changeit"))

    run = junit.run(
        "WithKeys$OfTheTwin",
        "WithKeys$OfTheAnnotationsTwin",
        file=f"{LOGIN}twin = production",
        beside={"production/keys.p12": keystore},
        variables={"HSMBRIDGE_SOURCE_PASSWORD": "changeit"},
    )

    assert traces_of(run) == ["", ""]


def test_a_file_in_a_jar_and_a_temporary_folder_with_an_odd_name(junit, tmp_path):
    with zipfile.ZipFile(tmp_path / "tests.jar", "w") as jar:
        jar.writestr("hsmbridge.properties", KEYS + STORAGE)
    folder = tmp_path / "Grüße (x86) #1"
    folder.mkdir()

    run = replace(junit, jars=[*junit.jars, tmp_path / "tests.jar"]).run(
        "WithKeys$InTheTemporaryFolder", "WithKeys$OnSunPkcs11", options=[f"-Djava.io.tmpdir={folder}"]
    )

    assert traces_of(run) == ["", ""], run.end
