"""The strict mode: each finding is recorded, and refused where AWS is known to refuse it."""

from __future__ import annotations

from enum import StrEnum
from functools import reduce

from bridge.engine.errors import NO_FINDING, HsmError, ReturnCode
from bridge.engine.findings.observations import Observation, ObservationCounts, Outcome
from bridge.engine.findings.places import NOWHERE, Place
from bridge.engine.findings.rules.libraries import remedy_at
from bridge.engine.findings.rules.rule import Effect, Evidence
from bridge.engine.findings.rules.table import ALWAYS_REFUSED_IF_STRICT, FINDINGS
from bridge.engine.limits import MIN_KEY_COPIES
from bridge.text import FALSE_WORDS, TRUE_WORDS, setting, strip_bom_and_newline

VARIABLE = "HSMBRIDGE_AS_AWS"
LEAVE_COMMAND = "hsmbridge strict off"

_MAX_DETAIL = 64

_WITH_LABELS = frozenset({"key-without-label", "keytool-inside", "entry-twice"})
"""Findings whose detail is a label, which is for the message only: the counts are not encrypted."""


class Strictness(StrEnum):
    """The level of the strict mode; each level refuses all that the one before it refuses."""

    OFF = "false"
    ON = "true"
    LIMITS = "limits"

    @property
    def word(self) -> str:
        """The level as `hsmbridge strict` takes and shows it."""
        return self.name.lower()

    def or_stricter(self, other: Strictness) -> Strictness:
        """Return the stricter of the two."""
        if self is Strictness.OFF or other is Strictness.LIMITS:
            return other
        return self

    def refuses(self, name: str) -> bool:
        """Return whether a finding is refused, by its rule alone; an inferred one is not."""
        rule = FINDINGS[name]
        if rule.effect is Effect.LIMIT:
            return self is Strictness.LIMITS
        return self is not Strictness.OFF and rule.effect is Effect.REFUSE and rule.evidence is not Evidence.INFERRED


_SPELLINGS = {
    **dict.fromkeys(("", *FALSE_WORDS), Strictness.OFF),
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
        raise HsmError(
            ReturnCode.ARGUMENTS_BAD,
            f"as_aws or {VARIABLE} is true, limits or false, not {text[:32]!r}.",
            finding=NO_FINDING,
        )
    return found


def strictness_from_env() -> Strictness:
    """Return the level that the variable sets.

    Raises:
        HsmError: as :func:`strictness_of`.
    """
    return strictness_of(setting(VARIABLE))


def stated_strictness(option: str | None = None) -> Strictness | None:
    """Return the stricter of the levels that an option and the variable state; None if both are empty.

    Raises:
        HsmError: as :func:`strictness_of`.
    """
    levels = [strictness_of(text) for text in (option, setting(VARIABLE)) if text]
    return reduce(Strictness.or_stricter, levels) if levels else None


def new_cluster_strictness(option: str | None = None) -> Strictness:
    """Return the level of a cluster that is being created: it is strict, unless the user states otherwise.

    Raises:
        HsmError: as :func:`strictness_of`.
    """
    return stated_strictness(option) or Strictness.ON


def default_size(strictness: Strictness) -> int:
    """Return the number of HSMs for a new cluster: a strict one needs as many as AWS's client does."""
    return 1 if strictness is Strictness.OFF else MIN_KEY_COPIES


def short_detail(detail: str) -> str:
    """Return as much of a client's detail as is recorded."""
    return detail[:_MAX_DETAIL]


def observation_of(name: str, detail: str, place: Place, outcome: Outcome) -> Observation:
    """Return a finding as it is recorded.

    Raises:
        HsmError: ``ARGUMENTS_BAD`` if there is no such finding.
    """
    if name not in FINDINGS:
        raise HsmError(ReturnCode.ARGUMENTS_BAD, f"There is no finding {name[:32]!r}.", finding=NO_FINDING)
    detail = "" if name in _WITH_LABELS else short_detail(detail)
    return Observation(name, detail, place, outcome)


def outcome_of(observations: ObservationCounts, strictness: Strictness, name: str, place: Place) -> Outcome:
    """Return whether a finding is done or refused: the strict mode lets it pass if a test accepts it."""
    is_refused = name in FINDINGS and _refuses(observations, strictness, name)
    return Outcome.REFUSED if is_refused and not observations.accepts(name, place) else Outcome.DONE


def _refuses(observations: ObservationCounts, strictness: Strictness, name: str) -> bool:
    """Return whether the strict mode refuses a finding. What the probe has measured replaces the rule's evidence."""
    if strictness is not Strictness.OFF and FINDINGS[name].effect is Effect.REFUSE:
        measured = observations.cluster_refuses(name)
        if measured is not None:
            return measured
    return strictness.refuses(name)


def record_finding(
    observations: ObservationCounts, strictness: Strictness, name: str, detail: str = "", place: Place = NOWHERE
) -> None:
    """Record a finding outside a session. For a limit, the caller has already found that it is exceeded.

    Raises:
        HsmError: as :func:`observation_of`, and the :func:`strict_refusal`.
    """
    outcome = outcome_of(observations, strictness, name, place)
    observations.add(observation_of(name, detail, place, outcome))
    if outcome is Outcome.REFUSED:
        raise strict_refusal(observations, name, detail, place)


def strict_refusal(observations: ObservationCounts, name: str, detail: str, place: Place) -> HsmError:
    """Return the strict mode's error for a finding that is recorded."""
    rule = FINDINGS[name]
    remedy = remedy_at(rule, [place], [detail])
    evidence = Evidence.PROBED if observations.cluster_refuses(name) else rule.evidence
    # `(name` in the message is part of the protocol: Java's RefusalTexts matches it.
    reference = f"({rule.name}, {evidence})"
    if evidence is Evidence.UNKNOWN:
        message = f"The strict mode refuses a program that {rule.use} {reference}. {remedy}."
    else:
        message = f"Like AWS, the strict mode refuses a program that {rule.use} {reference}. {remedy}."

    if rule.text:
        message = f"{rule.text.format(detail)}. {message}"
    if not rule.loses_data:
        message = f"{message} {_how_to_allow(name)}"
    return HsmError(rule.code, message, finding=name, is_recorded=True)


def names_strict_refusal(text: str, name: str) -> bool:
    """Return whether the text of an error has the :func:`strict_refusal` of a finding."""
    return f"({name}, " in text


def _how_to_allow(name: str) -> str:
    in_test = f"set {VARIABLE}=false" if name in ALWAYS_REFUSED_IF_STRICT else "accept the finding"
    return f"To allow it here, run `{LEAVE_COMMAND}`; for a test's HSM, {in_test}."
