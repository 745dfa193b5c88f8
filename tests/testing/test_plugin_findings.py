"""Findings that fail a test of pytest, in a separate process, as a user runs it."""

import json
import re
import shutil
import subprocess
import sys
from xml.etree import ElementTree

import pytest

from support.run_files import publish
from support.sarif import positions
from support.short_lived import compile_java
from testing.pytest_runs import run

pytestmark = pytest.mark.programs

TESTS = """
import unittest

import jpype
import pytest

P1363 = "SHA256withECDSAinP1363Format"


def test_clean(cloudhsm):
    pass


@pytest.mark.cloudhsm(as_aws=False)
def test_refused(cloudhsm_provider):
    jpype.JClass("java.security.Signature").getInstance(P1363, cloudhsm_provider)


@pytest.mark.cloudhsm(accept={"ecdsa-p1363": "Only in tests"})
def test_accepted(cloudhsm_provider):
    jpype.JClass("java.security.Signature").getInstance(P1363, cloudhsm_provider)


def test_accepted_by_ini(cloudhsm):
    cloudhsm.session.record_finding("short-names")


@pytest.mark.cloudhsm(fail_on="fails")
def test_doubt(cloudhsm):
    cloudhsm.session.record_finding("hkdf")


def test_own_error(cloudhsm):
    cloudhsm.session.record_finding("hkdf")
    raise ValueError("its own")


@pytest.mark.usefixtures("cloudhsm")
class Case(unittest.TestCase):
    @pytest.fixture(autouse=True)
    def derives(self, cloudhsm):
        cloudhsm.session.record_finding("hkdf")

    def test_unittest(self):
        self.assertEqual(1, 2)


@pytest.fixture
def derives_later(cloudhsm):
    yield
    cloudhsm.session.record_finding("hkdf")


def test_teardown(derives_later):
    pass


@pytest.mark.cloudhsm(accept={"hkfd": "A typo"})
def test_typo(cloudhsm):
    pass
"""

AWS = """
import pytest


def begin_import(aws_endpoint):
    kms = aws_endpoint.client("kms")
    key = kms.create_key(Origin="EXTERNAL")["KeyMetadata"]["KeyId"]
    kms.get_parameters_for_import(KeyId=key, WrappingAlgorithm="RSA_AES_KEY_WRAP_SHA_256", WrappingKeySpec="RSA_2048")


@pytest.mark.cloudhsm(as_aws=False)
def test_refused(aws_endpoint):
    begin_import(aws_endpoint)
    aws_endpoint.reset()


@pytest.mark.cloudhsm(accept={"rsa-aes-for-secrets": "Only in tests"})
def test_accepted(aws_endpoint):
    aws_endpoint.reset()
    begin_import(aws_endpoint)


@pytest.mark.cloudhsm(fail_on="never")
def test_no_longer_accepted(aws_endpoint):
    with pytest.raises(Exception, match="rsa-aes-for-secrets"):
        begin_import(aws_endpoint)
"""

KEPT_CLIENT = """

@pytest.fixture(scope="session")
def kept():
    endpoints = []
    yield endpoints
    with pytest.raises(Exception, match="rsa-aes-for-secrets"):
        begin_import(endpoints[0])


def test_keeps_it(aws_endpoint, request):
    request.getfixturevalue("kept").append(aws_endpoint)
"""

IN_JAVA = """
from jpype import JClass


def new_key(provider):
    return JClass("javax.crypto.KeyGenerator").getInstance("AES", provider).generateKey()


def test_is_sound(cloudhsm_provider):
    assert new_key(cloudhsm_provider).getEncoded() is None


def test_lacks_the_algorithm(cloudhsm_provider):
    JClass("java.security.Signature").getInstance("SHA256withECDSAinP1363Format", cloudhsm_provider)


def test_loses_the_iv(cloudhsm_provider):
    cipher = JClass("javax.crypto.Cipher").getInstance("AES/GCM/NoPadding", cloudhsm_provider)
    cipher.init(1, new_key(cloudhsm_provider), JClass("javax.crypto.spec.GCMParameterSpec")(128, bytes(12)))
    cipher.doFinal(b"data")
"""

SIGNER = """import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
public class Signer {
  public static void main(String[] arguments) throws Exception {
    java.security.Signature.getInstance("SHA256withECDSAinP1363Format", new CloudHsmProvider());
  }
}
"""

PROGRAM = """
import subprocess


def test_program(cloudhsm):
    subprocess.run(["hsmbridge", "java", "Signer.java"], check=True)
"""

