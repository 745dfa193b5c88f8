"""The part of the pytest plugin that fails a test for its findings, and explains a failure."""

from __future__ import annotations

from collections.abc import Callable, Generator, Iterator
from contextlib import contextmanager
from typing import TYPE_CHECKING, Any

import pytest

from bridge.testing.patches import not_lifted, unpatched_call
from bridge.testing.plugin.marker import advice_on_marker
from bridge.testing.plugin.report import REPORTER
from bridge.testing.plugin.scopes import MACHINE, take_outside

if TYPE_CHECKING:
    from collections import Counter

    from bridge.engine.findings.observations import Observation
    from bridge.properties.settings import Properties
    from bridge.testing.checks import Check
    from bridge.testing.policy import Policy

_STRAYED = (
    "This test has used a provider or a PKCS#11 session that an earlier test, a module or a wider fixture has kept. "
    "That reaches another cluster than this test asks for. Give both the same marker cloudhsm and the same file, "
    "open a new session in this test, or run it with a pytest of its own."
)

PROPERTIES: pytest.StashKey[Properties] = pytest.StashKey()  # those of a test's HSM
_CHECK: pytest.StashKey[Check] = pytest.StashKey()
_POLICY: pytest.StashKey[Policy] = pytest.StashKey()
_FINISHED = pytest.StashKey[list["Counter[Observation]"]]()  # what the test has taken, also in earlier tries
_IS_RERUN = pytest.StashKey[bool]()
_RAISED = pytest.StashKey[str]()  # the findings for which the current phase of a test was failed
_IN_CALL = pytest.StashKey[bool]()  # a report that is made meanwhile is that of a subtest


@contextmanager
def judged(
    request: pytest.FixtureRequest, policy: Policy, source: Callable[..., Counter[Observation]]
) -> Iterator[None]:
    """Have the observations of a fixture judged with its test, and add them to the report of the run.

    The source leaves them where they are, unless it is called with ``take``.
    """
    from bridge.testing.checks import Check

    def declared() -> Counter[Observation]:
        return policy.declarations.applied_to(source())

    item = request.node
    request.config.stash[REPORTER].add_observations(item)

    # A plugin that runs a test again must not turn its findings green: some code runs only once.
    finished = item.stash.setdefault(_FINISHED, [])
    if _CHECK not in item.stash:
        item.stash[_CHECK] = Check(item.nodeid, policy.fail_on, [each.copy for each in finished])
        item.stash[_POLICY] = policy
        item.stash[_IS_RERUN] = bool(finished)
        not_lifted.clear()
    _add_outside(item)

    item.stash[_CHECK].sources.append(declared)
    yield
    item.stash[_CHECK].sources.remove(declared)
    _add_finished(item, source(take=True))


def _add_finished(item: pytest.Item, observations: Counter[Observation]) -> None:
    observations = item.stash[_POLICY].declarations.applied_to(observations)
    item.stash[_CHECK].sources.append(observations.copy)
    item.stash[_FINISHED].append(observations)
    item.config.stash[REPORTER].add_observations(item, observations)


def _add_outside(item: pytest.Item) -> None:
    """Count for a test what its wider fixtures have done, and what it has done to the HSMs of other tests."""
    if observations := take_outside(item.config):
        _add_finished(item, observations)


@unpatched_call
def _new_findings(item: pytest.Item, thrown: pytest.ExceptionInfo[BaseException] | None = None) -> str:
    from bridge.testing.plugin.findings import new_findings
    from bridge.testing.plugin.remedies import messages_of

    _add_outside(item)
    findings = new_findings(item.stash[_CHECK], messages_of(thrown.value) if thrown else "")
    if findings and item.stash[_IS_RERUN]:
        findings += "\nThe findings of this test's earlier tries count too."

    machine = item.config.stash.get(MACHINE, None)
    if machine is not None and machine.has_strayed:
        machine.has_strayed = False
        return f"{_STRAYED}\n\n{findings}".strip()
    return findings


@pytest.hookimpl(trylast=True)
def pytest_runtest_call(item: pytest.Item) -> None:
    """Fail a test for its findings, and for those of its set-up. pytest does not get here if the test raises."""
    if _CHECK in item.stash and (findings := _new_findings(item)):
        item.stash[_RAISED] = findings
        pytest.fail(findings, pytrace=False)


