"""The facts that may explain a failure: how they are stored, and when the report shows them."""

from collections import Counter
from contextlib import closing

import pytest

from bridge.cluster import Cluster
from bridge.engine.findings.clues import CLUE, ClueKind, stored_message
from bridge.engine.findings.earlier_places import place_in
from bridge.engine.findings.observations import FAILED, Observation, Outcome
from bridge.engine.operations.doors import Door
from bridge.engine.operations.session_rules import SessionRules
from bridge.production.collection import collect
from bridge.production.report import report_of
from bridge.production.report_markdown import markdown_lines
from bridge.production.report_text import lines
from bridge.store.home.stored_counts import StoredCounts, read_uses, take_uses
from bridge.testing.failure_clues import ClueLog
from support.users import log_in

SIGNED = {Observation("sign", "RSA 2048"): 1}
NOT_FOUND = {Observation(CLUE, ClueKind.NO_KEY, place_in("App.start(App.java:3)")): 1}


@pytest.fixture
def session(home):
    with closing(Cluster(home)) as cluster:
        yield log_in(cluster, "alice", SessionRules(program="1 app"))


def text_of(observations, **options):
    return " ".join(" ".join(lines(report_of(observations), **options)).split())


@pytest.mark.parametrize(
    ("message", "stored"),
    [
        ("The key's key 'payroll' (0x0000000000040001) is gone.", "The key's key … is gone."),
        ('The key (label "pay" roll", handle 0x0000000000040001) is gone.', "The key (label …) is gone."),
        ("""The key "it's payroll" has none. Use getKey.""", "The key … has none. Use getKey."),
        ('The key "payroll', "The key …"),
        ("Only one key for the provided alias pay, roll", "Only one key for the provided alias …"),
        ("Only one for {LABEL=pay}roll, ID=1}, but 2.", "Only one for …, but 2."),
        ("Run `keytool -delete -alias payroll`.", "Run `keytool -delete -alias …"),
        ("Run `set --name label --value payroll`.", "Run `set --name label --value …"),
        ("""The alias "a b" is taken. Run `set --value 'a b'`.""", "The alias … is taken. Run `set --value …"),
        ("Run `set --name sign --value true`.", "Run `set --name sign --value true`."),
        ("Like AWS, the strict mode refuses a program that names payroll.", ""),
        ("x" * 100_000, "x" * 399 + "…"),
    ],
    ids=lambda text: text[:30],
)
def test_a_message_is_stored_without_labels(message, stored):
    assert stored_message(message) == stored


def test_ever_new_messages_leave_the_room_to_findings(home, session):
    for number in range(2000):
        session.record_clue(ClueKind.MESSAGE, f"{number} bytes were given.", place_in("App.run(App.java:1)"))
    session.record_finding("hkdf", "", place_in("App.run(App.java:2)"))
    report = report_of(collect(home))

    assert report["verdict"] == "may-fail"
    assert (len(report["clues"]), report["not-recorded"]) == (511, [])
    assert [each["places"] for each in report["may-be-refused"]] == [["App.run(App.java:2)"]]


def test_a_remote_client_without_a_login_records_only_its_pin_and_begins_no_run(home):
    with closing(Cluster(home)) as cluster:
        for number in range(3):
            remote = cluster.open_session(SessionRules(door=Door.CERTIFICATE, run=f"run {number}"))
            for kind in ClueKind:
                remote.record_clue(kind, "Its own text.", place_in("its own place"))

    assert [(each["kind"], each["place"]) for each in report_of(collect(home))["clues"]] == [("pin-without-user", "")]
    assert [file.name for file in (home / "uses").iterdir() if file.suffix] == []


def test_a_stored_clue_about_an_unused_key_is_left_out():
    stored = {Observation(CLUE, "unused-key", place_in("App.start(App.java:3)")): 1}

    assert report_of(stored)["clues"] == []
    assert ClueLog().text("shop.ATest.first", "", stored, ()) == ""


def test_a_long_observation_is_read_whole(tmp_path):
    one, other = (Observation(CLUE, "message " + "ä" * 200, place_in("a" * 500 + end), Outcome.STORED) for end in "12")
    with closing(StoredCounts(tmp_path)) as counts:
        counts.add(one, 2)
        counts.add(other)

    assert read_uses(tmp_path) == {one: 2, other: 1}
    assert take_uses(tmp_path) == {one: 2, other: 1}


def test_without_its_whole_text_an_observation_keeps_its_name_and_its_outcome(tmp_path):
    with closing(StoredCounts(tmp_path)) as counts:
        counts.add(Observation("key-usage", "", place_in("a" * 500), Outcome.REFUSED))
    with (tmp_path / "uses" / "0").open("r+b") as file:
        file.truncate(256 * 1024)  # all that earlier releases wrote

    (read,) = read_uses(tmp_path)
    assert read == Observation("key-usage", outcome=Outcome.REFUSED)


def test_an_empty_run_with_a_clue_keeps_its_verdict_and_shows_the_clue():
    text = text_of(NOT_FOUND)

    assert report_of(NOT_FOUND)["verdict"] == "empty"
    assert "nothing to judge" not in text
    assert "no program has run" not in text
    assert "= rsa 2048`. at App.start(App.java:3)" in text


