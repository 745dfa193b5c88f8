"""A failure inside a library of which hsmbridge knows nothing shows what the HSM saw."""

import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from bridge.jvm import find_jdk, jar_path
from bridge.manual import link
from junit.runs import JUnit, jars_of
from junit.trials.running import HERE
from support.cli.command import ALICE, clean_environment
from support.docs.pages import block
from support.needs import needs
from support.server.daemon import running
from support.short_lived import QUICK_START, compile_java
from support.tampering import new_home

pytestmark = [pytest.mark.programs, needs("mvn")]

FOLDER = HERE / "unknown"
FILE = (FOLDER / "hsmbridge.properties").read_text()
HEADING = "What the HSM saw. It may or may not be the cause of this failure."
NESTED = ("Deletions", "Insistent", "Unrelated", "QuietStart", "FailedSetUp", "FailedContext", "ChainAddedLater")

CODEC = r"org\.acme\.codec\.Codec\.encode\(Codec\.java:\d+\)"
OWN = r"\(ClueCases\.java:\d+\)"


@pytest.fixture(scope="module")
def team(compiled, tmp_path_factory):
    """A project whose classes are in a folder, and whose library is a jar, as in a build."""
    work = tmp_path_factory.mktemp("unknown")
    library = compile_java(FOLDER.glob("library/**/*.java"), work / "library")
    jars = [Path(shutil.make_archive(work / "vault", "zip", library)), compiled, *jars_of("newest")]
    sources = [FOLDER / "ClueCases.java"]
    classes = compile_java(sources, work / "classes", "--release", "17", "-Xlint:all,-classfile", libraries=jars)
    return JUnit("newest", classes, jars, work)


@pytest.fixture(scope="module")
def run(team):
    return team.run(*(f"ClueCases${name}" for name in NESTED), "ClueCases", spring=True, file=FILE)


def clues_in(trace, section="In this test:"):
    """Return a section of the clues that are attached to a failure."""
    _, heading, clues = trace.partition(f"\tSuppressed: hsmbridge: {HEADING}\n")
    assert heading, trace
    return clues.partition(section)[2].partition("\n\n")[0]


@pytest.mark.parametrize(
    ("test", "fact", "place"),
    [
        ("readsBytes", "null-encoding", rf"{CODEC} via org\.acme\.vault\.Vault\.publish, called from readsBytes{OWN}"),
        ("readsBytesByReflection", "null-encoding", rf"{CODEC} via .*Vault\.publishByReflection, called from .*{OWN}"),
        ("readsBytesOnAnotherThread", "null-encoding", rf"{CODEC}, with a key from ClueCases\.key{OWN}"),
        ("letsTheJdkReadNumbers", "was asked for its bytes", rf".*Vault\.convert.*, called from .*{OWN}"),
        ("dropsARefusal", "its attribute ENCRYPT is false", rf".*Vault\.sealQuietly.*, called from .*{OWN}"),
        ("dropsARefusalOnAnotherThread", "has no certificate", rf".*Vault.*, with a key from .*withoutFile{OWN}"),
        ("loadsOnAnotherThread", "looked up, and not found", r"org\.acme\.vault\.Vault\.lambda.*, in a library"),
        ("offersNoChain", "key-without-chain", rf".*X509KeyManagerImpl.*, called from offersNoChain{OWN}"),
        ("findsNoKey", "looked up, and not found", rf"ClueCases\.key{OWN}"),
        ("makesTests", "null-encoding", rf"{CODEC} via .*, called from lambda.*{OWN}"),
    ],
)
def test_a_failure_has_the_fact_with_the_teams_line(run, test, fact, place):
    (trace,) = run.traces[f"ClueCases.{test}"]
    clues = clues_in(trace)

    assert fact in clues
    assert re.search(rf"(?m)^  Place: {place}$", clues), clues
    assert "payroll" not in clues


def test_a_key_that_was_only_looked_up_is_no_clue(run):
    (trace,) = run.traces["ClueCases.neverUsesTheKey"]

    assert "In this test" not in trace


def test_an_early_choice_of_the_provider_is_a_finding_with_the_teams_line(run):
    (trace,) = run.traces["ClueCases.choosesTheProviderEarly"]
    _, _, finding = trace.partition("(key-in-other-provider)")

    assert "give it your own signer or cipher" in finding
    assert re.search(rf"Place: .*Vault\.seal.*, called from .*{OWN}", finding), trace


def test_a_cast_of_the_key_has_a_clue_also_as_the_cause_of_another_error(run):
    (trace,) = run.traces["ClueCases.castsTheKey"]
    clue = clues_in(trace, "In the failure:")

    assert trace.startswith("java.lang.IllegalStateException")
    assert "`CloudHsmEcPrivateKey` is a key in the HSM." in clue
    assert f"your own signer or cipher (see {link('docs/java/libraries.md#a-library-casts-the-key')})" in clue


