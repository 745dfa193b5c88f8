"""Compare the names in certificates as Java does, without a JVM: the runtime and the image have none."""

from __future__ import annotations

import unicodedata

from bridge.der import PRINTABLE_STRING, SEQUENCE, UTF8_STRING, identifier, octets, parts, tag_of

Name = tuple[frozenset[tuple[str, str | bytes]], ...]
"""The relative names of an X.501 name, each with its types and values."""

_WITH_A_KEYWORD = {
    "2.5.4.3",  # CN
    "2.5.4.6",  # C
    "2.5.4.7",  # L
    "2.5.4.8",  # ST
    "2.5.4.9",  # STREET
    "2.5.4.10",  # O
    "2.5.4.11",  # OU
    "0.9.2342.19200300.100.1.1",  # UID
    "0.9.2342.19200300.100.1.25",  # DC
}
"""The types that RFC 2253 names. Java compares the values of all others byte for byte."""


def canonical_name(der: bytes) -> Name:
    """Return a value that is equal for names that Java takes as equal.

    The rules are those of the format CANONICAL in the Javadoc of ``X500Principal.getName(String)``.

    Raises:
        ValueError: if the name is damaged.
    """
    if tag_of(der) != SEQUENCE:
        raise ValueError("a name is not a sequence")
    return tuple(frozenset(map(_canonical_attribute, parts(relative))) for relative in parts(der))


def _canonical_attribute(der: bytes) -> tuple[str, str | bytes]:
    encoded_type, value = parts(der)
    kind = identifier(encoded_type)
    if kind not in _WITH_A_KEYWORD or tag_of(value) not in (UTF8_STRING, PRINTABLE_STRING):
        return kind, value

    words = octets(value).decode(errors="replace").split(" ")
    text = " ".join(filter(None, words))
    return kind, unicodedata.normalize("NFKD", text.upper().lower())