@pytest.hookimpl(trylast=True)
def pytest_runtest_teardown(item: pytest.Item) -> None:
    """Report the findings of a test's teardown as an error, because its result is out by then."""
    pytest_runtest_call(item)


@pytest.hookimpl(hookwrapper=True, specname="pytest_runtest_call")
def pytest_runtest_call_wrapper(item: pytest.Item) -> Generator[None, Any]:
    """Note that the test's own code runs."""
    item.stash[_IN_CALL] = True
    yield
    item.stash[_IN_CALL] = False


# Not `wrapper=True`: with a pluggy before 1.2, that would stop every run of pytest.
@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item: pytest.Item, call: pytest.CallInfo[None]) -> Generator[None, Any]:
    """Note that a test has run, and add the findings to its error if it has failed anyway."""
    outcome = yield
    report = outcome.get_result()
    is_end_of_call = call.when == "call" and not item.stash.get(_IN_CALL, False)
    if is_end_of_call and not _has_given_up(report, call):
        item.config.stash[REPORTER].add_run(item)
    if call.when == "teardown":
        item.config.stash[REPORTER].end_test(item, report)
    if _CHECK not in item.stash:
        return

    # The test goes on after a skipped subtest, and is judged when it ends.
    is_skipped_subtest = report.skipped and item.stash.get(_IN_CALL, False)
    if not report.passed and not is_skipped_subtest:
        # unittest puts its own error in the place of the one that was raised for the findings.
        findings = item.stash.get(_RAISED, "") or _new_findings(item, call.excinfo)
        is_only_error = call.excinfo is not None and getattr(call.excinfo.value, "msg", None) == findings
        if findings and report.skipped:
            _fail_despite_skip(report)
        if report.failed and not is_only_error:
            _explain_failure(item, report, call, findings)

    item.stash[_RAISED] = ""
    if call.when == "teardown":
        # With these, pytest's XML report has the test's findings and notes.
        report.user_properties += [("hsmbridge", line) for line in unpatched_call(item.stash[_CHECK].notes)()]
        del item.stash[_CHECK]  # another plugin may run the test again


def _fail_despite_skip(report: pytest.TestReport) -> None:
    """Neither a skip nor xfail accepts a finding. The refusal may be the very reason why the test has given up."""
    report.outcome = "failed"
    vars(report).pop("wasxfail", None)
    if isinstance(report.longrepr, tuple):  # a skip's file, line and reason
        report.longrepr = report.longrepr[-1]


def _has_given_up(report: pytest.TestReport, call: pytest.CallInfo[None]) -> bool:
    """Return whether a test has skipped itself, or has called ``pytest.xfail``. The mark xfail lets it run."""
    has_called_xfail = call.excinfo is not None and call.excinfo.errisinstance(pytest.xfail.Exception)
    return has_called_xfail or (report.skipped and not hasattr(report, "wasxfail"))


@unpatched_call
def _explain_failure(item: pytest.Item, report: pytest.TestReport, call: pytest.CallInfo[None], findings: str) -> None:
    """Add the findings to a test's own error, the options that help, and what else the HSM saw."""
    from bridge.testing.plugin import neighbours, remedies

    lines = findings.splitlines()
    if call.excinfo is not None:
        error = call.excinfo.value
        advice = [*remedies.advice_after(error), *neighbours.advice_on_plugins(error), *remedies.advice_on_patches()]
        advice += remedies.advice_on_switches(item.stash[_CHECK].other_refusals())
        lines += [line for line in advice if line not in lines]
    lines += advice_on_marker(item)
    if PROPERTIES in item.stash:
        lines += remedies.advice_on_library(item.stash[PROPERTIES], report.longreprtext)
    clues = item.stash[_CHECK].clues(remedies.messages_of(call.excinfo.value) if call.excinfo else "")
    text = "\n\n".join(filter(None, ["\n".join(lines), remedies.for_pytest(clues)]))
    if not text:
        return

    add_section = getattr(report.longrepr, "addsection", None)  # only a traceback has it
    if add_section is not None:
        add_section("hsmbridge", text)
    else:
        report.longrepr = f"{report.longrepr}\n\n{text}"
