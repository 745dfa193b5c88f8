"""Call the HSMs of a cluster when some may fail: try the next one, go on with the rest, or retry."""

from __future__ import annotations

import logging
from collections.abc import Callable, Iterable, Sequence
from typing import Any

from bridge.engine import HsmError, ReturnCode
from bridge.system import real_time

_log = logging.getLogger(__name__)


_KEY_ERRORS = {ReturnCode.KEY_FUNCTION_NOT_PERMITTED, ReturnCode.OBJECT_HANDLE_INVALID}
_NOT_FOUND = {ReturnCode.ARGUMENTS_BAD, ReturnCode.OBJECT_HANDLE_INVALID, ReturnCode.USER_NOT_LOGGED_IN}
"""Errors that may only mean that this HSM lacks the user or the key."""

TRY_NEXT = {
    ReturnCode.DEVICE_BUSY,
    ReturnCode.DEVICE_ERROR,
    ReturnCode.DEVICE_MEMORY,
    ReturnCode.DEVICE_REMOVED,
    ReturnCode.SESSION_CLOSED,
    ReturnCode.TOKEN_NOT_PRESENT,
    ReturnCode.OBJECT_HANDLE_INVALID,
    ReturnCode.USER_NOT_LOGGED_IN,
}
"""Errors after which nothing is done and another HSM may succeed: this one is out of order, or lacks key or user."""

_HSM_FAILURES = (TRY_NEXT - _NOT_FOUND) | {ReturnCode.FUNCTION_FAILED, ReturnCode.TOKEN_WRITE_PROTECTED}
"""Errors that are not the fault of the request."""

_RETRY_PAUSES = (0.05, 0.1, 0.2)  # seconds; as many retries as AWS's client (user guide, "java-lib-configs-retry")


def call_all[H, T](call: Callable[[H], T], hsms: Iterable[H]) -> list[T]:
    """Return the results of the HSMs that succeed.

    Raises:
        HsmError: the most useful one of their errors, only if all fail.
    """
    results = []
    errors = list[HsmError]()
    for hsm in hsms:
        try:
            results.append(call(hsm))
        except HsmError as error:
            errors.append(error)
    if not results:
        raise _most_useful_error(errors)

    for failure in errors:
        if failure.code in _HSM_FAILURES:
            # It may still have an old password, for example.
            _log.warning("An HSM of the cluster did not do what the others did. %s", failure.message)
    return results


def with_failover(
    calls: Sequence[Callable[..., Any]], choose: Callable[[], int], on_key_error: Callable[[], None] = lambda: None
) -> Callable[..., Any]:
    """Return a function that calls one HSM, and the next ones in turn if that one cannot do the work.

    Args:
        calls: a function for each HSM.
        choose: returns the index of the first one to try.
        on_key_error: runs when an HSM lacks a key or forbids its use, before the next one is tried.
    """
    hsms = len(calls)

    def call(*arguments: Any, **keywords: Any) -> Any:
        first = choose()
        errors = list[HsmError]()
        for step in range(hsms):
            try:
                return calls[(first + step) % hsms](*arguments, **keywords)
            except HsmError as error:
                if error.code in _KEY_ERRORS:
                    on_key_error()
                if error.code not in TRY_NEXT:
                    raise
                errors.append(error)
        raise _most_useful_error(errors)

    return call


def _most_useful_error(errors: Iterable[HsmError]) -> HsmError:
    """Prefer the error of an HSM that is reachable and has the key and the user."""
    return min(errors, key=lambda error: (error.code is ReturnCode.DEVICE_REMOVED, error.code in _NOT_FOUND))


def with_retries(operation: Callable[..., Any]) -> Callable[..., Any]:
    """Retry an operation while the HSMs are busy."""

    def call(*arguments: Any, **keywords: Any) -> Any:
        for pause in _RETRY_PAUSES:
            try:
                return operation(*arguments, **keywords)
            except HsmError as error:
                if error.code is not ReturnCode.DEVICE_BUSY:
                    raise
            real_time.sleep(pause)
        return operation(*arguments, **keywords)

    return call
