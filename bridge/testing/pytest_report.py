"""The part of the pytest plugin that collects the observations of all tests, and writes the report."""

from __future__ import annotations

import inspect
import os
import sys
from contextlib import suppress
from typing import TYPE_CHECKING, Any

import pytest

from bridge.locate.runs import named_run
from bridge.system import real_time
from bridge.testing.fixture_options import HELP
from bridge.testing.pytest_settings import (
    configured,
)
from bridge.text import absolute_path, setting

if TYPE_CHECKING:
    from collections import Counter

    from bridge.engine.findings.observations import Observation
    from bridge.testing.run_report import RunReport

_RUN_NO_TESTS = ("collectonly", "help", "version", "markers", "cacheshow")
OBSERVED = pytest.StashKey[list[tuple[str, "Counter[Observation]"]]]()  # by test; set once one has used a fixture
_RAN = pytest.StashKey[list[str]]()  # the tests whose own code has run, with or without a fixture
_BEGAN = pytest.StashKey[float]()
_CRASHED = pytest.StashKey[str]()
_TWINS = pytest.StashKey[list[str]]()  # what was understood of each twin's files
_FILE = pytest.StashKey[str]()  # the report's file, to which other programs add too
_HAS_MARKED = pytest.StashKey[bool]()  # that file waits for this pytest
_CODE = pytest.StashKey[list[str]]()  # the files that the workers have imported
_PART: pytest.StashKey[RunReport] = pytest.StashKey()  # this process's part of that file


@pytest.hookimpl(tryfirst=True)
def pytest_load_initial_conftests(early_config: pytest.Config) -> None:
    """Keep an earlier pass from counting for this pytest, even if an error keeps it from starting."""
    options = vars(early_config.known_args_namespace)
    if named_run() or any(options.get(name) for name in _RUN_NO_TESTS):
        return

    files = options.get("cloudhsm_report") or [early_config.getini("cloudhsm_report")]
    file = files[-1] or setting("HSMBRIDGE_REPORT")
    if file and os.path.isfile(os.path.expanduser(file)):
        from bridge.testing.run_report import STOPPED_PYTEST, RunReport

        RunReport(file, runner=STOPPED_PYTEST, code=())
        early_config.stash[_HAS_MARKED] = True


def pytest_sessionstart(session: pytest.Session) -> None:
    """Find the report's file, before a test changes the variables or the current folder."""
    session.config.stash[_BEGAN] = real_time.time()
    file = configured(session.config, "report") or setting("HSMBRIDGE_REPORT")
    session.config.stash[_FILE] = file
    if file:
        with suppress(OSError):  # it is reported at the end, when the file is written
            session.config.stash[_FILE] = str(absolute_path(file))


def own_part(config: pytest.Config) -> RunReport:
    """Return this process's part of the run. The first call marks the run as unfinished, in case pytest is killed."""
    from bridge.testing.run_report import PYTEST, RunReport

    if _PART not in config.stash:
        rate = str(configured(config, "rate") or "")
        config.stash[_PART] = RunReport(config.stash.get(_FILE, ""), rate, PYTEST, _own_files(config))
    return config.stash[_PART]


def _own_files(config: pytest.Config) -> list[str]:
    """Return the files of the project that this process has imported."""
    # Not `getattr`, which makes lazy modules load.
    files = [str(inspect.getattr_static(module, "__file__", "")) for module in list(sys.modules.values())]
    return [file for file in files if file.startswith(f"{config.rootpath}{os.sep}") and "site-packages" not in file]


def name_of(item: pytest.Item) -> str:
    """Return a test's name in the report's file, which projects with equal names may share."""
    return f"{item.path}::{item.nodeid.partition('::')[2]}"


def record_run(item: pytest.Item) -> None:
    """Note that a test's own code has run."""
    if item.config.stash.get(_FILE, ""):
        recorded = item.config.stash.setdefault(_RAN, [])
        recorded.append(name_of(item))
        _send_to_controller(item.config, "cloudhsm_ran", recorded)


