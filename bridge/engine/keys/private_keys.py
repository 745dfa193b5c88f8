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
    EXPLICIT_0,
    EXPLICIT_1,
    IMPLICIT_0,
    IMPLICIT_1,
    INTEGER,
    NULL,
    OCTET_STRING,
    RSA_ALGORITHMS,
    SEQUENCE,
    bits,
    encode_identifier,
    encode_value,
    identifier,
    length_of,
    octets,
    parts,
    tag_of,
    to_der,
    unsigned,
)
from bridge.engine.keys.curves import CURVES
from bridge.engine.limits import MAX_ENCODED_KEY_BYTES
from bridge.pem import blocks

_EC = encode_identifier("1.2.840.10045.2.1")  # id-ecPublicKey
_ML_DSA = (
    encode_identifier("2.16.840.1.101.3.4.3.17"),  # id-ml-dsa-44
    encode_identifier("2.16.840.1.101.3.4.3.18"),  # id-ml-dsa-65
    encode_identifier("2.16.840.1.101.3.4.3.19"),  # id-ml-dsa-87
)
_SEED_BYTES = 32
_RHO_BYTES = 32
_TWO_PRIME_FIELDS = 9  # of an RSAPrivateKey without otherPrimeInfos
# The first byte of an EC point whose y is even.
_COMPRESSED = 2
_HYBRID = 6
_COMMON_EXPONENTS = (65537, 3, 5, 7, 17, 35, 37, 41, 257)


class UnusableKey(ValueError):
    """A key with missing or inconsistent parts; the message is in sentences, and holds no secret."""


class UnsupportedCurve(UnsupportedAlgorithm):
    """A key on an unknown curve; ``oid`` is None if the key gives the curve by explicit parameters."""

    def __init__(self, message: str, oid: str | None = None) -> None:
        super().__init__(message)
        self.oid = oid


def load_private_key(der: bytes) -> PrivateKeyTypes:
    """Parse an unencrypted PKCS#8, SEC 1 or PKCS#1 key.

    The test of an RSA key's numbers is left to the import.

    Raises:
        UnusableKey: if parts of the key are missing or do not agree.
        ValueError: if it is not a private key. The message is not for users.
        UnsupportedAlgorithm: for an unknown algorithm or curve.
    """
    try:
        key = load_der_private_key(der, None, unsafe_skip_rsa_key_validation=True)
        if not isinstance(key, rsa.RSAPrivateKey):
            return key
        numbers = key.private_numbers()
        if all((numbers.public_numbers.e, numbers.d, numbers.p, numbers.q, numbers.dmp1, numbers.dmq1, numbers.iqmp)):
            return key
    except ValueError, TypeError, InternalError, UnsupportedAlgorithm:
        pass

    if len(der) > MAX_ENCODED_KEY_BYTES:
        raise ValueError("It is too long for a private key.")
    try:
        return _rebuild(parts(to_der(der)))
    except IndexError, TypeError, InternalError:
        raise ValueError("It is not a private key.") from None


def load_key_file(data: bytes, password: bytes | None = None) -> PrivateKeyTypes:
    """Parse the one private key of a file in PEM or DER.

    Raises:
        UnusableKey: if the file has several; and like :func:`load_private_key`.
        ValueError: also for a wrong password.
        TypeError: if a password is given for PEM that is not encrypted.
    """
    found = {block for block in blocks(data) if block.kind.endswith("PRIVATE KEY")}
    if len(found) > 1:
        raise UnusableKey("It has more than one private key: save the one you mean, from BEGIN to END, in a file.")
    if not found:
        return load_private_key(data)

    block = found.pop()
    if password:
        return load_pem_private_key(block.text.encode(), password)
    return load_private_key(block.content)


def _rebuild(fields: list[bytes]) -> PrivateKeyTypes:
    """Build a key in any of the three formats, which differ in the field after the version."""
    version, second, *_ = fields
    if unsigned(version) > 1:
        raise ValueError("It has an unknown version.")

    if tag_of(second) == INTEGER:
        return _parse_rsa(fields)
    if tag_of(second) == OCTET_STRING:
        return _parse_ec(fields, [])
    return _parse_pkcs8(fields)


