"""What must be true of each trial."""

import re
from collections.abc import Mapping, Sequence
from pathlib import Path

from bridge.engine.findings.rules.libraries.remedy import PAGE, path_of
from bridge.manual import link
from junit.trials.running import REMEDIES, Outcome, Result, Trial
from support.docs.pages import prose_of

_NO_MESSAGES = ("configure-jce ", "keys.load(")
_FOR_ANY_LIBRARY = "#a-library-needs-the-keys-bytes"
_ONLY_THE_FINDING = "java.lang.AssertionError: This may fail in production."


def check_trial(trial: Trial, outcomes: Mapping[str, Outcome]) -> None:
    """Assert that the usual way ends as the trial says, that it shows the remedy, and that this works."""
    usual = outcomes[trial.usual]
    if trial.result is Result.WORKS:
        _assert_works(usual)
        return

    assert usual.trace
    if trial.result in (Result.MAY_FAIL, Result.DELETES):
        assert usual.trace.startswith(_ONLY_THE_FINDING), usual.trace
    assert trial.finding or trial.message
    assert trial.message in usual.trace
    if trial.finding:
        _assert_shows_finding(trial, usual)
    if trial.remedied:
        _assert_works(outcomes[trial.remedied])


def _assert_shows_finding(trial: Trial, usual: Outcome) -> None:
    """A failure has the finding, the team's line and the remedy."""
    shown = usual.trace

    assert trial.finding in usual.findings()
    assert trial.finding in shown
    assert re.search(r"Place: .*Test\.java:\d+\)", shown), shown
    if trial.see:
        named = trial.see if trial.link is None else trial.link or _FOR_ANY_LIBRARY
        assert link(path_of(named)) in shown


def _assert_works(outcome: Outcome) -> None:
    assert not outcome.trace, outcome.trace
    assert "provider-by-key-ec" not in outcome.findings()


def check_comparison(name: str, outcomes: Mapping[str, Outcome]) -> None:
    """Assert that all tests of a class pass."""
    of_class = [outcome for test, outcome in outcomes.items() if test.partition(".")[0] == name]

    assert of_class != []
    for outcome in of_class:
        _assert_works(outcome)


def check_messages(trials: Sequence[Trial], outcomes: Mapping[str, Outcome]) -> None:
    """Assert that the trials print each message that their remedies quote as a symptom."""
    quoted = {message for trial in trials if trial.see for message in _messages_in(trial.see)}
    printed = "".join(outcome.trace for outcome in outcomes.values())

    assert quoted != set()
    assert {message for message in quoted if message not in printed} == set()


def _messages_in(see: str) -> list[str]:
    """Return each piece of code that has a blank."""
    text = sections()[see] if see.startswith("#") else header_of(REMEDIES / see)["Symptom"]
    pieces = (marked or in_javadoc for marked, in_javadoc in re.findall(r"`([^`]*)`|\{@code ([^}]*)\}", text))
    return [code for code in pieces if " " in code and not code.startswith(_NO_MESSAGES)]


def header_of(file: Path) -> dict[str, str]:
    """Return the labelled parts of a remedy's first comment, each in one line."""
    text = file.read_text(encoding="utf-8")
    comment = text.partition("/**")[2].partition("*/")[0] if file.suffix == ".java" else text
    prose = " ".join(re.sub(r"(?m)^ ?[*#]|</?[bp]>", "", comment).split())
    _, *parts = re.split(r"\b(Symptom|Reason|Limits): ", prose)
    return dict(zip(parts[::2], parts[1::2], strict=True))


def sections() -> dict[str, str]:
    """Return what stands under each heading of the manual's page, by its anchor."""
    _, *parts = re.split(r"(?m)^#+ (.*)", prose_of(PAGE))
    anchors = ("#" + re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-") for heading in parts[::2])
    return dict(zip(anchors, parts[1::2], strict=True))
