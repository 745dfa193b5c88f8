"""Triple DES with three keys (NIST SP 800-67): keys, ECB and CBC."""

from __future__ import annotations

import secrets
from functools import partial

from cryptography.hazmat.decrepit.ciphers.algorithms import TripleDES

from bridge.engine.keys.attributes import Attribute, Attributes, KeyType, number
from bridge.engine.keys.secret import check_length
from bridge.engine.limits import DES3_KEY_BYTES
from bridge.engine.mechanisms.block_modes import BlockCipher
from bridge.engine.mechanisms.numbers import Mechanism, MechanismType
from bridge.engine.mechanisms.parameters import Iv

_DES3 = BlockCipher("Triple DES", TripleDES, block=8)


def _check(template: Attributes) -> None:
    if Attribute.VALUE_LEN in template:
        check_length(KeyType.DES3, number(template, Attribute.VALUE_LEN))


def _generate(template: Attributes) -> bytes:
    _check(template)

    # Loading pycryptodomex takes as long as the rest of the engine, and few processes need it.
    from Cryptodome.Cipher import DES3

    while True:
        try:
            return DES3.adjust_key_parity(secrets.token_bytes(DES3_KEY_BYTES))
        except ValueError:  # two of the three keys are equal, which is single DES
            continue


_entry = partial(
    Mechanism,
    key_types=frozenset({KeyType.DES3}),
    fips_ban="since 2024 three-key Triple DES decrypts only (NIST SP 800-131A)",
    fips_ban_covers=frozenset({"generate", "encrypt"}),
)

MECHANISMS = (
    _entry(MechanismType.DES3_KEY_GEN, check=_check, generate=_generate),
    _entry(MechanismType.DES3_ECB, encrypt=_DES3.encrypt, decrypt=_DES3.decrypt),
    _entry(MechanismType.DES3_ECB_PAD, encrypt=_DES3.encrypt_padded, decrypt=_DES3.decrypt_padded),
    _entry(MechanismType.DES3_CBC, parameter=Iv, encrypt=_DES3.encrypt, decrypt=_DES3.decrypt),
    _entry(MechanismType.DES3_CBC_PAD, parameter=Iv, encrypt=_DES3.encrypt_padded, decrypt=_DES3.decrypt_padded),
)
