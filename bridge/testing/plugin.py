"""The pytest plugin. pytest finds it by itself, and it imports the rest only when a test uses a fixture."""

from __future__ import annotations

import inspect
import itertools
import os
import sys
from collections.abc import Generator, Iterator
from contextlib import closing, contextmanager, suppress
from typing import TYPE_CHECKING, Any

import pytest

from bridge.locate.runs import named_run
from bridge.system import real_time
from bridge.testing.fixture_options import HELP
from bridge.testing.pytest_settings import (
    INI_TYPES,
    OPTIONS,
    OTHER_HSM,
    POLICY,
    class_path,
    configured,
    machine_variables,
    policy_of,
    production_of,
    properties_file,
    require_class_path,
    shape_of,
    without_traceback,
)
from bridge.text import absolute_path, setting

if TYPE_CHECKING:
    from collections import Counter

    from bridge.engine.findings.observations import Observation
    from bridge.properties.settings import Properties
    from bridge.testing.aws import AwsEndpoint
    from bridge.testing.checks import Source, Trial
    from bridge.testing.hsm import TemporaryHsm
    from bridge.testing.jvm_loan import JvmLoan
    from bridge.testing.pytest_findings import Policy
    from bridge.testing.run_report import RunReport

pytest_plugins = ["bridge.testing.pytest_jvm", "bridge.testing.pytest_marker"]

_RUN_NO_TESTS = ("collectonly", "help", "version", "markers", "cacheshow")

# With a file, Java's key objects can outlive their test, and must not stand for the keys of a later one.
_SKIPPED_HANDLES = itertools.cycle(range(0, 1 << 30, 1 << 16))

_LOAN: pytest.StashKey[JvmLoan] = pytest.StashKey()
_PROPERTIES: pytest.StashKey[Properties] = pytest.StashKey()  # those of a test's HSM
_TRIAL: pytest.StashKey[Trial] = pytest.StashKey()
_RAISED = pytest.StashKey[str]()  # the findings for which the current phase of a test was failed
_IN_CALL = pytest.StashKey[bool]()  # a report that is made meanwhile is that of a subtest
_OBSERVED = pytest.StashKey[list[tuple[str, "Counter[Observation]"]]]()  # by test; set once one has used a fixture
_RAN = pytest.StashKey[list[str]]()  # the tests whose own code has run, with or without a fixture
_BEGAN = pytest.StashKey[float]()
_CRASHED = pytest.StashKey[str]()
_TWINS = pytest.StashKey[list[str]]()  # what was understood of each twin's files
_FILE = pytest.StashKey[str]()  # the report's file, to which other programs add too
_HAS_MARKED = pytest.StashKey[bool]()  # that file waits for this pytest
_CODE = pytest.StashKey[list[str]]()  # the files that the workers have imported
_PART: pytest.StashKey[RunReport] = pytest.StashKey()  # this process's part of that file


def pytest_addoption(parser: pytest.Parser) -> None:
    """Add the command-line options and ini settings."""
    for name, text in OPTIONS.items():
        kind: Any = INI_TYPES.get(name, "string")
        parser.addini(f"cloudhsm_{name}", text, kind)
        option = f"--cloudhsm-{name.replace('_', '-')}"
        parser.getgroup("cloudhsm").addoption(option, action="append", metavar="VALUE", help=text)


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


def pytest_configure(config: pytest.Config) -> None:
    """Register the marker, and check the settings.

    Raises:
        pytest.UsageError: for a wrong level, a wrong accepted finding, or a mistake in hsmbridge.properties.
    """
    config.addinivalue_line("markers", f"cloudhsm({', '.join([*HELP, *POLICY])}): give the test a new HSM")
    if any(configured(config, name) for name in (*POLICY, "properties")):
        from bridge.engine.errors import HsmError
        from bridge.testing.pytest_findings import Policy

        try:
            Policy(config, properties_file(config))
        except HsmError as error:
            raise pytest.UsageError(f"hsmbridge: {error.message}") from None


def pytest_sessionstart(session: pytest.Session) -> None:
    """Find the report's file, before a test changes the variables or the current folder."""
    session.config.stash[_BEGAN] = real_time.time()
    file = configured(session.config, "report") or setting("HSMBRIDGE_REPORT")
    session.config.stash[_FILE] = file
    if file:
        with suppress(OSError):  # it is reported at the end, when the file is written
            session.config.stash[_FILE] = str(absolute_path(file))


def _part(config: pytest.Config) -> RunReport:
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


