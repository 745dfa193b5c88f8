"""The runner beside a cluster's programs. tests/probe has the same for Java alone."""

import json
import re
import shlex
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from bridge.jvm import jar_path
from bridge.pkcs11 import build
from facts import doors, emulated
from facts.fact import Door, facts_of
from facts.worker import NOT_SETTLED
from support import conformance
from support.cli import command
from support.cli.command import ADMIN, ALICE, answer
from support.server.daemon import Daemon, running
from support.waiting import PATIENCE, until

pytestmark = pytest.mark.programs

HSMBRIDGE = shlex.quote(str(Path(sys.executable).with_name("hsmbridge")))


@pytest.fixture
def daemon(pristine_home: Path) -> Iterator[Daemon]:
    with running(pristine_home) as started:
        yield started


def cli_in(folder: Path, before: str = "") -> Path:
    """Return a command line that notes its calls in the file ``calls``, and runs some shell code first."""
    script = folder / "cloudhsm-cli"
    script.write_text(f'#!/bin/sh\necho "$*" >>{folder}/calls\n{before}\nexec {HSMBRIDGE} "$@"\n')
    script.chmod(0o700)
    return script


def run(daemon: Daemon, folder: Path, *options: str | Path, code: int, **variables: str) -> str:
    environment = {"HSMBRIDGE_HOME": str(daemon.home), **ALICE, **variables}
    return conformance.run(folder, "--yes", "--pause", "0", *options, code=code, **environment)


def outcomes(folder: Path) -> dict[str, str]:
    return {each["name"]: each["outcome"] for each in json.loads((folder / "facts.json").read_text())["checks"]}


def hsmbridge(daemon: Daemon, line: str) -> Any:
    return answer(command.run(daemon.home, ALICE, *line.split()))


@pytest.mark.parametrize("first", range(3), ids=["java", "pkcs11", "cli"])
def test_a_wrong_password_is_tried_once_for_all_interfaces(daemon: Daemon, tmp_path: Path, first: int) -> None:
    targets: list[str | Path] = ["--jar", jar_path(), "--module", build.build(), "--cli", cli_in(tmp_path)]

    output = run(daemon, tmp_path, *targets[2 * first :], code=2, HSM_PASSWORD="alice-passwort")

    assert "No further check was run" in output
    assert command.run(daemon.home, ADMIN, "audit", "show").stdout.count("RET_USER_LOGIN_FAILURE") == 1
    assert not (tmp_path / "facts.json").exists()


@pytest.mark.parametrize("calls", [4, 5, 6])
def test_a_password_that_changes_during_a_check_is_tried_once(daemon: Daemon, tmp_path: Path, calls: int) -> None:
    cli = cli_in(tmp_path, f'[ "$(wc -l <{tmp_path}/calls)" -le {calls} ] || export CLOUDHSM_PIN=alice:alice-passwort')

    output = run(daemon, tmp_path, "--cli", cli, "--persistent-keys", "--only", "list", "wrap", code=1)

    assert "cli: Wrong password" in output
    assert "Not removed: fact-" in output
    assert command.run(daemon.home, ADMIN, "audit", "show").stdout.count("RET_USER_LOGIN_FAILURE") == 1


def test_a_password_that_changes_before_a_second_try_is_tried_once(daemon: Daemon, tmp_path: Path) -> None:
    tries = f'"$(grep -c "bytes 8 " {tmp_path}/calls)"'
    cli = cli_in(tmp_path, f"[ {tries} -lt 2 ] || export CLOUDHSM_PIN=alice:alice-passwort")

    assert "cli: Wrong password" in run(daemon, tmp_path, "--cli", cli, "--only", "aes_key_of_8_bytes", code=1)
    assert command.run(daemon.home, ADMIN, "audit", "show").stdout.count("RET_USER_LOGIN_FAILURE") == 1


