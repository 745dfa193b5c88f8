"""Elliptic curves: key pairs and ECDSA (FIPS 186-5, section 6)."""

from __future__ import annotations

from cryptography.exceptions import InvalidSignature
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.asymmetric.utils import Prehashed, decode_dss_signature

from bridge.engine.errors import HsmError, ReturnCode
from bridge.engine.keys.attributes import Attribute, Attributes, KeyType
from bridge.engine.keys.curves import curve_named, curve_of
from bridge.engine.limits import MAX_ECDSA_DIGEST_BYTES
from bridge.engine.mechanisms.numbers import Mechanism, MechanismType, check_data_length

_KEYS = frozenset({KeyType.EC})

_BY_LENGTH = {
    20: ec.ECDSA(Prehashed(hashes.SHA1())),  # noqa: S303
    28: ec.ECDSA(Prehashed(hashes.SHA224())),
    32: ec.ECDSA(Prehashed(hashes.SHA256())),
    48: ec.ECDSA(Prehashed(hashes.SHA384())),
    64: ec.ECDSA(Prehashed(hashes.SHA512())),
}
"""By the digest's length in bytes. ECDSA does not depend on the hash, but ``cryptography`` asks for one."""


def _curve(template: Attributes) -> ec.EllipticCurve:
    params = template.get(Attribute.EC_PARAMS)
    if not isinstance(params, bytes):
        raise HsmError(
            ReturnCode.TEMPLATE_INCOMPLETE, "An EC key pair needs its curve, the public attribute EC_PARAMS."
        )
    return curve_of(params).curve


def _generate_pair(template: Attributes) -> ec.EllipticCurvePrivateKey:
    return ec.generate_private_key(_curve(template))


def _fit_digest(key: ec.EllipticCurvePrivateKey | ec.EllipticCurvePublicKey, digest: bytes) -> bytes:
    """Bring a digest to a length that ``cryptography`` accepts, without changing its meaning.

    ECDSA reads as many leftmost bits as the group order has. So a longer digest may be cut, and a shorter one padded
    with leading zeros.
    """
    check_data_length("ECDSA signs a digest of", len(digest), MAX_ECDSA_DIGEST_BYTES)
    width = min(curve_named(key.curve.name).order_bytes, MAX_ECDSA_DIGEST_BYTES)
    return digest[:width].rjust(width, b"\x00")


def _hash_is_weaker(key: Attributes, digest: bytes) -> bool:
    """Return whether a hash is weaker than a key: each has the strength of half its bits (NIST SP 800-57)."""
    params = key.get(Attribute.EC_PARAMS)
    if not isinstance(params, bytes):
        return False  # not an EC key; the type check refuses it

    needed_bits = min(curve_of(params).curve.key_size, 8 * MAX_ECDSA_DIGEST_BYTES)
    return 8 * len(digest) < needed_bits


def _sign(key: ec.EllipticCurvePrivateKey, parameter: None, digest: bytes) -> bytes:
    if len(digest) not in _BY_LENGTH:
        digest = _fit_digest(key, digest)
    return key.sign(digest, _BY_LENGTH[len(digest)])


def _verify(key: ec.EllipticCurvePublicKey, parameter: None, digest: bytes, signature: bytes) -> None:
    if len(digest) not in _BY_LENGTH:
        digest = _fit_digest(key, digest)

    try:
        key.verify(signature, digest, _BY_LENGTH[len(digest)])
    except InvalidSignature:
        _require_der(signature)
        raise


def _require_der(signature: bytes) -> None:
    """Report a malformed signature with its own code."""
    try:
        decode_dss_signature(signature)
    except ValueError:
        raise HsmError(
            ReturnCode.SIGNATURE_LEN_RANGE,
            "The signature is not the DER SEQUENCE of two INTEGERs that ECDSA makes.",
        ) from None


MECHANISMS = (
    Mechanism(MechanismType.EC_KEY_PAIR_GEN, _KEYS, check=_curve, generate_pair=_generate_pair),
    Mechanism(
        MechanismType.ECDSA,
        _KEYS,
        fips_ban=(
            "the hash is weaker than the key. "
            "Use SHA-256 or a longer one on curves of 256 bits, SHA-384 or SHA-512 on secp384r1, SHA-512 on secp521r1. "
            "`hsmbridge configure --enable-ecdsa-with-weak-hash-function` allows weaker ones"
        ),
        fips_ban_covers=frozenset({"sign"}),
        fips_ban_on=_hash_is_weaker,
        sign=_sign,
        verify=_verify,
    ),
)
