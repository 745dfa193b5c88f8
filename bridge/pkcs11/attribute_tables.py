"""The attributes that AWS's library supports, by call and kind of key (user guide, "pkcs11-attributes-interpreting").

The engine accepts more. This module tells what a template or a read needs beyond AWS's tables.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from enum import Enum
from typing import NamedTuple

from bridge.engine import Attribute, KeyType, ObjectClass, ReturnCode
from bridge.pkcs11.attributes import RECOVER, RSA_SECRETS, attribute_name
from bridge.pkcs11.constants import CK_FALSE, Cka

A = Attribute


class Call(Enum):
    """The calls that make keys; each has a table."""

    GENERATE = "generated"
    CREATE = "imported"
    UNWRAP = "unwrapped"
    DERIVE = "derived"


class Kind(Enum):
    """The columns of the tables."""

    EC_PRIVATE = "EC private key"
    EC_PUBLIC = "EC public key"
    RSA_PRIVATE = "RSA private key"
    RSA_PUBLIC = "RSA public key"
    ML_DSA_PRIVATE = "ML-DSA private key"
    ML_DSA_PUBLIC = "ML-DSA public key"
    AES = "AES key"
    DES3 = "triple DES key"
    GENERIC = "generic secret"


class Finding(NamedTuple):
    """The use of a finding by a template, and the code with which AWS's library answers it."""

    row: str
    detail: str
    code: ReturnCode = ReturnCode.TEMPLATE_INCONSISTENT


_KINDS: Mapping[tuple[object, object], Kind] = {
    (ObjectClass.PRIVATE_KEY, KeyType.EC): Kind.EC_PRIVATE,
    (ObjectClass.PUBLIC_KEY, KeyType.EC): Kind.EC_PUBLIC,
    (ObjectClass.PRIVATE_KEY, KeyType.EC_EDWARDS): Kind.EC_PRIVATE,
    (ObjectClass.PUBLIC_KEY, KeyType.EC_EDWARDS): Kind.EC_PUBLIC,
    (ObjectClass.PRIVATE_KEY, KeyType.RSA): Kind.RSA_PRIVATE,
    (ObjectClass.PUBLIC_KEY, KeyType.RSA): Kind.RSA_PUBLIC,
    (ObjectClass.PRIVATE_KEY, KeyType.ML_DSA): Kind.ML_DSA_PRIVATE,
    (ObjectClass.PUBLIC_KEY, KeyType.ML_DSA): Kind.ML_DSA_PUBLIC,
    (ObjectClass.SECRET_KEY, KeyType.AES): Kind.AES,
    (ObjectClass.SECRET_KEY, KeyType.DES3): Kind.DES3,
    (ObjectClass.SECRET_KEY, KeyType.GENERIC_SECRET): Kind.GENERIC,
}

_Numbers = set[int]

_OF_ALL: _Numbers = {A.CLASS, A.KEY_TYPE, A.LABEL, A.ID, A.TOKEN, A.PRIVATE, A.MODIFIABLE, A.DESTROYABLE}
# The engine refuses these in a template, as AWS does.
_COMPUTED: _Numbers = {A.LOCAL, A.ALWAYS_SENSITIVE, A.NEVER_EXTRACTABLE, A.CHECK_VALUE}

_PRIVATE: _Numbers = {A.SIGN, A.SENSITIVE, A.EXTRACTABLE, A.WRAP_WITH_TRUSTED}
_PUBLIC: _Numbers = {A.VERIFY, A.TRUSTED}
_EC_PRIVATE = _PRIVATE | {A.DERIVE, A.UNWRAP_TEMPLATE}
_EC_PUBLIC = _PUBLIC | {A.DERIVE, A.WRAP_TEMPLATE}
_RSA_PRIVATE = _EC_PRIVATE | {A.DECRYPT, A.UNWRAP}
_RSA_PUBLIC = _EC_PUBLIC | {A.ENCRYPT, A.WRAP}
_GENERIC = _PRIVATE | {A.VERIFY, A.DERIVE}
_CIPHER = _RSA_PRIVATE | _RSA_PUBLIC

