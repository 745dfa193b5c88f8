"""``interactive``: scripted, and on a terminal."""

import json
import stat
from collections.abc import Mapping
from pathlib import Path
from typing import Any

import pytest
from click.testing import Result

from bridge.cli.cloudhsm_cli.line_editor import History, completions, may_hold_a_secret
from support.cli.command import ALICE, refusal, run
from support.cli.pseudo_terminal import converse
from support.users import PASSWORDS

LOGIN = f"login --username alice --role crypto-user --password {PASSWORDS['alice'].decode()}"


def script(home: Path, *lines: str, environment: Mapping[str, str] | None = None) -> Result:
    return run(home, environment or {}, "interactive", stdin="".join(f"{line}\n" for line in lines).encode())


def envelopes(text: str) -> list[dict[str, Any]]:
    """Return the JSON objects in a text."""
    decoder = json.JSONDecoder()
    found = []
    while text := text.strip():
        value, end = decoder.raw_decode(text)
        found.append(value)
        text = text[end:]
    return found


def test_one_session_serves_all_commands_of_a_script(home, session):
    result = script(
        home,
        LOGIN,
        "",
        "# a comment",
        "key generate-symmetric aes --label 'my key' --key-length-bytes 16 --session",
        'key list --filter attr.label="my key"  # and another',
        "logout",
        "key list",
        LOGIN,
        "key list",
    )
    assert result.exit_code == 0
    assert result.stderr == ""
    made = envelopes(result.stdout)

    assert [envelope["error_code"] for envelope in made] == [0, 0, 0, 0, 1, 0, 0]
    assert made[0]["data"] == {"username": "alice", "role": "crypto-user"}
    assert made[2]["data"]["returned_key_count"] == 1
    assert made[3]["data"] == "Logout successful"
    assert "log in" in made[4]["data"]
    assert made[6]["data"]["total_key_count"] == 0
    assert session.find({}) == []


def test_script_may_have_a_bom_or_utf16(home):
    for encoding in ("utf-16", "utf-8-sig"):
        result = run(home, {}, "interactive", stdin=f"{LOGIN}\r\nkey list\r\n".encode(encoding))
        assert [envelope["error_code"] for envelope in envelopes(result.stdout)] == [0, 0]
    result = run(
        home, {}, "interactive", stdin=f"{LOGIN}\nkey list --filter attr.label=".encode() + b"\xe4\nkey list\n"
    )
    assert [envelope["error_code"] for envelope in envelopes(result.stdout)] == [0, 0]
    assert "Line 2 was skipped: it is not text in UTF-8: save it as UTF-8" in result.stderr


@pytest.mark.parametrize("end", ["quit", "exit"])
def test_quit_ends_the_session(home, end):
    result = script(home, LOGIN, end, "key list")
    assert result.exit_code == 0
    assert len(envelopes(result.stdout)) == 1


def test_mistakes_do_not_end_the_session(home):
    mistakes = "key lst", "key list --nonsense", "key list 'open", f"key {'x' * 5_000_000}", "interactive"
    result = script(home, *mistakes, LOGIN, "key list")
    assert result.exit_code == 0
    assert [envelope["error_code"] for envelope in envelopes(result.stdout)] == [0, 0]
    assert "Did you mean 'list'?" in result.stderr
    assert "quotation mark" in result.stderr
    assert "Line 4 was skipped: it has more than 4,194,304 characters" in result.stderr
    assert "interactive mode already" in result.stderr
    assert "Traceback" not in result.stderr


@pytest.mark.parametrize("line", ["bogus", "--bogus", "help bogus"])
def test_unknown_command_suggests_help(home, line):
    errors = script(home, line).stderr
    assert errors.startswith("Error: No such ")
    assert errors.endswith("bogus'. Type `help` for the commands.\n")


@pytest.mark.parametrize("line", ["{}", "key {}", "key list --{}", "key list --max-items {}", '"{}'])
def test_long_wrong_word_is_shortened_in_the_error(home, line):
    result = script(home, line.format("x" * 10_000))
    assert result.stderr.startswith(("Error: ", "Usage: "))
    assert len(result.stderr) < 4000