SUBTESTS = """
import unittest

import pytest


def test_subtest(cloudhsm, subtests):
    cloudhsm.session.record_finding("hkdf")
    with subtests.test("optional"):
        pytest.skip("not here")


class Case(unittest.TestCase):
    @pytest.fixture(autouse=True)
    def derives(self, cloudhsm):
        cloudhsm.session.record_finding("hkdf")

    def test_unittest(self):
        with self.subTest("optional"):
            self.skipTest("not here")


def test_skipped(cloudhsm):
    cloudhsm.session.record_finding("hkdf")
    pytest.skip("not here")
"""

XFAIL = """
import pytest


@pytest.mark.xfail(strict=True)
def test_strict(cloudhsm):
    cloudhsm.session.record_finding("hkdf")


@pytest.mark.xfail
def test_lenient(cloudhsm):
    cloudhsm.session.record_finding("hkdf")


@pytest.mark.xfail(strict=True)
def test_own_error(cloudhsm):
    cloudhsm.session.record_finding("hkdf")
    raise ValueError
"""

DOUBT = """
def test_doubt(cloudhsm):
    cloudhsm.session.record_finding("hkdf")
"""

USES = """
import pytest


@pytest.mark.cloudhsm(fail_on="never")
def test_uses(cloudhsm):
    cloudhsm.session.record_finding("hkdf")
    reported = cloudhsm.report()["uses"]
    assert "hkdf" in [name for name, *_ in reported]

    cloudhsm.close()
    assert cloudhsm.report()["uses"] == reported
"""


def problems(file):
    """Return the elements for failures and errors in a file of --junitxml, by the name of their test."""
    cases = ElementTree.parse(file).iter("testcase")  # noqa: S314 - pytest has just written it
    return {case.get("name"): problem for case in cases for problem in case if problem.tag != "properties"}


@pytest.mark.parametrize("workers", ["0", "1"])
def test_a_finding_fails_its_test(machine, tmp_path, workers):
    ini = "[pytest]\ncloudhsm_accept =\n  short-names = A library = old"
    (tmp_path / "pytest.ini").write_text(ini)
    run(machine, tmp_path, TESTS, "-n", workers, "--junitxml=junit.xml", "--cloudhsm-report=report.json")

    found = problems(tmp_path / "junit.xml")
    assert {name: problem.tag for name, problem in found.items()} == {
        "test_refused": "failure",
        "test_own_error": "failure",
        "test_unittest": "failure",
        "test_teardown": "error",
        "test_typo": "error",
    }
    assert "This would fail in production. " in found["test_refused"].get("message")
    assert found["test_refused"].text.count("  Remedy: ") == 1
    assert 'accept={"ecdsa-p1363": "REASON"}' in found["test_refused"].text
    assert found["test_own_error"].get("message") == "ValueError: its own"
    assert "  Place: test_it.py::test_own_error" in found["test_own_error"].text
    assert "1 != 2" in found["test_unittest"].get("message")
    assert "(hkdf)" in found["test_unittest"].text
    assert "Did you mean hkdf?" in found["test_typo"].text

    accepted = json.loads((tmp_path / "report.json").read_text())["accepted"]
    assert [each["reason"] for each in accepted] == ["Only in tests", "A library = old"]


GATE = """
import pytest
from jpype import JClass


@pytest.mark.parametrize("name", ["Demo", "Orders"])
def test_signs(cloudhsm_provider, name):
    JClass(name).sign()


@pytest.mark.parametrize("text", ["<b>&\\x01]]>"])
def test_has_a_note(cloudhsm, text):
    cloudhsm.session.record_finding("provider-rule", text)
"""
SIGNS = (
    'public class %s { public static void sign() throws Exception { java.security.Signature.getInstance("%s", "%s"); }}'
)


def test_the_file_accepts_one_class_and_the_results_are_in_xml_and_sarif(machine, tmp_path):
    for name in ("Demo", "Orders"):
        (tmp_path / f"{name}.java").write_text(SIGNS % (name, "SHA256withECDSAinP1363Format", "CloudHSM"))
    compile_java(list(tmp_path.glob("*.java")), tmp_path / "classes")
    (tmp_path / "file").write_text("accept.ecdsa-p1363@Demo = A demo\naccept.hkdf = Gone\nreport-folder = out")

    output = run(machine, tmp_path, GATE, "--cloudhsm-properties=file", "--cloudhsm-classpath=classes", "--junitxml=x")

    assert list(problems(tmp_path / "x")) == ["test_signs[Orders]"]
    assert "  accept.ecdsa-p1363@Orders = REASON\n" in output
    assert "accepted nothing in these tests\n  accept.hkdf\n" in output
    refusal, note = (each.get("value") for each in ElementTree.parse(tmp_path / "x").iter("property"))  # noqa: S314
    assert refusal.endswith(", at Orders.sign(Orders.java:1)")
    assert note.endswith("(<b>&\\u0001]]>).")
    assert positions((tmp_path / "out/hsmbridge.sarif").read_text()) == [
        ("ecdsa-p1363", "Orders.java", 1),
        ("provider-rule", "test_it.py", 12),
    ]


