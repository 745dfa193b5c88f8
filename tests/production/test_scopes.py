"""A team accepts, expects or rejects a finding, anywhere or for one class, package or library."""

from contextlib import closing
from pathlib import Path

import pytest

from bridge.cluster import Cluster
from bridge.engine import HsmError, SessionRules
from bridge.engine.findings.fallbacks import GET_SERVICE, Work
from bridge.engine.findings.observations import Observation, Outcome
from bridge.engine.findings.places import ANY_FUNCTION, NOWHERE, Frame, Place
from bridge.engine.findings.strict_mode import Strictness
from bridge.production.collection import collect
from bridge.production.declarations import Declarations
from bridge.production.home_declarations import declare
from bridge.production.judge import FailOn, judge
from bridge.production.report import report_of
from bridge.production.report_file import observations_as_json, observations_from_json
from bridge.production.report_markdown import markdown_lines
from bridge.production.report_text import lines
from bridge.properties.reading import parse_properties
from bridge.testing.checks import Check
from support.docs.pages import block
from support.users import log_in

SIGNED = {Observation("sign", "RSA 2048"): 1}
STRICT = SessionRules(as_aws=Strictness.ON, min_hsms=1)


def frame(name):
    return Frame(name, "run", f"{name.rpartition('.')[2]}.java", 1)


def at(name):
    return Place(frame(name))


def declared(text):
    return parse_properties(Path("hsmbridge.properties"), text.encode()).declarations


def report(text, *observations):
    return report_of(declared(text).applied_to(SIGNED | dict.fromkeys(observations, 1)))


THROUGH_LIBRARY = Place(frame("shop.Signer$1"), frame("org.acme.Jwt"), frame("io.rest.Api"), frame("qa.SignerTest"))


@pytest.mark.parametrize(
    ("scope", "is_covered"),
    [
        *((scope, True) for scope in ("shop", "shop.*", "shop.Signer", "shop.Signer$1", "org.acme", "io.rest.Api")),
        *((scope, False) for scope in ("sho", "shop.Sign", "Signer", "shop.signer", "qa.SignerTest", "org.acme.Jwk")),
    ],
)
def test_a_scope_covers_its_classes_and_no_others(scope, is_covered):
    found = report(f"accept.hkdf@{scope} = Fine", Observation("hkdf", "", THROUGH_LIBRARY))

    assert (found["verdict"] == "passes", found["unused-lines"] == []) == (is_covered, is_covered)


def test_future_code_still_fails():
    places = (at("shop.Start"), at("shop.Orders"), NOWHERE)
    found = report("accept.hkdf@shop.Start = Once", *(Observation("hkdf", "", place) for place in places))

    assert [each["places"] for each in found["accepted"]] == [["shop.Start.run(Start.java:1)"]]
    assert [each["places"] for each in found["may-be-refused"]] == [["shop.Orders.run(Orders.java:1)"]]


@pytest.mark.parametrize(
    "line",
    [
        "accept.hkdf@shop.Start=Once",
        "ACCEPT.HKDF@shop.Start : Once\r\n",
        "accept.hkdf @ shop.Start = Once",
        "accept.hkdf @shop.Start\t= Once",
        "accept.hkdf@ shop.Start = Once",
        "\ufeffaccept.hkdf@shop.Start\xa0= Once",
    ],
)
def test_a_line_is_read_as_people_type_it(line):
    assert declared(line).accepted == {"hkdf@shop.Start": "Once"}


def test_a_reason_may_begin_with_an_at_sign():
    assert declared("accept.hkdf = @Deprecated code").accepted == {"hkdf": "@Deprecated code"}


@pytest.mark.parametrize(
    ("text", "cause"),
    [
        *(
            (f"accept.hkdf@{scope} = Once", "one package or class")
            for scope in ("", "Start.java", "shop.Start:12", "shop.Start.run", "shop.*Test", "a.B, a.C", "org.acme:jwt")
        ),
        ("accept.hkdf.shop.Start = Once", "write hkdf@com.example.Signer"),
        ("reject.label-in-us = Never", "Did you mean label-in-use?"),
        ("reject.label-in-use =", "why the finding matters"),
        ("reject.label-in-use = false", "delete this line"),
        ("reject.label-in-use@shop = Never", "rejected everywhere"),
        ("reject.label-in-use = Never\naccept.label-in-use = Fine", "line 1: Another line accepts"),
    ],
)
def test_a_wrong_line_is_refused(text, cause):
    with pytest.raises(HsmError) as refused:
        declared(text)

    assert cause in refused.value.message


