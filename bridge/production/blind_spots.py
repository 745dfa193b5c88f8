"""What a run has not shown. None of it changes the verdict."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Mapping
from typing import TypedDict

from bridge.engine.findings.observations import DRILL, FAILED, INPUT, REPETITIONS, Observation, Outcome
from bridge.engine.findings.places import Place
from bridge.production.judge import REPEATS, SESSION_KEYS
from bridge.production.place_words import describe_caller, describe_place

_DRILLS = {"restarts": {"restart"}, "lost HSMs": {"lose-hsm", "replace-hsm"}, "busy HSMs": {"throttle"}}


class FailedCall(TypedDict):
    """Equal failures at one place."""

    call: str
    error: str
    place: str
    count: int


class LargestInput(TypedDict):
    """The most data that an algorithm got at once, and the most that it takes."""

    algorithm: str
    bytes: int
    limit: int


BlindSpots = TypedDict(
    "BlindSpots",
    {
        "failures": list[FailedCall],
        "largest-inputs": list[LargestInput],
        "too-few-repeats": int | None,  # the most that one test or program has made, if habits need more
        "no-drill": bool,
        "faults-without-drill": list[str],
    },
)


def blind_spots_of(observations: Mapping[Observation, int]) -> BlindSpots:
    """Return the blind spots of a run."""
    drills = {each.detail for each in observations if each.name == DRILL}
    repeats = max((number for _, number in _maximums(observations, REPETITIONS)), default=0)
    is_program = repeats > 0  # a command or a tool has no code of the team that could recover
    return {
        "failures": _failures(observations),
        "largest-inputs": _largest_inputs(observations),
        "too-few-repeats": repeats if 0 < repeats < max(REPEATS, SESSION_KEYS) else None,
        "no-drill": is_program and not drills,
        "faults-without-drill": [fault for fault, its in _DRILLS.items() if is_program and drills.isdisjoint(its)],
    }


def is_of_pkcs11(call: str) -> bool:
    """Return whether a call is one of PKCS#11, whose module knows no line of code, but only the name of its process."""
    return call.startswith("C_")


def _failures(observations: Mapping[Observation, int]) -> list[FailedCall]:
    """Return the failed calls by their places, without those that the report names as refusals already."""
    unexplained = Counter[Place]()
    for each, count in observations.items():
        if each.name == FAILED or each.outcome == Outcome.LOCATED:
            unexplained[each.place] += count
        elif each.outcome == Outcome.REFUSED:
            unexplained[each.place] -= count

    failures: list[FailedCall] = []
    for each, count in observations.items():
        if each.name == FAILED and (unexplained[each.place] > 0 or not each.place):
            call, _, error = each.detail.partition(": ")
            place = describe_caller(each.place) if is_of_pkcs11(call) else describe_place(each.place)
            failures.append({"call": call, "error": error, "place": place, "count": count})
    return sorted(failures, key=lambda each: (each["place"], each["call"], each["error"]))


def _largest_inputs(observations: Mapping[Observation, int]) -> list[LargestInput]:
    largest: dict[str, LargestInput] = {}
    for subject, length in sorted(_maximums(observations, INPUT), key=lambda each: each[::-1]):
        algorithm, _, limit = subject.partition(" ")
        if limit.isdecimal():
            largest[algorithm] = {"algorithm": algorithm, "bytes": length, "limit": int(limit)}
    return [largest[algorithm] for algorithm in sorted(largest)]


def _maximums(observations: Mapping[Observation, int], name: str) -> Iterator[tuple[str, int]]:
    """Yield the detail and the number of each maximum that a process or a test has reached."""
    for each in observations:
        detail, _, number = each.detail.rpartition(" ")
        if each.name == name and number.isdecimal():
            yield detail, int(number)
