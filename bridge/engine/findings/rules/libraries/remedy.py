"""A row of the tables of libraries, and the findings that many rows share."""

from typing import NamedTuple

NO_BYTES = ("null-encoding",)
NO_PROVIDER = ("key-in-other-provider", "provider-by-key-ec")
LEAKED_KEYS = ("session-keys-never-destroyed",)
SEARCHES = ("search-for-each-operation",)
ANY_LIBRARY = ()

PAGE = "docs/java/libraries.md"


class LibraryRemedy(NamedTuple):
    """What helps if a library meets a finding.

    Attributes:
        classes: the place has one of these beginnings of a class's name, perhaps in a shaded copy.
        see: where the remedy is, as :func:`path_of` takes it.
        detail: the row is only for a finding with this one.
    """

    classes: tuple[str, ...]
    findings: tuple[str, ...]
    remedy: str
    see: str
    detail: str = ""


def path_of(see: str) -> str:
    """Return the path in a clone of a file such as ``tls/NettyJdkTls.java``, or of a section such as ``#kafka``."""
    return f"{PAGE}{see}" if see.startswith("#") else f"examples/remedies/{see}"
