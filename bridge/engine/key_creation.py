"""Build new keys and add them: generated, imported, unwrapped, derived or replicated."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import replace

from bridge.engine import access_rules
from bridge.engine.additions_beyond_aws import FORBIDDEN
from bridge.engine.attribute_templates import Provenance, complete
from bridge.engine.attributes import Attribute, Attributes, KeyType
from bridge.engine.audit_records import Entry
from bridge.engine.errors import HsmError, ReturnCode
from bridge.engine.key_material import Key, describe, encode
from bridge.engine.limits import MAX_KEY_SHARES, MAX_KEYS_HSM1
from bridge.engine.objects import HsmObject
from bridge.engine.quorum import KeyQuorum, require_key_quorum
from bridge.engine.session_context import Context
from bridge.engine.storage_interface import Transaction
from bridge.engine.users import Role


def new_key(
    context: Context,
    user: str,
    key: Key,
    template: Attributes,
    provenance: Provenance,
    secret_type: KeyType = KeyType.AES,
    handle: int | None = None,
) -> HsmObject:
    """Build a key without adding it; ``secret_type`` is the type of a secret key's bytes.

    Pass a handle inside a transaction, where none can be allocated.
    """
    facts = describe(key, secret_type)
    try:
        access_rules.require_kind(facts, context.hsm.settings.mode, context.hsm.profile)
    except HsmError:
        context.record_key_kind(facts, FORBIDDEN)
        raise
    attributes = complete(
        template,
        facts,
        defaults=context.rules.defaults,
        provenance=provenance,
        now_ms=context.hsm.now_ms(),
    )
    return HsmObject(handle or context.hsm.next_handle(), user, attributes, encode(key))


def with_access(context: Context, obj: HsmObject, shared_with: Iterable[str], quorum: KeyQuorum) -> HsmObject:
    """Return a new key with its shares and quorum values."""
    names = list(shared_with)
    if names:
        access_rules.require_shareable(obj, obj.owner)
        obj = with_shares(context, obj, names)
    require_key_quorum(quorum, 1 + len(obj.shared_with))
    return replace(obj, quorum=quorum)


def with_shares(context: Context, obj: HsmObject, names: list[str]) -> HsmObject:
    """Return a key shared with these crypto users; each must exist and be named once."""
    users = frozenset(context.hsm.user(Role.CRYPTO_USER, name).name for name in names)
    if len(users) < len(names) or obj.owner in users:
        raise HsmError(
            ReturnCode.ARGUMENTS_BAD,
            f"{obj} is shared with that crypto user already, or owned by it; name each once, and not the owner.",
        )
    if len(users) > MAX_KEY_SHARES:
        context.use_addition("many-shares")
    return replace(obj, shared_with=users)


def add_keys(context: Context, user: str, objects: Sequence[HsmObject], entry: Entry) -> list[int]:
    """Add session keys and token keys, all or none, audit that, and return their handles."""
    entry.set_new_keys(objects)
    token = [obj for obj in objects if obj.attributes[Attribute.TOKEN]]
    own = [obj for obj in objects if not obj.attributes[Attribute.TOKEN]]
    # Also without session keys: it refuses if the login ended while the keys were made.
    context.session.put(user, own)
    try:
        if token:
            with context.transaction(entry) as transaction:
                put_keys(context, transaction, token)
        else:
            context.hsm.record(entry)
    except BaseException:
        for obj in own:
            context.session.remove(obj.handle)
        raise
    return [obj.handle for obj in objects]


def put_keys(context: Context, transaction: Transaction, objects: Sequence[HsmObject]) -> None:
    """Add token keys.

    Raises ``DEVICE_MEMORY`` if the HSM is full, ``FUNCTION_FAILED`` if there are too few HSMs, and
    ``USER_NOT_LOGGED_IN`` or ``ARGUMENTS_BAD`` if one of their users was deleted.
    """
    for owner in {obj.owner for obj in objects}:
        context.require_copies(owner)
    access_rules.require_room(objects, context.hsm.count, context.hsm.profile)
    if context.hsm.count(False) + len(objects) > MAX_KEYS_HSM1:
        context.use_addition("hsm2m-only", "keys")
    users = crypto_users(context)
    for obj in objects:
        access_rules.require_users(obj, users)
        transaction.put(obj)


def crypto_users(context: Context) -> set[str]:
    """Return the names of all crypto users."""
    return {user.name for user in context.hsm.users() if user.role is Role.CRYPTO_USER}
