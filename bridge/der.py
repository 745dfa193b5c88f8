"""ASN.1 values in DER, and in BER, which allows indefinite lengths (X.690)."""

from __future__ import annotations

from typing import Any

INTEGER = 0x02
OCTET_STRING = 0x04
SEQUENCE = 0x30
RSA_ENCRYPTION = bytes.fromhex("06092a864886f70d010101")
RSASSA_PSS = bytes.fromhex("06092a864886f70d01010a")
RSA_ALGORITHMS = (RSA_ENCRYPTION, RSASSA_PSS)

_CONSTRUCTED = 0x20
_LONG_TAG = 0x1F
_MAX_DEPTH = 100
_WRONG_LENGTH = "it was cut off, or has extra bytes at its end"


def parts(data: bytes) -> list[bytes]:
    """Return the values in a sequence, a set or an explicit tag, each with its header; raises ValueError."""
    return _read_children(data, 0, 0)[0]


def items(data: bytes) -> list[Any]:
    """Return the :func:`parts` of exactly one value, with each INTEGER as an ``int``."""
    if length_of(data) != len(data):
        raise ValueError(_WRONG_LENGTH)
    return [int.from_bytes(octets(part), signed=True) if part[0] == INTEGER else part for part in parts(data)]


def certificate_fields(data: bytes) -> list[bytes]:
    """Return the fields of a certificate after its serial number: algorithm, issuer, validity, subject, key, …."""
    # Certificates of version 1 omit their version, which has the tag 0xA0.
    return [part for part in parts(parts(data)[0]) if part[0] != 0xA0][1:]


def encode_value(tag: int, *content: bytes) -> bytes:
    """Return a value with its header."""
    value = b"".join(content)
    size = len(value).to_bytes((len(value).bit_length() + 7) // 8 or 1)
    return bytes([tag] if len(value) < 0x80 else [tag, 0x80 + len(size)]) + size + value


def octets(data: bytes) -> bytes:
    """Return the content of an octet string, which may be in pieces, and have another or an extra tag."""
    if data[0] & _CONSTRUCTED:
        return b"".join(map(octets, parts(data)))
    if length_of(data) != len(data):
        raise ValueError(_WRONG_LENGTH)
    return data[_read_header(data, 0)[0] :]


def unsigned(data: bytes) -> int:
    """Return an INTEGER as unsigned: some programs omit the leading zero, and others write too many."""
    if data[0] != INTEGER:
        raise ValueError("a number is missing")
    return int.from_bytes(octets(data))


def algorithm(data: bytes) -> tuple[str, bytes]:
    """Return the object identifier of an algorithm, and its parameters, which may be empty."""
    name, *parameters = items(data)
    return identifier(name), parameters[0] if parameters else b""


def identifier(data: bytes) -> str:
    """Return an object identifier, as numbers with dots."""
    # Imported here, because the engine starts without pycryptodomex.
    from Cryptodome.Util.asn1 import DerObjectId

    return DerObjectId().decode(data).value


def encode_identifier(dotted: str) -> bytes:
    """Return an object identifier with its header."""
    from Cryptodome.Util.asn1 import DerObjectId

    return DerObjectId(dotted).encode()


def length_of(data: bytes) -> int | None:
    """Return the length of the first value with its header; None if it is indefinite, or there is none."""
    try:
        start, length = _read_header(data, 0)
    except ValueError:
        return None
    if length is None:
        return None
    return start + length


def to_der(data: bytes) -> bytes:
    """Return the first value with definite lengths, which NSS's PKCS#12 files lack; raises ValueError."""
    return _read_value(data, 0, 0)[0]


def split_sequences(data: bytes) -> list[bytes]:
    """Return the consecutive sequences of a file, each as :func:`to_der` does."""
    at = 0
    found = []
    while data[at : at + 1] == bytes([SEQUENCE]):
        value, at = _read_value(data, at, 0)
        found.append(value)
    return found


def _read_value(data: bytes, at: int, depth: int) -> tuple[bytes, int]:
    """Return the value at a position, and its end."""
    start, length = _read_header(data, at)
    if (length is not None and start + length > len(data)) or depth > _MAX_DEPTH:
        raise ValueError("it was cut off, or is nested too deeply")
    if data[at] & _CONSTRUCTED:
        content, end = _read_children(data, at, depth)
        return encode_value(data[at], *content), end
    if length is None:
        raise ValueError("a value without an end")
    return encode_value(data[at], data[start : start + length]), start + length


def _read_children(data: bytes, at: int, depth: int) -> tuple[list[bytes], int]:
    """Return the values inside the one at a position, and its end."""
    start, length = _read_header(data, at)
    at = start
    found = []
    while data[at : at + 2] != b"\0\0" if length is None else at < start + length:
        part, at = _read_value(data, at, depth + 1)
        found.append(part)
    if length is not None and at != start + length:
        raise ValueError("a value that is longer than the one around it")
    return found, at + 2 if length is None else at


def _read_header(data: bytes, at: int) -> tuple[int, int | None]:
    """Return the start and the length of a value's content; None for an indefinite length."""
    header = data[at : at + 2]
    if len(header) < 2 or header[0] & _LONG_TAG == _LONG_TAG:
        raise ValueError("no header")
    first = header[1]
    if first <= 0x80:
        return at + 2, None if first == 0x80 else first
    start = at + 2 + (first & 0x7F)
    return start, int.from_bytes(data[at + 2 : start])
