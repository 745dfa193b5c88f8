"""From a cluster that differs from hsmbridge, through the probe's result, to the verdicts of a twin."""

import json
import re
import shutil
import subprocess
from contextlib import contextmanager
from pathlib import Path

import pytest
from facts.fact import Door, facts_of

from bridge.engine import HsmError
from bridge.engine.findings.rules.rule import Effect
from bridge.engine.findings.rules.table import FINDINGS
from bridge.jvm import find_jdk, jar_path
from bridge.testing.hsm import TemporaryHsm
from probe.probing import STRICT, probe
from probe.stand_ins import HAS_P1363, NEEDS_AN_EXPONENT, REFUSES_OAEP_LABELS, stand_in
from support import forking
from support.cli.command import ADMIN, ALICE, answer, clean_environment, run
from support.server.daemon import Daemon, running, serving
from support.short_folder import short_folder
from support.short_lived import QUICK_START

pytestmark = pytest.mark.programs

FINDING_OF = {fact.name: fact.finding for fact in facts_of(Door.JAVA) if fact.finding}
NAMED_BY_DEFAULT = [fact.name for fact in facts_of(Door.JAVA) if fact.finding and not fact.is_persistent]
SIGNS_WITH_P1363 = Path(__file__).parent / "java/SignsWithP1363.java"
THREE = ["NoP1363Format", "OaepLabel", "RsaWithoutExponent"]


@pytest.fixture(scope="module")
def measured(pristine_home, tmp_path_factory):
    """Runs against a stand-in with three other rules, and against one with none."""
    folder = tmp_path_factory.mktemp("measured")
    differing = stand_in(folder / "differing", HAS_P1363, REFUSES_OAEP_LABELS, NEEDS_AN_EXPONENT)
    alike = stand_in(folder / "alike")
    with running(pristine_home) as daemon:
        return {
            "differing": probe(daemon.home, folder / "differing.json", jar=differing, **STRICT),
            "three": probe(daemon.home, folder / "three.json", "--only", *THREE, jar=differing, **STRICT),
            "alike": probe(daemon.home, folder / "alike.json", jar=alike, **STRICT),
            "hsmbridge": probe(daemon.home, folder / "hsmbridge.json", "--only", *NAMED_BY_DEFAULT, **STRICT),
        }


@contextmanager
def twin_with(*files):
    with short_folder() as folder:
        home = folder / "home"
        options = [word for file in files for word in ("--twin", file)]
        created = run(home, ADMIN | ALICE, "init", "--as-aws=false", "--hsms", "2", *options)
        assert created.exit_code == 0, created.output
        with serving(Daemon(home)):
            yield home


def verdicts(out, *files):
    """Return the verdict and the evidence of each finding, for programs that cause all that have a check."""
    with twin_with(*files) as home:
        checks = [name for name in NAMED_BY_DEFAULT if name != "NoP1363Format"]
        assert probe(home, out, "--only", *checks).having("not-settled") == []
        java = [find_jdk() / "bin/java", *QUICK_START, "-cp", jar_path(), SIGNS_WITH_P1363]
        subprocess.run(java, env=clean_environment(home, ALICE), check=True)
        report = answer(run(home, {}, "report", "--json"))
    findings = [each for section in ("refused", "may-be-refused", "notes") for each in report[section]]
    # The probe asks for algorithms that it never uses, which no cluster settles.
    return {each["row"]: (each["verdict"], each["evidence"]) for each in findings if each["row"] != "tested-algorithm"}


def changes(before, after):
    return {name: after.get(name) for name in before | after if before.get(name) != after.get(name)}


def test_the_probe_finds_exactly_the_three_rules(measured):
    assert measured["alike"].code == 0
    assert measured["differing"].code == 1
    assert measured["differing"].having("different") == THREE
    assert measured["differing"].having("not-settled") == []
    assert "your cluster: InvalidAlgorithmParameterException: No exponent." in measured["differing"].output


def test_the_result_has_no_secret_address_or_label(measured):
    probed = measured["differing"]
    prefix = re.search(r"begin with (probe-\w+)", probed.output)[1]

    assert "10.1.2.3, SECRET" in probed.output
    assert probed.check("OaepLabel")["seen"] == "InvalidAlgorithmParameterException"
    assert not re.search(f"{prefix}|alice|10[.]1|/tmp", probed.file.read_text())


def test_a_twin_changes_exactly_those_verdicts(measured, out):
    without = verdicts(out)
    alike = verdicts(out, measured["alike"].file)
    seen = ("fails", "seen on your cluster")
    expected = {"oaep-label": seen, "rsa-without-exponent": seen, "ecdsa-p1363": None}

    assert without["oaep-label"] == ("may-fail", "inferred")
    assert without["ecdsa-p1363"] == ("fails", "documented")
    assert changes(without, verdicts(out, measured["three"].file)) == expected
    # A whole result also removes the inferred findings that both stand-ins allow.
    assert "hkdf" in without.keys() - alike.keys()
    assert changes(alike, verdicts(out, measured["differing"].file)) == expected


