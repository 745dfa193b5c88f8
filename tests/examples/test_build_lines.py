"""The first test of junit.md, and the lines that junit.md and builds.md print for Kotlin, TestNG and ``files(…)``."""

import re
import shutil

import pytest

from bridge import __version__
from support.docs.first_test import REFUSED_ALGORITHM, write_project
from support.docs.pages import block, blocks, text_of
from support.examples.builds import Project
from support.examples.projects import EXAMPLES, install_stand_in, output_of
from support.examples.publishing import published
from support.needs import needs

pytestmark = needs("mvn")

PAGE = "docs/testing/junit.md"
SIGNING_TEST = "src/test/java/SigningTest.java"
SIGNER_TEST = "src/test/java/SignerTest.java"
AWS_JAR = "libs/cloudhsm-jce-5.18.0.jar"
FRAMEWORKS = {
    "JUnit 4": ("junit:junit:4.13.2", "org.junit.Test"),
    "TestNG": ("org.testng:testng:7.13.0", "org.testng.annotations.Test"),
}
TESTNG_IMPORTS = "import io.hsmbridge.testing.TestHsm; import org.testng.annotations.AfterMethod;"
FINDING = "This would fail in production."


def application(build_file: str, factory: pytest.TempPathFactory, annotation="org.junit.jupiter.api.Test") -> Project:
    """Return the page's application, whose only test has a finding."""
    project = Project(factory.mktemp("lines") / "orders")
    write_project(project.folder, build_file, published(factory), annotation)
    return project


def first_test(build_file: str, factory: pytest.TempPathFactory) -> Project:
    """Return a project with nothing but one of the page's builds and the page's first block."""
    project = application(build_file, factory)
    shutil.rmtree(project.folder / "src")
    project.write(SIGNING_TEST, blocks(PAGE)[0].text)
    return project


def run_tests(project: Project, exit_code: int = 0) -> str:
    build = project.maven if (project.folder / "pom.xml").exists() else project.gradle
    return output_of(build("test"), exit_code)


def add_dependency(project: Project, coordinates: str) -> None:
    if (project.folder / "build.gradle").exists():
        project.append("build.gradle", f"dependencies {{ testImplementation '{coordinates}' }}")
        return

    group, artifact, version = coordinates.split(":")
    names = f"<groupId>{group}</groupId><artifactId>{artifact}</artifactId><version>{version}</version>"
    project.edit("pom.xml", "</dependencies>", f"<dependency>{names}</dependency></dependencies>")


def engine_of(framework: str) -> str:
    """Return the dependency that the page's table gives a framework."""
    (coordinates,) = re.findall(rf"(?m)^\| {framework} \| the run, at its end \| `(.*?)`", text_of(PAGE))
    return coordinates


def test_the_first_test_is_the_whole_example_and_passes_with_the_pages_pom(tmp_path_factory):
    project = first_test("pom.xml", tmp_path_factory)

    log = run_tests(project)

    assert blocks(PAGE)[0].text == (EXAMPLES / "first-test" / SIGNING_TEST).read_text()
    assert project.outcomes() == ["passed"]
    block("signing-test-output").assert_lines_in(log)


def test_the_build_in_kotlin_passes_and_then_shows_a_finding(tmp_path_factory):
    project = first_test("build.gradle.kts", tmp_path_factory)

    run_tests(project)
    assert project.outcomes() == ["passed"]

    project.edit(SIGNING_TEST, "SHA256withECDSA", REFUSED_ALGORITHM)
    assert "and convert its DER" in run_tests(project, exit_code=1)


def with_aws_jar_as_a_file(build_file: str, factory: pytest.TempPathFactory) -> Project:
    """The stand-in takes the place of AWS's jar. The build has both the page's ``exclude`` and its filter."""
    project = first_test(build_file, factory)
    (project.folder / AWS_JAR).parent.mkdir()
    shutil.copy(install_stand_in(factory), project.folder / AWS_JAR)
    project.append(build_file, block("gradle-jar-file").text)
    return project


@pytest.mark.parametrize("build_file", ["build.gradle", "build.gradle.kts"])
def test_the_filter_keeps_a_jar_in_files_from_the_tests(build_file, tmp_path_factory):
    project = with_aws_jar_as_a_file(build_file, tmp_path_factory)

    run_tests(project)

    assert project.outcomes() == ["passed"]
    assert not project.has_reached_aws()


def test_exclude_alone_does_not(tmp_path_factory):
    project = with_aws_jar_as_a_file("build.gradle", tmp_path_factory)
    project.edit("build.gradle", block("gradle-jar-file").text.splitlines()[-1], "")

    log = run_tests(project, exit_code=1)

    assert f"{AWS_JAR}, which is not hsmbridge's jar" in log


def application_tested_with(framework: str, build_file: str, factory: pytest.TempPathFactory) -> Project:
    library, annotation = FRAMEWORKS[framework]
    project = application(build_file, factory, annotation)
    add_dependency(project, library)
    return project


def assert_the_run_fails_at_its_end(project: Project) -> None:
    log = run_tests(project, exit_code=1)

    assert f"SignerTest.signs: {FINDING}" in log
    assert [case.outcome for case in project.cases() if "signs" in case.name] == ["passed"]


@pytest.mark.parametrize("framework", FRAMEWORKS)
def test_gradle_takes_the_engine_of_the_table(framework, tmp_path_factory):
    project = application_tested_with(framework, "build.gradle", tmp_path_factory)
    add_dependency(project, engine_of(framework))

    assert_the_run_fails_at_its_end(project)


@pytest.mark.parametrize("framework", FRAMEWORKS)
def test_the_pages_surefire_adds_the_engine_itself(framework, tmp_path_factory):
    project = application_tested_with(framework, "pom.xml", tmp_path_factory)

    assert_the_run_fails_at_its_end(project)


def test_an_older_surefire_needs_the_engine_and_the_bom(tmp_path_factory):
    project = application_tested_with("TestNG", "pom.xml", tmp_path_factory)
    project.edit("pom.xml", "3.7.0", "3.5.3")
    assert "testng-engine, and import org.junit:junit-bom" in run_tests(project, exit_code=1)

    add_dependency(project, engine_of("TestNG"))
    assert "failed to discover tests" in run_tests(project, exit_code=1)

    project.edit("pom.xml", "</project>", block("junit-bom").text + "</project>")
    assert_the_run_fails_at_its_end(project)


def test_outside_the_junit_platform_only_the_pages_method_fails_for_a_finding(tmp_path_factory):
    project = application_tested_with("TestNG", "build.gradle", tmp_path_factory)
    project.edit("build.gradle", "useJUnitPlatform()", "useTestNG()")
    project.edit("build.gradle", f"hsmbridge-junit:{__version__}", f"hsmbridge-runtime:{__version__}")

    run_tests(project)
    assert project.outcomes() == ["passed"]

    project.edit(SIGNER_TEST, "public class SignerTest {", f"{TESTNG_IMPORTS} public class SignerTest {{")
    project.edit(SIGNER_TEST, "SignerTest {", "SignerTest {" + block("testng-check").text)
    assert FINDING in run_tests(project, exit_code=1)
