"""``hsmbridge audit``."""

import json
import os
import re
import signal
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

import pytest

from bridge.engine import HsmError, ReturnCode, Role
from bridge.engine.model.audit import Event, Opcode, Record
from bridge.engine.model.audit_text import format_record
from bridge.engine.model.users import Actor
from bridge.store import create_home
from support import forking
from support.cli.command import ADMIN, ALICE, answer, clean_environment, refusal, run
from support.engine.samples import new_aes, new_pair
from support.tampering import execute
from support.users import PASSWORDS, log_in
from support.waiting import PATIENCE

ALICE_RECORD = Record(2, 0xE8, Event(Opcode.LOGIN, 1513717277174902, 0x1004001, user=Actor(Role.CRYPTO_USER, "alice")))

LINES = [
    r"Time: \d\d/\d\d/\d\d \d\d:\d\d:\d\d\.\d{6}, usecs:\d{16}",
    r"Sequence No : 0x[0-9a-f]+",
    r"Reboot counter : 0x[0-9a-f]+",
    r"Command Type\(hex\) : CN_MGMT_CMD \(0x0\)",
    r"Opcode : CN_[A-Z0-9_]+ \(0x[0-9a-f]+\)",
    r"Session Handle : 0x[0-9a-f]+",
    r"Response : \d+:HSM (Return: SUCCESS|Error: .+)",
    r"Log type : [A-Z_]+ \(\d\)",
]
DETAILS: tuple[list[str], ...] = (
    [],
    [r"User Name : [a-z_]+", r"User Type : CN_(CRYPTO_USER \(1\)|CRYPTO_OFFICER \(2\)|APPLIANCE_USER \(5\))"],
    [r"Priv/Secret Key Handle : \d+", r"Public Key Handle : \d+"],
)


def json_records(home: Path, *options: str) -> list[dict[str, Any]]:
    """Return the log as JSON."""
    result = run(home, {}, "audit", "show", "--json", *options)
    assert result.exit_code == 0, result.output
    return [json.loads(line) for line in result.stdout.splitlines()]


def test_each_hsm_of_a_cluster_has_its_own_log(home):
    added = answer(run(home, {}, "cluster", "add-hsm"))["hsm"]
    answer(run(home, ALICE, "key", "list"))
    first = json_records(home)
    own = json_records(home, "--hsm", added["address"])
    assert first[-1]["opcode"] == own[-1]["opcode"] == "CN_LOGIN"
    assert first[0]["opcode"] != own[0]["opcode"]
    assert answer(run(home, {}, "audit", "verify", "--json"))["records"] == len(first) + len(own)

    execute(home / "hsms" / added["hsm-id"], "UPDATE audit SET link = x'00' WHERE sequence = 0")
    assert added["hsm-id"] in refusal(run(home, {}, "audit", "verify", "--json"))


def test_record_has_the_layout_of_aws():
    """The example of the user guide, "interpreting-audit-logs", but for the kind of user."""
    assert format_record(ALICE_RECORD) == (
        "Time: 12/19/17 21:01:17.174902, usecs:1513717277174902\n"
        "Sequence No : 0x2\n"
        "Reboot counter : 0xe8\n"
        "Command Type(hex) : CN_MGMT_CMD (0x0)\n"
        "Opcode : CN_LOGIN (0xd)\n"
        "Session Handle : 0x1004001\n"
        "Response : 0:HSM Return: SUCCESS\n"
        "Log type : MGMT_USER_DETAILS_LOG (2)\n"
        "User Name : alice\n"
        "User Type : CN_CRYPTO_USER (1)\n"
    )


@pytest.mark.parametrize(
    ("event", "line"),
    [
        (Event(Opcode.LOGIN, 0, response=ReturnCode.PIN_INCORRECT), "157:HSM Error: user isn't initialized or user"),
        (
            Event(Opcode.LOGIN, 0, user=Actor(Role.ADMIN, "admin"), response=ReturnCode.PIN_INCORRECT),
            "163:HSM Error: RET_USER_LOGIN_FAILURE",
        ),
        (Event(Opcode.SIGN, 0, response=ReturnCode.KEY_FUNCTION_NOT_PERMITTED), "104:HSM Error: CKR_KEY_FUNCTION_NOT"),
    ],
)
def test_known_refusals_have_the_wording_of_aws(event, line):
    assert f"\nResponse : {line}" in format_record(Record(0, 0, event))


def test_show_prints_all_records_without_a_login(home, hsm):
    session = log_in(hsm, "alice")
    new_pair(session, TOKEN=True)
    with pytest.raises(HsmError):
        session.destroy(1)
    session.close()
    result = run(home, {}, "audit", "show")
    assert result.exit_code == 0
    records = result.stdout.split("\n\n")
    assert records.pop() == ""
    assert len(records) == 9
    for record in records:
        found = record.splitlines()
        for line, pattern in zip(found[: len(LINES)], LINES, strict=True):
            assert re.fullmatch(pattern, line), line
        rest = found[len(LINES) :]
        assert any(
            len(rest) == len(details) and all(map(re.fullmatch, details, rest, strict=True)) for details in DETAILS
        ), rest


