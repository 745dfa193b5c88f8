"""The part of the pytest plugin that lets pytest and a JVM share a process: signals, and the class path.

Compiled Java code causes SIGSEGV on purpose, so the JVM must keep its handler. pytest enables ``faulthandler`` in
``pytest_configure``, and disables it in ``pytest_unconfigure`` (_pytest/faulthandler.py). The first replaces the
handler of an earlier JVM, and the second removes that of a later one.
"""

from __future__ import annotations

import faulthandler
import signal
import sys
from collections.abc import Generator, Iterator
from contextlib import contextmanager
from typing import Any

import pytest

from bridge.testing.plugin.settings import class_path

_JVM_CAME_FIRST = pytest.StashKey[bool]()
_SIGACTION_BYTES = 512  # more than any system's `struct sigaction` has


def _is_jvm_running() -> bool:
    return "jpype" in sys.modules and bool(sys.modules["jpype"].isJVMStarted())


def make_way_for_jvm() -> None:
    """Disable ``faulthandler``, unless that would remove a JVM's handler. On Windows, the two are independent."""
    if sys.platform == "win32" or not _is_jvm_running():
        faulthandler.disable()


def pytest_configure(config: pytest.Config) -> None:
    """Note a JVM of conftest.py. pluggy calls this after the hooks of that file, and before pytest's own."""
    config.stash[_JVM_CAME_FIRST] = _is_jvm_running() and not faulthandler.is_enabled()


@pytest.hookimpl(trylast=True, specname="pytest_configure")
def pytest_configure_last(config: pytest.Config) -> None:
    """Give that JVM its handler back. Any JVM gets the class path at once, because modules may import classes."""
    if config.stash[_JVM_CAME_FIRST]:
        faulthandler.disable()

    if entries := class_path(config):
        import jpype

        from bridge.jvm import jar_path
        from bridge.jvm.class_path import extend_class_path

        jpype.onJVMStart(lambda: extend_class_path([str(jar_path()), *entries]))


@pytest.hookimpl(hookwrapper=True)
def pytest_unconfigure() -> Generator[None, Any]:
    """Keep the JVM's handlers, because its threads and shutdown hooks run after pytest."""
    with _kept_jvm_handlers():
        yield


@contextmanager
def _kept_jvm_handlers() -> Iterator[None]:
    if sys.platform == "win32" or not _is_jvm_running():
        yield
        return

    import ctypes

    # The module `signal` cannot restore a handler that Python has not installed.
    sigaction = ctypes.CDLL(None).sigaction
    numbers = (signal.SIGSEGV, signal.SIGBUS, signal.SIGFPE, signal.SIGILL)
    actions = {number: ctypes.create_string_buffer(_SIGACTION_BYTES) for number in numbers}
    for number, action in actions.items():
        sigaction(number, None, action)

    yield
    if _is_jvm_running():
        for number, action in actions.items():
            sigaction(number, action, None)


def pytest_runtest_makereport(item: pytest.Item, call: pytest.CallInfo[None]) -> None:
    """End the run after SIGTERM. Beside a JVM, it raises SystemExit, for which pytest would only fail one test."""
    code = 128 + signal.SIGTERM
    error = call.excinfo.value if call.excinfo else None
    if isinstance(error, SystemExit) and error.code == code and signal.getsignal(signal.SIGTERM) == signal.SIG_IGN:
        item.session.shouldstop = "SIGTERM"
