"""The entrypoint and the jar of production-image, with a tree at /opt/cloudhsm in a mount namespace."""

import os
import shlex
import shutil
import subprocess
import zipfile
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

import pytest
import yaml

from bridge.jvm import find_jdk
from support.aws.container import Container
from support.cli.command import run
from support.docs.pages import block
from support.examples.findings import objections
from support.examples.projects import EXAMPLES, SIGNATURE_IN_REPORT, SIGNED, copy_of, maven
from support.mounting import mount_namespace
from support.needs import needs
from support.short_lived import QUICK_START

EXAMPLE = EXAMPLES / "production-image"
SERVICES = yaml.safe_load((EXAMPLE / "compose.yaml").read_text())["services"]
PASSWORD = "password-of-signer"

# /opt/cloudhsm cannot be created here, so another folder covers /opt. The JDK and Python may be below it.
WITH_THE_TREE = """
for each in /opt/*; do
  if [ -d "$each" ] && [ "$each" != /opt/cloudhsm ]; then
    mkdir -p "$1/${each##*/}"
    mount --rbind "$each" "$1/${each##*/}"
  fi
done
mount --rbind "$1" /opt
exec ./entrypoint.sh
"""


@pytest.fixture(scope="module")
def application(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """The image's folder /app."""
    folder = tmp_path_factory.mktemp("production-image")
    project = copy_of(EXAMPLE.name, folder)
    maven(project, os.environ | {"JAVA_HOME": str(find_jdk())}, "package")
    for file in ("entrypoint.sh", "signer/target/signer.jar"):
        shutil.copy(project / file, folder)
    return folder


@pytest.fixture
def folder(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A folder whose path is short enough for the socket of a cluster."""
    return tmp_path_factory.mktemp("hsm")


@dataclass(frozen=True)
class Deployment:
    """The server of compose.yaml, and the variables of its application."""

    server: Container
    opt: Path
    variables: dict[str, str]

    def start(self, application: Path, without: str = "") -> subprocess.CompletedProcess[str]:
        """Run the entrypoint; ``without`` names a variable to leave out."""
        variables = {name: value for name, value in self.variables.items() if name != without}
        command = [*mount_namespace(), "sh", "-euc", WITH_THE_TREE, "sh", self.opt]
        return subprocess.run(command, cwd=application, env=variables, capture_output=True, text=True, check=False)


@contextmanager
def deployment(folder: Path, strict: str, services: dict = SERVICES) -> Iterator[Deployment]:
    tree = folder / "opt/cloudhsm"
    here = {"HSMBRIDGE_HOST": "127.0.0.1", "HSMBRIDGE_CLIENT": str(tree), "HSMBRIDGE_AS_AWS": strict}
    hsm, application = services.values()
    with Container(
        folder / "home", *hsm["command"], **hsm["environment"] | here | {"HSM_PASSWORD": PASSWORD}
    ) as server:
        variables = application["environment"] | {
            "AWS_ENDPOINT_URL": server.url,
            "HSM_PASSWORD": PASSWORD,
            "PATH": f"{find_jdk()}/bin:/usr/bin:/bin",
            "JDK_JAVA_OPTIONS": " ".join(QUICK_START),
        }
        yield Deployment(server, tree.parent, variables)


def arguments_in(commands: str) -> list[str]:
    """Return the arguments of the command that a block runs in the container."""
    return shlex.split(commands.partition("exec hsm hsmbridge")[2].replace("\\\n", ""))


@pytest.mark.parametrize("name", ["Dockerfile", "entrypoint.sh", "signer/pom.xml"])
def test_production_does_not_know_of_hsmbridge(name):
    assert "hsmbridge" not in (EXAMPLE / name).read_text().lower()


@needs("mvn")
def test_the_jar_carries_the_stand_in_for_aws(application):
    with zipfile.ZipFile(application / "signer.jar") as jar:
        assert "BOOT-INF/lib/cloudhsm-jce-5.18.1.jar" in jar.namelist()


@needs("mount", "mvn")
@pytest.mark.parametrize("strict", ["false", "true"])
def test_the_entrypoint_signs_and_the_report_shows_it(application, folder, strict):
    with deployment(folder, strict) as deployed:
        ran = deployed.start(application)
        report = run(deployed.server.home, {}, "report", "--check")

    assert ran.returncode == 0, ran.stdout + ran.stderr
    assert SIGNED.search(ran.stdout)
    assert report.exit_code == 0, report.output
    assert SIGNATURE_IN_REPORT.search(report.stdout), report.stdout
    assert objections(deployed.server.home) == {}


@needs("mount", "mvn")
def test_the_compose_file_of_the_manual_signs_with_the_key_of_the_reader(application, folder):
    services = yaml.safe_load(block("own-compose-file").text)["services"]

    with deployment(folder, "false", services) as deployed:
        deployed.server.run_here(*arguments_in(block("own-compose-keys").text))
        deployed.server.run_here(*arguments_in(block("own-compose-run").text.splitlines()[0]))
        ran = deployed.start(application)
        report = deployed.server.run_here(*arguments_in(block("own-compose-report").text))

    assert ran.returncode == 0, ran.stdout + ran.stderr
    block("own-compose-run-output").assert_shows(ran.stdout)
    block("own-compose-report-output").assert_shows(report)


@needs("mount", "mvn")
def test_the_jar_of_aws_runs_unless_the_option_is_there(application, folder):
    with deployment(folder, "false") as deployed:
        ran = deployed.start(application, without="JAVA_TOOL_OPTIONS")

    assert ran.returncode == 1
    assert "UnsatisfiedLinkError: no cloudhsm_jce in java.library.path" in ran.stdout + ran.stderr
