"""Each check of the probe holds for hsmbridge, can fail, and settles the finding that it names."""

from datetime import date

import pytest
from facts.fact import Door, facts_of

from bridge.engine.findings.rules.rule import Evidence
from bridge.engine.findings.rules.table import FINDINGS, RULES_BY_INTERFACE
from bridge.production.collection import collect
from probe import stand_ins
from probe.probing import STRICT, probe
from probe.stand_ins import ENCRYPTS_WITHOUT_LABELS, FAILS_ONCE, IGNORES_OAEP_LABELS, LACKS_ONE_NAME, stand_in
from support.cli.command import ADMIN, ALICE, answer, run
from support.server.daemon import Daemon, serving
from support.short_folder import short_folder

pytestmark = pytest.mark.programs

FACTS = facts_of(Door.JAVA)
FINDING_OF = {fact.name: fact.finding for fact in FACTS if fact.finding}
NAMED = set(FINDING_OF.values())
OF_EC_KEYS = ["EcdsaInTls", "EcdsaWithoutProvider"]

NO_SAFE_CALL = {
    "credentials-not-latin1": "it would write the password to a file, and try it in a form that may be wrong",
    "kept-login": "it is about a login that only hsmbridge lends",
    "other-jdk": "it is about AWS's support, not about an answer",
    "tested-algorithm": "it is about what a program does next",
    "wrong-address": "it is about hsmbridge's own JVM",
}
WITHOUT_A_KEY = [
    "EdwardsKeyType",
    "Md5Signature",
    "MlDsaSetNames",
    "NamesByOid",
    "NoP1363Format",
    "ParametersOfAlgorithms",
    "ShortNames",
    "WrongTypeOfAttribute",
]


def test_every_inferred_finding_has_a_check_unless_no_safe_call_settles_it():
    inferred = {rule.name for rule in RULES_BY_INTERFACE["JCE"] if rule.evidence is Evidence.INFERRED}

    assert inferred - NAMED == NO_SAFE_CALL.keys()


@pytest.mark.parametrize("finding", sorted(NAMED))
def test_a_rule_names_a_check_that_settles_it(finding):
    assert FINDINGS[finding].fact in [f"java/{name}.java" for name in FINDING_OF if FINDING_OF[name] == finding]


def test_the_checks_cause_the_findings_that_they_name(daemon, out):
    answer(run(daemon.home, ADMIN, "configure", "--enable-clear-key-extraction-in-software"))

    probed = probe(daemon.home, out, "--persistent-keys", "--only", *FINDING_OF)

    assert {probed.check(name)["refused"] for name in FINDING_OF} == {False}
    # Only keytool causes the first, and only a search with the constant the second.
    assert NAMED - {each.name for each in collect(daemon.home)} == {"keytool-other-secret", "extra-members"}


@pytest.mark.parametrize("mode", ["fips", "non-fips"])
def test_hsmbridge_differs_in_nothing_and_shows_its_mode(mode, out):
    with short_folder() as folder:
        home = folder / "home"
        assert run(home, ADMIN | ALICE, "init", "--mode", mode, "--hsms", "2", "--as-aws").exit_code == 0
        with serving(Daemon(home)):
            probed = probe(home, out, "--persistent-keys")
        assert answer(run(home, ALICE, "key", "list"))["matched_keys"] == []

    assert probed.code == 0, probed.output
    assert sorted(probed.having("same") + probed.having("skipped")) == [fact.name for fact in FACTS]
    assert probed.having("skipped") == ["MlDsaInClear"]
    assert probed.result["mode"] == mode
    assert probed.result["clients"] == {"java": "5.18.0"}
    assert abs((date.fromisoformat(probed.result["date"]) - date.today()).days) <= 1
    assert probed.result["emulated"] is True
    assert "measured against hsmbridge itself" in probed.output


def test_a_given_mode_counts_against_the_answers(daemon, out):
    probed = probe(daemon.home, out, "--mode=FIPS", "--only", "TripleDesKey")

    assert probed.code == 1
    assert probed.having("different") == ["TripleDesKey"]


def test_nothing_that_needs_a_key_is_settled_if_the_cluster_creates_none(daemon, out):
    answer(run(daemon.home, {}, "fault", "--fail", "generate"))
    imported = ["ImportOfRsa1024", "ImportWithoutPrivateExponent"]

    probed = probe(daemon.home, out, **STRICT)

    assert probed.code == 1
    assert probed.having("different") == []
    assert probed.having("same") == sorted(WITHOUT_A_KEY + imported)
    assert "refused" not in probed.check("OaepLabel")


