"""Decide what observations mean. Tests, the console and ``report`` all ask :func:`judge`."""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from enum import StrEnum
from typing import NamedTuple, NotRequired, TypedDict

from bridge.engine.findings.ivs import HAS_NO_IV
from bridge.engine.findings.observations import PROBED, SET_UP, Declared, Observation, Outcome
from bridge.engine.findings.places import Place, place_as_fields, place_as_text
from bridge.engine.findings.rules.jce import PARAMETERS, REPLACEABLE
from bridge.engine.findings.rules.libraries import remedy_at
from bridge.engine.findings.rules.pkcs11 import RETRIED_READ
from bridge.engine.findings.rules.rule import Effect, Evidence
from bridge.engine.findings.rules.table import FINDINGS, FORBIDDEN
from bridge.engine.findings.rules.ways import Way, way_of
from bridge.engine.findings.scopes import narrowest_scope, subjects_at
from bridge.production.declarations import ACCEPTED, EXPECTED, LINE, REJECTED, TESTED_ALGORITHM, VERBS
from bridge.production.place_words import describe_place
from bridge.production.switch_advice import Switch, switches_for

REPEATS = 20
"""A request is a habit if one path has repeated it so often, unless the program mostly keeps the result."""

SESSION_KEYS = 50
"""It is a habit if one path has so many session keys at once, and leaves as many behind, unless they are a cache."""

CACHED_KEYS = 500
"""So many session keys may stay in use. More look like a cache without a bound, which fills the HSM."""

_REPLACED_PER_GROWTH = 10
"""A bounded cache replaces many more keys than it adds. It adds a few if threads fill it at the same time."""

_MAX_CLASSES = 5
"""For a finding in more classes, the report suggests their packages as scopes."""

SECTIONS = ("refused", REJECTED, "may-be-refused", "limits", "habits", "not-recorded", "needs", "notes")
"""The keys of the report's JSON. Lost data are in ``habits``, as docs/reference/report.md says."""

HANDLED = "handled"
SETTLED_SECTIONS = (HANDLED, EXPECTED, ACCEPTED)

WITH_KEYS = frozenset(
    {"generate", "import", "destroy", "sign", "verify", "encrypt", "decrypt", "wrap", "unwrap", "derive", "clear-keys"}
)


class Location(TypedDict):
    """A place of a finding as its fields, with the details that the finding has there."""

    place: Mapping[str, object]
    details: list[str]


Finding = TypedDict(
    "Finding",
    {
        "row": str,  # its name
        "evidence": str,
        "source": str,
        "see": str,  # the same as source
        "use": str,
        "at-aws": str,
        "remedy": str,
        "switches": list[Switch],  # those that the remedy asks for
        "details": list[str],
        "places": list[str],
        "locations": list[Location],  # the same places, in the same order
        "scopes": list[str],  # the fewest and narrowest that cover all places; none if a place has no class
        "refusals": int,  # how often the program has met a refusal
        "section": NotRequired[str],
        "verdict": NotRequired[str],  # that of a run with this finding alone
        "reason": NotRequired[str],  # only if it is accepted, expected or rejected
        "what": NotRequired[str],  # only in the list of what is deprecated
    },
)


class FailOn(StrEnum):
    """The mildest verdict that fails a test or a build."""

    MAY_FAIL = "may-fail"
    FAILS = "fails"
    NEVER = "never"


_ORDER = {name: number for number, name in enumerate(FINDINGS)}

_FAILING = {FailOn.MAY_FAIL: ("fails", "may-fail"), FailOn.FAILS: ("fails",), FailOn.NEVER: ()}


class Judgement(NamedTuple):
    """A verdict, and the findings of all sections in the order of their table.

    Attributes:
        unused_lines: the keys of hsmbridge.properties that have accepted or expected nothing.
    """

    verdict: str
    findings: Sequence[Finding]
    unused_lines: Sequence[str]

    def failing(self, fail_on: FailOn) -> list[Finding]:
        """Return the findings that fail a test, the gravest first."""
        return [each for verdict in _FAILING[fail_on] for each in self.findings if each["verdict"] == verdict]


class _Ruling(NamedTuple):
    section: str
    verdict: str = "passes"
    reason: str = ""


_CERTAIN_REFUSAL = _Ruling("refused", "fails")
_POSSIBLE_REFUSAL = _Ruling("may-be-refused", "may-fail")

# Nobody knows whether production reaches a limit that a test reached, or has the load at which a habit hurts.
_RULINGS = {
    Effect.LIMIT: _Ruling("limits", "may-fail"),
    Effect.HABIT: _Ruling("habits", "may-fail"),
    Effect.LOSS: _Ruling("habits", "fails"),
    Effect.HIDE: _Ruling("not-recorded", "may-fail"),
    Effect.NEED: _Ruling("needs"),
    Effect.TELL: _Ruling("notes"),
}


