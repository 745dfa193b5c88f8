"""Read PKCS#12 files (RFC 7292), with any number of keys."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from functools import partial

from bridge.der import SEQUENCE, algorithm, identifier, items, length_of, octets, to_der
from bridge.engine import Attribute, KeyType
from bridge.importing import diagnosis, entries, pbe
from bridge.importing.entries import Progress, Source, SourceKey, Unreadable
from bridge.importing.passwords import Passwords, WrongPassword, spellings

_X509 = "1.2.840.113549.1.9.22.1"  # x509Certificate
_FRIENDLY_NAME = "1.2.840.113549.1.9.20"
_LOCAL_KEY_ID = "1.2.840.113549.1.9.21"
_TRUSTED_KEY_USAGE = "2.16.840.1.113894.746875.1.1"  # Java's mark of a trusted certificate
_SECRET_TYPES = {
    "2.16.840.1.101.3.4.1": KeyType.AES,  # aes
    "1.3.14.3.2.17": KeyType.DES3,  # OIW's desEDE, which Java writes
    "1.2.840.113549.3.7": KeyType.DES3,  # des-EDE3-CBC (RFC 8018, appendix B.2.2)
    "1.2.840.113549.2.6": KeyType.GENERIC_SECRET,  # hmacWithMD5
    **dict.fromkeys(pbe.PRFS, KeyType.GENERIC_SECRET),  # HMAC with SHA-1 and SHA-2
    # NIST, Computer Security Objects Register
    "2.16.840.1.101.3.4.2.13": KeyType.GENERIC_SECRET,  # id-hmacWithSHA3-224
    "2.16.840.1.101.3.4.2.14": KeyType.GENERIC_SECRET,  # id-hmacWithSHA3-256
    "2.16.840.1.101.3.4.2.15": KeyType.GENERIC_SECRET,  # id-hmacWithSHA3-384
    "2.16.840.1.101.3.4.2.16": KeyType.GENERIC_SECRET,  # id-hmacWithSHA3-512
}
"""Types of secret keys by object identifier."""

_AES_IN_A_MODE = "2.16.840.1.101.3.4.1."

_DATA = "1.2.840.113549.1.7.1"  # id-data
_KEY_BAG = "1.2.840.113549.1.12.10.1.1"  # keyBag
_SHROUDED_KEY_BAG = "1.2.840.113549.1.12.10.1.2"  # pkcs8ShroudedKeyBag
_CERTIFICATE_BAG = "1.2.840.113549.1.12.10.1.3"  # certBag
_SECRET_BAG = "1.2.840.113549.1.12.10.1.5"  # noqa: S105 - secretBag
_BAGS = "1.2.840.113549.1.12.10.1.6"  # safeContentsBag

_PFX_START = re.compile(rb"\x30([\0-\x80]|\x81.|\x82..|\x83...|\x84....)\x02\x01\x03\x30", re.DOTALL)

_DAMAGED = (ValueError, IndexError, TypeError, OverflowError)


@dataclass(frozen=True)
class _Bag:
    kind: str
    content: bytes = field(repr=False)
    name: str = ""
    key_id: bytes = b""
    trusted: bool = False


def is_pfx(data: bytes) -> bool:
    """Return whether data starts like a PKCS#12 file: a sequence whose first item is the number 3."""
    return _PFX_START.match(data) is not None


def read(data: bytes, default_name: str, passwords: Passwords, progress: Progress) -> Source:
    """Read a PKCS#12 file.

    Raises:
        WrongPassword: for the file or for one of its keys.
        Unreadable: if the file is damaged, or its protection is unsupported.
    """
    typed = passwords.file_password()
    try:
        bags = [bag for content in _open(data, typed) for bag in _bags(content)]
    except pbe.Unsupported as error:
        raise _unsupported_protection("it", error) from None
    except _DAMAGED:
        raise Unreadable("it is a truncated or damaged PKCS#12 file") from None

    key_bags = [bag for bag in bags if bag.kind != _CERTIFICATE_BAG]
    aliases = entries.unique_names(bag.name or default_name for bag in key_bags)
    keys: list[tuple[SourceKey, bytes]] = []
    for alias, bag in zip(aliases, key_bags, strict=True):
        progress("Decrypting keys", len(keys), len(key_bags))
        key = _key(alias, bag, passwords)
        keys.append((replace(key, is_nameless=not bag.name), bag.key_id))

    certificates = [_certificate(bag) for bag in bags if bag.kind == _CERTIFICATE_BAG]
    return entries.build_chains(keys, certificates, default_name)


