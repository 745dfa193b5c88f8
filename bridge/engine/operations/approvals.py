"""Check an operation's approvals, and consume them in its transaction."""

from __future__ import annotations

import hashlib
import hmac
from collections.abc import Callable, Collection, Sequence

from bridge.engine.errors import HsmError, ReturnCode
from bridge.engine.model.audit import Entry
from bridge.engine.model.objects import HsmObject
from bridge.engine.model.quorum import NO_KEY, OFF, Approval, KeyQuorum, Service, Token, is_signed
from bridge.engine.model.users import Role, User
from bridge.engine.operations.context import Context
from bridge.engine.state.storage import Transaction


def approve(
    context: Context,
    transaction: Transaction,
    approval: Approval | None,
    service: Service,
    obj: HsmObject | None = None,
) -> None:
    """Consume the approval for an admin's change, or for a use of the key ``obj``, if one is required.

    Raises:
        HsmError: ``QUORUM_REQUIRED`` if one is required, and none is given.
        HsmError: ``QUORUM_FAILED`` for a wrong signature, for too few, and as :func:`find_token`.
    """
    users = context.hsm.users()
    if obj is None:
        required: int = getattr(context.hsm.settings.quorum_values, service.value)
        key = NO_KEY
    else:
        required = required_for(obj.quorum, service)
        key = obj.handle
        names = {obj.owner, *obj.shared_with}
        users = [user for user in users if user.name in names]

    if required <= OFF:
        return
    if approval is None:
        raise _approval_required()

    token = find_token(context, approval, service, key)
    _require_approved(approval, required, service.role, users)
    transaction.delete(token)


def with_approvals[T](
    context: Context,
    service: Service,
    approvals: Sequence[tuple[HsmObject, Approval | None]],
    work: Callable[[Transaction | None], T],
    entry: Entry | None = None,
) -> T:
    """Run ``work`` and consume the approvals of its keys, both or neither.

    Args:
        work: gets the transaction, or None if no approval is needed.
        entry: the audit entry, if ``work`` changes the HSM. It is recorded only if there is a transaction.

    Raises:
        HsmError: as :func:`approve`.
    """
    needed = [(obj, approval) for obj, approval in approvals if required_for(obj.quorum, service)]
    if not needed:
        return work(None)
    if any(approval is None for _, approval in needed):
        # Before the transaction, so that a refusal does not wait for the disk.
        raise _approval_required()

    name = context.actor().name
    with context.transaction(entry) as transaction:
        for obj, approval in needed:
            # Read the key again: its approvers may have changed.
            current = context.key(obj.handle, name)
            approve(context, transaction, approval, service, current)
        return work(transaction)


def required_for(quorum: KeyQuorum, service: Service) -> int:
    """Return the number of approvals that a key needs for a service."""
    if service is Service.KEY_USAGE:
        return quorum.use
    return quorum.manage


def find_token(context: Context, approval: Approval, service: Service, key: int) -> Token:
    """Return an approval's token.

    Raises:
        HsmError: ``QUORUM_FAILED`` if it is unknown, used or expired, or is for another login, service or key.
    """
    tokens = context.hsm.tokens()
    token = next((each for each in tokens if hmac.compare_digest(each.approval_data, approval.approval_data)), None)
    if token is None:
        raise HsmError(
            ReturnCode.QUORUM_FAILED,
            "Invalid username-signature pair for quorum authorization: the HSM has no such token, or it was used. "
            "Make a new one with `quorum token-sign generate`.",
        )

    timeouts = context.hsm.settings.timeouts
    if (token.role, token.name, token.login) != context.actor():
        raise _quorum_failure("the token was made in another login session; make one in this session")
    if not 0 <= timeouts.seconds_left(token.created, context.hsm.now_ms()) <= timeouts.generated:
        raise _quorum_failure(
            f"the token has expired, as every token does after {timeouts.generated} s; make a new one"
        )
    if token.service is not service:
        raise _quorum_failure(f"the token is for the service {token.service}, and this needs one for {service}")
    if token.key != key:
        raise _quorum_failure(f"the token is for the key 0x{token.key:016x}, and this needs one for 0x{key:016x}")
    return token


def _require_approved(approval: Approval, required: int, role: Role, users: Collection[User]) -> None:
    if not approval.signatures:
        raise HsmError(ReturnCode.QUORUM_FAILED, "No token signatures provided. Approvers sign the token first.")

    digest = hashlib.sha256(approval.approval_data).digest()
    keys = {user.name: user.approver_key for user in users if user.role is role}
    names = set()
    for given in approval.signatures:
        name = given.username.lower()
        key = keys.get(name)
        if given.role not in (None, role) or key is None or not is_signed(key, digest, given.signature):
            raise HsmError(
                ReturnCode.QUORUM_FAILED,
                "Invalid username-signature pair for quorum authorization: "
                f"a signature is not that of a {role.value} who may approve this and has registered a key.",
            )
        names.add(name)

    if len(names) < required:
        raise HsmError(
            ReturnCode.QUORUM_FAILED,
            f"Too few quorum approvals: currently {len(names)} approvals, but {required} approvals required.",
        )


def _approval_required() -> HsmError:
    return HsmError(
        ReturnCode.QUORUM_REQUIRED,
        "Quorum approval is required for this operation. "
        "Make a token with `quorum token-sign generate`, have the approvers sign it, and give it with the operation.",
    )


def _quorum_failure(reason: str) -> HsmError:
    return HsmError(ReturnCode.QUORUM_FAILED, f"Quorum Failed: {reason}.")