def judge(observations: Mapping[Observation, int]) -> Judgement:
    """Judge a test or a run. The result depends only on the counts, with their declarations, and not on their order."""
    concluded = sorted(each.declared for each in observations if each.declared and each.outcome == ACCEPTED)
    seen_refused = {each.detail for each in observations if each.name == PROBED}
    unused = {each.declared for each in observations if each.declared and each.name == LINE}
    groups = defaultdict[tuple[str, _Ruling], Counter[Observation]](Counter)
    for conclusion, count in _conclusions(observations):
        if count > 0:
            declared = _declared(conclusion, concluded)
            ruling = _declared_ruling(conclusion, declared, is_seen_refused=conclusion.name in seen_refused)
            groups[conclusion.name, ruling][conclusion] += count
            if ruling.reason:
                unused -= {each._replace(reason="") for each in (declared, conclusion.declared) if each}

    findings = []
    for name, ruling in sorted(groups, key=lambda group: (_ORDER[group[0]], group)):
        finding = finding_for(name, groups[name, ruling])
        finding.update({"section": ruling.section, "verdict": ruling.verdict})
        if ruling.reason:
            finding["reason"] = ruling.reason
        if name in seen_refused:
            finding.update({"evidence": Evidence.PROBED.value, "at-aws": "refused", "source": "", "see": ""})
        findings.append(finding)

    lines = [f"{VERBS[each.kind]}.{each.subject}" for each in sorted(unused)]
    judgement = Judgement("passes" if any(map(_is_work, observations)) else "empty", findings, lines)
    if failing := judgement.failing(FailOn.MAY_FAIL):
        return judgement._replace(verdict=failing[0]["verdict"])
    return judgement


def _declared(conclusion: Observation, concluded: Sequence[Declared]) -> Declared | None:
    """Return the declaration that covers a conclusion. Of ``concluded`` ones, which are sorted, accepting is first."""
    subjects = subjects_at(conclusion.name, conclusion.place) if concluded else ()
    return next((each for each in concluded if each.subject in subjects), conclusion.declared)


def _conclusions(observations: Mapping[Observation, int]) -> Iterator[tuple[Observation, int]]:
    """Yield how often each finding was done, was refused and not handled, or was refused and followed by a fallback."""
    outcomes = defaultdict[Observation, Counter[str]](Counter)
    for observation, count in observations.items():
        if observation.name in FINDINGS:
            outcomes[observation._replace(outcome="")][observation.outcome] += count

    # A program that leaves an algorithm unused, and then uses it or another, has probed for it.
    probed = {
        (subject.name, subject.detail)
        for subject, seen in outcomes.items()
        if seen[Outcome.WENT_ON] and not seen[Outcome.DONE]
    }

    for subject, seen in outcomes.items():
        refused = seen[Outcome.REFUSED] - seen[Outcome.LOCATED]
        withdrawn = seen[Outcome.WITHDRAWN]
        handled = min(refused, max(seen[Outcome.FELL_BACK], withdrawn))
        yield subject._replace(outcome=Outcome.FELL_BACK), handled
        yield subject._replace(outcome=Outcome.REFUSED), refused - handled

        done = seen[Outcome.DONE] + seen[Outcome.ASKED] - seen[Outcome.IV_READ] - max(0, withdrawn - handled)
        done -= seen[Outcome.STORED]
        if subject.name == PARAMETERS:
            replaceable = min(done, seen[Outcome.WENT_ON]) if way_of(subject.place) is Way.LIBRARY else 0
            yield subject._replace(detail=REPLACEABLE), replaceable
            yield subject, done - replaceable
        elif (subject.name, subject.detail) in probed:
            yield subject._replace(name=TESTED_ALGORITHM), done
        elif seen[Outcome.IV_READ]:
            yield subject._replace(detail=""), done  # this place needs its IVs
        else:
            yield subject, done

        if _repeats_for_each_operation(seen) or _leaks_session_keys(seen):
            yield subject._replace(detail=""), 1


def _repeats_for_each_operation(seen: Counter[str]) -> bool:
    repeats = seen[Outcome.REPEATED]
    is_timer = seen[Outcome.IDLE] >= repeats / 4
    return repeats >= REPEATS and repeats - seen[Outcome.KEPT] >= min(REPEATS, repeats / 2) and not is_timer


def _leaks_session_keys(seen: Counter[str]) -> bool:
    left = seen[Outcome.MADE] - seen[Outcome.DESTROYED] - min(seen[Outcome.REUSED], CACHED_KEYS)
    is_cache = seen[Outcome.REPLACED] > _REPLACED_PER_GROWTH * seen[Outcome.GREW]
    return min(seen[Outcome.PEAK], left) >= SESSION_KEYS and not is_cache


