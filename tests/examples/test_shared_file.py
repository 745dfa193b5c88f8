"""Modules and suites that share one hsmbridge.properties, with Maven and with Gradle."""

import shutil
from pathlib import Path

import pytest

from support.docs.first_test import with_repository
from support.docs.pages import block
from support.examples.builds import Project, entries_of, project_of
from support.examples.projects import output_of
from support.examples.publishing import published
from support.machine import TWIN
from support.needs import needs

pytestmark = needs("mvn")

PASSES = "Nothing was used that AWS is known to refuse."
SHARED = "test-support/src/main/resources"
UNIT_TEST = "com.example.signing.SignerTest.signsInTheHsm(TestHsm)"
INTEGRATION_TEST = "com.example.orders.OrdersIT.theSupplierAcceptsTheSignature"

TEST_JAR = """
<build><plugins><plugin>
  <artifactId>maven-jar-plugin</artifactId>
  <executions><execution><goals><goal>test-jar</goal></goals></execution></executions>
</plugin></plugins></build>
"""

FINDS_KEYS = """
class %s {
  @org.junit.jupiter.api.Test
  void findsTheKeys() throws Exception {
    var provider = new com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider();
    var keys = java.security.KeyStore.getInstance("CloudHSM", provider);
    keys.load(null, null);
    org.junit.jupiter.api.Assertions.assertNotNull(keys.getKey("orders", null), "the imported key");
    org.junit.jupiter.api.Assertions.assertNotNull(keys.getKey("data", null), "the twin's key");
  }
}
"""
FILE_WITH_TWIN = """
user.app = test-password
environment-login = app
import.test-keys.p12 = changeit
twin = production
"""
OTHER_PROJECT = """
plugins { java }
repositories { maven("../../../dist/maven"); mavenCentral() }
"""


def outcomes_of(project: Project) -> dict[str, str]:
    return {case.name: case.outcome for case in project.cases()}


@pytest.mark.smoke
def test_the_example_passes_with_the_jar_of_its_support_module(tmp_path_factory):
    project = project_of("modules", tmp_path_factory)

    output = output_of(project.build_as(block("modules-example")))

    assert outcomes_of(project) == {UNIT_TEST: "passed", INTEGRATION_TEST: "passed"}
    assert not project.has_reached_aws()
    assert output.count(PASSES) == 2, output


def project_of_the_page(factory: pytest.TempPathFactory) -> Project:
    """Return the example's two modules, with the parent and the support module that builds.md prints."""
    project = project_of("modules", factory)
    project.write("pom.xml", with_repository(block("modules-parent-pom").text, published(factory)))
    project.write("test-support/pom.xml", block("test-support-pom").text)
    project.edit("signing/pom.xml", "${cloudhsm.version}", "5.18.0-stand-in")
    return project


def test_the_poms_of_the_page_share_the_file_with_surefire_and_failsafe(tmp_path_factory):
    project = project_of_the_page(tmp_path_factory)
    project.write("signing/target/test-classes/hsmbridge.properties", "# What a build before the move has left")

    output = output_of(project.build_as(block("modules-run")))

    assert outcomes_of(project) == {UNIT_TEST: "passed", INTEGRATION_TEST: "passed"}
    assert not project.has_reached_aws()
    assert output.count(PASSES) == 2, output


def test_the_page_tests_one_module_without_installing_the_others(tmp_path_factory):
    project = project_of_the_page(tmp_path_factory)

    output_of(project.build_as(block("one-module-run")))

    assert outcomes_of(project) == {UNIT_TEST: "passed"}


def test_mvn_test_reads_the_folder_and_a_module_with_its_own_file_names_the_path(tmp_path_factory):
    project = project_of("modules", tmp_path_factory)
    login = "user.own = test-password\nenvironment-login = own\n"
    project.write("orders/src/test/resources/hsmbridge.properties", login + block("import-from-another-module").text)

    output_of(project.maven("test", "-Dtest=*Test,*IT", "-Dsurefire.failIfNoSpecifiedTests=false"))

    assert outcomes_of(project) == {UNIT_TEST: "passed", INTEGRATION_TEST: "passed"}


def test_a_test_jar_shares_the_file_too(tmp_path_factory):
    project = project_of("modules", tmp_path_factory)
    (project.folder / "test-support/src/main").rename(project.folder / "test-support/src/test")
    project.edit("test-support/pom.xml", "</project>", f"{TEST_JAR}</project>")
    for module in ("signing", "orders"):
        project.edit(f"{module}/pom.xml", "<scope>test</scope>", "<scope>test</scope><type>test-jar</type>")

    output_of(project.maven("verify"))

    assert outcomes_of(project) == {UNIT_TEST: "passed", INTEGRATION_TEST: "passed"}
    assert "test-keys.p12" in entries_of(project.folder / "test-support/target/test-support-1.0-tests.jar")


def gradle_project(resources: str, factory: pytest.TempPathFactory) -> Project:
    """Return the build of the manual, with the file, a keystore and a twin in a folder of resources."""
    example = project_of("modules", factory).folder
    project = Project(Path(shutil.copytree(Path(__file__).parent / "suites", example.with_name("suites"))))

    shutil.copytree(example / SHARED, project.folder / resources)
    project.write(f"{resources}/hsmbridge.properties", FILE_WITH_TWIN)
    project.write(f"{resources}/production/keys.json", TWIN)
    project.write("src/test/java/KeysTest.java", FINDS_KEYS % "KeysTest")
    project.write("src/integrationTest/java/KeysIT.java", FINDS_KEYS % "KeysIT")
    return project


def test_gradles_suites_projects_and_forks_share_the_test_fixtures(tmp_path_factory):
    project = gradle_project("src/testFixtures/resources", tmp_path_factory)
    project.write("src/integrationTest/java/ForkedIT.java", FINDS_KEYS % "ForkedIT")
    project.append("settings.gradle.kts", 'include("other")')
    project.write("other/src/test/java/OtherTest.java", FINDS_KEYS % "OtherTest")
    project.write("other/build.gradle.kts", OTHER_PROJECT + block("gradle-other-project").text)

    output = output_of(project.gradle("test", "integrationTest", "--max-workers=2", "--warning-mode=fail"))

    names = ("KeysTest", "KeysIT", "ForkedIT", "OtherTest")
    assert outcomes_of(project) == {f"{name}.findsTheKeys()": "passed" for name in names}
    assert not project.has_reached_aws()
    assert output.count("hsmbridge: ") == len(names), "each class has a JVM, and each JVM prints its report"


def test_a_gradle_suite_that_lacks_the_file_is_told_to_share_it(tmp_path_factory):
    project = gradle_project("src/test/resources", tmp_path_factory)

    output_of(project.gradle("test", "integrationTest", "--continue"), exit_code=1)

    cases = {case.name: case for case in project.cases()}
    assert cases["KeysTest.findsTheKeys()"].outcome == "passed"
    assert "hsmbridge.properties is not on the class path" in cases["KeysIT.findsTheKeys()"].message
    assert "move it to a module or to test fixtures" in cases["KeysIT.findsTheKeys()"].message
