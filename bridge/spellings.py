"""Match names that AWS's API, its CLI and people spell differently, such as ``NON_FIPS`` and ``non-fips``."""

from __future__ import annotations

from collections.abc import Iterable

_MAX_COMPARED = 64  # a longer text is no misspelt name
_MIN_SIMILARITY = 0.75


def plain(name: str) -> str:
    """Return what all spellings of a name share."""
    return "".join(name.split()).replace("-", "").replace("_", "").lower()


def member_of[N: str](members: Iterable[N], text: str) -> N | None:
    """Return the member that a text names in any spelling; None if it names none."""
    given = plain(text)
    return next((member for member in members if plain(member) == given), None)


def nearest[N: str](text: str, names: Iterable[N]) -> N:
    """Return the name that ends with a text, or else the one that is most like it."""
    from difflib import SequenceMatcher  # only a mistake needs it

    given = plain(text[:_MAX_COMPARED])
    return max(names, key=lambda name: (plain(name).endswith(given), SequenceMatcher(None, given, plain(name)).ratio()))


def similar(text: str, names: Iterable[str]) -> str | None:
    """Return the name that differs from a text by no more than a slip; None if there is none."""
    from difflib import get_close_matches  # only a mistake needs it

    return next(iter(get_close_matches(text[:_MAX_COMPARED].lower(), list(names), cutoff=_MIN_SIMILARITY)), None)
