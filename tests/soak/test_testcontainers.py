"""HsmBridgeContainer with a real engine: beside TemporaryHsm, and with the image of another release."""

import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest

from bridge.jvm import find_jdk
from soak.containers import FOR_THE_IMAGE, NAME, build, has_image
from soak.docker_host import FOR_BRIDGES, DockerHost, docker_host
from soak.image_jars import PROGRAMS, class_path
from support.examples.projects import EXAMPLES
from support.needs import needs
from support.paths import ROOT

pytestmark = [pytest.mark.soak, pytest.mark.timeout(1800), needs(*FOR_THE_IMAGE, *FOR_BRIDGES, "mvn")]

RELEASE = "93acc7b1"  # the commit of version 0.8.0


@pytest.fixture(scope="module")
def older_image(image: str, tmp_path_factory: pytest.TempPathFactory) -> str:
    """The image of an earlier release, on the base of the current one. It is kept between runs."""
    name = f"localhost/{NAME}-{RELEASE}"
    if has_image(name):
        return name

    sources = tmp_path_factory.mktemp("release")
    archive = subprocess.check_output(["git", "-C", ROOT, "archive", RELEASE])
    subprocess.run(["tar", "-C", sources, "-xf", "-"], input=archive, check=True)
    return build(name, sources)


@pytest.fixture
def host(tmp_path: Path) -> Iterator[DockerHost]:
    with docker_host(tmp_path) as machine:
        yield machine
        machine.attempt("docker", "rm", "--force", "--volumes", NAME)


def run_program(host: DockerHost, jars: str, name: str, *arguments: str) -> str:
    return host.run(find_jdk() / "bin/java", "-cp", jars, PROGRAMS / f"{name}.java", *arguments)


@pytest.mark.parametrize("kind", ["Temporary", "Container"])
def test_the_same_tests_pass_with_each_kind_of_hsm(host, image, tmp_path, kind):
    jars = class_path(image, tmp_path)
    classes = tmp_path / "classes"
    host.run(find_jdk() / "bin/javac", "-cp", jars, "-d", classes, PROGRAMS / "AnyHsm.java")
    properties = (f"-Dimage={image}", f"-Dtwin={EXAMPLES}/testcontainers/src/test/production")
    junit = ("org.junit.platform.console.ConsoleLauncher", "execute", f"--select-class=AnyHsm${kind}")
    command = str(Path(sys.executable).with_name("hsmbridge"))

    printed = host.run(
        find_jdk() / "bin/java", "-cp", f"{classes}:{jars}", *properties, *junit, HSMBRIDGE_COMMAND=command
    )

    assert " 16 tests successful " in printed


def test_the_jvm_ends_while_the_container_runs(host, image, tmp_path):
    assert run_program(host, class_path(image, tmp_path), "ResetOnly", image, NAME) == "done\n"


def test_the_image_of_another_release_does_not_start(host, image, older_image, tmp_path):
    printed = run_program(host, class_path(image, tmp_path), "StartOnly", older_image)

    assert "but the image is hsmbridge 0.8.0 or earlier (protocol 1)" in printed