@contextmanager
def _judged(request: pytest.FixtureRequest, policy: Policy, source: Source) -> Iterator[None]:
    """Have the observations of a fixture judged with its test, and add them to the report of the run.

    A test's HSMs are its own, so their counts stay where they are.
    """
    from bridge.testing.checks import Trial
    from bridge.testing.run_report import of_test

    def declared() -> Counter[Observation]:
        return policy.declarations.applied_to(source())

    trial = request.node.stash.setdefault(_TRIAL, Trial(request.node.nodeid, policy.fail_on))
    trial.sources.append(declared)
    _part(request.config)

    yield
    trial.sources.remove(declared)
    observations = declared()
    trial.sources.append(observations.copy)
    recorded = request.config.stash.setdefault(_OBSERVED, [])
    recorded.append((_name_of(request.node), of_test(request.node.nodeid, observations)))


def _new_findings(item: pytest.Item) -> str:
    from bridge.testing.pytest_findings import new_findings

    return new_findings(item.stash[_TRIAL])


@pytest.hookimpl(trylast=True)
def pytest_runtest_call(item: pytest.Item) -> None:
    """Fail a test for its findings, and for those of its set-up. pytest does not get here if the test raises."""
    _fail_for_findings(item)


@pytest.hookimpl(trylast=True)
def pytest_runtest_teardown(item: pytest.Item) -> None:
    """Report the findings of a test's teardown as an error, because its result is out by then."""
    _fail_for_findings(item)


def _fail_for_findings(item: pytest.Item) -> None:
    if _TRIAL not in item.stash:
        return

    findings = _new_findings(item)
    if findings:
        item.stash[_RAISED] = findings
        pytest.fail(findings, pytrace=False)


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
        _record_run(item)
    if _TRIAL not in item.stash:
        return

    # The test goes on after a skipped subtest, and is judged when it ends.
    is_skipped_subtest = report.skipped and item.stash.get(_IN_CALL, False)
    if not report.passed and not is_skipped_subtest:
        # unittest puts its own error in the place of the one that was raised for the findings.
        findings = item.stash.get(_RAISED, "") or _new_findings(item)
        is_only_error = call.excinfo is not None and getattr(call.excinfo.value, "msg", None) == findings
        if is_only_error and hasattr(report, "wasxfail"):
            # xfail expects an error of the test itself.
            report.outcome = "failed"
            del report.wasxfail
        if report.failed and not is_only_error:
            _explain_failure(item, report, call, findings)

    item.stash[_RAISED] = ""
    if call.when == "teardown":
        del item.stash[_TRIAL]  # another plugin may run the test again


def _has_given_up(report: pytest.TestReport, call: pytest.CallInfo[None]) -> bool:
    """Return whether a test has skipped itself, or has called ``pytest.xfail``. The mark xfail lets it run."""
    has_called_xfail = call.excinfo is not None and call.excinfo.errisinstance(pytest.xfail.Exception)
    return has_called_xfail or (report.skipped and not hasattr(report, "wasxfail"))


def _explain_failure(item: pytest.Item, report: pytest.TestReport, call: pytest.CallInfo[None], findings: str) -> None:
    """Add the findings to a test's own error, the options that help, and what else the HSM saw."""
    from bridge.testing.pytest_remedies import advice_after, advice_on_library, for_pytest

    lines = findings.splitlines()
    if call.excinfo is not None:
        lines += [line for line in advice_after(call.excinfo.value) if line not in lines]
    if _PROPERTIES in item.stash:
        lines += advice_on_library(item.stash[_PROPERTIES], report.longreprtext)
    text = "\n\n".join(filter(None, ["\n".join(lines), for_pytest(item.stash[_TRIAL].clues())]))
    if not text:
        return

    add_section = getattr(report.longrepr, "addsection", None)  # only a traceback has it
    if add_section is not None:
        add_section("hsmbridge", text)
    else:
        report.longrepr = f"{report.longrepr}\n\n{text}"


def _name_of(item: pytest.Item) -> str:
    """Return a test's name in the report's file, which projects with equal names may share."""
    return f"{item.path}::{item.nodeid.partition('::')[2]}"


def _record_run(item: pytest.Item) -> None:
    if item.config.stash.get(_FILE, ""):
        recorded = item.config.stash.setdefault(_RAN, [])
        recorded.append(_name_of(item))
        _send_to_controller(item.config, "cloudhsm_ran", recorded)


def _record_twin(config: pytest.Config, summary: str) -> None:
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
        node.config.stash.setdefault(_OBSERVED, []).extend(observed)


