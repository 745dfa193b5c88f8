"""What the report says, in every format: as text, in Markdown and in the console."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from typing import NamedTuple

from bridge.engine.findings.habits import LOOP
from bridge.engine.findings.observations import SET_UP
from bridge.engine.findings.rules.rule import Evidence
from bridge.engine.findings.rules.table import (
    ABOUT_THE_MACHINE,
    ABOUT_THE_SET_UP,
    MAY_EXPLAIN_FAILURES,
)
from bridge.engine.limits import MAX_HSMS
from bridge.production.blind_spots import BlindSpots, FailedCall
from bridge.production.clues import Clue
from bridge.production.judge import SECTIONS, WITH_KEYS, Finding
from bridge.production.report import Report

VERDICTS = {
    "fails": "This would fail in production.",
    "may-fail": "This may fail in production.",
    "passes": "Nothing was used that AWS is known to refuse.",
    "empty": "No key was used, so there is nothing to judge.",
    "unfinished": "The run is unfinished: one of its processes was killed, or is still working.",
}

_EMPTY_WITH_FACTS = "The program has done no work with a key. If it has failed, what the HSM saw may tell why."

FAILURES = "Operations that failed"
CLUES = "What else the HSM saw"
BLIND_SPOTS = "This run has not shown"

MAX_FAILURES = 20
MAX_SHOWN = 3


class Spelling(NamedTuple):
    """How the reader of a report gives its options; by default to ``hsmbridge report``.

    Attributes:
        expect: what to do about an expected refusal, with ``{}`` for its name.
        reword: adapts the remedy of a finding.
    """

    verbose: str = "--verbose"
    rate: str = "--rate or HSMBRIDGE_RATE"
    expect: str = 'add `--expect "{}=REASON"` to the check'
    reword: Callable[[str], str] = str


OF_COMMAND = Spelling()


def headline(report: Report) -> str:
    """Say what the verdict means."""
    if report["verdict"] == "empty" and (report["clues"] or _has_signs_of_failure(report)):
        return _EMPTY_WITH_FACTS
    return VERDICTS[report["verdict"]]


def telling_notes(report: Report) -> list[Finding]:
    """Return the notes that may explain a failure."""
    return [each for each in report["notes"] if each["row"] in MAY_EXPLAIN_FAILURES]


def _has_signs_of_failure(report: Report) -> bool:
    return bool(report["blind-spots"]["failures"] or telling_notes(report))


def doubt(report: Report) -> str:
    """Return the sentence that qualifies a pass whose notes infer that AWS fails; empty if there are none."""
    notes = shown_findings(report, verbose=False)["notes"]
    names = [each["row"] for each in notes if is_inferred_note(each) and each["row"] not in MAY_EXPLAIN_FAILURES]
    if not names or report["verdict"] not in ("passes", "empty"):
        return ""
    return f"But we infer that AWS may fail. Read the note: {', '.join(names)}."


def is_inferred_note(finding: Finding) -> bool:
    """Return whether a finding is a note about something that nobody has seen AWS do."""
    return finding["section"] == "notes" and finding["evidence"] == Evidence.INFERRED


def shown_clues(report: Report, *, verbose: bool) -> list[Clue]:
    """Return the clues that a reader needs, without the messages that stand with the failed calls."""
    if report["verdict"] == "passes" and not verbose and not _has_signs_of_failure(report):
        return []
    failures = report["blind-spots"]["failures"]
    return [clue for clue in report["clues"] if not any(_is_message_of(each, clue) for each in failures)]


def _is_message_of(failure: FailedCall, clue: Clue) -> bool:
    return clue["place"] == failure["place"] and clue["text"].startswith(f"{failure['call']}: {failure['error']}: ")


def messages_of(failure: FailedCall, report: Report) -> list[str]:
    """Return the first few messages of a failed call."""
    texts = [clue["text"] for clue in report["clues"] if _is_message_of(failure, clue)]
    return [text.split(": ", 2)[2] for text in texts[:MAX_SHOWN]]


def describe_clue(clue: Clue) -> str:
    """Say what has happened, and what may help."""
    return f"{clue['text']} {clue['remedy']}." if clue["remedy"] else clue["text"]


def shown_findings(report: Report, *, verbose: bool) -> dict[str, list[Finding]]:
    """Return the findings of each section; those about the machine and the set-up only if ``verbose``."""
    if verbose:
        return {section: report[section] for section in SECTIONS}

    hidden = ABOUT_THE_MACHINE | ABOUT_THE_SET_UP
    return {
        section: [each for each in report[section] if each["row"] not in hidden or each["refusals"]]
        for section in SECTIONS
    }


def use_sentence(finding: Finding) -> str:
    """Say what the program has done."""
    if finding["details"]:
        return f"The program {finding['use']}: {first_few(finding['details'])}."
    return f"The program {finding['use']}."


def describe_failure(failure: FailedCall) -> str:
    """Say which call has failed, how, and where."""
    text = f"{failure['call']}: {failure['error']}"
    if failure["count"] > 1:
        text += f", {_times(failure['count'])}"
    if failure["place"]:
        text += f", at {failure['place']}"
    return text


def not_shown(report: Report) -> Iterator[str]:
    """Yield what a pass says nothing about, as phrases that continue :data:`BLIND_SPOTS`."""
    if report["verdict"] != "passes":
        return

    spots: BlindSpots = report["blind-spots"]
    if inputs := spots["largest-inputs"]:
        sizes = [f"{each['algorithm']} got {each['bytes']:,} of at most {each['limit']:,} bytes" for each in inputs]
        yield f"larger inputs: {', '.join(sizes)}."
    if repeats := spots["too-few-repeats"]:
        yield f"habits: too few repeats ({repeats}). Call your code {LOOP} times in one test or program."
    if spots["no-drill"]:
        yield "restarts, or lost and busy HSMs: no drill has run."


def _times(count: int) -> str:
    return "once" if count == 1 else f"{count:,} times"


def coverage(report: Report) -> str:
    """Say what a verdict covers."""
    if allowed := report["allowed-by-probe"]:
        return f"{_tested(report)} The probe has seen that your cluster allows {', '.join(allowed)}."
    return _tested(report)


def _tested(report: Report) -> str:
    kinds = " and ".join(f"{each['hsm-type']} in {each['mode']} mode" for each in report["tested"])
    operations = {each["operation"] for each in report["operations"]}
    if SET_UP in operations and operations.isdisjoint({*WITH_KEYS, "KMS"}):
        return f"The run has only set up {kinds or 'a cluster'}, and used no key."
    if not kinds:
        return "The run has recorded no type or mode of HSM."
    if keys := report["twin-keys"]:
        return f"Tested on {kinds}, with {keys['used']:,} of the twin's {keys['total']:,} keys."
    return f"Tested on {kinds}."


def how_to_expect(finding: Finding, spelling: Spelling = OF_COMMAND) -> str:
    """Return the sentence that says how to declare a refusal."""
    return f"If you expect this error, {spelling.expect.format(finding['row'])}."


def why_settled(finding: Finding) -> str:
    """Return the team's reason for a finding, or what the program has done about it."""
    return finding.get("reason", f"refused {_times(finding['refusals'])}, and then done in another way")