def test_a_result_of_hsmbridge_itself_changes_none(measured, out):
    assert verdicts(out, measured["hsmbridge"].file) == verdicts(out)


def test_the_strict_mode_then_answers_as_the_cluster_does(measured, out):
    with twin_with(measured["differing"].file) as home:
        probed = probe(home, out, **STRICT)

    assert probed.having("different") == THREE
    assert "(oaep-label, seen on your cluster)" in probed.output
    assert probed.check("OaepLabel")["seen"].startswith("InvalidAlgorithmParameterException")


def test_a_pass_names_the_findings_that_the_probe_has_removed(measured, out):
    with twin_with(measured["alike"].file) as home:
        probe(home, out, "--only", "Hkdf")

        assert "The probe has seen that your cluster allows hkdf." in " ".join(run(home, {}, "report").stdout.split())
        assert answer(run(home, {}, "report", "--json"))["allowed-by-probe"] == ["hkdf"]


def refusing_all(measured, folder):
    result = measured["alike"].result
    for check in result["checks"]:
        if "finding" in check:
            check |= {"outcome": "different", "refused": True}
    (folder / "all.json").write_text(json.dumps(result))
    return folder / "all.json"


def test_the_strict_mode_can_refuse_every_settled_refusal(measured, out, tmp_path):
    with twin_with(refusing_all(measured, tmp_path)) as home:
        answer(run(home, ADMIN, "configure", "--enable-clear-key-extraction-in-software"))
        probed = probe(home, out, "--persistent-keys", "--only", *FINDING_OF, **STRICT)

    refusals = {check: name for check, name in FINDING_OF.items() if FINDINGS[name].effect is Effect.REFUSE}
    not_refused = {name for check, name in refusals.items() if not probed.check(check).get("refused")}
    # hsmbridge refuses a cipher's name only in init, and a secret only in keytool. JCA drops a refusal in its search.
    assert not_refused == {"names-by-oid", "short-names", "keytool-other-secret", "provider-by-key-ec"}


@pytest.mark.parametrize("check", ["EcdsaInTls", "EcdsaWithoutProvider"])
@pytest.mark.parametrize(("is_refused", "verdict"), [(True, "fails"), (False, "passes")])
def test_the_result_decides_about_an_ec_key_without_a_provider(measured, out, tmp_path, check, is_refused, verdict):
    with twin_with(refusing_all(measured, tmp_path) if is_refused else measured["alike"].file) as home:
        probe(home, out, "--only", check, **STRICT)
        report = answer(run(home, {}, "report", "--json"))

    assert report["verdict"] == verdict
    assert [each["row"] for each in report["refused"]] == ["provider-by-key-ec"] * is_refused


def test_a_refused_import_leaves_no_key(measured, out, tmp_path):
    with twin_with(refusing_all(measured, tmp_path)) as home:
        probe(home, out, "--only", "MoreKeySpecs", **STRICT)
        log = run(home, ADMIN, "audit", "show").stdout

    assert log.count("CN_CREATE_OBJECT") > 0
    assert log.count("CN_CREATE_OBJECT") + log.count("CN_GENERATE_KEY") == log.count("CN_DESTROY_OBJECT")


def test_a_refusal_for_another_reason_stays_a_finding(measured, out):
    with twin_with(measured["alike"].file) as home:
        probe(home, out, "--only", "SoftwareKeyInInit", "WrapOfSoftwareKey")
        report = answer(run(home, {}, "report", "--json"))

    assert [(each["row"], each["details"]) for each in report["may-be-refused"]] == [("software-key-in-init", ["wrap"])]


def test_a_temporary_hsm_keeps_the_result_after_a_reset(measured):
    with TemporaryHsm(twin=measured["differing"].file, fail_on="never") as hsm:
        hsm.reset()
        hsm.session.record_finding("ecdsa-p1363")

        with pytest.raises(HsmError, match="oaep-label, seen on your cluster"):
            hsm.session.record_finding("oaep-label")


TESTS = """
def test_seen(cloudhsm):
    cloudhsm.session.record_finding("oaep-label")

def test_removed(cloudhsm):
    cloudhsm.session.record_finding("ecdsa-p1363")

def test_not_settled(cloudhsm):
    cloudhsm.session.record_finding("credentials-not-latin1")
"""


def test_a_seen_refusal_fails_the_test(measured, tmp_path):
    (tmp_path / "production").mkdir()
    shutil.copy(measured["differing"].file, tmp_path / "production")
    (tmp_path / "test_own.py").write_text(TESTS)
    (tmp_path / "pytest.ini").write_text("[pytest]\ncloudhsm_twin = production\ncloudhsm_fail_on = fails\n")

    command = ["-m", "pytest", "-p", "no:cacheprovider", "--show-capture=no"]
    ran = forking.run(command, clean_environment(tmp_path, {}), cwd=tmp_path)

    assert re.findall(r"FAILED test_own.py::(\w+)", ran.stdout) == ["test_seen"], ran.stdout
    assert "\n  oaep-label\n" in ran.stdout
    assert "The probe has seen this on your cluster." in ran.stdout
    assert ran.stdout.count("Your cluster refuses:") == 1