def _parse_pkcs8(fields: list[bytes]) -> PrivateKeyTypes:
    """Build a key from a OneAsymmetricKey (RFC 5958, section 2)."""
    _version, private_key_algorithm, private_key, *optional = fields
    algorithm, *parameters = parts(private_key_algorithm)
    value = octets(private_key)

    key: PrivateKeyTypes
    if algorithm in RSA_ALGORITHMS:
        key = _parse_rsa(parts(to_der(value)))
    elif algorithm == _EC:
        key = _parse_ec(parts(to_der(value)), parameters)
    elif algorithm in _ML_DSA:
        key = _parse_ml_dsa(algorithm, value)
    else:
        # Some programs give Ed25519 a NULL as its parameters.
        without_null = b"".join(found for found in parameters if found != NULL)
        key = _load_strictly(algorithm + without_null, value)

    _check_public(key, optional)
    return key


def _load_strictly(algorithm: bytes, value: bytes) -> PrivateKeyTypes:
    version = encode_value(INTEGER, b"\0")
    private_key_algorithm = encode_value(SEQUENCE, algorithm)
    private_key = encode_value(OCTET_STRING, value)
    return load_der_private_key(encode_value(SEQUENCE, version, private_key_algorithm, private_key), None)


def _parse_rsa(fields: list[bytes]) -> rsa.RSAPrivateKey:
    """Build a key from an RSAPrivateKey (RFC 8017, appendix A.1.2)."""
    if len(fields) > _TWO_PRIME_FIELDS:
        raise UnusableKey("The RSA key has more than two primes. The HSM holds keys with two: make a new one.")
    _version, n, e, d, p, q, *crt = map(unsigned, fields)
    return rsa_key(n, e, d, (p, q), crt)


def rsa_key(n: int, e: int, d: int, primes: tuple[int, int], crt: Sequence[int] = (0, 0, 0)) -> rsa.RSAPrivateKey:
    """Build a key from the numbers of PKCS#1, with 0 for a missing one.

    Args:
        crt: exponent1, exponent2 and coefficient.

    Raises:
        UnusableKey: if the primes are not those of the modulus, or cannot be computed.
        ValueError: if another number is out of its range.
    """
    if not any(primes):
        e, prime = _recover_exponent_and_prime(n, e, d)
        primes = (prime, 0)
    elif not e:
        e, _ = _recover_exponent_and_prime(n, e, d)

    p, q = primes
    if not p:
        p = n // q
    elif not q:
        q = n // p
    if min(p, q) < 3 or p * q != n:
        raise UnusableKey("The primes of the RSA key are not those of its modulus: the key is damaged.")

    d = d or rsa.rsa_recover_private_exponent(e, p, q)
    right = d % (p - 1), d % (q - 1), pow(q, -1, p)
    dp, dq, inverse = (given or computed for given, computed in zip(crt, right, strict=True))
    numbers = rsa.RSAPrivateNumbers(p, q, d, dp, dq, inverse, rsa.RSAPublicNumbers(e, n))
    return numbers.private_key(unsafe_skip_rsa_key_validation=True)


def _recover_exponent_and_prime(n: int, exponent: int, d: int) -> tuple[int, int]:
    """Return the public exponent and the larger prime, without searching (NIST SP 800-56B, C.2)."""
    candidates = (exponent,) if exponent else _COMMON_EXPONENTS
    for e in candidates:
        multiple, rest = divmod((d * e - 1) * gcd(n - 1, d * e - 1), n or 1)
        total = (n - rest) // (abs(multiple) + 1) + 1
        prime = (total + isqrt(max(total * total - 4 * n, 0))) // 2
        if 1 < prime < n and n % prime == 0:
            return e, prime

    if exponent:
        raise UnusableKey(
            "The RSA key lacks its primes, and they cannot be computed from its other numbers. "
            "Give the whole key; in Java, that is an RSAPrivateCrtKeySpec."
        )
    raise UnusableKey(
        "The RSA key lacks its primes and its public exponent, and they cannot be computed from its other numbers. "
        "Give the whole key; in Java, that is an RSAPrivateCrtKeySpec."
    )


