"""Programs that register the provider themselves work under ``hsmbridge java``."""

from pathlib import Path

import pytest

from support.jvm.runner import Runner
from support.short_lived import QUICK_START


def run_program(runner: Runner, classes: Path, *arguments: str) -> str:
    run = runner.bridge("java", *QUICK_START, "-cp", str(classes), *arguments)
    assert run.returncode == 0, run.stderr
    assert run.stderr == ""
    return run.stdout


def test_java_security_file_can_name_the_provider(runner, classes, tmp_path):
    line = "security.provider.13=com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider\n"
    (tmp_path / "extra").write_text(line)
    output = run_program(runner, classes, f"-Djava.security.properties={tmp_path / 'extra'}", "OwnProvider", "list")
    assert output == "CloudHSM\n"


@pytest.mark.parametrize("user", ["alice", "bob"])
def test_wrong_password_does_not_end_the_hosts_login(runner, classes, user):
    assert run_program(runner, classes, "OwnProvider", "wrong-password", user) == "FailedLoginException\n0 true\n"
