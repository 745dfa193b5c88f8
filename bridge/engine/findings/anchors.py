"""Find what AWS lacks in the file of a trust anchor."""

from __future__ import annotations

from collections.abc import Iterator

from cryptography.exceptions import UnsupportedAlgorithm
from cryptography.hazmat.primitives.asymmetric import ec, rsa

from bridge.der import certificate_fields
from bridge.engine.findings.observations import Observation
from bridge.engine.limits import TRUST_ANCHOR_CURVES, TRUST_ANCHOR_RSA_BITS
from bridge.pem import CERTIFICATES, blocks, public_key


def findings_of_anchor(given: bytes, stored: str) -> Iterator[Observation]:
    """Yield the findings of a file; ``stored`` has its certificates in PEM."""
    if not any(block.kind in CERTIFICATES for block in blocks(given)):
        yield Observation("anchor-in-der")

    certificates = {block.content: certificate_fields(block.content) for block in blocks(stored.encode())}
    subjects = {each.subject for each in certificates.values()}
    issuers = {each.issuer for each in certificates.values() if each.issuer != each.subject}
    if not issuers <= subjects:
        yield Observation("anchor-without-root")

    # The last CA of each chain signs for clients.
    signers = [der for der, fields in certificates.items() if fields.subject not in issuers]
    for kind in map(_unsupported_key, signers):
        if kind:
            yield Observation("anchor-key-type", kind)


def _unsupported_key(der: bytes) -> str:
    """Return the kind of a certificate's key if AWS lacks it; otherwise nothing."""
    try:
        key = public_key(der)
    except UnsupportedAlgorithm, ValueError:
        return "an unknown algorithm"

    if isinstance(key, rsa.RSAPublicKey):
        return "" if key.key_size in TRUST_ANCHOR_RSA_BITS else f"RSA {key.key_size}"
    if isinstance(key, ec.EllipticCurvePublicKey):
        return "" if key.curve.name in TRUST_ANCHOR_CURVES else key.curve.name
    return type(key).__name__.removesuffix("PublicKey")