@pytest.mark.parametrize(
    ("operation", "checks"),
    [
        ("sign", ["EcdsaInTls", "EcdsaWithSha1", "EcdsaWithoutProvider", "HmacOfTooMuch", "SignWithoutPermission"]),
        ("wrap", ["WrapOfKeyThatStays", "WrapOfSoftwareKey", "WrapWithTrusted"]),
        ("unwrap", ["CbcUnwrapWithZeroIv", "ChangedWrappedKey", "UnwrapWithoutTrust"]),
        ("import", ["MoreKeySpecs", "SoftwareKeyInInit"]),
        ("derive", ["EcdhWithoutKdf", "Hkdf", "HmacKdf"]),
        ("decrypt", ["GcmWrongTag", "OaepLabel", "OaepWithOneHash", "OaepWithTwoHashes"]),
    ],
)
def test_an_operation_that_always_fails_is_no_refusal(daemon, out, operation, checks):
    answer(run(daemon.home, {}, "fault", "--fail", operation, "--code", "FUNCTION_FAILED"))

    probed = probe(daemon.home, out, "--only", *checks, **STRICT)

    assert probed.having("not-settled") == checks


def test_a_full_hsm_settles_nothing_about_persistent_keys(daemon, out):
    answer(run(daemon.home, {}, "fault", "--full"))
    checks = ["StoreImportsHmacKey", "StoreMakesKeysPersistent", "TwoKeysWithOneId"]

    assert probe(daemon.home, out, "--persistent-keys", "--only", *checks).having("not-settled") == checks


def test_a_refusal_that_does_not_come_again_settles_nothing(daemon, out, tmp_path):
    probed = probe(daemon.home, out, "--only", "RsaWithoutExponent", jar=stand_in(tmp_path / "jar", FAILS_ONCE))

    assert probed.having("not-settled") == ["RsaWithoutExponent"]
    assert probed.check("RsaWithoutExponent")["seen"].endswith("then works")


def test_parameters_that_only_some_modes_refuse_settle_nothing(daemon, out, tmp_path):
    probed = probe(daemon.home, out, "--only", "OaepLabel", jar=stand_in(tmp_path / "jar", ENCRYPTS_WITHOUT_LABELS))

    assert probed.check("OaepLabel")["seen"] == "of 6 ways, only these work: OAEPPadding, decrypt, unwrap"
    assert "refused" not in probed.check("OaepLabel")


@pytest.mark.parametrize(
    ("change", "check", "is_refused"),
    [
        # SunEC can sign with a key that it reads in clear, but production's keys stay in the HSM.
        (stand_ins.LETS_SUNEC_TAKE_KEYS, "EcdsaWithoutProvider", True),
        (stand_ins.LETS_SUNEC_TAKE_KEYS, "EcdsaInTls", True),
        (stand_ins.SECOND_PROVIDER_IS_EMPTY, "SecondProvider", True),
        (stand_ins.STORES_NO_HMAC_SHA1, "StoreImportsHmacKey", None),
    ],
    ids=["clear keys", "clear keys in TLS", "second provider", "one kind of HMAC"],
)
def test_a_finding_is_not_removed_by_its_easiest_form(daemon, out, tmp_path, change, check, is_refused):
    answer(run(daemon.home, ADMIN, "configure", "--enable-clear-key-extraction-in-software"))

    probed = probe(daemon.home, out, "--persistent-keys", "--only", check, jar=stand_in(tmp_path / "jar", change))

    assert probed.check(check).get("refused") is is_refused
    assert "control" not in probed.check(check)["seen"]


def test_a_finding_with_several_ways_needs_one_answer_for_all(daemon, out, tmp_path):
    jar = stand_in(tmp_path / "jar", LACKS_ONE_NAME, IGNORES_OAEP_LABELS)

    probed = probe(daemon.home, out, "--only", "ShortNames", "OaepLabel", jar=jar)

    assert probed.having("not-settled") == ["ShortNames"]
    assert "Mac AES-CMAC" not in probed.check("ShortNames")["seen"]
    assert "Cipher AES," in probed.check("ShortNames")["seen"]
    assert probed.check("OaepLabel")["refused"] is True


def with_security_property(line, folder):
    (folder / "own.security").write_text(line)
    return {"JDK_JAVA_OPTIONS": f"-Djava.security.properties={folder / 'own.security'}"}


def test_the_hsm_signs_at_both_ends_of_both_handshakes(daemon, out):
    certificates = 2

    assert probe(daemon.home, out, "--only", "EcdsaInTls").having("same") == ["EcdsaInTls"]
    report = run(daemon.home, {}, "report", "--verbose").stdout

    assert f"{certificates + 2 * 2} sign EC" in " ".join(report.split())
    assert "provider-by-key-ec" in report


def test_a_jvm_that_prefers_cloudhsm_settles_nothing_about_ec_keys(daemon, out, tmp_path):
    preferring = with_security_property("jdk.security.provider.preferred=Group.SHA2ECDSA:CloudHSM", tmp_path)

    probed = probe(daemon.home, out, "--only", *OF_EC_KEYS, **preferring)

    for name in OF_EC_KEYS:
        assert probed.check(name)["outcome"] == "skipped"
        assert "before SunEC" in probed.check(name)["seen"]


def test_a_jvm_that_forbids_a_protocol_settles_nothing_about_tls(daemon, out, tmp_path):
    forbidding = with_security_property("jdk.tls.disabledAlgorithms=TLSv1.2", tmp_path)

    probed = probe(daemon.home, out, "--only", "EcdsaInTls", **forbidding)

    assert probed.check("EcdsaInTls")["seen"].startswith("its control has failed")
    assert "refused" not in probed.check("EcdsaInTls")
