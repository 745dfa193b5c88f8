"""Read PKCS#12 files (RFC 7292), with any number of keys."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from functools import partial

from bridge.der import SEQUENCE, algorithm, identifier, items, length_of, octets, to_der
from bridge.engine import Attribute, KeyType
from bridge.importing import diagnosis, entries, pbe
from bridge.importing.entries import Progress, Source, SourceKey, Unreadable
from bridge.importing.passwords import Passwords, WrongPassword, spellings

_X509 = "1.2.840.113549.1.9.22.1"
_FRIENDLY_NAME = "1.2.840.113549.1.9.20"
_EMPTY = b"\x1e\0"
_LOCAL_KEY_ID = "1.2.840.113549.1.9.21"
_TRUSTED_KEY_USAGE = "2.16.840.1.113894.746875.1.1"
_SECRET_TYPES = {
    "2.16.840.1.101.3.4.1": KeyType.AES,
    # Java names triple DES as OIW did, others by its CBC mode (RFC 8018, appendix B.2.2).
    "1.3.14.3.2.17": KeyType.DES3,
    "1.2.840.113549.3.7": KeyType.DES3,
    # HMAC with MD5, SHA-1 and SHA-2 (RFC 8018, appendix B.1.2), and with SHA-3 (NIST, Computer Security Objects
    # Register).
    **dict.fromkeys((f"1.2.840.113549.2.{last}" for last in range(6, 14)), KeyType.GENERIC_SECRET),
    **dict.fromkeys((f"2.16.840.1.101.3.4.2.{last}" for last in range(13, 17)), KeyType.GENERIC_SECRET),
}
"""Types of secret keys by object identifier."""

_AES_IN_A_MODE = "2.16.840.1.101.3.4.1."

_DATA = "1.2.840.113549.1.7.1"
_KEY_BAG, _SHROUDED_KEY_BAG, _CERTIFICATE_BAG, _, _SECRET_BAG, _BAGS = (
    f"1.2.840.113549.1.12.10.1.{last}" for last in range(1, 7)
)

_PFX_START = re.compile(rb"\x30([\0-\x80]|\x81.|\x82..|\x83...|\x84....)\x02\x01\x03\x30", re.DOTALL)

_DAMAGED = (ValueError, IndexError, TypeError, OverflowError)


@dataclass(frozen=True)
class _Bag:
    kind: str
    content: bytes = field(repr=False)
    name: str
    key_id: bytes
    trusted: bool


def is_pfx(data: bytes) -> bool:
    """Return whether data starts like a PKCS#12 file: a sequence whose first item is the number 3."""
    return _PFX_START.match(data) is not None


def read(data: bytes, default_name: str, passwords: Passwords, progress: Progress) -> Source:
    """Read a PKCS#12 file."""
    typed = passwords.file_password()
    try:
        bags = [bag for content in _open(data, typed) for bag in _bags(content)]
    except pbe.Unsupported as error:
        raise _unsupported_protection("it", error) from None
    except _DAMAGED:
        raise Unreadable("it is a truncated or damaged PKCS#12 file") from None
    key_bags = [bag for bag in bags if bag.kind != _CERTIFICATE_BAG]
    keys = []
    for done, alias in enumerate(entries.unique_names(bag.name or default_name for bag in key_bags)):
        progress("Decrypting keys", done, len(key_bags))
        keys.append((_key(alias, key_bags[done], passwords), key_bags[done].key_id))
    return entries.build_chains(keys, [_certificate(bag) for bag in bags if bag.kind == _CERTIFICATE_BAG], default_name)


