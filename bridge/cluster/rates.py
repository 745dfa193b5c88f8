"""Limit operations to the rates of the real HSM."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path
from typing import Any

from bridge.cluster.operation_counts import count_operation
from bridge.engine import Hsm, HsmError, KeyType, Session
from bridge.engine.mechanisms import mechanism
from bridge.engine.model.profiles import HsmType
from bridge.engine.state.membership import HANDLES_PER_HSM
from bridge.engine.state.session import SessionState

RATES = {
    HsmType.HSM1_MEDIUM: {KeyType.RSA: 1000, KeyType.EC: 250},
    HsmType.HSM2M_MEDIUM: {KeyType.RSA: 1000, KeyType.EC: 1500, KeyType.ML_DSA: 40},
}
"""Signatures per second and HSM for RSA-2048, P-256 and ML-DSA-44, in a cluster of two (user guide, "performance").

AWS publishes no other size or operation, so these stand for all uses of such private keys.
"""

_WITH_PRIVATE_KEYS = frozenset({"sign", "decrypt"})


def with_real_rate(
    hsm: Hsm, home: Path, name: str, operation: Callable[..., Any], session: Session, state: SessionState
) -> Callable[..., Any]:
    """Limit the private-key operations of a logged-in session to the real HSM's rate.

    Those of a session key load the one HSM that has it (user guide, "bp-hsm-key-management").
    """
    if name not in _WITH_PRIVATE_KEYS:
        return operation

    def call(*arguments: Any, **keywords: Any) -> Any:
        rate = 0
        if session.logged_in:
            rate = real_rate(hsm, name, *arguments, **keywords)

        handle = arguments[0] if arguments else keywords.get("handle", 0)
        if state.get(handle) is None:
            number = hsm.membership.number
        else:
            number = handle // HANDLES_PER_HSM

        if rate and not try_add_load(home / f"rate-{number}", hsm.now_us() / 1_000_000, rate):
            session.record_finding("rate")
        return operation(*arguments, **keywords)

    return call


def try_add_load(path: Path, now: float, rate: int) -> bool:
    """Count an operation if it fits a rate per second, and return whether it did; processes share the file."""
    try:
        return count_operation(path, now, rate) is not None
    except HsmError:
        return True  # a read-only home has no limit


def real_rate(hsm: Hsm, name: str, /, *arguments: Any, **keywords: Any) -> int:
    """Return the real HSM's operations per second; 0 if unknown."""
    if name not in _WITH_PRIVATE_KEYS:
        return 0

    if len(arguments) > 1:
        number = arguments[1]
    else:
        number = keywords.get("number", 0)

    rates = RATES[hsm.profile.hsm_type]
    for key_type in mechanism(number).key_types:
        if key_type in rates:
            return rates[key_type]
    return 0
