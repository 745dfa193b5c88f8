"""What a report leaves out, says only once, or admits that it lacks."""

from collections import Counter
from contextlib import closing

import pytest

from bridge.cluster import Cluster
from bridge.engine.findings.clues import CLUE, ClueKind
from bridge.engine.findings.observations import FAILED, Observation, Outcome
from bridge.engine.findings.places import ANY_FUNCTION, Frame, Place
from bridge.production.collection import collect
from bridge.production.report import report_of
from bridge.production.report_errors import Errors
from bridge.production.report_markdown import markdown_lines
from bridge.production.report_text import lines
from bridge.store.home.stored_counts import StoredCounts, read_uses, take_uses
from bridge.testing.failure_clues import ClueLog
from bridge.testing.run_report import of_test
from support.users import log_in

SIGNED = Observation("sign", "RSA 2048")


def line(number):
    return Place(Frame("shop.App", "run", "App.java", number))


def texts(observations, *, verbose=False):
    report = report_of(Counter(observations))
    return ["\n".join(form(report, verbose=verbose)) for form in (lines, markdown_lines)]


def test_only_the_full_report_counts_random_bytes():
    observations = [SIGNED, Observation("random")]

    assert "random" not in texts(observations)[0]
    assert "random" in texts(observations, verbose=True)[0]


CALL = Observation(FAILED, "Mac.init: Oops", line(1))
MESSAGE = Observation(CLUE, "message Mac.init: Oops: The HSM's words.", line(1))


def message_of(finding):
    return MESSAGE._replace(detail=MESSAGE.detail.replace("message", f"message:{finding}"))


@pytest.mark.parametrize("verbose", [False, True])
@pytest.mark.parametrize(
    "error",
    [
        [Observation("key-usage", "", line(1), Outcome.REFUSED), CALL, message_of("key-usage")],
        [Observation("provider-rule", "", line(1)), CALL, message_of("provider-rule")],
        [
            Observation("key-usage", "", Place(function=ANY_FUNCTION), Outcome.REFUSED),
            Observation(CLUE, "message:key-usage CKR_KEY_FUNCTION_NOT_PERMITTED: The HSM's words."),
        ],
    ],
    ids=["refusal", "note", "PKCS#11"],
)
def test_an_error_stands_only_with_its_finding(error, verbose):
    for text in texts([SIGNED, Observation("hkdf"), *error], verbose=verbose):
        assert text.count("The HSM's words.") == 1
        assert "Operations that failed" not in text
        assert "What else the HSM saw" not in text


def test_each_message_of_a_tool_stands_with_its_own_finding(home):
    keytool = Place(program="keytool")
    with closing(Cluster(home)) as cluster:
        session = log_in(cluster, "alice")
        for name in ("keytool-ec", "unsupported-key", ""):
            if name:
                session.record_refusal(name, "", keytool, None)
            session.record_failure("KeyStore.store", "Oops", keytool)
            session.record_clue(ClueKind.MESSAGE, f"KeyStore.store: Oops: About {name}.", keytool)
    report = report_of(collect(home))
    errors = Errors(report)

    assert [errors.messages_of(each) for each in report["refused"]] == [
        ["KeyStore.store: Oops: About keytool-ec."],
        ["KeyStore.store: Oops: About unsupported-key."],
    ]
    assert ([each.messages for each in errors.failures], errors.clues) == ([["About ."]], [])


def test_a_refusal_without_a_message_hides_no_later_failure(home):
    with closing(Cluster(home)) as cluster:
        session = log_in(cluster, "alice")
        session.record_refusal("ecdsa-p1363", "", line(1), None)
        session.record_failure("Cipher.doFinal", "AEADBadTagException", line(2))
        session.record_clue(ClueKind.MESSAGE, "Cipher.doFinal: AEADBadTagException: The tag is wrong.", line(2))

    assert [each.messages for each in Errors(report_of(collect(home))).failures] == [["The tag is wrong."]]


def test_a_call_from_python_keeps_its_message_when_it_gets_its_test():
    observations = of_test("test_a.py::test_b", {each._replace(place=Place()): 1 for each in (CALL, MESSAGE)})

    assert Errors(report_of(observations)).clues == []


def test_a_clue_stands_with_the_call_that_has_failed_at_its_place():
    clue = Observation(CLUE, ClueKind.NO_CERTIFICATE, line(1))

    for text in texts([SIGNED, Observation("hkdf"), CALL, MESSAGE, clue]):
        assert (text.count("App.java:1"), text.count("had no certificate")) == (1, 1)


def test_a_full_report_says_so_and_a_refusal_still_gets_its_line(tmp_path):
    with closing(StoredCounts(tmp_path)) as counts:
        for number in range(3000):
            counts.add(Observation("null-encoding", "", line(number)))
    with closing(StoredCounts(tmp_path)) as counts:
        for number in range(3000):
            counts.add(Observation("ecdsa-p1363", "", line(number), Outcome.REFUSED))
        counts.add(Observation("key-usage", "", line(9999), Outcome.REFUSED))
    report = report_of(read_uses(tmp_path))
    many, last = report["refused"]

    assert len(many["places"]) > 250
    assert last["places"] == ["shop.App.run(App.java:9999)"]
    assert all("no room for more places" in text for text in texts(take_uses(tmp_path)))
    assert not report_of(read_uses(tmp_path))["lost-places"]


@pytest.mark.parametrize("is_assertion", [False, True])
def test_only_an_exception_gets_the_lookups_of_the_start_up_code(is_assertion):
    log = ClueLog()
    log.add("shop.AppTest", {Observation(CLUE, ClueKind.NO_KEY, line(1)): 1})

    assert ("not found" in log.text("shop.AppTest.adds", "", {}, (), is_assertion=is_assertion)) is not is_assertion
