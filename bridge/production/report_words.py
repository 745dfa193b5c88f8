"""What the report says, in every format: as text, in Markdown and in the console."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from typing import NamedTuple

from bridge.engine.findings.habits import LOOP
from bridge.engine.findings.observations import SET_UP
from bridge.engine.findings.rules.rule import Evidence
from bridge.engine.findings.rules.table import (
    ABOUT_PRIVATE_KEYS,
    ABOUT_THE_MACHINE,
    ABOUT_THE_SET_UP,
    FINDINGS,
    MAY_EXPLAIN_FAILURES,
)
from bridge.engine.keys.attributes import KeyType
from bridge.engine.limits import MAX_HSMS
from bridge.production.blind_spots import BlindSpots, FailedCall, is_of_pkcs11
from bridge.production.clues import Clue
from bridge.production.declarations import ACCEPTED, EXPECTED, REJECTED
from bridge.production.judge import HANDLED, SECTIONS, SETTLED_SECTIONS, WITH_KEYS, Finding
from bridge.production.report import Report
from bridge.production.report_errors import Errors

VERDICTS = {
    "fails": "This would fail in production.",
    "may-fail": "This may fail in production.",
    "passes": "Nothing was used that AWS is known to refuse.",
    "empty": "No key was used, so there is nothing to judge.",
    "unfinished": "The run is unfinished: one of its processes was killed, or is still working.",
}

_EMPTY_WITH_FACTS = "The program has done no work with a key. If it has failed, what the HSM saw may tell why."

_REJECTED = "This does something that your team rejects."

_LOST_DATA = "lost-data"
_HEADINGS = {
    "refused": "AWS refuses",
    _LOST_DATA: "Data that nobody can decrypt",
    REJECTED: "Your team rejects",
    "may-be-refused": "AWS may refuse",
    "limits": "Limits and waiting times that the program does not keep to",
    "habits": "Habits that can harm production",
    "not-recorded": "Why this report may be incomplete",
    "needs": "Production needs",
    "notes": "Notes",
    HANDLED: "Refusals that the program has handled",
    EXPECTED: "Expected",
    ACCEPTED: "Accepted",
}
"""The gravest comes first."""

FAILURES = "Operations that failed"
CLUES = "What else the HSM saw"
BLIND_SPOTS = "This run has not shown"
DEPRECATED = "Deprecated at AWS"
UNUSED_LINES = "Lines of hsmbridge.properties that accepted nothing in these tests"

LOST_PLACES = (
    "hsmbridge had no room for more places, so some are missing, and no scope covers those. "
    "Split a large test, or clear the report of a home."
)

_EVIDENCE = {
    Evidence.PROBED: "The probe has seen this on your cluster",
    Evidence.SEEN: "This was seen with AWS",
    Evidence.DOCUMENTED: "AWS documents this",
    Evidence.INFERRED: "We infer this, and have not seen AWS do it",
    Evidence.UNKNOWN: "We do not know what AWS does",
}

_USES = frozenset({"sign", "verify", "encrypt", "decrypt", "wrap", "unwrap", "derive"})
_SECRET_KEYS = {each.title for each in (KeyType.AES, KeyType.DES3, KeyType.GENERIC_SECRET)}

MAX_FAILURES = 20
MAX_SHOWN = 3


class Spelling(NamedTuple):
    """How the reader of a report gives its options; by default to ``hsmbridge report``.

    Attributes:
        expect: what to do about an expected refusal, with ``{}`` for the options, each of which is ``expect_option``.
        reword: adapts the remedy of a finding.
    """

    verbose: str = "--verbose"
    rate: str = "--rate or HSMBRIDGE_RATE"
    expect: str = "add `{}` to the check"
    expect_option: str = '--expect "{}=REASON"'
    reword: Callable[[str], str] = str


OF_COMMAND = Spelling()


class Group(NamedTuple):
    """Findings, and a heading that is true of each."""

    heading: str
    findings: Sequence[Finding]


class BlindSpot(NamedTuple):
    """What a pass says nothing about, as a phrase that continues :data:`BLIND_SPOTS`, and how to test it."""

    phrase: str
    advice: str


def headline(report: Report) -> str:
    """Say what the verdict means."""
    has_facts = report["clues"] or report["blind-spots"]["failures"] or any(map(_may_explain, report["notes"]))
    if report["verdict"] == "empty" and has_facts:
        return _EMPTY_WITH_FACTS

    failing = {section for section in SECTIONS for each in report[section] if each["verdict"] == "fails"}
    if report["verdict"] == "fails" and failing == {REJECTED}:
        return _REJECTED
    return VERDICTS[report["verdict"]]


def verdict_sentence(finding: Finding) -> str:
    """Say what the verdict of a finding means. One that the team rejects may work in production."""
    return _REJECTED if finding["section"] == REJECTED else VERDICTS[finding["verdict"]]


def remarks(report: Report) -> list[str]:
    """Return the sentences that qualify the verdict."""
    return list(filter(None, [_doubt(report), LOST_PLACES if report["lost-places"] else ""]))


def _may_explain(finding: Finding) -> bool:
    return finding["row"] in MAY_EXPLAIN_FAILURES


def _doubt(report: Report) -> str:
    """Return the sentence that qualifies a pass whose notes infer that AWS fails; empty if there are none."""
    notes = [each for each in report["notes"] if _applies(each, report) and not _may_explain(each)]
    names = [each["row"] for each in notes if each["evidence"] == Evidence.INFERRED]
    if not names or report["verdict"] not in ("passes", "empty"):
        return ""
    return f"But we infer that AWS may fail. Read the note: {', '.join(names)}."


def _applies(finding: Finding, report: Report) -> bool:
    """Return whether a finding decides the verdict, or concerns the program and not only its machine or set-up."""
    if finding["verdict"] != "passes":
        return True
    if finding["row"] in ABOUT_PRIVATE_KEYS:
        return not _has_only_secret_keys(report)
    return finding["row"] not in ABOUT_THE_MACHINE | ABOUT_THE_SET_UP


def _has_only_secret_keys(report: Report) -> bool:
    """Return whether a run has used only secret keys, or without any use, has made only those."""
    used = {each["key"] for each in report["operations"] if each["operation"] in _USES}
    kinds = used or {each["key"] for each in report["operations"] if each["operation"] in ("generate", "import")}
    return bool(kinds) and kinds <= _SECRET_KEYS


def other_notes(report: Report) -> list[str]:
    """Return words for the notes that only the verbose report has, but for those about the machine."""
    hidden = [each["row"] for each in report["notes"] if not _applies(each, report)]
    # The program may have missed a private key after its work with secret ones.
    about_keys = [] if ABOUT_PRIVATE_KEYS.isdisjoint(hidden) else ["one on keys that SunPKCS11 hides"]
    return [*about_keys, *(name for name in hidden if name in ABOUT_THE_SET_UP)]


def groups(report: Report, *, verbose: bool) -> list[Group]:
    """Return the findings under their headings.

    Unless ``verbose``, needs stand with the notes, and what does not concern the program is left out.
    """
    findings = [each for section in SECTIONS for each in report[section] if verbose or _applies(each, report)]
    findings += [each for section in SETTLED_SECTIONS for each in report[section]]

    by_heading: dict[str, list[Finding]] = {heading: [] for heading in _HEADINGS.values()}
    for finding in findings:
        is_note = finding["section"] == "needs" and not verbose
        by_heading[_HEADINGS["notes"] if is_note else heading_of(finding)].append(finding)
    return [Group(heading, members) for heading, members in by_heading.items() if members]


def heading_of(finding: Finding) -> str:
    """Return the heading that is true of a finding."""
    is_loss = finding["section"] == "habits" and finding["verdict"] == "fails"
    return _HEADINGS[_LOST_DATA if is_loss else finding["section"]]


def needs_explaining(finding: Finding, report: Report) -> bool:
    """Return whether a short report explains a finding: it decides the verdict, or may tell why no key worked."""
    if finding["section"] in SETTLED_SECTIONS:
        return False
    return finding["verdict"] != "passes" or (report["verdict"] == "empty" and _may_explain(finding))


def brief(finding: Finding) -> str:
    """Say in one sentence, without its full stop, what a finding means, or why it does not count."""
    if finding["section"] in SETTLED_SECTIONS:
        return finding.get("reason", f"refused {_times(finding['refusals'])}, and then done in another way")

    sentence = FINDINGS[finding["row"]].brief
    if finding["verdict"] != "passes":
        sentence = f"The program {finding['use']}"
    if finding["details"]:
        sentence += f" ({first_few(finding['details'])})"
    return sentence


def use_sentence(finding: Finding) -> str:
    """Say what the program has done."""
    if finding["details"]:
        return f"The program {finding['use']}: {first_few(finding['details'])}."
    return f"The program {finding['use']}."


def aws_sentence(finding: Finding) -> str:
    """Say what AWS does then."""
    if finding["evidence"] == Evidence.INFERRED:
        return f"With AWS, as we infer: {finding['at-aws']}."
    return f"With AWS: {finding['at-aws']}."


def how_we_know(finding: Finding) -> str:
    """Say in a sentence, without its full stop, what the evidence is; the finding's ``source`` can follow."""
    return _EVIDENCE[Evidence(finding["evidence"])]


