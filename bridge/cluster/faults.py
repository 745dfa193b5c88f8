"""Apply ordered faults and the real HSM's rate limits to operations."""

from __future__ import annotations

import random
import struct
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any, NamedTuple

from bridge.cluster.interprocess_lock import InterProcessLock
from bridge.engine import Hsm, HsmError, KeyType, ReturnCode, Session
from bridge.engine.mechanisms import mechanism
from bridge.engine.model.profiles import HsmType
from bridge.engine.operations.marks import marks_of
from bridge.engine.state.membership import ALL, HANDLES_PER_HSM, Faults
from bridge.engine.state.session import SessionState
from bridge.store.disk.errors import translate_errors
from bridge.store.disk.private_files import OWNER_ONLY

RATES = {
    HsmType.HSM1_MEDIUM: {KeyType.RSA: 1000, KeyType.EC: 250},
    HsmType.HSM2M_MEDIUM: {KeyType.RSA: 1000, KeyType.EC: 1500, KeyType.ML_DSA: 40},
}
"""Signatures per second and HSM for RSA-2048, P-256 and ML-DSA-44, in a cluster of two (user guide, "performance").

AWS publishes no other size or operation, so these stand for all uses of such private keys.
"""

COUNT_FILES = ("faults-", "rate-")
"""The names of the files in a home that count an HSM's operations, without the HSM's number at their end."""

_WITH_PRIVATE_KEYS = frozenset({"sign", "decrypt"})
_WITH_KEYS = frozenset({"sign", "verify", "encrypt", "decrypt", "random"})
_ALWAYS_WORK = frozenset({"logout", "close", "record_end", "check_use", "make_iv"})


def with_faults(hsm: Hsm, home: Path, name: str, operation: Callable[..., Any]) -> Callable[..., Any]:
    """Add the faults that were ordered for an HSM to an operation; without any, return the operation itself."""
    faults = hsm.membership.faults
    fails = faults.fail in (ALL, name.partition("_")[0])
    if not (faults.slow or faults.limit or faults.real_limit or fails) or not _can_have_faults(name):
        return operation

    def call(*arguments: Any, **keywords: Any) -> Any:
        time.sleep(faults.slow / 1000)
        rate = _real_rate(hsm, name, *arguments, **keywords) if faults.real_limit else faults.limit
        if rate or fails:
            # All processes share the counts.
            counts = home / f"faults-{hsm.membership.number}"
            before = _count(counts, faults.order, hsm.now_us() / 1_000_000, rate, int(fails))
            if before is None:
                raise HsmError(
                    ReturnCode.DEVICE_BUSY, "There are more operations than `hsmbridge fault --limit` lets through."
                )
            if fails and _should_fail(faults, before):
                raise HsmError(ReturnCode[faults.code], f"The operation {name} failed: `hsmbridge fault` ordered it.")
        return operation(*arguments, **keywords)

    return call


def with_real_rate(
    hsm: Hsm, home: Path, name: str, operation: Callable[..., Any], session: Session, state: SessionState
) -> Callable[..., Any]:
    """Limit the private-key operations of a logged-in session to the real HSM's rate.

    Those of a session key load the one HSM that has it (user guide, "bp-hsm-key-management").
    """

    def call(*arguments: Any, **keywords: Any) -> Any:
        rate = _real_rate(hsm, name, *arguments, **keywords) if session.logged_in else 0
        handle = arguments[0] if arguments else keywords.get("handle", 0)
        number = hsm.membership.number if state.get(handle) is None else handle // HANDLES_PER_HSM
        if rate and not try_add_load(home / f"rate-{number}", hsm.now_us() / 1_000_000, rate):
            session.use_addition("rate")
        return operation(*arguments, **keywords)

    if name in _WITH_PRIVATE_KEYS:
        return call
    return operation


def try_add_load(path: Path, now: float, rate: int) -> bool:
    """Count an operation if it fits a rate per second, and return whether it did; processes share the file."""
    try:
        return _count(path, 0, now, rate, 0) is not None
    except HsmError:
        return True  # a read-only home has no limit


def _can_have_faults(name: str) -> bool:
    """Return False for the end of a session, and for operations that AWS's client does without the HSM."""
    return name not in _ALWAYS_WORK and (name in _WITH_KEYS or not marks_of(getattr(Session, name)).quick)


def _real_rate(hsm: Hsm, name: str, /, *arguments: Any, **keywords: Any) -> int:
    """Return the real HSM's operations per second; 0 if unknown."""
    if name not in _WITH_PRIVATE_KEYS:
        return 0
    number = arguments[1] if len(arguments) > 1 else keywords.get("number", 0)
    rates = RATES[hsm.profile.hsm_type]
    return next((rates[kind] for kind in mechanism(number).key_types if kind in rates), 0)


class _Counts(NamedTuple):
    """The counts since an order: operations of the failing kind, and the seconds of ``load`` left at ``time``."""

    order: int
    operations: int = 0
    load: float = 0.0
    time: float = 0.0


_COUNTS = struct.Struct("<QQdd")
_MAX_LOAD = 1 + 1e-9  # an HSM queues one second of work; the rest allows for rounding


def _count(path: Path, order: int, now: float, rate: int, failing: int) -> int | None:
    """Count an operation; return the number of earlier ones of the failing kind, or None if it exceeds the rate.

    ``rate`` is per second, or 0 for no limit. ``failing`` is 1 for an operation of the failing kind, else 0.
    """
    with translate_errors(path.parent):
        path.touch(OWNER_ONLY)
        # Truncating the file would make some file systems wait for the disk.
        with InterProcessLock(path), path.open("r+b", buffering=0) as file:
            content = file.read()
            counts = _Counts(*_COUNTS.unpack(content)) if len(content) == _COUNTS.size else _Counts(0)
            if counts.order != order:
                counts = _Counts(order)
            load = max(0.0, counts.load - max(0.0, now - counts.time)) + (1 / rate if rate else 0)
            if load > _MAX_LOAD:
                return None
            file.seek(0)
            file.write(_COUNTS.pack(order, counts.operations + failing, load, now))
    return counts.operations


def operations_since_order(hsm: Hsm, home: Path) -> int:
    """Return the number of operations of the failing kind that an HSM has received."""
    try:
        counts = _Counts(*_COUNTS.unpack((home / f"faults-{hsm.membership.number}").read_bytes()))
    except (FileNotFoundError, struct.error):
        return 0
    if counts.order != hsm.membership.faults.order:
        return 0
    return counts.operations


def _should_fail(faults: Faults, before: int) -> bool:
    if faults.times and before >= faults.times:
        return False
    return random.Random(f"{faults.seed} {before}").random() * 100 < faults.percent  # noqa: S311 - not a secret