def _declared_ruling(conclusion: Observation, declared: Declared | None, *, is_seen_refused: bool) -> _Ruling:
    ruling = _ruling(conclusion, is_seen_refused=is_seen_refused)
    match declared:
        case Declared(kind, _, reason) if kind == ACCEPTED or (kind == EXPECTED and conclusion.outcome != Outcome.DONE):
            return _Ruling(kind, reason=reason)
        case Declared(kind, _, reason) if kind == REJECTED and ruling.verdict != "fails":
            return _Ruling(kind, "fails", reason)
    return ruling


def _ruling(conclusion: Observation, *, is_seen_refused: bool) -> _Ruling:
    rule = FINDINGS[conclusion.name]
    if conclusion.outcome == Outcome.FELL_BACK and rule.effect is not Effect.LIMIT:
        return _Ruling(HANDLED)

    if is_seen_refused:
        return _CERTAIN_REFUSAL
    if conclusion.detail == REPLACEABLE:
        return _RULINGS[Effect.TELL]  # the strict mode refuses nothing that is inferred, so no fallback can run
    if rule.effect is Effect.REFUSE:
        return _CERTAIN_REFUSAL if rule.evidence in (Evidence.SEEN, Evidence.DOCUMENTED) else _POSSIBLE_REFUSAL
    if conclusion.outcome == Outcome.REFUSED and rule.effect is not Effect.LIMIT:
        # The team has chosen the type and mode, while a setting of production may differ from the test's.
        return _CERTAIN_REFUSAL if conclusion.detail == FORBIDDEN else _POSSIBLE_REFUSAL
    if rule.name == "attributes-for-each-operation" and way_of(conclusion.place) is Way.LIBRARY:
        return _RULINGS[Effect.TELL]  # a team cannot keep a library from reading them
    if rule.name == "certificate-rate" and (conclusion.detail, conclusion.outcome) == (RETRIED_READ, Outcome.DONE):
        # SunPKCS11 exceeds the rate whenever it loads a keystore. Reading for each operation is a habit.
        return _RULINGS[Effect.TELL]
    if conclusion.detail == HAS_NO_IV:
        return _RULINGS[Effect.TELL]  # no provider could decrypt it, so the program drops it, as a health check does
    return _RULINGS[rule.effect]


def _is_work(observation: Observation) -> bool:
    if observation.name == "KMS":
        return not observation.detail.startswith(("List", "GenerateRandom", "DescribeCustomKeyStores"))
    return observation.name in WITH_KEYS or observation.name == SET_UP or observation.outcome == Outcome.REFUSED


def finding_for(name: str, conclusions: Mapping[Observation, int]) -> Finding:
    """Describe a finding, with its details and places."""
    rule = FINDINGS[name]
    refusals = sum(count for each, count in conclusions.items() if each.outcome != Outcome.DONE)
    places = _places_of(conclusions)
    details = {each.detail for each in conclusions}
    remedy = remedy_at(rule, [place for place, _ in places.values()], details)
    ways = {way_of(each.place) for each in conclusions}
    source = rule.source_for(details, ways)
    if rule.unless_refused and not refusals:
        remedy += f". {rule.unless_refused}"

    return {
        "row": name,
        "evidence": rule.evidence.value,
        "source": source,
        "see": source,
        "use": rule.use,
        "at-aws": rule.at_aws,
        "remedy": remedy,
        "switches": switches_for(rule, details, ways),
        "details": sorted(details - {""}),
        "places": list(places),
        "locations": [{"place": place_as_fields(place), "details": sorted(its)} for place, its in places.values()],
        "scopes": _scopes({narrowest_scope(each.place) for each in conclusions}),
        "refusals": refusals,
    }


def _scopes(classes: set[str]) -> list[str]:
    """Return the classes, or if they are many, their packages."""
    if len(classes) > _MAX_CLASSES:
        classes = {name.rpartition(".")[0] or name for name in classes}
    return [] if "" in classes else sorted(classes)


def _places_of(conclusions: Iterable[Observation]) -> dict[str, tuple[Place, set[str]]]:
    """Return each place with its details, by its line in the report, in the order of those lines."""
    by_line = defaultdict[str, list[Observation]](list)
    for each in conclusions:
        if each.place:
            by_line[describe_place(each.place)].append(each)

    # One line may stand for a stored place of an earlier release, and for today's, which has more fields.
    return {
        line: (max((each.place for each in its), key=place_as_text), {each.detail for each in its} - {""})
        for line, its in sorted(by_line.items())
    }
