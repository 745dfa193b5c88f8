"""A plugin of pytest for the mark of needs.py: it skips tests, says what to install, and hides what is not named."""

import os
import shutil
import tempfile
from collections.abc import Collection, Generator
from pathlib import Path

import pytest

from support.needs import PROGRAMS, RIGHTS, SEARCH_PATH, is_available, needs_of

_MISSING = "missing"
"""The property of a report that names what its test lacked. Reports carry it from xdist's workers."""

_REFUSAL = """\
#!/bin/sh
echo 'This test runs {name} and does not say so: mark it with @needs("{name}").' >&2
exit 127
"""


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--no-skips", action="store_true", help="count a skipped test as a failure")


def pytest_configure(config: pytest.Config) -> None:
    config.addinivalue_line("markers", "needs(*names): needs outside programs or rights; see tests/support/needs.py")
    config.pluginmanager.register(_HiddenPrograms())
    config.pluginmanager.register(_ClosingLine())


@pytest.hookimpl(wrapper=True)
def pytest_runtest_setup(item: pytest.Item) -> Generator[None]:
    """Skip a test that lacks something, before any of its fixtures is made."""
    missing = sorted(name for name in needs_of(item) if not is_available(name))
    if missing:
        item.user_properties.extend((_MISSING, name) for name in missing)
        reason = f"needs {', '.join(map(_describe, missing))}"
        item.add_marker(pytest.mark.skip(reason=reason))  # noqa: TID251
    return (yield)


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(item: pytest.Item) -> Generator[None, pytest.TestReport, pytest.TestReport]:
    """With ``--no-skips``, turn each skip into a failure, whatever caused it."""
    report = yield
    is_skip = report.skipped and not hasattr(report, "wasxfail")
    if is_skip and item.config.getoption("--no-skips"):
        report.outcome = "failed"
        report.longrepr = f"With --no-skips, every test must run. {report.longrepr[-1]}"
    return report


def _describe(name: str) -> str:
    return RIGHTS[name].description if name in RIGHTS else name


class _HiddenPrograms:
    """Makes each of PROGRAMS fail in a test that does not name it, so that its author notices before a user does.

    A folder at the front of the PATH has a script for each hidden program. The folder's content changes from test to
    test, and not the PATH, because fixtures keep copies of that.
    """

    def __init__(self) -> None:
        self._folder: Path | None = None
        self._hidden: set[str] = set()

    @pytest.hookimpl(tryfirst=True)
    def pytest_runtest_setup(self, item: pytest.Item) -> None:
        # Not sooner: xdist's workers inherit the PATH, and would take the scripts for the programs.
        if self._folder is None:
            self._folder = Path(tempfile.mkdtemp(prefix="hidden-programs-"))
            os.environ["PATH"] = f"{self._folder}:{SEARCH_PATH}"

        hidden = PROGRAMS.keys() - needs_of(item)
        for name in self._hidden - hidden:
            (self._folder / name).unlink()
        for name in hidden - self._hidden:
            script = self._folder / name
            script.write_text(_REFUSAL.format(name=name))
            script.chmod(0o700)
        self._hidden = hidden

    def pytest_unconfigure(self) -> None:
        if self._folder is not None:
            shutil.rmtree(self._folder)


class _ClosingLine:
    """Ends a run with one line that says what the skipped tests need."""

    def __init__(self) -> None:
        self._missing: set[str] = set()

    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        self._missing.update(value for name, value in report.user_properties if name == _MISSING)

    def pytest_unconfigure(self, config: pytest.Config) -> None:
        # This is the only hook after pytest's own last line.
        terminal = config.pluginmanager.get_plugin("terminalreporter")
        is_worker = hasattr(config, "workerinput")
        if self._missing and terminal is not None and not is_worker:
            terminal.write_line(advice(self._missing))


def advice(missing: Collection[str]) -> str:
    """Return the line that names missing PROGRAMS, with their packages, and missing RIGHTS."""
    programs = sorted(name for name in missing if name in PROGRAMS)
    rights = ", ".join(_describe(name) for name in sorted(missing) if name in RIGHTS)
    if not programs:
        return f"The skipped tests need {rights}."

    packages = sorted({PROGRAMS[name].package for name in programs} - {None})
    line = f"To run the skipped tests, install {', '.join(programs)}"
    if packages:
        line += f" (Debian 13: apt-get install {' '.join(packages)})"
    if rights:
        line += f". Some need {rights}"
    return f"{line}."
