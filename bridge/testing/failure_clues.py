"""The text that shows a failed test what the HSM saw."""

from __future__ import annotations

import re
from collections import Counter, defaultdict
from collections.abc import Collection, Iterator, Mapping
from typing import NamedTuple

from bridge.engine.findings.callers import Recent
from bridge.engine.findings.clues import CLUE, ClueKind
from bridge.engine.findings.observations import Observation
from bridge.engine.findings.places import Place, class_of_test
from bridge.engine.findings.rules.table import MAY_EXPLAIN_FAILURES
from bridge.manual import link
from bridge.production.clues import KINDS, clues_of, telling_by_place
from bridge.production.judge import judge
from bridge.production.place_words import describe_place
from bridge.production.report_words import use_sentence
from bridge.quoting import printable

_HEADING = "What the HSM saw. It may or may not be the cause of this failure."
_MAX_OF_TEST = 6
_MAX_EARLIER = 3
_MAX_PLACES = 3
_MAX_CLUES = 5  # at one place

# HotSpot says "cast to class X", and `Class.cast` "cast Y to X". A sign after the name shows a method of the key,
# a list of parameters, or an assertion.
_KEY_CLASS = re.compile(
    r"(?P<target>(?:cast to class|cast (?!com\.amazonaws\.)\S+ to) )?"
    r"com\.amazonaws\.cloudhsm\.jce\.provider\.(?P<name>CloudHsm\w*Key)\b(?!\.\S|[,)>])"
)

_ByPlace = Mapping[Place, Counter[Observation]]


class _Paragraph(NamedTuple):
    """All that is known about one place; findings have the rank -1, and clues that of their kind."""

    rank: int
    facts: tuple[str, ...]
    remedies: tuple[str, ...]


def failure_clues(failure: str, observations: Mapping[Observation, int], explained: Collection[str] = ()) -> str:
    """Describe the observations of one test; empty if none may explain a failure.

    Args:
        failure: the test's own error, as text.
        explained: the findings that the failure has already.
    """
    return _text(failure, telling_by_place(observations), {}, explained)


class ClueLog:
    """Remembers what tests that share their HSMs have done: code that ran once may make any later test fail."""

    def __init__(self) -> None:
        self._test = ""
        self._of_test = Counter[Observation]()
        self._earlier = Recent[Place, Counter[Observation]]()
        self._of_removed: _ByPlace = {}

    def add(self, test: str, observations: Mapping[Observation, int]) -> None:
        """Add what a check of a test or a class has taken."""
        self._begin(test)
        for telling in telling_by_place(observations).values():
            self._of_test.update(telling)

    def add_of_removed(self, observations: Mapping[Observation, int]) -> None:
        """Add what no check has taken from an HSM that is gone, as one is that a test has closed on its way out."""
        self._of_removed = telling_by_place(observations)

    def text(
        self,
        test: str,
        failure: str,
        waiting: Mapping[Observation, int],
        explained: Collection[str],
        *,
        is_assertion: bool = False,
    ) -> str:
        """Describe what a failed test and the start-up code have done; no check has taken the ``waiting`` ones yet.

        Start-up code often looks for a key before it creates it. A key that it has really missed is null, which ends
        in an exception. So a failed assertion does not get that clue.
        """
        self._begin(test)
        own = {place: each for place, each in self._of_removed.items() if _is_called_by(test, place)}
        own |= telling_by_place(self._of_test + Counter(waiting))
        earlier = {place: each for place, each in reversed(self._earlier.items()) if place not in own}
        if is_assertion:
            earlier = {place: _without_lookups(each) for place, each in earlier.items()}
        return _text(failure, own, earlier, explained)

    def _begin(self, test: str) -> None:
        """End the last test. What its own code has done is no concern of other tests; the same holds for classes."""
        if test == self._test:
            return

        for place, observations in telling_by_place(self._of_test).items():
            if place in self._earlier or not _is_called_by(self._test, place):
                self._earlier.keep(place, self._earlier.get(place, Counter()) + observations)

        file = _file_of(self._test)
        if file and file != _file_of(test):
            for place in [each for each in self._earlier if _has_file(each, file) or not (each.key_origin or each).own]:
                del self._earlier[place]
        self._test = test
        self._of_test = Counter()