def _parse_ec(fields: list[bytes], outer: list[bytes]) -> ec.EllipticCurvePrivateKey:
    """Build a key from an ECPrivateKey (RFC 5915, section 3), whose number may have any length.

    Its curve is in its own parameters, in the ``outer`` ones of PKCS#8, or in both.
    """
    # The curve comes first, so that an unknown one is reported even for a key that lacks fields.
    required = fields[:2]
    optional = fields[2:]
    inner = [parts(field)[0] for field in optional if tag_of(field) == EXPLICIT_0]
    curve, *others = (_parse_curve(parameters) for parameters in outer + inner if parameters != NULL)
    if any(other.name != curve.name for other in others):
        raise UnusableKey("The EC key names two different curves: the key is damaged.")

    version, private_key = required
    number = int.from_bytes(octets(private_key))
    if unsigned(version) > 1 or tag_of(private_key) != OCTET_STRING or not 0 < number < curve.group_order:
        raise ValueError("It is not a key on its curve.")

    key = ec.derive_private_key(number, curve)
    _check_public(key, optional)
    return key


def _parse_curve(parameters: bytes) -> ec.EllipticCurve:
    """Return a named curve, or one that is given by its base point and order."""
    if tag_of(parameters) != SEQUENCE:
        from cryptography.x509 import ObjectIdentifier

        named_curve = identifier(parameters)
        try:
            return ec.get_curve_for_oid(ObjectIdentifier(named_curve))()
        except LookupError:
            raise UnsupportedCurve(f"Curve {named_curve} is not supported", named_curve) from None

    _version, _field_id, _curve, base, order, *_ = parts(parameters)  # RFC 3279, section 2.3.5
    for curve in (known.curve for known in CURVES):
        if unsigned(order) == curve.group_order and octets(base) in _public_forms(ec.derive_private_key(1, curve)):
            return curve
    raise UnsupportedCurve("The curve that the key gives by explicit parameters is not supported")


def _parse_ml_dsa(name: bytes, value: bytes) -> PrivateKeyTypes:
    """Build a key from its seed, which stands alone or before the expanded form (RFC 9881)."""
    seed = b""
    expanded: list[bytes] = []
    if len(value) == _SEED_BYTES:
        seed = value
    elif tag_of(value) == SEQUENCE and length_of(value) == len(value):
        seed, *expanded = map(octets, parts(to_der(value)))
    elif len(value) == _SEED_BYTES + 2:  # with a header
        seed = octets(value)
    if not seed:
        raise UnusableKey(
            "The ML-DSA key is in its expanded form only, as JDK 24 and 25 write it. "
            "The HSM needs the seed, which that form lacks: make the key in the HSM, or with `openssl genpkey`."
        )

    key = _load_strictly(name, encode_value(IMPLICIT_0, seed))
    # The expanded form and the public key both begin with rho, which comes from the seed.
    if any(found[:_RHO_BYTES] != _subject_public_key(key)[:_RHO_BYTES] for found in expanded):
        raise UnusableKey("The expanded form of the ML-DSA key is not that of its seed: the key is damaged.")
    return key


def _check_public(key: PrivateKeyTypes, optional: list[bytes]) -> None:
    """Refuse a key whose optional public key, a BIT STRING with the tag 1, belongs to another key."""
    for field in optional:
        if tag_of(field) in (IMPLICIT_1, EXPLICIT_1) and bits(field) not in _public_forms(key):
            raise UnusableKey("The public key stored with the private key belongs to another one.")


def _subject_public_key(key: PrivateKeyTypes) -> bytes:
    info = key.public_key().public_bytes(Encoding.DER, PublicFormat.SubjectPublicKeyInfo)
    _algorithm, subject_public_key = parts(info)
    return bits(subject_public_key)


def _public_forms(key: PrivateKeyTypes) -> list[bytes]:
    """Return the encodings of the public half; a point may be uncompressed, compressed or hybrid (X9.62)."""
    plain = _subject_public_key(key)
    if not isinstance(key, ec.EllipticCurvePrivateKey):
        return [plain]

    coordinates = plain[1:]
    x = coordinates[: len(coordinates) // 2]
    y_parity = coordinates[-1] & 1
    compressed = bytes([_COMPRESSED + y_parity]) + x
    hybrid = bytes([_HYBRID + y_parity]) + coordinates
    return [plain, compressed, hybrid]
