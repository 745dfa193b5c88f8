"""The mark ``needs``: each test here runs pytest on a small file of its own."""

import subprocess
import sys
from pathlib import Path
from textwrap import dedent

import pytest

from support.needs import needs
from support.needs_plugin import advice
from support.paths import TESTS

pytestmark = pytest.mark.programs

CALLS_CURL = """
    @needs("curl")
    def test_curl():
        assert subprocess.check_output("curl") == b"installed\\n"
    """


@pytest.fixture
def programs(tmp_path: Path) -> Path:
    """The only folder on the PATH of the inner run; it is empty."""
    folder = tmp_path / "bin"
    folder.mkdir()
    return folder


def install_curl(programs: Path) -> None:
    script = programs / "curl"
    script.write_text("#!/bin/sh\necho installed\n")
    script.chmod(0o700)


def run_pytest(programs: Path, *tests: str, options: tuple[str, ...] = ()) -> subprocess.CompletedProcess[str]:
    folder = programs.parent
    source = "".join(map(dedent, tests))
    (folder / "test_inner.py").write_text(
        f"import subprocess\nimport pytest\nfrom support.needs import needs\n{source}"
    )
    (folder / "pytest.ini").touch()

    environment = {
        "PATH": str(programs),
        "PYTHONPATH": str(TESTS),
        "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1",
        "TMPDIR": str(folder),
    }
    command = [sys.executable, "-m", "pytest", "-p", "support.needs_plugin", "-rs", *options]
    return subprocess.run(command, cwd=folder, env=environment, capture_output=True, text=True, check=False)


@pytest.mark.parametrize("options", [(), ("-p", "xdist", "-n", "1")], ids=["alone", "workers"])
def test_a_missing_program_is_the_reason_of_the_skip_and_named_last(programs, options):
    with_a_fixture = """
    @pytest.fixture(scope="session")
    def project():
        subprocess.run("mvn", check=True)

    @needs("mvn", "curl")
    def test_maven(project):
        pass
    """
    ran = run_pytest(programs, CALLS_CURL, with_a_fixture, options=options)

    assert ran.returncode == 0, ran.stdout
    assert ": needs curl, mvn\n" in ran.stdout
    *_, counts, last = ran.stdout.splitlines()
    assert " 2 skipped " in counts
    assert last == "To run the skipped tests, install curl, mvn (Debian 13: apt-get install curl maven)."
    assert ran.stdout.count(last) == 1


def test_with_the_program_the_test_runs_and_nothing_is_advised(programs):
    install_curl(programs)
    ran = run_pytest(programs, CALLS_CURL, options=("--no-skips",))

    assert ran.returncode == 0, ran.stdout
    assert " 1 passed " in ran.stdout.splitlines()[-1]
    assert not list(programs.parent.glob("hidden-programs-*"))


def test_no_skips_leaves_an_expected_failure_alone(programs):
    expected = """
    @pytest.mark.xfail
    def test_known():
        raise ValueError
    """
    assert run_pytest(programs, expected, options=("--no-skips",)).returncode == 0


def test_no_skips_fails_every_kind_of_skip(programs):
    skips_itself = """
    def test_late():
        pytest.skip("no answer")
    """
    ran = run_pytest(programs, CALLS_CURL, skips_itself, options=("--no-skips",))

    assert ran.returncode == 1
    assert "With --no-skips, every test must run. Skipped: needs curl\n" in ran.stdout
    assert "With --no-skips, every test must run. Skipped: no answer\n" in ran.stdout


def test_an_installed_program_fails_in_a_test_that_does_not_name_it(programs):
    install_curl(programs)
    unmarked = """
    def test_{name}():
        subprocess.run("curl", shell=True, check=True)
    """
    ran = run_pytest(programs, unmarked.format(name="before"), CALLS_CURL, unmarked.format(name="after"))

    assert " 2 failed, 1 passed " in ran.stdout
    assert 'This test runs curl and does not say so: mark it with @needs("curl").' in ran.stdout


def test_an_unknown_name_is_refused():
    with pytest.raises(LookupError, match=r"'crul': add it to PROGRAMS or RIGHTS in tests/support/needs\.py"):
        needs("curl", "crul")


@pytest.mark.parametrize(
    ("missing", "line"),
    [
        ({"root", "mount"}, "The skipped tests need mount namespaces, root."),
        ({"terraform"}, "To run the skipped tests, install terraform."),
        (
            {"pk12util", "certutil", "root"},
            "To run the skipped tests, install certutil, pk12util (Debian 13: apt-get install libnss3-tools). "
            "Some need root.",
        ),
    ],
)
def test_the_closing_line_names_each_package_once_and_rights_apart(missing, line):
    assert advice(missing) == line
