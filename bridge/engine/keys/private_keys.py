"""The one parser of private keys that were made elsewhere.

``cryptography`` reads only standard encodings; the JDK and OpenSSL also read what programs really write. Such a key is
rebuilt from its secret, and the rest of its encoding must agree with the result.
"""

from __future__ import annotations

from collections.abc import Sequence
from math import gcd, isqrt

from cryptography.exceptions import InternalError, UnsupportedAlgorithm
from cryptography.hazmat.primitives.asymmetric import ec, rsa
from cryptography.hazmat.primitives.asymmetric.types import PrivateKeyTypes
from cryptography.hazmat.primitives.serialization import (
    Encoding,
    PublicFormat,
    load_der_private_key,
    load_pem_private_key,
)

from bridge.der import (
    INTEGER,
    OCTET_STRING,
    RSA_ALGORITHMS,
    SEQUENCE,
    encode_value,
    identifier,
    length_of,
    octets,
    parts,
    to_der,
    unsigned,
)
from bridge.engine.keys.curves import CURVES
from bridge.engine.limits import MAX_ENCODED_KEY_BYTES
from bridge.pem import blocks

_EC = bytes.fromhex("06072a8648ce3d0201")
_ML_DSA = tuple(bytes.fromhex("06096086480165030403") + bytes([number]) for number in (17, 18, 19))
_SEED_BYTES = 32
_COMMON_EXPONENTS = (65537, 3, 5, 7, 17, 35, 37, 41, 257)


class UnusableKey(ValueError):
    """A key with missing or inconsistent parts; the message is in sentences, and holds no secret."""


def load_private_key(der: bytes) -> PrivateKeyTypes:
    """Parse an unencrypted PKCS#8, SEC 1 or PKCS#1 key; raises ValueError, UnusableKey or UnsupportedAlgorithm.

    The slow test of an RSA key's numbers is left to the import.
    """
    try:
        key = load_der_private_key(der, None, unsafe_skip_rsa_key_validation=True)
        if not isinstance(key, rsa.RSAPrivateKey):
            return key
        numbers = key.private_numbers()
        if all((numbers.public_numbers.e, numbers.d, numbers.p, numbers.q, numbers.dmp1, numbers.dmq1, numbers.iqmp)):
            return key
    except (ValueError, TypeError, InternalError, UnsupportedAlgorithm):
        pass
    if len(der) > MAX_ENCODED_KEY_BYTES:
        raise ValueError("It is too long for a private key.")
    try:
        return _rebuild(parts(to_der(der)))
    except (IndexError, TypeError, InternalError):
        raise ValueError("It is not a private key.") from None


def load_key_file(data: bytes, password: bytes | None = None) -> PrivateKeyTypes:
    """Parse the one private key of a file in PEM or DER; raises as :func:`load_private_key`."""
    found = {block for block in blocks(data) if block.kind.endswith("PRIVATE KEY")}
    if len(found) > 1:
        raise UnusableKey("It has more than one private key: save the one you mean, from BEGIN to END, in a file.")
    if found and password:
        return load_pem_private_key(found.pop().text.encode(), password)
    return load_private_key(found.pop().content if found else data)


def _rebuild(fields: list[bytes]) -> PrivateKeyTypes:
    if unsigned(fields[0]) > 1:
        raise ValueError("It has an unknown version.")
    if fields[1][0] == INTEGER:
        return _parse_rsa(fields)
    if fields[1][0] == OCTET_STRING:
        return _parse_ec(fields, [])
    name, *parameters = parts(fields[1])
    value = octets(fields[2])
    key: PrivateKeyTypes
    if name in RSA_ALGORITHMS:
        key = _parse_rsa(parts(to_der(value)))
    elif name == _EC:
        key = _parse_ec(parts(to_der(value)), parameters)
    elif name in _ML_DSA:
        key = _parse_ml_dsa(name, value)
    else:
        # Some programs give Ed25519 a NULL as its parameters.
        key = _load_strictly(name + b"".join(found for found in parameters if found != b"\x05\0"), value)
    _check_public(key, fields[3:])
    return key


def _load_strictly(algorithm: bytes, value: bytes) -> PrivateKeyTypes:
    der = encode_value(
        SEQUENCE, encode_value(INTEGER, b"\0"), encode_value(SEQUENCE, algorithm), encode_value(OCTET_STRING, value)
    )
    return load_der_private_key(der, None)


def _parse_rsa(fields: list[bytes]) -> rsa.RSAPrivateKey:
    if len(fields) > 9:
        raise UnusableKey("The RSA key has more than two primes. The HSM holds keys with two: make a new one.")
    _, n, e, d, p, q, *crt = map(unsigned, fields)
    return rsa_key(n, e, d, (p, q), crt)


