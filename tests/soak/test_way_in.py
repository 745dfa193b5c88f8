"""First use with only the image: in a terminal, and on an empty CI runner."""

import json
import re
import shutil
import subprocess
import sys
import time
from collections.abc import Iterator
from pathlib import Path

import pytest

from bridge import __version__
from bridge.jvm import find_jdk
from soak.containers import FOR_THE_IMAGE, NAME, docker, podman, with_test_names
from support.docs.container_steps import LOGIN, LOOKING_AROUND, SIGNING, START
from support.docs.pages import block
from support.examples.projects import EXAMPLES, copy_of
from support.needs import needs
from support.paths import ROOT

pytestmark = [pytest.mark.soak, pytest.mark.timeout(1800), needs(*FOR_THE_IMAGE, "slirp4netns")]

WITH_A_TWIN = r"""
docker rm -fv hsm
docker run -d --name hsm -p 127.0.0.1:4566:4566 -p 127.0.0.1:2223:2223 \
    -v "$PWD/production:/twin:ro" hsmbridge --twin /twin
"""

GRADLE_PROJECT = """
plugins { id 'java' }
dependencies {
  testImplementation 'org.junit.jupiter:junit-jupiter:6.1.3'
  testRuntimeOnly 'org.junit.platform:junit-platform-launcher'
}
test {
  useJUnitPlatform()
  systemProperty 'image', System.getenv('IMAGE')
  testLogging.events 'passed', 'failed'
}
"""


@pytest.fixture
def machine(image: str, tmp_path: Path) -> Iterator[dict[str, str]]:
    """The variables of a machine with Docker, a JDK, Maven and the AWS CLI, which has no endpoint by default."""
    with docker(tmp_path) as variables:
        (tmp_path / "bin/aws").symlink_to(Path(sys.executable).with_name("aws"))
        if maven := shutil.which("mvn"):  # Debian 12's own is too old for the examples' Surefire
            (tmp_path / "bin/mvn").symlink_to(maven)
        path = f"{tmp_path}/bin:{find_jdk()}/bin:/usr/sbin:/usr/bin:/sbin:/bin"
        assert shutil.which("hsmbridge", path=path) is None
        try:
            yield variables | {
                "PATH": path,
                "HOME": str(tmp_path),
                "TMPDIR": str(tmp_path),
                "IMAGE": image,
                "MAVEN_OPTS": f"-Dmaven.repo.local={tmp_path}/empty",
                "AWS_ENDPOINT_URL": "http://127.0.0.1:9",
                "AWS_EC2_METADATA_DISABLED": "true",
            }
        finally:
            podman("rm", "--force", "--volumes", NAME, check=False)


def run_script(command: list[str], text: str, machine: dict[str, str], folder: Path) -> str:
    """Give a shell all the text at once, so that a command that reads its input would take the next lines."""
    given = {"input": text, "env": machine, "cwd": folder, "start_new_session": True}  # without this terminal
    ran = subprocess.run(command, **given, capture_output=True, text=True, check=False)
    assert ran.returncode == 0, ran.stdout[-3000:] + ran.stderr[-3000:]
    return ran.stdout


def paste(commands: list[str], machine: dict[str, str], folder: Path, shell: str = "bash --norc -eu") -> str:
    """Paste commands of the manual into a shell with a network of its own, where the ports are free."""
    terminal = ["unshare", "-n", "sh", "-c", f"ip link set lo up && exec {shell}"]
    return run_script(terminal, with_test_names("\n".join(commands)), machine, folder)


@pytest.mark.parametrize("shell", ["bash --norc -i", pytest.param("zsh -f -i", marks=needs("zsh"))])
def test_the_first_steps_with_the_container_sign_a_jar(machine, tmp_path, shell):
    begun = time.monotonic()
    printed = paste([step.script for step in SIGNING], machine, tmp_path, shell)
    seconds = time.monotonic() - begun
    print(f"{seconds:.1f} s")

    for shown in (step.output for step in SIGNING if step.output):
        shown.assert_part_of(printed)
    assert re.search(r"\n[0-9a-f]{512}\n$", printed), printed
    assert {json.loads(line)["level"] for line in podman("logs", NAME).splitlines()} == {"INFO"}


