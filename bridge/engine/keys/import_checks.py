"""Parse and check the values of imported and unwrapped keys."""

from __future__ import annotations

import hashlib
import math
import re
import secrets
from typing import cast

from cryptography.exceptions import InternalError, InvalidSignature, UnsupportedAlgorithm
from cryptography.hazmat.primitives.asymmetric.padding import PKCS1v15
from cryptography.hazmat.primitives.asymmetric.rsa import RSAPrivateKey, RSAPublicKey
from cryptography.hazmat.primitives.hashes import SHA256
from cryptography.hazmat.primitives.serialization import load_der_public_key

from bridge.der import encode_identifier
from bridge.engine.errors import NO_FINDING, HsmError, ReturnCode
from bridge.engine.keys.attributes import Attribute, Attributes, KeyType, ObjectClass
from bridge.engine.keys.curves import curve_named
from bridge.engine.keys.material import (
    Key,
    PrivateKey,
    PublicKey,
    check_rsa_bits,
    require_supported,
    type_of,
    unsupported_error,
)
from bridge.engine.keys.private_keys import UnsupportedCurve, UnusableKey, load_private_key
from bridge.engine.keys.secret import check_length, secret_type
from bridge.engine.limits import MAX_ENCODED_KEY_BYTES, MAX_RSA_EXPONENT_BITS

_DIFFIE_HELLMAN = (
    encode_identifier("1.2.840.113549.1.3.1"),  # dhKeyAgreement
    encode_identifier("1.2.840.10046.2.1"),  # dhpublicnumber
)
"""The algorithms of PKCS#3 and X9.42; ``cryptography`` prints a warning for such keys."""

_OID_WITHIN = 32
"""A key's algorithm is within this many bytes of its start."""

_LENGTH = rb"(?:[\x00-\x80]|\x81.|\x82..|\x83...|\x84....)"
_PKCS8 = re.compile(rb"\x30%b\x02%b.\x30" % (_LENGTH, _LENGTH), re.DOTALL)
"""The start of a PrivateKeyInfo; ``cryptography`` accepts older forms too."""
_X509 = re.compile(rb"\x30%b\x30" % _LENGTH, re.DOTALL)
"""The start of a SubjectPublicKeyInfo."""

_MAX_TESTED_KEYS = 1024
_MIN_FACTOR = 2**64  # a smaller composite one can pass the test by chance
_EXPLICIT_CURVE = "that the key spells out"  # stands for a curve's name in a message

_tested_keys: set[bytes] = set()
"""SHA-256 of the RSA keys that were tested: programs import a software key again for each use."""

_MALFORMED = (ValueError, UnsupportedAlgorithm, InternalError)
"""The errors of ``cryptography`` for a malformed key; the last is for an Ed448 key of a wrong length."""


def import_private(der: bytes) -> PrivateKey:
    """Parse and check an unencrypted PKCS#8 private key (RFC 5958).

    Raises:
        HsmError: ``ATTRIBUTE_VALUE_INVALID`` for an invalid key; ``KEY_SIZE_RANGE``, ``KEY_TYPE_INCONSISTENT`` or
            ``CURVE_NOT_SUPPORTED`` for an unsupported one.
    """
    _check_encoding(der)
    try:
        key = _parse_private(der)
    except UnusableKey as error:
        raise _invalid_key(str(error)) from None
    except _MALFORMED as error:
        _refuse_unknown_algorithm(error)
        raise _invalid_key("The value given for import is not a valid unencrypted PKCS#8 private key.") from None

    require_supported(key)
    if not _PKCS8.match(der):
        raise _invalid_key(
            "The private key is in PKCS#1 or SEC 1, not in PKCS#8: `openssl pkcs8 -topk8 -nocrypt` converts it."
        )
    return cast("PrivateKey", key)


def _refuse_unknown_algorithm(error: Exception) -> None:
    """Refuse a valid key whose curve or algorithm is unknown; return if the error has another cause."""
    if isinstance(error, UnsupportedCurve):
        curve_named(error.oid or _EXPLICIT_CURVE)
    elif isinstance(error, UnsupportedAlgorithm):
        _refuse_by_library_text(str(error))


