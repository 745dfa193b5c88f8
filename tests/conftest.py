"""Fixtures for many tests: a home with an admin and two crypto users, an open HSM, sessions."""

import gc
import importlib.util
import logging
import os
import shutil
from collections.abc import Callable, Generator, Iterator
from contextlib import ExitStack, closing
from pathlib import Path

import pytest
from hypothesis import settings

from bridge.engine import Hsm, Role, Session
from bridge.engine.model.users import new_user
from bridge.server.daemon_log import JsonLines
from bridge.store import create_home, open_home
from bridge.store.disk import sqlite
from support.cli.stock import make_stock
from support.engine.memory import Memory, in_memory
from support.jdk_choice import may_run_again_on_other_jdk, runs_again_on_other_jdk, tests_for_other_jdks
from support.once import make_once
from support.server.door import Door, listening
from support.shortcuts import take_shortcuts
from support.transport import Transport, choose, over_socket
from support.users import PASSWORDS, log_in

pytest_plugins = ["support.file_times", "support.needs_plugin", "support.suites"]


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption(
        "--transport",
        type=Transport,
        choices=list(Transport),
        default=Transport.IN_PROCESS,
        help="how Java programs reach the engine",
    )
    parser.addoption("--every-jdk", action="store_true", help="run each test on all JDKs that it is for")
    parser.addoption("--other-jdk", action="store_true", help="run only what `make test-other-jdk` repeats")


def pytest_configure(config: pytest.Config) -> None:
    """Store the chosen transport, save time, and give Hypothesis fewer examples unless the run is thorough."""
    choose(config.getoption("--transport"))
    take_shortcuts()
    sqlite._PRAGMAS += ("PRAGMA synchronous = OFF",)  # tests kill processes, never the machine
    # Hypothesis takes its profile "ci" (seeded, no time limits) only where CI is set; a user's run must be the same.
    settings.register_profile(
        "hsmbridge",
        settings.get_profile("ci"),
        max_examples=100 if config.getoption("--every-jdk") else 30,
        derandomize=config.getoption("--hypothesis-seed") is None,
    )
    settings.load_profile("hsmbridge")


@pytest.hookimpl(wrapper=True)
def pytest_collection() -> Generator[None, object, object]:
    """Pause garbage collection while thousands of tests are collected."""
    gc.disable()
    try:
        return (yield)
    finally:
        gc.freeze()
        gc.enable()


def pytest_ignore_collect(collection_path: Path, config: pytest.Config) -> bool | None:
    """Spare the run on the other JDK the import of all other tests."""
    if config.getoption("--other-jdk") and not may_run_again_on_other_jdk(collection_path):
        return True
    return None


def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    """Deselect tests for the other transport or another JDK, and soak tests unless ``-m`` or HSMBRIDGE_SOAK=1 asks."""

    def deselect(unwanted: set[pytest.Item]) -> None:
        config.hook.pytest_deselected(items=list(unwanted))
        items[:] = [item for item in items if item not in unwanted]

    if over_socket():
        deselect({item for item in items if item.get_closest_marker("in_process")})
    if not config.getoption("--every-jdk"):
        deselect(set(tests_for_other_jdks(items)))
    if config.getoption("--other-jdk"):
        deselect({item for item in items if not runs_again_on_other_jdk(item)})
    if not config.option.markexpr and os.environ.get("HSMBRIDGE_SOAK") != "1":
        deselect({item for item in items if item.get_closest_marker("soak")})


@pytest.fixture(autouse=True)
def restore_logging() -> Iterator[None]:
    """Remove the log that a server's command has set up in this process, so that later tests get only warnings."""
    root = logging.getLogger()
    level = root.level
    yield

    for handler in list(root.handlers):
        if isinstance(handler.formatter, JsonLines):
            root.removeHandler(handler)
            handler.close()
            root.setLevel(level)
            logging.captureWarnings(False)


@pytest.fixture(scope="session")
def pristine_home(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A home that nobody has open, with the users of PASSWORDS and no keys; copy it, never open it."""
    home = tmp_path_factory.mktemp("pristine") / "home"
    create_home(home, admin_password=PASSWORDS["admin"], user="alice", password=PASSWORDS["alice"])
    with closing(open_home(home)) as hsm, hsm.transaction() as transaction:
        transaction.put(new_user(Role.CRYPTO_USER, "bob", PASSWORDS["bob"]))
    return home


@pytest.fixture
def home(pristine_home: Path, tmp_path: Path) -> Path:
    return shutil.copytree(pristine_home, tmp_path / "home")


@pytest.fixture
def clone_home(pristine_home: Path, tmp_path: Path) -> Path:
    """A clone of the test's home."""
    return shutil.copytree(pristine_home, tmp_path / "clone")


@pytest.fixture
def open_hsm(home: Path) -> Iterator[Callable[[], Hsm]]:
    """Open the test's home as another process would; all are closed at the end."""
    with ExitStack() as stack:
        yield lambda: stack.enter_context(closing(open_home(home)))


@pytest.fixture
def hsm(open_hsm: Callable[[], Hsm]) -> Hsm:
    return open_hsm()


@pytest.fixture
def session(hsm: Hsm) -> Session:
    return log_in(hsm, "alice")


@pytest.fixture
def bob(hsm: Hsm) -> Session:
    return log_in(hsm, "bob")


@pytest.fixture
def admin(hsm: Hsm) -> Session:
    return log_in(hsm, "admin")


@pytest.fixture(scope="session")
def pristine_memory() -> Memory:
    """The storage of an HSM with the users of PASSWORDS and no keys; copy it."""
    storage = Memory()
    hsm = in_memory(storage)
    hsm.initialize(PASSWORDS["admin"], "alice", PASSWORDS["alice"])
    with hsm.transaction() as transaction:
        transaction.put(new_user(Role.CRYPTO_USER, "bob", PASSWORDS["bob"]))
    return storage


@pytest.fixture(scope="session")
def stock(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """The files of :func:`support.cli.stock.make_stock`; copy them before you change them."""
    return make_once(tmp_path_factory, "stock", make_stock)


@pytest.fixture(params=["pyjks", "jdk"])
def reader(request: pytest.FixtureRequest, monkeypatch: pytest.MonkeyPatch) -> None:
    """Read JKS and JCEKS files with pyjks, or with the JDK as if pyjks were not installed."""
    if request.param == "jdk":
        find = importlib.util.find_spec
        monkeypatch.setattr(importlib.util, "find_spec", lambda name, *of: None if name == "jks" else find(name, *of))


@pytest.fixture(scope="module")
def door(pristine_home: Path) -> Iterator[Door]:
    """One daemon on TLS for a module's tests."""
    with listening(pristine_home) as one:
        yield one
