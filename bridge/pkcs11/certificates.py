"""Certificates as objects of PKCS#11 (user guide, "pkcs11-certificate-storage-attributes")."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace
from hashlib import sha1

from bridge.engine import HsmError, ReturnCode
from bridge.engine.model.objects import Certificate
from bridge.pkcs11.attributes import long_bytes, parse_long

CLASS = 1  # CKO_CERTIFICATE
_CLASS = 0x00
_LABEL = 0x03
_TYPE = 0x80
_CHECK_VALUE = 0x90
# The attributes that are bytes, by number.
_FIELDS = {
    **{0x11: "value", 0x101: "subject", 0x102: "id", 0x81: "issuer", 0x82: "serial_number"},
    **{0x129: "public_key_info", 0x110: "start_date", 0x111: "end_date"},
}
# The attributes that are the same for all certificates.
_FIXED = {
    _CLASS: long_bytes(CLASS),
    _TYPE: long_bytes(0),  # X.509
    0x87: long_bytes(0),  # of no category
    **{0x01: b"\1", 0x170: b"\1", 0x172: b"\1"},  # TOKEN, MODIFIABLE, DESTROYABLE
    **{0x02: b"\0", 0x171: b"\0", 0x86: b"\0"},  # PRIVATE, COPYABLE, TRUSTED
}


def is_certificate(template: Mapping[int, object]) -> bool:
    """Return whether a template is that of a certificate."""
    object_class = template.get(_CLASS)
    return isinstance(object_class, bytes) and parse_long(object_class) == CLASS


def with_attributes(certificate: Certificate, template: Mapping[int, object]) -> Certificate:
    """Return a certificate with a template's attributes; raises for unknown, invalid and read-only ones."""
    changes: dict[str, object] = {}
    for number, value in template.items():
        if number == _CHECK_VALUE:
            raise HsmError(ReturnCode.ATTRIBUTE_READ_ONLY, "The HSM computes a certificate's CHECK_VALUE: omit it.")
        if number not in _FIXED and number not in _FIELDS and number != _LABEL:
            raise HsmError(ReturnCode.ATTRIBUTE_TYPE_INVALID, f"Certificates have no attribute 0x{number:x}: omit it.")
        if not isinstance(value, bytes) or value != _FIXED.get(number, value):
            raise HsmError(ReturnCode.ATTRIBUTE_VALUE_INVALID, f"Certificates have another value for 0x{number:x}.")
        if number == _LABEL:
            changes["label"] = value.decode(errors="surrogateescape")
        elif number in _FIELDS:
            changes[_FIELDS[number]] = value
    return replace(certificate, **changes)  # type: ignore[arg-type] # each is of its field's type


def from_template(template: Mapping[int, object]) -> Certificate:
    """Create a certificate; raises like :func:`with_attributes`, and ``TEMPLATE_INCOMPLETE``."""
    if _TYPE not in template:
        raise HsmError(ReturnCode.TEMPLATE_INCOMPLETE, "A certificate needs its CERTIFICATE_TYPE, which is X.509.")
    return with_attributes(Certificate(0, b"", b""), template)


def read_attribute(certificate: Certificate, number: int) -> bytes | int:
    """Return an attribute's value, or a ``CKR_`` number if there is none."""
    if number in _FIXED:
        return _FIXED[number]
    if number == _LABEL:
        return certificate.label.encode()
    if number == _CHECK_VALUE:
        return sha1(certificate.value, usedforsecurity=False).digest()[:3]
    if number in _FIELDS:
        value: bytes = getattr(certificate, _FIELDS[number])
        return value
    return int(ReturnCode.ATTRIBUTE_TYPE_INVALID)


def matches(certificate: Certificate, template: Mapping[int, object]) -> bool:
    """Return whether a certificate has all attributes of a template."""
    return all(read_attribute(certificate, number) == value for number, value in template.items())
