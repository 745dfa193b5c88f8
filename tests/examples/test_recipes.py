"""With AWS's jar on its class path, a test gets our provider, or a refusal whose line mends the build."""

import os
import re
import subprocess
from pathlib import Path

import pytest

from bridge import __version__
from bridge.jvm import find_jdk
from support.docs.pages import block
from support.examples.builds import ALARM, Project, project_of
from support.examples.projects import REPOSITORY, commands_in, install_stand_in, maven, output_of
from support.needs import needs

pytestmark = needs("mvn")

MAVEN_LINE = "<maven.test.dependency.excludes>com.amazonaws:cloudhsm</maven.test.dependency.excludes>"
GRADLE_LINE = "configurations.testRuntimeClasspath { exclude group: 'com.amazonaws', module: 'cloudhsm' }"
JAR = "cloudhsm-5.18.0-stand-in.jar"
FILE = "src/test/resources/hsmbridge.properties"
SPRING_TEST = "src/test/java/com/example/orders/OrderSignerTest.java"
COORDINATES = '"com.amazonaws:cloudhsm:$cloudhsmVersion"'

FAILSAFE = """
<plugin>
  <artifactId>maven-failsafe-plugin</artifactId>
  <version>3.7.0</version>
  <configuration><includes><include>*Test</include></includes></configuration>
  <executions><execution><goals><goal>integration-test</goal><goal>verify</goal></goals></execution></executions>
</plugin>
"""

KOTLIN_BUILD = f"""
plugins {{ java }}
repositories {{
  mavenLocal {{ content {{ includeGroup("com.amazonaws") }} }}
  maven("../../dist/maven")
  mavenCentral()
}}
dependencies {{
  implementation("com.amazonaws:cloudhsm:5.18.0-stand-in")
  testImplementation("io.hsmbridge:hsmbridge-junit:{__version__}")
}}
tasks.test {{ useJUnitPlatform() }}
"""


def maven_without_line(example: str, factory: pytest.TempPathFactory) -> Project:
    project = project_of(example, factory)
    project.edit("pom.xml", MAVEN_LINE, "")
    return project


def gradle_without_line(factory: pytest.TempPathFactory) -> Project:
    project = project_of("gradle", factory)
    project.edit("build.gradle", GRADLE_LINE, "")
    return project


def advised_line(project: Project, file: str) -> str:
    """Check that the last build was refused because of the stand-in, and return the refusal's line for a file."""
    assert not project.has_reached_aws()
    (case,) = project.cases()
    assert re.search(rf"CloudHsmProvider comes from /\S+/{JAR}, which is not hsmbridge's jar", case.trace), case
    return re.search(rf" of {file}:\n +(.*)", case.trace)[1]


def test_the_manual_has_the_lines_of_the_examples():
    assert MAVEN_LINE in block("first-pom").text
    assert GRADLE_LINE in block("first-gradle-build").text


def test_the_manual_installs_the_jar_that_the_recipes_name(tmp_path, tmp_path_factory):
    """The stand-in takes the place of AWS's jar."""
    jar = install_stand_in(tmp_path_factory)
    installed = REPOSITORY / "com/amazonaws/cloudhsm/5.18.0/cloudhsm-5.18.0.jar"
    installed.unlink(missing_ok=True)
    (command,) = commands_in(block("install-aws-jar"))

    maven(tmp_path, os.environ, *(re.sub(r"/opt/cloudhsm/.*", str(jar), word) for word in command[1:]))

    assert installed.read_bytes() == jar.read_bytes()


def test_the_line_of_the_refusal_mends_surefire_and_failsafe(tmp_path_factory):
    project = maven_without_line("maven", tmp_path_factory)
    project.put_aws_first()
    project.edit("pom.xml", "</plugins>", f"{FAILSAFE}</plugins>")
    assert project.maven("verify").returncode == 1

    line = advised_line(project, "pom.xml")
    project.edit("pom.xml", "</properties>", f"{line}</properties>")
    output_of(project.maven("verify"))

    assert line == MAVEN_LINE
    assert project.outcomes() == ["passed"] * 12
    assert not project.has_reached_aws()