def test_a_cluster_that_lists_no_users_without_a_login_differs(daemon: Daemon, tmp_path: Path) -> None:
    cli = cli_in(tmp_path, '[ -n "$CLOUDHSM_PIN" ] || { echo \'"error_code": 1\'; exit 1; }')

    run(daemon, tmp_path, "--cli", cli, "--only", "user_list_without_login", code=1)

    assert outcomes(tmp_path) == {"user_list_without_login": "different"}


def test_no_interface_runs_after_the_probe_has_stopped(daemon: Daemon, tmp_path: Path) -> None:
    hsmbridge(daemon, "fault --fail destroy")
    targets = ("--jar", jar_path(), "--cli", cli_in(tmp_path))

    output = run(daemon, tmp_path, *targets, "--only", "HmacWithAesKey", "aes_key", code=1)

    assert "java: The probe has stopped, because a key could not be removed." in output
    assert not (tmp_path / "calls").exists()


def test_the_login_is_not_that_of_an_exported_pin(daemon: Daemon, tmp_path: Path) -> None:
    options = ("--module", build.build(), "--only", "aes_sizes")
    pin = ":".join(ALICE.values())

    assert "The login was refused" in run(daemon, tmp_path, *options, code=2, HSM_USER="bob", CLOUDHSM_PIN=pin)


@pytest.mark.parametrize(
    "trouble",
    ["echo 'Failed to connect to the HSM'; exit 1", "mkdir once 2>/dev/null && exit 1", "echo error $$; exit 1"],
    ids=["connection", "only once", "another each time"],
)
def test_an_error_of_the_trial_alone_is_no_refusal(daemon: Daemon, tmp_path: Path, trouble: str) -> None:
    # This cluster would create the key.
    cli = cli_in(tmp_path, f'cd {tmp_path}; case "$*" in *"bytes 8 "*) {trouble}; exit 0;; esac')

    run(daemon, tmp_path, "--cli", cli, "--only", "aes_key_of_8_bytes", code=1)

    assert outcomes(tmp_path) == {"aes_key_of_8_bytes": "not-settled"}


def test_a_device_error_of_the_module_is_no_difference(daemon: Daemon, tmp_path: Path) -> None:
    hsmbridge(daemon, "fault --fail sign")

    run(daemon, tmp_path, "--module", build.build(), "--only", "ecdsa_signature", "ecdsa_with_sha1", code=1)

    checks = json.loads((tmp_path / "facts.json").read_text())["checks"]
    assert [(each["outcome"], each["seen"]) for each in checks] == [("not-settled", "CKR_DEVICE_ERROR")] * 2


def test_a_wrong_mode_is_noticed(daemon: Daemon, tmp_path: Path) -> None:
    output = run(daemon, tmp_path, "--module", build.build(), "--fips", "--only", "triple_des_key", code=1)

    assert "run this again without --fips" in output
    assert json.loads((tmp_path / "facts.json").read_text())["mode"] == "non-fips"


def test_repeated_signals_let_the_check_remove_its_keys(daemon: Daemon, tmp_path: Path) -> None:
    held = f'case "$*" in *"crypto sign"*) touch {tmp_path}/held; until [ -e {tmp_path}/go ]; do sleep 0.1; done;; esac'
    options = ["--cli", cli_in(tmp_path, held), "--persistent-keys", "--only", "sign_without_permission", "wrap"]
    words = [sys.executable, conformance.RUN, "--yes", "--out", tmp_path / "facts.md", *options]
    environment = command.clean_environment(daemon.home, ALICE)

    with subprocess.Popen(list(map(str, words)), env=environment, stderr=subprocess.PIPE, text=True) as process:
        try:
            until((tmp_path / "held").exists, "the check has its keys")
            process.terminate()
            assert process.stderr is not None
            assert process.stderr.readline().startswith("Stopping.")
            process.terminate()
        finally:
            (tmp_path / "go").touch()

    assert process.returncode == 130
    assert hsmbridge(daemon, "key list")["matched_keys"] == []
    assert "key wrap" not in (tmp_path / "calls").read_text()


