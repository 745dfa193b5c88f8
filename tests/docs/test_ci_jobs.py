"""The jobs of docs/testing/ci.md. No runner of GitHub or GitLab is at hand, so a shell runs their commands."""

import os
import shutil
import subprocess
import sys
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

import pytest
import yaml

from bridge.jvm import find_jdk
from support.docs.pages import block
from support.examples.builds import Project
from support.examples.debian import Debian, install
from support.examples.projects import REPOSITORY, copy_of, exclusive, output_of
from support.examples.publishing import published
from support.needs import needs
from support.paths import ROOT
from support.sarif import positions
from support.short_lived import QUICK_START

GITHUB = yaml.safe_load(block("ci-github").text)["jobs"]["test"]
GITLAB = yaml.safe_load(block("ci-gitlab").text)["test"]

SOURCE = "src/test/java/ReceiptKeyTest.java"
TEST = """\
import io.hsmbridge.junit.CloudHsmTest;
import java.security.*;
import org.junit.jupiter.api.Test;

@CloudHsmTest(twin = "production")
class ReceiptKeyTest {
  @Test
  void signs(Provider hsm) throws Exception {
    KeyStore keys = KeyStore.getInstance("CloudHSM");
    keys.load(null, null);
    Signature signature = Signature.getInstance("SHA256withECDSA", hsm);
    signature.initSign((PrivateKey) keys.getKey("receipt-key", null));
    signature.update("order 1".getBytes());
    signature.sign();
  }
}
"""
FORBIDDEN_IN_FIPS_MODE = 'javax.crypto.KeyGenerator.getInstance("DESede", hsm).generateKey();'
PASSES = "### hsmbridge: Nothing was used that AWS is known to refuse."
MAY_FAIL = "### hsmbridge: This would fail in production."


def new_project(parent: Path) -> Project:
    """Create a project that tests with a FIPS twin. The repository that the pom.xml names does not exist."""
    folder = copy_of("first-test", parent)
    (folder / "src/test/java/SigningTest.java").unlink()

    shutil.copytree(ROOT / "tests/twin/example-cluster", folder / "src/test/resources/production")
    (folder / SOURCE).write_text(TEST)
    return Project(folder)


@dataclass(frozen=True)
class Runner:
    """A project with a clone of hsmbridge in it, and the variables of a job."""

    project: Project
    variables: dict[str, str]

    def run(self, *commands: str) -> subprocess.CompletedProcess[str]:
        shell = ["bash", "-ec", "\n".join(commands)]
        return subprocess.run(
            shell, cwd=self.project.folder, env=self.variables, input="", capture_output=True, text=True
        )


@pytest.fixture
def runner(tmp_path: Path, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Runner]:
    """A runner whose clone is built already, without a runtime. Only the soak test takes the minutes to build one."""
    project = new_project(tmp_path / "work")
    clone = project.folder / "hsmbridge"
    clone.mkdir()
    (clone / "Makefile").write_text("repository:\n")
    (clone / "dist").symlink_to(published(tmp_path_factory).parent)
    (clone / ".venv").symlink_to(sys.prefix)

    (tmp_path / ".m2").mkdir()
    (tmp_path / ".m2/repository").symlink_to(REPOSITORY)
    variables = {
        "PATH": os.environ["PATH"],
        "HOME": str(tmp_path),
        "LANG": "C.UTF-8",
        "JAVA_HOME": str(find_jdk()),
        "JAVA_TOOL_OPTIONS": " ".join(QUICK_START),
        "MAVEN_OPTS": f"-Dmaven.repo.local={REPOSITORY}",
        "HSMBRIDGE_COMMAND": str(Path(sys.executable).with_name("hsmbridge")),
    }
    with exclusive(REPOSITORY):
        # Only the job may bring the artifacts.
        shutil.rmtree(REPOSITORY / "io/hsmbridge", ignore_errors=True)
        yield Runner(project, variables)


@needs("mvn")
def test_the_job_for_gitlab_signs_with_a_fips_twin(runner):
    folder = runner.project.folder
    report = GITLAB["variables"]["HSMBRIDGE_REPORT"].replace("$CI_PROJECT_DIR", str(folder))
    runner.variables.update(HSMBRIDGE_REPORT=report, CI_PIPELINE_ID="1")

    log = output_of(runner.run(*GITLAB["script"]))
    output_of(runner.run(*GITLAB["after_script"]))

    block("ci-log").assert_lines_in(log)
    assert (folder / GITLAB["artifacts"]["paths"][0]).read_text().startswith(PASSES)
    assert len(list(folder.glob(GITLAB["artifacts"]["reports"]["junit"]))) == 1


@needs("mvn")
def test_the_job_for_github_fails_for_what_fips_mode_forbids(runner, tmp_path):
    summary = tmp_path / "summary.md"
    report = GITHUB["env"]["HSMBRIDGE_REPORT"].replace("${{ github.workspace }}", str(runner.project.folder))
    runner.variables.update(HSMBRIDGE_REPORT=report, GITHUB_RUN_ID="1", GITHUB_STEP_SUMMARY=str(summary))
    runner.project.edit(SOURCE, "signature.sign();", FORBIDDEN_IN_FIPS_MODE)
    *build, check, sarif = (step["run"] for step in GITHUB["steps"] if "run" in step)

    built = runner.run(*build)
    if not runner.project.cases():
        output_of(built)  # says why no test has run
    checked = runner.run(check)
    output_of(runner.run(sarif))

    assert built.returncode == 1
    assert checked.returncode == 3, checked.stderr
    assert summary.read_text().startswith(MAY_FAIL)
    uploaded = runner.project.folder / GITHUB["steps"][-1]["with"]["sarif_file"]
    assert positions(uploaded.read_text()) == [("fips-triple-des", SOURCE, 14)]


@pytest.fixture
def debian(tmp_path: Path) -> Iterator[Debian]:
    try:
        system = install(tmp_path)
        subprocess.run([ROOT / ".ci/python", tmp_path], check=True)  # as the job's image has it
        yield system
    finally:
        shutil.rmtree(tmp_path)


@pytest.mark.soak
@pytest.mark.timeout(2400)
@needs("root", "mount", "debootstrap", "micromamba")
def test_the_whole_job_for_gitlab_passes_in_a_new_debian(debian):
    """It builds the last commit of this checkout. Git takes a folder in the place of the server."""
    project = new_project(debian.root / "builds")
    copy = debian.root / "srv/your-team/hsmbridge.git"
    subprocess.run(["git", "clone", "--quiet", "--bare", "--depth=1", ROOT.as_uri(), copy], check=True)
    settings = '[url "file:///srv/"]\ninsteadOf = https://gitlab-ci-token:token@gitlab.invalid/\n'
    (debian.root / "root/.gitconfig").write_text(settings)

    start = [
        "exec 2>&1",
        "export HOME=/root PIP_CERT=/etc/ssl/certs/ca-certificates.crt",
        "export CI_PROJECT_DIR=/builds/first-test CI_PIPELINE_ID=1 CI_JOB_TOKEN=token CI_SERVER_HOST=gitlab.invalid",
        *(f"export {name}={value}" for name, value in GITLAB["variables"].items()),
        "cd $CI_PROJECT_DIR",
    ]
    job = [*start, *GITLAB["before_script"], *GITLAB["script"], *GITLAB["after_script"]]
    log = output_of(debian.as_root("\n".join(job)))

    block("ci-log").assert_lines_in(log)
    assert (project.folder / "hsm.md").read_text().startswith(PASSES)
