"""The report: whether the observed programs would work in production, and what they require of it."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from bridge.engine.findings.clues import CLUE
from bridge.engine.findings.observations import (
    AVAILABILITY_CHECK,
    DRILL,
    FAILED,
    INPUT,
    LOST_PLACES,
    PROBED,
    REPETITIONS,
    TESTED,
    Observation,
)
from bridge.engine.findings.rules.table import DEPRECATED, FINDINGS, needs_hsm2m, needs_non_fips
from bridge.engine.limits import MAX_HSMS, MIN_KEY_COPIES
from bridge.engine.model.profiles import HsmType
from bridge.production.blind_spots import blind_spots_of
from bridge.production.clues import clues_of
from bridge.production.declarations import EXPECTED, LINE, TOO_FEW_HSMS
from bridge.production.judge import HANDLED, SECTIONS, SETTLED_SECTIONS, WITH_KEYS, finding_for, judge
from bridge.production.sizing import SOURCE, Size, is_sized, size_for
from bridge.production.twin_cluster import ALLOWED_BY_PROBE, TWIN, TWIN_KEYS, Production, production_of

Report = dict[str, Any]  # as in JSON; docs/reference/report.md explains the fields

_ONLY_DEPRECATED = frozenset({"hsm1", "sdk3"})
_OF_TWINS = frozenset({ALLOWED_BY_PROBE, PROBED, TWIN, TWIN_KEYS})
_NOT_OPERATIONS = _OF_TWINS | {AVAILABILITY_CHECK, CLUE, DRILL, FAILED, INPUT, LINE, LOST_PLACES, REPETITIONS, TESTED}


def report_of(observations: Mapping[Observation, int], rate: int | None = None) -> Report:
    """Build the report; ``rate`` is production's number of requests per second."""
    judgement = judge(observations)
    # Accepting a finding does not change the cluster that the program needs.
    used = {each["row"] for each in judgement.findings if each["section"] not in (HANDLED, EXPECTED)}

    hsm_type = HsmType.HSM2M_MEDIUM
    production_hsms = None
    if twin := _smallest_twin(observations):
        hsm_type = twin.hsm_type
        production_hsms = twin.hsms or None
    elif "hsm1" in used:
        hsm_type = HsmType.HSM1_MEDIUM

    searches = _searches_per_request(observations) if "search-for-each-operation" in used else 0
    sizes = _sizes(observations, hsm_type, rate, searches)
    largest = max(sizes.values(), key=lambda size: size.hsms, default=None)
    fewest = min(MIN_KEY_COPIES, production_hsms or MIN_KEY_COPIES)
    hsms = max(largest.hsms, fewest) if largest else None

    if largest is not None and largest.hsms > (production_hsms or MAX_HSMS):
        judgement = judge({**observations, Observation(TOO_FEW_HSMS): 1})

    sections: Report = {section: [] for section in (*SECTIONS, *SETTLED_SECTIONS)}
    for finding in judgement.findings:
        if finding["row"] == TOO_FEW_HSMS and largest is not None:
            finding["evidence"] = largest.evidence.value
        if finding["row"] not in _ONLY_DEPRECATED or "reason" in finding:
            sections[finding["section"]].append(finding)

    return {
        "verdict": judgement.verdict,
        **sections,
        "unused-lines": list(judgement.unused_lines),
        "lost-places": Observation(LOST_PLACES) in observations,
        "tested": _tested(observations),
        "blind-spots": blind_spots_of(observations),
        "clues": clues_of(observations),
        "twin-keys": _twin_keys(observations),
        "allowed-by-probe": sorted({each.detail for each in observations if each.name == ALLOWED_BY_PROBE}),
        "hsm-type": _needed_type(used),
        "mode": _needed_mode(used),
        "deprecated": [{**finding_for(name, {}), "what": what} for name, what in DEPRECATED.items() if name in used],
        "operations": _operations(observations, sizes, fewest),
        "rate": rate,
        "searches-per-request": searches,
        "hsms": hsms,
        "advised-hsms": _advised_hsms(largest, checks_availability=Observation(AVAILABILITY_CHECK) in observations),
        "production-hsms": production_hsms,
    }


def _needed_type(used: set[str]) -> str:
    if "certificates" in used or any(map(needs_hsm2m, used)):
        return HsmType.HSM2M_MEDIUM.value
    return "any"


def _needed_mode(used: set[str]) -> str:
    if any(map(needs_non_fips, used)):
        return "NON_FIPS"
    return "any"


def _tested(observations: Mapping[Observation, int]) -> list[Report]:
    """Return the type and mode of each kind of HSM that has worked."""
    kinds = sorted(each.detail.partition(" ") for each in observations if each.name == TESTED)
    return [{"hsm-type": hsm_type, "mode": mode} for hsm_type, _, mode in kinds]


def _twin_keys(observations: Mapping[Observation, int]) -> Report | None:
    """Return how many keys the twins have, and how many of them were used; None without a twin that has keys."""
    details = [each.detail.partition(" ") for each in observations if each.name == TWIN_KEYS]
    keys = [(int(total), used) for total, _, used in details if total.isdecimal()]
    if not keys:
        return None
    return {"used": sum(bool(used) for _, used in keys), "total": sum({total for total, _ in keys})}


def _smallest_twin(observations: Mapping[Observation, int]) -> Production | None:
    """Return the cluster that a run is judged against: of several twins, the one with the fewest HSMs."""
    twins = filter(None, (production_of(each.detail) for each in observations if each.name == TWIN))
    return min(twins, key=lambda twin: twin.hsms or MAX_HSMS, default=None)


def _searches_per_request(observations: Mapping[Observation, int]) -> float:
    """Return the searches that come with each operation."""
    searches = sum(count for each, count in observations.items() if each.name == "find")
    operations = sum(count for each, count in observations.items() if is_sized(each))
    if not operations:
        operations = sum(count for each, count in observations.items() if each.name in WITH_KEYS)
    return round(searches / max(1, operations), 1)


def _sizes(
    observations: Mapping[Observation, int], hsm_type: HsmType, rate: int | None, searches: float
) -> dict[Observation, Size]:
    """Return the HSMs that the rate takes, for each operation whose speed is known."""
    if not rate:
        return {}

    sizes = {each: size_for(each, hsm_type, rate, searches) for each in observations}
    return {each: size for each, size in sizes.items() if size is not None}


def _operations(
    observations: Mapping[Observation, int], sizes: Mapping[Observation, Size], fewest: int
) -> list[Report]:
    """Return the operations, the most frequent first, with the HSMs that the rate takes if each request does one."""
    operations = []
    for each, count in sorted(observations.items(), key=lambda item: (-item[1], item[0].name, item[0].detail)):
        if each.name in FINDINGS or each.name in _NOT_OPERATIONS:
            continue

        operation: Report = {"operation": each.name, "key": each.detail, "count": count}
        if size := sizes.get(each):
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
