"""Give each error of a report one section. A clue stands with the failed call or the finding that it is about."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Sequence
from typing import NamedTuple

from bridge.engine.findings.clues import ClueKind
from bridge.engine.findings.rules.table import ABOUT_FAILED_CALLS
from bridge.production.blind_spots import FailedCall, is_of_pkcs11
from bridge.production.clues import Clue
from bridge.production.judge import SECTIONS, SETTLED_SECTIONS, Finding
from bridge.production.report import Report

_MAX_MESSAGES = 3  # of one failed call or finding

_PIN_ERROR = "CKR_PIN_INCORRECT"


class Failure(NamedTuple):
    """A failed call that is no finding, and what the HSM has said about it."""

    call: FailedCall
    messages: Sequence[str]


class Errors:
    """The errors of a report.

    Attributes:
        failures: the failed calls that no finding stands for.
        clues: those that are about neither a failed call nor a finding.
    """

    def __init__(self, report: Report) -> None:
        findings = [each for section in (*SECTIONS, *SETTLED_SECTIONS) for each in report[section]]
        erring = [each for each in findings if each["refusals"] or each["row"] in ABOUT_FAILED_CALLS]
        self._at_place = {place: _key_of(each) for each in reversed(erring) for place in each["places"]}
        self._by_name = {each["row"]: _key_of(each) for each in reversed(erring)}
        self._messages = defaultdict[object, dict[str, None]](dict)

        self._of_notes = {place for each in erring if each["row"] in ABOUT_FAILED_CALLS for place in each["places"]}
        calls: list[FailedCall] = [
            each for each in report["blind-spots"]["failures"] if each["place"] not in self._of_notes
        ]
        self._calls = set(map(_key_of_call, calls))
        self._at_place |= {each["place"]: _key_of_call(each) for each in reversed(calls) if each["place"]}

        self.clues: list[Clue] = [clue for clue in report["clues"] if not self._assign(clue)]
        self.failures = [Failure(each, self._first_messages(_key_of_call(each))) for each in calls]

    def messages_of(self, finding: Finding) -> list[str]:
        """Return the first few things that the HSM has said about a finding's calls."""
        return self._first_messages(_key_of(finding))

    def _first_messages(self, key: object) -> list[str]:
        return [message for message, _ in zip(self._messages.get(key, ()), range(_MAX_MESSAGES), strict=False)]

    def _assign(self, clue: Clue) -> bool:
        """Add a clue to what it is about, and return whether there is such a thing."""
        for key, text in self._candidates(clue):
            if key is not None:
                self._messages[key][text] = None
                return True
        return False

    def _candidates(self, clue: Clue) -> list[tuple[object, str]]:
        """Return what a clue may be about, the best first, each with what is left to say there."""
        at_place = (self._at_place.get(clue["place"]), describe_clue(clue))
        if clue["kind"] == ClueKind.PIN_WITHOUT_USER:
            return [(self._call("", "", _PIN_ERROR), describe_clue(clue))]
        if clue["kind"] != ClueKind.MESSAGE:
            return [] if clue["place"] in self._of_notes else [at_place]  # a note has few lines

        # A message of Java begins with its call and exception, and one of PKCS#11 with any finding and its code.
        first, _, rest = clue["text"].partition(": ")
        second, _, message = rest.partition(": ")
        return [
            (self._call(clue["place"], first, second), message),
            (self._call("", "", first), rest),
            (self._by_name.get(first), rest),
            at_place,
        ]

    def _call(self, *key: str) -> object:
        return key if key in self._calls else None


def describe_clue(clue: Clue) -> str:
    """Say what has happened, and what may help."""
    return f"{clue['text']} {clue['remedy']}." if clue["remedy"] else clue["text"]


def _key_of(finding: Finding) -> tuple[str, ...]:
    return (finding["row"], finding["section"], finding["verdict"], finding.get("reason", ""))


def _key_of_call(call: FailedCall) -> tuple[str, ...]:
    """The module of PKCS#11 reports a call, and the engine its message, so only the return code joins them."""
    return ("", "", call["error"]) if is_of_pkcs11(call["call"]) else (call["place"], call["call"], call["error"])
