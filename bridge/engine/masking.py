"""Masked objects: whole keys and users on their way between clones (user guide, "cloned-clusters")."""

from __future__ import annotations

import hmac
from collections.abc import Collection, Sequence
from dataclasses import replace
from typing import TypeVar

from bridge.engine import policy
from bridge.engine.attributes import Attribute
from bridge.engine.audit import Opcode
from bridge.engine.errors import HsmError, ReturnCode
from bridge.engine.key_creation import crypto_users, put_keys
from bridge.engine.objects import HsmObject
from bridge.engine.operation_marks import operation
from bridge.engine.quorum import NO_QUORUM, Approval, Service
from bridge.engine.quorum_checks import approve
from bridge.engine.session_context import Part
from bridge.engine.user_management import add_user, require_logged_out, require_person
from bridge.engine.users import Actor, Role, User, UserInfo

_Masked = TypeVar("_Masked", HsmObject, User)


class Masking(Part):
    """Masked objects.

    Each holds everything of a key or a user, and opens in the HSM that it comes from and in its clones, which have the
    same masking key. No attribute keeps a key from being masked, since it stays among HSMs.
    """

    @property
    @operation(quick=True)
    def lineage(self) -> bytes:
        """16 bytes that are equal for clones, and differ for all other HSMs; anybody may know."""
        return self._hsm.masker.lineage

    def extract_masked(self, handle: int) -> bytes:
        """Return a token key, with its value, attributes, owner, shares and quorum values, for a clone.

        An admin names any key. Raises ``OBJECT_HANDLE_INVALID`` or ``DEVICE_ERROR``; ``ACTION_PROHIBITED`` for a
        session key, or if the crypto user does not own the key.
        """
        with self._context.audited(Opcode.EXTRACT_MASKED_OBJECT_USER, key=handle) as entry:
            user = self._context.viewer()
            obj = self._context.key(handle, user)
            entry.on(obj)
            _require_replicable(obj, user)
            return self._hsm.masker.mask(obj)

    def insert_masked(self, blob: bytes) -> int:
        """Add a key that :meth:`extract_masked` returned, here or in a clone, just as it was there.

        An admin brings any key. Returns its new handle: each clone counts its own. In a session with the rule
        ``local``, the key comes from another HSM of the same cluster, and keeps its handle.

        Raises ``ACTION_PROHIBITED`` if the blob comes from no clone, if the crypto user does not own the key, if it is
        trusted or has quorum values and no admin brings it, or if it is here already; ``ENCRYPTED_DATA_INVALID`` if the
        blob was changed; ``ARGUMENTS_BAD`` if it holds a user, or if the key's owner, or somebody with whom it is
        shared, is no crypto user here; and as :func:`put_keys`.
        """
        with self._context.audited(Opcode.INSERT_MASKED_OBJECT_USER) as entry:
            user = self._context.viewer()
            sent = self._unmasked(blob, HsmObject)
            _require_replicable(sent, user)
            _require_trust_by_admin(sent, user)
            policy.require_kind(sent.attributes, self._hsm.settings.mode, self._hsm.profile)
            obj = sent if self._context.rules.local else replace(sent, handle=self._hsm.next_handle())
            entry.makes([obj])
            with self._context.changing(entry) as transaction:
                _require_users(sent, crypto_users(self._context))
                _require_no_duplicate(sent, self._hsm.all())
                put_keys(self._context, transaction, [obj])
            return obj.handle

    def extract_masked_user(self, role: Role, name: str) -> bytes:
        """Return a user, with password, second factor and approver's key, for a clone.

        Raises ``ACTION_PROHIBITED`` unless an admin asks, and ``ARGUMENTS_BAD`` if there is no such user.
        """
        with self._context.audited(Opcode.EXTRACT_MASKED_USER, user=Actor(role, name.lower())):
            self._context.admin("replicates users")
            require_person(role)
            return self._hsm.masker.mask(self._hsm.user(role, name))

    @operation(everywhere=True, later=1)
    def insert_masked_user(self, blob: bytes, approval: Approval | None = None, replaces: bool = False) -> UserInfo:
        """Add a user that :meth:`extract_masked_user` returned, here or in a clone.

        The user's number is kept if it is free. Wrong passwords count anew: each HSM counts its own. With ``replaces``,
        a user of that role and name becomes as the other one is, and keeps number and keys.

        Raises ``ACTION_PROHIBITED`` unless an admin asks, or if the blob comes from no clone;
        ``ENCRYPTED_DATA_INVALID`` if it was changed; ``ARGUMENTS_BAD`` if it holds a key; ``USER_ALREADY_LOGGED_IN`` if
        the user to replace is; and as :func:`add_user`.
        """
        with self._context.audited(Opcode.INSERT_MASKED_USER) as entry:
            self._context.admin("replicates users")
            sent = self._unmasked(blob, User)
            entry.user = Actor(sent.role, sent.name)
            require_person(sent.role)
            sent = replace(sent, failures=0)
            with self._context.changing(entry) as transaction:
                known = self._hsm.find_user(sent.role, sent.name) if replaces else None
                if known is None:
                    return add_user(self._context, transaction, sent, approval).info
                approve(self._context, transaction, approval, Service.USER)
                require_logged_out(self._context, known)
                sent = replace(sent, number=known.number)
                transaction.put(sent)
                return sent.info

    def _unmasked(self, blob: bytes, kind: type[_Masked]) -> _Masked:
        found = self._hsm.masker.unmask(blob)
        if not isinstance(found, kind):
            wanted, other = ("user", "key") if kind is User else ("key", "user")
            raise HsmError(ReturnCode.ARGUMENTS_BAD, f"This masked object is a {other}, where a {wanted} is inserted.")
        return found


