"""Check the password of a login, count failures, and lock an account after too many."""

from __future__ import annotations

from collections.abc import Callable
from contextlib import nullcontext
from dataclasses import replace

from bridge.engine.errors import HsmError, ReturnCode
from bridge.engine.limits import MAX_FAILED_LOGINS
from bridge.engine.model.passwords import password_is_right
from bridge.engine.model.users import Role, User, same_login
from bridge.engine.operations.context import Context
from bridge.engine.state.hsm import State


def authenticate(
    context: Context, role: Role, name: str, password: bytes, second_factor: Callable[[User], bool]
) -> User:
    """Check a password and any second factor, and count failures; raises ``PIN_LOCKED`` or ``PIN_INCORRECT``.

    The count rises after the check, or else many concurrent right logins would lock the account. Concurrent guesses
    gain nothing, because each is counted on disk before it is answered.
    """
    known = context.hsm.find_user(role, name)
    # The timing must not reveal a locked account's password.
    candidate = None if known is None or known.locked else known
    right = password_is_right(candidate.password if candidate else None, password, context.rules.hasher)
    right = right and candidate is not None and (not candidate.mfa or second_factor(candidate))
    # The check takes a while: the account may have been locked, or its password changed, meanwhile.
    user, right = _count_attempt(context.hsm, role, name, known if right else None)
    if user is not None and user.locked:
        raise HsmError(
            ReturnCode.PIN_LOCKED,
            f"The account of {role.value} {name!r} is locked after {MAX_FAILED_LOGINS} wrong passwords; "
            f"{'another' if role is Role.ADMIN else 'an'} admin unlocks it with a new password: "
            f"`hsmbridge user change-password --username {name} --role {role.value}`.",
        )
    if not right or user is None:
        raise wrong_login(role, name)
    return user


def wrong_login(role: Role, name: str) -> HsmError:
    """Return the refusal of a login; it does not reveal whether the user exists."""
    return HsmError(
        ReturnCode.PIN_INCORRECT,
        f"Wrong password, or no {role.value} {name!r}; {MAX_FAILED_LOGINS} wrong passwords lock an account. "
        "Users with a second factor give it with the password.",
    )


def _count_attempt(hsm: State, role: Role, name: str, known: User | None) -> tuple[User | None, bool]:
    """Count a login attempt on disk, or in memory while writing fails; a success only resets earlier failures.

    ``known`` is the user whose password matched, or None. Returns the user as before this attempt, and whether the
    password is still right.
    """
    hsm.refresh()
    key = role, name
    user = hsm.cached_user(role, name)
    right = same_login(user, known)
    if user is None or (right and not user.failures and not hsm.uncounted_failures[key]):
        return user, right
    # Each HSM counts for itself: the holder of this lock must not wait for the cluster's.
    with hsm.lock:
        uncounted = hsm.uncounted_failures[key]
        hsm.uncounted_failures[key] += known is None
        with nullcontext() if hsm.read_only else hsm.transaction(local=True) as transaction:
            user = hsm.cached_user(role, name)
            right = same_login(user, known)
            if user is not None:
                user = replace(user, failures=user.failures + uncounted)
                if transaction is not None:
                    transaction.put(user if user.locked else replace(user, failures=0 if right else user.failures + 1))
        if transaction is not None or (right and user is not None and not user.locked):
            hsm.uncounted_failures[key] = 0
        return user, right
