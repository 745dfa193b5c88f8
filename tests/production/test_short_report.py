"""How the report speaks: a pass is short, each heading is true, and what does not apply is left out."""

import random
import re

import pytest

from bridge.engine.findings.clues import CLUE
from bridge.engine.findings.earlier_places import place_in
from bridge.engine.findings.ivs import HAS_NO_IV
from bridge.engine.findings.observations import (
    AVAILABILITY_CHECK,
    DRILL,
    FAILED,
    INPUT,
    REPETITIONS,
    TESTED,
    Observation,
    Outcome,
)
from bridge.engine.findings.places import Place
from bridge.engine.findings.rules.jce import REPLACEABLE
from bridge.engine.findings.rules.rule import Effect
from bridge.engine.findings.rules.table import ABOUT_FAILED_CALLS, ABOUT_THE_MACHINE, ABOUT_THE_SET_UP, FINDINGS
from bridge.production.report import report_of
from bridge.production.report_markdown import markdown_lines
from bridge.production.report_text import failure_lines, lines
from bridge.production.report_words import remarks
from bridge.testing.fault_drills import DRILLS
from bridge.testing.run_report import of_test

PLACE = "com.acme.Orders.seal(Orders.java:7)"
SIGNED = Observation("sign", "RSA 2048")
ENCRYPTED = Observation("encrypt", "AES")
ORDINARY = [
    SIGNED,
    Observation(TESTED, "hsm2m.medium NON_FIPS"),
    Observation(AVAILABILITY_CHECK),
    Observation(INPUT, "AES-GCM 16000 20"),
    Observation(REPETITIONS, " 3"),
    Observation(CLUE, "no-key", place_in(PLACE)),
    *map(Observation, ABOUT_THE_MACHINE | ABOUT_THE_SET_UP),
]

OF_PROGRAMS = [rule for rule in FINDINGS.values() if rule.name not in ABOUT_THE_MACHINE | ABOUT_THE_SET_UP]
NEEDS = [Observation(rule.name, "", place_in(PLACE)) for rule in OF_PROGRAMS if rule.effect is Effect.NEED]
NOTES = [
    *(Observation(rule.name, "", place_in(PLACE)) for rule in OF_PROGRAMS if rule.effect is Effect.TELL),
    Observation("algorithm-parameters", REPLACEABLE, place_in(PLACE)),
    Observation("certificate-rate", "read", place_in(PLACE)),
    Observation("gcm-iv-not-read", HAS_NO_IV, place_in(PLACE)),
]


def report(*observations, rate=None):
    return report_of(dict.fromkeys(observations, 1), rate)


def text(*observations, verbose=False):
    return "\n".join(lines(report(*observations), verbose=verbose))


def heading_above(name, printed):
    return re.findall(r"^[A-Z].*", printed.partition(f"\n  {name}")[0], re.MULTILINE)[-1]


def test_a_pass_with_three_notes_has_at_most_fourteen_lines():
    chance = random.Random(115)
    for _ in range(300):
        notes = chance.sample(NOTES, 3)
        notes += [
            each._replace(place=place_in("A.b(A.java:1)")) for each in notes if each.name not in ABOUT_FAILED_CALLS
        ]
        needs = chance.sample(NEEDS, chance.randrange(len(NEEDS)))
        passed = report(*ORDINARY, *notes, *needs, rate=2000)

        printed = list(lines(passed))
        assert passed["verdict"] == "passes"
        assert len(printed) - len(remarks(passed)) <= 13, printed  # the report of a file has one more
        assert all(each.name in "\n".join(printed) for each in needs)


@pytest.mark.parametrize("note", [each for each in NOTES + NEEDS if each.name not in ("hsm1", "sdk3")], ids=str)
def test_a_note_takes_one_line_with_its_place_and_verbose_has_the_rest(note):
    rule = FINDINGS[note.name]
    (line,) = [each for each in text(SIGNED, note).splitlines() if each.startswith(f"  {note.name}")]
    assert rule.brief
    assert line.startswith(f"  {note.name}: {rule.brief}")
    assert line.endswith(f", at {PLACE}")
    assert f"- **{note.name}**: {rule.brief}" in "\n".join(markdown_lines(report(SIGNED, note)))

    assert "Remedy: " not in text(SIGNED, note)
    assert "Remedy: " in text(SIGNED, note, verbose=True)


def test_a_note_counts_its_other_places_unless_calls_have_failed_there():
    def at_three_places(name):
        return text(SIGNED, *(Observation(name, "", place_in(f"A.b(A.java:{line})")) for line in (1, 2, 3)))

    assert ", at A.b(A.java:1) and 2 more places\n" in at_three_places("null-encoding")
    assert "(A.java:1)\n    at A.b(A.java:2)\n    at A.b(A.java:3)\n" in at_three_places("missing-service")


