"""What an update has added, and what it has left although it differs."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass, field
from typing import NamedTuple

from bridge.quoting import message_line


class Difference(NamedTuple):
    """Something that exists, but not as the file says. Both fields are sentences."""

    message: str
    remedy: str


@dataclass
class Changes:
    """``added`` has names under the place that got them, such as ``keys`` or ``keystore.p12``."""

    added: dict[str, list[str]] = field(default_factory=dict)
    differences: list[Difference] = field(default_factory=list)

    def add(self, place: str, names: Iterable[str]) -> None:
        """Note what a place has got, which may be nothing."""
        for name in names:
            self.added.setdefault(place, []).append(name)

    def differs(self, message: str, remedy: str) -> None:
        """Note a difference."""
        self.differences.append(Difference(message_line(message), message_line(remedy)))
