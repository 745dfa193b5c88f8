"""Two variables of one line each lead Java programs and commands to a cluster, without any file."""

from __future__ import annotations

import json
import ssl
import subprocess
from base64 import b64encode
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest
from aws.customer import Authority
from aws.place import Place, served_cluster
from cli.command import ALICE, answer, clean_environment, refusal, run
from jdk_choice import jdks
from short_lived import QUICK_START, for_tool

from bridge.jvm import jar_path
from locate.conftest import IO_EXCEPTION, Probe

NOWHERE = Path("/nonexistent")
DATA = "HSMBRIDGE_TLS_CA_DATA"
FORMS: dict[str, Callable[[str], str]] = {
    "DER in Base64": lambda pem: b64encode(ssl.PEM_cert_to_DER_cert(pem)).decode(),
    "PEM in Base64": lambda pem: b64encode(pem.encode()).decode(),
    "PEM": lambda pem: pem,
    "PEM with joined lines": lambda pem: pem.replace("\n", " "),
    "PEM with escaped line breaks": lambda pem: pem.replace("\n", "\\r\\n"),
    "a line of a file from Windows": lambda pem: FORMS["DER in Base64"](pem) + "\r",
}


@pytest.fixture(scope="module")
def place(quick_passwords: None) -> Iterator[Place]:
    with served_cluster() as one:
        one.add_alice()
        yield one


@pytest.fixture(scope="module")
def variables(place: Place) -> dict[str, str]:
    data = FORMS["DER in Base64"](place.ca.read_text())
    return {**ALICE, "HSMBRIDGE_ENDPOINT": f"{place.host}:2223", DATA: data}


