"""What the HSM saw that may explain a failure. It says what happened, and never that this is the cause."""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Mapping
from typing import NamedTuple, TypedDict

from bridge.engine.findings.clues import CLUE, ClueKind
from bridge.engine.findings.observations import Observation, Outcome
from bridge.engine.findings.places import Place
from bridge.engine.findings.rules.table import MAY_EXPLAIN_FAILURES
from bridge.production.place_words import describe_place


class Clue(TypedDict):
    """Equal facts at one place. ``remedy`` is empty if the text has its own; only a message has a ``finding``."""

    kind: str
    text: str
    place: str
    count: int
    remedy: str
    finding: str


class _Words(NamedTuple):
    text: str
    remedy: str = ""


_WORDS: Mapping[str, _Words] = {
    ClueKind.PIN_WITHOUT_USER: _Words(
        "C_Login got a PIN without a user, and answered CKR_PIN_INCORRECT.",
        "As with AWS, the PIN is `USER:PASSWORD`, of a crypto user",
    ),
    ClueKind.MESSAGE: _Words(""),
    ClueKind.NO_BYTES: _Words(
        "A key in the HSM was asked for its bytes or secret numbers, and gave none.",
        "Use the key object as it is: do not convert or copy it",
    ),
    ClueKind.NO_CERTIFICATE: _Words(
        "A keystore had no certificate for a private key, so TLS and others cannot use that key.",
        "If the key needs one, load the keystore's file that has it",
    ),
    ClueKind.NO_KEY: _Words(
        "A key was looked up, and not found.",
        "Check its label, and that the user owns or shares it. Tests declare their keys in `hsmbridge.properties`, "
        "as in `key.LABEL = rsa 2048`",
    ),
}
"""The most telling kind comes first."""

KINDS = list(_WORDS)

_OF_REFUSALS = (Outcome.REFUSED, Outcome.LOCATED, Outcome.FELL_BACK)


def clues_of(observations: Mapping[Observation, int]) -> list[Clue]:
    """Return the clues that are no findings, the most telling first."""
    counts = Counter[tuple[str, str]]()
    for each, count in observations.items():
        if each.name == CLUE:
            counts[each.detail, describe_place(each.place)] += count

    clues: list[Clue] = []
    for (detail, place), count in sorted(counts.items()):
        about, _, message = detail.partition(" ")
        kind, _, finding = about.partition(":")
        if words := _WORDS.get(kind):
            text = message or words.text
            clues.append(Clue(kind=kind, text=text, place=place, count=count, remedy=words.remedy, finding=finding))
    return sorted(clues, key=lambda clue: KINDS.index(clue["kind"]))


def telling_by_place(observations: Mapping[Observation, int]) -> dict[Place, Counter[Observation]]:
    """Return the observations that may explain a failure: clues, refusals and some notes."""
    by_place = defaultdict[Place, Counter[Observation]](Counter)
    for each, count in observations.items():
        if each.name == CLUE or each.name in MAY_EXPLAIN_FAILURES or each.outcome in _OF_REFUSALS:
            by_place[each.place][each] += count
    return dict(by_place)
