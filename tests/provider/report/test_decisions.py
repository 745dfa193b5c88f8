"""The provider cannot create an exception without saying what it means for the report, nor let one pass unseen."""

import os
import re
import subprocess
from pathlib import Path

import pytest

from bridge.engine.findings.rules.rule import Effect
from bridge.engine.findings.rules.table import FINDINGS
from bridge.jvm import find_jdk, jar_path
from support.paths import ROOT
from support.short_lived import QUICK_START

# The errors of the packages that find and reach an HSM are about no call of the program.
PACKAGES = ("com", *(f"io/hsmbridge/{name}" for name in ("spi", "key", "connection", "engine", "finding")))
SOURCES = [file for package in PACKAGES for file in (ROOT / "java/src/main/java" / package).rglob("*.java")]

SAMPLE = """class Sample {
  Exception bare = new Exception("no");
  Exception nullCause = new Exception("no", null);
  java.util.function.Supplier<Exception> reference = Exception::new;
  Exception subclass = new Exception() {};
  Exception wrapped = java.util.Objects.requireNonNull(new Exception());
  Exception decided = io.hsmbridge.finding.Refusal.ofAnyProvider(new Exception());
  Exception converted = new Exception("no", decided);
}"""

NOTHING_TO_RECORD = {
    "HsmCipher.engineGetBlockSize",
    "HsmCipher.engineGetIV",  # the strict mode never refuses its finding
    "HsmCipher.engineSetMode",  # it answers JCA's search for a service, which getService has recorded
    "HsmKeyStoreSpi.engineGetCertificateAlias",
    "HsmMac.engineGetMacLength",
    "HsmMac.engineReset",
    "HsmSecureRandom.engineSetSeed",
    "HsmSignature.engineGetParameters",
    "SoftwareParameters.engineToString",
}
"""The entry methods that cannot fail, or whose failure is recorded elsewhere."""

ENTRY_SAMPLE = """abstract class Sample extends java.security.SignatureSpi {
  io.hsmbridge.connection.Failures failures;
  java.security.KeyPairGeneratorSpi ofJdk;

  protected byte[] engineSign() { throw failures.record("sign", new IllegalStateException()); }
  protected boolean engineVerify(byte[] signature) { return engineSign() == signature; }
  protected void engineUpdate(byte one) { failures.joinSearch(); }
  protected void engineInitSign(java.security.PrivateKey key) { ofJdk.generateKeyPair(); }
  protected void engineInitVerify(java.security.PublicKey key) { /* failures.record */ }
  void engineHelper() {}

  abstract static class Pairs extends java.security.KeyPairGenerator {
    Pairs() { super("RSA"); }
    public java.security.KeyPair generateKeyPair() { return null; }
  }
}"""


def found_by(check: str, classes: Path, *sources: Path) -> list[str]:
    command = [find_jdk() / "bin/java", *QUICK_START, "-cp", f"{jar_path()}{os.pathsep}{classes}", check]
    ran = subprocess.run([*command, *sources], capture_output=True, text=True, check=True)
    assert "error" not in ran.stderr
    return ran.stdout.splitlines()


def test_each_exception_has_a_decision_or_a_cause(classes):
    assert found_by("Undecided", classes, *SOURCES) == [], "pass it to a method of Refusal"


def test_the_check_finds_each_other_way(classes, tmp_path):
    sample = tmp_path / "Sample.java"
    sample.write_text(SAMPLE)

    assert found_by("Undecided", classes, sample) == [f"{sample}:{line}" for line in range(2, 7)]


def test_each_entry_method_records_its_failures(classes):
    assert set(found_by("Unrecorded", classes, *SOURCES)) == NOTHING_TO_RECORD, "call failures.record in a catch block"


def test_the_check_finds_each_entry_method_that_records_nothing(classes, tmp_path):
    sample = tmp_path / "Sample.java"
    sample.write_text(ENTRY_SAMPLE)

    assert found_by("Unrecorded", classes, sample) == [
        "Sample.engineUpdate",
        "Sample.engineInitSign",
        "Sample.engineInitVerify",
        "Pairs.generateKeyPair",
    ]


@pytest.mark.parametrize(
    ("method", "effect"), [(r"Refusal\.attach", Effect.REFUSE), (r"\b(?:noted|Notice\.note)", Effect.TELL)]
)
def test_each_decision_names_a_finding_with_its_effect(method, effect):
    text = "".join(file.read_text(encoding="utf-8") for file in SOURCES)

    assert {FINDINGS[name].effect for name in re.findall(rf'{method}\(\s*"(.*?)"', text)} == {effect}
