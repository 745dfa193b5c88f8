"""Check the password of a login, count failures, and lock an account after too many."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace
from typing import NamedTuple

from bridge.engine.errors import HsmError, ReturnCode
from bridge.engine.limits import MAX_FAILED_LOGINS
from bridge.engine.model.passwords import is_utf_8, password_is_right
from bridge.engine.model.users import Role, User, same_login
from bridge.engine.operations.context import Context
from bridge.engine.state.hsm import State


class _Attempt(NamedTuple):
    """A counted login attempt: the user as before it, or None, and whether the credentials are still right."""

    user: User | None
    is_right: bool


def authenticate(
    context: Context, role: Role, name: str, password: bytes, second_factor: Callable[[User], bool]
) -> User:
    """Check a password and any second factor, and count failures.

    The count rises after the check, or else many concurrent right logins would lock the account. Concurrent guesses
    gain nothing, because each is counted on disk before it is answered.

    Args:
        second_factor: returns whether the caller has proved the second factor of a user who has one.

    Raises:
        HsmError: ``PIN_LOCKED`` if the account was locked before this attempt, also for the right password.
        HsmError: ``PIN_INCORRECT`` for an unknown user, a wrong password or a wrong second factor. Also for a
            password that is not in UTF-8; that is not counted, because it cannot be anyone's.
    """
    if not is_utf_8(password):
        raise HsmError(
            ReturnCode.PIN_INCORRECT,
            "The password is not text in UTF-8: save the file that has it as UTF-8, or set your terminal to UTF-8.",
        )

    known = context.hsm.find_user(role, name)
    matched = _match_credentials(context, known, password, second_factor)

    # The check takes a while: the account may have been locked, or its password changed, meanwhile.
    user, is_right = _count_attempt(context.hsm, role, name, matched)
    if user is not None and user.locked:
        who = "another admin" if role is Role.ADMIN else "an admin"
        raise HsmError(
            ReturnCode.PIN_LOCKED,
            f"The account of {role.value} {name!r} is locked after {MAX_FAILED_LOGINS} wrong passwords; "
            f"{who} unlocks it with a new password: "
            f"`hsmbridge user change-password --username {name} --role {role.value}`.",
        )
    if not is_right or user is None:
        raise wrong_login(role, name)
    return user


def wrong_login(role: Role, name: str) -> HsmError:
    """Return the refusal of a login; it does not reveal whether the user exists."""
    return HsmError(
        ReturnCode.PIN_INCORRECT,
        f"Wrong password, or no {role.value} {name!r}; {MAX_FAILED_LOGINS} wrong passwords lock an account. "
        "Users with a second factor give it with the password.",
    )


def _match_credentials(
    context: Context, user: User | None, password: bytes, second_factor: Callable[[User], bool]
) -> User | None:
    """Return the user if the account is not locked and the credentials are right; otherwise None."""
    if user is None or user.locked:
        # Hash all the same: the timing must reveal neither a missing user nor a locked account's password.
        password_is_right(None, password, context.rules.hasher)
        return None

    if not password_is_right(user.password, password, context.rules.hasher):
        return None
    if user.mfa and not second_factor(user):
        return None
    return user


def _count_attempt(hsm: State, role: Role, name: str, matched: User | None) -> _Attempt:
    """Count a login attempt on disk, or in memory while writing fails; a success only resets earlier failures.

    Args:
        matched: the user whose credentials were right, or None.
    """
    hsm.refresh()
    account = (role, name)
    user = hsm.cached_user(role, name)
    is_right = same_login(user, matched)
    if user is None or (is_right and not user.failures and not hsm.uncounted_failures[account]):
        return _Attempt(user, is_right)

    # Each HSM counts for itself: the holder of this lock must not wait for the cluster's.
    with hsm.lock:
        # In memory first, so that a failure counts even if the transaction fails.
        uncounted = hsm.uncounted_failures[account]
        if matched is None:
            hsm.uncounted_failures[account] += 1

        if hsm.read_only:
            attempt = _attempt(hsm.cached_user(role, name), matched, uncounted)
            if attempt.is_right and attempt.user is not None and not attempt.user.locked:
                hsm.uncounted_failures[account] = 0
            return attempt

        with hsm.transaction(local=True) as transaction:
            attempt = _attempt(hsm.cached_user(role, name), matched, uncounted)
            if attempt.user is not None:
                transaction.put(_after_attempt(attempt.user, is_right=attempt.is_right))
        hsm.uncounted_failures[account] = 0
        return attempt


def _attempt(stored: User | None, matched: User | None, uncounted: int) -> _Attempt:
    """Judge an attempt by the stored user, with the earlier failures that are only in memory."""
    if stored is None:
        return _Attempt(None, is_right=False)

    user = replace(stored, failures=stored.failures + uncounted)
    return _Attempt(user, is_right=same_login(stored, matched))


def _after_attempt(user: User, *, is_right: bool) -> User:
    if user.locked:
        return user
    if is_right:
        return replace(user, failures=0)
    return replace(user, failures=user.failures + 1)
