"""The message of make when it cannot install a prerequisite."""

import shutil
import subprocess
import sys
from pathlib import Path

from bridge.jvm import find_jdk

SCRIPT = Path(__file__).parents[2] / "java/prerequisites.sh"


def test_all_that_the_tests_lack_is_reported_in_one_line(tmp_path):
    for program in ("dirname", "id"):  # and no apt-get
        (tmp_path / program).symlink_to(str(shutil.which(program)))
    environment = {"PATH": str(tmp_path), "JAVA_HOME": str(find_jdk())}
    check = ["/bin/sh", SCRIPT, sys.executable]
    assert subprocess.run(check, env=environment, capture_output=True, text=True, check=True).stderr == ""
    ran = subprocess.run([*check, "tests"], env={**environment, "CC": "none"}, capture_output=True, text=True)
    assert ran.returncode == 1
    assert ran.stderr == (
        "hsmbridge needs a compiler for C23, the command openssl. "
        "Debian, Ubuntu: apt-get install gcc libc6-dev openssl\n"
    )
