"""A new project that has nothing but the blocks of junit.md or pytest.md."""

import os
import re
import subprocess
import sys
from xml.etree import ElementTree

import pytest

from support.docs.first_test import BUILDS, write_project
from support.docs.messages import quoted
from support.docs.pages import block
from support.docs.steps import steps
from support.examples.builds import Project
from support.examples.projects import output_of
from support.examples.publishing import published
from support.needs import needs
from support.paths import ROOT
from support.sarif import positions

JUNIT_4 = "junit:junit:4.13.2"
SUREFIRE = "org.apache.maven.surefire:surefire"
VINTAGE = "org.junit.vintage:junit-vintage-engine:5.14.5"

STARTS_ONCE = """
class SignerTest {
  @org.junit.jupiter.api.Test void passes() {}

  @%s void signs() throws Exception {
    if (System.setProperty("started", "true") == null) Signer.sign();
  }
}
"""


def new_project(build_file: str, factory: pytest.TempPathFactory, annotation: str) -> Project:
    """Return an application with its own login, the page's build and the page's file."""
    project = Project(factory.mktemp("own") / "orders")
    write_project(project.folder, build_file, published(factory), annotation)
    return project


def dependency(coordinates: str) -> str:
    group, artifact, version = coordinates.split(":")
    names = f"<groupId>{group}</groupId><artifactId>{artifact}</artifactId><version>{version}</version>"
    return f"<dependency>{names}</dependency>"


def add_dependency(project: Project, coordinates: str) -> None:
    if (project.folder / "build.gradle").exists():
        project.append("build.gradle", f"dependencies {{ testImplementation '{coordinates}' }}")
    else:
        project.edit("pom.xml", "</dependencies>", f"{dependency(coordinates)}</dependencies>")


def failed_build(project: Project) -> str:
    if (project.folder / "build.gradle").exists():
        return output_of(project.gradle("test"), exit_code=1)
    return output_of(project.build_as(block("first-test-run")), exit_code=1)


@pytest.mark.smoke
@needs("mvn")
@pytest.mark.parametrize("build_file", BUILDS)
def test_the_build_fails_as_the_page_shows(build_file, tmp_path_factory):
    project = new_project(build_file, tmp_path_factory, "org.junit.jupiter.api.Test")

    log = failed_build(project)

    shown = block("first-test-failure")
    (case,) = project.cases()
    shown.assert_part_of(case.trace)
    shown.assert_lines_in(log)


WITH_NOTE = """
class NoteTest {
  @org.junit.jupiter.api.Test void readsBytes(io.hsmbridge.testing.TestHsm hsm) throws Exception {
    var keys = java.security.KeyPairGenerator.getInstance("EC", hsm.provider());
    keys.initialize(256);
    keys.generateKeyPair().getPrivate().getEncoded();
  }
}
"""


@needs("mvn")
@pytest.mark.parametrize("build_file", BUILDS)
def test_the_build_leaves_findings_and_notes_in_xml_and_in_sarif(build_file, tmp_path_factory):
    project = new_project(build_file, tmp_path_factory, "org.junit.jupiter.api.Test")
    project.write("src/test/java/NoteTest.java", WITH_NOTE)
    project.append("src/test/resources/hsmbridge.properties", block("report-folder").text)

    failed_build(project)

    (xml,) = project.folder.rglob("TEST-NoteTest.xml")
    output = "".join(each.text or "" for each in ElementTree.parse(xml).iter("system-out"))  # noqa: S314
    assert re.search(r"hsmbridge: null-encoding: .*, at NoteTest.readsBytes\(NoteTest.java:6\)", output)
    assert positions((project.folder / "target/hsmbridge/hsmbridge.sarif").read_text()) == [
        ("ecdsa-p1363", "src/test/java/Signer.java", 10),
        ("null-encoding", "src/test/java/NoteTest.java", 6),
    ]


@needs("mvn")
@pytest.mark.parametrize("build_file", BUILDS)
def test_a_finding_in_a_test_of_junit_4_fails_the_build_at_its_end(build_file, tmp_path_factory):
    project = new_project(build_file, tmp_path_factory, "org.junit.Test")
    add_dependency(project, JUNIT_4)
    add_dependency(project, VINTAGE)

    log = failed_build(project)

    assert "SignerTest.signs: This would fail in production." in log
    assert ("the plugin test-retry has hidden" in log) is (build_file == "build.gradle")
    assert quoted("Could not complete execution").is_in(log) is (build_file == "build.gradle")
    assert quoted("There was an error in the forked process").is_in(log) is (build_file == "pom.xml")


