"""A later pytest replaces the results of the tests that it runs again. Their files do not change here."""

import json

import pytest

from testing.pytest_runs import run

pytestmark = pytest.mark.programs

TESTS = """
import os

import pytest

def act(hsm, variable):
    if os.environ.get(variable) == "skips":
        pytest.skip()
    if os.environ.get(variable) == "xfails":
        pytest.xfail()
    if os.environ.get(variable) != "mended":
        hsm.session.record_finding("hkdf", variable)

def test_first(cloudhsm):
    act(cloudhsm, "FIRST")

def test_second(cloudhsm):
    act(cloudhsm, "SECOND")
"""

RETRY = """
import os

from _pytest.runner import runtestprotocol

def pytest_runtest_protocol(item, nextitem):
    runtestprotocol(item, nextitem=nextitem, log=False)
    os.environ["FIRST"] = "mended"
"""

MEANWHILE = """
import os
import subprocess
import sys

def pytest_runtest_call(item):
    report = f"--cloudhsm-report={item.config.getoption('cloudhsm_report')[0]}"
    other = [sys.executable, "-m", "pytest", "--noconftest", "-p", "no:hypothesispytest", "-k", "first", report]
    subprocess.run(other, env={**os.environ, "FIRST": ""}, check=True)
"""


@pytest.fixture
def findings_after(machine, tmp_path):
    """Run the tests with options and variables, and return the details of the file's findings."""
    file = tmp_path / "report.json"

    def run_tests(*options, folder=tmp_path, **variables):
        machine.environment.update(variables)
        run(machine, folder, TESTS, f"--cloudhsm-report={file}", *options)
        return sorted(row[1] for row in json.loads(file.read_text())["uses"] if row[0] == "hkdf")

    return run_tests


@pytest.mark.parametrize("workers", ["0", "1"])
def test_only_a_test_that_runs_again_loses_its_findings(findings_after, workers):
    assert findings_after("-n", workers) == ["FIRST", "SECOND"]
    assert findings_after("-n", workers, FIRST="mended", SECOND="skips") == ["SECOND"]


def test_a_test_that_is_not_selected_or_gives_up_keeps_them(findings_after):
    findings_after()
    assert findings_after("-k", "second", FIRST="mended", SECOND="xfails") == ["FIRST", "SECOND"]


def test_a_command_that_ends_while_another_runs_keeps_them(findings_after, tmp_path):
    (tmp_path / "conftest.py").write_text(MEANWHILE)
    assert findings_after("-n", "1", "-k", "first", FIRST="mended") == ["FIRST"]


def test_a_retry_within_one_command_keeps_them(findings_after, tmp_path):
    (tmp_path / "conftest.py").write_text(RETRY)
    assert findings_after("-k", "first") == ["FIRST"]


def test_a_test_of_the_same_name_in_another_project_is_another_test(findings_after, tmp_path):
    (tmp_path / "other").mkdir()
    findings_after(folder=tmp_path / "other")
    assert findings_after(FIRST="mended", SECOND="mended") == ["FIRST", "SECOND"]


@pytest.mark.parametrize("name_of_run", ["", "1"])
def test_the_results_for_each_cluster_stay(findings_after, name_of_run):
    findings_after("--cloudhsm-mode=fips", HSMBRIDGE_RUN=name_of_run)
    assert findings_after("--cloudhsm-mode=non-fips", FIRST="mended") == ["FIRST", "SECOND"]
    assert findings_after("--cloudhsm-mode=fips") == ["SECOND"]
