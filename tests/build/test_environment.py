"""The tests do not see the developer's own variables."""

import os
import subprocess
import sys

import pytest

from support.paths import ROOT

pytestmark = pytest.mark.programs

INNER = """
import os

AT_IMPORT = dict(os.environ)

def test_variables():
    assert sorted(name for name, value in AT_IMPORT.items() if value == "1234") == ["EDITOR", "HSMBRIDGE_SEED"]
"""


def test_only_the_options_of_the_tests_get_through(tmp_path):
    names = ("AWS_PROFILE", "HSM_USER", "HSMBRIDGE_AS_AWS", "CLOUDHSM_PIN", "EDITOR", "HSMBRIDGE_SEED")
    report = tmp_path / "report.json"
    report.write_text("{}")
    environment = {"PATH": os.environ["PATH"], "HSMBRIDGE_REPORT": str(report), **dict.fromkeys(names, "1234")}
    (tmp_path / "test_inner.py").write_text(INNER)
    command = [
        sys.executable,
        "-m",
        "pytest",
        "-c",
        ROOT / "pyproject.toml",
        "--rootdir=.",
        "--confcutdir=.",
        "test_inner.py",
    ]

    ran = subprocess.run(command, cwd=tmp_path, env=environment, capture_output=True, text=True, check=False)

    assert ran.returncode == 0, ran.stdout + ran.stderr
    assert report.exists(), "hsmbridge's plugin has removed the developer's report"