def test_by_default_commands_make_only_session_keys_and_name_only_their_own(tmp_path: Path) -> None:
    recorder = tmp_path / "cloudhsm-cli"
    recorder.write_text(f'#!/bin/sh\necho "$*" >>{tmp_path}/calls\n')
    recorder.chmod(0o700)

    conformance.run(tmp_path, "--cli", recorder, "--yes", "--pause", "0", code=1, **ALICE)

    calls = [call for call in (tmp_path / "calls").read_text().splitlines() if call not in ("--version", "user list")]
    assert len(calls) > 20
    assert [call for call in calls if "generate" in call and "--session" not in call] == []
    assert [call for call in calls if not re.search(r"label[= ]fact-\w{8}-", call)] == []


def test_no_program_has_an_id_of_its_own_choice() -> None:
    assert [fact.name for fact in facts_of(Door.CLI) if re.search(r"\bid=", fact.path.read_text())] == []


@pytest.mark.parametrize(("option", "check"), [("--cli", "wrap_with_trusted"), ("--module", "certificate_object")])
def test_persistent_keys_need_a_request_and_a_user_without_keys(
    daemon: Daemon, tmp_path: Path, option: str, check: str
) -> None:
    hsmbridge(daemon, "key generate-symmetric aes --label orders --key-length-bytes 32")
    target = (option, cli_in(tmp_path) if option == "--cli" else build.build(), "--only", check)

    assert "needs --persistent-keys" in run(daemon, tmp_path, *target, code=2)
    assert "This user has keys" in run(daemon, tmp_path, *target, "--persistent-keys", code=2)
    assert hsmbridge(daemon, "key list")["total_key_count"] == 1


def test_commands_settle_nothing_if_no_persistent_key_can_be_made(daemon: Daemon, tmp_path: Path) -> None:
    hsmbridge(daemon, "fault --full")
    checks = ("sign_without_permission", "wrap_with_trusted")

    run(daemon, tmp_path, "--cli", cli_in(tmp_path), "--persistent-keys", "--only", *checks, code=1)

    assert outcomes(tmp_path) == dict.fromkeys(checks, "not-settled")


def test_every_command_with_a_persistent_key_has_a_control() -> None:
    persistent = [fact for fact in facts_of(Door.CLI) if fact.is_persistent]

    assert [fact.name for fact in persistent if "control cloudhsm-cli key generate" not in fact.path.read_text()] == []


def test_the_module_settles_nothing_if_no_key_can_be_made(daemon: Daemon, tmp_path: Path) -> None:
    hsmbridge(daemon, "fault --fail generate --code ATTRIBUTE_VALUE_INVALID")

    run(daemon, tmp_path, "--module", build.build(), code=1)

    assert set(outcomes(tmp_path).values()) == {"not-settled", "skipped"}
    assert command.run(daemon.home, ADMIN, "audit", "show").stdout.count("CN_LOGIN") == 1


def test_a_key_that_stays_is_named(daemon: Daemon, tmp_path: Path) -> None:
    hsmbridge(daemon, "fault --fail destroy")

    output = run(daemon, tmp_path, "--cli", cli_in(tmp_path), "--persistent-keys", "--only", "list", "wrap", code=1)

    (key,) = hsmbridge(daemon, "key list")["matched_keys"]
    assert f"Not removed: {key['attributes']['label']} " in output


def test_only_the_last_statement_of_a_program_for_aws_can_be_refused(tmp_path: Path) -> None:
    refused = 'boto3.client("kms").describe_key(KeyId="payments")'
    (tmp_path / "in_trial.py").write_text(f"import boto3\n{refused}\n")
    (tmp_path / "in_control.py").write_text(f"import boto3\n{refused}\nprint(1)\n")

    with emulated.emulated_hsm() as of_hsm, emulated.emulated_aws(of_hsm) as environment:
        worker = doors.aws(sys.executable, environment, "fact-")
        worker.folder = tmp_path
        outputs = worker.run(["in_trial", "in_control"], PATIENCE)

    assert outputs["in_trial"].startswith("NotFoundException")
    assert outputs["in_control"] == NOT_SETTLED + outputs["in_trial"]
