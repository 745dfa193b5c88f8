"""``key generate-symmetric`` and ``key generate-asymmetric-pair``."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

import click

from bridge.cli.cloudhsm_cli.command_classes import group
from bridge.cli.cloudhsm_cli.common_options import attributes_option
from bridge.cli.formats.json import new_key_json, parse_value
from bridge.cli.formats.key_defaults import template
from bridge.cli.session.login import session_with_login
from bridge.cli.terminal.options import Decorator, VariadicOption, choice_option, options
from bridge.engine import Attribute, KeyType, MechanismType, ObjectClass, Role, limits
from bridge.engine.keys.attributes import Attributes
from bridge.engine.keys.parameter_sets import PARAMETER_SETS
from bridge.engine.limits import MAX_QUORUM, MIN_QUORUM
from bridge.engine.model.quorum import KeyQuorum

_Values = Mapping[str, Any]  # of a command's options, by name

_ED25519 = "ed25519"
_RSA_SIZES = f"{limits.MIN_RSA_BITS} to {limits.MAX_RSA_BITS}, in steps of {limits.RSA_BITS_STEP}."
_CURVES = ("prime256v1", "secp256r1", "secp224r1", "secp384r1", "secp256k1", "secp521r1", _ED25519)
"""In the order in which cloudhsm-cli names them."""


def _quorum_option(argument: str, key: str, what: str) -> Decorator:
    text = f"How many users must approve to {what} the key, {MIN_QUORUM} to {MAX_QUORUM}; both values or none."
    name = f"--{argument}-{key}-quorum-value"
    return click.option(name, argument, type=click.IntRange(0), default=0, metavar="N", help=text)


def sharing_options(key: str) -> Decorator:
    """Add the options for a new key's shares, quorum and lifetime. ``key`` is the key's name in the quorum options."""
    return options(
        click.option("--share-crypto-users", cls=VariadicOption, metavar="NAME", help="Users to share the key with."),
        _quorum_option("manage", key, "wrap, share or change"),
        _quorum_option("use", key, "sign with"),
        click.option("--session", is_flag=True, help="Make a key that is deleted when its session ends."),
    )


def _secret_key_options(lengths: str) -> Decorator:
    length = f"Length of the key in bytes: {lengths}."
    return options(
        click.option("--label", required=True, help="Label of the key."),
        click.option("--key-length-bytes", "length", type=int, required=True, metavar="N", help=length),
        attributes_option("--attributes", "the key"),
        sharing_options("key"),
    )


_PAIR_OPTIONS = options(
    click.option("--public-label", required=True, help="Label of the public key."),
    click.option("--private-label", required=True, help="Label of the private key."),
    attributes_option("--public-attributes", "the public key", usage="verify"),
    attributes_option("--private-attributes", "the private key"),
    sharing_options("private-key"),
)

symmetric = group("generate-symmetric", "Generate a secret key.")
pair = group("generate-asymmetric-pair", "Generate a key pair.")


@symmetric.command("aes")
@_secret_key_options("16, 24 or 32")
def aes(**values: Any) -> object:
    """Generate an AES key.

    By default it is extractable, and can only sign and verify (CMAC).

    Example:
      hsmbridge key generate-symmetric aes --label data --key-length-bytes 32 --attributes encrypt=true decrypt=true
      hsmbridge key generate-symmetric aes --label kek --key-length-bytes 32 --attributes wrap=true unwrap=true
    """
    return _generate_secret(KeyType.AES, MechanismType.AES_KEY_GEN, values)


@symmetric.command("generic-secret")
@_secret_key_options(f"1 to {limits.MAX_GENERIC_SECRET_BYTES}")
def generic_secret(**values: Any) -> object:
    """Generate a key for HMAC and key derivation."""
    return _generate_secret(KeyType.GENERIC_SECRET, MechanismType.GENERIC_SECRET_KEY_GEN, values)


@pair.command("rsa")
@_PAIR_OPTIONS
@click.option("--modulus-size-bits", "bits", required=True, type=int, metavar="N", help=_RSA_SIZES)
@click.option("--public-exponent", required=True, type=click.IntRange(0), metavar="E", help="Usually 65537.")
def rsa(bits: int, public_exponent: int, **values: Any) -> object:
    """Generate an RSA key pair. Use attributes to enable the operations you need.

    Example:
      hsmbridge key generate-asymmetric-pair rsa --public-label pub --private-label priv \\
          --public-attributes verify=true --private-attributes sign=true \\
          --modulus-size-bits 2048 --public-exponent 65537
      hsmbridge key generate-asymmetric-pair rsa --public-label kek-pub --private-label kek-priv \\
          --public-attributes wrap=true --private-attributes unwrap=true \\
          --modulus-size-bits 2048 --public-exponent 65537
    """
    exponent_bytes = max(1, (public_exponent.bit_length() + 7) // 8)
    exponent = public_exponent.to_bytes(exponent_bytes)
    size: Attributes = {Attribute.MODULUS_BITS: bits, Attribute.PUBLIC_EXPONENT: exponent}
    return _generate_pair(KeyType.RSA, MechanismType.RSA_PKCS_KEY_PAIR_GEN, size, values)


@pair.command("ec")
@_PAIR_OPTIONS
@choice_option("--curve", _CURVES, "Curve of the keys.")
def ec(curve: str, **values: Any) -> object:
    """Generate an EC key pair. Use attributes to enable the operations you need.

    Example:
      hsmbridge key generate-asymmetric-pair ec --public-label ec-pub --private-label ec-priv \\
          --public-attributes verify=true --private-attributes sign=true --curve secp256r1
      hsmbridge key generate-asymmetric-pair ec --public-label ed-pub --private-label ed-priv \\
          --public-attributes verify=true --private-attributes sign=true --curve ed25519
    """
    size = dict([parse_value("curve", curve)])
    if curve == _ED25519:
        return _generate_pair(KeyType.EC_EDWARDS, MechanismType.EC_EDWARDS_KEY_PAIR_GEN, size, values)
    return _generate_pair(KeyType.EC, MechanismType.EC_KEY_PAIR_GEN, size, values)


@pair.command("ml-dsa")
@_PAIR_OPTIONS
@click.option(
    "--mldsa-algorithm",
    required=True,
    type=click.Choice([known.name for known in PARAMETER_SETS], case_sensitive=False),
    help="Parameter set of the keys.",
)
def ml_dsa(mldsa_algorithm: str, **values: Any) -> object:
    """Generate an ML-DSA key pair. Use attributes to enable the operations you need."""
    size = dict([parse_value("mldsa-algorithm", mldsa_algorithm)])
    return _generate_pair(KeyType.ML_DSA, MechanismType.ML_DSA_KEY_PAIR_GEN, size, values)


def _generate_secret(key_type: KeyType, mechanism: MechanismType, values: _Values) -> dict[str, object]:
    new = options_template(ObjectClass.SECRET_KEY, key_type, values, "", {Attribute.VALUE_LEN: values["length"]})
    users = values["share_crypto_users"]
    quorum = KeyQuorum(values["manage"], values["use"])

    with session_with_login(Role.CRYPTO_USER) as hsm:
        handle = hsm.generate_key(mechanism, new, shared_with=users, quorum=quorum)
        return {"key": new_key_json(hsm, handle)}


def _generate_pair(key_type: KeyType, mechanism: MechanismType, size: Attributes, values: _Values) -> object:
    public = options_template(ObjectClass.PUBLIC_KEY, key_type, values, "public_", size)
    private = options_template(ObjectClass.PRIVATE_KEY, key_type, values, "private_", {})
    users = values["share_crypto_users"]
    quorum = KeyQuorum(values["manage"], values["use"])

    with session_with_login(Role.CRYPTO_USER) as hsm:
        public_key, private_key = hsm.generate_key_pair(mechanism, public, private, shared_with=users, quorum=quorum)
        return {"public_key": new_key_json(hsm, public_key), "private_key": new_key_json(hsm, private_key)}


def options_template(
    kind: ObjectClass, key_type: KeyType, values: _Values, prefix: str, size: Attributes
) -> Attributes:
    """Return a new key's template from ``size`` and from the options whose names begin with ``prefix``."""
    attributes = {**size, **values[f"{prefix}attributes"]}
    return template(kind, key_type, values[f"{prefix}label"], attributes, session=values["session"])