def record_twin(config: pytest.Config, summary: str) -> None:
    """Keep a twin's summary for the end of the run, because pytest shows logs only for tests that fail."""
    recorded = config.stash.setdefault(_TWINS, [])
    if summary not in recorded:
        recorded.append(summary)
    _send_to_controller(config, "cloudhsm_twins", recorded)


def _send_to_controller(config: pytest.Config, name: str, value: object) -> None:
    """Have a worker of pytest-xdist send a value when it ends. In other processes, do nothing."""
    if hasattr(config, "workeroutput"):
        config.workeroutput[name] = value


@pytest.hookimpl(optionalhook=True)
def pytest_testnodedown(node: Any, error: object) -> None:
    """Collect the observations from a pytest-xdist worker."""
    if error:
        node.config.stash[_CRASHED] = "This report is incomplete: a worker crashed, and its data is lost.\n"

    output = getattr(node, "workeroutput", {})
    twins = output.pop("cloudhsm_twins", [])
    node.config.stash.setdefault(_TWINS, []).extend(twins)
    node.config.stash.setdefault(_CODE, []).extend(output.pop("cloudhsm_code", []))
    node.config.stash.setdefault(_RAN, []).extend(output.pop("cloudhsm_ran", []))
    if "cloudhsm" in output:
        from bridge.production.report_file import observations_from_json

        observed = [(test, observations_from_json(sent)) for test, sent in output.pop("cloudhsm")]
        node.config.stash.setdefault(OBSERVED, []).extend(observed)


def _end_worker(config: pytest.Config, part: RunReport) -> None:
    """Send a worker's observations to the controller, which writes them."""
    from bridge.production.report_file import observations_as_json

    if OBSERVED in config.stash:
        observed = [(test, observations_as_json(observations)) for test, observations in config.stash[OBSERVED]]
        _send_to_controller(config, "cloudhsm", observed)
    part.publish(is_finished=OBSERVED in config.stash)
    _send_to_controller(config, "cloudhsm_code", _own_files(config))


def pytest_sessionfinish(session: pytest.Session, exitstatus: int) -> None:
    """Write and print the report if a test used a fixture."""
    config = session.config
    part = config.stash.get(_PART, None)
    if hasattr(config, "workerinput"):
        if part is not None:
            _end_worker(config, part)
        return
    if OBSERVED not in config.stash and _HAS_MARKED not in config.stash:
        return

    from bridge.testing.pytest_remedies import SPELLING, for_pytest
    from bridge.testing.run_report import STOPPED_PYTEST

    is_cut_short = exitstatus in (
        pytest.ExitCode.INTERRUPTED,
        pytest.ExitCode.INTERNAL_ERROR,
        pytest.ExitCode.USAGE_ERROR,
    )
    is_finished = not (is_cut_short or session.shouldfail or _CRASHED in config.stash)
    part = own_part(config)
    imported_by_workers = config.stash.setdefault(_CODE, [])
    part.code.update(_own_files(config), imported_by_workers)
    if not is_finished and _CRASHED not in config.stash:
        part.runner = STOPPED_PYTEST
    _add_tests(config, part)
    text = part.publish(is_finished=is_finished, spelling=SPELLING)

    twins = config.stash.setdefault(_TWINS, [])
    text = for_pytest("".join(dict.fromkeys(twins))) + text
    terminal = config.pluginmanager.get_plugin("terminalreporter")
    if text and terminal:
        terminal.write("\n")
        terminal.section("hsmbridge")
        terminal.write(config.stash.get(_CRASHED, "") + text)


def _add_tests(config: pytest.Config, part: RunReport) -> None:
    """Add the observations of all tests to the report, and say which tests have run."""
    # A test on another cluster is another test: a pass in NON_FIPS mode says nothing about FIPS mode.
    options = "".join(f" {name}={value}" for name in HELP if (value := configured(config, name)))

    for test, observations in config.stash.get(OBSERVED, []):
        part.add_of_test(test + options, observations)
    part.began = config.stash[_BEGAN]
    part.tests_run.update(test + options for test in config.stash.get(_RAN, []))