def how_to_expect(finding: Finding, spelling: Spelling = OF_COMMAND) -> str:
    """Return the sentence that says how to declare a refusal."""
    options = " ".join(map(spelling.expect_option.format, narrowest_subjects(finding)))
    return f"If you expect this error, {spelling.expect.format(options)}."


def narrowest_subjects(finding: Finding) -> list[str]:
    """Return what a team must accept or expect to cover all places of a finding, and little else."""
    return [f"{finding['row']}@{scope}" for scope in finding["scopes"]] or [finding["row"]]


def rejection(finding: Finding) -> list[str]:
    """Return a sentence with the team's reason, if it rejects a finding."""
    return [f"Your team rejects this: {finding['reason']}"] if finding["section"] == REJECTED else []


def deprecated(report: Report, *, verbose: bool) -> list[Finding]:
    """Return what AWS has deprecated; unless ``verbose``, without the needs, whose own line says so."""
    needs = {each["row"] for each in report["needs"]}
    return [each for each in report["deprecated"] if verbose or each["row"] not in needs]


def shown_clues(report: Report, errors: Errors, *, verbose: bool) -> list[Clue]:
    """Return the clues that a reader needs, without those that stand with failed calls and findings."""
    return errors.clues if verbose or report["verdict"] != "passes" else []


