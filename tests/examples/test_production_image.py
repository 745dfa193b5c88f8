"""The entrypoint and the jar of production-image, with a tree at /opt/cloudhsm in a mount namespace."""

import os
import shlex
import shutil
import subprocess
import zipfile
from pathlib import Path

import pytest

from bridge.jvm import find_jdk
from examples.compose import Project, Volume, run_with_volumes
from support.cli.command import run
from support.docs.pages import block
from support.examples.findings import objections
from support.examples.projects import EXAMPLES, SIGNATURE_IN_REPORT, SIGNED, copy_of, maven
from support.needs import needs

EXAMPLE = EXAMPLES / "production-image"
PASSWORD = "password-of-signer"

CA = "/opt/cloudhsm/etc/customerCA.crt"
ADD_CLUSTER = '/opt/cloudhsm/bin/configure-cli add-cluster --cluster-id "$CLUSTER_ID"'
LIST_USERS = "/opt/cloudhsm/bin/cloudhsm-cli user list"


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


def example(folder: Path, application: Path) -> Project:
    shutil.copy(EXAMPLE / "compose.yaml", folder)
    add_application(folder, application)
    return Project(folder, HSM_PASSWORD=PASSWORD)


def add_application(folder: Path, application: Path) -> None:
    for name in ("entrypoint.sh", "signer.jar"):
        (folder / name).symlink_to(application / name)


def manual(folder: Path, *, with_test_ca: bool = False) -> Project:
    (folder / "compose.yaml").write_text(block("own-compose-file").text)
    if with_test_ca:
        subprocess.run(["sh", "-euc", block("own-test-ca").text], cwd=folder, capture_output=True, check=True)
        (folder / "compose.override.yaml").write_text(block("own-compose-override").text)
    return Project(folder)


@pytest.mark.parametrize("name", ["Dockerfile", "entrypoint.sh", "signer/pom.xml"])
def test_production_does_not_know_of_hsmbridge(name):
    assert "hsmbridge" not in (EXAMPLE / name).read_text().lower()


@needs("mvn")
def test_the_jar_carries_the_stand_in_for_aws(application):
    with zipfile.ZipFile(application / "signer.jar") as jar:
        assert "BOOT-INF/lib/cloudhsm-jce-5.18.1.jar" in jar.namelist()


@needs("mount", "mvn")
def test_the_entrypoint_signs_and_the_report_shows_it(application, folder):
    project = example(folder, application)
    with project.hsm() as server:
        ran = project.run("signer", "./entrypoint.sh")
        report = run(server.home, {}, "report", "--check")

    assert ran.returncode == 0, ran.stdout + ran.stderr
    assert SIGNED.search(ran.stdout)
    assert report.exit_code == 0, report.output
    assert SIGNATURE_IN_REPORT.search(report.stdout), report.stdout
    assert objections(server.home) == {}


@needs("mount", "mvn")
@pytest.mark.parametrize("with_test_ca", [False, True])
def test_the_compose_file_of_the_manual_signs_with_the_key_of_the_reader(application, folder, with_test_ca):
    add_application(folder, application)
    project = manual(folder, with_test_ca=with_test_ca)

    with project.hsm() as server:
        project.exec_in_hsm(server, block("own-compose-keys").text.partition("\n")[2])
        project.exec_in_hsm(server, block("own-compose-run").text.splitlines()[0])
        ran = project.run("app", "./entrypoint.sh")
        report = project.exec_in_hsm(server, block("own-compose-report").text)

    assert ran.returncode == 0, ran.stdout + ran.stderr
    block("own-compose-run-output").assert_shows(ran.stdout)
    block("own-compose-report-output").assert_shows(report)


@needs("mount", "mvn")
def test_the_jar_of_aws_runs_unless_the_option_is_there(application, folder):
    project = example(folder, application)
    with project.hsm():
        ran = project.run("signer", "./entrypoint.sh", without="JAVA_TOOL_OPTIONS")

    assert ran.returncode == 1
    assert "UnsatisfiedLinkError: no cloudhsm_jce in java.library.path" in ran.stdout + ran.stderr


@needs("mount")
def test_the_test_ca_outlives_a_clean_up(folder):
    project = manual(folder, with_test_ca=True)

    for _ in range(2):
        with project.hsm():
            ran = project.run("app", "sh", "-ec", f"! test -w {CA} || exit 9; {ADD_CLUSTER}; {LIST_USERS}")
        assert '"username": "signer"' in ran.stdout, ran

        for volume in ("client", "data"):
            shutil.rmtree(folder / volume)


@needs("mount")
def test_an_empty_tree_shows_what_an_entrypoint_forgot(folder):
    project = manual(folder)
    steps = {"ca": f"cp own.crt {CA}", "address": ADD_CLUSTER}
    *emptying, _run = block("own-compose-unconfigured").text.splitlines()

    def start(*names: str) -> str:
        for line in emptying:
            project.exec_in_hsm(server, line)
        ran = project.run("app", "sh", "-ec", "; ".join([*(steps[name] for name in names), LIST_USERS]))
        return ran.stdout + ran.stderr

    with project.hsm() as server:
        shutil.copy(folder / "client/etc/customerCA.crt", folder / "own.crt")
        assert '"username": "signer"' in project.run("app", "sh", "-ec", LIST_USERS).stdout
        assert "Config key hostname has invalid value" in start("ca")
        assert "Could not read configuration-referenced file hsm_ca_file" in start("address")
        assert '"username": "signer"' in start("ca", "address")

    with project.hsm():
        assert '"username": "signer"' in project.run("app", "sh", "-ec", LIST_USERS).stdout


@needs("mount")
@pytest.mark.parametrize("missing", [None, "bin/configure-jce", "bin/cloudhsm-cli", "java/cloudhsm-jce-5.18.1.jar"])
def test_a_look_without_the_mount_shows_a_missing_package(folder, missing):
    client = Path(shutil.copytree(EXAMPLE / "aws-client/bin", folder / "client/bin")).parent
    (client / "java").mkdir()
    (client / "java/cloudhsm-jce-5.18.1.jar").touch()
    if missing:
        (client / missing).unlink()
    *docker, option, script = shlex.split(block("own-image-packages").text.replace("\\\n", ""))

    ran = run_with_volumes(folder, [Volume(client, "/opt/cloudhsm")], ["sh", option, script], {})

    assert docker == ["docker", "run", "--rm", "--entrypoint", "sh", "my-app"]
    assert (ran.returncode == 0) == (missing is None), ran