def needed_cluster(report: Report) -> str:
    """Describe the cluster that the run needs."""
    hsm_type = report["hsm-type"]
    if hsm_type == "any":
        hsm_type = "any type of HSM"

    if report["mode"] == "any":
        text = f"{hsm_type} in either mode"
    else:
        text = f"{hsm_type} in {report['mode']} mode"

    advised = report["advised-hsms"]
    if advised is None or advised > MAX_HSMS:
        return text
    return f"{text}, and {advised} HSMs to keep running while AWS replaces one"


def rate_sentence(report: Report) -> str:
    """Say how many HSMs the report's rate takes."""
    hsms = report["hsms"]
    if hsms is None:
        return "AWS publishes the speed of none of these operations: measure it with a cluster."

    needed = f"{report['rate']:,} requests a second take {number_of_hsms(hsms)}"
    if report["production-hsms"]:
        return f"{needed}, and production has {report['production-hsms']}."
    return f"{needed}."


def number_of_hsms(hsms: int) -> str:
    """Say how many HSMs these are."""
    if hsms > MAX_HSMS:
        return f"more than {MAX_HSMS} HSMs"
    if hsms == 1:
        return "1 HSM"
    return f"{hsms} HSMs"


def first_few(words: Sequence[str], most: int = MAX_SHOWN) -> str:
    """List the first words, and show that there are more."""
    listed = ", ".join(words[:most])
    if len(words) > most:
        return f"{listed}, …"
    return listed
