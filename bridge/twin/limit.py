"""Refuse files with more than a twin takes, before they are parsed."""

from __future__ import annotations

import re
from collections import defaultdict
from pathlib import Path

from bridge.engine import HsmError, ReturnCode

MAX_ENTRIES = 20_000
"""The limit for each kind of entry. It is above all of a cluster's own limits, which the plan checks later."""

_KINDS = {
    "key-reference": "keys",
    "label": "keys",
    "id": "keys",
    "check-value": "keys",
    "modulus": "keys",
    "ec-point": "keys",
    "username": "users",
    "HsmId": "HSMs",
    "Arn": "KMS keys",
    "AliasName": "aliases",
}
"""The kinds of entries, by the fields that name them."""

_NAME = re.compile(rf'"({"|".join(_KINDS)})"\s*+:\s*+"((?:[^"\\]++|\\.)*+)"')

_PART_OF_KEY_LIST = re.compile(r'"(matched_keys|attributes|key-reference(?="\s*+:\s*+"[^"]))"\s*+:')


class NameCounter:
    """Counts the different names in all files of a twin, and in each list the keys that lack a reference.

    To count entries or bytes would refuse real clusters, because each user's list repeats all public keys.
    """

    def __init__(self) -> None:
        self._names = defaultdict[str, set[str]](set)

    def add(self, file: Path, text: str) -> None:
        """Add the names in a file's text.

        Raises:
            HsmError: ``ARGUMENTS_BAD`` at the first name or key above the limit.
        """
        for found in _NAME.finditer(text):
            field, name = found.groups()
            self._names[field].add(name)
            require_within_limit(len(self._names[field]), _KINDS[field], file)
        _count_keys_without_reference(file, text)


def _count_keys_without_reference(file: Path, text: str) -> None:
    """Such entries of one list are different keys even if they are equal, so they need no name to be counted."""
    first_list = text.find('"matched_keys"')
    if first_list < 0:
        return

    count = 0
    for found in _PART_OF_KEY_LIST.finditer(text, first_list):
        match found[1]:
            case "matched_keys":
                count = 0
            case "key-reference":
                count -= 1
            case "attributes":
                count += 1
                require_within_limit(count, "keys", file)


def require_within_limit(count: int, kind: str, file: Path) -> None:
    """Check the number of entries of one kind, up to and including a file.

    Raises:
        HsmError: ``ARGUMENTS_BAD`` if they are too many.
    """
    if count > MAX_ENTRIES:
        raise HsmError(
            ReturnCode.ARGUMENTS_BAD,
            f"A twin takes at most {MAX_ENTRIES:,} {kind}, and with {file} it would have more: "
            f"keep only the {kind} that your tests need.",
        )
