"""A team controls its findings in hsmbridge.properties, and keeps its own extensions. See ``cases/Gate.java``."""

import re

import pytest

from support.needs import needs
from support.sarif import positions

pytestmark = needs("mvn")

FILE = """
user.orders = test-password
accept.ecdsa-p1363@App = Only for browsers
accept.software-key-in-init@App = A constant of the protocol
accept.ecdh-plain-key@Gate.Ecdh = An old partner
expect.ecdh-plain-key@Gate.Scoped = A negative test
accept.hkdf@com.example = Long gone
reject.label-in-use = We find keys by their label
report-folder = target/reports
"""
OWN_EXTENSION = {
    "META-INF/services/org.junit.jupiter.api.extension.Extension": b"Gate$Own",
    "suite.properties": b"junit.jupiter.extensions.autodetection.enabled = true",
}
ONE_RELEASE = pytest.mark.parametrize("junit", ["compiled"], indirect=True)


@pytest.fixture(scope="module")
def run(junit):
    for name in ("App.java", "Program.java", "Gate.java"):
        (junit.project / name).touch()
    return junit.run("Gate$Scoped", file=FILE)


@ONE_RELEASE
def test_only_the_accepted_class_passes(run):
    assert run.marks("Gate$Scoped.") == {
        "agreesInTheAcceptedClass": ".",
        "hasANote": ".",
        "isRefusedInAnotherClass": ".",
        "reusesALabel": "F",
        "signsInAnotherClass": "F",
        "signsInTheAcceptedClass": ".",
        "usesASoftwareKey": ".",
        "usesASoftwareKeyItself": "F",
    }


@ONE_RELEASE
@pytest.mark.parametrize(
    ("test", "line"),
    [
        ("signsInAnotherClass", "expect.ecdsa-p1363@Program"),
        ("usesASoftwareKeyItself", "accept.software-key-in-init@Gate"),
        ("reusesALabel", "accept.label-in-use@App"),
    ],
)
def test_a_failure_has_the_narrowest_line(run, test, line):
    assert f"\n  {line} = REASON\n" in run.traces[f"Gate$Scoped.{test}"][0]


@ONE_RELEASE
def test_a_wrong_sum_does_not_point_to_the_hsm(junit):
    run = junit.run("Gate$Sum", file="user.orders = test-password")

    (trace,) = run.traces["Gate$Sum.addsWrongly"]
    assert "expected: <5>" in trace
    assert "What the HSM saw" not in trace


@ONE_RELEASE
def test_the_report_names_the_line_that_accepted_nothing(run):
    assert re.findall(r"(?m)^  accept\..*", run.errors) == ["  accept.hkdf@com.example"]
    assert run.end == ""


@ONE_RELEASE
def test_the_output_has_the_notes_of_a_test_that_passes(run):
    (note,) = (each for each in run.notes if each.startswith("null-encoding: "))

    assert re.search(r", at Gate\$Scoped.hasANote\(Gate.java:\d+\)$", note)


@ONE_RELEASE
def test_the_folder_has_sarif_and_markdown(run, junit):
    folder = junit.project / "target/reports"

    assert {(name, file) for name, file, _ in positions((folder / "hsmbridge.sarif").read_text())} == {
        ("ecdsa-p1363", "Program.java"),
        ("label-in-use", "App.java"),
        ("null-encoding", "Gate.java"),
        ("software-key-in-init", "Gate.java"),
    }
    assert (folder / "hsmbridge.md").read_text().startswith("### hsmbridge: This would fail in production.")


@pytest.mark.parametrize("junit", ["compiled", "newest"], indirect=True)
def test_only_what_turns_detection_on_gets_the_projects_extension(junit):
    classes = ("WithLauncher", "WithoutOwn", "Detecting", "Plain", "DetectingByResource", "Nested")

    run = junit.run(*(f"Gate${name}" for name in classes), file="", beside=OWN_EXTENSION)

    assert run.marks("Gate$") == {
        "WithLauncher.runsOtherTests": ".",
        "WithOwn.hasBothExtensions": "....",
        "WithoutOwn.hasOnlyOurs": "...",
    }


@pytest.mark.parametrize("junit", ["oldest"], indirect=True)
def test_suites_work_with_a_junit_that_has_no_resources_for_them(junit):
    assert junit.run("Gate$Plain", file="").marks("Gate$") == {"WithoutOwn.hasOnlyOurs": "."}
    assert junit.run("Gate$Detecting", file="", beside=OWN_EXTENSION).failures() == {}
