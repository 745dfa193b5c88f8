"""Build, check and add new keys: generated, imported, unwrapped, derived or replicated."""

from __future__ import annotations

from collections.abc import Callable, Collection, Sequence

from bridge.engine.errors import NO_FINDING, HsmError, ReturnCode
from bridge.engine.findings.fallbacks import IMPORT, Work, fingerprint
from bridge.engine.keys.attributes import Attribute, Attributes, KeyType, ObjectClass, number
from bridge.engine.keys.material import Key, describe, encode
from bridge.engine.limits import MAX_KEYS_HSM1, MIN_RSA_BITS
from bridge.engine.model.audit import Entry
from bridge.engine.model.objects import HsmObject
from bridge.engine.model.profiles import FIPS_KEY_BANS, Mode, Profile
from bridge.engine.model.templates import Provenance, complete
from bridge.engine.model.users import Role
from bridge.engine.operations.context import Context
from bridge.engine.operations.key_names import record_reused_ids, record_reused_labels
from bridge.engine.operations.observer import finding_of_kind
from bridge.engine.state.session import not_logged_in
from bridge.engine.state.storage import Transaction


def work_of(operation: str, template: Attributes) -> Work:
    """Return the work of importing a key, which its value identifies, or of generating one, which its label does."""
    values = [str(template.get(Attribute.LABEL, "")).encode(errors="replace")]
    if operation == IMPORT:
        given = map(template.get, (Attribute.VALUE, Attribute.PRIVATE_KEY_INFO, Attribute.PUBLIC_KEY_INFO))
        values = [value for value in given if isinstance(value, bytes)]
    return Work(operation, data=fingerprint(values[0]) if values else 0)


def new_key(
    context: Context,
    user: str,
    key: Key,
    template: Attributes,
    provenance: Provenance,
    secret_type: KeyType = KeyType.AES,
    handle: int | None = None,
) -> HsmObject:
    """Build a key without adding it.

    Args:
        secret_type: the type of a secret key's bytes.
        handle: None for a new one. Pass one inside a transaction, where none can be allocated.

    Raises:
        HsmError: as :func:`require_kind` and :func:`complete`.
    """
    facts = describe(key, secret_type)
    require_kind(facts, context.hsm.settings.mode, context.hsm.profile)

    if facts[Attribute.KEY_TYPE] == KeyType.EC_EDWARDS:
        template = _ed25519_template(template, facts, provenance)
    attributes = complete(
        template,
        facts,
        defaults=context.rules.defaults,
        provenance=provenance,
        now_ms=context.hsm.now_ms(),
    )
    _record_doubtful_flags(context, template, attributes)

    if not handle:
        handle = context.hsm.next_handle()
    return HsmObject(handle, user, attributes, encode(key))


def _record_doubtful_flags(context: Context, template: Attributes, attributes: Attributes) -> None:
    """Record the flags of a new key that AWS's guide allows, and that other sources say are refused."""
    if attributes.get(Attribute.SENSITIVE) is False:
        context.record_finding("not-sensitive")

    for flag in (Attribute.PRIVATE, Attribute.DERIVE, Attribute.EXTRACTABLE):
        if flag in template and template[flag] != attributes.get(flag):
            context.record_finding("fixed-attribute", flag.name)


def _ed25519_template(given: Attributes, facts: Attributes, provenance: Provenance) -> Attributes:
    """Apply AWS's rules: the type may be given as EC, and an imported key only signs ("java-lib-attributes_5")."""
    template = dict(given)
    if template.get(Attribute.KEY_TYPE) == KeyType.EC:
        template[Attribute.KEY_TYPE] = KeyType.EC_EDWARDS

    if provenance.in_template:
        if facts[Attribute.CLASS] == ObjectClass.PUBLIC_KEY:
            template |= {Attribute.ENCRYPT: False, Attribute.WRAP: False}
        else:
            template |= {Attribute.DECRYPT: False, Attribute.UNWRAP: False}
    return template