def _end_worker(config: pytest.Config, part: RunReport) -> None:
    """Send a worker's observations to the controller, which writes them."""
    from bridge.production.report_file import observations_as_json

    if _OBSERVED in config.stash:
        observed = [(test, observations_as_json(observations)) for test, observations in config.stash[_OBSERVED]]
        _send_to_controller(config, "cloudhsm", observed)
    part.publish(is_finished=_OBSERVED in config.stash)
    _send_to_controller(config, "cloudhsm_code", _own_files(config))


def pytest_sessionfinish(session: pytest.Session, exitstatus: int) -> None:
    """Write and print the report if a test used a fixture."""
    config = session.config
    part = config.stash.get(_PART, None)
    if hasattr(config, "workerinput"):
        if part is not None:
            _end_worker(config, part)
        return
    if _OBSERVED not in config.stash and _HAS_MARKED not in config.stash:
        return

    from bridge.testing.pytest_remedies import SPELLING, for_pytest
    from bridge.testing.run_report import STOPPED_PYTEST

    is_cut_short = exitstatus in (
        pytest.ExitCode.INTERRUPTED,
        pytest.ExitCode.INTERNAL_ERROR,
        pytest.ExitCode.USAGE_ERROR,
    )
    is_finished = not (is_cut_short or session.shouldfail or _CRASHED in config.stash)
    part = _part(config)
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

    for test, observations in config.stash.get(_OBSERVED, []):
        part.add_of_test(test + options, observations)
    part.began = config.stash[_BEGAN]
    part.tests_run.update(test + options for test in config.stash.get(_RAN, []))


@pytest.fixture
def cloudhsm(_cloudhsm_of_test: TemporaryHsm) -> TemporaryHsm:
    """A new, empty HSM for this test, with a crypto user.

    During the test, HSMBRIDGE_HOME and the variables of both logins are set, so that programs that it starts use the
    same HSM. A Java program may still call ``login``, unless hsmbridge.properties has ``environment-login``.
    ``setup_method`` and earlier fixtures run before the HSM exists, so let fixtures that need it take this one.

    Members:
        home: the HSM's folder.
        user, password, admin_user, admin_password: the logins.
        session: a session for Python code, logged in as the crypto user.
        host, port, ca_file: the address for TLS, and its CA.
        pkcs11_library: a library that reaches this HSM without any variable; not on Windows.
        operations(label): what the HSM has done with the keys of a label, such as ``{"sign": 2}``.
        reset(), report(), drill(...), fault(...): see ``bridge.testing.hsm.TemporaryHsm``.

    Read the address or the library before you start a program. The first read restarts the daemon, which ends
    programs' session keys. The daemon ends with the test, even if pytest is killed. pytest-xdist works.

    With hsmbridge.properties, the HSM has that file's users and keys, and variables such as HSMBRIDGE_KEYSTORE name its
    files. The library is among them only if a line has ``pkcs11`` in its key, because it takes a process for each
    test. In pytest's own process, load it by its variable, and not from a path in hsmbridge.properties.

    The marker ``cloudhsm`` alone also gives an HSM, unless the test, a fixture or conftest.py sets HSMBRIDGE_HOME.
    That home then applies, needs its own login variables, and is not judged. A home under your own XDG_DATA_HOME or
    HOME applies only if conftest.py or a fixture of a wider scope has created it.
    """
    return _cloudhsm_of_test


@pytest.fixture
def _cloudhsm_of_test(request: pytest.FixtureRequest) -> Iterator[TemporaryHsm]:
    """The marker asks for this name, because a project may call its own fixture ``cloudhsm``, such as a client."""
    from bridge.store.home.accepted_findings import set_accepted
    from bridge.testing.hsm import JudgedHsm
    from bridge.testing.jvm_loan import JvmLoan
    from bridge.testing.pytest_marker import VARIABLES, environment_logins, project_variables

    __tracebackhide__ = True  # --showlocals would print passwords
    shape = shape_of(request)
    production = production_of(shape)
    skipped_handles = next(_SKIPPED_HANDLES) if production else 0
    with without_traceback():
        hsm = JudgedHsm(skipped_handles=skipped_handles, **environment_logins(request, shape), **shape)

    with hsm, pytest.MonkeyPatch.context() as environment:
        _record_twin(request.config, hsm.twin_summary)
        request.node.stash[_PROPERTIES] = hsm.properties

        for name in set(OTHER_HSM) - project_variables(request):
            environment.delenv(name, raising=False)
        with without_traceback():
            variables = machine_variables(request.config, hsm)
        variables |= {"HSMBRIDGE_HOME": str(hsm.home), "HSMBRIDGE_ADMIN_PASSWORD": hsm.admin_password}
        variables |= hsm.login_variables
        request.node.stash[VARIABLES] = variables
        for name, value in variables.items():
            environment.setenv(name, value)

        policy = policy_of(request)
        set_accepted(hsm.home, policy.declarations.accepted)

        is_marked = request.node.get_closest_marker("cloudhsm") is not None
        loan = JvmLoan(
            hsm, production, class_path(request.config), is_marked=is_marked, skipped_handles=skipped_handles
        )
        request.node.stash[_LOAN] = loan
        with _judged(request, policy, hsm.observations), loan:
            yield hsm
        del request.node.stash[_LOAN]
        del request.node.stash[_PROPERTIES]