_SUPPORTED: Mapping[Call, Mapping[Kind, _Numbers]] = {
    Call.GENERATE: {
        Kind.EC_PRIVATE: _RSA_PRIVATE,
        Kind.EC_PUBLIC: _RSA_PUBLIC | {A.EC_PARAMS},
        Kind.RSA_PRIVATE: _RSA_PRIVATE,
        Kind.RSA_PUBLIC: _RSA_PUBLIC | {A.MODULUS_BITS, A.PUBLIC_EXPONENT},
        Kind.ML_DSA_PRIVATE: _PRIVATE | {Cka.CLOUDHSM_PARAMETER_SET, A.PARAMETER_SET},
        Kind.ML_DSA_PUBLIC: _PUBLIC | {Cka.CLOUDHSM_PARAMETER_SET, A.PARAMETER_SET},
        Kind.AES: _CIPHER | {A.VALUE_LEN},
        Kind.DES3: _CIPHER,
        Kind.GENERIC: _GENERIC | {A.VALUE_LEN},
    },
    Call.CREATE: {
        Kind.EC_PRIVATE: _EC_PRIVATE | {A.EC_PARAMS, A.VALUE},
        Kind.EC_PUBLIC: _EC_PUBLIC | {A.EC_PARAMS, A.EC_POINT},
        Kind.RSA_PRIVATE: _RSA_PRIVATE | {A.MODULUS, A.PUBLIC_EXPONENT, *RSA_SECRETS},
        Kind.RSA_PUBLIC: _RSA_PUBLIC | {A.MODULUS, A.PUBLIC_EXPONENT},
        Kind.AES: _CIPHER | {A.VALUE},
        Kind.DES3: _CIPHER | {A.VALUE},
        Kind.GENERIC: _GENERIC | {A.VALUE},
    },
    Call.UNWRAP: {
        Kind.EC_PRIVATE: _EC_PRIVATE,
        Kind.RSA_PRIVATE: _RSA_PRIVATE,
        Kind.AES: _CIPHER,
        Kind.DES3: _CIPHER,
        Kind.GENERIC: _GENERIC,
    },
    Call.DERIVE: {
        Kind.AES: _CIPHER | {A.VALUE_LEN},
        Kind.DES3: _CIPHER,
        Kind.GENERIC: _GENERIC | {A.VALUE_LEN},
    },
}

# The attributes that a call's table has no line for.
_NEVER_LISTED: _Numbers = {A.DERIVE_TEMPLATE, A.PUBLIC_KEY_INFO}
_OF_KEY_WRAPPING: _Numbers = {A.WRAP_TEMPLATE, A.UNWRAP_TEMPLATE, A.TRUSTED, A.WRAP_WITH_TRUSTED}
_UNLISTED: Mapping[Call, _Numbers] = {
    Call.GENERATE: _NEVER_LISTED,
    Call.CREATE: _NEVER_LISTED,
    Call.UNWRAP: _NEVER_LISTED | _OF_KEY_WRAPPING,
    Call.DERIVE: _NEVER_LISTED | _OF_KEY_WRAPPING,
}

_RSA_NUMBERS: _Numbers = {A.MODULUS, A.PUBLIC_EXPONENT}
_ALWAYS_READABLE = _OF_ALL | (_COMPUTED - {A.CHECK_VALUE}) | {A.DERIVE_TEMPLATE}
_READABLE: Mapping[Kind, _Numbers] = {
    Kind.EC_PRIVATE: _EC_PRIVATE | {A.EC_PARAMS, A.VALUE, A.CHECK_VALUE},
    Kind.EC_PUBLIC: _EC_PUBLIC | {A.EC_PARAMS, A.EC_POINT, A.CHECK_VALUE},
    Kind.RSA_PRIVATE: _RSA_PRIVATE | _RSA_NUMBERS | {Cka.SIGN_RECOVER, A.CHECK_VALUE, *RSA_SECRETS},
    Kind.RSA_PUBLIC: _RSA_PUBLIC | _RSA_NUMBERS | {Cka.VERIFY_RECOVER, A.MODULUS_BITS, A.CHECK_VALUE},
    # The table gives no way to read an ML-DSA public key, which is hard to believe.
    Kind.ML_DSA_PRIVATE: _PRIVATE | {Cka.CLOUDHSM_PARAMETER_SET},
    Kind.ML_DSA_PUBLIC: _PUBLIC | {Cka.CLOUDHSM_PARAMETER_SET, A.PUBLIC_KEY_INFO},
    Kind.AES: _CIPHER | {A.VALUE, A.VALUE_LEN, A.CHECK_VALUE},
    Kind.DES3: _CIPHER | {A.VALUE, A.CHECK_VALUE},
    Kind.GENERIC: _GENERIC | {A.VALUE, A.VALUE_LEN, A.TRUSTED},
}

