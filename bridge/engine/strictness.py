"""The strict mode: each use of an addition is recorded, and refused where AWS is known to refuse it."""

from __future__ import annotations

from collections import deque
from collections.abc import Iterator
from enum import StrEnum

from bridge.engine.additions import ADDITIONS, Effect, Evidence
from bridge.engine.errors import HsmError, ReturnCode
from bridge.overriding import override
from bridge.text import TRUE_WORDS, setting, strip_bom_and_newline

VARIABLE = "HSMBRIDGE_AS_AWS"

_WITH_LABELS = frozenset({"key-without-label", "keytool-inside", "entry-twice"})
"""Rows whose detail is a label, which is for the message only: the tally is not encrypted."""


class Strictness(StrEnum):
    """How much is refused as AWS does; each refuses what the one before it does."""

    OFF = "false"
    ON = "true"
    LIMITS = "limits"

    def or_stricter(self, other: Strictness) -> Strictness:
        """Return the stricter of the two."""
        return other if self is Strictness.OFF or other is Strictness.LIMITS else self

    def refuses(self, name: str) -> bool:
        """Tell whether an addition is refused; what is only inferred never is."""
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
    """Return what a value of the variable means; raises ``ARGUMENTS_BAD``, so that no typing error is lax."""
    found = _SPELLINGS.get(strip_bom_and_newline(text).strip().lower())
    if found is None:
        raise HsmError(ReturnCode.ARGUMENTS_BAD, f"as_aws or {VARIABLE} is true, limits or false, not {text[:32]!r}.")
    return found


def strictness_from_env() -> Strictness:
    """Return what the variable asks for; raises as :func:`strictness_of`."""
    return strictness_of(setting(VARIABLE))


class Tally:
    """Counts of operations and of uses of additions; this one forgets them, and the store's keeps them."""

    def counter(self, name: str, detail: str = "", place: str = "") -> memoryview:
        """Return a count, which ``counter[0] += 1`` raises without a call."""
        return memoryview(bytearray(8)).cast("Q")


NO_TALLY = Tally()


class Waiting(Tally):
    """Remembers a few uses, for a tally that takes them later."""

    def __init__(self) -> None:
        self._uses = deque[tuple[str, str, str]](maxlen=32)

    @override
    def counter(self, name: str, detail: str = "", place: str = "") -> memoryview:
        self._uses.append((name, detail[:256], place[-256:]))
        return super().counter(name)

    def taken(self) -> Iterator[tuple[str, str, str]]:
        """Give them, each once."""
        while self._uses:
            yield self._uses.popleft()


def use_addition(tally: Tally, strictness: Strictness, name: str, detail: str = "", place: str = "") -> None:
    """Record the use of an addition; raise HsmError with the row's code if the strict mode refuses it.

    Args:
        name: of the row. For a limit, the caller has found out that it is passed.
        detail: such as the name of the algorithm; no secret.
        place: in the user's program.
    """
    row = ADDITIONS.get(name)
    if row is None:
        raise HsmError(ReturnCode.ARGUMENTS_BAD, f"There is no addition {name[:32]!r}: update hsmbridge.")
    tally.counter(name, "" if name in _WITH_LABELS else detail, place)[0] += 1
    if strictness.refuses(name):
        text = f"{row.text.format(detail)}. " if row.text else ""
        who = "The strict mode" if row.evidence is Evidence.UNKNOWN else "Like AWS, the strict mode"
        raise HsmError(
            row.code, f"{text}{who} refuses a program that {row.use} ({name}, {row.evidence}). {row.remedy}."
        )
