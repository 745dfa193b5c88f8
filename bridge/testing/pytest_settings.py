"""The settings of the pytest plugin: its options, the ini file, the marker and ``hsmbridge.properties``."""

from __future__ import annotations

import os
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import TYPE_CHECKING, Any

import pytest

from bridge.testing.fixture_options import HELP

if TYPE_CHECKING:
    from bridge.testing.hsm import TemporaryHsm
    from bridge.testing.pytest_findings import Policy

OPTIONS = {
    **HELP,
    "classpath": "a folder, a jar or FOLDER/* with your classes, for cloudhsm_provider; may be repeated",
    "report": "the file for the report as JSON; by default $HSMBRIDGE_REPORT",
    "rate": "requests per second in production, for the report; by default $HSMBRIDGE_RATE",
    "fail_on": "may-fail: each finding fails its test; fails: only what AWS refuses; never, the default without a file",
    "accept": (
        "NAME=REASON: a finding that fails no test, and that the strict mode lets pass; may be repeated. "
        "xfail accepts no finding"
    ),
    "expect": "NAME=REASON: a refusal that fails no test, and still happens; may be repeated",
}
INI_TYPES = {"twin": "paths", "classpath": "paths", "accept": "linelist", "expect": "linelist"}
POLICY = ("fail_on", "accept", "expect")  # the marker's arguments that do not shape the HSM

# These would direct a test to the developer's own HSM.
OTHER_HSM = ("HSMBRIDGE_CONFIG", "HSMBRIDGE_CLUSTERS", "HSMBRIDGE_ENDPOINT", "CLOUDHSM_ROLE", "CLOUDHSM_PIN")


def configured(config: pytest.Config, name: str) -> Any:
    """Return the value of an option, or else that of the ini file."""
    values = config.getoption(f"cloudhsm_{name}")
    if not values:
        return config.getini(f"cloudhsm_{name}")
    if INI_TYPES.get(name) == "paths":
        return values
    return values[-1]


def properties_file(config: pytest.Config) -> Path | None:
    """Return the file hsmbridge.properties of all tests. A path in the ini file begins at that file."""
    if named := config.getoption("cloudhsm_properties"):
        return config.invocation_params.dir / os.path.expanduser(str(named[-1]))
    if named := config.getini("cloudhsm_properties"):
        folder = config.inipath.parent if config.inipath else config.invocation_params.dir
        return folder / os.path.expanduser(str(named))
    return None


def class_path(config: pytest.Config) -> list[str]:
    """Return the project's jars and folders."""
    return [str(config.invocation_params.dir / path) for path in configured(config, "classpath")]


def require_class_path(config: pytest.Config) -> None:
    """Fail the test for a missing jar or folder, because the JVM would ignore it."""
    for entry in class_path(config):
        if not os.path.exists(entry.removesuffix("*")):
            pytest.fail(
                f"cloudhsm_classpath names {entry}, which does not exist. "
                "Build your Java code first, and name each folder or jar separately.",
                pytrace=False,
            )


def shape_of(request: pytest.FixtureRequest) -> Any:
    """Return the options of a test's HSM. The nearest marker has the highest priority, and the ini file the lowest."""
    shape = {name: configured(request.config, name) for name in HELP}
    shape["properties"] = properties_file(request.config)
    for marker in reversed(list(request.node.iter_markers("cloudhsm"))):
        if marker.args:
            pytest.fail('The marker cloudhsm takes named arguments, such as mode="fips".', pytrace=False)
        shape |= marker.kwargs

    if shape["properties"] and shape["as_aws"] in (None, ""):
        shape["as_aws"] = True  # as under JUnit
    return {name: value for name, value in shape.items() if name not in POLICY and value not in (None, "", [])}


def production_of(shape: Any) -> str:
    """Return a text that is equal for tests with the same file and twin, and so the same keys; empty without a file."""
    if "properties" not in shape:
        return ""
    return f"{os.path.realpath(shape['properties'])} {shape.get('twin')}"


def policy_of(request: pytest.FixtureRequest) -> Policy:
    """Return what fails a test, and what it declares."""
    from bridge.engine.errors import HsmError
    from bridge.engine.findings.strict_mode import strictness_from_env, strictness_of
    from bridge.testing.checks import require_passable
    from bridge.testing.pytest_findings import Policy

    try:
        policy = Policy(request.config, shape_of(request).get("properties"))
        for marker in reversed(list(request.node.iter_markers("cloudhsm"))):
            policy.apply_marker(marker.kwargs)
        strictness = strictness_of(str(shape_of(request).get("as_aws", "")))
        require_passable(policy.declarations.accepted, strictness.or_stricter(strictness_from_env()))
    except HsmError as error:
        raise pytest.fail.Exception(error.message, pytrace=False) from None
    return policy


@contextmanager
def without_traceback() -> Iterator[None]:
    """Fail a test for a mistake in its HSM's options. In a traceback, pytest would show the passwords."""
    from bridge.engine.errors import HsmError

    try:
        yield
    except (HsmError, OSError, RuntimeError) as error:
        raise pytest.fail.Exception(str(error), pytrace=False) from None


def machine_variables(config: pytest.Config, hsm: TemporaryHsm) -> dict[str, str]:
    """Make the machine's files, and return their variables.

    Raises:
        HsmError: for a chosen path that cannot be used, or that the workers of pytest-xdist would share.
    """
    from bridge.client.machine_files import variables_of
    from bridge.twin.chosen_paths import chosen_paths, shared_path_error

    chosen = chosen_paths(hsm.properties)
    if chosen and getattr(config, "workerinput", {}).get("workercount", 1) > 1:
        raise shared_path_error(*chosen.popitem())
    return variables_of(hsm.files)
