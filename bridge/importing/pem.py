"""PEM and DER: keys in PKCS#8 and in the traditional forms of OpenSSL; certificates, also in PKCS#7."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import suppress
from dataclasses import replace
from functools import partial

from Cryptodome.IO import PEM
from cryptography.exceptions import UnsupportedAlgorithm
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat

from bridge.der import INTEGER, OCTET_STRING, SEQUENCE, encode_identifier, length_of, parts, tag_of, to_der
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
_SIGNED_DATA = encode_identifier("1.2.840.113549.1.7.2")  # id-signedData

# The tags of the first two fields (RFC 5958).
_PRIVATE_KEY_INFO = [INTEGER, SEQUENCE]  # version, privateKeyAlgorithm
_ENCRYPTED_PRIVATE_KEY_INFO = [SEQUENCE, OCTET_STRING]  # encryptionAlgorithm, encryptedData


def read_pem(blocks: Sequence[Block], default_name: str, passwords: Passwords) -> Source:
    """Read private keys and certificates from PEM, and ignore other blocks, as OpenSSL does.

    Raises:
        WrongPassword: if no password opens a key.
        Unreadable: if a block is damaged or unsupported, or none is a key or a certificate.
    """
    key_blocks = [block for block in blocks if block.kind.endswith("PRIVATE KEY")]
    aliases = entries.unique_names(default_name for _ in key_blocks)
    keys = []
    for alias, block in zip(aliases, key_blocks, strict=True):
        # A file's only key has no password of its own.
        password_alias = alias if len(key_blocks) > 1 else ""
        der = _decrypt_block(block, password_alias, passwords)
        keys.append(_parse_key(alias, der))

    loose = []
    try:
        for block in blocks:
            if block.kind.endswith(_CERTIFICATES):
                loose += _certificates(content(block))
    except ValueError, IndexError:
        raise Unreadable("a certificate in it is damaged") from None
    if not keys and not loose:
        raise Unreadable(diagnosis.explain_pem([block.kind for block in blocks]))

    source = entries.build_chains([(key, b"") for key in keys], loose, default_name)
    if keys and loose and not any(key.chain for key in source.keys):
        # The certificate is meant for the key but does not match it; the import reports that.
        return Source([replace(key, chain=(loose[0].certificate,)) for key in keys], {})
    return source


def read_der(der: bytes, default_name: str, passwords: Passwords) -> Source:
    """Read one private key, or certificates.

    Raises:
        WrongPassword: if no password opens the key.
        Unreadable: if it is neither, only refers to a key in an HSM, or has an unsupported cipher.
    """
    with suppress(ValueError, IndexError):
        return entries.build_chains([], _certificates(der), default_name)

    decrypted = _decrypt_pkcs8(der, "", passwords)
    return Source([_parse_key(default_name, decrypted)], {})


def _certificates(der: bytes) -> list[LooseCertificate]:
    """Return a certificate, or those of PKCS#7, which Windows writes under BEGIN CERTIFICATE too."""
    content_type, tagged_content, *_ = parts(to_der(der))
    if content_type != _SIGNED_DATA:
        return [LooseCertificate(parse_certificate(der))]

    signed_data, *_ = parts(tagged_content)
    _version, _digest_algorithms, _encap_content_info, certificates, *_ = parts(signed_data)  # RFC 5652, section 5.1
    return [LooseCertificate(parse_certificate(each)) for each in parts(certificates)]


def _decrypt_block(block: Block, alias: str, passwords: Passwords) -> bytes:
    if block.kind == "OPENSSH PRIVATE KEY":
        try:
            return openssh.from_openssh(block, alias, passwords)
        except ValueError:
            raise Unreadable("it is a damaged OpenSSH key") from None
    if "DEK-Info:" not in block.headers:
        return _decrypt_pkcs8(content(block), alias, passwords)

    _, _, dek_info = block.headers.rpartition("DEK-Info:")
    cipher = dek_info.partition(",")[0].strip()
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
    if _first_tags(der) != _ENCRYPTED_PRIVATE_KEY_INFO:
        return der
    try:
        return passwords.open_key(alias, partial(pbe.decrypt_key, der))
    except pbe.Unsupported as error:
        raise _unsupported_cipher(diagnosis.name_oids(str(error))) from None


def _first_tags(der: bytes) -> list[int]:
    """Return the tags of a key's first two values, which identify its format."""
    try:
        return [tag_of(part) for part in parts(to_der(der))[:2]]
    except ValueError:
        raise Unreadable(diagnosis.explain_der(der)) from None


def _parse_key(alias: str, der: bytes) -> SourceKey:
    if REFERENCE_MARK + b"\0" in der:
        raise Unreadable(diagnosis.REFERENCE)
    if _first_tags(der) == _PRIVATE_KEY_INFO:
        return SourceKey(alias, Attribute.PRIVATE_KEY_INFO, der, is_nameless=True)

    try:
        key = load_private_key(der)
    except (UnsupportedAlgorithm, UnusableKey) as error:
        refusal = f"{diagnosis.name_oids(str(error)).rstrip('.')}."
        return SourceKey(alias, Attribute.PRIVATE_KEY_INFO, b"", refusal=refusal)
    except ValueError:
        raise Unreadable(diagnosis.explain_der(der)) from None

    pkcs8 = key.private_bytes(Encoding.DER, PrivateFormat.PKCS8, NoEncryption())
    return SourceKey(alias, Attribute.PRIVATE_KEY_INFO, pkcs8, is_nameless=True)


def _unsupported_cipher(cipher: str) -> Unreadable:
    return Unreadable(
        f"its key is encrypted with {cipher}, which is not supported: "
        f"`openssl pkey {diagnosis.LEGACY} -in FILE -out NEW` decrypts it"
    )


def content(block: Block) -> bytes:
    """Return the bytes in a block.

    Raises:
        Unreadable: if they are not Base64.
    """
    try:
        return block.content
    except ValueError as error:
        raise Unreadable(str(error)) from None