def _refuse_by_library_text(message: str) -> None:
    """Refuse the curve or algorithm that ``cryptography`` lacks, which it names only in the text of its error."""
    oid = re.search(r"\d+(\.\d+)+", message)
    if oid and "Curve" in message:
        curve_named(oid[0])
    if "explicit parameters" in message:
        curve_named(_EXPLICIT_CURVE)
    if oid:
        raise unsupported_error(oid[0])


def _parse_private(der: bytes) -> object:
    """Parse and check a private key; an RSA key's size comes first, because signing with a huge one takes long."""
    key = load_private_key(der)
    if not isinstance(key, RSAPrivateKey):
        return key

    _check_size(key)
    digest = hashlib.sha256(der).digest()
    if digest not in _tested_keys:
        _check_rsa(key)
        if len(_tested_keys) >= _MAX_TESTED_KEYS:
            _tested_keys.clear()
        _tested_keys.add(digest)
    return key


def _check_rsa(key: RSAPrivateKey) -> None:
    """Raise ValueError unless the numbers are one RSA key that works.

    Testing the primes would take ten times as long. A signature of random data is a Fermat test of both factors, which
    a composite one passes only if it was crafted for that.
    """
    numbers = key.private_numbers()
    n = numbers.public_numbers.n
    e = numbers.public_numbers.e
    d = numbers.d
    p = numbers.p
    q = numbers.q

    # First, because OpenSSL must not compute with numbers that do not belong together.
    if min(p, q) < _MIN_FACTOR or p * q != n:
        raise ValueError("The factors are not those of an RSA modulus.")
    if not 1 < e < n or not 1 < d < n or e * d % math.lcm(p - 1, q - 1) != 1:
        raise ValueError("The exponents do not belong together.")
    if numbers.dmp1 != d % (p - 1) or numbers.dmq1 != d % (q - 1) or numbers.iqmp * q % p != 1:
        raise ValueError("The CRT numbers are wrong.")

    data = secrets.token_bytes(SHA256.digest_size)
    try:
        key.public_key().verify(key.sign(data, PKCS1v15(), SHA256()), data, PKCS1v15(), SHA256())
    except InvalidSignature:
        raise ValueError("A factor of the modulus is not prime.") from None


def import_public(der: bytes) -> PublicKey:
    """Parse and check a public key, SubjectPublicKeyInfo (RFC 5280).

    Raises:
        HsmError: like :func:`import_private`.
    """
    _check_encoding(der)
    try:
        key = load_der_public_key(der)
    except _MALFORMED as error:
        _refuse_unknown_algorithm(error)
        raise _invalid_key("The value given for import is not a valid X.509 SubjectPublicKeyInfo.") from None

    require_supported(key)
    if not _X509.match(der):
        raise _invalid_key(
            "The public key is in PKCS#1, not in X.509: `openssl rsa -RSAPublicKey_in -pubout` converts it.",
        )
    _check_size(key)
    return cast("PublicKey", key)


def import_value(template: Attributes) -> Key:
    """Parse and check the key value in a template.

    It has exactly one of ``PRIVATE_KEY_INFO``, ``PUBLIC_KEY_INFO`` and ``VALUE``, or a private key with its public
    half. ``KEY_TYPE`` is the type of ``VALUE``, AES by default.

    Raises:
        HsmError: ``TEMPLATE_INCOMPLETE`` for another set of values, ``KEY_TYPE_INCONSISTENT`` if the key is not of the
            template's type, and like :func:`import_private`.
    """
    private = template.get(Attribute.PRIVATE_KEY_INFO)
    public = template.get(Attribute.PUBLIC_KEY_INFO)
    secret = template.get(Attribute.VALUE)

    if isinstance(private, bytes) and secret is None:
        return _require_type(import_private(private), template)
    if isinstance(public, bytes) and secret is None:
        return _require_type(import_public(public), template)
    if isinstance(secret, bytes) and private is None and public is None:
        return _import_secret(secret, template)
    raise HsmError(
        ReturnCode.TEMPLATE_INCOMPLETE,
        "An imported key needs exactly one of PRIVATE_KEY_INFO, PUBLIC_KEY_INFO and VALUE.",
    )