def test_passwords_may_come_from_the_environment_of_that_user(home):
    lines = [f"login --username {name} --role crypto-user" for name in ("alice", "bob")]
    result = script(home, lines[0], "logout", lines[1], environment=ALICE)
    assert [envelope["error_code"] for envelope in envelopes(result.stdout)] == [0, 0]
    assert "is not a terminal" in result.stderr


def test_help_may_precede_or_follow_a_command(home):
    before = script(home, "help key list")
    after = script(home, "key list --help")
    assert before.stdout == after.stdout
    assert before.stdout.startswith("Usage: key list [OPTIONS]")
    assert "generate-symmetric" in script(home, "help key").stdout
    assert "crypto" in script(home, "help").stdout


def test_connection_options_are_refused_inside_a_session(home, tmp_path):
    result = script(home, f"key list --home {tmp_path}", f"user list --endpoint unix:{tmp_path}/s")
    assert result.stdout == ""
    assert result.stderr.count("its session stays where it is") == 2
    assert "create one with `hsmbridge init --home " in refusal(run(tmp_path / "none", {}, "interactive"))


def test_a_terminal_has_a_prompt_and_hides_passwords(home, tmp_path):
    password = PASSWORDS["alice"].decode()
    environment = {"XDG_STATE_HOME": str(tmp_path / "state"), "PROMPT_TOOLKIT_NO_CPR": "1", "TERM": "xterm"}
    prompt = "aws-cloudhsm >"
    code, shown = converse(
        home,
        environment,
        ["interactive"],
        [
            (prompt, "login --username alice --role crypto-user"),
            ("Enter password:", password),
            ('"role": "crypto-user"', "key list"),
            ('"returned_key_count": 0', "login --username bob --role crypto-user --password bobs-secret"),
            ("already logged in", "quit"),
        ],
    )
    assert code == 0, shown
    assert password not in shown

    history = tmp_path / "state" / "hsmbridge" / "history"
    kept = history.read_text()
    assert "+key list" in kept
    assert "bobs-secret" not in kept
    assert stat.S_IMODE(history.stat().st_mode) == 0o600


def test_the_end_of_input_ends_a_terminal_session(home, tmp_path):
    environment = {"XDG_STATE_HOME": str(tmp_path / "state"), "PROMPT_TOOLKIT_NO_CPR": "1", "TERM": "xterm"}
    code, shown = converse(home, environment, ["interactive"], [("aws-cloudhsm >", "\x04")])
    assert code == 0, shown


@pytest.mark.parametrize(
    ("line", "secret"),
    [
        ("key list --filter attr.label=k", False),
        ("user change-password --username bob --role crypto-user", False),
        ("login --username alice --role crypto-user --password x", True),
        ("login --username alice --role crypto-user --pasword x", True),
        ("login --username alice --role crypto-user --passwd=x", True),
        ("user change-mfa token-sign --change-password x", True),
        ("CLOUDHSM_PIN=alice:x key list", True),
        ("cluster activate --PASSWORD x", True),
    ],
)
def test_lines_with_secrets_are_detected(line, secret):
    assert may_hold_a_secret(line) is secret


def test_the_history_is_kept_between_sessions(tmp_path):
    path = tmp_path / "state" / "history"
    history = History(path)
    history.append_string("key list")
    history.append_string("login --password secret-password")
    assert "secret-password" not in path.read_text()
    assert list(History(path).load_history_strings()) == ["key list"]


@pytest.mark.parametrize(
    ("line", "offered"),
    [
        ("cry", ["crypto"]),
        ("key gen", ["generate-symmetric", "generate-asymmetric-pair", "generate-file"]),
        ("help key del", ["delete"]),
        ("key list --ma", ["--max-items"]),
        ("key list --filter attr.cl", ["attr.class="]),
        (
            "key list --filter attr.class=private-key attr.mod",
            ["attr.modifiable=", "attr.modulus=", "attr.modulus-size-bits="],
        ),
        ("key generate-asymmetric-pair ec --curve secp2", ["secp256r1", "secp224r1", "secp256k1"]),
        ("key generate-symmetric aes --attributes dec", ["decrypt="]),
        ("key set-attribute --name wrap-w", ["wrap-with-trusted"]),
        ("login --role ", ["admin", "crypto-user"]),
        ("key list --home", []),
        ("nonsense ", []),
    ],
)
def test_commands_options_and_values_are_completed(line, offered):
    assert [text for text, _ in completions(line)] == offered
