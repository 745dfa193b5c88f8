"""What a pass says that it has not shown, and the notes about data that will be lost or cannot be read."""

from collections import Counter
from contextlib import closing

import pytest

from bridge.cluster import Cluster
from bridge.engine import Attribute, HsmError, KeyType, MechanismType, ObjectClass
from bridge.engine.findings.earlier_places import place_in
from bridge.engine.findings.observations import DRILL, FAILED, INPUT, Observation, Outcome
from bridge.engine.mechanisms.parameters import Eddsa, Gcm, Oaep, RsaAesKeyWrap
from bridge.engine.operations.session_rules import SessionRules
from bridge.production.collection import collect
from bridge.production.report import report_of
from bridge.production.report_markdown import markdown_lines
from bridge.production.report_text import lines
from support.engine.samples import new_aes, new_pair
from support.users import log_in

A = Attribute
M = MechanismType
GCM = Gcm(b"", b"")
SIGNED = {Observation("sign", "RSA 2048"): 1}
LOST_DATA = "data-under-session-key"


@pytest.fixture
def session(home):
    with closing(Cluster(home)) as cluster:
        yield log_in(cluster, "alice", SessionRules(program="1 app"))


def spots(home):
    return report_of(collect(home))["blind-spots"]


def notes(home):
    return {each["row"]: each["places"] for each in report_of(collect(home))["notes"]}


def rsa_pair(session, **private):
    public = {A.MODULUS_BITS: 2048, A.PUBLIC_EXPONENT: b"\1\0\1"}
    return session.generate_key_pair(M.RSA_PKCS_KEY_PAIR_GEN, public, {A[name]: each for name, each in private.items()})


def encrypt(session, key, length=1):
    return session.encrypt(key, M.CLOUDHSM_AES_GCM, bytes(length), GCM)


def test_a_clean_run_with_every_blind_spot_has_a_short_report(home, session):
    key = new_aes(session)
    encrypt(session, key, 1234)
    session.sign(key, M.SHA256_HMAC, bytes(7))
    text = list(lines(report_of(collect(home), 100)))
    assert len(text) == 5
    assert text[-2] == (
        "  This run has not shown: larger inputs (AES-GCM got 1,234 of at most 16,000 bytes, HMAC got 7 of at most "
        "16,288 bytes), many repeats, restarts, lost HSMs, busy HSMs."
    )
    assert "Call your code 100 times" in "\n".join(lines(report_of(collect(home)), verbose=True))


@pytest.mark.parametrize("verbose", [False, True])
def test_no_larger_input_is_missed_at_the_maximum(home, session, verbose):
    encrypt(session, new_aes(session), 16_000)
    assert "larger inputs" not in "\n".join(lines(report_of(collect(home)), verbose=verbose))
    assert spots(home)["largest-inputs"] == [{"algorithm": "AES-GCM", "bytes": 16_000, "limit": 16_000}]


@pytest.mark.parametrize("program", [None, "1 keytool", "1 jarsigner", "1 openssl", "1 pkcs11-tool"])
def test_commands_and_tools_are_not_asked_for_repeats_or_drills(home, program):
    with closing(Cluster(home)) as cluster:
        new_aes(log_in(cluster, "alice", SessionRules(program=program)))
    report = report_of(collect(home))
    assert report["verdict"] == "passes"
    assert "has not shown" not in "\n".join(lines(report))


def test_ed25519_has_a_limit_only_without_a_hash(home, session):
    _, private = session.generate_key_pair(M.EC_EDWARDS_KEY_PAIR_GEN, {A.EC_PARAMS: bytes.fromhex("06032b6570")}, {})
    session.sign(private, M.EDDSA, bytes(64), Eddsa(1))
    assert not spots(home)["largest-inputs"]
    session.sign(private, M.EDDSA, bytes(90), Eddsa(0))
    assert {"algorithm": "Ed25519", "bytes": 90, "limit": 16_000} in spots(home)["largest-inputs"]


def test_only_blind_spots_that_apply_are_listed(home, session):
    _, private = new_pair(session)
    for _ in range(50):
        session.sign(private, M.ECDSA, bytes(32))
    drills = Counter(Observation(DRILL, name) for name in ("restart", "lose-hsm", "throttle"))
    report = report_of(collect(home) + drills)
    assert "not shown" not in "\n".join([*lines(report), *markdown_lines(report)])
    assert {each["operation"] for each in report["operations"]} == {"sign", "generate", "login"}


def test_the_largest_input_takes_one_counter_and_leaves_out_what_was_refused(home, session):
    key = new_aes(session)
    with pytest.raises(HsmError):
        encrypt(session, key, 16_001)
    for length in (*range(2000), 5):
        encrypt(session, key, length)
    assert [each.detail for each in collect(home) if each.name == INPUT] == ["AES-GCM 16000 1999"]


def test_a_ciphertext_counts_without_its_iv_and_tag(home, session):
    key = new_aes(session)
    sealed = encrypt(session, key, 16_000)
    collect(home, take=True)
    session.decrypt(key, M.CLOUDHSM_AES_GCM, sealed, GCM)
    assert spots(home)["largest-inputs"] == [{"algorithm": "AES-GCM", "bytes": 16_000, "limit": 16_000}]


