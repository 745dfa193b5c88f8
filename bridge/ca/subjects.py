"""Parse the subjects of certificates, as keytool prints them and as people type them."""

from __future__ import annotations

import re
import warnings
from contextlib import suppress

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

_MAX_LENGTH = 10_000  # the time for a subject with open quotes grows with the square

_COMMA = r"[,;](?=\s*+[\w.]++\s*=)"
"""Only a comma before a keyword ends an attribute, so that ``O=Example, Inc.`` needs no quotes."""

_PLUS = rf" \+ (?=(?:{'|'.join(_ALL_KEYWORDS)}|OID[\d.]+)=)"
"""keytool puts this between the attributes of one relative name."""

_HIDDEN = re.compile(rf"(?i)(?<!\s)(\s*+[+/,;]\s*+|\s++)({'|'.join(_ALL_KEYWORDS)}|OID[\d.]+|\d+(?:\.\d+){{2,}})\s*+=")
"""The start of a further attribute inside a value."""

_ATTRIBUTE = r"""(?s)(?P<keyword>[^=]*+)=?(?:\s*+"(?P<quoted>.*?)"\s*?|(?P<bare>(?>\\.|.)*?))"""
_SPECIAL = re.compile(r'\\?([,+;<>"])')
_ESCAPED = re.compile(r'\\([,+;<>"\\])')


def parse_subject(text: str, *, is_pasted: bool) -> x509.Name:
    """Parse a subject such as ``CN=a, O=Example, Inc.``, ``/O=Example/CN=a`` or ``CN=a + UID=b, O="Example, Inc."``.

    Unless it ``is_pasted`` from keytool, the escapes of RFC 4514 come first, and a ``+`` is text.

    Raises:
        HsmError: ``ARGUMENTS_BAD`` if a certificate cannot have it.
    """
    if len(text) > _MAX_LENGTH:
        raise HsmError(ReturnCode.ARGUMENTS_BAD, f"A subject has at most {_MAX_LENGTH:,} characters.")

    if not is_pasted or text.startswith("/"):
        with suppress(ValueError):
            return _checked(_as_typed(text))
    with suppress(ValueError):
        return _checked(_as_printed(text, f"{_COMMA}|{_PLUS}" if is_pasted else _COMMA))

    raise HsmError(
        ReturnCode.ARGUMENTS_BAD,
        f"A subject has the form KEYWORD=VALUE, with an OID or the keywords {one_of(_ALL_KEYWORDS)}. "
        "DC and EMAILADDRESS are in ASCII. C, DNQ and SERIALNUMBER have only letters, digits and simple punctuation.",
    )


def with_hidden_attributes(text: str, name: x509.Name) -> str:
    """Return a subject whose values are split where they look like several attributes; empty if none does.

    ``name`` is what :func:`parse_subject` has made of the text. Quotes around a value, or escapes, show that it is one.
    """
    unescaped = _ESCAPED.sub(r"\1", text)
    separators = {found[0] for found in _HIDDEN.finditer(re.sub(r"\\.", "\0", text))}
    joined = {
        value
        for value in (str(each.value) for each in name)
        if f'"{value}"' not in unescaped and any(found[0] in separators for found in _HIDDEN.finditer(value))
    }
    if not joined:
        return ""

    keywords = {oid: keyword for keyword, oid in reversed(_ALL_KEYWORDS.items())}

    def printed(attribute: x509.NameAttribute[str | bytes]) -> str:
        value = str(attribute.value)
        if value in joined:
            value = _HIDDEN.sub(_separated, value)
        elif re.search(r'[,+=#;"\\]', value):
            value = '"' + re.sub(r'["\\]', r"\\\g<0>", value) + '"'
        return f"{keywords.get(attribute.oid) or f'OID.{attribute.oid.dotted_string}'}={value}"

    return ", ".join(" + ".join(map(printed, part)) for part in reversed(name.rdns))


def _separated(hidden: re.Match[str]) -> str:
    separator = " + " if "+" in hidden[1] else ", "
    prefix = "OID." if hidden[2][0].isdigit() else ""
    return f"{separator}{prefix}{hidden[2].upper()}="


def _checked(name: x509.Name) -> x509.Name:
    """Raise ValueError for a character that an attribute cannot have. The library checks that only when it signs."""
    x509.CertificateSigningRequestBuilder().subject_name(name).sign(new_key(), SHA256())
    return name


def _as_typed(text: str) -> x509.Name:
    if text.startswith("/"):  # as OpenSSL has it, in the other order
        parts = text.strip("/").split("/")[::-1]
    else:
        parts = re.split(_COMMA, text)

    attributes = []
    for part in parts:
        keyword, _, value = part.partition("=")
        attributes.append(keyword.strip().upper() + "=" + _SPECIAL.sub(r"\\\1", value.strip().strip('"')))
    return x509.Name.from_rfc4514_string(",".join(attributes), _ALL_KEYWORDS)


def _as_printed(text: str, separator: str) -> x509.Name:
    """Read the form of ``X500Principal.toString``, in which quotes protect a value."""
    names = []
    attributes = []
    for found in re.finditer(rf"{_ATTRIBUTE}(?P<end>{separator}|\Z)", text):
        value = found["bare"].strip() if found["quoted"] is None else found["quoted"]
        attributes.append(_attribute(found["keyword"], _ESCAPED.sub(r"\1", value)))
        if "+" not in found["end"]:
            names.append(x509.RelativeDistinguishedName(attributes))
            attributes = []
        if not found["end"]:
            break
    return x509.Name(names[::-1])


def _attribute(keyword: str, value: str) -> x509.NameAttribute[str]:
    keyword = keyword.strip().upper().removeprefix("OID.")
    oid = _ALL_KEYWORDS.get(keyword) or x509.ObjectIdentifier(keyword)
    # keytool ignores the lengths of RFC 5280: its default is C=Unknown. The library only warns of them then.
    with warnings.catch_warnings(action="ignore"):
        return x509.NameAttribute(oid, value, _validate=False)
