"""The part of the pytest plugin that collects the results of all tests, and writes the report.

Tests may run in other processes: a worker of pytest-xdist, a fork of pytest-forked, or a fork of a worker. Their
results travel with pytest's own reports, so that a process that crashes loses only those of its last test.
"""

from __future__ import annotations

import inspect
import json
import os
import sys
import tempfile
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from pathlib import Path
from typing import TYPE_CHECKING, Any

import pytest

from bridge.locate.runs import named_run
from bridge.system import real_time
from bridge.system.forks import on_fork
from bridge.testing.fixture_options import HELP
from bridge.testing.patches import unpatched_call
from bridge.testing.plugin.project import in_project
from bridge.testing.plugin.scopes import close_machine, take_outside
from bridge.testing.plugin.settings import configured, given, properties_file, reading_files, uses_hsm
from bridge.text import absolute_path, setting

if TYPE_CHECKING:
    from collections import Counter

    from bridge.engine.findings.observations import Observation
    from bridge.testing.run_report import RunReport

_RUN_NO_TESTS = ("collectonly", "help", "version", "markers", "cacheshow")
_PHASES = ("setup", "call", "teardown")
_SENT = "cloudhsm"  # the attribute of a report, and the key in a worker's output

_HAS_MARKED = pytest.StashKey[bool]()  # the report's file waits for this pytest
REPORTER: pytest.StashKey[Reporter] = pytest.StashKey()


@dataclass
class _Results:
    """What tests have left for the report, in the types of JSON."""

    observed: list[Any] = field(default_factory=list)  # a test's name and its observations; empty if none had an HSM
    ran: list[str] = field(default_factory=list)  # the tests whose own code has run, with or without an HSM
    twins: list[str] = field(default_factory=list)  # what was understood of each twin's files
    code: list[str] = field(default_factory=list)  # the project's files that other processes have imported
    crashed: list[str] = field(default_factory=list)  # the processes that may have lost findings
    failures: list[str] = field(default_factory=list)  # the findings outside the tests that fail the run

    def clear(self) -> None:
        """Forget all."""
        vars(self).update(vars(_Results()))

    def take(self) -> str:
        """Return all as JSON, and forget it; empty if there is nothing."""
        filled = {name: items for name, items in vars(self).items() if items}
        self.clear()
        return json.dumps(filled) if filled else ""

    def add(self, taken: str) -> None:
        """Add what another process has taken."""
        for name, items in json.loads(taken or "{}").items():
            vars(self)[name].extend(items)


@pytest.hookimpl(tryfirst=True)
def pytest_load_initial_conftests(early_config: pytest.Config) -> None:
    """Keep an earlier pass from counting for this pytest, even if an error keeps it from starting."""
    if named_run() or any(given(early_config, name) for name in _RUN_NO_TESTS):
        return

    file = configured(early_config, "report") or setting("HSMBRIDGE_REPORT")
    if file and os.path.isfile(os.path.expanduser(file)):
        from bridge.testing.run_report import STOPPED_PYTEST, RunReport

        RunReport(file, runner=STOPPED_PYTEST, code=())
        early_config.stash[_HAS_MARKED] = True


def pytest_configure(config: pytest.Config) -> None:
    """Begin to collect."""
    config.stash[REPORTER] = Reporter(config)
    config.pluginmanager.register(config.stash[REPORTER])


