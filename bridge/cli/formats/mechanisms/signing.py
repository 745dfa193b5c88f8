"""The signing mechanisms of cloudhsm-cli: their options, and the request that each sends to the HSM."""

from __future__ import annotations

import hashlib
from collections.abc import Callable
from typing import NamedTuple

import click

from bridge.cli.formats.mechanisms import HASHES, MGFS, hash_option, mgf_option
from bridge.cli.terminal.options import Decorator, options
from bridge.engine import Attribute, HsmError, MechanismType, ReturnCode, Session
from bridge.engine.errors import NO_FINDING
from bridge.engine.keys.curves import curve_of
from bridge.engine.mechanisms import signature_encodings
from bridge.engine.mechanisms.parameters import Eddsa, Parameter, Pss

RAW = "raw"
DIGEST = "digest"
EXTERNAL_MU = "external-mu"


class Operation(NamedTuple):
    """A request to the HSM: the mechanism, its data and its parameter."""

    mechanism: MechanismType
    data: bytes
    parameter: Parameter | None = None


class Signing(NamedTuple):
    """A signing mechanism. ``operation`` builds the HSM's request from the data and the values of ``options``."""

    title: str
    options: Decorator
    operation: Callable[..., Operation]
    raw_ecdsa: bool = False  # signatures are r and s here, but DER in the HSM


def _type_option(*kinds: str) -> Decorator:
    meanings = {RAW: "the message", "digest": "its hash", "external-mu": "mu of FIPS 204"}
    text = "; ".join(f"{kind}: {meanings[kind]}" for kind in kinds) + "."
    return click.option("--data-type", type=click.Choice(kinds), default=RAW, show_default=True, help=text)


def _digest(data: bytes, hash_name: str, data_type: str) -> bytes:
    """Hash raw data, or check the length of a digest."""
    algorithm = hashlib.new(hash_name)
    if data_type == RAW:
        algorithm.update(data)
        return algorithm.digest()

    if len(data) != algorithm.digest_size:
        raise HsmError(
            ReturnCode.DATA_LEN_RANGE,
            f"A digest of {hash_name} has {algorithm.digest_size} bytes; {len(data)} were given. "
            "For raw data, give --data-type raw.",
            finding=NO_FINDING,
        )
    return data


def _ecdsa(data: bytes, hash_name: str, data_type: str) -> Operation:
    return Operation(MechanismType.ECDSA, _digest(data, hash_name, data_type))


def _rsa_pkcs(data: bytes, hash_name: str, data_type: str) -> Operation:
    digest = _digest(data, hash_name, data_type)
    return Operation(MechanismType.RSA_PKCS, signature_encodings.digest_info(hash_name, digest))


def _rsa_pss(data: bytes, hash_name: str, data_type: str, mgf: str, salt_length: int) -> Operation:
    parameter = Pss(HASHES[hash_name], MGFS[mgf], salt_length)
    return Operation(MechanismType.RSA_PKCS_PSS, _digest(data, hash_name, data_type), parameter)


def _ed25519(data: bytes, data_type: str) -> Operation:
    return Operation(MechanismType.EDDSA, data, Eddsa(prehashed=0))


def _ed25519ph(data: bytes, hash_name: str, data_type: str) -> Operation:
    return Operation(MechanismType.EDDSA, _digest(data, hash_name, data_type), Eddsa(prehashed=1))


def _ml_dsa(data: bytes, hash_name: str, data_type: str) -> Operation:
    if data_type == RAW:
        return Operation(MechanismType.ML_DSA, data)
    return Operation(MechanismType.ML_DSA_EXTERNAL_MU, data)


_HASH_AND_TYPE = options(hash_option(), _type_option(RAW, DIGEST))
_SALT = click.option("--salt-length", type=click.IntRange(0), required=True, metavar="N", help="In bytes.")

SIGNINGS = {
    "ecdsa": Signing("ECDSA (FIPS 186-5)", _HASH_AND_TYPE, _ecdsa, raw_ecdsa=True),
    "ed25519": Signing("Ed25519 (RFC 8032)", _type_option(RAW), _ed25519),
    "ed25519ph": Signing("Ed25519ph (RFC 8032)", options(hash_option("sha512"), _type_option(RAW, DIGEST)), _ed25519ph),
    "ml-dsa": Signing("ML-DSA (FIPS 204)", options(hash_option("shake256"), _type_option(RAW, EXTERNAL_MU)), _ml_dsa),
    "rsa-pkcs": Signing("RSA PKCS#1 v1.5", _HASH_AND_TYPE, _rsa_pkcs),
    "rsa-pkcs-pss": Signing("RSA PSS", options(mgf_option, _HASH_AND_TYPE, _SALT), _rsa_pss),
}


def ecdsa_to_raw(session: Session, handle: int, signature: bytes) -> bytes:
    """Return an ECDSA signature as r and s, each as long as the order of the key's curve."""
    return signature_encodings.ecdsa_to_raw(signature, _order_bytes(session, handle))


def ecdsa_to_der(session: Session, handle: int, signature: bytes) -> bytes:
    """Convert an ECDSA signature from r and s to DER.

    Raises:
        HsmError: ``SIGNATURE_LEN_RANGE`` for a wrong length; ``KEY_TYPE_INCONSISTENT`` if the key has no curve.
    """
    size = _order_bytes(session, handle)
    if len(signature) != 2 * size:
        why = f"A signature with this key has {2 * size} bytes, not {len(signature)}."
        raise HsmError(ReturnCode.SIGNATURE_LEN_RANGE, why)
    return signature_encodings.ecdsa_to_der(signature)


def _order_bytes(session: Session, handle: int) -> int:
    params = session.attributes(handle).get(Attribute.EC_PARAMS)
    if not isinstance(params, bytes):
        raise HsmError(ReturnCode.KEY_TYPE_INCONSISTENT, "ECDSA works with EC keys only.", finding=NO_FINDING)
    return curve_of(params).order_bytes