@needs("mvn")
def test_a_surefire_that_would_skip_the_tests_of_junit_4_fails(tmp_path_factory):
    project = new_project("pom.xml", tmp_path_factory, "org.junit.Test")
    add_dependency(project, JUNIT_4)
    project.edit("pom.xml", "3.7.0", "3.5.3")

    assert "The JUnit 4 tests of SignerTest do not run" in failed_build(project)


@needs("mvn")
def test_a_surefire_that_runs_them_beside_the_platform_does_not_fail(tmp_path_factory):
    project = new_project("pom.xml", tmp_path_factory, "org.junit.Test")
    add_dependency(project, JUNIT_4)
    add_dependency(project, "org.junit.platform:junit-platform-launcher:1.14.5")
    project.edit("src/test/java/SignerTest.java", "Signer.sign();", "")
    project.write("src/test/java/NewTest.java", "class NewTest { @org.junit.jupiter.api.Test void passes() {} }")
    providers = "".join(dependency(f"{SUREFIRE}-{name}:3.5.3") for name in ("junit4", "junit-platform"))
    project.edit("pom.xml", "3.7.0</version>", f"3.5.3</version><dependencies>{providers}</dependencies>")

    log = output_of(project.maven("test"))

    assert project.outcomes() == ["passed", "passed"]
    assert "no engine" not in log


@needs("mvn")
def test_a_surefire_whose_launcher_cannot_fail_the_run_is_refused(tmp_path_factory):
    project = new_project("pom.xml", tmp_path_factory, "org.junit.jupiter.api.Test")
    project.edit("pom.xml", "3.7.0", "2.22.2")

    assert "Use version 3 of maven-surefire-plugin." in failed_build(project)


@pytest.mark.smoke
@needs("mvn")
@pytest.mark.parametrize("surefire", ["3.5.3", "3.7.0"], ids=["new session", "same session"])
def test_a_finding_that_does_not_come_again_in_a_repeated_test_still_counts(surefire, tmp_path_factory):
    project = new_project("pom.xml", tmp_path_factory, "org.junit.jupiter.api.Test")
    project.edit("pom.xml", "3.7.0", surefire)
    once = 'if (System.setProperty("started", "true") == null) Signer.sign();'
    project.edit("src/test/java/SignerTest.java", "Signer.sign();", once)

    log = output_of(project.maven("test", "-Dsurefire.rerunFailingTestsCount=1"), exit_code=1)

    assert "This test has failed for that reason before" in log
    assert "Flakes" not in log


@needs("mvn")
@pytest.mark.parametrize(
    ("surefire", "annotation"),
    [("3.2.5", "org.junit.jupiter.api.RepeatedTest(2)"), ("3.5.6", "org.junit.jupiter.api.AfterAll static")],
    ids=["invocations", "class"],
)
def test_a_surefire_that_merges_results_makes_no_flake_of_a_finding(surefire, annotation, tmp_path_factory):
    project = new_project("pom.xml", tmp_path_factory, "org.junit.jupiter.api.Test")
    project.edit("pom.xml", "3.7.0", surefire)
    project.write("src/test/java/SignerTest.java", STARTS_ONCE % annotation)

    log = output_of(project.maven("test", "-Dsurefire.rerunFailingTestsCount=1"), exit_code=1)

    assert "This test has failed for that reason before" in log


@pytest.mark.soak
def test_the_page_on_pytest_needs_only_what_it_installs(tmp_path):
    subprocess.run([sys.executable, "-m", "venv", tmp_path / "venv"], check=True)
    install = f"python -m pip install '{ROOT}[aws]'\n" + block("install-for-pytest").text
    script = "\n".join([". venv/bin/activate", install, *(step.script for step in steps("docs/testing/pytest.md"))])
    # Until the fixture has named its server, boto3 reaches nobody.
    environment = {**os.environ, "AWS_ENDPOINT_URL": "http://127.0.0.1:9", "AWS_EC2_METADATA_DISABLED": "true"}

    ran = subprocess.run(["bash", "-ec", script], cwd=tmp_path, env=environment, capture_output=True, text=True)

    assert output_of(ran).count(" passed") == 5
