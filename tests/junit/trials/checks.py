"""What must be true of each trial."""

import re
from collections.abc import Mapping, Sequence
from typing import NamedTuple

from bridge.manual import link
from junit.trials.running import Outcome, Result, Trial
from support.docs.pages import PAGES, prose_of

PAGE = "docs/java/libraries.md"
REMEDY_PAGES = [page for page in PAGES if page.startswith("docs/java/remedies/")]

_NO_MESSAGES = ("configure-jce ", "keys.load(")
_FOR_ANY_LIBRARY = "a-library-needs-the-keys-bytes"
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
    if trial.section:
        anchor = trial.section if trial.link is None else trial.link or _FOR_ANY_LIBRARY
        assert link(f"{sections()[anchor].page}#{anchor}") in shown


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
    """Assert that the trials print each message that their sections quote, which is any code with a blank."""
    anchors = {trial.section for trial in trials}
    quoted = {
        code
        for anchor, section in sections().items()
        if anchor in anchors
        for code in re.findall(r"`([^`]*)`", section.prose)
        if " " in code and not code.startswith(_NO_MESSAGES)
    }
    printed = "".join(outcome.trace for outcome in outcomes.values())

    assert quoted != set()
    assert {message for message in quoted if message not in printed} == set()


class Section(NamedTuple):
    page: str
    prose: str


def sections() -> dict[str, Section]:
    """Return what stands under each heading of the pages on libraries, by its anchor."""
    found = {}
    for page in (*REMEDY_PAGES, PAGE):
        _, *parts = re.split(r"(?m)^#+ (.*)", prose_of(page))
        for heading, prose in zip(parts[::2], parts[1::2], strict=True):
            found[re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-")] = Section(page, prose)
    return found