DOUBTFUL_READS: Mapping[int, str] = {
    A.WRAP_TEMPLATE: "template-read",
    A.UNWRAP_TEMPLATE: "template-read",
    A.DERIVE_TEMPLATE: "template-read",
    Cka.SIGN_RECOVER: "recover-read",
    Cka.VERIFY_RECOVER: "recover-read",
}
"""The findings for attributes that two libraries do not read from AWS's, although its table or its sample does."""


def kind_of(object_class: object, key_type: object) -> Kind | None:
    """Return the column for a class and a type of key; None if the tables have none."""
    return _KINDS.get((object_class, key_type))


def is_readable(kind: Kind, number: int) -> bool:
    """Return whether ``C_GetAttributeValue`` of AWS's library knows an attribute of a key, if only as sensitive."""
    return number in _ALWAYS_READABLE or number in _READABLE[kind]


def findings_in(call: Call, kind: Kind | None, template: Mapping[int, object]) -> Iterator[Finding]:
    """Yield the findings that a template uses; its values are as the program gave them."""
    if kind is None or kind not in _SUPPORTED[call]:
        return

    supported = _OF_ALL | _COMPUTED | _SUPPORTED[call][kind]
    for number, value in template.items():
        detail = f"{attribute_name(number)} of {call.value} {kind.value}s"
        if _is_in_doubt(call, kind, number, value):
            yield Finding("doubtful-attribute", detail)
        elif number not in supported:
            yield Finding("unsupported-attribute", detail)
        elif number == A.SENSITIVE and value == CK_FALSE and _is_always_sensitive(call, kind):
            code = ReturnCode.ATTRIBUTE_VALUE_INVALID
            yield Finding("unsupported-attribute", f"CKA_SENSITIVE false of {call.value} {kind.value}s", code)
        elif value == CK_FALSE and _was_always_true(call, number):
            yield Finding("default-only-attribute", detail)


def _is_in_doubt(call: Call, kind: Kind, number: int, value: object) -> bool:
    """Return whether AWS's pages leave it open that an attribute is refused."""
    if number == A.DERIVE and kind in (Kind.EC_PUBLIC, Kind.RSA_PUBLIC):
        return value != CK_FALSE  # the tables allow it, and the page "modify-attr" does not
    if number == A.EXTRACTABLE and number not in _SUPPORTED[call][kind]:
        return True  # cloudhsm-cli shows it on public keys, and a vendor's walkthrough sets it
    if number in RECOVER:
        return False  # Mastercard's pkcs11-tools had to remove them, although they were false
    if number == A.VALUE_LEN and kind is Kind.DES3:
        return True  # a published probe generated such keys with their length
    if number in _UNLISTED[call]:
        return not (number == A.TRUSTED and value == CK_FALSE)

    # Libraries set every flag, and no report shows that client SDK 5 refuses another that is false.
    return value == CK_FALSE and number not in _OF_ALL | _COMPUTED | _SUPPORTED[call][kind]


def _is_always_sensitive(call: Call, kind: Kind) -> bool:
    return call is Call.DERIVE or (call is Call.GENERATE and kind in (Kind.EC_PRIVATE, Kind.RSA_PRIVATE))


def _was_always_true(call: Call, number: int) -> bool:
    """Return whether footnote 1, "only to the default value", is in the tables of client SDK 3 and not in today's."""
    return number == A.MODIFIABLE or (number == A.DESTROYABLE and call is Call.DERIVE)
