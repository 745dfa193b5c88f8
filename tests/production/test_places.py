"""A place is a record: clients send its fields, homes store them, and only the report makes a sentence of it."""

from contextlib import closing

import pytest

from bridge.engine import HsmError, ReturnCode
from bridge.engine.findings.earlier_places import place_in
from bridge.engine.findings.observations import Observation
from bridge.engine.findings.places import (
    ANY_FUNCTION,
    MAX_PLACE_BYTES,
    Frame,
    Place,
    place_as_fields,
    place_as_text,
    place_of_client,
)
from bridge.engine.findings.rules.table import FINDINGS
from bridge.engine.findings.rules.ways import Way, way_of
from bridge.locate.rules import rule_list
from bridge.production.judge import finding_for
from bridge.production.place_words import describe_place
from bridge.store.home.stored_counts import StoredCounts, read_uses

OWN = Frame("shop.Signer$1", "sign", "Signer.java", 7)
TEST = Frame("shop.SignerTest", "signs a receipt from today", "SignerTest.kt", 9)
LIBRARY = Frame("org.acme.Jwt", "sign", "Jwt.java", 1)
ENTRY = Frame("org.acme.Tokens", "issue")

SENTENCES = {
    Place(OWN): "shop.Signer$1.sign(Signer.java:7)",
    Place(OWN, outer=TEST): "shop.Signer$1.sign(Signer.java:7) from signs a receipt from today(SignerTest.kt:9)",
    Place(TEST): "shop.SignerTest.signs a receipt from today(SignerTest.kt:9)",
    Place(
        OWN, LIBRARY, ENTRY
    ): "org.acme.Jwt.sign(Jwt.java:1) via org.acme.Tokens.issue, called from sign(Signer.java:7)",
    Place(library=LIBRARY): "org.acme.Jwt.sign(Jwt.java:1), in a library",
    Place(key_origin=Place(OWN)): "the JDK, with a key from shop.Signer$1.sign(Signer.java:7)",
    Place(library=LIBRARY, key_origin=Place(OWN, LIBRARY)): "org.acme.Jwt.sign(Jwt.java:1), with a key from "
    "org.acme.Jwt.sign(Jwt.java:1), called from sign(Signer.java:7)",
    Place(program="keytool", test="shop.SignerTest.signs"): "keytool from shop.SignerTest.signs",
    Place(program="cloudhsm-cli", command="key wrap"): "cloudhsm-cli key wrap",
    Place(program="java", function=ANY_FUNCTION): "a PKCS#11 call in a Java program",
    Place(program="nginx", function="C_Login", test="test_a.py::test_b"): "C_Login in nginx from test_a.py::test_b",
    Place(test="test_a.py::test_b[f(1) from x]"): "test_a.py::test_b[f(1) from x]",
}


@pytest.mark.parametrize("place", SENTENCES, ids=SENTENCES.get)
def test_a_place_has_its_sentence_and_survives_the_protocol_and_the_home(place, tmp_path):
    with closing(StoredCounts(tmp_path)) as counts:
        counts.add(Observation("hkdf", "", place_of_client(place_as_fields(place))))

    assert read_uses(tmp_path) == {Observation("hkdf", "", place): 1}
    assert describe_place(place) == SENTENCES[place]


@pytest.mark.parametrize("place", SENTENCES, ids=SENTENCES.get)
def test_the_sentence_of_an_earlier_release_keeps_its_words_its_way_and_its_line(place):
    read = place_in(SENTENCES[place])

    assert describe_place(read) == SENTENCES[place]
    assert way_of(read) is way_of(place)
    assert [(each.file, each.line) for each in read.frames] == [(each.file, each.line) for each in place.frames]


def test_a_sentence_that_was_cut_is_still_a_librarys():
    cut = "org.acme.Jwt.sign(Unknown Source) via org.acme.Tokens.issue, called from sign(Signer.java:7) from sig"

    assert (describe_place(place_in(cut)), way_of(place_in(cut))) == (cut, Way.LIBRARY)


def test_words_in_a_name_change_no_way():
    own = Frame("shop.Spec", "signs, called from a timer, in a library", "Spec.kt", 3)

    assert way_of(Place(own)) is Way.CODE


@pytest.mark.parametrize("length", [150, 10_000])
def test_a_long_place_keeps_the_line_of_the_team(length):
    long = Frame("org.acme." + "ä" * length, "sign", "Jwt.java", 1)
    kept = place_of_client(place_as_fields(Place(OWN, long, long, long)))

    assert (kept.own, way_of(kept)) == (OWN, Way.LIBRARY)
    assert len(place_as_text(kept).encode()) <= MAX_PLACE_BYTES


@pytest.mark.parametrize(
    "fields", [{"own": "A.b"}, {"own": ["A", "b", "A.java"]}, {"line": 1}, {"key_origin": {"key_origin": {}}}, []]
)
def test_other_fields_are_refused(fields):
    with pytest.raises(HsmError) as refused:
        place_of_client(fields)

    assert refused.value.code is ReturnCode.ARGUMENTS_BAD


@pytest.mark.parametrize(
    ("name", "place", "tools"),
    [
        ("ecdh-plain-key", Place(OWN), ["configure-jce"]),
        ("ecdh-plain-key", Place(function="C_DeriveKey"), ["configure-pkcs11"]),
        ("key-lost-its-copy", Place(program="cloudhsm-cli"), []),
        ("certificates", Place(), ["configure-pkcs11"]),
        ("key-in-other-provider", Place(program="keytool"), ["configure-jce"]),
        ("key-in-other-provider", Place(OWN), []),
    ],
)
def test_a_finding_has_the_switch_for_its_way_in(name, place, tools):
    switches = finding_for(name, {Observation(name, "", place): 1})["switches"]

    assert switches == [{"tool": tool, "switch": FINDINGS[name].switch} for tool in tools]


def test_each_remedy_that_names_a_switch_carries_it():
    options = {*rule_list("switches.jce"), *rule_list("switches.pkcs11")}
    switches = [f"--{option.replace('_', '-')}" for option in options if "able_" in option]

    for rule in FINDINGS.values():
        remedies = " ".join([rule.remedy, *rule.remedies.values(), *rule.by_way.values()])
        assert {each for each in switches if each in remedies} == {rule.switch} - {""}, rule.name
