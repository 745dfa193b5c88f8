"""HSMBRIDGE_ENDPOINT and HSMBRIDGE_TLS_CA_DATA lead Java programs and commands to a cluster, without any file."""

import json
import ssl
from base64 import b64encode
from collections.abc import Callable
from pathlib import Path

import pytest

from support.aws.customer import Authority
from support.aws.place import Place
from support.cli.command import ALICE, answer, refusal, run
from support.jvm.probe import IO_EXCEPTION, Probe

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
def variables(place: Place) -> dict[str, str]:
    data = FORMS["DER in Base64"](place.ca.read_text())
    return {**ALICE, "HSMBRIDGE_ENDPOINT": f"{place.host}:2223", DATA: data}


@pytest.fixture
def probe(probe: Probe, variables: dict[str, str], tmp_path: Path) -> Probe:
    """The shared JVM with the two settings, and a configuration file that it must not read."""
    (tmp_path / "cloudhsm-jce.cfg").write_text("no JSON")
    probe("set", "hsmbridge.endpoint", variables["HSMBRIDGE_ENDPOINT"])
    probe("set", "hsmbridge.tls.ca.data", variables[DATA])
    return probe


def java_uses(variables: dict[str, str]) -> str:
    return str(json.loads(run(NOWHERE, variables, "status", "--json").stdout)["data"]["uses"]["java-programs"])


def test_program_needs_no_file(probe, place):
    assert probe("default") == "CloudHSM true"
    assert probe("configured", place.cluster, "", "") == f"{place.cluster} true"


@pytest.mark.parametrize("form", FORMS)
def test_ca_is_accepted_in_every_form(probe, place, variables, form):
    data = FORMS[form](place.ca.read_text())
    probe("set", "hsmbridge.tls.ca.data", data)
    assert "MODE=" in probe("session")
    assert answer(run(NOWHERE, variables | {DATA: data, "HSMBRIDGE_TLS_CA": "/nonexistent"}, "user", "list"))


@pytest.mark.parametrize("data", ["/etc/ca.crt", "AAAA", " ", "-----BEGIN CERTIFICATE-----", "MIIBkTCB"])
def test_invalid_ca_is_refused(probe, variables, data):
    message = refusal(run(NOWHERE, variables | {DATA: data}, "user", "list"))
    assert message.startswith(f"{DATA} holds no certificate: set it to the CA's certificate in Base64 or PEM")
    probe("set", "hsmbridge.tls.ca.data", data)
    assert probe.refuses("default", kind=IO_EXCEPTION) == message.replace(DATA, "-Dhsmbridge.tls.ca.data")
    assert f"{java_uses(variables | {DATA: data})}." == f"no HSM: {message}"


@pytest.mark.parametrize("address", ["hsm", "hsm:", "hsm:65536", "https://hsm:2223/"])
def test_invalid_address_is_refused(probe, variables, address):
    probe("set", "hsmbridge.endpoint", address)
    assert probe.refuses("default", kind=IO_EXCEPTION) == (
        f'-Dhsmbridge.endpoint is "{address}", which is not an address: write HOST:PORT.'
    )
    assert "is not an address" in java_uses(variables | {"HSMBRIDGE_ENDPOINT": address})


def test_failure_names_the_setting_to_correct(probe, variables):
    other = Authority("another").certificate
    assert f"another CA than the one in {DATA}" in refusal(run(NOWHERE, variables | {DATA: other}, "user", "list"))
    probe("set", "hsmbridge.tls.ca.data", other)
    assert "another CA than the one that is named: set -Dhsmbridge.tls.ca.data as " in probe.refuses("default")
    probe("set", "hsmbridge.endpoint", "1")
    assert probe.refuses("default").startswith("Start the server at 127.0.0.1:1, or set -Dhsmbridge.endpoint as ")
    probe("set", "hsmbridge.tls.cert", "client.crt")
    assert "and HSMBRIDGE_TLS_KEY go together" in probe.refuses("default", kind=IO_EXCEPTION)


def test_settings_of_the_program_take_precedence_over_variables(new_probe, variables, place, short_home, tmp_path):
    probe = new_probe(short_home, **variables, HSMBRIDGE_TLS_CA="/nonexistent/ca.crt")
    assert probe("default") == "CloudHSM true"
    probe("set", "hsmbridge.tls.ca", tmp_path / "own.crt")
    assert f"{tmp_path}/own.crt: there is no such file" in probe.refuses("default", kind=IO_EXCEPTION)
    assert probe("configured", "", place.ca, "").endswith(" true")
    (tmp_path / "own.cfg").write_text("{}")
    probe("set", "hsmbridge.config", tmp_path / "own.cfg")
    assert f"the socket {short_home}/engine.sock" in probe.refuses("default")
    assert "the server 127.0.0.1:1: " in probe.refuses("configured", "", place.ca, "", "127.0.0.1", 1)
    probe("set", "hsmbridge.config", "")
    probe("set", "hsmbridge.home", tmp_path)
    assert f"the socket {tmp_path}/engine.sock" in probe.refuses("default")


def test_status_reports_when_java_uses_the_endpoint(variables, tmp_path):
    assert java_uses(variables).startswith(f"the daemon at {variables['HSMBRIDGE_ENDPOINT']}, because HSMBRIDGE_END")

    file = tmp_path / "own.cfg"
    file.write_text("{}")
    for change in ({DATA: ""}, {"HSMBRIDGE_CONFIG": str(file)}, {"HSMBRIDGE_ENDPOINT": "unix:/nonexistent"}):
        assert java_uses(variables | change) == java_uses({})


def test_endpoint_without_a_ca_is_ignored(probe, tmp_path):
    (tmp_path / "cloudhsm-jce.cfg").unlink()
    probe("set", "hsmbridge.tls.ca.data", "")
    assert "the socket " in probe.refuses("default")
