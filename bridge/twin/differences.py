"""Collect what a twin cannot copy from its files, so that each difference is said once."""

from __future__ import annotations

from collections.abc import Collection, Iterable

from bridge.engine import HsmError
from bridge.quoting import message_line

_NAMES_SHOWN = 5


class Differences:
    """The differences between a twin and its files, each with the users, keys or files that it concerns.

    ``refusals`` are for the lines of ``hsmbridge.properties`` that no new HSM follows, although earlier ones have.
    """

    def __init__(self) -> None:
        # By difference. The inner dictionary is a set that keeps its order.
        self._names: dict[str, dict[str, None]] = {}
        self.refusals: list[HsmError] = []

    def add(self, difference: str, name: object = None) -> None:
        """Add a difference, which is a clause that continues "In the twin, "."""
        names = self._names.setdefault(difference, {})
        if name is not None:
            names[repr(str(name))] = None

    def add_unknown(self, fields: Iterable[str], known: Collection[str]) -> None:
        """Add the fields that hsmbridge does not know: AWS may have added them, or they are misspelt."""
        for name in fields:
            if name not in known:
                self.add("fields that hsmbridge does not know are left out", name)

    def sentences(self, where: str = "the twin") -> tuple[str, ...]:
        """Return one printable line for each difference."""
        named = self._names.items()
        return tuple(message_line(_sentence(f"In {where}, {difference}", list(names))) for difference, names in named)


def _sentence(difference: str, names: list[str]) -> str:
    if not names:
        return f"{difference}."

    shown = ", ".join(names[:_NAMES_SHOWN])
    if len(names) > _NAMES_SHOWN:
        shown += f" and {len(names) - _NAMES_SHOWN:,} more"
    return f"{difference}: {shown}."
