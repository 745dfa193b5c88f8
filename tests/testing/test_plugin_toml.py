"""Settings in the types of TOML, which pytest 9 keeps in pytest.toml and in the table tool.pytest."""

import json
import subprocess
import sys

import pytest

from support.machine import TWIN
from testing.pytest_runs import run

pytestmark = pytest.mark.programs

NATURAL = """
cloudhsm_as_aws = false
cloudhsm_hsms = 3
cloudhsm_rate = 9
cloudhsm_twin = "the twin.json"
cloudhsm_accept = { hkdf = "A reason" }
"""

TEXTS = """
cloudhsm_as_aws = "false"
cloudhsm_hsms = "3"
cloudhsm_rate = "9"
cloudhsm_twin = ["the twin.json"]
cloudhsm_accept = "hkdf = A reason"
"""

TESTS = """
def test_it(cloudhsm):
    assert (cloudhsm.user, len(cloudhsm.session.hsms()), cloudhsm.session.strictness) == ("app", 3, "false")
    cloudhsm.session.record_finding("hkdf")
"""


@pytest.mark.parametrize(
    ("file", "text"),
    [
        ("pytest.toml", f"[pytest]{NATURAL}"),
        ("pyproject.toml", f"[tool.pytest]{NATURAL}"),
        ("pyproject.toml", f"[tool.pytest]{TEXTS}"),
    ],
    ids=["pytest.toml", "pyproject.toml", "texts"],
)
def test_settings_take_their_natural_types_and_texts(machine, tmp_path, file, text):
    (tmp_path / file).write_text(f'{text}cloudhsm_properties = "hsmbridge.properties"')
    (tmp_path / "hsmbridge.properties").write_text("mode = fips")
    (tmp_path / "the twin.json").write_text(TWIN)

    output = run(machine, tmp_path, TESTS, "--cloudhsm-report=report.json")

    assert " 1 passed in " in output, output
    report = json.loads((tmp_path / "report.json").read_text())
    assert (report["rate"], [each["reason"] for each in report["accepted"]]) == (9, ["A reason"])


@pytest.mark.parametrize(
    ("line", "message"),
    [
        ("cloudhsm_hsms = [3]", "cloudhsm_hsms takes a number."),
        ("cloudhsm_report = true", "cloudhsm_report takes a text in quotes."),
        ("cloudhsm_twin = 3", "cloudhsm_twin takes a path, or a list of paths."),
        ("cloudhsm_accept = { hkdf = true }", 'cloudhsm_accept takes a table such as { NAME = "REASON" }.'),
    ],
)
def test_a_type_that_makes_no_sense_stops_the_run(machine, tmp_path, line, message):
    (tmp_path / "pytest.toml").write_text(f"[pytest]\n{line}")
    (tmp_path / "test_it.py").write_text(TESTS)
    command = [sys.executable, "-m", "pytest", "-p", "no:hypothesispytest"]

    ran = subprocess.run(command, cwd=tmp_path, env=machine.environment, capture_output=True, text=True)

    assert ran.returncode == pytest.ExitCode.USAGE_ERROR
    assert message in ran.stderr
