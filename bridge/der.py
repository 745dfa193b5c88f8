"""Values of ASN.1 in DER, and in BER, which need not give their lengths in advance (X.690)."""

from __future__ import annotations

from typing import Any

INTEGER, OCTET_STRING, SEQUENCE = 0x02, 0x04, 0x30
RSA_ALGORITHMS = (bytes.fromhex("06092a864886f70d010101"), bytes.fromhex("06092a864886f70d01010a"))
"""The object identifiers rsaEncryption and RSASSA-PSS."""

_CONSTRUCTED, _LONG_TAG = 0x20, 0x1F
_DEEPEST = 100
"""How many values may be in each other."""


def items(data: bytes) -> list[Any]:
    """Return what is in a sequence, a set or an explicit tag: numbers as ``int``, all else as bytes with its header.

    Raises ValueError for anything else.
    """
    # Imported here and below, because the engine starts without pycryptodomex.
    from Cryptodome.Util.asn1 import DerSequence

    try:
        sequence: Any = DerSequence().decode(bytes([SEQUENCE]) + data[1:])
    except IndexError:  # it ends within a header
        raise ValueError("it was cut off") from None
    return list(sequence)


def parts(data: bytes) -> list[bytes]:
    """Return what :func:`items` returns, but numbers too as bytes with their header."""
    return _inside(data, 0, 0)[0]


def encode_value(tag: int, *content: bytes) -> bytes:
    """Return a value with its header."""
    value = b"".join(content)
    size = len(value).to_bytes((len(value).bit_length() + 7) // 8 or 1)
    return bytes([tag] if len(value) < 0x80 else [tag, 0x80 + len(size)]) + size + value


def octets(data: bytes) -> bytes:
    """Return what an octet string holds, which may be in pieces, and have another tag or one more."""
    if data[0] & _CONSTRUCTED:
        return b"".join(map(octets, parts(data)))
    if length_of(data) != len(data):
        raise ValueError("it was cut off, or goes on behind its end")
    return data[_header(data, 0)[0] :]


def unsigned(data: bytes) -> int:
    """Return an INTEGER without a sign: some programs leave out the zero in front, and others write too many."""
    if data[0] != INTEGER:
        raise ValueError("a number is missing")
    return int.from_bytes(octets(data))


def algorithm(data: bytes) -> tuple[str, bytes]:
    """Return the object identifier of an algorithm, and its parameters, which may be empty."""
    name, *parameters = items(data)
    return identifier(name), parameters[0] if parameters else b""


def identifier(data: bytes) -> str:
    """Return an object identifier, as numbers with dots."""
    from Cryptodome.Util.asn1 import DerObjectId

    return DerObjectId().decode(data).value


def length_of(data: bytes) -> int | None:
    """Return how many bytes the first value has, with its header; None if only its end tells, or if there is none."""
    try:
        start, length = _header(data, 0)
    except ValueError:
        return None
    return None if length is None else start + length


def to_der(data: bytes) -> bytes:
    """Return the first value with every length given in advance.

    NSS, and so Firefox and Thunderbird, writes PKCS#12 without. Raises ValueError for what is no ASN.1.
    """
    return _value(data, 0, 0)[0]


def split_sequences(data: bytes) -> list[bytes]:
    """Return the sequences that follow each other in a file, as :func:`to_der` does the first."""
    at, found = 0, []
    while data[at : at + 1] == bytes([SEQUENCE]):
        value, at = _value(data, at, 0)
        found.append(value)
    return found


def _value(data: bytes, at: int, depth: int) -> tuple[bytes, int]:
    """Return the value at a position, and where it ends."""
    start, length = _header(data, at)
    if (length is not None and start + length > len(data)) or depth > _DEEPEST:
        raise ValueError("it was cut off, or has values too deep in each other")
    if data[at] & _CONSTRUCTED:
        content, end = _inside(data, at, depth)
        return encode_value(data[at], *content), end
    if length is None:
        raise ValueError("a value without an end")
    return encode_value(data[at], data[start : start + length]), start + length


def _inside(data: bytes, at: int, depth: int) -> tuple[list[bytes], int]:
    """Return the values in the one at a position, and where it ends."""
    start, length = _header(data, at)
    at, found = start, []
    while data[at : at + 2] != b"\0\0" if length is None else at < start + length:
        part, at = _value(data, at, depth + 1)
        found.append(part)
    if length is not None and at != start + length:
        raise ValueError("a value that is longer than the one around it")
    return found, at + 2 if length is None else at


def _header(data: bytes, at: int) -> tuple[int, int | None]:
    """Return where the content of a value begins, and how long it is; None if only its end tells."""
    header = data[at : at + 2]
    if len(header) < 2 or header[0] & _LONG_TAG == _LONG_TAG:
        raise ValueError("no header")
    first = header[1]
    if first <= 0x80:
        return at + 2, None if first == 0x80 else first
    start = at + 2 + (first & 0x7F)
    return start, int.from_bytes(data[at + 2 : start])
