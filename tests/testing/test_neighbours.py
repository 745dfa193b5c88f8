"""The plugin beside the plugins that projects use, alone and together. The folder neighbours has the project.

A test of that project whose name begins with ``test_fails`` must fail, and every other must pass.
"""

import json
import re
import shutil
import site
import subprocess
import sys
import sysconfig
import tomllib
from pathlib import Path
from xml.etree import ElementTree

import pytest

from support.examples.projects import exclusive
from support.paths import ROOT
from testing.pytest_runs import run

pytestmark = pytest.mark.builds

PROJECT = Path(__file__).with_name("neighbours")
FROZEN = 'monkeypatch.setattr("botocore.auth.get_current_datetime", aws_endpoint.now)'

# By file: the names of its plugins, and what its failures say.
NEIGHBOURS = {
    "freezegun": (["freezer"], [FROZEN]),
    "time_machine": (["time_machine"], [FROZEN]),
    "socket": (["socket"], ["--allow-hosts=127.0.0.1", 'allow_hosts(["127.0.0.1"])']),
    "pyfakefs": (["fakefs"], ["(ecdsa-p1363)", "fs.add_real_file", "Call fs.pause()", "use boto3 between fs.pause()"]),
    "moto": ([], ['"mock_credentials": False']),
    "asyncio": (["asyncio"], []),
    "timeout": (["timeout"], ["Timeout"]),
    "rerunfailures": (["rerunfailures"], ["earlier tries count too"]),
    "randomly": (["randomly"], []),
    "pykcs11": ([], []),
}

CRASH = """
import os

import pytest


@pytest.mark.xfail
def test_crashes(cloudhsm):
    cloudhsm.close()
    os._exit(1)
"""

AFTER_A_JVM = """
import pytest


def test_starts_it(cloudhsm_provider, aws_endpoint):
    pass


@pytest.mark.forked
def test_shares_aws(aws_endpoint):
    assert aws_endpoint.client("kms").list_keys()["Keys"] == []


@pytest.mark.forked
def test_forked(cloudhsm_provider):
    pass
"""

AFTER_A_LIBRARY = """
import os

import pkcs11

LIBRARY = pkcs11.lib(os.environ["HSMBRIDGE_PKCS11_LIBRARY"])


def test_it(cloudhsm):
    LIBRARY.get_token()
"""

WITH_AND_WITHOUT = """import pytest


def test_without_an_hsm():
    pass


def test_with_one(cloudhsm, cloudhsm_provider):
    cloudhsm.create_key("receipts", "ec secp256r1")


@pytest.mark.cloudhsm
def test_marked():
    pass
"""


@pytest.fixture(scope="module")
def python() -> Path:
    """The Python of an environment that has the packages of this one, and the neighbours. It is kept between runs."""
    folder = ROOT / "build/neighbours"
    requirements = tomllib.loads((ROOT / "pyproject.toml").read_text())["dependency-groups"]["neighbours"]
    with exclusive(folder):
        subprocess.run([sys.executable, "-m", "venv", "--without-pip", folder], check=True)
        packages = Path(sysconfig.get_path("purelib", "venv", {"base": folder}))
        (packages / "own.pth").write_text(f"import site; site.addsitedir({site.getsitepackages()[0]!r})\n")
        subprocess.run([folder / "bin/python", "-m", "pip", "install", "--quiet", *requirements], check=True)
    return folder / "bin/python"


def older_pytest(python: Path, version: str) -> str:
    """Return a folder for PYTHONPATH with another release of pytest."""
    folder = ROOT / f"build/neighbours/pytest-{version}"
    with exclusive(folder):
        if not (folder / "pytest").exists():
            install = [python, "-m", "pip", "install", "--quiet", "--no-warn-conflicts", "--target", folder]
            subprocess.run([*install, f"pytest~={version}.0"], check=True)
    return str(folder)


@pytest.fixture
def forked(machine, python):
    """The options that load pytest-forked and pytest-xdist alone. With pytest 9.2, the first fails every test."""
    machine.environment["PYTHONPATH"] = older_pytest(python, "9.1")
    return only(machine, "pytest_forked", "xdist")


@pytest.fixture
def failures_with(machine, tmp_path, python):
    """Run some files of the project, and then its last tests; return the texts of the failures."""

    def run_project(names, *options):
        for name in ("application.py", "hsmbridge.properties"):
            shutil.copy(PROJECT / name, tmp_path)
        for name in names:
            shutil.copy(PROJECT / f"with_{name}.py", tmp_path / f"test_before_{name}.py")
        ini = "[pytest]\ncloudhsm_properties = hsmbridge.properties\nasyncio_default_fixture_loop_scope = function"
        (tmp_path / "pytest.ini").write_text(ini)

        files = ["--junitxml=junit.xml", "--cloudhsm-report=report.json"]
        output = run(machine, tmp_path, (PROJECT / "afterwards.py").read_text(), *files, *options, python=python)

        tests = re.findall(r"^(?:async )?def (test_\w+)", "".join(map(Path.read_text, tmp_path.glob("test_*"))), re.M)
        cases = list(ElementTree.parse(tmp_path / "junit.xml").iter("testcase"))  # noqa: S314 - pytest's own
        failed = [case for case in cases if case.find("failure") is not None]
        assert {case.get("name").partition("[")[0] for case in cases} == set(tests), output
        assert sorted(case.get("name") for case in failed) == sorted(filter(is_meant_to_fail, tests)), output
        assert not re.search(r"\d+ (error|skipped)|report is incomplete", output), output

        assert "at test_it.py::test_has_a_finding" in output
        assert json.loads((tmp_path / "report.json").read_text())["verdict"] == "fails"
        return "".join(case.find("failure").text for case in failed)

    return run_project


