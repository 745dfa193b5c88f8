"""What a twin takes from the probe's results. tests/probe has the real probe, and what becomes of the verdicts."""

import json

import pytest

from bridge.engine import HsmError
from bridge.twin.summary import summary
from twin.outputs import FIPS_CLUSTER, plan_from


def check(name, finding="", refused=None, outcome="same"):
    return {"interface": "java", "name": name, "outcome": outcome, "finding": finding or None, "refused": refused}


def result(*checks, **more):
    head = {"hsmbridge-probe": 1, "date": "2026-12-31", "emulated": False, "mode": None}
    return head | {"clients": {"java": "5.18.0"}, "checks": list(checks)} | more


REFUSES_LABELS = check("OaepLabel", "oaep-label", True, "different")
ALLOWS_LABELS = check("OaepLabel", "oaep-label", False)


def test_the_summary_says_what_is_settled(tmp_path):
    plan = plan_from(tmp_path, result(REFUSES_LABELS, check("Hkdf", "hkdf", False)), FIPS_CLUSTER)

    assert summary(plan, None)[1:] == [
        "The probe (2026-12-31, client 5.18.0) has settled 2 findings.",
        "Your cluster refuses: oaep-label.",
        "Your cluster allows, so they are no findings: hkdf.",
    ]
    assert plan.notes == ()


def test_other_differences_are_named_once(tmp_path):
    other = check("PssSalt", outcome="different")

    plan = plan_from(tmp_path, result(other, REFUSES_LABELS), result(other, date="2027-01-01"))

    assert plan.notes == ("In the twin, no verdict changes for other checks in which your cluster differs: 'PssSalt'.",)


@pytest.mark.parametrize(
    "second",
    [
        ALLOWS_LABELS,
        check("Other", "oaep-label", True, "not-settled"),
        check("Other", "oaep-label", outcome="skipped"),
    ],
    ids=lambda second: second["outcome"],
)
def test_all_checks_of_a_finding_must_agree(tmp_path, second):
    assert plan_from(tmp_path, result(REFUSES_LABELS, second)).probed.refused == {}


def of_ec_keys(**refused):
    outcomes = {True: "different", False: "same"}
    return result(*(check(name, "provider-by-key-ec", seen, outcomes[seen]) for name, seen in refused.items()))


@pytest.mark.parametrize("is_refused", [True, False])
@pytest.mark.parametrize(
    "names", [["EcdsaInTls", "EcdsaWithoutProvider"], ["EcdsaWithoutProvider"]], ids=["both", "0.8.0"]
)
def test_the_checks_of_ec_keys_settle_their_finding_if_they_agree(tmp_path, names, is_refused):
    plan = plan_from(tmp_path, of_ec_keys(**dict.fromkeys(names, is_refused)))

    assert plan.probed.refused == {"provider-by-key-ec": is_refused}


def test_the_finding_of_ec_keys_stays_if_only_tls_works(tmp_path):
    plan = plan_from(tmp_path, of_ec_keys(EcdsaInTls=False, EcdsaWithoutProvider=True))

    assert plan.probed.refused == {}
    (note,) = plan.notes
    assert "your cluster differs: 'EcdsaWithoutProvider'" in note


def test_a_mode_that_only_the_probe_knows_is_named(tmp_path):
    plan = plan_from(tmp_path, result(REFUSES_LABELS, mode="fips"))

    assert plan.probed.refused == {"oaep-label": True}
    assert plan.notes == ("In the twin, the mode is NON_FIPS, but the probe has measured FIPS: see `--mode`.",)


def test_calls_that_do_not_link_are_said_once(tmp_path):
    classes = {"do-not-link": ["A: void put(); hsmbridge has Object put()"], "only-aws": ["Internal"]}

    (note,) = plan_from(tmp_path, result(classes=classes), result(classes=classes, date="2027-01-01")).notes

    assert "NoSuchMethodError" in note


def test_results_add_up(tmp_path):
    skipped = check("OaepLabel", "oaep-label", outcome="skipped")

    plan = plan_from(tmp_path, result(REFUSES_LABELS), result(skipped, check("Hkdf", "hkdf", False)))

    assert plan.probed.refused == {"hkdf": False, "oaep-label": True}


@pytest.mark.parametrize(
    ("contents", "reason"),
    [
        ([result(REFUSES_LABELS, emulated=True)], "measured against hsmbridge itself"),
        ([result(ALLOWS_LABELS, mode="non-fips"), FIPS_CLUSTER], "in another mode than that of your cluster's file"),
        ([result(REFUSES_LABELS), result(ALLOWS_LABELS)], "results disagree, so keep only the newest: 'oaep-label'"),
        ([result(check("New", "of-the-future", False))], "cannot settle are left out: 'of-the-future'"),
        ([result(check("Forged", "key-usage", False))], "cannot settle are left out: 'key-usage'"),
        ([result(check("Forged", "fips-triple-des", False))], "cannot settle are left out: 'fips-triple-des'"),
    ],
)
def test_what_settles_nothing_is_said(tmp_path, contents, reason):
    plan = plan_from(tmp_path, *contents)

    assert plan.probed.refused == {}
    (note,) = plan.notes
    assert reason in note


@pytest.mark.parametrize(
    ("content", "cause"),
    [
        (result(**{"hsmbridge-probe": 2}), "another version of hsmbridge"),
        (result(**{"hsmbridge-probe": "1"}), "takes a whole number"),
        (result(checks=None), "lacks 'checks'"),
        (result(emulated=None), "lacks 'emulated'"),
        (result(emulated="false"), "'emulated' takes true or false"),
        (result(date="yesterday"), "'date' takes a day"),
        (result(mode="strict"), "'mode' takes non-fips or fips"),
        (result(clients={"java": "5\n::error::"}), "'java' takes one short word"),
        (result(check("OaepLabel", "oaep-label")), "'refused' takes true or false"),
        (result(check("OaepLabel", outcome="passed")), "'outcome' takes same, different"),
        ({"tests": 3, "checks": [{"name": "OaepLabel"}]}, "has no users, keys or cluster.*the probe's result"),
    ],
)
def test_a_foreign_file_is_refused_with_its_cause(tmp_path, content, cause):
    with pytest.raises(HsmError, match=rf"0\.json, line \d+, column \d+: .*{cause}"):
        plan_from(tmp_path, content)


def test_a_result_that_is_cut_anywhere_is_refused(tmp_path):
    whole = json.dumps(result(REFUSES_LABELS, check("Hkdf", "hkdf", False)), indent=2)

    for at in range(1, len(whole)):
        with pytest.raises(HsmError, match="cut"):
            plan_from(tmp_path, whole[:at])
        with pytest.raises(HsmError, match=r"0\.json"):
            plan_from(tmp_path, whole[at:])