def test_a_failure_names_the_line_of_the_program_that_the_test_has_started(machine, tmp_path):
    (tmp_path / "Signer.java").write_text(SIGNER)
    run(machine, tmp_path, PROGRAM, "--cloudhsm-fail-on=fails", "--junitxml=junit.xml")
    assert "  Place: Signer.main(Signer.java:4)" in problems(tmp_path / "junit.xml")["test_program"].text


def test_findings_of_aws_fail_their_test_too(machine, tmp_path):
    run(machine, tmp_path, AWS, "--junitxml=junit.xml")
    found = problems(tmp_path / "junit.xml")
    assert list(found) == ["test_refused"]
    assert "(rsa-aes-for-secrets)" in found["test_refused"].text


def test_without_options_a_lacking_algorithm_and_a_lost_iv_fail_their_tests(machine, tmp_path):
    assert failed_tests(machine, tmp_path, IN_JAVA) == ["test_lacks_the_algorithm", "test_loses_the_iv"]


def test_the_level_never_fails_no_test(machine, tmp_path):
    assert " 1 passed in " in run(machine, tmp_path, DOUBT, "--cloudhsm-fail-on=never")


def test_a_kept_client_of_aws_fails_the_run_after_the_last_test(machine, tmp_path):
    output = run(machine, tmp_path, AWS + KEPT_CLIENT, "-k", "keeps", exit_code=1)

    assert " 1 passed, " in output
    assert '--cloudhsm-expect="rsa-aes-for-secrets=REASON"' in output


@pytest.mark.parametrize(
    ("option", "message"),
    [("--cloudhsm-fail-on=always", "may-fail, fails or never"), ("--cloudhsm-accept=hkdf", "without a reason")],
)
def test_a_wrong_option_stops_the_run(machine, tmp_path, option, message):
    command = [sys.executable, "-m", "pytest", "-p", "no:hypothesispytest", option]
    ran = subprocess.run(command, cwd=tmp_path, env=machine.environment, capture_output=True, text=True)
    assert ran.returncode == pytest.ExitCode.USAGE_ERROR
    assert message in ran.stderr


@pytest.mark.parametrize("workers", ["0", "1"])
def test_a_run_without_an_hsm_keeps_the_earlier_findings(machine, tmp_path, workers):
    publish([("ecdsa-p1363", "", "", 1)], str(tmp_path / "report.json"))
    run(machine, tmp_path, "def test_nothing():\n    pass", "-n", workers, "--cloudhsm-report=report.json")
    assert json.loads((tmp_path / "report.json").read_text())["verdict"] == "fails"


def test_a_finding_ends_when_its_test_is_mended(machine, tmp_path):
    verdicts = []
    for tests in (DOUBT, "def test_doubt(cloudhsm):\n    pass"):
        run(machine, tmp_path, tests, "--cloudhsm-report=report.json")
        verdicts.append(json.loads((tmp_path / "report.json").read_text())["verdict"])
    assert verdicts == ["may-fail", "empty"]


EXPECTED = """
import pytest

def test_refused(cloudhsm):
    with pytest.raises(Exception, match="the strict mode refuses"):
        cloudhsm.session.record_finding("ecdsa-p1363")

@pytest.mark.cloudhsm(expect={"ecdsa-p1363": "A probe"})
def test_expected(cloudhsm):
    test_refused(cloudhsm)
"""


def test_an_expected_refusal_happens_and_fails_no_test(machine, tmp_path):
    output = run(machine, tmp_path, EXPECTED, "--cloudhsm-fail-on=fails", "-rf")
    assert re.findall(r"^FAILED \S+::(\w+)", output, re.MULTILINE) == ["test_refused"]
    assert '@pytest.mark.cloudhsm(expect={"ecdsa-p1363": "REASON"})' in output


def test_an_interrupted_run_is_unfinished(machine, tmp_path):
    run(machine, tmp_path, f"{DOUBT}\ndef test_stop():\n    raise KeyboardInterrupt", "--cloudhsm-report=report.json")
    assert json.loads((tmp_path / "report.json").read_text())["verdict"] == "unfinished"


