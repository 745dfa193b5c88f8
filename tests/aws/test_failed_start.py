"""A failed ``hsmbridge aws`` or ``aws login`` leads a script nowhere real, and ``login`` names its own server."""

import socket
import subprocess

import pytest

from aws.container.remote import login_variables
from bridge.aws.core.names import endpoint_variables
from bridge.cli.commands.aws.dead_end import DEAD_URL
from bridge.server.listeners import parse_address
from support.aws.container import Container
from support.aws.served import Served
from support.cli.command import answer, process, run

DEAD = {**endpoint_variables(DEAD_URL), "AWS_ENDPOINT_URL": DEAD_URL}


def evaluated(printed: str, script: str, **variables: str) -> subprocess.CompletedProcess[str]:
    """Run a shell that only looks at its variables."""
    return subprocess.run(["/bin/sh", "-c", script, "sh", printed], env=variables, capture_output=True, text=True)


def variables_after(printed: str, **variables: str) -> dict[str, str]:
    shown = evaluated(printed, 'eval "$1"; /usr/bin/env', **variables).stdout
    return dict(line.split("=", 1) for line in shown.splitlines() if line.startswith("AWS_"))


@pytest.mark.parametrize(
    "arguments",
    [
        ("aws", "--lisen", "4566"),
        ("aws", "start"),
        ("aws", "logni"),
        ("aws", "--services", "control"),
        ("aws", "--services", "kms,s3"),
        ("aws", "--ready", "--mode", "fipps"),
        ("aws", "--as-aws=ture"),
        ("--cluster-id", "keys", "--bogus", "aws"),
        ("aws", "login", "--timeout", "0.01"),
        ("aws", "login", "--format", "fish"),
    ],
)
def test_failure_stops_a_script_or_leads_it_nowhere(tmp_path, arguments):
    failed = run(tmp_path, {}, *arguments)
    assert failed.exit_code in (1, 2)

    assert evaluated(failed.stdout, 'set -e; eval "$1"; echo goes on').stdout == ""
    before = {"AWS_ENDPOINT_URL_KMS": "https://kms.example", "AWS_IGNORE_CONFIGURED_ENDPOINT_URLS": "true"}
    assert variables_after(failed.stdout, **before) == {**DEAD, "AWS_IGNORE_CONFIGURED_ENDPOINT_URLS": "false"}


def test_taken_port_is_such_a_failure(tmp_path):
    with socket.create_server(("127.0.0.1", 0)) as other:
        failed = process(tmp_path, {}, "aws", "--listen", str(other.getsockname()[1]))

    assert failed.returncode == 1
    assert variables_after(failed.stdout).items() >= DEAD.items()
    assert failed.stdout.splitlines()[-1] == "false"


def test_failed_login_keeps_its_format(tmp_path):
    as_file = run(tmp_path, {}, "aws", "login", "--timeout=0.01", "--format=env").stdout
    assert dict(line.split("=") for line in as_file.splitlines()).items() >= DEAD.items()

    lines = run(tmp_path, {}, "aws", "login", "--timeout=0.01", "--format", "PowerShell").stdout.splitlines()
    assert f"$env:AWS_ENDPOINT_URL_KMS = '{DEAD_URL}'" in lines
    assert lines[-1].startswith("throw ")


@pytest.mark.parametrize(
    "arguments", [("aws", "--status"), ("aws", "add-user", "a b"), ("aws", "--help"), ("keys", "aws")]
)
def test_other_commands_print_no_variables(tmp_path, arguments):
    assert DEAD_URL not in run(tmp_path, {}, *arguments).stdout


@pytest.mark.programs
def test_login_outside_the_container_names_the_address_of_its_own_hsm(tmp_path):
    with Served(tmp_path / "home", "--ready", "--listen", "127.0.0.5:0") as server:
        variables = login_variables(server)
        assert variables["AWS_ENDPOINT_URL_KMS"] == server.url
        assert answer(run(tmp_path, variables, "key", "list"))["total_key_count"] == 0

        for arguments in (("aws", "--services=kms"), ("aws", "login", "--services=kms")):
            printed = run(server.home, DEAD, *arguments).stdout
            after = variables_after(printed, **DEAD, PATH="/usr/bin:/bin", TMPDIR=str(tmp_path))
            assert {name: url for name, url in after.items() if "URL" in name} == {"AWS_ENDPOINT_URL_KMS": server.url}


@pytest.mark.programs
def test_login_fails_if_another_program_has_the_port_of_the_hsm(tmp_path):
    with Container(tmp_path / "home") as server:
        port = parse_address(login_variables(server)["HSMBRIDGE_ENDPOINT"]).port
        server.run("--stop")

        with socket.create_server(("127.0.0.1", port)):
            server.start("--listen", "127.0.0.1:0", "--hsm-ports", str(port))
            failed = run(server.home, {}, "aws", "login")

    assert failed.exit_code == 1
    assert "listens, so there is no address to print" in failed.stderr
    assert "HSMBRIDGE_ENDPOINT" not in failed.stdout
    assert variables_after(failed.stdout).items() >= DEAD.items()
