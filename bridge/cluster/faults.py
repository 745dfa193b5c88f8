"""Apply ordered faults to operations."""

from __future__ import annotations

import random
import threading
from collections.abc import Callable
from pathlib import Path
from typing import Any

from bridge.cluster.operation_counts import count_operation
from bridge.cluster.rates import real_rate
from bridge.engine import Hsm, HsmError, ReturnCode
from bridge.engine.errors import NO_FINDING
from bridge.engine.state.membership import ALL, Faults

_ENDING_A_SESSION = {"logout", "close", "record_end"}
_DONE_BY_THE_CLIENT = {"check_use", "check_generation", "check_import", "make_iv", "attributes", "info", "revision"}


def with_faults(
    hsm: Hsm, home: Path, name: str, operation: Callable[..., Any], closing: threading.Event
) -> Callable[..., Any]:
    """Add the faults that were ordered for an HSM to an operation; without any, return the operation itself.

    Args:
        closing: ends a delay early.
    """
    faults = hsm.membership.faults
    kind, _, _ = name.partition("_")
    fails = faults.fail in (ALL, kind)
    if not (faults.slow or faults.limit or faults.real_limit or fails) or not can_have_faults(name):
        return operation

    def call(*arguments: Any, **keywords: Any) -> Any:
        closing.wait(min(faults.slow / 1000, threading.TIMEOUT_MAX))

        rate = faults.limit
        if faults.real_limit:
            rate = real_rate(hsm, name, *arguments, **keywords)

        if rate or fails:
            now = hsm.now_us() / 1_000_000
            before = count_operation(_count_file(hsm, home), now, rate, order=faults.order, is_failing=fails)
            if before is None:
                raise HsmError(
                    ReturnCode.DEVICE_BUSY, "There are more operations than `hsmbridge fault --limit` lets through."
                )
            if fails and _should_fail(faults, before):
                message = f"The operation {name} failed: `hsmbridge fault` ordered it."
                raise HsmError(ReturnCode[faults.code], message, finding=NO_FINDING)

        return operation(*arguments, **keywords)

    return call


def can_have_faults(name: str) -> bool:
    """Return False for the end of a session, and for operations that AWS's client does without the HSM."""
    return name not in _ENDING_A_SESSION and name not in _DONE_BY_THE_CLIENT


def _count_file(hsm: Hsm, home: Path) -> Path:
    return home / f"faults-{hsm.membership.number}"


def _should_fail(faults: Faults, before: int) -> bool:
    if faults.times and before >= faults.times:
        return False
    dice = random.Random(f"{faults.seed} {before}")  # noqa: S311 - not a secret
    return dice.random() * 100 < faults.percent
