"""What counts as the answer of a cluster if some of its HSMs refuse."""

from __future__ import annotations

import logging
from collections.abc import Callable, Iterable, Sequence
from typing import Any, TypeVar

from bridge.engine import HsmError, ReturnCode

_log = logging.getLogger(__name__)

_Asked = TypeVar("_Asked")
_Answer = TypeVar("_Answer")

TRY_NEXT = frozenset(
    {
        ReturnCode.DEVICE_BUSY,
        ReturnCode.DEVICE_ERROR,
        ReturnCode.DEVICE_MEMORY,
        ReturnCode.DEVICE_REMOVED,
        ReturnCode.OBJECT_HANDLE_INVALID,
        ReturnCode.SESSION_CLOSED,
        ReturnCode.TOKEN_NOT_PRESENT,
        ReturnCode.USER_NOT_LOGGED_IN,
    }
)
"""Refusals of an HSM that has done nothing, where another may not refuse: it has too much to do, is full, damaged or
cannot be reached, or does not know the key or the user."""

_UNKNOWN = frozenset({ReturnCode.ARGUMENTS_BAD, ReturnCode.OBJECT_HANDLE_INVALID, ReturnCode.USER_NOT_LOGGED_IN})
"""Refusals of an HSM that may only miss the user or the key."""

_OF_KEYS = frozenset({ReturnCode.KEY_FUNCTION_NOT_PERMITTED, ReturnCode.OBJECT_HANDLE_INVALID})

_FAILURES = TRY_NEXT - _UNKNOWN | {ReturnCode.FUNCTION_FAILED, ReturnCode.TOKEN_WRITE_PROTECTED}
"""Refusals that are not about what was asked."""


def answers(ask: Callable[[_Asked], _Answer], hsms: Iterable[_Asked]) -> list[_Answer]:
    """Return what HSMs answer; raise a refusal only if all refuse."""
    found, refusals = [], list[HsmError]()
    for hsm in hsms:
        try:
            found.append(ask(hsm))
        except HsmError as error:
            refusals.append(error)
    if not found:
        raise telling(refusals)
    for refusal in refusals:
        if refusal.code in _FAILURES:
            # It may go on with an old password, for example.
            _log.warning("An HSM of the cluster did not do what the others did. %s", refusal.message)
    return found


def telling(refusals: Iterable[HsmError]) -> HsmError:
    """Return the refusal that tells most: that of an HSM that was reached and knows key and user, if there is one."""
    return min(refusals, key=lambda error: (error.code is ReturnCode.DEVICE_REMOVED, error.code in _UNKNOWN))


def anywhere(
    calls: Sequence[Callable[..., Any]], choose: Callable[[], int], on_key_refused: Callable[[], None] = lambda: None
) -> Callable[..., Any]:
    """Return what carries out an operation at one HSM, and at the next if that cannot.

    ``calls`` has a function for each HSM. ``choose`` returns the number of one; after the last comes the first again.
    ``on_key_refused`` is called when an HSM misses a key or forbids its use, before the next one is asked.
    """
    hsms = len(calls)

    def carry_out(*arguments: Any, **named: Any) -> Any:
        first, refusals = choose(), list[HsmError]()
        for step in range(hsms):
            try:
                return calls[(first + step) % hsms](*arguments, **named)
            except HsmError as error:
                if error.code in _OF_KEYS:
                    on_key_refused()
                if error.code not in TRY_NEXT:
                    raise
                refusals.append(error)
        raise telling(refusals)

    return carry_out
