"""The mechanisms of wrapping by their names in cloudhsm-cli, and the options that their parameters need."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from contextlib import suppress
from typing import NamedTuple

import click

from bridge.cli.key_and_user_json import parse_hex
from bridge.cli.mechanisms import HASHES, MGFS, hash_option, mgf_option
from bridge.cli.options import Decorator, options
from bridge.engine import Attribute, HsmError, MechanismType, Session
from bridge.engine.mechanisms.gcm import IV_BYTES
from bridge.engine.parameters import Gcm, Oaep, Parameter, RsaAesKeyWrap

_TEMPORARY_AES_BITS = 256
_NO_OPTIONS = options()


def _no_parameter() -> None:
    return None


def _gcm(aad: str | None, tag_length_bits: int, iv: str | None = None) -> Gcm:
    return Gcm(parse_hex("--iv", iv), parse_hex("--aad", aad), tag_length_bits)


def _oaep(hash_name: str, mgf: str) -> Oaep:
    return Oaep(HASHES[hash_name], MGFS[mgf])


def _rsa_aes(hash_name: str, mgf: str) -> RsaAesKeyWrap:
    return RsaAesKeyWrap(_TEMPORARY_AES_BITS, HASHES[hash_name], MGFS[mgf])


class Wrapping(NamedTuple):
    """A way to wrap keys; help says ``how``, that is with what, and a ``fact`` on what is wrapped.

    ``options`` adds the options from which ``parameter`` makes the parameter. The first ``iv_bytes`` of what was
    wrapped are answered on their own, and given with ``--iv`` to unwrap.
    """

    mechanism: MechanismType
    how: str
    fact: str
    options: Decorator = _NO_OPTIONS
    parameter: Callable[..., Parameter | None] = _no_parameter
    iv_bytes: int = 0


_GCM = (
    options(
        click.option("--tag-length-bits", type=int, metavar="N", required=True, help="Length of the tag: 64 to 128."),
        click.option("--aad", metavar="HEX", help="Additional authenticated data."),
    ),
    _gcm,
)
_OAEP = options(hash_option(), mgf_option)

_ANY_LENGTH = "The wrapped key can have any length."
_SHORT = "The wrapped key must be short, such as an AES key."

WRAPPINGS = {
    "aes-gcm": Wrapping(
        MechanismType.AES_GCM,
        "an AES key (AES-GCM)",
        "The HSM makes the IV.",
        *_GCM,
        iv_bytes=IV_BYTES,
    ),
    "aes-no-pad": Wrapping(
        MechanismType.CLOUDHSM_AES_KEY_WRAP_NO_PAD,
        "an AES key (RFC 3394)",
        "The length of the wrapped key must be a multiple of 8 bytes.",
    ),
    "aes-pkcs5-pad": Wrapping(
        MechanismType.CLOUDHSM_AES_KEY_WRAP_PKCS5_PAD, "an AES key (PKCS#5 padding, then RFC 3394)", _ANY_LENGTH
    ),
    "aes-zero-pad": Wrapping(MechanismType.CLOUDHSM_AES_KEY_WRAP_ZERO_PAD, "an AES key (RFC 5649)", _ANY_LENGTH),
    "cloudhsm-aes-gcm": Wrapping(
        MechanismType.CLOUDHSM_AES_GCM,
        "an AES key (AES-GCM, the IV in the data)",
        "The HSM makes the IV.",
        *_GCM,
    ),
    "rsa-aes": Wrapping(
        MechanismType.RSA_AES_KEY_WRAP,
        "an RSA key (RSA-OAEP for a temporary AES key, then RFC 5649)",
        _ANY_LENGTH,
        _OAEP,
        _rsa_aes,
    ),
    "rsa-oaep": Wrapping(MechanismType.RSA_PKCS_OAEP, "an RSA key (OAEP)", _SHORT, _OAEP, _oaep),
    "rsa-pkcs": Wrapping(MechanismType.RSA_PKCS, "an RSA key (PKCS#1 v1.5)", _SHORT),
}


def share_with(session: Session, handle: int, users: Sequence[str]) -> None:
    """Share a key that was just made with all of these, or delete it again."""
    try:
        for user in users:
            session.share(handle, user)
    except BaseException:
        # Report why it cannot be shared, not why it cannot be deleted.
        with suppress(HsmError):
            session.set_attributes(handle, {Attribute.DESTROYABLE: True})
            session.destroy(handle)
        raise
