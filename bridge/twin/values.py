"""Make the values of a twin's keys, also in sizes that a cluster can only import."""

from __future__ import annotations

import math
from contextlib import suppress
from typing import SupportsInt

from cryptography.hazmat.primitives.asymmetric import ec, ed25519, rsa

from bridge.der import octets
from bridge.engine import Attribute, HsmError, KeyType
from bridge.engine.keys.attributes import Attributes, key_type_of, number
from bridge.engine.keys.curves import curve_of
from bridge.engine.keys.material import Key, PublicKey
from bridge.engine.limits import MAX_DATA_BYTES, MAX_RSA_BITS, MAX_RSA_EXPONENT_BITS
from bridge.engine.mechanisms import MECHANISMS
from bridge.engine.notations import with_cli_names
from bridge.twin.attributes import Uncopyable

_GENERATORS = {kind: row for row in MECHANISMS.values() if row.check for kind in row.key_types}

_MIN_RSA_BITS = 512
_USUAL_EXPONENT = 65537


def require_size(facts: Attributes) -> None:
    """Check that a value can be made for a key's type and size.

    Raises:
        Uncopyable: with the rule that the size breaks.
    """
    key_type = key_type_of(facts)
    if key_type is KeyType.RSA:
        _require_rsa_size(facts)
        return
    if key_type is KeyType.GENERIC_SECRET and not 0 < number(facts, Attribute.VALUE_LEN) <= MAX_DATA_BYTES:
        raise Uncopyable(f"a generic secret has 1 to {MAX_DATA_BYTES:,} bytes")

    check = _GENERATORS[key_type].check
    assert check is not None  # noqa: S101 - for mypy
    try:
        check(facts)
    except HsmError as error:
        raise Uncopyable(with_cli_names(error.message).removesuffix(".")) from None


def _require_rsa_size(facts: Attributes) -> None:
    if number(facts, Attribute.MODULUS_BITS) not in range(_MIN_RSA_BITS, MAX_RSA_BITS + 1, 8):
        raise Uncopyable(f"an RSA key has {_MIN_RSA_BITS} to {MAX_RSA_BITS} bits, in whole bytes")

    exponent = public_exponent(facts)
    if exponent < 3 or exponent % 2 == 0 or exponent.bit_length() > MAX_RSA_EXPONENT_BITS:
        raise Uncopyable(f"a public exponent is odd, at least 3, and at most {MAX_RSA_EXPONENT_BITS} bits long")


def public_exponent(attributes: Attributes) -> int:
    """Return that of an RSA key; the usual one if the attributes have none."""
    given = attributes.get(Attribute.PUBLIC_EXPONENT)
    if isinstance(given, bytes):
        return int.from_bytes(given)
    return _USUAL_EXPONENT


def new_value(facts: Attributes) -> Key:
    """Return a new secret or private key for a type and size that :func:`require_size` has accepted."""
    row = _GENERATORS[key_type_of(facts)]
    generate = row.generate or row.generate_pair
    assert generate is not None  # noqa: S101 - for mypy
    try:
        return generate(facts)
    except HsmError:
        if key_type_of(facts) is not KeyType.RSA:
            raise
        return _imported_rsa_key(number(facts, Attribute.MODULUS_BITS), public_exponent(facts))


def _imported_rsa_key(bits: int, exponent: int) -> rsa.RSAPrivateKey:
    """Return a key whose size or exponent the HSM does not generate. The libraries refuse some of those too."""
    p = _prime(bits // 2, exponent)
    q = _prime(bits // 2, exponent)
    d = pow(exponent, -1, math.lcm(p - 1, q - 1))
    public = rsa.RSAPublicNumbers(exponent, p * q)
    numbers = rsa.RSAPrivateNumbers(
        p, q, d, dmp1=d % (p - 1), dmq1=d % (q - 1), iqmp=pow(q, -1, p), public_numbers=public
    )
    return numbers.private_key(unsafe_skip_rsa_key_validation=True)


def _prime(bits: int, exponent: int) -> int:
    # Loading pycryptodomex takes as long as the rest of the engine, and few twins need it.
    from Cryptodome.Math.Primality import generate_probable_prime

    def is_usable(candidate: SupportsInt) -> bool:
        value = int(candidate)
        # With two leading ones, the product of two primes has all its bits.
        return value >> (bits - 2) == 0b11 and math.gcd(value - 1, exponent) == 1

    return int(generate_probable_prime(exact_bits=bits, prime_filter=is_usable))


def listed_public_key(attributes: Attributes) -> PublicKey | None:
    """Return the public key whose modulus or point the attributes have; None if they have no valid one."""
    modulus = attributes.get(Attribute.MODULUS)
    point = attributes.get(Attribute.EC_POINT)
    params = attributes.get(Attribute.EC_PARAMS)
    key_type = key_type_of(attributes)

    with suppress(ValueError, IndexError):
        if key_type is KeyType.RSA and isinstance(modulus, bytes):
            key = rsa.RSAPublicNumbers(public_exponent(attributes), int.from_bytes(modulus)).public_key()
            if key.key_size == attributes[Attribute.MODULUS_BITS]:
                return key
            return None
        if key_type is KeyType.EC_EDWARDS and isinstance(point, bytes):
            return ed25519.Ed25519PublicKey.from_public_bytes(octets(point))
        if key_type is KeyType.EC and isinstance(point, bytes) and isinstance(params, bytes):
            return ec.EllipticCurvePublicKey.from_encoded_point(curve_of(params).curve, octets(point))
    return None
