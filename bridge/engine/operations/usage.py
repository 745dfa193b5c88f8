"""Check that a key's attributes, type and quorum values, and the HSM's mode, allow a use."""

from __future__ import annotations

from collections.abc import Callable, Collection
from typing import Any

from bridge.engine.errors import NO_FINDING, HsmError, ReturnCode
from bridge.engine.keys.attributes import Attribute, KeyType, ObjectClass
from bridge.engine.mechanisms import Mechanism, MechanismType, mechanism
from bridge.engine.mechanisms.parameters import Parameter
from bridge.engine.model.objects import HsmObject
from bridge.engine.model.profiles import Mode
from bridge.engine.model.templates import class_name
from bridge.engine.operations.context import Context

Function = Callable[..., Any]

_MAY_SIGN = frozenset({Attribute.ENCRYPT, Attribute.DECRYPT, Attribute.DERIVE})
"""Uses whose results could be turned into a signature."""

_ATTRIBUTE_OPTIONS = {
    ObjectClass.PRIVATE_KEY: "--private-attributes",
    ObjectClass.PUBLIC_KEY: "--public-attributes",
    ObjectClass.SECRET_KEY: "--attributes",
}

_NOT_IN_FIPS = {
    KeyType.DES3: "fips-triple-des",
    KeyType.RSA: "fips-pkcs1-encryption",
    KeyType.EC: "ecdsa-weak-hash",
    KeyType.EC_EDWARDS: "fips-ed25519",
    KeyType.GENERIC_SECRET: "fips-short-secret",
}
"""The finding for each mechanism with a ``fips_ban``."""


def check_usage(
    context: Context,
    obj: HsmObject,
    usage: Attribute,
    number: int,
    parameter: Parameter | None,
    data: bytes | memoryview = b"",
) -> Function:
    """Check a use, and return the mechanism's function; ``usage`` is the required attribute, such as ``SIGN``.

    Raises:
        HsmError: the codes that :class:`Session` lists for the use of a key.
        HsmError: ``QUORUM_REQUIRED`` if the key signs only with approvals, and this use could make a signature.
    """
    entry = mechanism(number)
    operation = usage.name.lower()
    offered = getattr(entry, operation)
    if offered and obj.key_type not in entry.key_types:
        # First, since the rules of FIPS mode read the attributes of the right type.
        _require_use(obj, usage, entry.key_types, entry.type.name)
    function: Function = check_mechanism(context, entry, operation, offered, obj.attributes, data)
    _require_use(obj, usage, entry.key_types, entry.type.name)

    if not isinstance(parameter, entry.parameter or type(None)):
        raise _wrong_parameter(entry, parameter)
    if entry.key_types_of is not None:
        _require_use(obj, usage, entry.key_types_of(parameter), f"{entry.type.name} with this parameter")

    if obj.quorum.use and usage in _MAY_SIGN:
        _require_no_signature(obj, entry.type)
    if Attribute.TOKEN in obj.allowed:
        context.check_copies(obj)
    return function


def check_mechanism[F: Function](
    context: Context, entry: Mechanism, operation: str, function: F | None, *given: object
) -> F:
    """Return ``function``, if the mechanism has it and the HSM's mode allows it.

    Args:
        operation: names the entry's field, such as ``encrypt``.
        given: goes to the entry's ``fips_ban_on``.

    Raises:
        HsmError: ``MECHANISM_INVALID`` if ``function`` is None, or FIPS mode forbids the operation.
    """
    verb = operation.replace("_", " ")
    if function is None:
        raise HsmError(ReturnCode.MECHANISM_INVALID, f"{entry.type.name} does not {verb}; choose another mechanism.")

    if entry.fips_ban is None or operation not in entry.fips_ban_covers:
        return function
    if entry.fips_ban_on is not None and not entry.fips_ban_on(*given):
        return function

    (key_type,) = entry.key_types
    finding = _NOT_IN_FIPS[key_type]
    is_fips = context.hsm.settings.mode is Mode.FIPS
    if not is_fips or (key_type is KeyType.EC and context.settings.weak_hash):
        context.record_finding(finding)
        return function

    raise HsmError(
        ReturnCode.MECHANISM_INVALID,
        f"This HSM is in FIPS mode, which does not allow {entry.type.name} to {verb}: {entry.fips_ban}.",
        finding=finding,
    )