def parse_unwrapped(template: Attributes, value: bytes) -> Key:
    """Parse and check an unwrapped value: PKCS#8 DER or a secret key's bytes, as the template's ``CLASS`` requires.

    Raises:
        HsmError: ``KEY_SIZE_RANGE`` or ``WRAPPED_KEY_INVALID`` for an invalid value; ``TEMPLATE_INCOMPLETE`` without
            ``CLASS``, and ``TEMPLATE_INCONSISTENT`` if that is neither a private nor a secret key.
    """
    object_class = template.get(Attribute.CLASS)
    if object_class is None:
        raise HsmError(ReturnCode.TEMPLATE_INCOMPLETE, "A key to unwrap needs CLASS, private or secret key.")
    if object_class == ObjectClass.SECRET_KEY:
        return _import_secret(value, template)
    if object_class != ObjectClass.PRIVATE_KEY:
        raise HsmError(ReturnCode.TEMPLATE_INCONSISTENT, "CLASS of a key to unwrap is private or secret key.")

    try:
        key = import_private(value)
        is_named_as_at_aws = template.get(Attribute.KEY_TYPE) == type_of(key).at_aws
        if is_named_as_at_aws:
            return key
        return _require_type(key, template)
    except HsmError as error:
        if error.code is ReturnCode.KEY_SIZE_RANGE:
            raise
        raise HsmError(
            ReturnCode.WRAPPED_KEY_INVALID,
            "The unwrapped value is not a PKCS#8 private key of the template's type: "
            "it was wrapped with another key or mechanism, it was changed, or it is another type of key.",
        ) from None


def _import_secret(value: bytes, template: Attributes) -> bytes:
    check_length(secret_type(template.get(Attribute.KEY_TYPE, KeyType.AES)), len(value))
    return value


def _require_type(key: PrivateKey | PublicKey, template: Attributes) -> PrivateKey | PublicKey:
    expected = template.get(Attribute.KEY_TYPE)
    found = type_of(key)
    if expected is not None and expected != found:
        wanted = next((known.title for known in KeyType if known == expected), "the one that was asked for")
        raise HsmError(
            ReturnCode.KEY_TYPE_INCONSISTENT,
            f"The type of this key is {found.title}, not {wanted}.",
            finding=NO_FINDING,
        )
    return key


def _check_encoding(der: bytes) -> None:
    """Refuse input that must not reach the parser."""
    if len(der) > MAX_ENCODED_KEY_BYTES:
        raise _invalid_key(
            f"An encoded key may not have more than {MAX_ENCODED_KEY_BYTES} bytes; this one has {len(der)}."
        )
    if any(oid in der[:_OID_WITHIN] for oid in _DIFFIE_HELLMAN):
        raise unsupported_error("a Diffie-Hellman key")


def _check_size(key: object) -> None:
    if not isinstance(key, RSAPrivateKey | RSAPublicKey):
        return
    check_rsa_bits(key.key_size, private=isinstance(key, RSAPrivateKey))

    if isinstance(key, RSAPrivateKey):
        key = key.public_key()
    numbers = key.public_numbers()
    if numbers.n % 2 == 0:
        raise _invalid_key("The modulus is even: it is not a product of two odd primes.")
    if numbers.e.bit_length() > MAX_RSA_EXPONENT_BITS:
        raise _invalid_key(
            f"The public exponent of an RSA key has at most {MAX_RSA_EXPONENT_BITS} bits; "
            f"this one has {numbers.e.bit_length()}."
        )


def _invalid_key(message: str) -> HsmError:
    return HsmError(ReturnCode.ATTRIBUTE_VALUE_INVALID, message, finding=NO_FINDING)
