"""Access rules: who may do what with which key. No door decides this itself."""

from __future__ import annotations

from collections.abc import Callable, Collection, Sequence

from bridge.engine.attributes import Attribute, Attributes, KeyType, ObjectClass, number
from bridge.engine.errors import HsmError, ReturnCode
from bridge.engine.limits import MIN_RSA_BITS
from bridge.engine.objects import HsmObject
from bridge.engine.session_state import not_logged_in
from bridge.engine.settings import FIPS_KEY_BANS, PROFILES, HsmType, Mode, Profile, Settings


def is_visible(obj: HsmObject, user: str) -> bool:
    """Return whether a crypto user sees a key: own keys, shared keys, and every public key."""
    return obj.owner == user or user in obj.shared_with or obj.object_class is ObjectClass.PUBLIC_KEY


def require_owner(obj: HsmObject, user: str) -> None:
    """Refuse to manage, wrap or derive from a key that somebody else owns: ``ACTION_PROHIBITED``."""
    if obj.owner != user:
        raise HsmError(
            ReturnCode.ACTION_PROHIBITED,
            f"Only its owner, crypto user {obj.owner!r}, shares, changes, destroys, exports or derives from {obj}.",
        )


def require_shareable(obj: HsmObject, user: str) -> None:
    """Refuse to share another's key, a public key or a session key: ``ACTION_PROHIBITED``."""
    require_owner(obj, user)
    if obj.object_class is ObjectClass.PUBLIC_KEY:
        raise HsmError(ReturnCode.ACTION_PROHIBITED, f"{obj} is a public key, which every crypto user may use.")
    if not obj.attributes[Attribute.TOKEN]:
        raise HsmError(
            ReturnCode.ACTION_PROHIBITED,
            f"{obj} is a session key, which only its own session sees; set token to true, then share it.",
        )


def require_users(obj: HsmObject, names: Collection[str]) -> None:
    """Refuse a new key if its owner or a shared user was deleted while it was created."""
    if obj.owner not in names:
        raise not_logged_in()
    missing = sorted(obj.shared_with - set(names))
    if missing:
        raise HsmError(
            ReturnCode.ARGUMENTS_BAD, f"There is no crypto-user {missing[0]!r} any more to share {obj} with."
        )


def require_free_label(obj: HsmObject, others: Sequence[HsmObject]) -> None:
    """Refuse a label that the owner already uses for a private or secret key; ``others`` have that label."""
    for other in others:
        if other.owner == obj.owner and other.object_class is not ObjectClass.PUBLIC_KEY:
            raise HsmError(
                ReturnCode.ATTRIBUTE_VALUE_INVALID,
                f"The label {obj.label!r} is in use by {other}: choose another, or delete that key first.",
            )


def require_destroyable(obj: HsmObject) -> None:
    """Refuse to destroy a key whose attribute ``DESTROYABLE`` is false: ``ACTION_PROHIBITED``."""
    if Attribute.DESTROYABLE not in obj.allowed:
        raise HsmError(ReturnCode.ACTION_PROHIBITED, f"The attribute DESTROYABLE of {obj} is false.")


def require_implicit_import(settings: Settings) -> None:
    """Refuse to import an operation's private or secret key while implicit import is off: ``ACTION_PROHIBITED``."""
    if not settings.implicit_import:
        raise HsmError(
            ReturnCode.ACTION_PROHIBITED,
            "The HSM works with its own keys only, because implicit import is switched off. Import the key first: "
            "with a KeyFactory or SecretKeyFactory, with setKeyEntry of a CloudHSM keystore, or with "
            "`hsmbridge import FILE`. `hsmbridge configure --enable-implicit-import` switches implicit import on.",
        )


_CHECK_OFF = (
    "`hsmbridge configure --disable-key-availability-check`, or in the program "
    "`withOptions(OptionalParameters.KEY_AVAILABILITY_CHECK, true)`"
)


def require_room_for_copies(min_hsms: int, hsms: int) -> None:
    """Refuse a new token key that must be on more HSMs than there are (user guide, "manage-key-sync")."""
    if min_hsms > hsms:
        raise HsmError(
            ReturnCode.FUNCTION_FAILED,
            "Cannot perform the requested key operation as the key must be available on at least "
            f"{min_hsms} HSMs. Either increase the number of HSMs in the cluster, or disable the key availability "
            f"check: {_CHECK_OFF}. An HSM that lacks the key's owner does not count: see `hsmbridge user list`.",
        )


def require_available(min_hsms: int, hsms: int) -> None:
    """Refuse to find a token key that is on too few HSMs: ``FUNCTION_FAILED``."""
    if min_hsms > hsms:
        raise HsmError(
            ReturnCode.FUNCTION_FAILED,
            f"Key does not meet the availability requirements: it is on {hsms} of the running HSMs, and must be on "
            f"{min_hsms}. Start or add an HSM, or switch the key availability check off: {_CHECK_OFF}.",
        )


def mode_of(hsm_type: HsmType, mode: Mode | None) -> Mode:
    """Return the requested mode, or the type's default; raises ``ARGUMENTS_BAD`` if the type lacks it."""
    modes = PROFILES[hsm_type].modes
    if mode is not None and mode not in modes:
        raise HsmError(
            ReturnCode.ARGUMENTS_BAD,
            f"An HSM of the type {hsm_type} does not exist in the mode {mode}: it has {', '.join(modes)}.",
        )
    return modes[0] if mode is None else mode


def require_room(new: Sequence[HsmObject], count: Callable[[bool], int], profile: Profile) -> None:
    """Refuse token keys beyond the HSM's capacity; ``count`` returns the number of all, or of asymmetric, keys."""
    pairs = sum(obj.object_class is not ObjectClass.SECRET_KEY for obj in new)
    for asymmetric, added, limit, kind in (
        (False, len(new), profile.keys, "persistent keys"),
        (True, pairs, profile.asymmetric_keys, "persistent asymmetric keys, counting each half of a pair"),
    ):
        if added and (stored := count(asymmetric)) + added > limit:
            raise HsmError(
                ReturnCode.DEVICE_MEMORY,
                f"An HSM of the type {profile.hsm_type} holds at most {limit:,} {kind}; this one has {stored:,}. "
                "Delete keys that nobody needs any more (`hsmbridge key delete`), or make session keys (TOKEN=false), "
                "which do not count.",
            )


def require_kind(attributes: Attributes, mode: Mode, profile: Profile) -> None:
    """Refuse keys that the HSM's mode or type does not have: ``KEY_TYPE_INCONSISTENT``, ``KEY_SIZE_RANGE``."""
    key_type = KeyType(number(attributes, Attribute.KEY_TYPE))
    if key_type in profile.key_bans:
        raise HsmError(
            ReturnCode.KEY_TYPE_INCONSISTENT,
            f"This HSM has no {key_type.title} keys: {profile.key_bans[key_type]}.",
        )
    if mode is Mode.FIPS and key_type in FIPS_KEY_BANS:
        raise HsmError(
            ReturnCode.KEY_TYPE_INCONSISTENT,
            f"This HSM is in FIPS mode, which has no {key_type.title} keys: {FIPS_KEY_BANS[key_type]}.",
        )
    if mode is Mode.FIPS and key_type is KeyType.RSA and number(attributes, Attribute.MODULUS_BITS) < MIN_RSA_BITS:
        raise HsmError(
            ReturnCode.KEY_SIZE_RANGE,
            f"This HSM is in FIPS mode, which has no RSA keys below {MIN_RSA_BITS} bits; this one has "
            f"{number(attributes, Attribute.MODULUS_BITS)}.",
        )
