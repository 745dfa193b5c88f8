"""Daemons for the tests."""

import tempfile
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from bridge.jvm import find_jdk
from support.server.daemon import Daemon, running
from support.server.java_shell import SOURCES, Fake, Handler, Shell, scripted, shell
from support.short_lived import compile_java_once


@pytest.fixture(scope="module")
def shared(pristine_home: Path) -> Iterator[Daemon]:
    """One daemon for a module's tests that do not change it."""
    with running(pristine_home) as daemon:
        yield daemon


@pytest.fixture
def daemon(pristine_home: Path) -> Iterator[Daemon]:
    with running(pristine_home) as daemon:
        yield daemon


@pytest.fixture(scope="session")
def classes(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """The compiled Java client of the tests."""
    return compile_java_once(SOURCES, tmp_path_factory)


@pytest.fixture(scope="package")
def client(classes: Path) -> Iterator[Shell]:
    """A JVM with little memory for all tests; each opens an engine of its own in it."""
    with shell([find_jdk() / "bin" / "java"], classes, "-Xmx48m", "-XX:MaxDirectMemorySize=48m") as one:
        yield one


@pytest.fixture
def short() -> Iterator[Path]:
    """A folder whose path is short enough for Unix sockets."""
    with tempfile.TemporaryDirectory(prefix="hb", dir="/tmp") as folder:
        yield Path(folder)


@pytest.fixture
def fake(client: Shell, short: Path) -> Iterator[Fake]:
    """A fake daemon that signs; the client's engine is closed afterwards."""
    daemon = Fake(short / "fake.sock", scripted())
    yield daemon
    daemon.close()
    client.outcome("close")


@pytest.fixture
def connect(client: Shell, fake: Fake) -> Callable[..., None]:
    """Give the fake daemon a handler, and open the client's engine there with options."""

    def open_engine(handler: Handler | None = None, **options: object) -> None:
        fake.handler = handler or fake.handler
        client.open(fake.path, **options)

    return open_engine
