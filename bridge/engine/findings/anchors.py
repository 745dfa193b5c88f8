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

    pem = stored.encode()
    if kind := _unsupported_key(pem):
        yield Observation("anchor-key-type", kind)

    chain = [certificate_fields(block.content) for block in blocks(pem)]
    if not any(certificate.issuer == certificate.subject for certificate in chain):
        yield Observation("anchor-without-root")


def _unsupported_key(pem: bytes) -> str:
    """Return the kind of the key that signs for clients, the last of its chain, if AWS lacks it; otherwise nothing."""
    try:
        key = public_key(pem)
    except UnsupportedAlgorithm:
        return "an unknown algorithm"
    except ValueError:  # several CAs side by side, of which AWS says nothing
        return ""

    if isinstance(key, rsa.RSAPublicKey):
        return "" if key.key_size in TRUST_ANCHOR_RSA_BITS else f"RSA {key.key_size}"
    if isinstance(key, ec.EllipticCurvePublicKey):
        return "" if key.curve.name in TRUST_ANCHOR_CURVES else key.curve.name
    return type(key).__name__.removesuffix("PublicKey")
