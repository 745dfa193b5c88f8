"""Make operations of an HSM fail or wait, as ordered."""

from __future__ import annotations

import random
import struct
import time
from collections.abc import Callable, Mapping
from pathlib import Path
from types import MappingProxyType
from typing import Any, NamedTuple

from bridge.cluster.interprocess_lock import InterProcessLock
from bridge.engine import Hsm, HsmError, KeyType, ReturnCode, Session
from bridge.engine.mechanisms import mechanism
from bridge.engine.membership import ALL, Faults
from bridge.engine.operation_marks import marks_of
from bridge.engine.settings import HsmType
from bridge.store.errors import translate_errors
from bridge.store.files import OWNER_ONLY

RATES: Mapping[HsmType, Mapping[KeyType, int]] = MappingProxyType(
    {
        HsmType.HSM1_MEDIUM: MappingProxyType({KeyType.RSA: 1000, KeyType.EC: 250}),
        HsmType.HSM2M_MEDIUM: MappingProxyType({KeyType.RSA: 1000, KeyType.EC: 1500}),
    }
)
"""Operations a second with private keys of 2,048 bits and on P-256 (user guide, "performance"); the same is taken for
other RSA and EC keys, of which nothing is published."""

_WITH_PRIVATE_KEYS = frozenset({"sign", "decrypt"})
_WITH_KEYS = frozenset({"sign", "verify", "encrypt", "decrypt", "random"})
_ALWAYS_WORK = frozenset({"logout", "close", "ended", "check_use", "make_iv"})
_PAUSES = (0.05, 0.1, 0.2)
"""In seconds; the number is that of AWS's client (user guide, "java-lib-configs-retry")."""


def with_faults(hsm: Hsm, home: Path, name: str, operation: Callable[..., Any]) -> Callable[..., Any]:
    """Add the faults that were ordered for an HSM to an operation; without any, return the operation itself."""
    faults = hsm.membership.faults
    fails = faults.fail in (ALL, name.partition("_")[0])
    if not (faults.slow or faults.limit or faults.real_limit or fails) or not _has_faults(name):
        return operation

    def carry_out(*arguments: Any, **named: Any) -> Any:
        time.sleep(faults.slow / 1000)
        rate = _rate(hsm, name, *arguments, **named) if faults.real_limit else faults.limit
        if rate or fails:
            # All processes count together what the HSM does while it has faults.
            counts = home / f"faults-{hsm.membership.number}"
            before = _count(counts, faults.order, hsm.now_us() / 1_000_000, rate, int(fails))
            if before is None:
                raise HsmError(
                    ReturnCode.DEVICE_BUSY, "There are more operations than `hsmbridge fault --limit` lets through."
                )
            if fails and _fails(faults, before):
                raise HsmError(ReturnCode[faults.code], f"The operation {name} failed: `hsmbridge fault` ordered it.")
        return operation(*arguments, **named)

    return carry_out


def with_real_rate(
    hsm: Hsm, home: Path, name: str, operation: Callable[..., Any], session: Session
) -> Callable[..., Any]:
    """Return an operation that is refused to a session's user if it comes more often than the real HSM can do it."""

    def carry_out(*arguments: Any, **named: Any) -> Any:
        rate = _rate(hsm, name, *arguments, **named) if session.logged_in else 0
        if rate and not try_add_load(home / f"rate-{hsm.membership.number}", hsm.now_us() / 1_000_000, rate):
            session.use_addition("rate")
        return operation(*arguments, **named)

    return carry_out if name in _WITH_PRIVATE_KEYS else operation


def try_add_load(path: Path, now: float, rate: int) -> bool:
    """Tell whether there is room for one more operation at so many a second; all processes count in one file."""
    try:
        return _count(path, 0, now, rate, 0) is not None
    except HsmError:
        return True  # where nothing can be written, nothing is counted


def with_retries(operation: Callable[..., Any]) -> Callable[..., Any]:
    """Return an operation that is repeated if HSMs are busy, up to three times, with pauses that double."""

    def carry_out(*arguments: Any, **named: Any) -> Any:
        for pause in _PAUSES:
            try:
                return operation(*arguments, **named)
            except HsmError as error:
                if error.code is not ReturnCode.DEVICE_BUSY:
                    raise
            time.sleep(pause)
        return operation(*arguments, **named)

    return carry_out


def _has_faults(name: str) -> bool:
    """Tell whether an operation can have faults; not so the end of a session, and what clients know by themselves."""
    return name not in _ALWAYS_WORK and (name in _WITH_KEYS or not marks_of(getattr(Session, name)).quick)


def _rate(hsm: Hsm, name: str, /, *arguments: Any, **named: Any) -> int:
    """Return how many such operations the real HSM does in a second; 0 if nobody knows."""
    if name not in _WITH_PRIVATE_KEYS:
        return 0
    number = arguments[1] if len(arguments) > 1 else named.get("number", 0)
    rates = RATES[hsm.profile.hsm_type]
    return next((rates[kind] for kind in mechanism(number).key_types if kind in rates), 0)


class _Counts(NamedTuple):
    """The counts of all processes since the order of a number.

    ``operations`` counts those of the kind that fails. At ``time``, in seconds since 1970, the HSM needed ``load``
    seconds for what it had to do.
    """

    order: int
    operations: int = 0
    load: float = 0.0
    time: float = 0.0


_COUNTS = struct.Struct("<QQdd")
_MOST_LOAD = 1 + 1e-9
"""An HSM takes on the work of one second; sums of fractions are not exact."""


def _count(path: Path, order: int, now: float, rate: int, failing: int) -> int | None:
    """Count an operation; return how many of the kind that fails came before it, or None if there is no room for it.

    The file has the counts. ``now`` is in seconds since 1970. ``rate`` operations a second are not too many; 0 for any
    number. ``failing`` is 1 if the operation is of the kind that fails, else 0.
    """
    with translate_errors(path.parent):
        path.touch(OWNER_ONLY)
        # Emptying the file first would make some file systems wait for the disk.
        with InterProcessLock(path), path.open("r+b", buffering=0) as file:
            content = file.read()
            counts = _Counts(*_COUNTS.unpack(content)) if len(content) == _COUNTS.size else _Counts(0)
            if counts.order != order:
                counts = _Counts(order)
            load = max(0.0, counts.load - max(0.0, now - counts.time)) + (1 / rate if rate else 0)
            if load > _MOST_LOAD:
                return None
            file.seek(0)
            file.write(_COUNTS.pack(order, counts.operations + failing, load, now))
    return counts.operations


def operations_since_order(hsm: Hsm, home: Path) -> int:
    """Return how many operations of the kind that is ordered to fail an HSM has had."""
    try:
        counts = _Counts(*_COUNTS.unpack((home / f"faults-{hsm.membership.number}").read_bytes()))
    except (FileNotFoundError, struct.error):
        return 0
    return counts.operations if counts.order == hsm.membership.faults.order else 0


def _fails(faults: Faults, before: int) -> bool:
    """Tell whether an operation fails before which there were so many."""
    if faults.times and before >= faults.times:
        return False
    return random.Random(f"{faults.seed} {before}").random() * 100 < faults.percent  # noqa: S311 - it keeps no secret
