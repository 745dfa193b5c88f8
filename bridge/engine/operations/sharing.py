"""Share keys with other crypto users."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from dataclasses import replace

from bridge.engine.errors import NO_FINDING, HsmError, ReturnCode
from bridge.engine.keys.attributes import Attribute, ObjectClass
from bridge.engine.limits import MAX_KEY_SHARES
from bridge.engine.model.audit import Opcode
from bridge.engine.model.objects import HsmObject, require_owner
from bridge.engine.model.quorum import Approval, KeyQuorum, Service, require_key_quorum
from bridge.engine.model.users import Actor, Role
from bridge.engine.operations.approvals import approve
from bridge.engine.operations.context import Context, Part


class KeySharing(Part):
    """Only the owner shares a key; one with quorum values needs an approval for ``KEY_MANAGEMENT``."""

    def share(self, handle: int, name: str, approval: Approval | None = None) -> None:
        """Share a token key: the other crypto user may use it, but not delete, wrap, share, change or derive from it.

        Raises:
            HsmError: ``ACTION_PROHIBITED`` for somebody else's key, a public key or a session key.
            HsmError: ``ARGUMENTS_BAD`` if there is no such crypto user, or that user owns the key or has a share
                already.
        """

        def with_user(obj: HsmObject) -> HsmObject:
            return _with_shares(self._context, obj, [*obj.shared_with, name])

        self._change_shares(handle, name, approval, with_user)

    def unshare(self, handle: int, name: str, approval: Approval | None = None) -> None:
        """Stop sharing a key with another crypto user.

        Raises:
            HsmError: ``ACTION_PROHIBITED``, as :meth:`share`.
            HsmError: ``ARGUMENTS_BAD`` if the key is not shared with that user.
            HsmError: ``ATTRIBUTE_VALUE_INVALID`` if too few users would be left for the key's quorum values.
        """

        def without(obj: HsmObject) -> HsmObject:
            if name.lower() not in obj.shared_with:
                raise HsmError(
                    ReturnCode.ARGUMENTS_BAD, f"{obj} is not shared with a crypto user {name!r}.", finding=NO_FINDING
                )

            users = obj.shared_with - {name.lower()}
            require_key_quorum(obj.quorum, 1 + len(users))
            return replace(obj, shared_with=users)

        self._change_shares(handle, name, approval, without)

    def _change_shares(
        self, handle: int, name: str, approval: Approval | None, change: Callable[[HsmObject], HsmObject]
    ) -> None:
        with self._context.audit(Opcode.SHARE_OBJECT, key=handle, user=Actor(Role.CRYPTO_USER, name.lower())) as entry:
            user = self._context.crypto_user()
            with self._context.transaction(entry) as transaction:
                obj = self._context.key(handle, user)
                entry.set_key(obj)
                _require_shareable(obj, user)

                changed = change(obj)
                approve(self._context, transaction, approval, Service.KEY_MANAGEMENT, obj)
                transaction.put(changed)


def with_access(context: Context, obj: HsmObject, shared_with: Iterable[str], quorum: KeyQuorum) -> HsmObject:
    """Return a new key with its shares and quorum values.

    Raises:
        HsmError: ``ACTION_PROHIBITED`` or ``ARGUMENTS_BAD`` as :meth:`KeySharing.share`, and as
            :func:`require_key_quorum`.
    """
    names = list(shared_with)
    if names:
        _require_shareable(obj, obj.owner)
        obj = _with_shares(context, obj, names)

    require_key_quorum(quorum, 1 + len(obj.shared_with))
    return obj if quorum == obj.quorum else replace(obj, quorum=quorum)


def _with_shares(context: Context, obj: HsmObject, names: list[str]) -> HsmObject:
    """Return a key shared with these crypto users; each must exist and be named once."""
    users = frozenset(context.hsm.user(Role.CRYPTO_USER, name).name for name in names)
    if len(users) < len(names) or obj.owner in users:
        raise HsmError(
            ReturnCode.ARGUMENTS_BAD,
            f"{obj} is shared with that crypto user already, or owned by it; name each once, and not the owner.",
            finding=NO_FINDING,
        )

    if len(users) > MAX_KEY_SHARES:
        context.record_finding("many-shares")
    return replace(obj, shared_with=users)


def _require_shareable(obj: HsmObject, user: str) -> None:
    """Refuse to share another's key, a public key or a session key."""
    require_owner(obj, user)
    if obj.object_class is ObjectClass.PUBLIC_KEY:
        raise HsmError(ReturnCode.ACTION_PROHIBITED, f"{obj} is a public key, which every crypto user may use.")
    if not obj.attributes[Attribute.TOKEN]:
        raise HsmError(
            ReturnCode.ACTION_PROHIBITED,
            f"{obj} is a session key, which only its own session sees; set token to true, then share it.",
        )
