"""Certificates as objects of PKCS#11 (user guide, "pkcs11-certificate-storage-attributes")."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace
from hashlib import sha1

from bridge.engine import HsmError, ReturnCode
from bridge.engine.objects import Certificate
from bridge.pkcs11.values import long_bytes, long_of

CLASS = 1
"""``CKO_CERTIFICATE``."""

_CLASS, _LABEL, _TYPE, _CHECK_VALUE = 0x00, 0x03, 0x80, 0x90
_FIELDS = {
    **{0x11: "value", 0x101: "subject", 0x102: "id", 0x81: "issuer", 0x82: "serial_number"},
    **{0x129: "public_key_info", 0x110: "start_date", 0x111: "end_date"},
}
"""Attributes that are bytes, by their numbers."""

_FIXED = {
    _CLASS: long_bytes(CLASS),
    _TYPE: long_bytes(0),  # X.509
    0x87: long_bytes(0),  # of no category
    **{0x01: b"\1", 0x170: b"\1", 0x172: b"\1"},  # TOKEN, MODIFIABLE, DESTROYABLE
    **{0x02: b"\0", 0x171: b"\0", 0x86: b"\0"},  # PRIVATE, COPYABLE, TRUSTED
}
"""Attributes that are the same for all certificates."""


def is_certificate(template: Mapping[int, object]) -> bool:
    """Tell whether a template is that of a certificate."""
    object_class = template.get(_CLASS)
    return isinstance(object_class, bytes) and long_of(object_class) == CLASS


def with_attributes(certificate: Certificate, template: Mapping[int, object]) -> Certificate:
    """Return a certificate with the attributes of a template.

    Raises ``ATTRIBUTE_TYPE_INVALID``, ``ATTRIBUTE_VALUE_INVALID``, or ``ATTRIBUTE_READ_ONLY`` for the check value.
    """
    changes: dict[str, object] = {}
    for number, value in template.items():
        if number == _CHECK_VALUE:
            raise HsmError(
                ReturnCode.ATTRIBUTE_READ_ONLY, "The HSM computes CHECK_VALUE of a certificate: leave it out."
            )
        if number not in _FIXED and number not in _FIELDS and number != _LABEL:
            raise HsmError(
                ReturnCode.ATTRIBUTE_TYPE_INVALID, f"Certificates have no attribute 0x{number:x}: leave it out."
            )
        if not isinstance(value, bytes) or value != _FIXED.get(number, value):
            raise HsmError(
                ReturnCode.ATTRIBUTE_VALUE_INVALID, f"The attribute 0x{number:x} has another value on all certificates."
            )
        if number == _LABEL:
            changes["label"] = value.decode(errors="surrogateescape")
        elif number in _FIELDS:
            changes[_FIELDS[number]] = value
    return replace(certificate, **changes)  # type: ignore[arg-type] # each is of its field's type


def created(template: Mapping[int, object]) -> Certificate:
    """Return a new certificate of a template; raises as :func:`with_attributes`, and ``TEMPLATE_INCOMPLETE``."""
    if _TYPE not in template:
        raise HsmError(ReturnCode.TEMPLATE_INCOMPLETE, "A certificate needs its CERTIFICATE_TYPE, which is X.509.")
    return with_attributes(Certificate(0, b"", b""), template)


def attribute(certificate: Certificate, number: int) -> bytes | int:
    """Return the value of an attribute, or the ``CKR_`` number that says why there is none."""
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
    """Tell whether a certificate has all attributes of a template."""
    return all(attribute(certificate, number) == value for number, value in template.items())
