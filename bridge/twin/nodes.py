"""JSON objects that know their place in a file, for messages."""

from __future__ import annotations

import json
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any, NamedTuple

from bridge.engine import HsmError, ReturnCode
from bridge.quoting import message_line

INCONSISTENT = "inconsistent"
"""Stands for a value on which a cluster's HSMs disagree (user guide, "troubleshoot-sdk5-inconsistent-value")."""


class Place(NamedTuple):
    """A position in the text of a file. Without a text, it is the whole file."""

    file: Path
    text: str
    offset: int

    def __str__(self) -> str:
        if not self.text:
            return str(self.file)

        line = self.text.count("\n", 0, self.offset) + 1
        column = self.offset - self.text.rfind("\n", 0, self.offset)
        return f"{self.file}, line {line}, column {column}"

    def error(self, message: str) -> HsmError:
        """Return an error that begins with this place."""
        return HsmError(ReturnCode.ARGUMENTS_BAD, message_line(f"{self}: {message}"))


class Node(dict[str, Any]):
    """A JSON object that begins at ``start``. A field with the value null counts as missing.

    Raises:
        HsmError: ``ARGUMENTS_BAD`` with the place, from each method that returns a field, if that has another type.
    """

    def __init__(self, start: Place) -> None:
        self.start = start

    def place(self, name: str = "") -> Place:
        """Return the place of the object, or of one of its fields."""
        if name not in self:
            return self.start
        found = self.start.text.find(json.dumps(name), self.start.offset)
        return self.start._replace(offset=max(found, self.start.offset))

    def error_at(self, message: str, name: str = "") -> HsmError:
        """Return an error with the place of the object, or of one of its fields."""
        return self.place(name).error(message)

    @contextmanager
    def locate_errors(self, name: str = "") -> Iterator[None]:
        """Add the place to the engine's errors in the block, which must not read fields.

        Raises:
            HsmError: ``ARGUMENTS_BAD``, whatever the code of the error in the block.
        """
        try:
            yield
        except HsmError as error:
            raise self.error_at(error.message, name) from None

    def covers(self, part: Node) -> bool:
        """Return whether another object is this one, or may have been cut down from it."""
        for name, value in part.items():
            own = self.get(name)
            if isinstance(own, Node) and isinstance(value, Node):
                if not own.covers(value):
                    return False
            elif value not in (own, None):
                return False
        return True

    def text(self, name: str) -> str:
        """Return a field that is text; empty if it is missing."""
        value = self.get(name)
        if value is None:
            return ""
        if not isinstance(value, str):
            raise self.error_at(f"{name!r} takes text.", name)
        return value

    def number(self, name: str) -> int | None:
        """Return a field that is a whole number; None if it is missing."""
        value = self.get(name)
        if value is not None and type(value) is not int:
            raise self.error_at(f"{name!r} takes a whole number.", name)
        return value

    def child(self, name: str) -> Node:
        """Return a field that is an object; an empty one if it is missing."""
        value = self.get(name)
        if value is None:
            return Node(self.start)
        if not isinstance(value, Node):
            raise self.error_at(f"{name!r} takes an object.", name)
        return value

    def children(self, name: str) -> list[Node]:
        """Return a field that is a list of objects; an empty one if it is missing."""
        value = self.get(name)
        if value is None:
            return []
        if not isinstance(value, list) or not all(isinstance(each, Node) for each in value):
            raise self.error_at(f"{name!r} takes a list of objects.", name)
        return value
