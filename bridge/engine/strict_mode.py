"""The strict mode: each use of an addition is recorded, and refused where AWS is known to refuse it."""

from __future__ import annotations

from collections import deque
from collections.abc import Iterator
from enum import StrEnum

from bridge.engine.additions.rows import Effect, Evidence
from bridge.engine.additions.table import ADDITIONS
from bridge.engine.errors import HsmError, ReturnCode
from bridge.text import TRUE_WORDS, setting, strip_bom_and_newline
from bridge.typing_override import override

VARIABLE = "HSMBRIDGE_AS_AWS"

_WITH_LABELS = frozenset({"key-without-label", "keytool-inside", "entry-twice"})
"""Rows whose detail is a label, which is for the message only: the tally is not encrypted."""


class Strictness(StrEnum):
    """The level of the strict mode; each level refuses all that the one before it refuses."""

    OFF = "false"
    ON = "true"
    LIMITS = "limits"

    def or_stricter(self, other: Strictness) -> Strictness:
        """Return the stricter of the two."""
        if self is Strictness.OFF or other is Strictness.LIMITS:
            return other
        return self

    def refuses(self, name: str) -> bool:
        """Return whether an addition is refused; an inferred one never is."""
        row = ADDITIONS[name]
        if row.effect is Effect.LIMIT:
            return self is Strictness.LIMITS
        return self is not Strictness.OFF and row.effect is Effect.REFUSE and row.evidence is not Evidence.INFERRED


_SPELLINGS = {
    **dict.fromkeys(("", "false", "0", "no", "off"), Strictness.OFF),
    **dict.fromkeys(TRUE_WORDS, Strictness.ON),
    "limits": Strictness.LIMITS,
}


def strictness_of(text: str) -> Strictness:
    """Parse a value of the variable; raises ``ARGUMENTS_BAD``, so that a typo does not disable the mode."""
    found = _SPELLINGS.get(strip_bom_and_newline(text).strip().lower())
    if found is None:
        raise HsmError(ReturnCode.ARGUMENTS_BAD, f"as_aws or {VARIABLE} is true, limits or false, not {text[:32]!r}.")
    return found


def strictness_from_env() -> Strictness:
    """Return the level that the variable sets; raises as :func:`strictness_of`."""
    return strictness_of(setting(VARIABLE))


class Tally:
    """Counters of operations and additions; this base class discards them, and the store's saves them."""

    def counter(self, name: str, detail: str = "", place: str = "") -> memoryview:
        """Return a counter, which ``counter[0] += 1`` increments without a call."""
        return memoryview(bytearray(8)).cast("Q")

    def round(self) -> int:
        """Return a number that changes when the counts are cleared, as they are after each test."""
        return 0

    def accepts(self, name: str) -> bool:
        """Return whether a test has accepted a row. This may read a file, so ask only before a refusal."""
        return False


NO_TALLY = Tally()

AVAILABILITY_CHECK = "availability-check"
"""The name of the counter of token keys that were created or found while the key availability check was on."""

COMPLETE = "complete"
"""The place of logins that are counted since version 0.4.0: the engine records all that a program does after them."""


def withdraw(counter: memoryview) -> None:
    """Take one use off a counter, unless it has been cleared since."""
    # No call between reading and writing: at a call, Python may switch to a thread that changes the counter too.
    uses = counter[0]
    if uses:
        counter[0] = uses - 1


class PendingUses(Tally):
    """Holds a few uses until a tally takes them."""

    def __init__(self) -> None:
        self._uses = deque[tuple[str, str, str]](maxlen=32)

    @override
    def counter(self, name: str, detail: str = "", place: str = "") -> memoryview:
        self._uses.append((name, detail[:256], place[-256:]))
        return super().counter(name)

    def drain(self) -> Iterator[tuple[str, str, str]]:
        """Yield the uses, and forget them."""
        while self._uses:
            yield self._uses.popleft()


def use_addition(tally: Tally, strictness: Strictness, name: str, detail: str = "", place: str = "") -> None:
    """Record the use of an addition, and raise the row's error if the strict mode refuses it and no test accepts it.

    ``detail`` is, for example, an algorithm's name, and never a secret. ``place`` is in the user's program. For a
    limit, the caller has already found that it is exceeded.
    """
    row = ADDITIONS.get(name)
    if row is None:
        raise HsmError(ReturnCode.ARGUMENTS_BAD, f"There is no addition {name[:32]!r}: update hsmbridge.")
    tally.counter(name, "" if name in _WITH_LABELS else detail, place)[0] += 1
    if strictness.refuses(name) and not tally.accepts(name):
        text = f"{row.text.format(detail)}. " if row.text else ""
        who = "The strict mode" if row.evidence is Evidence.UNKNOWN else "Like AWS, the strict mode"
        raise HsmError(
            row.code, f"{text}{who} refuses a program that {row.use} ({name}, {row.evidence}). {row.remedy}."
        )
