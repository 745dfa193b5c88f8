"""A build that compiles against the jar of client SDK 3 is stopped, and each remedy of the message mends it."""

import os
import re
import shutil
from subprocess import CompletedProcess

import pytest

from bridge import __version__
from support.docs.messages import quoted
from support.docs.pages import block
from support.examples.builds import Project, project_of
from support.examples.projects import maven, output_of
from support.needs import needs
from support.sdk3_jar import MARK, NAME, sdk3_jar

pytestmark = needs("mvn")

TEST = "src/test/java/SigningTest.java"
APPLICATION = "src/main/java/Application.java"
FILE = "src/test/resources/hsmbridge.properties"
QUARKUS_FILE = "src/test/resources/application.properties"

REGISTRATION = "java.security.Security.addProvider(new com.cavium.provider.CaviumProvider());"
START = "class Application {{ static void start(boolean hasSdk3) throws Exception {{ if (hasSdk3) {{ {} }} }} }}"
WITH_SDK3_INLINE = START.format(REGISTRATION)
WITH_SDK3_APART = START.format("Sdk3.register();") + (
    f"class Sdk3 {{ static void register() throws Exception {{ {REGISTRATION} }} }}"
)

AT_START_OF_QUARKUS = """
package orders;

class Sdk3 {
  void start(@jakarta.enterprise.event.Observes io.quarkus.runtime.StartupEvent event) throws Exception {
    try {
      new com.cavium.provider.CaviumProvider();
    } catch (NoClassDefFoundError e) {
      System.out.println("SDK 3 is missing.");
    }
  }
}
"""
QUARKUS_TEST = """
package orders;

@io.quarkus.test.junit.QuarkusTest {}
class StartTest {{ @org.junit.jupiter.api.Test void starts() {{}} }}
"""

DEPENDENCY = "<dependency><groupId>{}</groupId><artifactId>cloudhsm</artifactId><version>{}</version>{}</dependency>"
IN_REPOSITORY = DEPENDENCY.format("com.cavium", "3.4.4", "")
SYSTEM_SCOPE = f"<scope>system</scope><systemPath>${{project.basedir}}/libs/{NAME}</systemPath>"

KOTLIN_BUILD = f"""
plugins {{ java }}
repositories {{ maven("../../dist/maven"); mavenCentral() }}
dependencies {{ testImplementation("io.hsmbridge:hsmbridge-junit:{__version__}") }}
tasks.test {{ useJUnitPlatform() }}
"""
LOCAL_REPOSITORY = 'repositories { mavenLocal { content { includeModuleByRegex("com.*", "cloudhsm") } } }'


@pytest.fixture(scope="module")
def jar(tmp_path_factory):
    """The stand-in. It is also in Maven's local repository, under the groups that AWS's samples give it."""
    jar = sdk3_jar(tmp_path_factory)
    for group in ("com.amazonaws", "com.cavium"):
        coordinates = (f"-DgroupId={group}", "-DartifactId=cloudhsm", "-Dversion=3.4.4", "-Dpackaging=jar")
        maven(jar.parent, os.environ, "install:install-file", f"-Dfile={jar}", *coordinates)
    return jar


@pytest.fixture
def project(jar, tmp_path_factory):
    """An application with a branch for SDK 3 that its test does not take. The build does not declare the jar yet."""
    project = project_of("first-test", tmp_path_factory)
    project.write(APPLICATION, WITH_SDK3_APART)
    project.edit(TEST, "    var keys", "    Application.start(false);\n    var keys")
    project.write(FILE, "")

    (project.folder / "libs").mkdir()
    shutil.copy(jar, project.folder / "libs")
    return project


def add_dependency(project: Project, dependency: str) -> None:
    project.edit("pom.xml", "</dependencies>\n\n  <build>", f"{dependency}</dependencies>\n\n  <build>")


def choose_gradle_file(project: Project, file: str) -> None:
    if file.endswith(".kts"):
        (project.folder / "build.gradle").unlink()
        project.write(file, KOTLIN_BUILD)


def advised_line(stopped: CompletedProcess[str], file: str) -> str:
    """Check that SDK 3's jar has stopped a build, and return the message's line for a file."""
    log = output_of(stopped, exit_code=1)
    assert f"{NAME} has CaviumProvider" in log
    return re.search(rf" of {re.escape(file)}:\n(?:\[ERROR\])? +(.*)", log)[1]