def test_spring_is_refused_before_a_bean_creates_the_provider(tmp_path_factory):
    project = maven_without_line("spring-boot", tmp_path_factory)
    project.put_aws_first()
    (project.folder / FILE).unlink()
    project.edit(SPRING_TEST, "\nclass ", "\n@io.hsmbridge.junit.CloudHsmTest\nclass ")

    assert project.maven("test").returncode == 1

    assert advised_line(project, "pom.xml") == MAVEN_LINE
    block("other-jar-first").assert_part_of(project.cases()[0].trace)


@pytest.mark.parametrize("example", ["spring-boot", "quarkus"])
def test_the_file_refuses_the_run_before_a_framework_starts(example, tmp_path_factory):
    project = maven_without_line(example, tmp_path_factory)
    project.put_aws_first()

    log = output_of(project.maven("test"), exit_code=1)

    assert project.cases() == []
    assert MAVEN_LINE in log
    assert ALARM not in log


def test_without_the_line_the_order_of_the_pom_gives_our_provider(tmp_path_factory):
    """An IDE may run the tests so."""
    project = maven_without_line("maven", tmp_path_factory)

    output_of(project.maven("test"))

    assert project.outcomes() == ["passed"] * 6
    assert not project.has_reached_aws()


def test_a_class_that_only_we_have_does_not_compile(tmp_path_factory):
    project = project_of("maven", tmp_path_factory)
    source = "class Derivation { com.amazonaws.cloudhsm.jce.provider.spec.HkdfParameterSpec spec; }"
    project.append("src/main/java/Derivation.java", source)

    ran = project.maven("package")

    assert ran.returncode == 1
    assert re.search(r"Derivation.java.* package \S+ does not exist", ran.stdout), ran.stdout


def test_the_stand_in_shows_that_it_was_reached(tmp_path_factory):
    """Without this, the other tests could miss it."""
    project = maven_without_line("spring-boot", tmp_path_factory)
    project.put_aws_first()
    (project.folder / FILE).unlink()

    ran = project.maven("test")

    assert ALARM in ran.stdout + ran.stderr
    assert project.has_reached_aws()


def by_coordinates(project: Project, jar: Path) -> str:
    return "build.gradle"


def as_a_signed_file(project: Project, jar: Path) -> str:
    """AWS's jar is signed, so the JVM refuses a mix of its classes and ours in one package."""
    store = ("-keystore", "signer.p12", "-storepass", "password")
    keytool = (find_jdk() / "bin/keytool", "-genkeypair", "-keyalg", "EC", "-dname", "CN=signer", "-alias", "signer")
    jarsigner = (find_jdk() / "bin/jarsigner", "-signedjar", JAR, jar, "signer")
    for command in keytool, jarsigner:
        subprocess.run([*command, *store], cwd=project.folder, capture_output=True, check=True)

    project.edit("build.gradle", COORDINATES, f"files('{JAR}')")
    return "build.gradle"


def in_kotlin(project: Project, jar: Path) -> str:
    (project.folder / "build.gradle").unlink()
    project.append("build.gradle.kts", KOTLIN_BUILD)
    return "build.gradle.kts"


@pytest.mark.parametrize("declare", [by_coordinates, as_a_signed_file, pytest.param(in_kotlin, marks=pytest.mark.soak)])
def test_the_line_of_the_refusal_mends_gradle(declare, tmp_path_factory):
    project = gradle_without_line(tmp_path_factory)
    file = declare(project, install_stand_in(tmp_path_factory))
    assert project.gradle("test").returncode == 1

    project.append(file, advised_line(project, file))
    output_of(project.gradle("test"))

    assert project.outcomes() == ["passed"] * 4
    assert not project.has_reached_aws()


def test_gradle_with_our_jar_first_needs_no_line(tmp_path_factory):
    project = gradle_without_line(tmp_path_factory)
    project.append("build.gradle", "test { classpath = classpath.filter { it.name =~ /^hsmbridge/ } + classpath }")

    output_of(project.gradle("test"))

    assert project.outcomes() == ["passed"] * 4
    assert not project.has_reached_aws()
