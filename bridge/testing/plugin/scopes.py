"""The part of the pytest plugin that serves modules and fixtures of a wider scope, which run outside the tests.

If hsmbridge.properties asks for the PKCS#11 library, they get the variables that name the machine's files. What they
do to the HSM lasts as long as they do.
"""

from __future__ import annotations

import os
import sys
from collections.abc import Generator, Iterator
from contextlib import ExitStack, contextmanager, suppress
from importlib import import_module
from typing import TYPE_CHECKING, Any

import pytest

from bridge.testing.patches import remember, unpatched, unpatched_call
from bridge.testing.plugin.project import in_project
from bridge.testing.plugin.settings import given, has_file, reading_files, shape_of, uses_hsm

if TYPE_CHECKING:
    from collections import Counter

    from bridge.engine.findings.observations import Observation
    from bridge.testing.plugin.lasting_hsm import LastingHsm
    from bridge.testing.plugin.machine import Machine
    from bridge.testing.policy import Policy

_COLLECT_NOTHING = ("help", "version", "markers", "cacheshow")

MACHINE: pytest.StashKey[Machine] = pytest.StashKey()
_WHILE_COLLECTING = pytest.StashKey[ExitStack]()


def machine_of(config: pytest.Config) -> Machine:
    """Return the machine of this run."""
    from bridge.testing.plugin.machine import Machine

    if MACHINE not in config.stash:
        with in_project(config):
            config.stash[MACHINE] = Machine()
        config.add_cleanup(lambda: close_machine(config))
        config.pluginmanager.register(_Scopes(config.stash[MACHINE]), __name__ + ".hooks")
    return config.stash[MACHINE]


@unpatched_call
def close_machine(config: pytest.Config) -> None:
    """Remove what this process has made of the machine."""
    if MACHINE in config.stash:
        config.pluginmanager.unregister(name=__name__ + ".hooks")
        config.stash[MACHINE].close()
        del config.stash[MACHINE]


def hsm_for(config: pytest.Config, item: pytest.Item | None, policy: Policy, **logins: Any) -> LastingHsm:
    """Return the HSM for a test, or without one for the settings. It lets the findings pass that a policy accepts."""
    from bridge.properties.reading import read_properties
    from bridge.store.home.accepted_findings import set_accepted

    __tracebackhide__ = True  # --showlocals would print passwords
    shape = shape_of(config, item)
    with reading_files(config, item):
        lasting = machine_of(config).hsm_for(shape, **logins)
        lasting.hsm.paths = read_properties(shape.get("properties"))
    set_accepted(lasting.hsm.home, policy.declarations.accepted)
    return lasting


def take_outside(config: pytest.Config) -> Counter[Observation] | None:
    """Return :meth:`Machine.take_outside`; None if no test has had an HSM."""
    return config.stash[MACHINE].take_outside() if MACHINE in config.stash else None


class _Scopes:
    """A plugin of its own, so that a project without an HSM does not pay for the hooks."""

    def __init__(self, machine: Machine) -> None:
        self._machine = machine

    def pytest_collection_finish(self) -> None:
        """Keep what modules have done as they were imported."""
        self._machine.settle(lambda hsm: hsm.keep(None))

    @pytest.hookimpl(hookwrapper=True)
    def pytest_fixture_setup(self, fixturedef: Any, request: pytest.FixtureRequest) -> Generator[None, Any]:
        """Keep what a fixture of a wider scope does, until its teardown is over."""
        if fixturedef.scope == "function":
            yield
            return

        scope = object()
        request.addfinalizer(lambda: self._machine.settle(lambda hsm: hsm.end_scope(scope)))
        yield
        self._machine.settle(lambda hsm: hsm.keep(scope))

    def pytest_runtest_logfinish(self) -> None:
        """Undo what a test has done through a kept session, also if it has no HSM of its own."""
        self._machine.roll_back()


@pytest.hookimpl(tryfirst=True)
def pytest_load_initial_conftests(early_config: pytest.Config) -> None:
    """Stand by from now on, because conftest.py may import the module that loads the library."""
    if not has_file(early_config, None) or any(given(early_config, name) for name in _COLLECT_NOTHING):
        return

    while_collecting = early_config.stash[_WHILE_COLLECTING] = ExitStack()
    while_collecting.enter_context(_standing_by(early_config, None))
    early_config.add_cleanup(while_collecting.close)


@pytest.hookimpl(tryfirst=True)
def pytest_sessionstart(session: pytest.Session) -> None:
    """The controller of pytest-xdist runs no test, and its workers must not inherit the variables."""
    if session.config.pluginmanager.has_plugin("dsession"):
        session.config.stash.get(_WHILE_COLLECTING, ExitStack()).close()
        close_machine(session.config)


def pytest_collection_finish(session: pytest.Session) -> None:
    """Leave a test that takes no HSM the variables and the files that it would have without hsmbridge."""
    session.config.stash.get(_WHILE_COLLECTING, ExitStack()).close()
    if any(map(uses_hsm, session.items)):
        session.config.pluginmanager.register(_WiderFixtures())
        # A test could otherwise be the first to import a library, and patch it at once.
        import_module("bridge.testing.plugin.jvm_loan")
        remember(sys.modules)


class _WiderFixtures:
    """A plugin of its own, so that a project without an HSM does not pay for the hook."""

    @pytest.hookimpl(hookwrapper=True)
    def pytest_runtest_protocol(self, item: pytest.Item) -> Generator[None, Any]:
        """Stand by for the fixtures of wider scopes."""
        if not (uses_hsm(item) and has_file(item.config, item)):
            yield
            return

        with _standing_by(item.config, item):
            yield


@contextmanager
def _standing_by(config: pytest.Config, item: pytest.Item | None) -> Iterator[None]:
    """Set the variables for the HSM of a test, or without a test for that of the settings."""
    with unpatched():
        variables = _variables(config, item)

    os.environ.update(variables)
    yield

    # The project may have given one a value of its own meanwhile.
    for name, _ in variables.items() & os.environ.items():
        del os.environ[name]
    if MACHINE in config.stash:
        unpatched_call(config.stash[MACHINE].chosen_paths.close)()


def _variables(config: pytest.Config, item: pytest.Item | None) -> dict[str, str]:
    """Prepare the HSM and its files, and return the variables to set; none if no line asks for the library."""
    from bridge.client.machine_files import variables_of
    from bridge.engine.errors import HsmError
    from bridge.properties.reading import read_properties
    from bridge.testing.plugin.findings import policy_of

    # A fixture may still write the file. If the mistake stays, the test's own fixture reports it.
    with suppress(HsmError, OSError, TypeError, ValueError, pytest.UsageError, pytest.fail.Exception):
        with reading_files(config, item):
            if not read_properties(shape_of(config, item).get("properties")).names_pkcs11:
                return {}

        hsm = hsm_for(config, item, policy_of(config, item)).hsm
        files = hsm.files_outside_tests(at_chosen_paths=not _has_workers(config))
        # A job may have its own files, as from `hsmbridge init`.
        return {name: path for name, path in variables_of(files).items() if not os.environ.get(name)}
    return {}


def _has_workers(config: pytest.Config) -> bool:
    """Return whether pytest-xdist runs this in several processes, which cannot share a chosen path."""
    return "PYTEST_XDIST_WORKER" in os.environ or bool(given(config, "numprocesses") or given(config, "tx"))
