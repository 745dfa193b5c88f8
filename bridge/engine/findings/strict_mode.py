"""The strict mode: each finding is recorded, and refused where AWS is known to refuse it."""

from __future__ import annotations

from collections import deque
from collections.abc import Iterator
from enum import StrEnum

from bridge.engine.errors import HsmError, ReturnCode
from bridge.engine.findings.rules.rule import Effect, Evidence, FindingRule
from bridge.engine.findings.rules.table import FINDINGS
from bridge.text import TRUE_WORDS, setting, strip_bom_and_newline
from bridge.typing_override import override

VARIABLE = "HSMBRIDGE_AS_AWS"

_MAX_PENDING_USES = 32
_MAX_PENDING_CHARACTERS = 256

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
        """Return whether a finding is refused; an inferred one never is."""
        row = FINDINGS[name]
        if row.effect is Effect.LIMIT:
            return self is Strictness.LIMITS
        return self is not Strictness.OFF and row.effect is Effect.REFUSE and row.evidence is not Evidence.INFERRED


_SPELLINGS = {
    **dict.fromkeys(("", "false", "0", "no", "off"), Strictness.OFF),
    **dict.fromkeys(TRUE_WORDS, Strictness.ON),
    "limits": Strictness.LIMITS,
}


def strictness_of(text: str) -> Strictness:
    """Parse a value of the variable.

    Raises:
        HsmError: ``ARGUMENTS_BAD`` for an unknown word, so that a typo does not disable the mode.
    """
    found = _SPELLINGS.get(strip_bom_and_newline(text).strip().lower())
    if found is None:
        raise HsmError(ReturnCode.ARGUMENTS_BAD, f"as_aws or {VARIABLE} is true, limits or false, not {text[:32]!r}.")
    return found


def strictness_from_env() -> Strictness:
    """Return the level that the variable sets.

    Raises:
        HsmError: as :func:`strictness_of`.
    """
    return strictness_of(setting(VARIABLE))


class Tally:
    """Counters of operations and findings; this base class discards them, and the store's saves them."""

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
        self._uses = deque[tuple[str, str, str]](maxlen=_MAX_PENDING_USES)

    @override
    def counter(self, name: str, detail: str = "", place: str = "") -> memoryview:
        self._uses.append((name, detail[:_MAX_PENDING_CHARACTERS], place[-_MAX_PENDING_CHARACTERS:]))
        return super().counter(name)

    def drain(self) -> Iterator[tuple[str, str, str]]:
        """Yield the arguments of each call of :meth:`counter`, and forget them."""
        while self._uses:
            yield self._uses.popleft()


def record_finding(tally: Tally, strictness: Strictness, name: str, detail: str = "", place: str = "") -> None:
    """Record a finding. For a limit, the caller has already found that it is exceeded.

    Args:
        detail: for example an algorithm's name; never a secret.
        place: where in the user's program it happened.

    Raises:
        HsmError: ``ARGUMENTS_BAD`` if there is no such row.
        HsmError: the row's code, if the strict mode refuses it and no test accepts it.
    """
    row = FINDINGS.get(name)
    if row is None:
        raise HsmError(ReturnCode.ARGUMENTS_BAD, f"There is no finding {name[:32]!r}: update hsmbridge.")

    recorded_detail = "" if name in _WITH_LABELS else detail
    tally.counter(name, recorded_detail, place)[0] += 1

    if strictness.refuses(name) and not tally.accepts(name):
        # `(name` in the message is part of the protocol: Java's RefusalTexts matches it, and so do released jars.
        raise _refusal(row, detail)


def _refusal(row: FindingRule, detail: str) -> HsmError:
    # Keep the name right after the parenthesis; see record_finding.
    reference = f"({row.name}, {row.evidence})"
    if row.evidence is Evidence.UNKNOWN:
        message = f"The strict mode refuses a program that {row.use} {reference}. {row.remedy}."
    else:
        message = f"Like AWS, the strict mode refuses a program that {row.use} {reference}. {row.remedy}."

    if row.text:
        message = f"{row.text.format(detail)}. {message}"
    return HsmError(row.code, message)