@pytest.mark.parametrize(
    "dependency",
    [
        pytest.param(DEPENDENCY.format("com.amazonaws", "3.4.4", ""), id="group of AWS"),
        pytest.param(DEPENDENCY.format("com.cavium", "3.4.4", "<scope>provided</scope>"), id="other group"),
        pytest.param(DEPENDENCY.format("com.example", "3.4.4", SYSTEM_SCOPE), id="file"),
    ],
)
def test_the_line_mends_maven(project, dependency):
    add_dependency(project, dependency)
    line = advised_line(project.maven("test"), "pom.xml")

    line = line.replace("ITS_GROUP_ID:ITS_ARTIFACT_ID", "com.example:cloudhsm")
    project.edit("pom.xml", "</properties>", f"{line}</properties>")
    output_of(project.maven("test"))

    assert project.outcomes() == ["passed"]


@pytest.mark.parametrize(
    ("file", "repositories", "dependency"),
    [
        pytest.param("build.gradle", LOCAL_REPOSITORY, "'com.amazonaws:cloudhsm:3.4.4'", id="group of AWS"),
        pytest.param("build.gradle", LOCAL_REPOSITORY, "'com.cavium:cloudhsm:3.4.4'", id="other group"),
        pytest.param("build.gradle", "", "fileTree('libs')", id="folder"),
        pytest.param("build.gradle", "repositories { flatDir { dirs 'libs' } }", "':cloudhsm:3.4.4'", id="flatDir"),
        pytest.param("build.gradle.kts", LOCAL_REPOSITORY, '"com.cavium:cloudhsm:3.4.4"', id="Kotlin, module"),
        pytest.param("build.gradle.kts", "", f'files("libs/{NAME}")', id="Kotlin, file"),
    ],
)
def test_the_line_mends_gradle(project, file, repositories, dependency):
    choose_gradle_file(project, file)
    project.append(file, f"{repositories}\ndependencies {{ implementation({dependency}) }}")

    project.append(file, advised_line(project.gradle("test"), file))
    output_of(project.gradle("test"))

    assert project.outcomes() == ["passed"]


def test_a_class_that_names_sdk_3_needs_the_jar_for_a_branch_that_does_not_run(project):
    project.write(APPLICATION, WITH_SDK3_INLINE)
    add_dependency(project, IN_REPOSITORY)

    output_of(project.maven("test", "-Dmaven.test.dependency.excludes=*:cloudhsm"), exit_code=1)

    quoted("NoClassDefFoundError: com/cavium").assert_in(project.cases()[0].trace)


def test_the_property_lets_that_class_run_in_maven(project):
    project.write(APPLICATION, WITH_SDK3_INLINE)
    add_dependency(project, IN_REPOSITORY)

    output_of(project.build_as(block("sdk3-unused-maven")))

    assert project.outcomes() == ["passed"]


@pytest.mark.parametrize("file", ["build.gradle", "build.gradle.kts"])
def test_the_property_lets_that_class_run_in_gradle(project, file):
    project.write(APPLICATION, WITH_SDK3_INLINE)
    choose_gradle_file(project, file)
    project.append(file, 'dependencies { implementation(fileTree("libs")) }')
    project.append(file, block("sdk3-unused-gradle").text)

    output_of(project.gradle("test"))

    assert project.outcomes() == ["passed"]


@pytest.mark.parametrize("annotation", ["", "@io.hsmbridge.junit.CloudHsmTest"], ids=["file", "annotation"])
def test_quarkus_is_stopped_until_its_own_class_path_lacks_the_jar(jar, annotation, tmp_path_factory):
    """The example has the property already, for the jar of SDK 5."""
    project = project_of("quarkus", tmp_path_factory)
    add_dependency(project, IN_REPOSITORY)
    shutil.rmtree(project.folder / "src/main")
    shutil.rmtree(project.folder / "src/test/java")
    project.write("src/main/java/orders/Sdk3.java", AT_START_OF_QUARKUS)
    project.write("src/test/java/orders/StartTest.java", QUARKUS_TEST.format(annotation))
    if annotation:
        (project.folder / FILE).unlink()

    pattern = re.search(">(.*)<", advised_line(project.maven("test"), "pom.xml"))[1]
    project.edit("pom.xml", "</maven.test.dependency.excludes>", f",{pattern}</maven.test.dependency.excludes>")
    line = advised_line(project.maven("test"), QUARKUS_FILE)

    project.append(QUARKUS_FILE, line.replace("ITS_GROUP_ID", "com.cavium"))
    output_of(project.maven("test"))

    assert project.outcomes() == ["passed"]
    assert not (project.folder / MARK).exists()
