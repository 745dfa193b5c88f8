"""Keep what a test has patched away from hsmbridge, which runs in the same process.

The pytest plugin imports this before any test. The clock needs nothing here; see :mod:`bridge.system.real_time`.
"""

from __future__ import annotations

import builtins
import datetime
import functools
import logging
import os
import random
import secrets
import socket
import subprocess
import sys
import threading
from collections.abc import Callable, Generator, Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path
from typing import Any

# What tests often replace, and hsmbridge needs. Some patches would even outlast their test: in the keys that later
# tests share, or in a module that is imported meanwhile, as ssl derives a class from that of socket.
_WATCHED = (
    (builtins, "open"),
    (datetime, "date"),
    (datetime, "datetime"),
    (logging, "getLogger"),
    (os, "urandom"),
    (os.path, "exists"),
    (Path, "exists"),
    (Path, "open"),
    (Path, "read_bytes"),
    (Path, "read_text"),
    (random, "_urandom"),
    (secrets, "choice"),
    (secrets, "randbits"),
    (secrets, "token_bytes"),
    (secrets, "token_hex"),
    (socket, "socket"),
    (subprocess, "Popen"),
)
_OWNERS, _NAMES = zip(*_WATCHED, strict=True)


def _present_values() -> list[object]:
    return list(map(getattr, _OWNERS, _NAMES, strict=True))


_ORIGINALS = _present_values()


def _active_pyfakefs() -> Any:
    """Return the ``Patcher`` of pyfakefs while it has replaced the file system; otherwise None."""
    module = sys.modules.get("pyfakefs.fake_filesystem_unittest")
    patcher = module and getattr(module.Patcher, "PATCHER", None)
    return patcher if getattr(patcher, "is_patching", False) else None


def require_real_files(work: str) -> None:
    """Refuse some work while pyfakefs has replaced the file system, in which the HSM would lose its findings.

    Raises:
        HsmError: ``ACTION_PROHIBITED``.
    """
    if _active_pyfakefs() is None:
        return

    from bridge.engine.errors import HsmError, ReturnCode

    raise HsmError(
        ReturnCode.ACTION_PROHIBITED,
        f"pyfakefs hides the HSM's files from {work}. Call fs.pause() before that, and fs.resume() afterwards.",
    )


@contextmanager
def unpatched() -> Iterator[None]:
    """Lift the patches for a block, and pause pyfakefs.

    That holds for the whole process, so only the thread of the test may do it.

    Raises:
        HsmError: in another thread, as :func:`require_real_files`.
    """
    if threading.get_ident() != threading.main_thread().ident:
        require_real_files("other threads than the test's")
        yield
        return

    with ExitStack() as patches:
        if pyfakefs := _active_pyfakefs():
            pyfakefs.pause()
            patches.callback(pyfakefs.resume)

        for owner, name, present, original in zip(_OWNERS, _NAMES, _present_values(), _ORIGINALS, strict=True):
            if present is not original:
                setattr(owner, name, original)
                patches.callback(setattr, owner, name, present)
        yield


def unpatched_call[**P, T](function: Callable[P, T]) -> Callable[P, T]:
    """Run each call of a function in :func:`unpatched`. Without a patch, this takes about a microsecond."""

    @functools.wraps(function)
    def call(*arguments: P.args, **keywords: P.kwargs) -> T:
        __tracebackhide__ = True  # --showlocals would print passwords
        if _present_values() == _ORIGINALS and _active_pyfakefs() is None:
            return function(*arguments, **keywords)
        with unpatched():
            return function(*arguments, **keywords)

    return call


def unpatched_fixture[**P, T](
    function: Callable[P, Iterator[T]],
) -> Callable[P, Generator[T]]:
    """Run the set-up and the teardown of a fixture in :func:`unpatched`, and leave the test its patches."""

    @functools.wraps(function)
    def fixture(*arguments: P.args, **keywords: P.kwargs) -> Generator[T]:
        __tracebackhide__ = True
        steps = function(*arguments, **keywords)
        with unpatched():
            value = next(steps)
        yield value
        with unpatched():
            next(steps, None)

    return fixture
