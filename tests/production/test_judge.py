"""What observations mean. These tests need no HSM."""

import pytest

from bridge.engine.findings.earlier_places import place_in
from bridge.engine.findings.ivs import HAS_NO_IV
from bridge.engine.findings.observations import SET_UP, Observation, Outcome
from bridge.engine.findings.rules.table import FINDINGS, FORBIDDEN
from bridge.production.declarations import Declarations
from bridge.production.judge import REPEATS, judge
from bridge.production.report import report_of
from bridge.production.report_text import lines

IN_LIBRARY = "io.vendor.tokens.Signer.sign(Signer.java:5), called from main(App.java:9)"


def seen(name, detail="", place="", **counts):
    """Return a signature, and the outcomes of a finding."""
    outcomes = {
        Observation(name, detail, place_in(place), Outcome[outcome]): count for outcome, count in counts.items()
    }
    return {Observation("sign", "AES"): 1, **outcomes}


@pytest.mark.parametrize(
    ("observations", "verdict", "sections"),
    [
        (seen("fips-ed25519", DONE=1), "passes", "needs"),
        (seen("fips-ed25519", FORBIDDEN, REFUSED=1), "fails", "refused"),
        (seen("fips-ed25519", FORBIDDEN, REFUSED=2, FELL_BACK=2), "passes", "handled"),
        (seen("fips-ed25519", FORBIDDEN, REFUSED=2, FELL_BACK=1), "fails", "handled refused"),
        (seen("certificates", REFUSED=1), "may-fail", "may-be-refused"),
        (seen("certificate-rate", "read", DONE=9), "passes", "notes"),
        (seen("certificate-rate", "read without retries", DONE=1), "may-fail", "limits"),
        (seen("certificate-rate", "write", DONE=1), "may-fail", "limits"),
        (seen("rate", REFUSED=1, FELL_BACK=1), "may-fail", "limits"),
        (seen("ecdsa-p1363", REFUSED=1, WITHDRAWN=1), "passes", "handled"),
        (seen("ecdh-plain-key", REFUSED=2, FELL_BACK=1, WITHDRAWN=1), "fails", "handled refused"),
        (seen("ecdsa-p1363", ASKED=1), "fails", "refused"),
        (seen("ecdsa-p1363", ASKED=1, WENT_ON=1), "may-fail", "may-be-refused"),
        (seen("ecdsa-p1363", ASKED=1, WENT_ON=1, DONE=1), "fails", "refused"),
        (seen("algorithm-parameters", "", IN_LIBRARY, ASKED=2, WENT_ON=2), "passes", "notes"),
        (seen("algorithm-parameters", "", IN_LIBRARY, ASKED=2, WENT_ON=1), "may-fail", "may-be-refused notes"),
        (seen("algorithm-parameters", "", "App.a(App.java:1)", ASKED=2, WENT_ON=2), "may-fail", "may-be-refused"),
        (seen("gcm-iv-not-read", DONE=3, IV_READ=3), "passes", ""),
        (seen("gcm-iv-not-read", DONE=3, WITHDRAWN=3), "passes", ""),
        (seen("gcm-iv-not-read", DONE=3, IV_READ=2), "fails", "habits"),
        (seen("attributes-for-each-operation", "", "shop.Tokens", REPEATED=REPEATS), "may-fail", "habits"),
        (seen("attributes-for-each-operation", "", "org.apache.A.b()", REPEATED=REPEATS), "may-fail", "habits"),
        (seen("attributes-for-each-operation", "", IN_LIBRARY, REPEATED=REPEATS), "passes", "notes"),
        (seen("provider-by-key-ec", DONE=1), "may-fail", "may-be-refused"),
        (seen("gcm-iv-not-read", HAS_NO_IV, DONE=3), "passes", "notes"),
        (seen("gcm-iv-not-read", HAS_NO_IV, DONE=3, IV_READ=1), "fails", "habits"),
        (seen("lost-observations", DONE=1), "may-fail", "not-recorded"),
        ({Observation(SET_UP, "CreateCluster"): 1}, "passes", ""),
    ],
)
def test_the_verdict_and_the_sections(observations, verdict, sections):
    judgement = judge(observations)
    assert judgement.verdict == verdict
    assert [each["section"] for each in judgement.findings] == sections.split()


@pytest.mark.parametrize("name", sorted(FINDINGS.keys() - {"hsm1", "sdk3"}))
def test_no_refusal_passes_until_it_is_expected_as_the_report_says(name):
    report = report_of(seen(name, REFUSED=1))
    assert report["verdict"] != "passes"
    assert f'--expect "{name}=REASON"' in "\n".join(lines(report))
    assert judge(Declarations(expected={name: "A probe"}).applied_to(seen(name, REFUSED=1))).verdict == "passes"


def test_expecting_a_refusal_does_not_excuse_a_call_that_succeeded():
    declared = Declarations(expected={"ecdsa-p1363": "A probe"}).applied_to(seen("ecdsa-p1363", DONE=1))
    assert judge(declared).verdict == "fails"


def test_a_probe_can_be_accepted_by_the_name_that_the_report_gives_it():
    probe = seen("ecdsa-p1363", ASKED=1, WENT_ON=1)
    assert judge(Declarations({"tested-algorithm": "It falls back"}).applied_to(probe)).verdict == "passes"


def test_a_handled_refusal_demands_no_other_cluster():
    assert report_of(seen("fips-ed25519", FORBIDDEN, REFUSED=1, FELL_BACK=1))["mode"] == "any"


def test_a_pass_without_a_key_says_so():
    assert "  The run has only set up a cluster, and used no key." in "".join(
        lines(report_of({Observation(SET_UP): 1}))
    )


def test_certificates_need_the_newer_type():
    assert report_of(seen("certificates", DONE=1))["hsm-type"] == "hsm2m.medium"