def test_a_note_that_may_explain_a_failure_has_its_remedy_if_no_key_has_worked():
    assert "Remedy: " in text(Observation("null-encoding", "", place_in(PLACE)))


def test_a_handled_refusal_takes_one_line():
    outcomes = (Outcome.REFUSED, Outcome.FELL_BACK)
    refusals = [
        Observation("too-much-data", "", place_in(f"A.b(A.java:{line})"), each) for line in (1, 2) for each in outcomes
    ]
    line = "  too-much-data: refused 2 times, and then done in another way, at A.b(A.java:1) and 1 more place"
    assert line in text(ENCRYPTED, *refusals).splitlines()


def test_a_pass_in_markdown_is_short_too():
    notes = [Observation(name, "", place_in(PLACE)) for name in ("kept-login", "null-encoding", "label-in-use")]
    assert len(list(markdown_lines(report(*ORDINARY, *notes)))) <= 14


@pytest.mark.parametrize("drill", DRILLS)
def test_a_drill_covers_only_its_own_fault(drill):
    left = {
        "lose-hsm": "restarts, busy HSMs",
        "replace-hsm": "restarts, busy HSMs",
        "throttle": "restarts, lost HSMs",
        "refuse-login": "restarts, lost HSMs, busy HSMs",
        "restart": "lost HSMs, busy HSMs",
    }
    assert f"many repeats, {left[drill]}." in text(*ORDINARY, Observation(DRILL, drill))


@pytest.mark.parametrize("name", ["certificate-storage-off", "key-without-certificate"])
def test_a_program_with_only_secret_keys_gets_no_advice_on_certificates(name):
    note = Observation(name)
    set_up = Observation("generate", "RSA 2048")
    assert "certificate" not in text(note, set_up, ENCRYPTED, Observation("sign", "generic secret"))
    assert "certificate" not in text(note, Observation("generate", "AES"))
    assert text(note, ENCRYPTED).endswith("for more notes, such as one on keys that SunPKCS11 hides.")

    assert name in text(note, ENCRYPTED, verbose=True)
    assert name in text(note, ENCRYPTED, SIGNED)
    assert name in text(note, set_up)


@pytest.mark.parametrize(
    ("program", "test", "where"),
    [
        ("java", "", "called by a Java program"),
        ("java", "test_a.py::test_b", "called by a Java program from test_a.py::test_b"),
        ("pkcs11-tool", "", "called by pkcs11-tool"),
    ],
)
def test_a_failure_in_pkcs11_names_its_program_and_has_its_message(program, test, where):
    failure = Observation(FAILED, "C_Decrypt: CKR_ENCRYPTED_DATA_INVALID", Place(program=program))
    message = Observation(CLUE, "message CKR_ENCRYPTED_DATA_INVALID: The padding is wrong.")
    printed = text(*of_test(test, dict.fromkeys([ENCRYPTED, failure, message], 1)))
    assert f"\n  C_Decrypt: CKR_ENCRYPTED_DATA_INVALID, {where}\n    The padding is wrong.\n" in printed


def test_a_pass_explains_a_pin_without_a_user():
    failure = Observation(FAILED, "C_Login: CKR_PIN_INCORRECT", place_in("java"))
    assert "`USER:PASSWORD`" in text(ENCRYPTED, failure, Observation(CLUE, "pin-without-user"))


def test_lost_data_have_their_own_heading_and_stay_under_their_key_of_json():
    observations = (ENCRYPTED, Observation("gcm-iv-not-read"), Observation("shared-by-threads"))
    found = report(*observations)
    lost = "Data that nobody can decrypt"

    assert heading_above("gcm-iv-not-read", text(*observations)) == lost
    assert heading_above("shared-by-threads", text(*observations)) == "Habits that can harm production"
    assert f"#### {lost}\n\n- **gcm-iv-not-read**" in "\n".join(markdown_lines(found))
    assert f"gcm-iv-not-read ({lost})" in failure_lines(found["habits"], "a test")
    assert [each["row"] for each in found["habits"]] == ["gcm-iv-not-read", "shared-by-threads"]


@pytest.mark.parametrize("verbose", [False, True])
def test_nothing_is_said_of_the_cluster_if_any_will_do(verbose):
    assert "Production needs" not in text(SIGNED, verbose=verbose)
    assert "Production needs hsm2m.medium." in text(SIGNED, Observation("hsm2m-only"), verbose=verbose)


def test_evidence_is_a_sentence():
    printed = text(SIGNED, *map(Observation, FINDINGS), verbose=True)
    assert not re.search(r"Source:|\((seen|documented|inferred|unknown)\b", printed)
    assert "    This was seen with AWS: https://" in printed
