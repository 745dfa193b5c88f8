"""Properties of a session's operations that their signatures do not show."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any, NamedTuple


class Marks(NamedTuple):
    """Marks of an operation.

    Attributes:
        quick: it hashes no password, and waits for the disk only to change a persistent key, or with its ``later``
            arguments.
        later: the number of last arguments that most calls do not need; a request has all of them or none.
        name: its name in requests, if that is not the method's own.
        everywhere: each HSM of a cluster runs it, as for changes of users and policies. Other operations run on one
            HSM, and new keys are copied to the rest.
    """

    quick: bool = False
    later: int = 0
    name: str = ""
    everywhere: bool = False


def operation[F: Callable[..., Any]](
    *, quick: bool = False, later: int = 0, name: str = "", everywhere: bool = False
) -> Callable[[F], F]:
    """Mark a method of a session; public methods without marks are operations too."""

    def mark(function: F) -> F:
        function.marks = Marks(quick, later, name, everywhere)  # type: ignore[attr-defined] # may have any
        return function

    return mark


def marks_of(function: object) -> Marks:
    """Return the marks of a method."""
    return getattr(function, "marks", Marks())
