"""The report: whether the recorded uses would work in production, and its requirements for them."""

from __future__ import annotations

from collections import Counter
from collections.abc import Mapping, Sequence
from enum import StrEnum
from pathlib import Path
from typing import Any, NamedTuple, NotRequired, TypedDict

from bridge.engine.findings.rules.rule import Effect, Evidence
from bridge.engine.findings.rules.table import DEPRECATED, FINDINGS, FORBIDDEN, needs_hsm2m, needs_non_fips
from bridge.engine.findings.strict_mode import AVAILABILITY_CHECK
from bridge.engine.limits import MAX_HSMS, MIN_KEY_COPIES
from bridge.engine.model.profiles import HsmType
from bridge.production.acceptance import TOO_FEW_HSMS, split_reason
from bridge.production.settled_uses import settled_uses
from bridge.production.sizing import SOURCE, Size, is_sized, size_for
from bridge.production.twin_cluster import TWIN, Production, production_of
from bridge.store.disk.errors import translate_errors
from bridge.store.disk.layout import SERVICE, clusters_in
from bridge.store.home.retired_uses import retired_folders
from bridge.store.home.use_counts import Observation

__all__ = [
    "FailOn",
    "Finding",
    "Observation",
    "Report",
    "Sections",
    "collect",
    "failing_findings",
    "folders_of",
    "report_of",
    "was_forbidden",
]

Report = dict[str, Any]  # as in JSON; docs/production.md explains the fields

Finding = TypedDict(
    "Finding",
    {
        "row": str,
        "evidence": str,
        "source": str,
        "see": str,  # the same as source
        "use": str,
        "at-aws": str,
        "remedy": str,
        "details": list[str],
        "places": list[str],
        "section": NotRequired[str],  # only if it fails a test
        "reason": NotRequired[str],  # only if it is accepted
        "what": NotRequired[str],  # only in the list of what is deprecated
    },
)
"""A row of the table of findings, with the uses that have met it."""

Sections = dict[str, list[Finding]]

SECTIONS = {
    "refused": "AWS refuses",
    "may-be-refused": "AWS may refuse",
    "limits": "Above AWS's limits",
    "habits": "Habits that stop production",
    "not-recorded": "Cannot be judged",
    "needs": "Production needs",
    "notes": "Notes on other differences from AWS",
}

_SECTION_OF = {
    Effect.LIMIT: "limits",
    Effect.HABIT: "habits",
    Effect.HIDE: "not-recorded",
    Effect.NEED: "needs",
    Effect.TELL: "notes",
}

# Nobody knows whether production reaches a limit that a test reached, or has the load at which a habit hurts.
_DOUBTS = ("may-be-refused", "limits", "habits", "not-recorded")

_ONLY_DEPRECATED = frozenset({"hsm1", "sdk3"})
_NOT_OPERATIONS = frozenset({AVAILABILITY_CHECK, TWIN})
_WITH_KEYS = frozenset(
    {"generate", "import", "destroy", "sign", "verify", "encrypt", "decrypt", "wrap", "unwrap", "derive", "clear-keys"}
)


class FailOn(StrEnum):
    """The mildest verdict that fails a test or a build."""

    MAY_FAIL = "may-fail"
    FAILS = "fails"
    NEVER = "never"


_FAILING_SECTIONS = {FailOn.MAY_FAIL: ("refused", *_DOUBTS, "needs"), FailOn.FAILS: ("refused",), FailOn.NEVER: ()}


class _Acceptance(NamedTuple):
    row: str
    reason: str


def folders_of(home: Path) -> list[Path]:
    """Return the folders with a home's counts: its own, its clusters', also deleted ones', and that of AWS's API."""
    return [home, *clusters_in(home).values(), *retired_folders(home), home / SERVICE]


def collect(home: Path, *, take: bool = False) -> Counter[Observation]:
    """Return the uses in all :func:`folders_of` a home, and with ``take`` clear them.

    Raises:
        HsmError: if the disk fails.
    """
    uses = Counter[Observation]()
    with translate_errors(home):
        for folder in folders_of(home):
            uses += settled_uses(folder, take=take)
    return uses