def test_a_run_that_fails_shows_its_clues():
    assert "= rsa 2048`. at App.start(App.java:3)" in text_of(SIGNED | NOT_FOUND | {Observation("ecdsa-p1363"): 1})


def test_a_pass_only_points_to_its_clues():
    assert "App.java" not in text_of(SIGNED | NOT_FOUND)
    assert text_of(SIGNED | NOT_FOUND).endswith("and for what else the HSM saw.")
    assert "App.java" in text_of(SIGNED | NOT_FOUND, verbose=True)
    assert [each["operation"] for each in report_of(SIGNED | NOT_FOUND)["operations"]] == ["sign"]


def test_a_failed_call_has_its_message_once():
    failed = Counter(
        [
            Observation(FAILED, "Cipher.unwrap: InvalidKeyException", place_in("A.b(A.java:1)")),
            Observation(
                CLUE, "message Cipher.unwrap: InvalidKeyException: It is [not](there).", place_in("A.b(A.java:1)")
            ),
        ]
    )

    assert text_of(failed).count("It is [not](there).") == 1
    assert "  - `It is [not](there).`" in list(markdown_lines(report_of(failed)))


def test_an_inferred_failure_is_named_right_under_the_verdict():
    report = report_of(SIGNED | {Observation("kept-login", "", place_in("A.b(A.java:1)")): 1})
    verdict, doubt, *_ = lines(report)

    assert (report["verdict"], verdict) == ("passes", "hsmbridge: Nothing was used that AWS is known to refuse.")
    assert "AWS may fail" in doubt
    assert "kept-login" in doubt
    assert doubt.strip() in list(markdown_lines(report))[:3]
    assert "AWS may fail" not in text_of(SIGNED | {Observation("null-encoding"): 1})


@pytest.mark.parametrize(
    ("place", "remedy"),
    [
        ("App.sign(App.java:1) from test(AppTest.java:2)", "Pass the provider to `getInstance`"),
        ("org.acme.Jwt.sign(Jwt.java:1), called from sign(App.java:2)", "#a-library-chooses-another-provider"),
        ("shaded.com.nimbusds.jose.crypto.ECDSASigner.sign(E.java:1), called from sign(App.java:2)", "Give Nimbus"),
        ("org.acme.Jwt.sign(Jwt.java:1), with a key from io.jsonwebtoken.A.b(A.java:2)", "Give the library"),
        ("org.acme.Jwt.sign(Jwt.java:1), in a library", "Give the library"),
        ("org.jose4j.jws.A.b(A.java:1) via io.smallrye.jwt.B.c, called from d(D.java:2)", "jwt.B`. Give jose4j"),
    ],
)
def test_the_remedy_is_for_whoever_makes_the_call(place, remedy):
    (finding,) = report_of({Observation("provider-by-key-ec", "", place_in(place)): 1})["may-be-refused"]

    assert remedy in finding["remedy"]


def test_markdown_of_an_empty_run_has_the_notes_that_may_explain_it():
    text = "\n".join(markdown_lines(report_of({Observation("null-encoding", "", place_in("A.b(A.java:1)")): 1})))

    assert "**null-encoding**" in text
    assert "A.b(A.java:1)" in text


@pytest.mark.parametrize(
    ("place", "is_kept"),
    [
        ("shop.Beans.key(Beans.java:3)", True),
        ("shop.ATest.setUp(ATest.java:3)", False),
        ("org.acme.Vault.load(Vault.java:1), in a library", False),
        ("", False),
    ],
)
def test_another_class_gets_only_the_clues_of_the_applications_own_start(place, is_kept):
    log = ClueLog()
    log.add("shop.ATest", {Observation(CLUE, ClueKind.NO_KEY, place_in(place)): 1})

    assert "not found" in log.text("shop.ATest$Nested.first", "", {}, ())
    assert ("not found" in log.text("shop.BTest.first", "", {}, ())) == is_kept


OURS = "com.amazonaws.cloudhsm.jce.provider.CloudHsmEcPrivateKey"


@pytest.mark.parametrize(
    ("failure", "clue"),
    [
        (f"class {OURS} cannot be cast to class org.acme.SoftKey ({OURS} is in", "`CloudHsmEcPrivateKey` is a key in"),
        (f"Cannot cast {OURS} to org.acme.SoftKey", "`CloudHsmEcPrivateKey` is a key in"),
        (f"Unsupported type of key: {OURS}.", "`CloudHsmEcPrivateKey` is a key in"),
        (f"class sun.security.ec.ECPrivateKeyImpl cannot be cast to class {OURS} (sun", "not in the HSM was cast"),
        (f"Cannot cast {OURS.replace('Private', 'Public')} to org.acme.SoftKey", "Pass its `getEncoded()`"),
        (f"Cannot cast sun.security.ec.ECPrivateKeyImpl to {OURS}", "not in the HSM was cast"),
    ],
)
def test_a_failure_that_names_the_class_of_a_key_is_a_clue(failure, clue):
    assert clue in ClueLog().text("shop.ATest.first", failure, {}, ())


@pytest.mark.parametrize(
    "failure", [f'the return value of "{OURS}.getS()" is null', f"No overloads for sign({OURS})", f"expected: <{OURS}>"]
)
def test_another_mention_of_that_class_is_no_clue(failure):
    assert ClueLog().text("shop.ATest.first", failure, {}, ()) == ""