def describe_failure(failure: FailedCall) -> str:
    """Say which call has failed, how, and where."""
    text = f"{failure['call']}: {failure['error']}"
    if failure["count"] > 1:
        text += f", {_times(failure['count'])}"
    if failure["place"]:
        text += f", {'called by' if is_of_pkcs11(failure['call']) else 'at'} {failure['place']}"
    return text


def not_shown_sentence(report: Report) -> str:
    """Say in one sentence what a pass says nothing about; empty if there is nothing."""
    phrases = [each.phrase for each in not_shown(report)]
    return f"{BLIND_SPOTS}: {', '.join(phrases)}." if phrases else ""


def not_shown(report: Report) -> Iterator[BlindSpot]:
    """Yield what a pass says nothing about."""
    if report["verdict"] != "passes":
        return

    spots: BlindSpots = report["blind-spots"]
    if inputs := [each for each in spots["largest-inputs"] if each["bytes"] < each["limit"]]:
        sizes = [f"{each['algorithm']} got {each['bytes']:,} of at most {each['limit']:,} bytes" for each in inputs]
        yield BlindSpot(f"larger inputs ({', '.join(sizes)})", "Test with production's largest data")
    if repeats := spots["too-few-repeats"]:
        yield BlindSpot(
            "many repeats",
            f"The most was {repeats}. Call your code {LOOP} times in one test or program, to find habits that harm "
            "production",
        )
    if faults := spots["faults-without-drill"]:
        yield BlindSpot(", ".join(faults), "Run a drill in a test of JUnit or pytest")


def _times(count: int) -> str:
    return "once" if count == 1 else f"{count:,} times"


def coverage(report: Report) -> str:
    """Say what a verdict covers; empty if no HSM has worked."""
    if allowed := report["allowed-by-probe"]:
        return f"{_tested(report)} The probe has seen that your cluster allows {', '.join(allowed)}.".lstrip()
    return _tested(report)


def _tested(report: Report) -> str:
    kinds = " and ".join(f"{each['hsm-type']} in {each['mode']} mode" for each in report["tested"])
    operations = {each["operation"] for each in report["operations"]}
    if SET_UP in operations and operations.isdisjoint({*WITH_KEYS, "KMS"}):
        return f"The run has only set up {kinds or 'a cluster'}, and used no key."
    if not kinds:
        return ""
    if keys := report["twin-keys"]:
        return f"Tested on {kinds}, with {keys['used']:,} of the twin's {keys['total']:,} keys."
    return f"Tested on {kinds}."


def _needed_cluster(report: Report, *, verbose: bool) -> str:
    """Describe the cluster that the run needs; empty if any will do."""
    needs = []
    if report["mode"] != "any":
        needs.append(f"{report['hsm-type']} in {report['mode']} mode")
    elif report["hsm-type"] != "any":
        needs.append(report["hsm-type"])

    # Without a rate, the advice is the same for all who keep keys in the HSM.
    advised = report["advised-hsms"]
    if advised is not None and advised <= MAX_HSMS and (verbose or report["rate"] is not None):
        needs.append(f"{advised} HSMs to keep running while AWS replaces one")
    return ", and ".join(needs)


def cluster_sentences(report: Report, *, verbose: bool) -> str:
    """Say which cluster the run needs, and what its rate takes; empty if there is nothing to say."""
    sentences = []
    if cluster := _needed_cluster(report, verbose=verbose):
        sentences.append(f"Production needs {cluster}.")
    if report["rate"] is not None:
        sentences.append(_rate_sentence(report))
    return " ".join(sentences)


def _rate_sentence(report: Report) -> str:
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
    """List the first words, and say how many more there are."""
    listed = ", ".join(words[:most])
    if len(words) > most:
        return f"{listed} and {len(words) - most} more"
    return listed
