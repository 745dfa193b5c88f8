"""The examples for programs that load the PKCS#11 module."""

import os
import subprocess
import sys
from collections.abc import Iterator, Mapping
from pathlib import Path

import pytest
from cli.command import ALICE, clean_environment
from needs import needs
from server.daemon import running

from bridge.pkcs11 import build
from examples.findings import objections
from examples.projects import ROOT, copy_of, output_of


@pytest.fixture(scope="module")
def environment(pristine_home: Path) -> Iterator[Mapping[str, str]]:
    """Variables for a user with an HSM."""
    with running(pristine_home) as daemon:
        path = {
            "PATH": f"{Path(sys.executable).parent}:{os.environ['PATH']}",
            "PKCS11_MODULE": str(build.build()),
        }
        yield clean_environment(daemon.home, {**ALICE, **path})


def run(folder: Path, environment: Mapping[str, str], *command: str | Path) -> str:
    ran = subprocess.run(command, cwd=folder, env=environment, capture_output=True, text=True, timeout=200)
    return output_of(ran)


def objections_so_far(environment: Mapping[str, str]) -> dict[str, list[str]]:
    return objections(Path(environment["HSMBRIDGE_HOME"]))


@needs("cmake")
def test_the_c_example_signs(environment, tmp_path):
    run(tmp_path, environment, "cmake", "-S", ROOT / "examples/pkcs11/c", "-B", tmp_path)
    run(tmp_path, environment, "cmake", "--build", tmp_path)
    pin = f"{environment['HSM_USER']}:{environment['HSM_PASSWORD']}"
    output = run(tmp_path, environment, tmp_path / "sign", "--pin", pin, "--library", environment["PKCS11_MODULE"])
    assert output == "signed and verified: 64 bytes\n"
    assert objections_so_far(environment) == {}


@needs("go")
def test_the_go_example_issues_a_certificate(environment, tmp_path):
    output = run(copy_of("pkcs11", tmp_path) / "go", environment, "go", "run", ".")
    assert "issued a certificate with ECDSA-SHA256\n" in output  # go also prints its downloads
    assert objections_so_far(environment) == {}


def test_the_python_example_signs(environment):
    assert run(ROOT / "examples/pkcs11/python", environment, sys.executable, "sign.py") == "verified: True\n"
    assert objections_so_far(environment) == {}