def _open(data: bytes, typed: str) -> list[bytes]:
    """Check the password and return the file's decrypted SafeContents."""
    _version, auth_safe, *mac_data = items(to_der(data))
    content_type, content = items(auth_safe)
    if identifier(content_type) != _DATA:
        raise ValueError("a file signed with a public key")
    authenticated_safe = octets(content)
    safes = items(to_der(authenticated_safe))

    # OpenSSL 1.0 encoded the password in one way for the MAC, and in another for PBES2.
    forms = [form for spelling in spellings(typed) for form in pbe.password_forms(spelling)]
    if mac_data and not any(pbe.verify_mac(mac_data[0], authenticated_safe, form) for form in forms):
        raise WrongPassword
    return [_decrypt_safe(safe, forms) for safe in safes]


def _unsupported_protection(what: str, error: pbe.Unsupported) -> Unreadable:
    return Unreadable(
        f"{what} is protected with {diagnosis.name_oids(str(error))}, which is not supported: "
        "`openssl pkcs12 -in FILE -legacy -noenc -out NEW` converts it to PEM, which can be imported"
    )


def _decrypt_safe(safe: bytes, passwords: Sequence[str]) -> bytes:
    content_type, content = items(safe)
    if identifier(content_type) == _DATA:
        return octets(content)

    # RFC 5652, sections 8 and 6.1
    encrypted_data, *_ = items(content)
    _version, encrypted_content_info, *_ = items(encrypted_data)
    _content_type, content_encryption_algorithm, encrypted_content = items(encrypted_content_info)

    for password in passwords:
        with suppress(ValueError):
            decrypted = pbe.decrypt(content_encryption_algorithm, octets(encrypted_content), password)
            # With a wrong password, the padding is right once in 256 times, and RC4 has none.
            if decrypted[:1] == bytes([SEQUENCE]) and length_of(decrypted) in (None, len(decrypted)):
                return decrypted
    raise WrongPassword


def _bags(content: bytes) -> Iterator[_Bag]:
    """Yield keys and certificates, and skip other bags, such as revocation lists, as the JDK does."""
    for bag in items(to_der(content)):
        bag_id, bag_value, *optional = items(bag)
        kind = identifier(bag_id)
        value, *_ = items(bag_value)
        if kind == _BAGS:
            yield from _bags(value)
        elif kind in (_KEY_BAG, _SHROUDED_KEY_BAG, _SECRET_BAG, _CERTIFICATE_BAG):
            yield _parse_bag(kind, value, optional)


def _parse_bag(kind: str, value: bytes, optional: list[bytes]) -> _Bag:
    if not optional:
        return _Bag(kind, value)

    bag_attributes, *_ = optional
    attributes = {}
    for attribute in items(bag_attributes):
        attr_id, attr_values = items(attribute)
        if values := items(attr_values):
            attributes[identifier(attr_id)] = values[0]

    name = ""
    if _FRIENDLY_NAME in attributes:
        # Some programs end the name with a zero character.
        name = octets(attributes[_FRIENDLY_NAME]).decode("utf-16-be", "surrogatepass").rstrip("\0")
    return _Bag(kind, value, name, key_id=attributes.get(_LOCAL_KEY_ID, b""), trusted=_TRUSTED_KEY_USAGE in attributes)


def _certificate(bag: _Bag) -> entries.LooseCertificate:
    try:
        cert_id, cert_value = items(bag.content)
        if identifier(cert_id) != _X509:
            raise Unreadable(f"the certificate {bag.name!r} is not X.509")
        der = octets(cert_value)
    except _DAMAGED:
        raise Unreadable(f"its certificate {bag.name!r} is damaged") from None

    certificate = entries.certificate(f"of {bag.name!r}", der)
    return entries.LooseCertificate(certificate, bag.name, bag.key_id, bag.trusted)


def _key(alias: str, bag: _Bag, passwords: Passwords) -> SourceKey:
    content = bag.content
    try:
        if bag.kind == _SECRET_BAG:
            _secret_type_id, secret_value, *_ = items(content)
            content = octets(secret_value)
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
    _version, private_key_algorithm, private_key, *_ = items(private_key_info)
    name, _ = algorithm(private_key_algorithm)

    key_type = _SECRET_TYPES.get(name)
    if name.startswith(_AES_IN_A_MODE):
        key_type = KeyType.AES
    return entries.secret_key(alias, diagnosis.name_oids(name), key_type, octets(private_key))