@pytest.fixture(scope="session")
def _aws_process() -> Iterator[AwsEndpoint]:
    from bridge.testing.aws import AwsEndpoint

    with AwsEndpoint() as endpoint:
        yield endpoint


@pytest.fixture
def aws_endpoint(request: pytest.FixtureRequest, _aws_process: AwsEndpoint) -> Iterator[AwsEndpoint]:
    """An empty AWS with CloudHSM and KMS. During the test, the AWS_* variables point only to it.

    Members:
        url: the address of all services.
        access_key, secret_key: an access key with all permissions.
        variables: those that it has set, with no_proxy and NO_PROXY to bypass a proxy.
        session, client("kms"): a session and a client of boto3.
        active_cluster(): creates a cluster with a crypto user; its ``variables`` select it and log in.
        home: the ``--home`` for commands such as ``hsmbridge aws add-role``, until the next reset.
        reset(): deletes everything, as happens after each test. The address stays.
    """
    from bridge.production.report_file import observations_from_json
    from bridge.testing.pytest_marker import give_marked_hsm
    from bridge.testing.run_report import observations_in

    def observations() -> Counter[Observation]:
        return observations_from_json(_aws_process.uses) + observations_in(_aws_process.home)

    give_marked_hsm(request)
    policy = policy_of(request)
    _aws_process.let_pass(policy.declarations.accepted)
    shape = shape_of(request)
    before = _aws_process.shape
    _aws_process.shape = shape
    _aws_process.uses = []
    if shape or before:
        with without_traceback():
            _aws_process.reset()

    with pytest.MonkeyPatch.context() as environment:
        for name in [name for name in os.environ if name.startswith("AWS_")]:
            environment.delenv(name)
        for name, value in _aws_process.variables.items():
            environment.setenv(name, value)
        with _judged(request, policy, observations):
            yield _aws_process

    _record_twin(request.config, _aws_process.twin_summary)
    # The next test may have no twin, and its KMS keys take time.
    _aws_process.shape = {name: value for name, value in shape.items() if name not in ("twin", "properties")}
    _aws_process.reset()


@pytest.fixture
def cloudhsm_provider(request: pytest.FixtureRequest, cloudhsm: TemporaryHsm) -> Iterator[Any]:
    """The JCE provider of this test's ``cloudhsm``, logged in and registered as CloudHSM in a JVM of this process.

    Unless the project has started a JVM, the first such test does; ``jpype.JClass`` reaches its classes,
    and those of the setting ``cloudhsm_classpath``. ``JClass`` runs a class's static initializer, so call it in a test,
    or in a fixture that takes this one. A static field may keep a key only if hsmbridge.properties declares it.

    Your class may create one provider in each test. With hsmbridge.properties, that provider replaces this one, and is
    not logged in unless the file has ``environment-login``. In a static field, it stays logged in, and moves to the
    HSM of each test with the same file. A forgotten ``login`` goes unnoticed if the class takes the fixture's provider,
    or runs in another process.

    If you start the JVM yourself, leave AWS's jar off its class path. The plugin adds hsmbridge's jar and
    ``cloudhsm_classpath``. This provider replaces one that you have registered, until the test ends. The marker
    ``cloudhsm`` does so too, unless you have chosen an HSM with ``bridge.jvm.start(home)`` or a system property.
    A provider object that your fixture has kept stays with its own HSM, and is not judged.
    """
    from bridge.testing.jvm_loan import JvmLoan
    from bridge.testing.pytest_jvm import make_way_for_jvm

    require_class_path(request.config)
    make_way_for_jvm()

    # A project may override the fixture `cloudhsm`, as with one HSM for all tests.
    loan = request.node.stash.get(_LOAN, None) or JvmLoan(cloudhsm, "", class_path(request.config), is_marked=False)
    with closing(loan):
        with pytest.MonkeyPatch.context() as environment:
            # A JVM keeps the variables that it started with, and the next test has another login.
            for name in cloudhsm.login_variables:
                environment.delenv(name, raising=False)
            provider = loan.provider()
        yield provider
