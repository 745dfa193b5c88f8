"""What a first test does not wait for."""

import subprocess
import sys

SLOW_TO_LOAD = {"cryptography.x509", "jpype", "botocore", "bridge.cli.session.login"}


def test_an_hsm_without_certificates_loads_no_slow_module_that_it_does_not_need():
    command = [sys.executable, "-X", "importtime", "-m", "bridge.cli", "temporary"]
    ran = subprocess.run(command, input="--as-aws\n", capture_output=True, text=True, check=True)
    assert '"home"' in ran.stdout

    loaded = {line.rpartition("|")[2].strip() for line in ran.stderr.splitlines()}
    assert "bridge.engine" in loaded
    assert loaded & SLOW_TO_LOAD == set()