def _open(data: bytes, typed: str) -> list[bytes]:
    """Check the password and return the file's decrypted SafeContents."""
    _, safe, *mac = items(to_der(data))
    kind, wrapped = items(safe)
    if identifier(kind) != _DATA:
        raise ValueError("a file signed with a public key")
    content = octets(wrapped)
    safes = items(to_der(content))

    # OpenSSL 1.0 encoded the password in one way for the MAC, and in another for PBES2.
    forms = [form for spelling in spellings(typed) for form in pbe.password_forms(spelling)]
    if mac and not any(pbe.verify_mac(mac[0], content, form) for form in forms):
        raise WrongPassword
    return [_decrypt_safe(safe, forms) for safe in safes]


def _unsupported_protection(what: str, error: pbe.Unsupported) -> Unreadable:
    return Unreadable(
        f"{what} is protected with {diagnosis.name_oids(str(error))}, which is not supported: `openssl pkcs12 -in "
        "FILE -legacy -noenc -out NEW` converts it to PEM, which can be imported"
    )


def _decrypt_safe(safe: bytes, passwords: Sequence[str]) -> bytes:
    kind, content = items(safe)
    if identifier(kind) == _DATA:
        return octets(content)
    _, scheme, encrypted = items(items(items(content)[0])[1])
    for password in passwords:
        with suppress(ValueError):
            decrypted = pbe.decrypt(scheme, octets(encrypted), password)
            # With a wrong password, the padding is right once in 256 times, and RC4 has none.
            if decrypted[:1] == bytes([SEQUENCE]) and length_of(decrypted) in (None, len(decrypted)):
                return decrypted
    raise WrongPassword


def _bags(content: bytes) -> Iterator[_Bag]:
    """Yield keys and certificates, and skip other bags, such as revocation lists, as the JDK does."""
    for bag in items(to_der(content)):
        name, tagged, *more = items(bag)
        kind = identifier(name)
        value = items(tagged)[0]
        if kind == _BAGS:
            yield from _bags(value)
        elif kind in (_KEY_BAG, _SHROUDED_KEY_BAG, _SECRET_BAG, _CERTIFICATE_BAG):
            pairs = [items(attribute) for attribute in items(more[0])] if more else []
            attributes = {identifier(kind): items(values)[0] for kind, values in pairs if items(values)}
            # Some programs end the name with a zero character.
            label = octets(attributes.get(_FRIENDLY_NAME, _EMPTY)).decode("utf-16-be", "surrogatepass").rstrip("\0")
            yield _Bag(kind, value, label, attributes.get(_LOCAL_KEY_ID, b""), _TRUSTED_KEY_USAGE in attributes)


def _certificate(bag: _Bag) -> entries.LooseCertificate:
    try:
        kind, value = items(bag.content)
        if identifier(kind) != _X509:
            raise Unreadable(f"the certificate {bag.name!r} is not X.509")
        der = octets(value)
    except _DAMAGED:
        raise Unreadable(f"its certificate {bag.name!r} is damaged") from None
    return entries.LooseCertificate(entries.certificate(f"of {bag.name!r}", der), bag.name, bag.key_id, bag.trusted)


def _key(alias: str, bag: _Bag, passwords: Passwords) -> SourceKey:
    try:
        content = octets(items(bag.content)[1]) if bag.kind == _SECRET_BAG else bag.content
        if bag.kind != _KEY_BAG:
            content = passwords.open_key(alias, partial(pbe.decrypt_key, content))
        if bag.kind == _SECRET_BAG:
            return _secret(alias, content)
    except pbe.Unsupported as error:
        raise _unsupported_protection(f"its key {alias!r}", error) from None
    except _DAMAGED:
        raise Unreadable(f"its key {alias!r} is damaged") from None
    return SourceKey(alias, Attribute.PRIVATE_KEY_INFO, content)


def _secret(alias: str, private_key_info: bytes) -> SourceKey:
    _, kind, value, *_ = items(private_key_info)
    name, _ = algorithm(kind)
    key_type = KeyType.AES if name.startswith(_AES_IN_A_MODE) else _SECRET_TYPES.get(name)
    return entries.secret_key(alias, diagnosis.name_oids(name), key_type, octets(value))
