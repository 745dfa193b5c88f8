"""Users' tests in the folder projects. One whose name begins with ``test_fails`` must fail, and every other pass."""

import re
import shutil
from pathlib import Path

import pytest

from testing.pytest_runs import run

pytestmark = pytest.mark.programs

PROJECTS = Path(__file__).with_name("projects")


@pytest.fixture
def output_of(machine, tmp_path):
    def run_project(name, *options):
        shutil.copy(PROJECTS / "hsmbridge.properties", tmp_path)
        tests = (PROJECTS / f"{name}.py").read_text()

        output = run(machine, tmp_path, tests, *options)

        failed = re.findall(r"(?m)^(?:FAILED|ERROR) \S+?::(\w+)", output)
        assert failed == re.findall(r"def (test_fails\w+)", tests), output
        assert re.search(r" \d+ passed in ", output), output
        return output

    return run_project


def test_python_creates_finds_and_uses_keys(output_of):
    output = output_of("keys")
    assert "Nothing was used that AWS is known to refuse." in output
    assert "ADMIN'S PASSWORD" not in output


def test_a_test_finds_nothing_of_an_earlier_one(output_of):
    assert "fails this run" not in output_of("rollback")


def test_wider_scopes_keep_their_keys_and_their_cluster(output_of):
    output = output_of("scopes", "--cloudhsm-properties=hsmbridge.properties", "--cloudhsm-fail-on=never")
    assert "open a new session in this test" in output


def test_a_patch_is_lifted_or_named(output_of):
    named = re.findall(r"These patches may have reached the HSM: \S*?(\w+)\. If", output_of("patched"))
    assert named == ["generate_private_key", "iterencode", "encode"]


def test_a_thousand_libraries_need_no_more_files_or_memory(output_of):
    assert " 1001 passed" in output_of("libraries")
