"""The two ways in which a vector is not accepted."""


class Refused(Exception):
    """The door refused the vector, or did not confirm it.

    ``how`` is FALSE, OTHER, SUBSTITUTE, the name of a PKCS#11 code, or the name of a Java exception: the simple name
    for one of the JDK, else the full name. ``why`` is the message.
    """

    FALSE = "false from verify()"
    OTHER = "another code"
    SUBSTITUTE = "other bytes in place of the message"

    def __init__(self, how: str, why: str = "") -> None:
        super().__init__(f"{how}: {why}" if why else how)
        self.how = how
        self.why = why


class Mismatch(Exception):
    """The door returned a wrong result, which the message names."""


def same(what: str, seen: bytes, wanted: bytes) -> None:
    """Raise Mismatch unless a result is the expected one."""
    if seen != wanted:
        raise Mismatch(f"{what} is {_abbreviate(seen)} instead of {_abbreviate(wanted)}")


def _abbreviate(data: bytes) -> str:
    """Return the first 16 bytes in hexadecimal, and the length."""
    return f"{data[:16].hex()}{'…' if len(data) > 16 else ''} ({len(data)} bytes)"
