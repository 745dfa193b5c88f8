"""PEM and DER: keys in PKCS#8 and in the traditional forms of OpenSSL; certificates, also in PKCS#7."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import suppress
from dataclasses import replace
from functools import partial

from Cryptodome.IO import PEM
from cryptography.exceptions import UnsupportedAlgorithm
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat

from bridge.der import INTEGER, OCTET_STRING, SEQUENCE, length_of, parts, to_der
from bridge.engine import Attribute
from bridge.engine.keys.private_keys import UnusableKey, load_private_key
from bridge.importing import diagnosis, entries, openssh, pbe
from bridge.importing.certificates import parse_certificate
from bridge.importing.entries import LooseCertificate, Source, SourceKey, Unreadable
from bridge.importing.passwords import Passwords
from bridge.pem import REFERENCE_MARK, Block

_CIPHERS = ("AES-128-CBC", "AES-192-CBC", "AES-256-CBC", "AES-256-GCM", "DES-CBC", "DES-EDE3-CBC")
"""The ciphers of OpenSSL's traditional encrypted PEM that pycryptodomex supports."""

_CERTIFICATES = ("CERTIFICATE", "PKCS7", "CMS", "PKCS #7 SIGNED DATA")
_SIGNED_DATA = bytes.fromhex("06092a864886f70d010702")


def read_pem(blocks: Sequence[Block], default_name: str, passwords: Passwords) -> Source:
    """Read private keys and certificates from PEM, and ignore other blocks, as OpenSSL does."""
    found = [block for block in blocks if block.kind.endswith("PRIVATE KEY")]
    keys = [
        _parse_key(alias, _decrypt_block(block, alias if found[1:] else "", passwords))
        for alias, block in zip(entries.unique_names(default_name for _ in found), found, strict=True)
    ]
    try:
        loose = [
            each for block in blocks if block.kind.endswith(_CERTIFICATES) for each in _certificates(content(block))
        ]
    except (ValueError, IndexError):
        raise Unreadable("a certificate in it is damaged") from None
    if not keys and not loose:
        raise Unreadable(diagnosis.explain_pem([block.kind for block in blocks]))
    source = entries.build_chains([(key, b"") for key in keys], loose, default_name)
    if keys and loose and not any(key.chain for key in source.keys):
        # The certificate is meant for the key but does not match it; the import reports that.
        return Source([replace(key, chain=(loose[0].certificate,)) for key in keys], {})
    return source


def read_der(der: bytes, default_name: str, passwords: Passwords) -> Source:
    """Read one private key, or certificates."""
    with suppress(ValueError, IndexError):
        return entries.build_chains([], _certificates(der), default_name)
    return Source([_parse_key(default_name, _decrypt_pkcs8(der, "", passwords))], {})


def _certificates(der: bytes) -> list[LooseCertificate]:
    """Return a certificate, or those of PKCS#7, which Windows writes under BEGIN CERTIFICATE too."""
    kind, signed, *_ = parts(to_der(der))
    found = parts(parts(parts(signed)[0])[3]) if kind == _SIGNED_DATA else [der]
    return [LooseCertificate(parse_certificate(each)) for each in found]


def _decrypt_block(block: Block, alias: str, passwords: Passwords) -> bytes:
    if block.kind == "OPENSSH PRIVATE KEY":
        try:
            return openssh.from_openssh(block, alias, passwords)
        except ValueError:
            raise Unreadable("it is a damaged OpenSSH key") from None
    if "DEK-Info:" not in block.headers:
        return _decrypt_pkcs8(content(block), alias, passwords)
    cipher = block.headers.rpartition("DEK-Info:")[2].partition(",")[0].strip()
    if cipher not in _CIPHERS:
        raise _unsupported_cipher(cipher)

    def decrypt(password: str) -> bytes | None:
        der, _, _ = PEM.decode(block.text, password.encode(errors="surrogateescape"))
        if length_of(der) == len(der):
            return der
        return None

    return passwords.open_key(alias, decrypt)


def _decrypt_pkcs8(der: bytes, alias: str, passwords: Passwords) -> bytes:
    """Decrypt a key if it is encrypted PKCS#8; otherwise return it unchanged."""
    if _first_tags(der) != [SEQUENCE, OCTET_STRING]:
        return der
    try:
        return passwords.open_key(alias, partial(pbe.decrypt_key, der))
    except pbe.Unsupported as error:
        raise _unsupported_cipher(diagnosis.name_oids(str(error))) from None


def _first_tags(der: bytes) -> list[int]:
    """Return the tags of a key's first two values, which identify its format."""
    try:
        return [part[0] for part in parts(to_der(der))[:2]]
    except ValueError:
        raise Unreadable(diagnosis.explain_der(der)) from None


def _parse_key(alias: str, der: bytes) -> SourceKey:
    if REFERENCE_MARK + b"\0" in der:
        raise Unreadable(diagnosis.REFERENCE)
    if _first_tags(der) == [INTEGER, SEQUENCE]:
        return SourceKey(alias, Attribute.PRIVATE_KEY_INFO, der)
    try:
        key = load_private_key(der)
    except (UnsupportedAlgorithm, UnusableKey) as error:
        refusal = f"{diagnosis.name_oids(str(error)).rstrip('.')}."
        return SourceKey(alias, Attribute.PRIVATE_KEY_INFO, b"", refusal=refusal)
    except ValueError:
        raise Unreadable(diagnosis.explain_der(der)) from None
    pkcs8 = key.private_bytes(Encoding.DER, PrivateFormat.PKCS8, NoEncryption())
    return SourceKey(alias, Attribute.PRIVATE_KEY_INFO, pkcs8)


def _unsupported_cipher(cipher: str) -> Unreadable:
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