def test_a_lost_data_key_has_a_remedy_for_the_iv(run):
    (trace,) = run.traces["ClueCases.storesItsOwnIv"]

    assert re.search(r"Remedy: .* your own keyring .* `getIV\(\)`", trace), trace


@pytest.mark.parametrize(
    ("test", "finding"),
    [
        ("ClueCases.storesItsOwnIv", "gcm-iv-not-read"),
        ("ClueCases.streamsHalfABlock", "swallowed-refusal"),
        ("ClueCases$Deletions.byTheLibrary", "library-deletes-key"),
    ],
)
def test_a_loss_of_data_is_not_offered_to_be_accepted(run, test, finding):
    (trace,) = run.traces[test]

    assert finding in trace
    assert not re.search(r"accept[ .]|AcceptFinding", trace), trace


def test_an_unwrap_that_is_refused_for_its_length_has_a_remedy(run):
    (trace,) = run.traces["ClueCases.unwrapsALongKey"]

    assert "would have 512 bits" in trace
    assert "Remedy: Make the library decrypt the data key instead of unwrapping it" in trace


def test_only_a_librarys_deletion_of_a_persistent_key_is_a_finding(run):
    (trace,) = run.traces["ClueCases$Deletions.byTheLibrary"]

    assert "(library-deletes-key)" in trace
    assert run.marks("ClueCases$Deletions.") == {
        "byTheLibrary": "F",
        "byTheTeam": ".",
        "ofASessionKey": ".",
        "byTheTeamsReference": ".",
    }


def test_the_log_warns_once_that_a_key_has_no_bytes(run):
    assert run.traces["ClueCases$Insistent.readsBytesAgainAndAgain"] != [""]
    assert len(re.findall(r"(?m)^WARNING: .*EXTRACTABLE", run.errors)) == 1


def test_the_failure_stays_the_librarys_own(run):
    (trace,) = run.traces["ClueCases.readsBytes"]

    assert trace.startswith("java.lang.NullPointerException")
    block("library-clues").assert_part_of(trace)


def test_a_pin_without_a_user_is_named(run):
    (trace,) = run.traces["ClueCases.hasAPinWithoutUser"]

    assert "the PIN is `USER:PASSWORD`" in clues_in(trace)
    assert "test-password" not in trace + run.errors


def test_a_message_that_quotes_the_programs_exception_is_left_out(run):
    (trace,) = run.traces["ClueCases.hasAFailingStream"]

    assert "a secret of the stream" in trace
    assert "a secret of the stream" not in trace.partition(HEADING)[2].partition("Caused by")[0] + run.errors


def test_a_keystore_that_has_got_a_chain_has_no_note_about_its_other_key(run):
    (trace,) = run.traces["ClueCases$ChainAddedLater.offersOneChain"]

    assert "another reason" in trace
    assert "had no certificate for a private key" in clues_in(trace)
    assert "key-without-chain" not in clues_in(trace)


def test_what_another_test_has_done_is_left_out(run):
    (trace,) = run.traces["ClueCases$Unrelated.thenUsesItsKey"]

    assert "another reason" in trace
    assert HEADING not in trace


def test_a_later_test_gets_what_the_start_up_has_done(run):
    (trace,) = run.traces["ClueCases$QuietStart.thenFails"]

    assert re.search(rf"Vault\.tryToPublish.*, called from start{OWN} from <clinit>{OWN}", clues_in(trace, "Before"))


@pytest.mark.parametrize("failed", ["ClueCases$FailedSetUp", "ClueCases$FailedContext.starts"])
def test_a_start_up_that_fails_has_its_clues(run, failed):
    (trace,) = run.traces[failed]

    assert re.search(rf"Place: {CODEC} via .*, called from (start|published){OWN}", clues_in(trace))


def test_an_attached_clue_is_printed_again_only_under_gradle(team, run):
    options = ["-Dorg.gradle.test.worker=1"]
    under_gradle = team.run("ClueCases$FailedSetUp", options=options, file=FILE)

    assert HEADING not in run.errors
    assert f"ClueCases$FailedSetUp has failed. {HEADING}" in under_gradle.errors


def test_tests_without_the_file_learn_that_their_key_is_missing(team):
    run = team.run("ClueCases$Annotated", "ClueCases$Temporary")
    (annotated,) = run.traces["ClueCases$Annotated.findsNoKey"]
    _, _, printed = run.errors.partition(f"ClueCases$Temporary.findsNoKey has failed. {HEADING}")

    assert "declare their keys in `hsmbridge.properties`" in clues_in(annotated)
    assert "In this test:\n- A key was looked up, and not found." in printed