@pytest.fixture
def shared_report(machine, tmp_path, monkeypatch):
    """The file of a named run, in which another program has left a finding."""
    file = tmp_path / "report.json"
    monkeypatch.setenv("HSMBRIDGE_RUN", "1")
    publish([("ecdsa-p1363", "", "Signer.java:7", 1)], str(file))
    machine.environment.update(HSMBRIDGE_RUN="1", HSMBRIDGE_REPORT=str(file))
    return file


def test_a_run_without_an_hsm_leaves_the_report_of_a_named_run(machine, tmp_path, shared_report):
    before = shared_report.read_text()
    run(machine, tmp_path, "def test_nothing():\n    pass")
    assert shared_report.read_text() == before

    machine.environment["HSMBRIDGE_RUN"] = "2"
    run(machine, tmp_path, "def test_nothing():\n    pass")
    assert shared_report.read_text() == before


@pytest.mark.parametrize("workers", ["0", "1"])
def test_pytest_adds_to_a_named_run(machine, tmp_path, shared_report, workers):
    run(machine, tmp_path, DOUBT, "-n", workers, "--cloudhsm-rate=9")
    report = json.loads(shared_report.read_text())
    assert report["verdict"] == "fails"
    assert report["rate"] == 9
    assert [count for name, _, _, count in report["uses"] if name == "hkdf"] == [1]


def test_a_killed_pytest_leaves_a_named_run_unfinished(machine, tmp_path, shared_report):
    (tmp_path / "test_it.py").write_text("import os\ndef test_killed(cloudhsm):\n    cloudhsm.close()\n    os._exit(9)")
    command = [sys.executable, "-m", "pytest", "-p", "no:hypothesispytest"]
    subprocess.run(command, cwd=tmp_path, env=machine.environment, capture_output=True)
    for left in machine.temporary.iterdir():
        shutil.rmtree(left)
    assert json.loads(shared_report.read_text())["verdict"] == "unfinished"


def failed_tests(machine, folder, tests):
    """Run tests that must have no error, and return the names of those that fail."""
    output = run(machine, folder, tests, "-rfE")
    assert "ERROR" not in output
    return re.findall(r"^FAILED \S+::(\w+)", output, re.MULTILINE)


def test_a_skip_hides_no_finding(machine, tmp_path):
    assert failed_tests(machine, tmp_path, SUBTESTS) == ["test_subtest", "test_unittest", "test_skipped"]


def test_closing_the_hsm_hides_no_finding(machine, tmp_path):
    tests = f"{DOUBT}    cloudhsm.close()\n    cloudhsm.close()"
    assert failed_tests(machine, tmp_path, tests) == ["test_doubt"]


def test_uses_returns_the_observations_as_the_report_has_them(machine, tmp_path):
    output = run(machine, tmp_path, USES)

    assert " 1 passed in " in output, output


def test_a_finding_is_not_the_failure_that_xfail_expects(machine, tmp_path):
    assert failed_tests(machine, tmp_path, XFAIL) == ["test_strict", "test_lenient", "test_own_error"]


@pytest.mark.parametrize(("options", "stays"), [([], False), (["--help"], True), (["--collect-only"], True)])
def test_a_run_that_cannot_start_is_unfinished(machine, tmp_path, options, stays):
    publish([("sign", "EC secp256r1", "", 1)], str(tmp_path / "report.json"))
    (tmp_path / "conftest.py").write_text("import nope")
    command = [sys.executable, "-m", "pytest", "-p", "no:hypothesispytest", "--cloudhsm-report=report.json", *options]
    subprocess.run(command, cwd=tmp_path, env=machine.environment, capture_output=True)
    assert json.loads((tmp_path / "report.json").read_text())["verdict"] == ("passes" if stays else "unfinished")


def test_a_worker_that_crashes_loses_no_finding_of_its_earlier_tests(machine, tmp_path):
    tests = f"import os\n{DOUBT}\ndef test_crashes():\n    os._exit(1)"

    output = run(machine, tmp_path, tests, "-n1", "--cloudhsm-report=report.json")

    assert "This report is incomplete: a worker crashed" in output
    assert "at test_it.py::test_doubt" in output
    assert json.loads((tmp_path / "report.json").read_text())["verdict"] == "unfinished"


def test_a_test_that_ends_the_run_keeps_its_findings(machine, tmp_path):
    tests = f"import pytest\n{DOUBT}    pytest.exit('enough', 0)"
    assert "at test_it.py::test_doubt" in run(machine, tmp_path, tests)
