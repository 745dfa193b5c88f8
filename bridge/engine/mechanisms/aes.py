"""AES (FIPS 197): keys, ECB, CBC, CTR and CMAC (NIST SP 800-38A and 800-38B)."""

from __future__ import annotations

import secrets

from cryptography.hazmat.primitives.ciphers import algorithms
from cryptography.hazmat.primitives.cmac import CMAC

from bridge.engine.keys.attributes import Attribute, Attributes, KeyType, required_number
from bridge.engine.keys.secret import check_length
from bridge.engine.mechanisms.block_modes import BlockCipher
from bridge.engine.mechanisms.hmac import mac_entry
from bridge.engine.mechanisms.numbers import Mechanism, MechanismType
from bridge.engine.mechanisms.parameters import Iv

_KEYS = frozenset({KeyType.AES})
_AES = BlockCipher("AES", algorithms.AES, block=16)


def _length(template: Attributes) -> int:
    length = required_number(template, Attribute.VALUE_LEN, "An AES key needs its length")
    check_length(KeyType.AES, length)
    return length


def _generate(template: Attributes) -> bytes:
    return secrets.token_bytes(_length(template))


def _cmac(key: bytes, parameter: None, data: bytes) -> bytes:
    code = CMAC(algorithms.AES(key))
    code.update(data)
    return code.finalize()


MECHANISMS = (
    Mechanism(MechanismType.AES_KEY_GEN, _KEYS, check=_length, generate=_generate),
    Mechanism(MechanismType.AES_ECB, _KEYS, encrypt=_AES.encrypt, decrypt=_AES.decrypt, in_place=True),
    Mechanism(MechanismType.AES_ECB_PAD, _KEYS, encrypt=_AES.encrypt_padded, decrypt=_AES.decrypt_padded),
    Mechanism(
        MechanismType.AES_CBC,
        _KEYS,
        Iv,
        encrypt=_AES.encrypt,
        decrypt=_AES.decrypt,
        unwrap=_AES.decrypt,
        in_place=True,
    ),
    Mechanism(MechanismType.AES_CBC_PAD, _KEYS, Iv, encrypt=_AES.encrypt_padded, decrypt=_AES.decrypt_padded),
    Mechanism(MechanismType.AES_CTR, _KEYS, Iv, encrypt=_AES.encrypt_ctr, decrypt=_AES.encrypt_ctr, in_place=True),
    mac_entry(MechanismType.AES_CMAC, _KEYS, _cmac),
)
