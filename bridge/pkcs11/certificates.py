"""Certificates as objects of PKCS#11 (user guide, "pkcs11-certificate-storage-attributes")."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace
from hashlib import sha1

from bridge.engine import HsmError, ReturnCode
from bridge.engine.model.objects import Certificate
from bridge.pkcs11.attributes import long_bytes, parse_long
from bridge.pkcs11.constants import (
    CK_CERTIFICATE_CATEGORY_UNSPECIFIED,
    CK_FALSE,
    CK_TRUE,
    CKC_X_509,
    CKO_CERTIFICATE,
    Cka,
)

# The attributes that are bytes, with their fields in Certificate.
_FIELDS: Mapping[int, str] = {
    Cka.VALUE: "value",
    Cka.SUBJECT: "subject",
    Cka.ID: "id",
    Cka.ISSUER: "issuer",
    Cka.SERIAL_NUMBER: "serial_number",
    Cka.PUBLIC_KEY_INFO: "public_key_info",
    Cka.START_DATE: "start_date",
    Cka.END_DATE: "end_date",
}
# The attributes that are the same for all certificates.
_FIXED: Mapping[int, bytes] = {
    Cka.CLASS: long_bytes(CKO_CERTIFICATE),
    Cka.CERTIFICATE_TYPE: long_bytes(CKC_X_509),
    Cka.CERTIFICATE_CATEGORY: long_bytes(CK_CERTIFICATE_CATEGORY_UNSPECIFIED),
    Cka.TOKEN: CK_TRUE,
    Cka.MODIFIABLE: CK_TRUE,
    Cka.DESTROYABLE: CK_TRUE,
    Cka.PRIVATE: CK_FALSE,
    Cka.COPYABLE: CK_FALSE,
    Cka.TRUSTED: CK_FALSE,
}


def is_certificate(template: Mapping[int, object]) -> bool:
    """Return whether a template is that of a certificate."""
    object_class = template.get(Cka.CLASS)
    return isinstance(object_class, bytes) and parse_long(object_class) == CKO_CERTIFICATE


def with_attributes(certificate: Certificate, template: Mapping[int, object]) -> Certificate:
    """Return a certificate with a template's attributes.

    Raises:
        HsmError: ``ATTRIBUTE_READ_ONLY`` for ``CKA_CHECK_VALUE``, ``ATTRIBUTE_TYPE_INVALID`` for an unknown attribute,
            ``ATTRIBUTE_VALUE_INVALID`` for a value that no certificate can have.
    """
    changes: dict[str, object] = {}
    for number, value in template.items():
        if number == Cka.CHECK_VALUE:
            raise HsmError(ReturnCode.ATTRIBUTE_READ_ONLY, "The HSM computes a certificate's CHECK_VALUE: omit it.")
        if number not in _FIXED and number not in _FIELDS and number != Cka.LABEL:
            raise HsmError(ReturnCode.ATTRIBUTE_TYPE_INVALID, f"Certificates have no attribute 0x{number:x}: omit it.")
        if not isinstance(value, bytes) or value != _FIXED.get(number, value):
            raise HsmError(ReturnCode.ATTRIBUTE_VALUE_INVALID, f"Certificates have another value for 0x{number:x}.")

        if number == Cka.LABEL:
            changes["label"] = value.decode(errors="surrogateescape")
        elif number in _FIELDS:
            changes[_FIELDS[number]] = value
    return replace(certificate, **changes)  # type: ignore[arg-type] # each is of its field's type


def from_template(template: Mapping[int, object]) -> Certificate:
    """Create a certificate.

    Raises:
        HsmError: ``TEMPLATE_INCOMPLETE`` without ``CKA_CERTIFICATE_TYPE``, and like :func:`with_attributes`.
    """
    if Cka.CERTIFICATE_TYPE not in template:
        raise HsmError(ReturnCode.TEMPLATE_INCOMPLETE, "A certificate needs its CERTIFICATE_TYPE, which is X.509.")
    return with_attributes(Certificate(0, b"", b""), template)


def read_attribute(certificate: Certificate, number: int) -> bytes | int:
    """Return an attribute's value, or a ``CKR_`` number if there is none."""
    if number in _FIXED:
        return _FIXED[number]
    if number == Cka.LABEL:
        return certificate.label.encode()
    if number == Cka.CHECK_VALUE:
        return sha1(certificate.value, usedforsecurity=False).digest()[:3]
    if number in _FIELDS:
        value: bytes = getattr(certificate, _FIELDS[number])
        return value
    return int(ReturnCode.ATTRIBUTE_TYPE_INVALID)


def matches(certificate: Certificate, template: Mapping[int, object]) -> bool:
    """Return whether a certificate has all attributes of a template."""
    return all(read_attribute(certificate, number) == value for number, value in template.items())
