"""The elliptic curves of CloudHSM, by name and by DER object identifier."""

from __future__ import annotations

from dataclasses import dataclass

from cryptography.hazmat.primitives.asymmetric import ec

from bridge.engine.errors import HsmError, ReturnCode


@dataclass(frozen=True)
class Curve:
    """A curve with its SEC 2 name, its ``CKA_EC_PARAMS``, and the length of its group order, rounded up."""

    name: str
    params: bytes
    curve: ec.EllipticCurve
    order_bytes: int


CURVES = (
    Curve("secp224r1", bytes.fromhex("06052b81040021"), ec.SECP224R1(), order_bytes=28),  # 1.3.132.0.33
    Curve("secp256r1", bytes.fromhex("06082a8648ce3d030107"), ec.SECP256R1(), order_bytes=32),  # 1.2.840.10045.3.1.7
    Curve("secp256k1", bytes.fromhex("06052b8104000a"), ec.SECP256K1(), order_bytes=32),  # 1.3.132.0.10
    Curve("secp384r1", bytes.fromhex("06052b81040022"), ec.SECP384R1(), order_bytes=48),  # 1.3.132.0.34
    Curve("secp521r1", bytes.fromhex("06052b81040023"), ec.SECP521R1(), order_bytes=66),  # 1.3.132.0.35
)
ED25519 = "ed25519"
ED25519_PARAMS = bytes.fromhex("06032b6570")  # 1.3.101.112
"""The DER object identifier of Ed25519 (RFC 8410, section 3), ``CKA_EC_PARAMS`` of its keys."""

_BY_NAME = {curve.name: curve for curve in CURVES}
_BY_PARAMS = {curve.params: curve for curve in CURVES}
_SUPPORTED = ", ".join(curve.name for curve in CURVES)


def curve_named(name: str) -> Curve:
    """Return the curve of that SEC 2 name.

    Raises:
        HsmError: ``CURVE_NOT_SUPPORTED`` unless it is in ``CURVES``.
    """
    if name not in _BY_NAME:
        raise HsmError(
            ReturnCode.CURVE_NOT_SUPPORTED, f"The HSM does not know the curve {name}; it knows {_SUPPORTED}."
        )
    return _BY_NAME[name]


def curve_of(params: bytes) -> Curve:
    """Return the curve of a ``CKA_EC_PARAMS`` value.

    Raises:
        HsmError: ``CURVE_NOT_SUPPORTED`` unless it is in ``CURVES``, which Ed25519 is not.
    """
    if params not in _BY_PARAMS:
        raise HsmError(
            ReturnCode.CURVE_NOT_SUPPORTED,
            f"EC_PARAMS is not the DER object identifier of a supported curve: {_SUPPORTED}.",
        )
    return _BY_PARAMS[params]


def curve_name(params: bytes) -> str:
    """Return the name of the curve that has these parameters.

    Raises:
        HsmError: ``CURVE_NOT_SUPPORTED`` unless it is Ed25519, or in ``CURVES``.
    """
    if params == ED25519_PARAMS:
        return ED25519
    return curve_of(params).name
