"""What one run of a C program knows about its keys; all its connections share that."""

from __future__ import annotations

from dataclasses import dataclass, field
from weakref import WeakKeyDictionary

from bridge.engine import Attribute, Session


@dataclass
class ProgramKeys:
    """The keys of a program.

    Attributes:
        handles: those that the program got from the library, by a search or with a new key.
        has_any_handle: whether the program may rightly have handles that are not in ``handles``.
        implicit_uses: by key, the uses that its template did not name, and that AWS's library would deny.
    """

    handles: set[int] = field(default_factory=set)
    has_any_handle: bool = False
    implicit_uses: dict[int, set[Attribute]] = field(default_factory=dict)

    def forget(self, handle: int) -> None:
        """Forget a key that was destroyed."""
        self.handles.discard(handle)
        self.implicit_uses.pop(handle, None)


_PROGRAMS = WeakKeyDictionary[Session, ProgramKeys]()


def keys_of(session: Session) -> ProgramKeys:
    """Return the keys of the program that has this session of the HSM."""
    return _PROGRAMS.setdefault(session, ProgramKeys())
