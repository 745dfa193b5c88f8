"""Operations that replicate keys and users between clones, as masked objects (user guide, "cloned-clusters")."""

from __future__ import annotations

import hmac
from collections.abc import Collection, Sequence
from dataclasses import replace

from bridge.engine.errors import NO_FINDING, HsmError, ReturnCode
from bridge.engine.keys.attributes import Attribute
from bridge.engine.model.audit import Opcode
from bridge.engine.model.objects import HsmObject
from bridge.engine.model.quorum import NO_QUORUM, Approval, Service
from bridge.engine.model.users import Actor, Role, User, UserInfo
from bridge.engine.operations.approvals import approve
from bridge.engine.operations.context import Part
from bridge.engine.operations.marks import operation
from bridge.engine.operations.new_keys import crypto_users, put_keys, require_kind
from bridge.engine.operations.users import add_user, require_logged_out, require_managed_role

_NOUNS = {HsmObject: "key", User: "user"}


class Masking(Part):
    """A masked object is a whole key or user, encrypted with the masking key that an HSM shares with its clones.

    No attribute prevents masking, since the key stays among HSMs.
    """

    @property
    @operation(quick=True)
    def lineage(self) -> bytes:
        """16 public bytes that are equal for clones, and differ for all other HSMs; needs no login."""
        return self._hsm.masker.lineage

    def extract_masked(self, handle: int) -> bytes:
        """Return a token key with its owner, shares and quorum values, for a clone; only its owner and admins may.

        Raises:
            HsmError: ``ACTION_PROHIBITED`` for a session key, or for the key of another crypto user.
        """
        with self._context.audit(Opcode.EXTRACT_MASKED_OBJECT_USER, key=handle) as entry:
            user = self._context.viewer()
            obj = self._context.key(handle, user)
            entry.set_key(obj)
            _require_replicable(obj, user)
            return self._hsm.masker.mask(obj)

    def insert_masked(self, blob: bytes) -> int:
        """Add a key from :meth:`extract_masked`, and return its new handle; a ``local`` session keeps the handle.

        Raises:
            HsmError: ``ACTION_PROHIBITED`` if the blob is not from a clone, or the HSM has the key already; for a
                crypto user also if the key is somebody else's, is trusted, or has quorum values.
            HsmError: ``ENCRYPTED_DATA_INVALID`` if the blob was changed.
            HsmError: ``ARGUMENTS_BAD`` if it holds a user, or one of the key's users is missing here.
            HsmError: ``KEY_TYPE_INCONSISTENT`` or ``KEY_SIZE_RANGE`` if this HSM's type or mode lacks such keys.
            HsmError: ``DEVICE_MEMORY`` or ``FUNCTION_FAILED``, as for a new token key.
        """
        with self._context.audit(Opcode.INSERT_MASKED_OBJECT_USER) as entry:
            user = self._context.viewer()
            source = self._unmask(blob, HsmObject)
            _require_replicable(source, user)
            _require_trust_by_admin(source, user)
            require_kind(source.attributes, self._hsm.settings.mode, self._hsm.profile)

            obj = source
            if not self._context.rules.local:
                obj = replace(source, handle=self._hsm.next_handle())
            entry.set_new_keys([obj])

            with self._context.transaction(entry) as transaction:
                _require_users(source, crypto_users(self._context))
                _require_no_duplicate(source, self._hsm.all())
                put_keys(self._context, transaction, [obj])
            return obj.handle

    def extract_masked_user(self, role: Role, name: str) -> bytes:
        """Return a user with password, second factor and approver's key, for a clone.

        Raises:
            HsmError: ``ACTION_PROHIBITED`` unless the caller is an admin.
            HsmError: ``ARGUMENTS_BAD`` for an unknown user or an internal role.
        """
        with self._context.audit(Opcode.EXTRACT_MASKED_USER, user=Actor(role, name.lower())):
            self._context.require_admin("replicates users")
            require_managed_role(role)
            return self._hsm.masker.mask(self._hsm.user(role, name))

    @operation(everywhere=True, later=1)
    def insert_masked_user(self, blob: bytes, approval: Approval | None = None, replaces: bool = False) -> UserInfo:
        """Add a user from :meth:`extract_masked_user`, under the rules of :meth:`create_user`.

        The user's number is kept if it is free, and failed logins start at 0.

        Args:
            replaces: whether to overwrite an existing user of that role and name, who keeps number and keys.

        Raises:
            HsmError: ``ACTION_PROHIBITED`` if the caller is not an admin, or the blob is not from a clone.
            HsmError: ``ENCRYPTED_DATA_INVALID`` if the blob was changed.
            HsmError: ``ARGUMENTS_BAD`` if it holds a key, or the user exists and is not to be replaced.
            HsmError: ``USER_ALREADY_LOGGED_IN`` if the user to replace is logged in to another session.
            HsmError: ``DEVICE_MEMORY`` if the HSM has no room for another user.
        """
        with self._context.audit(Opcode.INSERT_MASKED_USER) as entry:
            self._context.require_admin("replicates users")
            source = self._unmask(blob, User)
            entry.user = Actor(source.role, source.name)
            require_managed_role(source.role)
            source = replace(source, failures=0)

            with self._context.transaction(entry) as transaction:
                known = None
                if replaces:
                    known = self._hsm.find_user(source.role, source.name)
                if known is None:
                    return add_user(self._context, transaction, source, approval).info

                approve(self._context, transaction, approval, Service.USER)
                require_logged_out(self._context, known)
                source = replace(source, number=known.number)
                transaction.put(source)
                return source.info

    def _unmask[M: (HsmObject, User)](self, blob: bytes, kind: type[M]) -> M:
        found = self._hsm.masker.unmask(blob)
        if not isinstance(found, kind):
            raise HsmError(
                ReturnCode.ARGUMENTS_BAD,
                f"This masked object is a {_NOUNS[type(found)]}, where a {_NOUNS[kind]} is inserted.",
                finding=NO_FINDING,
            )
        return found


