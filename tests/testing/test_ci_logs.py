"""Labels, test names and reasons stay text in the logs of CI."""

import json

import pytest

from bridge.engine.findings.earlier_places import place_in
from bridge.quoting import printable, printable_json
from bridge.system.shells import POSIX, POWERSHELL
from bridge.testing.hsm import TemporaryHsm
from support.ci_logs import COMMANDS, commands_in, plain_id
from support.cli.command import answer, run
from testing import pytest_runs

LOGIN = {"HSMBRIDGE_ADMIN_PASSWORD": "admin-password", "HSM_USER": "alice", "HSM_PASSWORD": "a-password"}
AES = {"key-type": "aes", "key-length-bytes": 32}

TESTS = f"""
import pytest

TEXTS = {COMMANDS!r}


@pytest.mark.parametrize("text", TEXTS, ids=range(len(TEXTS)))
def test_fails(cloudhsm, text):
    from bridge.engine.findings.places import Place
    cloudhsm.session.record_finding("ecdsa-p1363", text, Place(test=text))


@pytest.mark.parametrize("text", ["##[error]name"])
@pytest.mark.cloudhsm(accept={{"hkdf": "x" * 99 + " ::error::reason"}})
def test_accepts(cloudhsm, text):
    cloudhsm.session.record_finding("hkdf")
"""

each_command = pytest.mark.parametrize("text", COMMANDS, ids=plain_id)


@each_command
@pytest.mark.parametrize("quote", [printable, printable_json, POSIX.quote, POWERSHELL.quote])
def test_quoted_text_has_no_command_wherever_it_is_wrapped(quote, text):
    assert commands_in(quote(text)) == []
    assert commands_in(quote(text).replace(" ", "\n")) == []


@each_command
def test_escaping_twice_changes_nothing(text):
    assert printable(printable(text)) == printable(text)


@pytest.mark.parametrize("text", ["a.py::Case::test[1]", "at ::1 or ::ffff:10.0.0.1", "arn:aws:iam::1:root", "## [a]"])
def test_ordinary_names_stay(text):
    assert printable(text) == text


@each_command
def test_label_of_a_twin_stays_text(tmp_path, text):
    keys = [{**AES, "label": text}, {**AES, "label": text, "token": False}]
    file = tmp_path / "keys.json"
    file.write_text(json.dumps({"matched_keys": [{"attributes": each} for each in keys]}))

    created = run(tmp_path / "home", LOGIN, "init", "--twin", file, "--no-keep-login")
    table = run(tmp_path / "home", LOGIN, "keys")
    listed = run(tmp_path / "home", LOGIN, "key", "list")

    assert "forged" in created.output
    assert "forged" in table.output
    assert commands_in(created.output + table.output + listed.output) == []
    assert answer(listed)["matched_keys"][0]["attributes"]["label"] == text


@each_command
@pytest.mark.parametrize("form", ["text", "markdown", "json"])
def test_report_has_no_command(text, form):
    with TemporaryHsm(as_aws=False, fail_on="never") as hsm:
        hsm.session.record_finding("ecdsa-p1363", text, place_in(text))
        hsm.session.record_finding("hkdf")
        report = run(hsm.home, {}, "report", "--format", form, "--accept", f"hkdf={text}")

    assert report.exit_code == 0
    assert "forged" in report.output
    assert commands_in(report.output) == []


@each_command
def test_usage_error_has_no_command(tmp_path, text):
    refused = run(tmp_path, {}, "report", "--format", text)

    assert "forged" in refused.output
    assert commands_in(refused.output) == []


@pytest.mark.programs
def test_run_of_pytest_has_no_command(machine, tmp_path):
    output = pytest_runs.run(machine, tmp_path, TESTS, "--cloudhsm-as-aws=false", "--cloudhsm-report=report.json")

    assert f"{len(COMMANDS)} failed, 1 passed" in output
    assert "\\u003a:error::reason" in output
    assert "test_accepts[\\u0023#[error]name]" in output
    assert commands_in(output) == []
    assert commands_in((tmp_path / "report.json").read_text()) == []
