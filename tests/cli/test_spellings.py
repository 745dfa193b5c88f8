"""Commands take values as AWS spells them, and answer the verbs of other tools with their own."""

import re
import shlex

import pytest

from bridge.cli.terminal.verbs import _OTHER_WORDS
from bridge.engine.model.profiles import Mode
from bridge.store import open_home
from support.aws.served import Served
from support.cli.command import ADMIN, ALICE, answer, run


@pytest.mark.parametrize("verb", ["init", "cluster create"])
@pytest.mark.parametrize(
    ("text", "mode"), [("FIPS", Mode.FIPS), ("NON_FIPS", Mode.NON_FIPS), ("Non-FIPS", Mode.NON_FIPS)]
)
def test_mode_of_a_new_home(tmp_path, verb, text, mode):
    result = run(tmp_path / "home", ADMIN | ALICE, *verb.split(), "--mode", text, "--hsm-type", "HSM2M.MEDIUM")

    assert result.exit_code == 0, result.output
    assert open_home(tmp_path / "home").settings.mode is mode


def test_unknown_mode_is_refused_with_the_known_ones(tmp_path):
    result = run(tmp_path / "home", ADMIN | ALICE, "init", "--mode", "FIPS_140")

    assert result.exit_code == 2
    assert "'FIPS_140' is not one of 'non-fips', 'fips'" in result.stderr


def test_mode_of_a_backup(home, tmp_path):
    secrets = {**ADMIN, "HSMBRIDGE_BACKUP_PASSPHRASE": "a long passphrase"}
    answer(run(home, secrets, "cluster", "backup", tmp_path / "backup"))
    restore = ("cluster", "restore", tmp_path / "backup", "--mode")

    assert "in non-fips mode" in run(tmp_path / "other", secrets, *restore, "FIPS").stdout
    answer(run(tmp_path / "other", secrets, *restore, "NON_FIPS"))


def test_return_code_of_a_fault(home):
    ordered = answer(run(home, {}, "fault", "--fail", "sign", "--code", "CKR_DEVICE_BUSY"))

    assert [fault["code"] for fault in ordered["faults"].values()] == ["DEVICE_BUSY"]


def test_service_and_operation_of_a_fault(tmp_path):
    with Served(tmp_path / "home") as server:
        server.run("fault", "CloudHSM_V2", "describe_clusters", "ThrottlingException")

        assert "The next call of cloudhsmv2 DescribeClusters will fail" in server.run("--status")


@pytest.mark.parametrize("word", _OTHER_WORDS)
def test_verb_of_another_tool_is_answered_with_commands_that_exist(tmp_path, word):
    result = run(tmp_path, {}, word)
    assert result.exit_code == 2

    commands = re.findall(r"`hsmbridge ([^`]+)`", result.stderr)
    assert commands
    for command in commands:
        assert run(tmp_path, {}, *shlex.split(command), "--help").exit_code == 0, command


def test_start_is_not_mistaken_for_status(tmp_path):
    message = run(tmp_path, {}, "start").stderr

    assert "`hsmbridge serve`" in message
    assert "status" not in message
