"""The expected result of a vector.

A ``valid`` vector must be accepted, with the vector's bytes. An ``invalid`` one must be refused in one of the ways that
its kind names. The table below decides for an ``acceptable`` one; either result is right if it has no row.
"""

from enum import Enum

from wycheproof.vectors import Test


class Expected(Enum):
    """The required result of a vector."""

    ACCEPT = "accept"
    REFUSE = "refuse"
    EITHER = "accept or refuse"


_EVERY_FLAG = "*"
_ACCEPTABLE: dict[tuple[str, str], Expected] = {
    ("KeywrapTest", "ShortKey"): Expected.REFUSE,  # RFC 3394 wraps at least two blocks of 64 bits.
    ("RsassaPkcs1Verify", "MissingNull"): Expected.REFUSE,  # RFC 8017, 8.2.2 compares encodings; DER has only one.
    ("RsassaPkcs1Generate", _EVERY_FLAG): Expected.ACCEPT,  # Old hashes and small keys work within the limits.
}


def expected(type_: str, test: Test) -> Expected:
    """Return the required result of a vector in a group of that type; a refusal wins if flags disagree."""
    if test.result != "acceptable":
        return Expected.ACCEPT if test.result == "valid" else Expected.REFUSE
    found = {_ACCEPTABLE.get((type_, flag)) for flag in (*test.flags, _EVERY_FLAG)}
    return next((choice for choice in (Expected.REFUSE, Expected.ACCEPT) if choice in found), Expected.EITHER)
