"""What Maven and Gradle print after the mistakes of docs/troubleshooting.md."""

from pathlib import Path

from bridge import __version__
from support.docs.first_test import write_project
from support.docs.messages import quoted
from support.examples.builds import Project, project_of
from support.examples.projects import output_of
from support.examples.publishing import published
from support.needs import needs

pytestmark = needs("mvn")

OLD_API = """
<dependency>
  <groupId>org.junit.jupiter</groupId>
  <artifactId>junit-jupiter-api</artifactId>
  <version>5.10.0</version>
  <scope>test</scope>
</dependency>
"""
SERVICE = """
public class Service {
  public static void main(String[] arguments) throws Exception {
    java.security.Security.addProvider(new com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider());
  }
}
"""


def first_project(build_file: str, folder: Path, repository: Path) -> Project:
    write_project(folder / "orders", build_file, repository)
    return Project(folder / "orders")


def test_the_url_of_the_repository_is_wrong(tmp_path):
    project = first_project("pom.xml", tmp_path, tmp_path / "elsewhere")

    quoted("Could not find artifact io.hsmbridge").assert_in(output_of(project.maven("test"), exit_code=1))


def test_the_default_surefire_of_maven_3_8_runs_no_test(tmp_path, tmp_path_factory):
    project = first_project("pom.xml", tmp_path, published(tmp_path_factory))
    project.edit("pom.xml", "3.7.0", "2.12.4")

    quoted("Tests run: 0").assert_in(output_of(project.maven("test")))


def test_the_api_of_junit_is_older_than_its_engine(tmp_path, tmp_path_factory):
    project = first_project("pom.xml", tmp_path, published(tmp_path_factory))
    project.edit("pom.xml", "</dependencies>", f"{OLD_API}</dependencies>")

    quoted("failed to discover tests").assert_in(output_of(project.maven("test"), exit_code=1))


def test_a_module_requires_the_jar_of_aws(tmp_path_factory):
    project = project_of("maven", tmp_path_factory)
    project.write("src/main/java/module-info.java", "module signing { requires cloudhsm; }")

    quoted("FindException: Module … not found").assert_in(output_of(project.maven("test"), exit_code=1))


def test_gradle_runs_a_service_without_the_jar_that_it_only_compiles_against(tmp_path, tmp_path_factory):
    project = first_project("build.gradle", tmp_path, published(tmp_path_factory))
    project.write("src/main/java/Service.java", SERVICE)
    project.edit("build.gradle", "id 'java'", "id 'application'")
    project.append("build.gradle", f"dependencies {{ compileOnly 'io.hsmbridge:hsmbridge:{__version__}' }}")
    project.append("build.gradle", "application.mainClass = 'Service'")

    log = output_of(project.gradle("run"), exit_code=1)

    quoted("NoClassDefFoundError: com/amazonaws/cloudhsm/jce/provider/CloudHsmProvider").assert_in(log)


def test_gradle_garbles_an_umlaut_if_its_encoding_is_not_the_systems(tmp_path, tmp_path_factory):
    """On Windows it is the other way round: Gradle writes UTF-8, and the JVM of the tests reads the code page."""
    project = first_project("build.gradle", tmp_path, published(tmp_path_factory))
    project.append("build.gradle", "sourceSets.test.java.destinationDirectory = file('Jürgen')")
    project.write("gradle.properties", "org.gradle.jvmargs=-Dfile.encoding=windows-1252\n")

    quoted("Could not execute test class").assert_in(output_of(project.gradle("test"), exit_code=1))