def _wrong_parameter(entry: Mechanism, parameter: Parameter | None) -> HsmError:
    if entry.parameter is None:
        message = f"{entry.type.name} takes no parameter."
    elif parameter is None:
        message = f"{entry.type.name} needs a parameter."
    else:
        message = f"{entry.type.name} takes another kind of parameter."
    return HsmError(ReturnCode.MECHANISM_PARAM_INVALID, message, finding=NO_FINDING)


def _require_use(obj: HsmObject, usage: Attribute, key_types: Collection[KeyType], mechanism: str) -> None:
    if obj.key_type not in key_types:
        either = " or ".join(key_type.title for key_type in sorted(key_types))
        # A software provider computes an HMAC with the bytes of any secret key.
        takes_any_secret = KeyType.GENERIC_SECRET in key_types and obj.object_class is ObjectClass.SECRET_KEY
        raise HsmError(
            ReturnCode.KEY_TYPE_INCONSISTENT,
            f"{mechanism} works with {either} keys; the type of {obj} is {obj.key_type.title}.",
            finding="unsupported-key" if takes_any_secret else NO_FINDING,
        )

    if usage not in obj.allowed:
        remedy = f"Use a key that has {usage.name}=true."
        if usage in obj.attributes:
            reason = f"its attribute {usage.name} is false"
            remedy += _how_to_allow(obj, usage)
        else:
            reason = f"a {class_name(obj.object_class)} has no attribute {usage.name}"
        raise HsmError(
            ReturnCode.KEY_FUNCTION_NOT_PERMITTED,
            f"{obj} may not be used for {mechanism}: {reason}. {remedy}",
            detail=reason,
        )


def _how_to_allow(obj: HsmObject, usage: Attribute) -> str:
    """Return sentences on how a key gets the attribute for a use."""
    if usage is Attribute.DERIVE and obj.object_class is ObjectClass.PUBLIC_KEY:
        return ""

    name = usage.name.lower()
    advice = (
        f" Make one with `{_ATTRIBUTE_OPTIONS[obj.object_class]} {name}=true` on the command line, "
        f"or set `KeyAttribute.{usage.name}` in Java or `CKA_{usage.name}` in PKCS#11."
    )
    # A command does not see the session keys of a program.
    if Attribute.TOKEN in obj.allowed and Attribute.MODIFIABLE in obj.allowed:
        # Without the key's reference: if the command is pasted for another home, that would name another key.
        terms = f"attr.label=LABEL attr.class={class_name(obj.object_class).replace(' ', '-')}"
        command = f"hsmbridge key set-attribute --filter {terms} --name {name} --value true"
        advice += f" Its owner can also change this key: `{command}`."
    return advice


def _require_no_signature(obj: HsmObject, mechanism: MechanismType) -> None:
    """Refuse uses that could compute the signatures of a key that needs approvals to sign.

    These are raw RSA, and every use of a secret key: a CMAC is the last block of a CBC encryption, and the counter KDF
    returns a CMAC or HMAC.
    """
    signs = obj.object_class is ObjectClass.SECRET_KEY and Attribute.SIGN in obj.allowed
    if signs or mechanism is MechanismType.RSA_X_509:
        raise HsmError(
            ReturnCode.QUORUM_REQUIRED,
            "Quorum approval is required for this operation: "
            f"{obj} signs with approvals only, and this could make a signature. "
            "Use a secret key with SIGN false, or an RSA key with RSA_PKCS_OAEP.",
        )
