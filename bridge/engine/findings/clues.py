"""Facts that are harmless when a test passes, and may be decisive when it fails. None of them changes a verdict."""

from __future__ import annotations

import re
from enum import StrEnum

CLUE = "clue"
"""The name of their observations. The detail is a :class:`ClueKind`, and after a space any message.

If a message is that of a finding, a colon and the finding's name follow the kind.
"""

_MAX_MESSAGE = 400
_MAX_READ = 4096  # of a client's message

_STRICT_MODE = "strict mode refuses a program"

_OPTION_VALUE = re.compile(r"(provided alias|-alias|--username|--value(?! true`| false`)) .*")
_USERS_TEXT = re.compile(
    r"""
    (?<!\w) ["'] (?: .* ["'] (?!\w) | .* )  # up to the last quote, because a label may have quotes itself
    | \{ (?: .* \} | .* )                   # an attribute map
    """,
    re.VERBOSE,
)
_HANDLE = re.compile(r" \(0x[0-9a-f]{16}\)|(?:,? handle)? 0x[0-9a-f]{16}")


class ClueKind(StrEnum):
    """What has happened; the values are words of the protocol, and of the report's JSON."""

    MESSAGE = "message"  # a call has failed with it
    PIN_WITHOUT_USER = "pin-without-user"
    NO_BYTES = "no-bytes"  # the JDK, Python or a program of PKCS#11 has asked for a key's bytes in vain
    NO_CERTIFICATE = "no-certificate"  # a keystore had none for a private key
    NO_KEY = "no-key"  # a lookup has found nothing


def stored_message(message: str) -> str:
    """Return a message without labels, because the counts are not encrypted.

    Our messages have labels in quotes, in an attribute map, and in the options of commands.
    The strict mode's messages only repeat their findings, so they become empty.
    """
    if _STRICT_MODE in message:
        return ""
    line = " ".join(message[:_MAX_READ].split())
    text = _HANDLE.sub("", _USERS_TEXT.sub("…", _OPTION_VALUE.sub(r"\1 …", line)))
    return text if len(text) <= _MAX_MESSAGE else f"{text[: _MAX_MESSAGE - 1]}…"
