"""Give each error of a report one section. A clue stands with the failed call or the finding that it is about."""

from __future__ import annotations

import itertools
from collections import Counter, defaultdict
from collections.abc import Sequence
from typing import NamedTuple

from bridge.engine.findings.clues import ClueKind
from bridge.production.blind_spots import FailedCall, is_of_pkcs11
from bridge.production.clues import Clue
from bridge.production.judge import SECTIONS, SETTLED_SECTIONS, Finding
from bridge.production.report import Report

_MAX_MESSAGES = 3  # of one failed call or finding

_Key = tuple[str, ...]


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
        # A finding may be in several sections. Its place tells which, and else the gravest gets the message.
        self._findings: dict[tuple[str, str], _Key] = {}
        for finding in (each for section in (*SECTIONS, *SETTLED_SECTIONS) for each in report[section]):
            for place in ("", *finding["places"]):
                self._findings.setdefault((finding["row"], place), _key_of(finding))

        explained = Counter[_Key]()
        for clue in filter(self._finding_of, report["clues"]):
            explained[clue["place"], *clue["text"].split(": ", 2)[:2]] += clue["count"]
        calls = [each for each in report["blind-spots"]["failures"] if each["count"] > explained[_key_of_call(each)]]
        self._calls = set(map(_key_of_call, calls))
        self._call_at = {each["place"]: _key_of_call(each) for each in reversed(calls) if each["place"]}

        self._messages = defaultdict[_Key, dict[str, None]](dict)
        self.clues: list[Clue] = []
        for clue in report["clues"]:
            if about := self._subject_of(clue):
                key, text = about
                self._messages[key][text] = None
            else:
                self.clues.append(clue)
        self.failures = [Failure(each, self._first_messages(_key_of_call(each))) for each in calls]

    def messages_of(self, finding: Finding) -> list[str]:
        """Return the first few things that the HSM has said about a finding's calls."""
        return self._first_messages(_key_of(finding))

    def _first_messages(self, key: _Key) -> list[str]:
        return list(itertools.islice(self._messages.get(key, ()), _MAX_MESSAGES))

    def _finding_of(self, clue: Clue) -> _Key | None:
        return self._findings.get((clue["finding"], clue["place"])) or self._findings.get((clue["finding"], ""))

    def _subject_of(self, clue: Clue) -> tuple[_Key, str] | None:
        """Return the finding or the call that a clue is about, and what is left to say there."""
        if finding := self._finding_of(clue):
            return finding, clue["text"]

        candidates: list[tuple[_Key, str]]
        if clue["kind"] == ClueKind.MESSAGE:
            # A message of Java begins with its call and its exception, and one of PKCS#11 with its return code.
            first, _, rest = clue["text"].partition(": ")
            second, _, message = rest.partition(": ")
            candidates = [((clue["place"], first, second), message), ((first,), rest)]
        elif clue["kind"] == ClueKind.PIN_WITHOUT_USER:
            candidates = [(("CKR_PIN_INCORRECT",), describe_clue(clue))]
        else:
            candidates = [(self._call_at.get(clue["place"], ()), describe_clue(clue))]
        return next((each for each in candidates if each[0] in self._calls), None)


def describe_clue(clue: Clue) -> str:
    """Say what has happened, and what may help."""
    return f"{clue['text']} {clue['remedy']}." if clue["remedy"] else clue["text"]


def _key_of(finding: Finding) -> _Key:
    return (finding["row"], finding["section"], finding["verdict"], finding.get("reason", ""))


def _key_of_call(call: FailedCall) -> _Key:
    """The module of PKCS#11 reports a call, and the engine its message, so only the return code joins them."""
    return (call["error"],) if is_of_pkcs11(call["call"]) else (call["place"], call["call"], call["error"])
