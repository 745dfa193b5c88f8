"""PKCS#11 attributes: their names, numbers and values.

Sources: PKCS#11 v3.1, section 4; user guide, "java-lib-attributes_5" and "cloudhsm_cli-key-attributes-table".
"""

from __future__ import annotations

from collections.abc import Mapping
from enum import IntEnum

from bridge.engine.errors import HsmError, ReturnCode

Template = tuple[tuple["Attribute", "Value"], ...]
"""Attributes inside an attribute, sorted by number."""

Value = bool | int | str | bytes | Template


class ObjectClass(IntEnum):
    """``CKO_`` numbers of the classes that an HSM holds."""

    PUBLIC_KEY = 2
    PRIVATE_KEY = 3
    SECRET_KEY = 4


class KeyType(IntEnum):
    """``CKK_`` numbers of the supported key types."""

    RSA = 0x00
    EC = 0x03
    GENERIC_SECRET = 0x10
    DES3 = 0x15
    AES = 0x1F
    EC_EDWARDS = 0x40
    ML_KEM = 0x49
    ML_DSA = 0x4A

    @property
    def title(self) -> str:
        """The name of the type in messages."""
        return _TITLES[self]

    @property
    def at_aws(self) -> KeyType:
        """The type that AWS's clients show: for them, an Ed25519 key is an EC key."""
        if self is KeyType.EC_EDWARDS:
            return KeyType.EC
        return self


_TITLES: Mapping[int, str] = {
    **{known: known.name for known in KeyType},
    KeyType.GENERIC_SECRET: "generic secret",
    KeyType.DES3: "triple DES",
    KeyType.EC_EDWARDS: "Ed25519",
    KeyType.ML_KEM: "ML-KEM",
    KeyType.ML_DSA: "ML-DSA",
}

KEY_TYPES = tuple(known for known in KeyType if known is not KeyType.ML_KEM)
"""The types that a caller can name. CloudHSM has no ML-KEM; only KMS has."""


class Attribute(IntEnum):
    """``CKA_`` numbers; every door uses these names, without the prefix."""

    CLASS = 0x000
    TOKEN = 0x001
    PRIVATE = 0x002
    LABEL = 0x003
    VALUE = 0x011
    TRUSTED = 0x086
    KEY_TYPE = 0x100
    ID = 0x102
    SENSITIVE = 0x103
    ENCRYPT = 0x104
    DECRYPT = 0x105
    WRAP = 0x106
    UNWRAP = 0x107
    SIGN = 0x108
    VERIFY = 0x10A
    DERIVE = 0x10C
    MODULUS = 0x120
    MODULUS_BITS = 0x121
    PUBLIC_EXPONENT = 0x122
    PUBLIC_KEY_INFO = 0x129
    VALUE_LEN = 0x161
    EXTRACTABLE = 0x162
    LOCAL = 0x163
    NEVER_EXTRACTABLE = 0x164
    ALWAYS_SENSITIVE = 0x165
    MODIFIABLE = 0x170
    DESTROYABLE = 0x172
    EC_PARAMS = 0x180
    EC_POINT = 0x181
    WRAP_WITH_TRUSTED = 0x210
    PARAMETER_SET = 0x61D
    WRAP_TEMPLATE = 0x4000_0211
    UNWRAP_TEMPLATE = 0x4000_0212
    DERIVE_TEMPLATE = 0x4000_0213
    CHECK_VALUE = 0x90
    # Vendor-defined: the doors need them, and PKCS#11 has none.
    PRIVATE_KEY_INFO = 0x8000_0001
    CREATED = 0x8000_0002


Attributes = Mapping[Attribute, Value]


def number(attributes: Attributes, name: Attribute) -> int:
    """Return an attribute that is a number.

    Raises:
        KeyError: if it is absent.
    """
    value = attributes[name]
    if not isinstance(value, int):
        raise AssertionError(f"{name.name} is not a number")
    return int(value)


def required_number(template: Attributes, name: Attribute, need: str) -> int:
    """Return a number from a new key's template.

    Raises:
        HsmError: ``TEMPLATE_INCOMPLETE`` if it is absent; the message begins with ``need``.
    """
    if name not in template:
        raise HsmError(ReturnCode.TEMPLATE_INCOMPLETE, f"{need}, the attribute {name.name}.")
    return number(template, name)


def key_type_of(attributes: Attributes) -> KeyType:
    """Return the requested ``KEY_TYPE``.

    Raises:
        HsmError: ``TEMPLATE_INCOMPLETE`` if it is absent, ``ATTRIBUTE_VALUE_INVALID`` if it is not in ``KEY_TYPES``.
    """
    value = required_number(attributes, Attribute.KEY_TYPE, "The new key needs its type")
    if value not in KEY_TYPES:
        raise HsmError(ReturnCode.ATTRIBUTE_VALUE_INVALID, f"There is no KEY_TYPE 0x{value:x}.")
    return KeyType(value)


def template(attributes: Attributes, name: Attribute) -> Template:
    """Return an attribute that is a template; empty if it is absent, as on keys older than the attribute."""
    value = attributes.get(name, ())
    if not isinstance(value, tuple):
        raise AssertionError(f"{name.name} is not a template")
    return value
