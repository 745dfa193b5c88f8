"""``interactive``: scripted, and on a terminal."""

import json
import re
import stat
from collections.abc import Mapping
from pathlib import Path
from typing import Any

import pytest
from click.testing import Result

from bridge.cli.cloudhsm_cli.line_editor import History, completions, history_file, may_hold_a_secret
from bridge.cli.terminal.verbs import COMMANDS, Verbs
from bridge.cluster.identifiers import cluster_identifier
from cli.terminal.commands import commands
from support.cli.command import ALICE, refusal, run
from support.cli.pseudo_terminal import converse
from support.encodings import in_unread_unicode
from support.tampering import new_home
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


@in_unread_unicode
def test_script_in_another_form_of_unicode_runs_no_command(home, encoding):
    result = run(home, {}, "interactive", stdin=f"{LOGIN}\r\nkey list\r\n".encode(encoding))

    assert result.stdout == ""
    assert "Line 1 was skipped: it is not text in UTF-8: save it as UTF-8" in result.stderr


def test_script_may_have_a_bom_or_utf16(home):
    for encoding in ("utf-16", "utf-8-sig"):
        result = run(home, {}, "interactive", stdin=f"{LOGIN}\r\nkey list\r\n".encode(encoding))
        assert [envelope["error_code"] for envelope in envelopes(result.stdout)] == [0, 0]
    result = run(
        home, {}, "interactive", stdin=f"{LOGIN}\nkey list --filter attr.label=".encode() + b"\xe4\nkey list\n"
    )
    assert [envelope["error_code"] for envelope in envelopes(result.stdout)] == [0, 0]
    assert "Line 2 was skipped: it is not text in UTF-8: save it as UTF-8" in result.stderr


@pytest.mark.parametrize("end", ["\\\n", "\\\r\n", "\\ \t\n", "\\\u00a0 \r\n"], ids=repr)
def test_a_backslash_continues_a_command(home, end):
    command = f'key generate-symmetric aes {end}    --label "my {end}key" {end}--key-length-bytes 1{end}6'
    result = script(home, LOGIN, command, "key list")
    assert result.stderr == ""

    _, made, listed = envelopes(result.stdout)
    assert made["data"]["key"]["attributes"]["label"] == "my key"
    assert made["data"]["key"]["attributes"]["key-length-bytes"] == 16
    assert listed["data"]["total_key_count"] == 1


def test_a_comment_between_continued_lines_does_not_end_the_command(home):
    lines = (
        "key generate-symmetric aes --label k --key-length-bytes 16 \\",
        "# --session \\",
        "--attributes wrap=true",
    )
    _, made = envelopes(script(home, LOGIN, *lines).stdout)
    assert made["data"]["key"]["attributes"]["wrap"] is True


def test_a_password_behind_a_backslash_without_a_blank_stays_out_of_the_history(home, tmp_path):
    environment = {"XDG_STATE_HOME": str(tmp_path / "state"), "PROMPT_TOOLKIT_NO_CPR": "1", "TERM": "xterm"}
    answers = [("aws-cloudhsm >", "login --username bob\\\r--password hidden"), ("Error", "quit")]
    converse(home, environment, ["interactive"], answers)

    assert list(history_file(tmp_path / "state/hsmbridge/history").load_history_strings()) == ["quit"]


@pytest.mark.parametrize("line", ["key list # why \\", "key list --filter attr.label=a\\\\"])
def test_a_backslash_that_is_escaped_or_in_a_comment_continues_nothing(home, line):
    result = script(home, LOGIN, line, "key list")
    assert [envelope["error_code"] for envelope in envelopes(result.stdout)] == [0, 0, 0]


@pytest.mark.parametrize("end", ["\\", "\\\n", "\\ \r\n"], ids=repr)
def test_a_command_that_the_end_of_input_cuts_off_is_not_run(home, session, end):
    text = f"{LOGIN}\nkey generate-symmetric aes \\\n--label k --key-length-bytes 16 {end}"
    result = run(home, {}, "interactive", stdin=text.encode())
    assert result.stderr == "Error: Line 2 was skipped: nothing follows its last backslash.\n"
    assert session.find({}) == []


@pytest.mark.parametrize("mistake", ["'open", "\0", "x" * 5_000_000], ids=["quote", "binary", "long"])
def test_a_mistake_skips_all_lines_of_its_command_and_shows_none(home, mistake):
    result = script(home, f"login --username {mistake} \\", "--password \\", "my-secret", LOGIN, "'")
    assert [envelope["error_code"] for envelope in envelopes(result.stdout)] == [0]
    assert re.findall(r"(?m)^Error: Line (\d) was skipped", result.stderr) == ["1", "5"]
    assert "my-secret" not in result.output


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