def test_inputs_and_repeats_of_tests_do_not_add_up(home, session):
    key = new_aes(session)
    for _ in range(150):
        encrypt(session, key, 999)
    collect(home, take=True)

    run = Counter()
    for length in (100, 20, 100):
        for _ in range(30):
            encrypt(session, key, length)
        run += collect(home, take=True)
    found = report_of(run)["blind-spots"]
    assert (found["too-few-repeats"], found["largest-inputs"][0]["bytes"]) == (30, 100)


@pytest.mark.parametrize(
    ("others", "verdict"), [(SIGNED, "passes"), ({}, "empty"), ({Observation("keytool-ec"): 1}, "fails")]
)
@pytest.mark.parametrize("form", [lines, markdown_lines])
def test_failures_are_listed_under_any_verdict_and_change_none(others, verdict, form):
    failures = {
        Observation(FAILED, "Cipher.doFinal: BadPaddingException", place_in(f"A.b(A.java:{n})")): 2 for n in range(21)
    }
    report = report_of(failures | others)
    text = "\n".join(form(report))
    assert report["verdict"] == verdict
    assert "Cipher.doFinal: BadPaddingException, 2 times, at A.b(A.java:1)" in text
    assert "and 1 more" in text
    assert "no program has run" not in text
    assert "\n".join(form(report, verbose=True)).count("BadPaddingException") == 21


@pytest.mark.parametrize(
    ("name", "outcome", "shown"), [("key-usage", Outcome.REFUSED, 7), ("unregistered-provider", "", 7), ("hkdf", "", 3)]
)
def test_a_finding_about_failed_calls_shows_each_of_their_lines(name, outcome, shown):
    report = report_of({Observation(name, "", place_in(f"A.b(A.java:{line})"), outcome): 1 for line in range(7)})
    assert "\n".join(lines(report)).count("A.java") == shown
    assert "\n".join(lines(report, verbose=True)).count("A.java") == 7


@pytest.mark.parametrize(("failures", "is_listed"), [(2, False), (3, True)])
def test_a_refusal_is_not_listed_again_as_a_failure(failures, is_listed):
    observations = {
        Observation("key-usage", "", place_in("A.b(A.java:1)"), Outcome.REFUSED): 2,
        Observation(FAILED, "Signature.sign: SignatureException", place_in("A.b(A.java:1)")): failures,
    }
    assert bool(report_of(observations)["blind-spots"]["failures"]) == is_listed


@pytest.mark.parametrize(
    ("searched", "is_token", "encrypts", "is_noted"),
    [
        ("master", False, True, True),
        ("master", True, True, False),
        ("other", False, True, False),
        ("master", False, False, False),
    ],
)
def test_data_under_a_session_key_in_place_of_a_missing_key(home, session, searched, is_token, encrypts, is_noted):
    assert not session.find({A.LABEL: searched})
    key = new_aes(session, LABEL="master", TOKEN=is_token)
    collect(home, take=True)  # the start-up ends, and a test begins
    session.sign(key, M.SHA256_HMAC, b"")
    if encrypts:
        encrypt(session, key)
    assert (LOST_DATA in "\n".join(lines(report_of(collect(home))))) == is_noted
    assert report_of(collect(home))["verdict"] == "passes"


def test_a_pairs_data_are_safe_once_its_private_key_is_persistent(home, session):
    session.find({A.LABEL: "master"})
    public, private = rsa_pair(session, LABEL="master")
    oaep = Oaep(M.SHA256, M.SHA256)
    session.wrap(public, M.RSA_PKCS_OAEP, new_aes(session), oaep)
    session.set_attributes(public, {A.TOKEN: True})
    assert LOST_DATA in notes(home)

    session.set_attributes(private, {A.TOKEN: True})
    session.encrypt(public, M.RSA_PKCS_OAEP, b"", oaep)
    assert LOST_DATA not in notes(home)


@pytest.mark.parametrize(
    ("operation", "number", "parameter"),
    [
        ("decrypt", M.RSA_PKCS_OAEP, lambda mask: Oaep(M.SHA256, mask)),
        ("unwrap", M.RSA_PKCS_OAEP, lambda mask: Oaep(M.SHA256, mask)),
        ("unwrap", M.RSA_AES_KEY_WRAP, lambda mask: RsaAesKeyWrap(256, M.SHA256, mask)),
    ],
)
def test_only_the_report_tells_the_jdks_mgf1_from_damage(home, session, operation, number, parameter):
    public, private = rsa_pair(session)
    intact = session.wrap(public, number, new_aes(session), parameter(M.SHA_1))
    damaged = intact[:100] + bytes([intact[100] ^ 1]) + intact[101:]
    template = [{A.CLASS: ObjectClass.SECRET_KEY, A.KEY_TYPE: KeyType.AES}] if operation == "unwrap" else []

    errors = set()
    for place, ciphertext in (("damaged", damaged), ("intact", intact), ("damaged again", damaged)):
        with pytest.raises(HsmError) as refused:
            getattr(session, operation)(private, number, ciphertext, *template, parameter(M.SHA256))
        errors.add((refused.value.code, refused.value.message))
        session.record_failure(operation, "an error", place_in(place))
        assert notes(home).get("oaep-of-the-jdk") == (None if place == "damaged" else ["intact"])
    assert len(errors) == 1
