"""A row of the tables of libraries, and the findings that many rows share."""

from typing import NamedTuple

NO_BYTES = ("null-encoding",)
NO_PROVIDER = ("key-in-other-provider", "provider-by-key-ec")
LEAKED_KEYS = ("session-keys-never-destroyed",)
SEARCHES = ("search-for-each-operation",)
ANY_LIBRARY = ()


class LibraryRemedy(NamedTuple):
    """What helps if a library meets a finding.

    Attributes:
        classes: the place has one of these beginnings of a class's name, perhaps in a shaded copy.
        section: the anchor of the remedy's code in the ``PAGE`` of the row's module.
        detail: the row is only for a finding with this one.
    """

    classes: tuple[str, ...]
    findings: tuple[str, ...]
    remedy: str
    section: str
    detail: str = ""