def test_every_command_of_a_session_takes_a_cluster(home):
    everything = commands(Verbs(COMMANDS))
    groups = {words[:-1] for words in everything} - {("login",)}
    lines = [" ".join(words) for words in everything if words not in {*groups, ("interactive",)}]

    result = script(home, *(f"{line} --cluster-id any --help" for line in lines))
    assert result.stderr == ""
    assert result.stdout.count("Where the HSM is:\n  --cluster-id ID") == len(lines)


def test_naming_the_sessions_own_cluster_keeps_the_login(home):
    own = f"--cluster-id {cluster_identifier(home)}"
    result = script(home, f"{LOGIN} {own}", "key list", f"key list {own}", "logout", f"key list {own}")
    assert [envelope["error_code"] for envelope in envelopes(result.stdout)] == [0, 0, 0, 0, 1]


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


@pytest.mark.parametrize(
    ("paste", "term"),
    [("{}", "xterm"), ("\x1b[200~{}\x1b[201~", "xterm"), ("{}", "dumb")],
    ids=["typed", "pasted", "dumb"],
)
def test_a_terminal_takes_continued_lines_and_remembers_whole_commands(home, tmp_path, paste, term):
    password = PASSWORDS["alice"].decode()
    environment = {"XDG_STATE_HOME": str(tmp_path / "state"), "PROMPT_TOOLKIT_NO_CPR": "1", "TERM": term}
    login = f"login --username alice \\\r--role crypto-user --password \\ \r{password}"
    answers = [
        ("aws-cloudhsm >", paste.format(login)),
        ('"role": "crypto-user"', paste.format("key list \\\r--max-items 3")),
        ('"returned_key_count": 0', "quit"),
    ]
    code, shown = converse(home, environment, ["interactive"], answers)
    assert code == 0, shown

    kept = history_file(tmp_path / "state/hsmbridge/history").load_history_strings()
    assert list(kept) == ["quit", "key list --max-items 3"]


def test_several_commands_may_be_pasted_at_once(home, tmp_path):
    environment = {"XDG_STATE_HOME": str(tmp_path / "state"), "PROMPT_TOOLKIT_NO_CPR": "1", "TERM": "xterm"}
    pasted = f"\x1b[200~{LOGIN}\r\nkey list \\\r\n  --max-items 3\r\nquit\r\n\x1b[201~"
    code, shown = converse(home, environment, ["interactive"], [("aws-cloudhsm >", pasted)])
    assert code == 0, shown
    assert '"returned_key_count": 0' in shown
    assert (tmp_path / "state/hsmbridge/history").read_text() == ""


def test_ctrl_c_discards_all_lines_of_a_command(home, tmp_path):
    environment = {"XDG_STATE_HOME": str(tmp_path / "state"), "PROMPT_TOOLKIT_NO_CPR": "1", "TERM": "xterm"}
    answers = [("aws-cloudhsm >", "nonsense \\\rmore\x03user list"), ('"username": "alice"', "quit")]
    code, shown = converse(home, environment, ["interactive"], answers)
    assert code == 0, shown
    assert "Error" not in shown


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


def test_the_folder_of_the_history_can_become_a_home_as_on_macos_and_windows(home, tmp_path):
    environment = {"XDG_STATE_HOME": str(tmp_path / "state"), "PROMPT_TOOLKIT_NO_CPR": "1", "TERM": "xterm"}
    converse(home, environment, ["interactive"], [("aws-cloudhsm >", "quit")])
    folder = tmp_path / "state/hsmbridge"

    new_home(folder)

    assert run(folder, ALICE, "key", "list").exit_code == 0
    assert list(history_file(folder / "history").load_history_strings()) == ["quit"]


def test_the_history_is_kept_between_sessions(tmp_path):
    path = tmp_path / "state" / "history"
    history = History(history_file(path))
    for command in ("user list", "key list", "key list", " ", "login --password secret-password"):
        history.add_command(command)
    assert "secret-password" not in path.read_text()
    assert list(History(history_file(path)).load_history_strings()) == ["key list", "user list"]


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
        ("login --clu", ["--cluster-id"]),
        ("nonsense ", []),
    ],
)
def test_commands_options_and_values_are_completed(line, offered):
    assert [text for text, _ in completions(line)] == offered
