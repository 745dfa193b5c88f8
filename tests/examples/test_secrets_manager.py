"""The Compose file and the scripts of secrets-manager, with moto's server."""

import shutil
import subprocess
import sys
import tomllib
from pathlib import Path

import pytest

from examples.compose import Project
from support.docs.pages import block
from support.examples.findings import objections
from support.examples.projects import EXAMPLES, exclusive
from support.needs import needs
from support.paths import ROOT

EXAMPLE = EXAMPLES / "secrets-manager"
PASSWORD = "password-of-signer"


@pytest.fixture(scope="module")
def moto() -> Path:
    """The programs of an environment with moto. It is kept between runs, and apart from .venv because of its size."""
    folder = ROOT / "build/moto"
    requirements = tomllib.loads((ROOT / "pyproject.toml").read_text())["dependency-groups"]["moto"]
    with exclusive(folder):
        subprocess.run([sys.executable, "-m", "venv", folder], check=True)
        subprocess.run([folder / "bin/python", "-m", "pip", "install", "--quiet", *requirements], check=True)
    return folder / "bin"


@pytest.fixture
def project(tmp_path_factory: pytest.TempPathFactory) -> Project:
    folder = tmp_path_factory.mktemp("hsm")  # short enough for the socket of a cluster
    shutil.copytree(EXAMPLE, folder, dirs_exist_ok=True)
    subprocess.run(["sh", "-euc", block("own-test-ca").text], cwd=folder, capture_output=True, check=True)
    return Project(folder, HSM_PASSWORD=PASSWORD)


def start_application(project: Project) -> subprocess.CompletedProcess[str]:
    stored = project.run("store-secrets")
    assert stored.returncode == 0, stored.stderr
    return project.run("orders", "./entrypoint.sh")


@pytest.mark.parametrize("name", ["Dockerfile", "entrypoint.sh"])
@pytest.mark.parametrize("word", ["hsmbridge", "moto"])
def test_production_does_not_know_of_the_emulators(name, word):
    assert word not in (EXAMPLE / name).read_text().lower()


@pytest.mark.builds
@needs("mount")
def test_the_entrypoint_signs_with_the_secrets_at_each_start(project, moto):
    assert PASSWORD not in project.services["orders"]["environment"].values()

    with project.hsm() as server, project.moto(moto):
        starts = [start_application(project) for _ in range(2)]
        report = project.exec_in_hsm(server, block("secrets-manager-report").text.partition("&&")[0])

    for ran in starts:
        assert ran.returncode == 0, ran.stdout + ran.stderr
        block("secrets-manager-output").assert_shows(ran.stdout)
    assert "2 sign EC secp256r1" in report
    assert objections(server.home) == {}


@pytest.mark.builds
@needs("mount")
def test_without_the_test_ca_the_error_names_it(project, moto):
    for name in ("HSMBRIDGE_CA_CERT", "HSMBRIDGE_CA_KEY"):
        del project.services["hsm"]["environment"][name]

    with project.hsm(), project.moto(moto):
        ran = start_application(project)

    assert ran.returncode == 1
    assert "in HSMBRIDGE_CA_CERT and HSMBRIDGE_CA_KEY" in ran.stderr
