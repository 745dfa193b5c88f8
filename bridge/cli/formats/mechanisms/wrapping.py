"""The wrapping mechanisms of cloudhsm-cli, and the options for their parameters."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from contextlib import suppress
from typing import NamedTuple

import click

from bridge.cli.formats.json import parse_hex
from bridge.cli.formats.mechanisms import HASHES, MGFS, hash_option, mgf_option
from bridge.cli.terminal.options import Decorator, options
from bridge.engine import Attribute, HsmError, MechanismType, Session
from bridge.engine.mechanisms.gcm import IV_BYTES
from bridge.engine.mechanisms.parameters import Gcm, Oaep, Parameter, RsaAesKeyWrap

_TEMPORARY_AES_BITS = 256
_NO_OPTIONS = options()


def _no_parameter(**_: object) -> None:
    return None


def _gcm(aad: str | None, tag_length_bits: int, iv: str | None = None, **_: object) -> Gcm:
    return Gcm(parse_hex("--iv", iv), parse_hex("--aad", aad), tag_length_bits)


def _oaep(hash_name: str, mgf: str, **_: object) -> Oaep:
    return Oaep(HASHES[hash_name], MGFS[mgf])


def _rsa_aes(hash_name: str, mgf: str, **_: object) -> RsaAesKeyWrap:
    return RsaAesKeyWrap(_TEMPORARY_AES_BITS, HASHES[hash_name], MGFS[mgf])


class Wrapping(NamedTuple):
    """A wrapping mechanism. ``title`` and ``note`` are for help; ``parameter`` gets all option values by name."""

    mechanism: MechanismType
    title: str
    note: str
    options: Decorator = _NO_OPTIONS
    parameter: Callable[..., Parameter | None] = _no_parameter
    iv_bytes: int = 0  # this prefix of the result is printed separately, and passed to unwrap with --iv


_GCM = options(
    click.option(
        "--tag-length-bits",
        type=int,
        metavar="N",
        required=True,
        help="Length of the tag: 64, 96, 104, 112, 120 or 128.",
    ),
    click.option("--aad", metavar="HEX", help="Additional authenticated data."),
)
_OAEP = options(hash_option(), mgf_option)

_ANY_LENGTH = "The wrapped key can have any length."
_WHOLE_BLOCKS = "The length of the wrapped key must be a multiple of 8 bytes."
_OWN_IV = "The HSM generates the IV."
_SHORT = "The wrapped key must be short, such as an AES key."

WRAPPINGS = {
    "aes-gcm": Wrapping(MechanismType.AES_GCM, "an AES key (AES-GCM)", _OWN_IV, _GCM, _gcm, iv_bytes=IV_BYTES),
    "aes-no-pad": Wrapping(MechanismType.CLOUDHSM_AES_KEY_WRAP_NO_PAD, "an AES key (RFC 3394)", _WHOLE_BLOCKS),
    "aes-pkcs5-pad": Wrapping(
        MechanismType.CLOUDHSM_AES_KEY_WRAP_PKCS5_PAD, "an AES key (PKCS#5 padding, then RFC 3394)", _ANY_LENGTH
    ),
    "aes-zero-pad": Wrapping(MechanismType.CLOUDHSM_AES_KEY_WRAP_ZERO_PAD, "an AES key (RFC 5649)", _ANY_LENGTH),
    "cloudhsm-aes-gcm": Wrapping(
        MechanismType.CLOUDHSM_AES_GCM, "an AES key (AES-GCM, IV included)", _OWN_IV, _GCM, _gcm
    ),
    "rsa-aes": Wrapping(
        MechanismType.RSA_AES_KEY_WRAP, "an RSA key (OAEP and a temporary AES key)", _ANY_LENGTH, _OAEP, _rsa_aes
    ),
    "rsa-oaep": Wrapping(MechanismType.RSA_PKCS_OAEP, "an RSA key (OAEP)", _SHORT, _OAEP, _oaep),
    "rsa-pkcs": Wrapping(MechanismType.RSA_PKCS, "an RSA key (PKCS#1 v1.5)", _SHORT),
}


def share_with(session: Session, handle: int, users: Sequence[str]) -> None:
    """Share a new key with all of these users. If that fails, delete the key."""
    try:
        for user in users:
            session.share(handle, user)
    except BaseException:
        # Report why it cannot be shared, not why it cannot be deleted.
        with suppress(HsmError):
            session.set_attributes(handle, {Attribute.DESTROYABLE: True})
            session.destroy(handle)
        raise