def add_keys(
    context: Context, user: str, objects: Sequence[HsmObject], entry: Entry, *, take_room: bool = True
) -> list[int]:
    """Add session keys and token keys, all or none, audit that, and return their handles.

    Args:
        take_room: false for session keys that the program did not ask for: they do not count towards AWS's quota.

    Raises:
        HsmError: ``USER_NOT_LOGGED_IN`` if the login has ended, and as :func:`put_keys`.
    """
    entry.set_new_keys(objects)
    token = [obj for obj in objects if obj.attributes[Attribute.TOKEN]]
    own = [obj for obj in objects if not obj.attributes[Attribute.TOKEN]]

    count = context.hsm.session_keys if take_room else None
    # Also without session keys: it refuses if the login ended while the keys were made.
    context.session.put(user, own, count)
    try:
        if own and take_room:
            _check_quota(context, own, uncounted=())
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

    Raises:
        HsmError: ``FUNCTION_FAILED`` if too few HSMs would hold them.
        HsmError: ``DEVICE_MEMORY`` if the HSM is full.
        HsmError: ``USER_NOT_LOGGED_IN`` if an owner was deleted, ``ARGUMENTS_BAD`` if a user to share with was.
    """
    for owner in {obj.owner for obj in objects}:
        context.require_copies(owner)
    require_room(objects, context.hsm.count, context.hsm.profile)

    # A session key that becomes persistent has its room already.
    new = [obj for obj in objects if context.session.get(obj.handle) is None]
    _check_quota(context, new, uncounted=new)
    record_reused_ids(context, objects)

    users = crypto_users(context)
    for obj in objects:
        _require_users(obj, users)

    record_reused_labels(context, objects)
    for obj in objects:
        transaction.put(obj)


def _check_quota(context: Context, new: Sequence[HsmObject], uncounted: Sequence[HsmObject]) -> None:
    """Record that new keys exceed AWS's quota, which covers session keys too; with AWS's limits, refuse them.

    ``uncounted`` are those of them that the HSM does not count yet.
    """
    hsm = context.hsm
    profile = hsm.profile
    total = hsm.count_with_session_keys() + len(uncounted)
    if total > profile.keys:
        context.record_finding("full-hsm", f"{profile.keys:,} keys")
    elif total > MAX_KEYS_HSM1:
        context.record_finding("hsm2m-only", "keys")

    # Counting the asymmetric keys builds an index, which an HSM with few keys can do without.
    if total > profile.asymmetric_keys and _count_asymmetric(new):
        asymmetric = hsm.count_with_session_keys(asymmetric=True) + _count_asymmetric(uncounted)
        if asymmetric > profile.asymmetric_keys:
            context.record_finding("full-hsm", f"{profile.asymmetric_keys:,} asymmetric keys")


def _count_asymmetric(objects: Sequence[HsmObject]) -> int:
    return sum(obj.object_class is not ObjectClass.SECRET_KEY for obj in objects)


def crypto_users(context: Context) -> set[str]:
    """Return the names of all crypto users."""
    return {user.name for user in context.hsm.users() if user.role is Role.CRYPTO_USER}


def require_free_label(obj: HsmObject, others: Sequence[HsmObject]) -> None:
    """Refuse a label that the owner already uses for a private or secret key; ``others`` have that label.

    Raises:
        HsmError: ``ATTRIBUTE_VALUE_INVALID``.
    """
    for other in others:
        if other.owner == obj.owner and other.object_class is not ObjectClass.PUBLIC_KEY:
            raise HsmError(
                ReturnCode.ATTRIBUTE_VALUE_INVALID,
                f"The label {obj.label!r} is in use by {other}: choose another, or delete that key first.",
                finding=NO_FINDING,
            )


def _require_users(obj: HsmObject, names: Collection[str]) -> None:
    """Refuse a new key if its owner or a shared user was deleted while it was created."""
    if obj.owner not in names:
        raise not_logged_in()

    missing = sorted(obj.shared_with - set(names))
    if missing:
        raise HsmError(
            ReturnCode.ARGUMENTS_BAD,
            f"There is no crypto-user {missing[0]!r} any more to share {obj} with.",
            finding=NO_FINDING,
        )


def require_room(new: Sequence[HsmObject], count: Callable[[bool], int], profile: Profile) -> None:
    """Refuse token keys beyond the HSM's capacity.

    Args:
        count: returns the number of stored asymmetric keys for True, and of all stored keys for False.

    Raises:
        HsmError: ``DEVICE_MEMORY``.
    """
    if not new:
        return

    stored = count(False)
    if stored + len(new) > profile.keys:
        raise _no_room(profile, profile.keys, "persistent keys", stored)

    if asymmetric := _count_asymmetric(new):
        stored = count(True)
        if stored + asymmetric > profile.asymmetric_keys:
            kind = "persistent asymmetric keys, counting each half of a pair"
            raise _no_room(profile, profile.asymmetric_keys, kind, stored)


def _no_room(profile: Profile, limit: int, kind: str, stored: int) -> HsmError:
    return HsmError(
        ReturnCode.DEVICE_MEMORY,
        f"An HSM of the type {profile.hsm_type} holds at most {limit:,} {kind}; this one has {stored:,}. "
        "Delete keys that nobody needs any more (`hsmbridge key delete`), "
        "or keep keys wrapped outside the HSM (`hsmbridge key wrap`) and unwrap each only while you use it.",
        finding="full-hsm",
    )


def require_kind(attributes: Attributes, mode: Mode, profile: Profile) -> None:
    """Refuse keys that the HSM's mode or type does not have.

    Raises:
        HsmError: ``KEY_TYPE_INCONSISTENT`` for the key's type, ``KEY_SIZE_RANGE`` for a small RSA key in FIPS mode.
    """
    key_type = KeyType(number(attributes, Attribute.KEY_TYPE))
    if key_type in profile.key_bans:
        raise HsmError(
            ReturnCode.KEY_TYPE_INCONSISTENT,
            f"This HSM has no {key_type.title} keys: {profile.key_bans[key_type]}.",
            finding=finding_of_kind(attributes) or "unsupported-key",
        )

    if mode is Mode.FIPS and key_type in FIPS_KEY_BANS:
        raise HsmError(
            ReturnCode.KEY_TYPE_INCONSISTENT,
            f"This HSM is in FIPS mode, which has no {key_type.title} keys: {FIPS_KEY_BANS[key_type]}.",
            finding="fips-ed25519",
        )
    if mode is Mode.FIPS and key_type is KeyType.RSA and number(attributes, Attribute.MODULUS_BITS) < MIN_RSA_BITS:
        raise HsmError(
            ReturnCode.KEY_SIZE_RANGE,
            f"This HSM is in FIPS mode, which has no RSA keys below {MIN_RSA_BITS} bits; "
            f"this one has {number(attributes, Attribute.MODULUS_BITS)}.",
            finding="fips-small-rsa",
        )