def test_the_manuals_lines_do_what_it_says():
    found = report(
        block("scopes").text,
        Observation("label-in-use", "", at("com.example.Rotation")),
        Observation("label-in-use", "", at("com.example.Orders")),
        Observation("ecdsa-p1363", "", Place(frame("com.example.Orders"), frame("com.nimbusds.Jws")), Outcome.REFUSED),
    )
    text = "\n".join(lines(found))

    assert [len(found[section]) for section in ("rejected", "accepted", "expected", "refused")] == [1, 1, 1, 0]
    assert found["verdict"] == "fails"
    assert text.startswith("hsmbridge: This does something that your team rejects.")
    for printed in (text, "\n".join(markdown_lines(found))):
        assert "We find keys by their label" in printed
        assert "accept.search-for-each-operation@com.example.Migration" in printed
    assert found["unused-lines"] == ["accept.search-for-each-operation@com.example.Migration"]


@pytest.mark.parametrize(("level", "fails"), [(FailOn.MAY_FAIL, True), (FailOn.FAILS, True), (FailOn.NEVER, False)])
def test_a_rejected_note_fails_a_test(level, fails):
    observations = declared("reject.label-in-use = Never\nexpect.label-in-use = Perhaps").applied_to(
        {Observation("label-in-use"): 1}
    )

    assert bool(judge(observations).failing(level)) is fails


def test_expecting_a_finding_without_a_refusal_lifts_no_other_line():
    probed = [Observation("ecdsa-p1363", "", at("shop.Demo"), outcome) for outcome in (Outcome.ASKED, Outcome.WENT_ON)]
    found = report("accept.ecdsa-p1363 = Fine\nexpect.tested-algorithm = A probe", *probed)

    assert (found["verdict"], found["unused-lines"]) == ("passes", ["expect.tested-algorithm"])


def test_a_line_that_one_test_has_used_is_not_named_and_survives_the_file():
    declarations = declared("accept.hkdf = Fine\nexpect.ecdsa-p1363 = A probe")
    tests = [declarations.applied_to(each) for each in (SIGNED, {Observation("hkdf"): 1})]

    found = report_of(observations_from_json(observations_as_json(tests[0] + tests[1])))

    assert (found["verdict"], found["unused-lines"]) == ("passes", ["expect.ecdsa-p1363"])


@pytest.mark.parametrize(
    ("places", "subjects"),
    [
        ([THROUGH_LIBRARY], ["hkdf@shop.Signer"]),
        ([at("shop.A"), at("shop.B$C")], ["hkdf@shop.A", "hkdf@shop.B"]),
        ([at(f"shop.Signer{number}") for number in range(6)], ["hkdf@shop"]),
        ([Place(library=frame("org.acme.Jwt"), key_origin=at("shop.Keys"))], ["hkdf@org.acme.Jwt"]),
        ([Place(key_origin=at("shop.Keys"))], ["hkdf"]),
        ([at("shop.A"), Place(function=ANY_FUNCTION)], ["hkdf"]),
    ],
)
def test_a_failure_suggests_the_narrowest_lines_that_would_do(places, subjects):
    observations = [Observation("hkdf", "", place) for place in places]
    answer = Check("", FailOn.MAY_FAIL, [lambda: Declarations().applied_to(dict.fromkeys(observations, 1))]).answer()

    assert answer["subjects"].splitlines() == subjects
    assert report("\n".join(f"accept.{each} = Fine" for each in subjects), *observations)["verdict"] == "passes"


@pytest.fixture
def strict(home):
    with closing(Cluster(home)) as cluster:
        yield log_in(cluster, "alice", STRICT)


def test_the_strict_mode_lets_only_the_scope_pass(home, strict):
    declare(home, declared("accept.ecdsa-p1363@shop.Übung = A demo"))

    strict.record_finding("ecdsa-p1363", "", at("shop.Übung"))
    for place in (at("shop.Orders"), NOWHERE):
        with pytest.raises(HsmError, match="strict mode refuses"):
            strict.record_finding("ecdsa-p1363", "", place)


def test_a_line_that_only_lets_a_program_see_an_algorithm_is_used(home, strict):
    declare(home, declared("accept.ecdsa-p1363 = A demo"))

    strict.record_finding("ecdsa-p1363", "", at("shop.Demo"), Work(GET_SERVICE))

    assert report_of(collect(home))["unused-lines"] == []


def test_a_call_for_a_new_key_is_repeated_once_if_its_place_is_accepted(home, strict):
    declare(home, declared("accept.ecdh-plain-key@shop.Demo = A demo"))

    with pytest.raises(HsmError):
        strict.record_finding("ecdh-plain-key")
    assert strict.locate_refusal(at("shop.Demo"))
    strict.record_finding("ecdh-plain-key")
    assert report_of(collect(home))["refused"] == []

    with pytest.raises(HsmError):
        strict.record_finding("ecdh-plain-key")
    assert not strict.locate_refusal(at("shop.Orders"))
    assert [each["scopes"] for each in report_of(collect(home))["refused"]] == [["shop.Orders"]]


def test_a_finding_about_a_new_key_gets_its_place_also_if_the_call_then_fails(home, strict):
    strict.record_finding("not-sensitive")
    strict.locate_refusal(at("shop.Demo"))

    assert [each["scopes"] for each in report_of(collect(home))["may-be-refused"]] == [["shop.Demo"]]
