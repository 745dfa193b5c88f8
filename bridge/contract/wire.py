"""Messages as bytes: frames of one MessagePack array each."""

from __future__ import annotations

import struct
from typing import Any, NoReturn

import msgpack

from bridge.engine import HsmError, ReturnCode

VERSION = 1
"""Of the protocol."""

MAX_FRAME = 1024 * 1024
"""Bytes of a frame, without its length."""

MAX_FRAME_BEFORE_LOGIN = 16 * 1024

_LENGTH = struct.Struct(">I")
LENGTH_BYTES = _LENGTH.size

MAX_ENTRIES = 256
"""Of an array or a map in a request."""

_LONGEST_MESSAGE = 4096
"""Characters; a message may quote what was sent."""

_LARGEST_NUMBER = 2**32 - 1

_UNREADABLE = ValueError, msgpack.UnpackException, RecursionError
_NO_VALUE = "A frame is not exactly one MessagePack value of the kinds that occur here."
"""The library's own message could quote what was sent."""

Request = tuple[int, str, tuple[object, ...]]
"""The number, the method and its arguments."""


class MalformedFrame(Exception):
    """The bytes are no message; nothing after them can be understood either."""


def length_of(header: bytes | bytearray | memoryview, limit: int) -> int:
    """Return the length in bytes of the frame that begins with these four or more bytes.

    Raises Malformed if there is no such frame within the limit, which is the most that the peer may send now.
    """
    length: int = _LENGTH.unpack_from(header)[0]
    if not 1 <= length <= limit:
        raise MalformedFrame(f"A frame has 1 to {limit} bytes here, not {length}.")
    return length


def encode_frame(body: bytes) -> bytes:
    """Return a message with its length before it."""
    return _LENGTH.pack(len(body)) + body


def decode_request(frame: bytes | bytearray | memoryview) -> Request:
    """Read a request from a frame without its length; raises Malformed if it is none."""
    try:
        message = msgpack.unpackb(
            frame, use_list=False, ext_hook=_refuse_extension, max_array_len=MAX_ENTRIES, max_map_len=MAX_ENTRIES
        )
    except _UNREADABLE:
        raise MalformedFrame(_NO_VALUE) from None
    if type(message) is not tuple or len(message) < 2:
        raise MalformedFrame("A request is an array: its number, a method, arguments.")
    number, method = message[:2]
    if type(number) is not int or not 1 <= number <= _LARGEST_NUMBER or type(method) is not str:
        raise MalformedFrame(f"A request begins with a number from 1 to {_LARGEST_NUMBER} and the name of a method.")
    return number, method, message[2:]


def unpack(frame: bytes | bytearray | memoryview) -> Any:
    """Return the value in a frame without its length, arrays as tuples; raises Malformed."""
    try:
        return msgpack.unpackb(frame, use_list=False, ext_hook=_refuse_extension)
    except _UNREADABLE:
        raise MalformedFrame(_NO_VALUE) from None


def _refuse_extension(_code: int, _data: bytes) -> NoReturn:
    raise ValueError


def encode_success(number: int, result: object) -> bytes:
    """Return the frame of an answer; raises ``DATA_LEN_RANGE`` if the result does not fit a frame."""
    body: bytes = msgpack.Packer(buf_size=1024).pack((number, 0, result))
    if len(body) > MAX_FRAME:
        raise HsmError(
            ReturnCode.DATA_LEN_RANGE,
            f"The answer has {len(body)} bytes, and a message {MAX_FRAME} at most: ask for less at once.",
        )
    return _LENGTH.pack(len(body)) + body


def encode_refusal(number: int, code: ReturnCode, message: str) -> bytes:
    """Return the frame of a refusal; number 0 if it is about no request."""
    # With a small buffer, since the refusal may be for a lack of memory.
    packer = msgpack.Packer(buf_size=1024, unicode_errors="replace")
    return encode_frame(packer.pack((number, int(code), message[:_LONGEST_MESSAGE])))
