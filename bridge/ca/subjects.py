"""Parse the subjects of certificates, as keytool prints them and as people type them."""

from __future__ import annotations

import re
import warnings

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

_ALL_KEYWORDS = {
    "CN": NameOID.COMMON_NAME,
    "OU": NameOID.ORGANIZATIONAL_UNIT_NAME,
    "O": NameOID.ORGANIZATION_NAME,
    "L": NameOID.LOCALITY_NAME,
    "ST": NameOID.STATE_OR_PROVINCE_NAME,
    "C": NameOID.COUNTRY_NAME,
    "STREET": NameOID.STREET_ADDRESS,
    "DC": NameOID.DOMAIN_COMPONENT,
    "UID": NameOID.USER_ID,
    **KEYWORDS,
    "E": NameOID.EMAIL_ADDRESS,
    "S": NameOID.STATE_OR_PROVINCE_NAME,
    "ORGANIZATIONIDENTIFIER": NameOID.ORGANIZATION_IDENTIFIER,
}

_NEXT = rf"[,;](?=\s*+[\w.]++\s*=)|\ \+\ (?=(?:{'|'.join(_ALL_KEYWORDS)}|OID[\d.]+)=)|\Z"
"""What ends an attribute. keytool puts `` + `` between those of one relative name; any other ``+`` is text."""

_ATTRIBUTE = re.compile(
    rf"""(?P<keyword>[^=]*+) =? (?: \s*+ "(?P<quoted>.*?)" \s*? | (?P<bare>(?>\\.|.)*?) ) (?P<end>{_NEXT})""",
    re.VERBOSE | re.DOTALL,
)
_MAX_LENGTH = 10_000  # the time for a subject with open quotes grows with the square
_SPECIAL = re.compile(r'\\?([,+;<>"])')
_ESCAPED = re.compile(r'\\([,+;<>"\\])')


def parse_subject(text: str) -> x509.Name:
    """Parse a subject such as ``CN=a, O="Example, Inc."``, ``CN=a, O=Example, Inc.`` or ``/O=Example/CN=a``.

    Raises:
        HsmError: ``ARGUMENTS_BAD`` if a certificate cannot have it.
    """
    if len(text) > _MAX_LENGTH:
        raise HsmError(ReturnCode.ARGUMENTS_BAD, f"A subject has at most {_MAX_LENGTH:,} characters.")

    try:
        name = x509.Name(_relative_names(text))
        # The library checks the characters of each attribute only when it signs.
        x509.CertificateSigningRequestBuilder().subject_name(name).sign(new_key(), SHA256())
        return name
    except ValueError:
        raise HsmError(
            ReturnCode.ARGUMENTS_BAD,
            f"A subject has the form KEYWORD=VALUE, with an OID or the keywords {one_of(_ALL_KEYWORDS)}. "
            "DC and EMAILADDRESS are in ASCII. "
            "C, DNQ and SERIALNUMBER have only letters, digits and simple punctuation.",
        ) from None


def _relative_names(text: str) -> list[x509.RelativeDistinguishedName]:
    """Return them in the order of DER, which is OpenSSL's, and the reverse of keytool's."""
    if text.startswith("/"):
        parts = [part.partition("=") for part in text.strip("/").split("/")]
        return [x509.RelativeDistinguishedName([_attribute(keyword, _bare(value))]) for keyword, _, value in parts]

    names = []
    attributes = []
    for found in _ATTRIBUTE.finditer(text):
        value = _bare(found["bare"]) if found["quoted"] is None else _ESCAPED.sub(r"\1", found["quoted"])
        attributes.append(_attribute(found["keyword"], value))
        if "+" not in found["end"]:
            names.append(x509.RelativeDistinguishedName(attributes))
            attributes = []
        if not found["end"]:
            break
    return names[::-1]


def _bare(value: str) -> str:
    """Resolve the escapes of RFC 4514 in a value, whose special characters may also stand without them."""
    escaped = _SPECIAL.sub(r"\\\1", value.strip().strip('"'))
    (attribute,) = x509.Name.from_rfc4514_string(f"O={escaped}")
    return str(attribute.value)


def _attribute(keyword: str, value: str) -> x509.NameAttribute[str]:
    keyword = keyword.strip().upper().removeprefix("OID.")
    oid = _ALL_KEYWORDS.get(keyword) or x509.ObjectIdentifier(keyword)
    # keytool ignores the lengths of RFC 5280: its default is C=Unknown. The library only warns of them then.
    with warnings.catch_warnings(action="ignore"):
        return x509.NameAttribute(oid, value, _validate=False)