@needs("curl")
def test_the_log_and_the_link_lead_to_the_console(machine, tmp_path):
    commands = [step.script for step in (START, LOGIN, *LOOKING_AROUND)]
    browser = f'curl -fsL --cookie-jar cookies --output page.html "$({block("container-console").text})"'

    printed = paste([*commands, browser], machine, tmp_path)

    for shown in (step.output for step in LOOKING_AROUND if step.output):
        shown.assert_part_of(printed)
    assert printed.split("\tACTIVE")[0].split()[-1] in (tmp_path / "page.html").read_text()
    assert "\nHSM_PASSWORD=" in (tmp_path / "hsm.env").read_text()


def test_the_container_is_replaced_with_other_options(machine, tmp_path):
    shutil.copytree(EXAMPLES / "testcontainers/src/test/production", tmp_path / "production")
    describe = "aws cloudhsmv2 describe-clusters --query 'Clusters[].[Mode,length(Hsms)]' --output text"
    fips = [block("container-fips").text, LOGIN.script, describe]
    twin = [WITH_A_TWIN, LOGIN.script, "echo $HSM_USER"]
    other_port = [block("container-other-port").text, "echo $AWS_ENDPOINT_URL_CLOUDHSM_V2", describe]

    lines = paste([START.script, *fips, *twin, *other_port], machine, tmp_path).splitlines()

    assert "FIPS\t3" in lines
    assert "payments" in lines
    assert lines[-2:] == ["http://localhost:4567", "NON_FIPS\t2"]


@needs("iptables", "mvn")
def test_the_example_builds_as_its_readme_says(machine, tmp_path):
    service = with_test_names(block("container-for-jars").text)
    build = block("testcontainers-verify").text.strip()

    output = run_script(
        ["sh", "-eu"], f'{service}{build} --batch-mode -Dimage="$IMAGE"', machine, copy_of("testcontainers", tmp_path)
    )

    block("testcontainers-verify-output").assert_part_of(output)
    block("testcontainers-signing-output").assert_part_of(output)


@needs("iptables", "mvn")
@pytest.mark.parametrize(
    ("example", "ci", "tests"), [("testcontainers", "gitlab", 4), ("testcontainers-spring", "github", 1)]
)
def test_a_project_builds_on_an_empty_runner(machine, tmp_path, example, ci, tests):
    (step,) = re.findall(r"mvn .*", (EXAMPLES / f"testcontainers/ci/{ci}.yml").read_text())
    # The service of GitLab has a name of its own; localhost has nothing there.
    address = "127.0.0.2" if ci == "gitlab" else "127.0.0.1"
    (tmp_path / "hosts").write_text(f"{Path('/etc/hosts').read_text()}\n127.0.0.2 hsm\n")
    service = f'docker run -d --name {NAME} -p {address}:4566:4566 "$IMAGE"; docker exec {NAME} hsmbridge aws login'
    run_script(["sh", "-eu"], service, machine, tmp_path)
    job = f"mount --bind {tmp_path}/hosts /etc/hosts; {step} --strict-checksums"
    output = run_script(["unshare", "-m", "sh", "-eu"], job, machine, copy_of(example, tmp_path))
    assert f"Tests run: {tests}, Failures: 0, Errors: 0, Skipped: 0" in output, output[-3000:]
    assert re.search(rf"Downloaded from hsmbridge.*/hsmbridge-testcontainers-{__version__}\.jar", output)


@needs("iptables")
def test_the_lines_for_gradle_build_the_example(machine, tmp_path):
    project = copy_of("testcontainers", tmp_path)
    (project / "build.gradle").write_text(GRADLE_PROJECT + block("testcontainers-gradle").text)
    run_script(["sh", "-eu"], with_test_names(block("container-for-jars").text), machine, tmp_path)

    gradle = [sys.executable, str(ROOT / "java/gradle.py"), "--no-daemon", "test"]
    caches = {"GRADLE_USER_HOME": str(tmp_path / "empty"), "XDG_CACHE_HOME": str(Path.home() / ".cache")}
    output = run_script(gradle, "", machine | caches, project)

    assert output.count(" PASSED\n") == 4, output[-3000:]
