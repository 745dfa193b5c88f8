"""The part of the pytest plugin that lets modules and fixtures of a wider scope load the PKCS#11 library.

They run before a test's HSM exists. If hsmbridge.properties asks for the library, a spare HSM with the same users and
keys stands by for them, and the variables name the machine's files.
"""

from __future__ import annotations

import os
from collections.abc import Generator, Iterator
from contextlib import ExitStack, contextmanager, suppress
from typing import TYPE_CHECKING, Any, NamedTuple

import pytest

from bridge.testing.patches import unpatched, unpatched_call
from bridge.testing.plugin.project import in_project
from bridge.testing.plugin.settings import (
    given,
    has_file,
    reading_files,
    shape_of,
    uses_hsm,
)

if TYPE_CHECKING:
    from collections import Counter

    from bridge.engine.findings.observations import Observation
    from bridge.testing.plugin.machine import Machine
    from bridge.testing.policy import Policy

_COLLECT_NOTHING = ("help", "version", "markers", "cacheshow")


class _Spare(NamedTuple):
    """What the spare HSM was made from, and what its tests declare."""

    recipe: object
    policy: Policy


_MACHINE: pytest.StashKey[Machine] = pytest.StashKey()
_SPARE = pytest.StashKey[_Spare]()
_WHILE_COLLECTING = pytest.StashKey[ExitStack]()


def machine_of(config: pytest.Config) -> Machine:
    """Return the machine of this run."""
    from bridge.testing.plugin.machine import Machine

    if _MACHINE not in config.stash:
        config.stash[_MACHINE] = Machine(lambda: in_project(config))
        config.add_cleanup(lambda: close_machine(config))
    return config.stash[_MACHINE]


@unpatched_call
def close_machine(config: pytest.Config) -> None:
    """Remove what this process has made of the machine."""
    if _MACHINE in config.stash:
        config.stash[_MACHINE].close()
        del config.stash[_MACHINE]


def has_spare(config: pytest.Config) -> bool:
    """Return whether a module, a fixture or an earlier test may have kept a library."""
    return _MACHINE in config.stash and config.stash[_MACHINE].spare is not None


def take_from_spare(config: pytest.Config) -> Counter[Observation] | None:
    """Return what the spare HSM has observed since the last call, with its declarations; None if there is none."""
    if not has_spare(config):
        return None

    observations = config.stash[_MACHINE].take_from_spare()
    if _SPARE in config.stash:
        return config.stash[_SPARE].policy.declarations.applied_to(observations)
    return observations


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
    """Stand by with an HSM like that of a test, or without a test like that of the settings."""
    with unpatched():
        variables = _spare_variables(config, item)

    os.environ.update(variables)
    yield

    # The project may have given one a value of its own meanwhile.
    for name, _ in variables.items() & os.environ.items():
        del os.environ[name]
    if _MACHINE in config.stash:
        unpatched_call(config.stash[_MACHINE].leave_chosen_paths)()


def _spare_variables(config: pytest.Config, item: pytest.Item | None) -> dict[str, str]:
    """Prepare the spare HSM and its files, and return the variables to set; none if no line asks for the library."""
    from bridge.client.machine_files import variables_of
    from bridge.engine.errors import HsmError
    from bridge.engine.findings.strict_mode import stated_strictness
    from bridge.properties.reading import read_properties
    from bridge.store.home.accepted_findings import set_accepted
    from bridge.testing.plugin.findings import policy_of

    # A fixture may still write the file. If the mistake stays, the test's own HSM reports it.
    mistakes = (HsmError, OSError, TypeError, ValueError, pytest.UsageError, pytest.fail.Exception)
    with suppress(*mistakes), reading_files(config, item):
        shape = shape_of(config, item)
        properties = read_properties(shape.get("properties"))
        if not properties.names_pkcs11:
            return {}

        machine = machine_of(config)
        spare = machine.spare
        recipe = (shape, properties, stated_strictness())
        last = config.stash.get(_SPARE, None)
        if spare is None or last is None or last.recipe != recipe:
            spare = machine.replace_spare(**shape)

        policy = policy_of(config, item)
        config.stash[_SPARE] = _Spare(recipe, policy)
        set_accepted(spare.home, policy.declarations.accepted)

        files = machine.files(spare, lambda: machine.library(spare), at_chosen_paths=not _has_workers(config))
        # A job may have its own files, as from `hsmbridge init`.
        return {name: path for name, path in variables_of(files).items() if not os.environ.get(name)}
    return {}


def _has_workers(config: pytest.Config) -> bool:
    """Return whether pytest-xdist runs this in several processes, which cannot share a chosen path."""
    return "PYTEST_XDIST_WORKER" in os.environ or bool(given(config, "numprocesses") or given(config, "tx"))
