"""Parse the subjects of certificates."""

from __future__ import annotations

import re

from cryptography import x509
from cryptography.hazmat.primitives.hashes import SHA256
from cryptography.x509.oid import NameOID

from bridge.ca.certificates import new_key
from bridge.engine.errors import HsmError, ReturnCode
from bridge.quoting import one_of

KEYWORDS = {
    "T": NameOID.TITLE,
    "SURNAME": NameOID.SURNAME,
    "GIVENNAME": NameOID.GIVEN_NAME,
    "INITIALS": NameOID.INITIALS,
    "GENERATION": NameOID.GENERATION_QUALIFIER,
    "DNQ": NameOID.DN_QUALIFIER,
    "SERIALNUMBER": NameOID.SERIAL_NUMBER,
    "EMAILADDRESS": NameOID.EMAIL_ADDRESS,
}
"""Keywords that keytool supports in addition to those of RFC 4514."""

MAX_COMMON_NAME_BYTES = 64  # RFC 5280, appendix A.1
_ALL_KEYWORDS = {
    **KEYWORDS,
    "E": NameOID.EMAIL_ADDRESS,
    "S": NameOID.STATE_OR_PROVINCE_NAME,
    "ORGANIZATIONIDENTIFIER": NameOID.ORGANIZATION_IDENTIFIER,
}
_NEXT_ATTRIBUTE = re.compile(r"[,;](?=\s*+[\w.]++\s*=)")
_SPECIAL = re.compile(r'\\?([,+;<>"])')


def parse_subject(text: str) -> x509.Name:
    """Parse a subject."""
    if text.startswith("/"):  # as OpenSSL has it, in the other order
        parts = text.strip("/").split("/")[::-1]
    else:
        parts = _NEXT_ATTRIBUTE.split(text)

    attributes = []
    for part in parts:
        keyword, _, value = part.partition("=")
        attributes.append(keyword.strip().upper() + "=" + _SPECIAL.sub(r"\\\1", value.strip().strip('"')))

    try:
        name = x509.Name.from_rfc4514_string(",".join(attributes), _ALL_KEYWORDS)
        # The library checks the characters of each attribute only when it signs.
        x509.CertificateSigningRequestBuilder().subject_name(name).sign(new_key(), SHA256())
        return name
    except ValueError:
        raise HsmError(
            ReturnCode.ARGUMENTS_BAD,
            f"A subject has the keywords CN, OU, O, L, ST, C, STREET, DC, UID, {one_of(_ALL_KEYWORDS)}. "
            f"CN has up to {MAX_COMMON_NAME_BYTES} bytes, C has two letters, DC and EMAILADDRESS are in ASCII, "
            "and SERIALNUMBER has only letters, digits and simple punctuation.",
        ) from None