def failing_findings(uses: Sequence[Observation], fail_on: FailOn) -> list[Finding]:
    """Return the findings that fail a test, the gravest first, each with its ``section``."""
    sections = _sections(uses)
    sections["needs"] = list(filter(was_forbidden, sections["needs"]))
    return [{**finding, "section": name} for name in _FAILING_SECTIONS[fail_on] for finding in sections[name]]


def was_forbidden(finding: Finding) -> bool:
    """Return whether the type or mode of the test's HSM has refused a use; that makes a need count for the verdict."""
    return FORBIDDEN in finding["details"]


def report_of(uses: Mapping[Observation, int], rate: int | None = None) -> Report:
    """Build the report; ``rate`` is production's number of requests per second."""
    counted, accepted = _split_accepted(uses)
    # Accepting a finding does not change the cluster that the program needs.
    uses = _without_reasons(uses)
    used = {use.name for use in uses}

    hsm_type = HsmType.HSM2M_MEDIUM
    production_hsms = None
    if twin := _smallest_twin(uses):
        hsm_type = twin.hsm_type
        production_hsms = twin.hsms or None
    elif "hsm1" in used:
        hsm_type = HsmType.HSM1_MEDIUM

    searches = _searches_per_request(uses)
    sizes = _sizes(uses, hsm_type, rate, searches)
    largest = max(sizes.values(), key=lambda size: size.hsms, default=None)
    fewest = min(MIN_KEY_COPIES, production_hsms or MIN_KEY_COPIES)
    hsms = max(largest.hsms, fewest) if largest else None

    sections = _sections(counted)
    if largest is None or largest.hsms <= (production_hsms or MAX_HSMS):
        # There are enough HSMs, so there is nothing to accept.
        accepted = {key: each for key, each in accepted.items() if key.row != TOO_FEW_HSMS}
    elif not any(key.row == TOO_FEW_HSMS for key in accepted):
        sections["limits"].append({**_finding(TOO_FEW_HSMS, []), "evidence": largest.evidence.value})

    return {
        "verdict": _verdict(sections, counted, uses_a_key=any(map(_uses_a_key, uses))),
        **sections,
        "accepted": [{**_finding(name, each), "reason": reason} for (name, reason), each in sorted(accepted.items())],
        "hsm-type": _needed_type(used),
        "mode": _needed_mode(used),
        "deprecated": [{**_finding(name, []), "what": what} for name, what in DEPRECATED.items() if name in used],
        "operations": _operations(uses, sizes, fewest),
        "rate": rate,
        "searches-per-request": searches,
        "hsms": hsms,
        "advised-hsms": _advised_hsms(largest, checks_availability=AVAILABILITY_CHECK in used),
        "production-hsms": production_hsms,
    }


def _needed_type(used: set[str]) -> str:
    if any(map(needs_hsm2m, used)):
        return HsmType.HSM2M_MEDIUM.value
    return "any"


def _needed_mode(used: set[str]) -> str:
    if any(map(needs_non_fips, used)):
        return "NON_FIPS"
    return "any"


def _split_accepted(uses: Mapping[Observation, int]) -> tuple[list[Observation], dict[_Acceptance, list[Observation]]]:
    """Return the uses that count for the verdict, and the accepted ones by row and reason."""
    counted = []
    accepted: dict[_Acceptance, list[Observation]] = {}
    for use in uses:
        name, reason = split_reason(use.name)
        if not reason:
            counted.append(use)
        elif name in FINDINGS:
            accepted.setdefault(_Acceptance(name, reason), []).append(use)
    return counted, accepted


def _without_reasons(uses: Mapping[Observation, int]) -> Counter[Observation]:
    plain = Counter[Observation]()
    for use, count in uses.items():
        name, _ = split_reason(use.name)
        plain[use._replace(name=name)] += count
    return plain