class Reporter:
    """A plugin of its own, because pytest gives some hooks no way to the configuration."""

    def __init__(self, config: pytest.Config) -> None:
        self._config = config
        self._file = ""
        self._may_be_kept = False  # in a file, or in the folder of a variable or of hsmbridge.properties
        self._began = real_time.time()
        self._process = os.getpid()
        self._results = _Results()
        self._items: Sequence[pytest.Item] = ()
        self._last: pytest.Item | None = None
        self._part: RunReport | None = None
        on_fork(after_in_child=self._results.clear)  # the parent has them already

    @pytest.hookimpl(trylast=True)
    def pytest_sessionstart(self) -> None:
        """Find the report's file, before a test changes the variables or the current folder."""
        self._file = configured(self._config, "report") or setting("HSMBRIDGE_REPORT")
        self._may_be_kept = bool(self._file or setting("HSMBRIDGE_REPORT_FOLDER") or properties_file(self._config))
        if self._file:
            with suppress(OSError):  # it is reported at the end, when the file is written
                self._file = str(absolute_path(self._file))

    def _is_fork(self) -> bool:
        return os.getpid() != self._process

    def _is_worker(self) -> bool:
        return hasattr(self._config, "workerinput")

    def add_observations(self, item: pytest.Item, observations: Counter[Observation] | None = None) -> None:
        """Add what a test's HSM has observed. Without observations, note that the test has begun to use one."""
        from bridge.production.report_file import observations_as_json
        from bridge.testing.run_report import of_test

        placed = of_test(item.nodeid, observations or {})
        self._results.observed.append((_name_of(item), observations_as_json(placed)))
        self._mark_as_unfinished()

    def add_run(self, item: pytest.Item) -> None:
        """Note that a test's own code has run."""
        if self._may_be_kept:
            self._results.ran.append(_name_of(item))

    def add_twin(self, summary: str) -> None:
        """Keep a twin's summary for the end of the run, because pytest shows logs only for tests that fail."""
        if summary and summary not in self._results.twins:
            self._results.twins.append(summary)

    def _mark_as_unfinished(self) -> None:
        """Write that into the file, in case pytest is killed."""
        if self._part is None and self._results.observed and not (self._is_fork() or self._is_worker()):
            self._part = self._new_part()

    @unpatched_call
    def _new_part(self) -> RunReport:
        from bridge.engine.errors import HsmError
        from bridge.properties.reading import read_properties
        from bridge.testing.run_report import PYTEST, RunReport

        with in_project(self._config):
            part = RunReport(self._file, str(configured(self._config, "rate") or ""), PYTEST, self._own_files())
            # A mistake in the file fails the tests themselves.
            with suppress(HsmError), reading_files(self._config, None):
                part.follow(read_properties(properties_file(self._config)))
            return part

    def _own_files(self) -> list[str]:
        """Return the files of the project that this process has imported."""
        # Not `getattr`, which makes lazy modules load.
        files = [str(inspect.getattr_static(module, "__file__", "")) for module in list(sys.modules.values())]
        project = f"{self._config.rootpath}{os.sep}"
        return [file for file in files if file.startswith(project) and "site-packages" not in file]

    def pytest_collection_finish(self, session: pytest.Session) -> None:
        """Add what modules have done as they were imported."""
        self._items = session.items
        if session.items and not given(self._config, "collectonly"):
            self._add_outside_tests(session.items[0], "the collection of the tests", take_outside(self._config))

    def add_after_tests(self, observations: Counter[Observation] | None) -> None:
        """Add what has happened since the last test has ended."""
        if self._last is not None:
            self._add_outside_tests(self._last, "the end of the run", observations)

    def _add_outside_tests(self, nearest: pytest.Item, place: str, observations: Counter[Observation] | None) -> None:
        """Judge what no test has answered for. In the report's file, it lasts until the nearest test runs again."""
        if not observations:
            return

        from bridge.testing.plugin.findings import judge_outside_tests
        from bridge.testing.run_report import of_test

        declared, findings = unpatched_call(judge_outside_tests)(self._config, place, observations)
        self.add_observations(nearest, of_test(place, declared))
        if findings:
            self._results.failures.append(findings)

    @pytest.hookimpl(tryfirst=True)
    def pytest_runtest_setup(self, item: pytest.Item) -> None:
        """Note the test that has begun last."""
        self._last = item

    def end_test(self, item: pytest.Item, report: pytest.TestReport) -> None:
        """Add what has happened outside the test's own HSM. A fork sends all with the report of the teardown."""
        self._add_outside_tests(item, item.nodeid, take_outside(self._config))
        if self._is_fork():
            close_machine(self._config)  # a fork ends without pytest's own clean-up
            self._add_own_files()
            setattr(report, _SENT, self._results.take())

    @pytest.hookimpl(tryfirst=True)
    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        """Take the results of another process from its report. A worker sends its own with the next report."""
        if sent := vars(report).pop(_SENT, ""):
            self._results.add(sent)
            self._mark_as_unfinished()

        # pytest-forked makes up such a report for a fork that has sent none.
        if report.when not in _PHASES:
            self._add_crash(report.nodeid)

        if self._is_worker() and not self._is_fork() and (results := self._results.take()):
            setattr(report, _SENT, results)

    def _add_crash(self, test: str) -> None:
        for item in self._items:
            if item.nodeid == test and uses_hsm(item):
                self._results.crashed.append(f"the process of {test}")
                self.add_observations(item)

    @pytest.hookimpl(optionalhook=True)
    def pytest_testnodedown(self, node: Any, error: object) -> None:
        """Take the last results of a worker."""
        self._results.add(getattr(node, "workeroutput", {}).pop(_SENT, ""))
        if error:
            self._results.crashed.append("a worker")

    def _add_own_files(self) -> None:
        if self._may_be_kept:
            self._results.code += self._own_files()

    # After pytest's own, which tears down the fixtures of a test that has ended the run.
    @pytest.hookimpl(trylast=True)
    def pytest_sessionfinish(self, session: pytest.Session, exitstatus: int) -> None:
        """Write and print the report if a test used a fixture. Fail the run for the findings outside the tests."""
        self.add_after_tests(take_outside(self._config))
        self._add_own_files()
        if self._is_worker():
            vars(self._config)["workeroutput"][_SENT] = self._results.take()
            return
        if not self._results.observed and _HAS_MARKED not in self._config.stash:
            return

        if self._results.crashed:
            from bridge.testing.temporary_folder import remove_abandoned

            remove_abandoned(Path(tempfile.gettempdir()).resolve())

        stops = (pytest.ExitCode.INTERRUPTED, pytest.ExitCode.INTERNAL_ERROR, pytest.ExitCode.USAGE_ERROR)
        text = self._publish(has_run_all=exitstatus not in stops and not session.shouldfail)

        terminal = self._config.pluginmanager.get_plugin("terminalreporter")
        if text and terminal:
            terminal.write("\n")
            terminal.section("hsmbridge")
            terminal.write(text)

        if self._results.failures and exitstatus == pytest.ExitCode.OK:
            session.exitstatus = pytest.ExitCode.TESTS_FAILED
        if self._results.failures and terminal:
            terminal.section("hsmbridge fails this run for findings outside the tests", red=True)
            # Each worker of pytest-xdist imports all modules.
            terminal.line("\n\n".join(dict.fromkeys(self._results.failures)))

    def _publish(self, *, has_run_all: bool) -> str:
        """Write the report's file, and return the text for the terminal."""
        from bridge.production.report_file import observations_from_json
        from bridge.testing.plugin.remedies import SPELLING, for_pytest
        from bridge.testing.run_report import STOPPED_PYTEST

        results = self._results
        part = self._part or self._new_part()
        part.began = self._began
        part.code.update(results.code)
        if not has_run_all and not results.crashed:
            part.runner = STOPPED_PYTEST

        # A test on another cluster is another test: a pass in NON_FIPS mode says nothing about FIPS mode.
        options = "".join(f" {name}={value}" for name in HELP if (value := configured(self._config, name)))
        for test, observations in results.observed:
            part.add_of_test(test + options, observations_from_json(observations))
        part.tests_run.update(test + options for test in results.ran)

        twins = for_pytest("".join(dict.fromkeys(results.twins)))
        report = part.publish(is_finished=has_run_all and not results.crashed, spelling=SPELLING)
        return _losses(results.crashed) + twins + report


def _losses(crashed: list[str]) -> str:
    if not crashed:
        return ""
    count = f" {len(crashed):,} processes have crashed in all." if len(crashed) > 1 else ""
    return f"This report is incomplete: {crashed[0]} crashed, so findings may have been lost.{count}\n"


def _name_of(item: pytest.Item) -> str:
    """Return a test's name in the report's file, which projects with equal names may share."""
    return f"{item.path}::{item.nodeid.partition('::')[2]}"