def test_preferring_the_provider_sends_the_software_keys_of_other_code_to_the_hsm(team, tmp_path):
    """The reason why the manual advises against that property, although it mends an early choice."""
    file = tmp_path / "java.security"
    file.write_text("jdk.security.provider.preferred=Cipher.AES/CBC/PKCS5Padding:CloudHSM\n")

    run = team.run("ClueCases$Preferred", options=[f"-Djava.security.properties={file}"], file=FILE)

    assert run.traces["ClueCases$Preferred.seals"] == [""]
    assert "(software-key-in-init)" in run.traces["ClueCases$Preferred.sealsWithKeyInSoftware"][0]
    assert "cloudhsm-first" not in run.errors


def test_the_report_of_another_program_has_the_same_facts(team, tmp_path):
    home = new_home(tmp_path / "home")
    environment = clean_environment(home, ALICE)

    def command(*words):
        hsmbridge = [sys.executable, "-m", "bridge.cli", *words]
        return subprocess.run(hsmbridge, env=environment, capture_output=True, text=True, check=False)

    pair = ("--curve", "secp256r1", "--public-label", "other", "--private-label", "payroll")
    assert command("key", "generate-asymmetric-pair", "ec", *pair).returncode == 0
    command("report", "--clear")
    class_path = os.pathsep.join(map(str, [jar_path(), team.classes, *team.jars]))
    with running(home):
        java = [find_jdk() / "bin" / "java", *QUICK_START, "-cp", class_path, "ClueCases", "payroll"]
        subprocess.run(java, env=environment, capture_output=True, check=True)
    report = command("report", "--check")
    text = " ".join(report.stdout.split())

    assert report.returncode == 3
    assert text.startswith("hsmbridge: The program has done no work with a key.")
    assert re.search(rf"provider-rule .* at .*{OWN} KeyStore.getEntry: KeyStoreException: The key … has no cert", text)
    assert re.search(rf"null-encoding .* at .*Vault.tryToPublish.*, called from main{OWN}", text)
    assert not any(b"payroll" in file.read_bytes() for file in (home / "uses").iterdir())


PYTEST = """
import subprocess

import jpype
import pkcs11


def test_in_this_process(cloudhsm_provider):
    keys = jpype.JClass("java.security.KeyStore").getInstance("CloudHSM")
    keys.load(None, None)
    jpype.JClass("org.acme.vault.Vault").sealQuietly(keys.getKey("payroll-sealed", None))


def test_in_a_program(cloudhsm):
    subprocess.run({java!r}, capture_output=True, check=True)
    assert False


def test_a_cast(cloudhsm_provider):
    keys = jpype.JClass("java.security.KeyStore").getInstance("CloudHSM")
    keys.load(None, None)
    jpype.JClass("org.acme.vault.Vault").secretOf(keys.getKey("payroll-spare", None))


def test_in_pkcs11(cloudhsm):
    token = pkcs11.lib(str(cloudhsm.pkcs11_library)).get_token()
    with token.open(user_pin="app:test-password") as session:
        try:
            session.get_key(label="payroll-missing")
        except pkcs11.NoSuchKey:
            session.get_key(pkcs11.ObjectClass.SECRET_KEY, label="payroll-data")[pkcs11.Attribute.VALUE]
"""


def test_a_failure_under_pytest_has_them_too(team, tmp_path):
    class_path = os.pathsep.join(map(str, [team.classes, *team.jars]))
    java = [str(find_jdk() / "bin" / "java"), "-cp", f"{jar_path()}:{class_path}", "ClueCases", "payroll-signer"]
    (tmp_path / "test_it.py").write_text(PYTEST.format(java=java))
    (tmp_path / "file").write_text(FILE)
    options = ["--cloudhsm-properties=file", f"--cloudhsm-classpath={team.jars[0]}", "--cloudhsm-fail-on=never"]
    command = [sys.executable, "-m", "pytest", "-p", "no:cacheprovider", *options]
    ran = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=False)
    _, in_process, in_program, of_cast, in_pkcs11 = ran.stdout.split(HEADING)

    assert "its attribute ENCRYPT is false" in in_process
    assert "Place: org.acme.vault.Vault.sealQuietly(" in in_process
    assert re.search(rf"Place: .*Vault\.tryToPublish.*, called from main{OWN}", in_program)
    assert "`CloudHsmEcPrivateKey` is a key in the HSM." in of_cast
    assert "looked up, and not found" in in_pkcs11
    assert "was asked for its bytes" in in_pkcs11