def _verdict(sections: Sections, uses: Sequence[Observation], *, uses_a_key: bool) -> str:
    if sections["refused"]:
        return "fails"
    if any(sections[name] for name in _DOUBTS) or any(use.detail == FORBIDDEN for use in uses):
        return "may-fail"
    if uses_a_key:
        return "passes"
    return "empty"


def _uses_a_key(use: Observation) -> bool:
    if use.name == "KMS":
        return not use.detail.startswith(("List", "GenerateRandom")) and "CustomKeyStore" not in use.detail
    return use.name in _WITH_KEYS


def _sections(uses: Sequence[Observation]) -> Sections:
    """Return the findings of each section, in the order of the table."""
    sections: Sections = {section: [] for section in SECTIONS}
    used = {use.name for use in uses} - _ONLY_DEPRECATED
    for name in FINDINGS:
        if name in used:
            finding = _finding(name, [use for use in uses if use.name == name])
            sections[_section(name)].append(finding)
    return sections


def _section(name: str) -> str:
    row = FINDINGS[name]
    if row.effect is Effect.REFUSE:
        if row.evidence in (Evidence.SEEN, Evidence.DOCUMENTED):
            return "refused"
        return "may-be-refused"
    return _SECTION_OF[row.effect]


def _finding(name: str, uses: Sequence[Observation]) -> Finding:
    row = FINDINGS[name]
    return {
        "row": name,
        "evidence": row.evidence.value,
        "source": row.source,
        "see": row.source,
        "use": row.use,
        "at-aws": row.at_aws,
        "remedy": row.remedy,
        "details": sorted({use.detail for use in uses} - {""}),
        "places": sorted({use.place for use in uses} - {""}),
    }


def _smallest_twin(uses: Mapping[Observation, int]) -> Production | None:
    """Return the cluster that a run is judged against: of several twins, the one with the fewest HSMs."""
    twins = filter(None, (production_of(use.detail) for use in uses if use.name == TWIN))
    return min(twins, key=lambda twin: twin.hsms or MAX_HSMS, default=None)


def _searches_per_request(uses: Mapping[Observation, int]) -> float:
    """Return the searches that come with each operation; those of a program without the habit are its start-up."""
    if not any(use.name == "search-for-each-operation" for use in uses):
        return 0

    searches = sum(count for use, count in uses.items() if use.name == "find")
    operations = sum(count for use, count in uses.items() if is_sized(use))
    if not operations:
        operations = sum(count for use, count in uses.items() if use.name in _WITH_KEYS)
    return round(searches / max(1, operations), 1)


def _sizes(
    uses: Mapping[Observation, int], hsm_type: HsmType, rate: int | None, searches: float
) -> dict[Observation, Size]:
    """Return the HSMs that the rate takes, for each operation whose speed is known."""
    if not rate:
        return {}

    sizes = {use: size_for(use, hsm_type, rate, searches) for use in uses}
    return {use: size for use, size in sizes.items() if size is not None}


def _operations(uses: Mapping[Observation, int], sizes: Mapping[Observation, Size], fewest: int) -> list[Report]:
    """Return the operations, the most frequent first, with the HSMs that the rate takes if each request does one."""
    operations = []
    for use, count in sorted(uses.items(), key=lambda item: (-item[1], item[0])):
        if use.name in FINDINGS or use.name in _NOT_OPERATIONS:
            continue

        operation: Report = {"operation": use.name, "key": use.detail, "count": count}
        if size := sizes.get(use):
            operation |= {"hsms": max(size.hsms, fewest), "evidence": size.evidence.value, "source": SOURCE}
        operations.append(operation)
    return operations


def _advised_hsms(for_rate: Size | None, *, checks_availability: bool) -> int | None:
    """Return the HSMs with which a program goes on while AWS replaces one; None if nothing depends on their number."""
    needed = 0
    if for_rate:
        needed = for_rate.hsms
    if checks_availability:
        needed = max(needed, MIN_KEY_COPIES)

    if not needed:
        return None
    return needed + 1
