"""Convert OpenSSH's private keys to DER."""

from __future__ import annotations

import re
from typing import Any

from Cryptodome.PublicKey import ECC, RSA

from bridge.importing.entries import Unreadable
from bridge.importing.passwords import Passwords
from bridge.pem import Block

_OPENSSH = re.compile(rb"openssh-key-v1\0{4}.([ -~]+)\0.+?\0.(sk-|ssh-dss|ssh-rsa|ssh-ed25519|ecdsa-)", re.DOTALL)
"""Matches the cipher and the key type, which are not encrypted (OpenSSH, PROTOCOL.key)."""


def from_openssh(block: Block, alias: str, passwords: Passwords) -> bytes:
    """Convert an RSA, ECDSA or Ed25519 key. ``cryptography`` would need bcrypt to decrypt it.

    Raises:
        Unreadable: for another type of key, or an unsupported cipher.
        WrongPassword: if no password decrypts it.
        ValueError: if it is damaged.
    """
    if not (found := _OPENSSH.match(block.content)):
        raise ValueError("no key")

    cipher, kind = found.groups()
    if kind == b"sk-":
        raise Unreadable(
            "it only refers to a key in a FIDO token: make a new key, with `hsmbridge key generate-asymmetric-pair`"
        )
    if kind == b"ssh-dss":
        raise Unreadable(
            "it is a DSA key, which the HSM does not support: "
            "make a new key, with `hsmbridge key generate-asymmetric-pair`"
        )
    if cipher not in (b"none", b"aes256-ctr"):
        raise Unreadable(
            f"its key is encrypted with {cipher.decode()}, which is not supported: "
            "`cp FILE NEW && ssh-keygen -p -N '' -f NEW` makes a copy without a passphrase"
        )

    reader: Any = RSA if kind == b"ssh-rsa" else ECC

    def decrypt(password: str) -> bytes:
        passphrase = password.encode(errors="surrogateescape")
        try:
            return bytes(reader.import_key(block.text, passphrase).export_key(format="DER"))
        except IndexError:
            raise ValueError("a part is empty") from None

    if cipher == b"none":
        return decrypt("")
    return passwords.open_key(alias, decrypt)
