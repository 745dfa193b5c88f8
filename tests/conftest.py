"""Fixtures for many tests: a home with an admin and two crypto users, an open HSM, sessions."""

import dataclasses
import gc
import os
import shutil
from collections.abc import Callable, Generator, Iterator
from pathlib import Path

import pytest
from hypothesis import settings
from jdk_choice import tests_for_other_jdks
from stretching import use_quick_hashes
from transport import Transport, choose, over_socket

from bridge.engine import Hsm, Role, Session, users
from bridge.store import create_home, open_home, sqlite

PASSWORDS = {"admin": b"admin-password", "alice": b"alice-password", "bob": b"bobs-password"}


_SHORT = ("tests/engine/", "tests/provider/test_", "tests/store/")
"""Where most files take a few seconds at most."""


def pytest_addoption(parser: pytest.Parser) -> None:
    """Let the way to the engine be chosen."""
    parser.addoption(
        "--transport",
        type=Transport,
        choices=list(Transport),
        default=Transport.IN_PROCESS,
        help="how Java programs reach the engine",
    )
    parser.addoption("--every-jdk", action="store_true", help="run each test on all JDKs that it is for")


def pytest_configure(config: pytest.Config) -> None:
    """Note the choice where tests find it, and let Hypothesis try less, unless the run is a thorough one."""
    choose(config.getoption("--transport"))
    settings.register_profile("quick", max_examples=30)
    if not config.getoption("--every-jdk"):
        settings.load_profile("quick")


@pytest.hookimpl(wrapper=True)
def pytest_collection() -> Generator[None, object, object]:
    """Search no garbage among thousands of tests, which all stay."""
    gc.disable()
    try:
        return (yield)
    finally:
        gc.freeze()
        gc.enable()


def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    """Leave out what does not go over a socket, what runs on another JDK this time, and soak tests.

    ``-m`` or ``HSMBRIDGE_SOAK=1`` asks for soak tests.
    """
    if over_socket():
        hosted = [item for item in items if item.get_closest_marker("in_process")]
        config.hook.pytest_deselected(items=hosted)
        items[:] = [item for item in items if item not in hosted]
    if not config.getoption("--every-jdk"):
        elsewhere = set(tests_for_other_jdks(items))
        config.hook.pytest_deselected(items=list(elsewhere))
        items[:] = [item for item in items if item not in elsewhere]
    # A long file that begins late would run alone at the end.
    items.sort(key=lambda item: item.nodeid.startswith(_SHORT))
    if config.option.markexpr or os.environ.get("HSMBRIDGE_SOAK") == "1":
        return
    soak = [item for item in items if item.get_closest_marker("soak")]
    config.hook.pytest_deselected(items=soak)
    items[:] = [item for item in items if item not in soak]


@pytest.fixture(scope="session", autouse=True)
def quick_passwords() -> None:
    """Stretch passwords and passphrases little."""
    use_quick_hashes()


@pytest.fixture(scope="session", autouse=True)
def unsynced_databases() -> Iterator[None]:
    """Do not wait for the disk in this process: tests kill processes, never the machine."""
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(sqlite, "_PRAGMAS", (*sqlite._PRAGMAS, "PRAGMA synchronous = OFF"))
        yield


@pytest.fixture(scope="session")
def pristine_home(tmp_path_factory: pytest.TempPathFactory, quick_passwords: None) -> Path:
    """A home that nobody has open, with the users of PASSWORDS and no keys; copy it, never open it."""
    home = tmp_path_factory.mktemp("pristine") / "home"
    create_home(home, admin_password=PASSWORDS["admin"], user="alice", password=PASSWORDS["alice"])
    hsm = open_home(home)
    with hsm.changing() as transaction:
        transaction.put(users.new_user(Role.CRYPTO_USER, "bob", PASSWORDS["bob"]))
    hsm.close()
    return home


@pytest.fixture
def home(pristine_home: Path, tmp_path: Path) -> Path:
    """A home of its own for one test."""
    copy = tmp_path / "home"
    shutil.copytree(pristine_home, copy)
    return copy


@pytest.fixture
def clone_home(pristine_home: Path, tmp_path: Path) -> Path:
    """A second copy of the home that the test's is a copy of: each is a clone of the other."""
    copy = tmp_path / "clone"
    shutil.copytree(pristine_home, copy)
    return copy


@pytest.fixture
def open_hsm(home: Path) -> Iterator[Callable[[], Hsm]]:
    """Open the test's home as one more process would; all are closed at the end."""
    opened: list[Hsm] = []

    def opener() -> Hsm:
        opened.append(open_home(home))
        return opened[-1]

    yield opener
    for hsm in opened:
        hsm.close()


@pytest.fixture
def hsm(open_hsm: Callable[[], Hsm]) -> Hsm:
    """The HSM of the test's home."""
    return open_hsm()


def set_old_password(hsm: Hsm, password: bytes) -> None:
    """Give alice a password that somebody may have, though the rules of today let nobody set it."""
    with hsm.changing() as transaction:
        alice = hsm.user(Role.CRYPTO_USER, "alice")
        transaction.put(dataclasses.replace(alice, password=users.hash_password(password)))


def log_in(hsm: Hsm, name: str) -> Session:
    """Open a session and log one of the users of PASSWORDS in."""
    session = hsm.open_session()
    session.login(Role.ADMIN if name == "admin" else Role.CRYPTO_USER, name, PASSWORDS[name])
    return session


@pytest.fixture
def session(hsm: Hsm) -> Session:
    """A session of crypto user alice."""
    return log_in(hsm, "alice")


@pytest.fixture
def bob(hsm: Hsm) -> Session:
    """A session of crypto user bob."""
    return log_in(hsm, "bob")


@pytest.fixture
def admin(hsm: Hsm) -> Session:
    """A session of the admin."""
    return log_in(hsm, "admin")
