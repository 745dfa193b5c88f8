"""The part of the pytest plugin that knows the project's variables and folders, as opposed to those of one test.

What hsmbridge keeps for the whole run, such as a process or the report, must not depend on the test that came first.
"""

from __future__ import annotations

import os
import tempfile
from collections.abc import Generator, Iterator, Mapping
from contextlib import contextmanager
from typing import Any, NamedTuple

import pytest

from bridge.system.working_directory import in_folder, working_directory
from bridge.testing.plugin.settings import uses_hsm

_FOR_JVM = ("JAVA_HOME", "PATH", "LANG", "LC_ALL", "LC_CTYPE")


class _Surroundings(NamedTuple):
    variables: Mapping[str, str]
    folder: str  # the working directory
    temporary_folder: str | None


_OF_PROJECT = pytest.StashKey[_Surroundings]()


def _present() -> _Surroundings:
    return _Surroundings(dict(os.environ), working_directory(), tempfile.tempdir)


def pytest_collection_finish(session: pytest.Session) -> None:
    """Note what the terminal, the ini file and all conftest.py have set."""
    if any(map(uses_hsm, session.items)):
        session.config.stash[_OF_PROJECT] = _present()
        session.config.pluginmanager.register(_SessionFixtures())


class _SessionFixtures:
    """A plugin of its own, so that a project without an HSM does not pay for the hook."""

    @pytest.hookimpl(hookwrapper=True)
    def pytest_fixture_setup(self, fixturedef: Any, request: pytest.FixtureRequest) -> Generator[None, Any]:
        """Add the changes of a fixture that lasts as long as the run."""
        if fixturedef.scope != "session":
            yield
            return

        before = _present()
        yield
        stash = request.config.stash
        stash[_OF_PROJECT] = _with_changes(stash[_OF_PROJECT], before, _present())


def _with_changes(project: _Surroundings, before: _Surroundings, after: _Surroundings) -> _Surroundings:
    removed = before.variables.keys() - after.variables.keys()
    variables = {name: value for name, value in project.variables.items() if name not in removed}
    variables.update(after.variables.items() - before.variables.items())

    project = project._replace(variables=variables)
    if after.folder != before.folder:
        project = project._replace(folder=after.folder)
    if after.temporary_folder != before.temporary_folder:
        project = project._replace(temporary_folder=after.temporary_folder)
    return project


@contextmanager
def in_project(config: pytest.Config) -> Iterator[None]:
    """Give a block the project's variables, working directory and temporary folder."""
    project = config.stash.get(_OF_PROJECT, None) or _present()
    with pytest.MonkeyPatch.context() as changes, in_folder(project.folder):
        for name in os.environ.keys() - project.variables.keys():
            changes.delenv(name)
        for name, value in project.variables.items() - os.environ.items():
            changes.setenv(name, value)
        changes.setattr(tempfile, "tempdir", project.temporary_folder)
        yield


def variables_for_jvm(config: pytest.Config) -> dict[str, str]:
    """Return the project's variables that choose the JDK and its encoding, as far as a test has removed them."""
    project = config.stash.get(_OF_PROJECT, None) or _present()
    return {name: value for name, value in project.variables.items() if name in _FOR_JVM and name not in os.environ}