def _require_replicable(obj: HsmObject, user: str | None) -> None:
    """Refuse to copy a session key, or one that a crypto user does not own; ``user`` is None for an admin.

    User guide, "cloudhsm_cli-key-replicate".
    """
    if not obj.attributes[Attribute.TOKEN]:
        raise HsmError(
            ReturnCode.ACTION_PROHIBITED,
            f"{obj} is a session key, which never leaves its session; set token to true, then replicate it.",
        )
    if user is not None and obj.owner != user:
        raise HsmError(
            ReturnCode.ACTION_PROHIBITED,
            f"Only its owner, crypto user {obj.owner!r}, and admins replicate {obj}.",
        )


def _require_trust_by_admin(obj: HsmObject, user: str | None) -> None:
    """Refuse a trusted key, or one with quorum values, from a crypto user, who could not have made it so alone."""
    if user is not None and (Attribute.TRUSTED in obj.allowed or obj.quorum != NO_QUORUM):
        what = "is trusted" if Attribute.TRUSTED in obj.allowed else "has quorum values"
        raise HsmError(ReturnCode.ACTION_PROHIBITED, f"{obj} {what}: only an admin replicates it.")


def _require_users(obj: HsmObject, names: Collection[str]) -> None:
    """Refuse a key whose owner, or somebody with whom it is shared, does not exist here."""
    missing = [] if obj.owner in names else [f"its owner, crypto user {obj.owner!r}"]
    missing += [
        f"crypto user {name!r}, with whom it is shared" for name in sorted(obj.shared_with) if name not in names
    ]
    if missing:
        raise HsmError(
            ReturnCode.ARGUMENTS_BAD,
            f"The destination of {obj} does not have {' and '.join(missing)}: replicate users first, with "
            "`hsmbridge user replicate`.",
        )


def _require_no_duplicate(obj: HsmObject, others: Sequence[HsmObject]) -> None:
    """Refuse a key that is here already, also under another label.

    Otherwise its owner could bring back a copy without the restrictions that it has got here since.
    """
    for other in others:
        if (other.owner, other.object_class, other.key_type) == (obj.owner, obj.object_class, obj.key_type) and (
            hmac.compare_digest(other.material, obj.material)
        ):
            raise HsmError(
                ReturnCode.ACTION_PROHIBITED,
                f"The destination has that key already, with the same value and owner: {other}. Delete it first, if it "
                "is to be replaced.",
            )