def rsa_key(n: int, e: int, d: int, primes: tuple[int, int], crt: Sequence[int] = (0, 0, 0)) -> rsa.RSAPrivateKey:
    """Build a key from the numbers of PKCS#1, with 0 for a missing one; raises as :func:`load_private_key`."""
    if not e or not any(primes):
        e, found = _recover_exponent_and_prime(n, e, d)
        primes = primes if any(primes) else (found, 0)
    p, q = (prime or n // max(primes) for prime in primes)
    if min(p, q) < 3 or p * q != n:
        raise UnusableKey("The primes of the RSA key are not those of its modulus: the key is damaged.")
    d = d or rsa.rsa_recover_private_exponent(e, p, q)
    right = d % (p - 1), d % (q - 1), pow(q, -1, p)
    dp, dq, inverse = (given or computed for given, computed in zip(crt, right, strict=True))
    numbers = rsa.RSAPrivateNumbers(p, q, d, dp, dq, inverse, rsa.RSAPublicNumbers(e, n))
    return numbers.private_key(unsafe_skip_rsa_key_validation=True)


def _recover_exponent_and_prime(n: int, exponent: int, d: int) -> tuple[int, int]:
    """Return the public exponent and the larger prime, without searching (NIST SP 800-56B, C.2)."""
    for e in (exponent,) if exponent else _COMMON_EXPONENTS:
        multiple, rest = divmod((d * e - 1) * gcd(n - 1, d * e - 1), n or 1)
        total = (n - rest) // (abs(multiple) + 1) + 1
        prime = (total + isqrt(max(total * total - 4 * n, 0))) // 2
        if 1 < prime < n and n % prime == 0:
            return e, prime
    raise UnusableKey(
        f"The RSA key lacks its primes{'' if exponent else ' and its public exponent'}, and they cannot be computed "
        "from its other numbers. Give the whole key; in Java, that is an RSAPrivateCrtKeySpec."
    )


def _parse_ec(fields: list[bytes], outer: list[bytes]) -> ec.EllipticCurvePrivateKey:
    """Build a SEC 1 key, whose number may have any length. Its curve is named inside, outside, or both."""
    inner = [parts(field)[0] for field in fields[2:] if field[0] == 0xA0]
    curve, *others = (_parse_curve(found) for found in outer + inner if found != b"\x05\0")
    if any(other.name != curve.name for other in others):
        raise UnusableKey("The EC key names two different curves: the key is damaged.")
    number = int.from_bytes(octets(fields[1]))
    if unsigned(fields[0]) > 1 or fields[1][0] != OCTET_STRING or not 0 < number < curve.group_order:
        raise ValueError("It is not a key on its curve.")
    key = ec.derive_private_key(number, curve)
    _check_public(key, fields[2:])
    return key


def _parse_curve(parameters: bytes) -> ec.EllipticCurve:
    """Return a named curve, or one that is given by its base point and order."""
    if parameters[0] != SEQUENCE:
        from cryptography.x509 import ObjectIdentifier

        try:
            return ec.get_curve_for_oid(ObjectIdentifier(identifier(parameters)))()
        except LookupError:
            raise UnsupportedAlgorithm(f"Curve {identifier(parameters)} is not supported") from None
    base, order = parts(parameters)[3:5]
    for curve in (known.curve for known in CURVES):
        if unsigned(order) == curve.group_order and octets(base) in _public_forms(ec.derive_private_key(1, curve)):
            return curve
    raise UnsupportedAlgorithm("The curve that the key gives by explicit parameters is not supported")


def _parse_ml_dsa(name: bytes, value: bytes) -> PrivateKeyTypes:
    """Build a key from its seed, which stands alone or before the expanded form (RFC 9881)."""
    if len(value) == _SEED_BYTES:
        seed = value
        expanded = []
    elif value[0] == SEQUENCE and length_of(value) == len(value):
        seed, *expanded = map(octets, parts(to_der(value)))
    else:
        seed = octets(value) if len(value) == _SEED_BYTES + 2 else b""
        expanded = []
    if not seed:
        raise UnusableKey(
            "The ML-DSA key is in its expanded form only, as JDK 24 and 25 write it. The HSM needs the seed, which "
            "that form lacks: make the key in the HSM, or with `openssl genpkey`."
        )
    key = _load_strictly(name, encode_value(0x80, seed))
    # The expanded form and the public key begin with the same 32 bytes, which come from the seed.
    if any(found[:32] != _public_forms(key)[0][:32] for found in expanded):
        raise UnusableKey("The expanded form of the ML-DSA key is not that of its seed: the key is damaged.")
    return key


def _check_public(key: PrivateKeyTypes, optional: list[bytes]) -> None:
    """Refuse a key whose optional public key, a BIT STRING with the tag 1, belongs to another key."""
    if any(field[0] in (0x81, 0xA1) and octets(field)[1:] not in _public_forms(key) for field in optional):
        raise UnusableKey("The public key stored with the private key belongs to another one.")


def _public_forms(key: PrivateKeyTypes) -> list[bytes]:
    """Return the encodings of the public half; a point may be uncompressed, compressed or hybrid (X9.62)."""
    plain = octets(parts(key.public_key().public_bytes(Encoding.DER, PublicFormat.SubjectPublicKeyInfo))[1])[1:]
    if not isinstance(key, ec.EllipticCurvePrivateKey):
        return [plain]
    odd = plain[-1] & 1
    return [plain, bytes([2 + odd]) + plain[1 : len(plain) // 2 + 1], bytes([6 + odd]) + plain[1:]]
