"""ASN.1 values in DER, and in BER, which allows indefinite lengths (X.690).

A value is its bytes with the header. Damaged input raises ValueError, and empty input may raise IndexError.
"""

from __future__ import annotations

from typing import Any, NamedTuple

INTEGER = 0x02
OCTET_STRING = 0x04
OBJECT_IDENTIFIER = 0x06
UTF8_STRING = 0x0C
PRINTABLE_STRING = 0x13
GENERALIZED_TIME = 0x18
SEQUENCE = 0x30
# The tags [0] and [1] of optional fields: in the place of a primitive value's own tag, or around a value.
IMPLICIT_0 = 0x80
IMPLICIT_1 = 0x81
EXPLICIT_0 = 0xA0
EXPLICIT_1 = 0xA1

NULL = b"\x05\0"

_CONSTRUCTED = 0x20
_LONG_TAG = 0x1F
_LONG_LENGTH = 0x80  # plus the number of bytes that the length has
_INDEFINITE_LENGTH = 0x80
_END_OF_CONTENTS = b"\0\0"
_MAX_DEPTH = 100
_WRONG_LENGTH = "it was cut off, or has extra bytes at its end"


class TbsCertificate(NamedTuple):
    """The fields that every certificate has (RFC 5280, section 4.1)."""

    serial_number: bytes
    signature: bytes
    issuer: bytes
    validity: bytes
    subject: bytes
    subject_public_key_info: bytes


def tag_of(data: bytes) -> int:
    """Return the tag of a value."""
    return data[0]


def parts(data: bytes) -> list[bytes]:
    """Return the values in a sequence, a set or an explicit tag, each with its header."""
    children, _end = _read_children(data, at=0, depth=0)
    return children


def items(data: bytes) -> list[Any]:
    """Return the :func:`parts` of exactly one value, with each INTEGER as an ``int``."""
    if length_of(data) != len(data):
        raise ValueError(_WRONG_LENGTH)
    return [_decode_if_integer(part) for part in parts(data)]


def _decode_if_integer(data: bytes) -> int | bytes:
    if tag_of(data) == INTEGER:
        return int.from_bytes(octets(data), signed=True)
    return data


def certificate_fields(data: bytes) -> TbsCertificate:
    """Return the fields of a certificate, without checking what they hold."""
    tbs_certificate, *_ = parts(data)
    # Skip the version, which certificates of version 1 omit.
    fields = [part for part in parts(tbs_certificate) if tag_of(part) != EXPLICIT_0]
    serial_number, signature, issuer, validity, subject, subject_public_key_info, *_ = fields
    return TbsCertificate(serial_number, signature, issuer, validity, subject, subject_public_key_info)


def encode_value(tag: int, *content: bytes) -> bytes:
    """Return a value with its header."""
    value = b"".join(content)
    length = len(value)
    if length < _LONG_LENGTH:
        return bytes([tag, length]) + value

    length_bytes = length.to_bytes((length.bit_length() + 7) // 8)
    return bytes([tag, _LONG_LENGTH + len(length_bytes)]) + length_bytes + value


def octets(data: bytes) -> bytes:
    """Return the content of an octet string, which may be in pieces, and have another or an extra tag."""
    if tag_of(data) & _CONSTRUCTED:
        return b"".join(map(octets, parts(data)))
    if length_of(data) != len(data):
        raise ValueError(_WRONG_LENGTH)

    start, _length = _read_header(data, 0)
    return data[start:]


def bits(data: bytes) -> bytes:
    """Return the content of a BIT STRING, without the byte that counts its unused bits."""
    return octets(data)[1:]


def unsigned(data: bytes) -> int:
    """Return an INTEGER as unsigned: some programs omit the leading zero, and others write too many."""
    if tag_of(data) != INTEGER:
        raise ValueError("a number is missing")
    return int.from_bytes(octets(data))


def algorithm(data: bytes) -> tuple[str, bytes]:
    """Return the object identifier of an algorithm, and its parameters, which may be empty."""
    name, *parameters = items(data)
    if not parameters:
        return identifier(name), b""
    return identifier(name), parameters[0]


def identifier(data: bytes) -> str:
    """Return an object identifier, as numbers with dots."""
    # Imported here, because the engine starts without pycryptodomex.
    from Cryptodome.Util.asn1 import DerObjectId

    return DerObjectId().decode(data).value


def encode_identifier(dotted: str) -> bytes:
    """Return an object identifier with its header (X.690, section 8.19).

    Raises:
        ValueError: if the text is not one.
    """
    first, second, *others = map(int, dotted.split("."))
    if min(first, second, *others) < 0 or first > 2 or (first < 2 and second > 39):
        raise ValueError(f"{dotted} is not an object identifier")

    subidentifiers = [40 * first + second, *others]
    return encode_value(OBJECT_IDENTIFIER, *map(_base_128, subidentifiers))


def _base_128(number: int) -> bytes:
    """Encode a number with seven bits in a byte; the eighth is set in all bytes but the last."""
    digits = [number & 0x7F]
    while number := number >> 7:
        digits.append(0x80 | number & 0x7F)
    return bytes(reversed(digits))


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
    """Return the first value with definite lengths, which NSS's PKCS#12 files lack."""
    value, _end = _read_value(data, at=0, depth=0)
    return value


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

    tag = data[at]
    if tag & _CONSTRUCTED:
        content, end = _read_children(data, at, depth)
        return encode_value(tag, *content), end

    if length is None:
        raise ValueError("a value without an end")
    end = start + length
    return encode_value(tag, data[start:end]), end


def _read_children(data: bytes, at: int, depth: int) -> tuple[list[bytes], int]:
    """Return the values inside the one at a position, and its end."""
    at, length = _read_header(data, at)
    found = []
    if length is None:
        while data[at : at + 2] != _END_OF_CONTENTS:
            part, at = _read_value(data, at, depth + 1)
            found.append(part)
        return found, at + len(_END_OF_CONTENTS)

    end = at + length
    while at < end:
        part, at = _read_value(data, at, depth + 1)
        found.append(part)
    if at != end:
        raise ValueError("a value that is longer than the one around it")
    return found, end


def _read_header(data: bytes, at: int) -> tuple[int, int | None]:
    """Return the start and the length of a value's content; None for an indefinite length."""
    header = data[at : at + 2]
    if len(header) < 2 or header[0] & _LONG_TAG == _LONG_TAG:
        raise ValueError("no header")

    _tag, length = header
    at += len(header)
    if length == _INDEFINITE_LENGTH:
        return at, None
    if length < _LONG_LENGTH:
        return at, length

    start = at + length - _LONG_LENGTH
    return start, int.from_bytes(data[at:start])


# RFC 8017, appendix C
RSA_ENCRYPTION = encode_identifier("1.2.840.113549.1.1.1")
RSASSA_PSS = encode_identifier("1.2.840.113549.1.1.10")
RSA_ALGORITHMS = (RSA_ENCRYPTION, RSASSA_PSS)
