"""PEM and DER: keys in PKCS#8 and in the traditional forms of OpenSSL; certificates, also in PKCS#7."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import suppress
from dataclasses import replace
from functools import partial

from Cryptodome.IO import PEM
from cryptography.exceptions import UnsupportedAlgorithm
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat

from bridge.cli.import_formats import diagnosis, openssh_and_dotnet, pbe
from bridge.cli.import_formats.certificates import parsed
from bridge.cli.import_formats.entries import (
    HeldCertificate,
    Passwords,
    Source,
    SourceKey,
    Unreadable,
    distinct,
    joined,
)
from bridge.cli.reference_pem import MARK
from bridge.der import INTEGER, OCTET_STRING, SEQUENCE, length_of, parts, to_der
from bridge.engine import Attribute
from bridge.engine.private_key_parsing import UnusableKey, load_private_key
from bridge.pem import Block

_CIPHERS = ("AES-128-CBC", "AES-192-CBC", "AES-256-CBC", "AES-256-GCM", "DES-CBC", "DES-EDE3-CBC")
"""Of OpenSSL's old form of encrypted PEM, those that pycryptodomex knows."""

_CERTIFICATES = ("CERTIFICATE", "PKCS7", "CMS", "PKCS #7 SIGNED DATA")
_SIGNED_DATA = bytes.fromhex("06092a864886f70d010702")


def read_pem(blocks: Sequence[Block], unnamed: str, passwords: Passwords) -> Source:
    """Read private keys and certificates from PEM, and pass over all else, as OpenSSL does."""
    found = [block for block in blocks if block.kind.endswith("PRIVATE KEY")]
    keys = [
        _key(alias, _decrypted(block, alias if found[1:] else "", passwords))
        for alias, block in zip(distinct(unnamed for _ in found), found, strict=True)
    ]
    try:
        held = [each for block in blocks if block.kind.endswith(_CERTIFICATES) for each in _held(content(block))]
    except (ValueError, IndexError):
        raise Unreadable("a certificate in it is damaged") from None
    if not keys and not held:
        raise Unreadable(diagnosis.of_pem([block.kind for block in blocks]))
    source = joined([(key, b"") for key in keys], held, unnamed)
    if keys and held and not any(key.chain for key in source.keys):
        # The file means the certificate for its key, but it is for another one; import says so.
        return Source([replace(key, chain=(held[0].certificate,)) for key in keys], {})
    return source


def read_der(der: bytes, unnamed: str, passwords: Passwords) -> Source:
    """Read one private key, or certificates."""
    with suppress(ValueError, IndexError):
        return joined([], _held(der), unnamed)
    return Source([_key(unnamed, _in_clear(der, "", passwords))], {})


def _held(der: bytes) -> list[HeldCertificate]:
    """Return a certificate, or those of PKCS#7, which Windows writes under BEGIN CERTIFICATE too."""
    kind, signed, *_ = parts(to_der(der))
    found = parts(parts(parts(signed)[0])[3]) if kind == _SIGNED_DATA else [der]
    return [HeldCertificate(parsed(each)) for each in found]


def _decrypted(block: Block, alias: str, passwords: Passwords) -> bytes:
    if block.kind == "OPENSSH PRIVATE KEY":
        try:
            return openssh_and_dotnet.from_openssh(block, alias, passwords)
        except ValueError:
            raise Unreadable("it is a damaged key of OpenSSH") from None
    if "DEK-Info:" not in block.headers:
        return _in_clear(content(block), alias, passwords)
    cipher = block.headers.rpartition("DEK-Info:")[2].partition(",")[0].strip()
    if cipher not in _CIPHERS:
        raise _encrypted_with(cipher)

    def decrypt(password: str) -> bytes | None:
        der, _, _ = PEM.decode(block.text, password.encode())
        return der if length_of(der) == len(der) else None

    return passwords.open_key(alias, decrypt)


def _in_clear(der: bytes, alias: str, passwords: Passwords) -> bytes:
    """Return a key in DER, decrypted if it is encrypted PKCS#8."""
    if _kinds(der) != [SEQUENCE, OCTET_STRING]:
        return der
    try:
        return passwords.open_key(alias, partial(pbe.decrypt_key, der))
    except pbe.Unsupported as error:
        raise _encrypted_with(diagnosis.with_names(str(error))) from None


def _kinds(der: bytes) -> list[int]:
    """Return the tags of the first two values in a key, which tell its form."""
    try:
        return [part[0] for part in parts(to_der(der))[:2]]
    except ValueError:
        raise Unreadable(diagnosis.of_der(der)) from None


def _key(alias: str, der: bytes) -> SourceKey:
    if MARK + b"\0" in der:
        raise Unreadable(diagnosis.REFERENCE)
    if _kinds(der) == [INTEGER, SEQUENCE]:
        return SourceKey(alias, Attribute.PRIVATE_KEY_INFO, der)
    try:
        key = load_private_key(der)
    except (UnsupportedAlgorithm, UnusableKey) as error:
        refusal = f"{diagnosis.with_names(str(error)).rstrip('.')}."
        return SourceKey(alias, Attribute.PRIVATE_KEY_INFO, b"", refusal=refusal)
    except ValueError:
        raise Unreadable(diagnosis.of_der(der)) from None
    pkcs8 = key.private_bytes(Encoding.DER, PrivateFormat.PKCS8, NoEncryption())
    return SourceKey(alias, Attribute.PRIVATE_KEY_INFO, pkcs8)


def _encrypted_with(cipher: str) -> Unreadable:
    return Unreadable(
        f"its key is encrypted with {cipher}, which is not supported: `openssl pkey {diagnosis.LEGACY} -in FILE -out "
        "NEW` decrypts it"
    )


def content(block: Block) -> bytes:
    """Return the bytes in a block."""
    try:
        return block.content
    except ValueError as error:
        raise Unreadable(str(error)) from None
