"""Restart the programs of a test's cluster, while their processes go on running."""

from __future__ import annotations

import sys
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import replace
from typing import Any

from bridge.cluster import Cluster


@contextmanager
def restarted(cluster: Cluster) -> Iterator[None]:
    """Destroy the session keys of all processes. In the block, programs may connect and log in once more."""
    java = _java_fixture()
    _announce(cluster, is_restart=True)
    if java is not None:
        java.beginRestart()

    try:
        yield
    finally:
        if java is not None:
            java.endRestart()
        _announce(cluster, is_restart=False)


def _announce(cluster: Cluster, *, is_restart: bool) -> None:
    with cluster.exclusive_access():
        # Removed HSMs too: those that replace them begin without a stack, and its revision must only grow.
        hsms = cluster.all()
        last = max((hsm.checkpoints for hsm in hsms), key=lambda stack: stack.revision)
        revision = last.revision + 1
        stack = replace(last, revision=revision, restart=revision if is_restart else last.restart)

        for hsm in hsms:
            with hsm.transaction(local=True) as transaction:
                transaction.put(stack)


def _java_fixture() -> Any:
    """Return the class ``PytestFixture``; None unless this process has a JVM with the provider's jar."""
    jpype = sys.modules.get("jpype")
    if jpype is None or not jpype.isJVMStarted():
        return None

    try:
        return jpype.JClass("io.hsmbridge.fixture.PytestFixture")
    except TypeError:  # JPype's error for a class that it cannot find
        return None