def test_json_has_all_fields(home, hsm):
    session = log_in(hsm, "alice")
    key = new_aes(session)
    login, made = json_records(home, "--since", "5")
    assert login["user"] == {"username": "alice", "role": "crypto-user"}
    assert datetime.fromisoformat(made["time"]).timestamp() == pytest.approx(made["usecs"] / 1e6)
    assert abs(datetime.now(UTC) - datetime.fromisoformat(made["time"])).total_seconds() < PATIENCE
    assert made == {
        "time": made["time"],
        "usecs": made["usecs"],
        "sequence-number": 6,
        "reboot-counter": login["reboot-counter"],
        "command-type": "CN_MGMT_CMD",
        "opcode": "CN_GENERATE_KEY",
        "session-handle": login["session-handle"],
        "response": 0,
        "response-name": "CKR_OK",
        "log-type": "MGMT_KEY_DETAILS_LOG",
        "actor": {"username": "alice", "role": "crypto-user"},
        "user": None,
        "key-reference": f"0x{key:016x}",
        "public-key-reference": None,
        "by-key-reference": None,
    }


def test_commands_and_refusals_are_logged_without_secrets(home):
    run(home, ALICE, "keys")
    run(home, {**ALICE, "HSM_PASSWORD": "not-the-password"}, "keys")
    run(home, {**ALICE, "HSM_USER": "not_there"}, "keys")
    run(home, ADMIN, "configure", "--enable-audit-crypto")
    found = json_records(home, "--since", "5")
    assert [(line["opcode"], line["response-name"], line["user"] and line["user"]["username"]) for line in found] == [
        ("CN_LOGIN", "CKR_OK", "alice"),
        ("CN_LOGIN", "CKR_PIN_INCORRECT", "alice"),
        ("CN_LOGIN", "CKR_PIN_INCORRECT", None),
        ("CN_LOGIN", "CKR_OK", "admin"),
        ("CN_CONFIGURE", "CKR_OK", None),
    ]
    printed = run(home, {}, "audit", "show").output + json.dumps(found)
    for secret in (*(password.decode() for password in PASSWORDS.values()), "not-the-password", "not_there"):
        assert secret not in printed


def test_verify_counts_intact_records(home, hsm):
    log_in(hsm, "alice")
    assert run(home, {}, "audit", "verify").stdout == f"The audit log of {home} is intact: 6 records.\n"
    assert answer(run(home, {}, "audit", "verify", "--json")) == {"records": 6, "intact": True}


def test_verify_names_the_first_record_that_is_wrong(home, hsm):
    log_in(hsm, "alice")
    execute(home, "UPDATE audit SET content = replace(content, '0', '1') WHERE sequence IN (2, 3)")
    result = run(home, {}, "audit", "verify")
    assert result.exit_code == 1
    assert "record 2 (0x2)" in result.stderr
    assert result.stderr.count("\n") == 1
    assert "record 2 (0x2)" in refusal(run(home, {}, "audit", "verify", "--json"))


def test_only_verify_needs_the_passphrase(tmp_path):
    home = tmp_path / "home"
    create_home(home, admin_password=b"admin-password", user="alice", password=b"alice-password", passphrase="open")
    assert len(json_records(home)) == 5
    assert run(home, {}, "audit", "verify").exit_code == 2
    assert run(home, {"HSMBRIDGE_PASSPHRASE": "wrong"}, "audit", "verify").exit_code == 1
    assert "5 records" in run(home, {"HSMBRIDGE_PASSPHRASE": "open"}, "audit", "verify").stdout


@pytest.mark.parametrize("verb", ["show", "verify"])
def test_missing_hsm_is_reported_and_not_created(tmp_path, verb):
    result = run(tmp_path / "nothing", {}, "audit", verb)
    assert result.exit_code == 1
    assert "hsmbridge init" in result.stderr
    assert not (tmp_path / "nothing").exists()


def test_follow_prints_new_records_until_ctrl_c(home, hsm, tmp_path):
    code = "import signal, bridge.cli; signal.signal(signal.SIGINT, signal.default_int_handler); bridge.cli.main()"
    arguments = ["-c", code, "audit", "show", "--json", "--since", "5", "--follow"]
    reader, writer = os.pipe()
    with (tmp_path / "errors").open("w") as errors:
        follower = forking.start(arguments, clean_environment(home, {}), stdout=writer, stderr=errors.fileno())
    os.close(writer)
    with open(reader) as output:
        for number in (5, 6):
            log_in(hsm, "alice")
            assert json.loads(output.readline())["sequence-number"] == number
        follower.send_signal(signal.SIGINT)
        assert follower.wait(PATIENCE) == 0
        assert (tmp_path / "errors").read_text() == ""