def _without_lookups(observations: Counter[Observation]) -> Counter[Observation]:
    return Counter({each: n for each, n in observations.items() if (each.name, each.detail) != (CLUE, ClueKind.NO_KEY)})


def _file_of(test: str) -> str:
    """Return the name of a test's file, without its extension; empty if it is not known."""
    return class_of_test(test).rpartition(".")[2]


def _has_file(place: Place, file: str) -> bool:
    return bool(file) and any(frame.file_stem == file for frame in place.frames)


def _is_called_by(test: str, place: Place) -> bool:
    """Return whether the test is a method, and the place names its file and no static initializer."""
    is_start_up = any(frame.method == "<clinit>" for frame in place.frames)
    return _has_file(place, _file_of(test.rpartition(".")[0])) and not is_start_up


def _text(failure: str, own: _ByPlace, earlier: _ByPlace, explained: Collection[str]) -> str:
    lines = [
        *_about_key_class(failure),
        *_section("In this test:", own, _MAX_OF_TEST, explained),
        *_section("Before this test:", earlier, _MAX_EARLIER, explained),
    ]
    return "\n".join(map(printable, [_HEADING, *lines])) if lines else ""


def _about_key_class(failure: str) -> Iterator[str]:
    """Explain a failure that names the class of a key, as a cast does. The HSM itself sees nothing of that."""
    named = _KEY_CLASS.search(failure)
    if named is None:
        return

    yield from ("", "In the failure:")
    if named["target"]:
        yield f"- A key that is not in the HSM was cast to `{named['name']}`."
        yield "  Remedy: Get the key from CloudHSM's keystore. A certificate's public key is in software."
    elif named["name"].endswith("PublicKey"):
        yield f"- `{named['name']}` is a key in the HSM. It is of no library's own class."
        yield "  Remedy: Pass its `getEncoded()` to the `KeyFactory` of the library's provider, and use that copy."
    else:
        yield f"- `{named['name']}` is a key in the HSM. It is of no library's own class, and has no secret numbers."
        yield (
            "  Remedy: If the code expects another kind of key, check the label. If a library casts the key to its own "
            f"class, give it your own signer or cipher (see {link('docs/java/libraries.md#a-library-casts-the-key')})."
        )


def _section(title: str, by_place: _ByPlace, most: int, explained: Collection[str]) -> Iterator[str]:
    places = defaultdict[_Paragraph, list[str]](list)
    for place, observations in by_place.items():
        if paragraph := _paragraph(observations, explained):
            places[paragraph] += filter(None, [describe_place(place)])

    if places:
        yield from ("", title)
    for paragraph in sorted(places, key=lambda each: each.rank)[:most]:
        first, *others = paragraph.facts
        yield f"- {first}"
        yield from (f"  {fact}" for fact in others)
        # Not "at": IDEs and Surefire take such a line of a message for a frame of the stack trace.
        yield from (f"  Place: {place}" for place in places[paragraph][:_MAX_PLACES])
        if len(places[paragraph]) > _MAX_PLACES:
            yield f"  There are {len(places[paragraph]) - _MAX_PLACES} more places."
        yield from (f"  Remedy: {remedy}." for remedy in paragraph.remedies)
    if len(places) > most:
        yield f"- The verbose report has {len(places) - most} more."


def _paragraph(observations: Counter[Observation], explained: Collection[str]) -> _Paragraph | None:
    findings = [
        each
        for each in judge(observations).findings
        if (each["refusals"] or each["row"] in MAY_EXPLAIN_FAILURES) and each["row"] not in explained
    ]
    clues = clues_of(observations)
    if not findings and not clues:
        return None

    facts = [f"{use_sentence(each)} With AWS: {each['at-aws']} ({each['row']})." for each in findings]
    facts += [clue["text"] for clue in clues[:_MAX_CLUES]]
    remedies = [each["remedy"] for each in findings] + [clue["remedy"] for clue in clues]
    rank = -1 if findings else KINDS.index(clues[0]["kind"])
    return _Paragraph(rank, tuple(facts), tuple(dict.fromkeys(filter(None, remedies))))