@pytest.fixture(scope="module")
def home(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A home whose configuration file no program can read."""
    folder = tmp_path_factory.mktemp("home")
    (folder / "cloudhsm-jce.cfg").write_text("no JSON")
    return folder


@pytest.fixture(scope="module")
def jvm(variables: dict[str, str], home: Path, probe_classes: Path) -> Iterator[Probe]:
    """A JVM in a terminal that has the variables, and the file of an earlier login that is gone."""
    stale = {"HSMBRIDGE_TLS_CA": "/nonexistent/ca.crt", "HSMBRIDGE_AUTOSTART": "false"}
    one = Probe(jdks()[0], probe_classes, clean_environment(home, variables | stale), home / "stderr")
    yield one
    assert one.end() == ""


@pytest.fixture
def probe(jvm: Probe) -> Iterator[Probe]:
    yield jvm
    for name in ("home", "config", "endpoint", "tls.ca", "tls.ca.data", "tls.cert"):
        jvm("set", f"hsmbridge.{name}", "")


def java_uses(variables: dict[str, str]) -> str:
    return str(json.loads(run(NOWHERE, variables, "status", "--json").stdout)["data"]["uses"]["java-programs"])


def test_a_program_and_keytool_need_no_file(probe: Probe, place: Place, variables: dict[str, str]) -> None:
    assert probe("default") == "CloudHSM true"
    assert probe("configured", place.cluster, "", "") == f"{place.cluster} true"
    answer(run(NOWHERE, variables, "key", "generate-symmetric", "aes", "--label", "own", "--key-length-bytes", "16"))
    keytool = [jdks()[-1] / "bin" / "keytool", *for_tool(*QUICK_START), "-list", "-storetype", "CloudHSM"]
    keytool += ["-keystore", "NONE", "-storepass", "unused", "-J-cp", f"-J{jar_path()}", "-addprovider", "CloudHSM"]
    listed = subprocess.run(keytool, env=clean_environment(NOWHERE, variables), capture_output=True, text=True)
    assert "own, " in listed.stdout, listed


@pytest.mark.parametrize("form", FORMS)
def test_forms_of_the_certificate(probe: Probe, place: Place, variables: dict[str, str], form: str) -> None:
    data = FORMS[form](place.ca.read_text())
    probe("set", "hsmbridge.tls.ca.data", data)
    assert "MODE=" in probe("session")
    assert answer(run(NOWHERE, variables | {DATA: data, "HSMBRIDGE_TLS_CA": "/nonexistent"}, "user", "list"))


@pytest.mark.parametrize("data", ["/etc/ca.crt", "AAAA", " ", "-----BEGIN CERTIFICATE-----", "MIIBkTCB"])
def test_what_is_no_certificate_is_refused(probe: Probe, variables: dict[str, str], data: str) -> None:
    said = refusal(run(NOWHERE, variables | {DATA: data}, "user", "list"))
    assert said.startswith(f"{DATA} holds no certificate: set it to the CA's certificate in Base64 or PEM")
    probe("set", "hsmbridge.tls.ca.data", data)
    assert probe.refuses("default", kind=IO_EXCEPTION) == said.replace(DATA, "-Dhsmbridge.tls.ca.data")
    assert f"{java_uses(variables | {DATA: data})}." == f"no HSM: {said}"


@pytest.mark.parametrize("address", ["hsm", "hsm:", "hsm:65536", "https://hsm:2223/"])
def test_what_is_no_address_is_refused(probe: Probe, variables: dict[str, str], address: str) -> None:
    probe("set", "hsmbridge.endpoint", address)
    assert probe.refuses("default", kind=IO_EXCEPTION) == (
        f'-Dhsmbridge.endpoint is "{address}", which is not an address: write HOST:PORT.'
    )
    assert "is not an address" in java_uses(variables | {"HSMBRIDGE_ENDPOINT": address})


def test_a_failure_names_the_variable_to_correct(probe: Probe, variables: dict[str, str]) -> None:
    other = Authority("another").certificate
    assert f"name its CA in {DATA}" in refusal(run(NOWHERE, variables | {DATA: other}, "user", "list"))
    probe("set", "hsmbridge.tls.ca.data", other)
    assert "another CA than the one that is named: set -Dhsmbridge.tls.ca.data as " in probe.refuses("default")
    probe("set", "hsmbridge.endpoint", "1")
    assert probe.refuses("default").startswith("Start the server at 127.0.0.1:1, or set -Dhsmbridge.endpoint as ")
    probe("set", "hsmbridge.tls.cert", "client.crt")
    assert "and HSMBRIDGE_TLS_KEY go together" in probe.refuses("default", kind=IO_EXCEPTION)


def test_what_the_program_names_counts_more(probe: Probe, place: Place, home: Path, tmp_path: Path) -> None:
    probe("set", "hsmbridge.tls.ca", tmp_path / "own.crt")
    assert f"{tmp_path}/own.crt: there is no such file" in probe.refuses("default", kind=IO_EXCEPTION)
    assert probe("configured", "", place.ca, "").endswith(" true")
    (tmp_path / "own.cfg").write_text("{}")
    probe("set", "hsmbridge.config", tmp_path / "own.cfg")
    assert f"the socket {home}/engine.sock" in probe.refuses("default")
    assert "the server 127.0.0.1:1: " in probe.refuses("configured", "", place.ca, "", "127.0.0.1", 1)
    probe("set", "hsmbridge.config", "")
    probe("set", "hsmbridge.home", tmp_path)
    assert f"the socket {tmp_path}/engine.sock" in probe.refuses("default")


def test_status_says_what_java_programs_use(variables: dict[str, str], tmp_path: Path) -> None:
    assert (
        java_uses(variables) == f"the daemon at {variables['HSMBRIDGE_ENDPOINT']}, because HSMBRIDGE_ENDPOINT names it"
    )
    (tmp_path / "own.cfg").write_text("{}")
    for change in (
        {DATA: ""},
        {"HSMBRIDGE_CONFIG": f"{tmp_path}/own.cfg"},
        {"HSMBRIDGE_ENDPOINT": "unix:/nonexistent"},
    ):
        assert java_uses(variables | change) == java_uses({})


def test_the_endpoint_alone_changes_nothing(shared_probe: Probe, variables: dict[str, str]) -> None:
    shared_probe("set", "hsmbridge.endpoint", variables["HSMBRIDGE_ENDPOINT"])
    try:
        assert "the socket " in shared_probe.refuses("default")
    finally:
        shared_probe("set", "hsmbridge.endpoint", "")
