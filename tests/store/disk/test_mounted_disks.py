"""Run the tests that mount file systems in a mount namespace, so that nothing stays mounted."""

import subprocess
import sys
from pathlib import Path

import pytest

from support.mounting import mount_namespace
from support.needs import needs


@needs("mount")
@pytest.mark.parametrize("file", ["full_disk_cases.py", "read_only_cases.py"])
def test_cases_pass_in_a_mount_namespace(tmp_path, file):
    options = ("-p", "no:cacheprovider", "--basetemp", tmp_path, Path(__file__).with_name(file))
    done = subprocess.run(
        [*mount_namespace(), sys.executable, "-m", "pytest", *options], capture_output=True, text=True
    )
    assert done.returncode == 0, done.stdout + done.stderr