def is_meant_to_fail(name):
    return name.startswith("test_fails")


def only(machine, *plugins):
    """Return the options that load no other plugins."""
    machine.environment["PYTEST_DISABLE_PLUGIN_AUTOLOAD"] = "1"
    return [f"-p{plugin}" for plugin in ("hsmbridge", *plugins)]


@pytest.mark.parametrize("name", NEIGHBOURS)
def test_each_works_or_names_its_option_and_leaves_a_sound_hsm(machine, failures_with, name):
    plugins, advice = NEIGHBOURS[name]
    failures = failures_with([name], *only(machine, *plugins))
    assert [text for text in advice if text not in failures] == []


@pytest.mark.parametrize(
    ("plugin", "options"),
    [
        ("xdist", ["-n2"]),
        ("pytest_cov", ["--cov=application", "--cov-fail-under=100"]),
        ("socket", ["--disable-socket", "--allow-hosts=127.0.0.1"]),
    ],
)
def test_a_plugin_that_acts_on_the_whole_run_fails_no_test(machine, failures_with, plugin, options):
    assert failures_with([], *only(machine, plugin), *options) == ""


@pytest.mark.parametrize("workers", ["0", "2"])
def test_no_finding_is_lost_in_a_fork(failures_with, forked, workers):
    assert failures_with([], *forked, "--forked", "-n", workers) == ""


def test_a_fork_removes_the_machine_that_it_has_made(machine, tmp_path, python, forked):
    tests = "def test_it(cloudhsm):\n    assert cloudhsm.pkcs11_library.exists()"
    assert " 1 passed in " in run(machine, tmp_path, tests, *forked, "--forked", python=python)


def test_an_older_pytest_takes_the_types_of_toml_too(machine, tmp_path, python, forked):
    (tmp_path / "pytest.toml").write_text("[pytest]\ncloudhsm_hsms = 3")
    tests = "def test_it(cloudhsm):\n    assert len(cloudhsm.session.hsms()) == 3"
    assert " 1 passed in " in run(machine, tmp_path, tests, *forked, python=python)


@pytest.mark.parametrize("version", ["6.2", "7.3", "7.4", "8.4"])
def test_an_old_pytest_works_or_is_named(machine, tmp_path, python, version):
    machine.environment["PYTHONPATH"] = older_pytest(python, version)
    (tmp_path / "pytest.ini").write_text("[pytest]\ncloudhsm_accept = hkdf=A probe")

    output = run(machine, tmp_path, WITH_AND_WITHOUT, *only(machine), "--cloudhsm-hsms=3", "-Wignore", python=python)

    if version >= "7.4":
        assert " 3 passed in " in output, output
    else:
        assert " 1 passed, 2 errors in " in output, output
        assert f"hsmbridge needs pytest 7.4 or newer, and this is {version}." in output


@pytest.mark.parametrize("workers", ["0", "2"])
def test_all_work_together(failures_with, workers):
    options = ["-n", workers, "-p", "randomly", "-p", "no:pytest_forked", "--randomly-seed=116", "--cov=application"]
    failures = failures_with(NEIGHBOURS, *options, "--timeout=600", "--allow-hosts=127.0.0.1")
    assert [text for _, advice in NEIGHBOURS.values() for text in advice if text not in failures] == []


@pytest.mark.parametrize("workers", ["0", "1"])
def test_a_fork_that_crashes_leaves_the_report_incomplete(machine, tmp_path, python, forked, workers):
    options = [*forked, "--forked", "-n", workers, "-Wignore"]

    output = run(machine, tmp_path, CRASH, *options, "--cloudhsm-report=report.json", python=python)

    assert " 1 xfailed in " in output
    assert "This report is incomplete: the process of test_it.py::test_crashes crashed" in output
    assert json.loads((tmp_path / "report.json").read_text())["verdict"] == "unfinished"


def test_a_fork_after_a_jvm_names_the_option(machine, tmp_path, python, forked):
    output = run(machine, tmp_path, AFTER_A_JVM, *forked, python=python)
    assert " 2 passed, " in output
    assert "pass --forked to fork all" in output


def test_so_does_a_fork_after_a_library(machine, tmp_path, python, forked):
    shutil.copy(PROJECT / "hsmbridge.properties", tmp_path)
    options = [*forked, "--forked", "--cloudhsm-properties=hsmbridge.properties"]
    assert "Start them inside the test" in run(machine, tmp_path, AFTER_A_LIBRARY, *options, python=python)
