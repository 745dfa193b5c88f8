"""The part of the pytest plugin that gives an HSM to a test that has the marker ``cloudhsm`` and no fixture."""

from __future__ import annotations

import os
from collections.abc import Iterator
from contextlib import suppress
from typing import Any

import pytest

from bridge.testing.patches import unpatched_call
from bridge.testing.plugin.settings import shape_of

_CHOOSE_HSM = ("HSMBRIDGE_HOME", "HSMBRIDGE_CONFIG", "HSMBRIDGE_ENDPOINT")
_CHOOSE_DATA_FOLDER = ("XDG_DATA_HOME", "HOME", "LOCALAPPDATA")
_FOR_OWN_HOME = ("CLOUDHSM_ROLE", "CLOUDHSM_PIN", "HSMBRIDGE_CLUSTERS")
_OWN_HSM = "The marker cloudhsm has given no HSM, because the project has chosen one with a variable"

VARIABLES = pytest.StashKey[dict[str, str]]()  # those that the test's HSM has set
_OF_TERMINAL = pytest.StashKey[dict[str, str]]()
_IS_ALONE = pytest.StashKey[bool]()  # the test has not asked for the fixture


def _chosen_hsm() -> dict[str, str]:
    return {name: os.environ[name] for name in (*_CHOOSE_HSM, *_CHOOSE_DATA_FOLDER) if os.environ.get(name)}


def pytest_addoption(pluginmanager: pytest.PytestPluginManager) -> None:
    """Note the developer's own HSM. This hook runs as the plugin loads, and so before any conftest.py."""
    config: Any = pluginmanager.get_plugin("pytestconfig")
    # Keep only the names of _FOR_OWN_HOME, because CLOUDHSM_PIN has a password.
    config.stash[_OF_TERMINAL] = _chosen_hsm() | {name: "" for name in _FOR_OWN_HOME if name in os.environ}


def _of_terminal(config: pytest.Config) -> dict[str, str]:
    of_controller = getattr(config, "workerinput", {})
    return dict(of_controller.get("cloudhsm_terminal", config.stash[_OF_TERMINAL]))


@pytest.hookimpl(optionalhook=True)
def pytest_configure_node(node: Any) -> None:
    """Pass the terminal's variables to a worker of pytest-xdist, which also inherits those of conftest.py."""
    node.workerinput["cloudhsm_terminal"] = node.config.stash[_OF_TERMINAL]


@pytest.fixture(autouse=True)
def _cloudhsm_marker(request: pytest.FixtureRequest) -> Iterator[None]:
    """Runs after the fixtures of wider scopes, and before the project's others."""
    __tracebackhide__ = True  # --showlocals would print passwords
    before = dict(os.environ)

    # A fixture before `aws_endpoint` may still write these files.
    has_aws = "aws_endpoint" in request.fixturenames
    waits_for_files = has_aws and shape_of(request.config, request.node).keys() & {"properties", "twin"}
    if not waits_for_files:
        give_marked_hsm(request)
    yield

    # A `monkeypatch` that has outlived the HSM has brought its values back.
    for name, value in request.node.stash.get(VARIABLES, {}).items():
        if os.environ.get(name) != value:
            continue
        if name in before:
            os.environ[name] = before[name]
        else:
            del os.environ[name]


def give_marked_hsm(request: pytest.FixtureRequest) -> None:
    """Give a marked test an HSM, unless it has a fixture for that, or the project has chosen an HSM."""
    has_fixture = {"_cloudhsm_of_test", "cloudhsm"}.intersection(request.fixturenames)
    if request.node.get_closest_marker("cloudhsm") is None or has_fixture:
        return

    of_terminal = _of_terminal(request.config)
    if any(_chooses_hsm(name, value) for name, value in _chosen_hsm().items() - of_terminal.items()):
        request.node.add_report_section("setup", "hsmbridge", _OWN_HSM)
        return

    request.node.stash[_IS_ALONE] = True
    request.getfixturevalue("_cloudhsm_of_test")


@unpatched_call
def _chooses_hsm(name: str, value: str) -> bool:
    """Return whether a project's variable leads to an HSM. Many projects set HOME only to isolate their tests."""
    from bridge.locate.default_hsm import default_hsm, platform_home

    if name in _CHOOSE_HSM:
        return True
    if any(os.environ.get(other) for other in _CHOOSE_HSM):
        return False

    home = platform_home()
    return home is not None and home.is_relative_to(value) and default_hsm().exists


def advice_on_marker(item: pytest.Item) -> list[str]:
    """Tell a failed test that the marker has chosen its HSM: nothing shows which HSM the test has meant."""
    if _IS_ALONE not in item.stash:
        return []

    of_terminal = _of_terminal(item.config)
    named = [f"{name}={of_terminal[name]}" for name in _CHOOSE_HSM if name in of_terminal]
    other = f"that of {named[0]}" if named else "another, such as one below HOME"
    return [f"The marker cloudhsm has chosen this test's HSM. If the test needs {other}, take the marker off it."]


def project_variables(request: pytest.FixtureRequest) -> set[str]:
    """Return the names of the variables to leave as they are, for a test that has the marker and no fixture.

    The project's conftest.py may have set them for a home of its own. Those of the terminal are not among them.
    """
    if _IS_ALONE not in request.node.stash:
        return set()
    return set(_FOR_OWN_HOME) - _of_terminal(request.config).keys()


def environment_logins(request: pytest.FixtureRequest, shape: Any) -> dict[str, Any]:
    """Return the logins of the environment if the marker stands alone: the test's own home may need those variables."""
    from bridge.engine.errors import HsmError
    from bridge.engine.model.passwords import require_password
    from bridge.engine.model.users import FIRST_ADMIN, require_name

    logins: dict[str, Any] = {}
    if _IS_ALONE not in request.node.stash or "properties" in shape or "twin" in shape:
        return logins

    # No home can have a login that is missing or invalid.
    with suppress(KeyError, HsmError):
        user = os.environ["HSM_USER"]
        require_password(require_name(user), os.environ["HSM_PASSWORD"].encode())
        logins["users"] = {user: os.environ["HSM_PASSWORD"]}
    with suppress(KeyError, HsmError):
        require_password(FIRST_ADMIN, os.environ["HSMBRIDGE_ADMIN_PASSWORD"].encode())
        logins["admin_password"] = os.environ["HSMBRIDGE_ADMIN_PASSWORD"]
    return logins


def pytest_terminal_summary(terminalreporter: Any) -> None:
    """Say that marked tests were not judged. pytest files the reports of passed set-ups under the empty name."""
    reports = terminalreporter.stats.get("", [])
    tests = [report.nodeid for report in reports if _OWN_HSM in dict(report.sections).values()]
    if tests:
        terminalreporter.write_line(
            f"hsmbridge: {_OWN_HSM}, as for {tests[0]}. To have such a test judged, give it the fixture cloudhsm."
        )
