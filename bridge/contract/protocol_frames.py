"""The frames of the protocol: a length and one MessagePack array."""

from __future__ import annotations

import struct
from typing import Any, NoReturn

import msgpack

from bridge.engine import HsmError, ReturnCode

MAX_FRAME = 1024 * 1024  # bytes, without the length
MAX_FRAME_BEFORE_LOGIN = 16 * 1024
MAX_ENTRIES = 256  # of an array or a map in a request
_MAX_MESSAGE = 4096  # characters; an error message may quote the request
_MAX_NUMBER = 2**32 - 1

_LENGTH = struct.Struct(">I")
LENGTH_BYTES = _LENGTH.size

_UNPACK_ERRORS = ValueError, msgpack.UnpackException, RecursionError
# The library's own message could quote the request.
_NO_VALUE = "A frame is not exactly one MessagePack value of the kinds that occur here."

Request = tuple[int, str, tuple[object, ...]]  # number, method, arguments


class MalformedFrame(Exception):
    """The bytes are not a message, so nothing after them can be parsed either."""


def length_of(header: bytes | bytearray | memoryview, limit: int) -> int:
    """Return the length from the first four bytes of a frame.

    Raises:
        MalformedFrame: unless it is 1 to ``limit`` bytes.
    """
    length: int = _LENGTH.unpack_from(header)[0]
    if not 1 <= length <= limit:
        raise MalformedFrame(f"A frame has 1 to {limit} bytes here, not {length}.")
    return length


def encode_frame(body: bytes) -> bytes:
    """Prefix a message with its length."""
    return _LENGTH.pack(len(body)) + body


def decode_request(frame: bytes | bytearray | memoryview) -> Request:
    """Parse a request from a frame without its length.

    Raises:
        MalformedFrame: unless it is one array that begins with a number and a method's name.
    """
    try:
        message = msgpack.unpackb(
            frame, use_list=False, ext_hook=_refuse_extension, max_array_len=MAX_ENTRIES, max_map_len=MAX_ENTRIES
        )
    except _UNPACK_ERRORS:
        raise MalformedFrame(_NO_VALUE) from None

    if type(message) is not tuple or len(message) < 2:
        raise MalformedFrame("A request is an array: its number, a method, arguments.")

    number, method = message[:2]
    if type(number) is not int or not 1 <= number <= _MAX_NUMBER or type(method) is not str:
        raise MalformedFrame(f"A request begins with a number from 1 to {_MAX_NUMBER} and the name of a method.")
    return number, method, message[2:]


def unpack(frame: bytes | bytearray | memoryview) -> Any:
    """Return the value in a frame without its length, with arrays as tuples.

    Raises:
        MalformedFrame: unless it is exactly one MessagePack value.
    """
    try:
        return msgpack.unpackb(frame, use_list=False, ext_hook=_refuse_extension)
    except _UNPACK_ERRORS:
        raise MalformedFrame(_NO_VALUE) from None


def _refuse_extension(_code: int, _data: bytes) -> NoReturn:
    raise ValueError


def encode_success(number: int, result: object) -> bytes:
    """Return the frame of a response.

    Raises:
        HsmError: ``DATA_LEN_RANGE`` if the result does not fit.
    """
    packer = msgpack.Packer(buf_size=1024, autoreset=False)
    packer.pack((number, 0, result))
    body: memoryview = packer.getbuffer()  # not a copy, which takes as long as AES-CTR
    if len(body) > MAX_FRAME:
        raise HsmError(
            ReturnCode.DATA_LEN_RANGE,
            f"The answer has {len(body)} bytes, and a message {MAX_FRAME} at most: ask for less at once.",
        )
    return _LENGTH.pack(len(body)) + body


def encode_refusal(number: int, code: ReturnCode, message: str, finding: str = "") -> bytes:
    """Return the frame of an error; the number is 0 if it belongs to no request.

    Give a ``finding`` only to a client that has asked for it; the provider reads the message alone.
    """
    text = message[:_MAX_MESSAGE]
    content = (text, finding) if finding else text

    # Use a small buffer, because the error may be a lack of memory.
    packer = msgpack.Packer(buf_size=1024, unicode_errors="replace")
    return encode_frame(packer.pack((number, int(code), content)))
