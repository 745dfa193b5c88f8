"""The pytest plugin. pytest finds it by itself, and it imports the rest only when a test uses a fixture."""

from __future__ import annotations

import faulthandler
import os
from collections.abc import Iterator
from typing import TYPE_CHECKING, Any

import pytest

from bridge.testing.fixture_options import HELP

if TYPE_CHECKING:
    from bridge.testing.aws import AwsEndpoint
    from bridge.testing.hsm import TemporaryHsm

# These would direct a test to the developer's own HSM.
_UNSET = ("HSMBRIDGE_CONFIG", "HSMBRIDGE_CLUSTERS", "HSMBRIDGE_ENDPOINT", "CLOUDHSM_ROLE", "CLOUDHSM_PIN")

_OPTIONS = {
    **HELP,
    "report": "the file for the report as JSON; by default $HSMBRIDGE_REPORT",
    "rate": "requests per second in production, for the report; by default $HSMBRIDGE_RATE",
}
_USES = pytest.StashKey[list[Any]]()  # set once a test has used a fixture
_CRASHED = pytest.StashKey[str]()


def pytest_addoption(parser: pytest.Parser) -> None:
    """Add the command-line options and ini settings."""
    for name, text in _OPTIONS.items():
        kind: Any = "paths" if name == "twin" else "string"
        parser.addini(f"cloudhsm_{name}", text, kind)
        option = f"--cloudhsm-{name.replace('_', '-')}"
        parser.getgroup("cloudhsm").addoption(option, action="append", metavar="VALUE", help=text)


def pytest_configure(config: pytest.Config) -> None:
    """Register the marker."""
    config.addinivalue_line("markers", f"cloudhsm({', '.join(HELP)}): options of the test's HSM")


def _setting(config: pytest.Config, name: str) -> Any:
    values = config.getoption(f"cloudhsm_{name}")
    return (values if name == "twin" else values[-1]) if values else config.getini(f"cloudhsm_{name}")


def _shape(request: pytest.FixtureRequest) -> Any:
    """Return the options of a test's HSM. The nearest marker has the highest priority, and the ini file the lowest."""
    shape = {name: _setting(request.config, name) for name in HELP}
    for marker in reversed(list(request.node.iter_markers("cloudhsm"))):
        if marker.args:
            pytest.fail('The marker cloudhsm takes named arguments, such as mode="fips".', pytrace=False)
        shape |= marker.kwargs
    return {name: value for name, value in shape.items() if value not in (None, "", [])}


def _record_uses(request: pytest.FixtureRequest, uses: list[Any]) -> None:
    from bridge.testing.run_report import added_up, with_test_name

    recorded = request.config.stash.setdefault(_USES, [])
    recorded[:] = added_up(recorded + with_test_name(request.node.nodeid, uses))
    # A worker of pytest-xdist sends this when it ends.
    getattr(request.config, "workeroutput", {})["cloudhsm"] = recorded


@pytest.hookimpl(optionalhook=True)
def pytest_testnodedown(node: Any, error: object) -> None:
    """Collect the uses from a pytest-xdist worker."""
    if error:
        node.config.stash[_CRASHED] = "This report is incomplete: a worker crashed, and its data is lost.\n"
    if "cloudhsm" in getattr(node, "workeroutput", {}):
        node.config.stash.setdefault(_USES, []).extend(node.workeroutput.pop("cloudhsm"))


def pytest_sessionfinish(session: pytest.Session) -> None:
    """Write and print the report if a test used a fixture."""
    config = session.config
    if _USES in config.stash and not hasattr(config, "workerinput"):
        from bridge.testing.run_report import publish

        text = publish(config.stash[_USES], _setting(config, "report"), str(_setting(config, "rate")))
        if text and (terminal := config.pluginmanager.get_plugin("terminalreporter")):
            terminal.write("\n")
            terminal.section("hsmbridge")
            terminal.write(config.stash.get(_CRASHED, "") + text)


@pytest.fixture
def cloudhsm(request: pytest.FixtureRequest) -> Iterator[TemporaryHsm]:
    """A new, empty HSM for this test, with a crypto user.

    ``cloudhsm.session`` is logged in; ``cloudhsm.user`` and ``cloudhsm.password`` log in elsewhere. During the test
    HSMBRIDGE_HOME and the variables of both logins are set, so that programs that it starts use the same HSM.
    """
    from bridge.testing.hsm import TemporaryHsm
    from bridge.testing.run_report import usage_rows

    with TemporaryHsm(**_shape(request)) as hsm, pytest.MonkeyPatch.context() as environment:
        for name in _UNSET:
            environment.delenv(name, raising=False)
        environment.setenv("HSMBRIDGE_HOME", str(hsm.home))
        environment.setenv("HSM_USER", hsm.user)
        environment.setenv("HSM_PASSWORD", hsm.password)
        environment.setenv("HSMBRIDGE_ADMIN_PASSWORD", hsm.admin_password)
        yield hsm
        _record_uses(request, usage_rows(hsm.home))


@pytest.fixture(scope="session")
def _aws_process() -> Iterator[AwsEndpoint]:
    from bridge.testing.aws import AwsEndpoint

    with AwsEndpoint() as endpoint:
        yield endpoint


@pytest.fixture
def aws_endpoint(request: pytest.FixtureRequest, _aws_process: AwsEndpoint) -> Iterator[AwsEndpoint]:
    """An empty AWS with CloudHSM and KMS. During the test, the AWS_* variables point only to it."""
    shape, before = _shape(request), _aws_process.shape
    _aws_process.shape, _aws_process.uses = shape, []
    if shape or before:
        _aws_process.reset()
    with pytest.MonkeyPatch.context() as environment:
        for name in [name for name in os.environ if name.startswith("AWS_")]:
            environment.delenv(name)
        for name, value in _aws_process.variables.items():
            environment.setenv(name, value)
        yield _aws_process
    _aws_process.reset()
    _record_uses(request, _aws_process.uses)


@pytest.fixture
def cloudhsm_provider(cloudhsm: TemporaryHsm) -> Iterator[Any]:
    """The JCE provider of this test's ``cloudhsm``, logged in and registered as CloudHSM in a JVM of this process.

    The JVM starts with the first test that needs it and serves all others; ``jpype.JClass`` reaches its classes.
    """
    from bridge.jvm import start, stop

    # It would mistake the JVM's own signals for crashes.
    faulthandler.disable()
    with pytest.MonkeyPatch.context() as environment:
        # A JVM keeps the variables that it started with, and the next test has another login.
        for name in ("HSM_USER", "HSM_PASSWORD"):
            environment.delenv(name, raising=False)
        provider = start(cloudhsm.home, cloudhsm.user, cloudhsm.password)
    try:
        yield provider
    finally:
        stop()
