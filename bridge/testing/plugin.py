"""Fixtures for pytest, which finds this module by itself; what they need is loaded when a test asks for one."""

from __future__ import annotations

import faulthandler
import os
from collections.abc import Iterator
from typing import TYPE_CHECKING, Any

import pytest

if TYPE_CHECKING:
    from bridge.testing.aws import AwsEndpoint
    from bridge.testing.hsm import TemporaryHsm

_ELSEWHERE = ("HSMBRIDGE_CONFIG", "HSMBRIDGE_CLUSTERS", "HSMBRIDGE_ENDPOINT", "CLOUDHSM_ROLE", "CLOUDHSM_PIN")
"""Variables that would lead a test to the developer's own HSM."""

_OPTIONS = {
    "hsm_type": "hsm2m.medium or hsm1.medium",
    "mode": "fips or non-fips",
    "hsms": "how many HSMs a cluster has",
    "as_aws": "true: refuse what AWS refuses; limits: apply its limits too",
    "twin": "a file or folder that describes a real cluster; may be repeated",
    "report": "the file for the report as JSON; by default $HSMBRIDGE_REPORT",
    "rate": "requests a second in production, for the report; by default $HSMBRIDGE_RATE",
}
_USES = pytest.StashKey[list[Any]]()
"""What the tests used, once one has had a fixture."""
_CRASHED = pytest.StashKey[str]()


def pytest_addoption(parser: pytest.Parser) -> None:
    """Add the settings of a whole run, as options and for the ini file."""
    for name, text in _OPTIONS.items():
        kind: Any = "paths" if name == "twin" else "string"
        parser.addini(f"cloudhsm_{name}", text, kind)
        option = f"--cloudhsm-{name.replace('_', '-')}"
        parser.getgroup("cloudhsm").addoption(option, action="append", metavar="VALUE", help=text)


def pytest_configure(config: pytest.Config) -> None:
    """Make the marker known."""
    config.addinivalue_line("markers", "cloudhsm(hsm_type, mode, hsms, as_aws, twin): what the test's HSM is like")


def _setting(config: pytest.Config, name: str) -> Any:
    given = config.getoption(f"cloudhsm_{name}")
    return (given if name == "twin" else given[-1]) if given else config.getini(f"cloudhsm_{name}")


def _shape(request: pytest.FixtureRequest) -> Any:
    """Return what a test's HSM is like: the nearest marker counts most, and the ini file least."""
    shape = {name: _setting(request.config, name) for name in _OPTIONS if name not in ("report", "rate")}
    for marker in reversed(list(request.node.iter_markers("cloudhsm"))):
        if marker.args:
            pytest.fail('The marker cloudhsm takes named arguments, such as mode="fips".', pytrace=False)
        shape |= marker.kwargs
    return {name: value for name, value in shape.items() if value not in (None, "", [])}


def _keep(request: pytest.FixtureRequest, uses: list[Any]) -> None:
    from bridge.testing.findings import in_test

    kept = request.config.stash.setdefault(_USES, [])
    kept += in_test(request.node.nodeid, uses)
    # A worker of pytest-xdist sends this when it ends.
    getattr(request.config, "workeroutput", {})["cloudhsm"] = kept


@pytest.hookimpl(optionalhook=True)
def pytest_testnodedown(node: Any, error: object) -> None:
    """Take what the tests of a worker of pytest-xdist used."""
    if error:
        node.config.stash[_CRASHED] = "This report is not whole: a worker crashed, and what its tests used is lost.\n"
    if "cloudhsm" in getattr(node, "workeroutput", {}):
        node.config.stash.setdefault(_USES, []).extend(node.workeroutput.pop("cloudhsm"))


def pytest_sessionfinish(session: pytest.Session) -> None:
    """Write and print the report, if a test has had a fixture."""
    config = session.config
    if _USES in config.stash and not hasattr(config, "workerinput"):
        from bridge.testing.findings import publish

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
    from bridge.testing.findings import rows_of
    from bridge.testing.hsm import TemporaryHsm

    with TemporaryHsm(**_shape(request)) as hsm, pytest.MonkeyPatch.context() as environment:
        for name in _ELSEWHERE:
            environment.delenv(name, raising=False)
        environment.setenv("HSMBRIDGE_HOME", str(hsm.home))
        environment.setenv("HSM_USER", hsm.user)
        environment.setenv("HSM_PASSWORD", hsm.password)
        environment.setenv("HSMBRIDGE_ADMIN_PASSWORD", hsm.admin_password)
        yield hsm
        _keep(request, rows_of(hsm.home))


@pytest.fixture(scope="session")
def _aws_process() -> Iterator[AwsEndpoint]:
    from bridge.testing.aws import AwsEndpoint

    with AwsEndpoint() as endpoint:
        yield endpoint


@pytest.fixture
def aws_endpoint(request: pytest.FixtureRequest, _aws_process: AwsEndpoint) -> Iterator[AwsEndpoint]:
    """An empty AWS with CloudHSM and KMS for this test; during it, AWS's clients find no other by their variables."""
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
    _keep(request, _aws_process.uses)


@pytest.fixture
def cloudhsm_provider(cloudhsm: TemporaryHsm) -> Iterator[Any]:
    """The JCE provider of this test's ``cloudhsm``, logged in and registered as CloudHSM in a JVM of this process.

    The JVM starts with the first test that needs it and serves all others; ``jpype.JClass`` reaches its classes.
    """
    from bridge.jvm import start, stop

    # It would take the JVM's own signals for crashes.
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