def _require_replicable(obj: HsmObject, user: str | None) -> None:
    """Refuse a session key, or another's key; ``user`` is None for an admin ("cloudhsm_cli-key-replicate")."""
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
    """Refuse a trusted key, or one with quorum values, from a crypto user, who could not create it alone."""
    if user is None:
        return
    if Attribute.TRUSTED in obj.allowed:
        raise HsmError(ReturnCode.ACTION_PROHIBITED, f"{obj} is trusted: only an admin replicates it.")
    if obj.quorum != NO_QUORUM:
        raise HsmError(ReturnCode.ACTION_PROHIBITED, f"{obj} has quorum values: only an admin replicates it.")


def _require_users(obj: HsmObject, names: Collection[str]) -> None:
    """Refuse a key whose owner or shared users do not exist here."""
    missing = []
    if obj.owner not in names:
        missing.append(f"its owner, crypto user {obj.owner!r}")
    for name in sorted(obj.shared_with):
        if name not in names:
            missing.append(f"crypto user {name!r}, with whom it is shared")

    if missing:
        raise HsmError(
            ReturnCode.ARGUMENTS_BAD,
            f"The destination of {obj} does not have {' and '.join(missing)}: "
            "replicate users first, with `hsmbridge user replicate`.",
            finding=NO_FINDING,
        )


def _require_no_duplicate(obj: HsmObject, others: Sequence[HsmObject]) -> None:
    """Refuse a duplicate, under any label: an old copy would undo the restrictions added since."""
    for other in others:
        is_same_kind = other.object_class is obj.object_class and other.key_type is obj.key_type
        if other.owner == obj.owner and is_same_kind and hmac.compare_digest(other.material, obj.material):
            raise HsmError(
                ReturnCode.ACTION_PROHIBITED,
                f"The destination has that key already, with the same value and owner: {other}. "
                "Delete it first, if it is to be replaced.",
                finding=NO_FINDING,
            )
