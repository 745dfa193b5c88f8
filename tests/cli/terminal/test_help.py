"""Help pages and usage errors."""

import re
import shlex
import subprocess
import sys
from pathlib import Path
from typing import Any

import pytest

from bridge import __version__
from bridge.cli.formats.mechanisms.signing import SIGNINGS
from bridge.cli.formats.mechanisms.wrapping import WRAPPINGS
from bridge.cli.terminal.verbs import VERBS
from bridge.engine.mechanisms.gcm import GCM_WRAP_TAG_BITS
from cli.terminal.commands import ALL
from support.cli.command import ADMIN, ALICE, answer, clean_environment, run


@pytest.mark.parametrize("command", ALL, ids=" ".join)
def test_every_verb_has_help_with_an_example_and_its_environment(tmp_path, command):
    result = run(tmp_path, {}, *command, "--help")

    assert result.exit_code == 0
    assert result.stdout.startswith(f"Usage: hsmbridge {' '.join(command)} ")
    assert "Example:" in result.stdout
    assert "nvironment" in result.stdout
    # The words of one command have options between them. `logout` is piped into interactive mode.
    assert re.search(f"(hsmbridge|echo) {'.*'.join(command)}", result.stdout.partition("Example:")[2])


def examples(home: Path, *command: str) -> list[list[str]]:
    """Return the words of each command in the example of a command's help, without the first."""
    shown = run(home, {}, *command, "--help").stdout.partition("Example:\n")[2].partition("\n\n")[0]
    return [shlex.split(line)[1:] for line in shown.replace("\\\n", "").splitlines() if line.split()[0] == "hsmbridge"]


def test_examples_work_with_the_keys_of_readme_and_other_examples(home, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)

    def enter(*words: str) -> Any:
        return answer(run(home, {**ALICE, **ADMIN, "HSMBRIDGE_NEW_PASSWORD": "password of bob"}, *words))

    pair = "key", "generate-asymmetric-pair"
    signer = "--public-label=readme --private-label=signer --private-attributes sign=true --public-exponent=65537"
    enter(*pair, "rsa", *signer.split(), "--modulus-size-bits=2048")
    made = [("key", "generate-symmetric", name) for name in ("aes", "generic-secret")]
    for command in (*made, *((*pair, name) for name in ("rsa", "ec", "ml-dsa"))):
        for example in examples(home, *command):
            enter(*example)
    for name in SIGNINGS:
        (sign,) = examples(home, "crypto", "sign", name)
        (verify,) = examples(home, "crypto", "verify", name)
        signature = enter(*sign)["signature"]
        if "attr.label=signer" in sign:  # the README leaves its public key in the keystore file
            signature = enter(*(word.replace("signer", "priv") for word in sign))["signature"]
        Path("data.sig").write_text(signature)
        enter(*verify)
    for name in WRAPPINGS:
        (wrap,) = examples(home, "key", "wrap", name)
        (unwrap,) = examples(home, "key", "unwrap", name)
        wrapped = enter(*wrap)
        if "--iv" in unwrap:
            unwrap[unwrap.index("--iv") + 1] = wrapped["iv"]
        enter(*unwrap)
        enter("key", "delete", "--filter", "attr.label=copy")
    for group in (("crypto",), ("crypto", "sign"), ("key", "wrap"), ("key", "unwrap"), ("key", "share")):
        (example,) = examples(home, *group)
        enter(*example)


def test_help_lists_every_verb_and_the_exit_codes(tmp_path):
    result = run(tmp_path, {}, "--help")

    assert result.exit_code == 0
    for name, (_, summary) in VERBS.items():
        assert f"{name} " in result.stdout
        assert summary in result.stdout
    assert re.findall(r"(?m)^  (\d+) ", result.stdout) == ["0", "1", "2", "3", "74"]


def test_help_begins_with_the_first_steps_and_ends_with_the_reference(tmp_path):
    shown = run(tmp_path, {}, "--help").stdout
    first_screen = "\n".join(shown.splitlines()[:16])

    assert re.findall(r"(?m)^  (\w+)  ", first_screen) == ["demo", "init", "keytool", "jarsigner"]
    assert re.findall(r"(?m)^(\S.*):$", shown)[-3:] == ["Options", "Exit codes", "Environment"]


def test_help_loads_neither_the_engine_nor_jpype(monkeypatch):
    monkeypatch.delenv("COVERAGE_PROCESS_CONFIG", raising=False)  # `make coverage` would load sqlite3
    code = (
        "import sys; from click.testing import CliRunner; from bridge.cli import cli\n"
        "for verb in ([], ['keytool'], ['java']): assert CliRunner().invoke(cli, [*verb, '--help']).exit_code == 0\n"
        "print([name for name in ('jpype', 'bridge.engine', 'cryptography', 'sqlite3') if name in sys.modules])"
    )
    result = subprocess.run([sys.executable, "-c", code], capture_output=True, text=True, check=True)
    assert result.stdout == "[]\n"


@pytest.mark.parametrize(
    ("line", "unneeded"),
    [
        ("keys", "jpype urllib.request ssl"),
        ("jar", "jpype"),
        ("serve --stop", "bridge.server.daemon"),
        *(
            (line, "bridge.engine.session cryptography")
            for line in ("jar", "serve --stop")
            if sys.version_info >= (3, 15)  # it has lazy imports
        ),
    ],
)
def test_a_command_imports_only_what_it_needs(home, line, unneeded):
    command = [sys.executable, "-X", "importtime", "-m", "bridge.cli", *line.split()]
    result = subprocess.run(command, env=clean_environment(home, ALICE), capture_output=True, text=True, check=True)

    imported = {each.rpartition("|")[2].strip() for each in result.stderr.splitlines()}
    assert "click" in imported
    assert imported & set(unneeded.split()) == set()


@pytest.mark.parametrize(
    ("arguments", "nearest"),
    [(["kays"], "'keys'"), (["key", "lst"], "'list'"), (["key", "wrap", "aes-gmc"], "'aes-gcm'")],
)
def test_unknown_command_suggests_the_nearest(tmp_path, arguments, nearest):
    result = run(tmp_path, {}, *arguments)
    assert result.exit_code == 2
    assert "Did you mean" in result.stderr
    assert nearest in result.stderr


@pytest.mark.parametrize("arguments", [["nonsense"], ["keys", "--nonsense"], ["import"], ["keys", "extra"]])
def test_wrong_usage_has_exit_code_two(tmp_path, arguments):
    result = run(tmp_path, {}, *arguments)
    assert result.exit_code == 2
    assert "Try 'hsmbridge" in result.stderr


def test_version_is_that_of_the_package(tmp_path):

    assert run(tmp_path, {}, "--version").stdout == f"hsmbridge, version {__version__}\n"


def test_jar_prints_the_path_of_the_jar(tmp_path):
    assert Path(run(tmp_path, {}, "jar").stdout.strip()).is_file()


def test_bug_is_not_hidden_as_a_refusal(tmp_path, monkeypatch):
    def broken() -> Path:
        raise ZeroDivisionError("a fault")

    monkeypatch.setattr("bridge.installation.jar_path", broken)
    with pytest.raises(ZeroDivisionError):
        run(tmp_path, {}, "jar")


@pytest.mark.parametrize(
    "arguments", [("status", "{}"), ("{}",), ("key", "{}"), ("key", "list", "--filter", "{}"), ("status", "--{}")]
)
def test_usage_errors_show_no_control_characters(tmp_path, arguments):
    result = run(tmp_path, {}, *(word.format("a\x1b[2J\nError: forged") for word in arguments))

    assert result.exit_code == 2
    assert "Error: forged" in result.stderr.splitlines()[-1]
    assert "\x1b" not in result.stderr


@pytest.mark.parametrize("words", ["key wrap rsa-aes -h", "help key wrap rsa-aes", "key help wrap rsa-aes"])
def test_help_is_requested_as_with_aws(tmp_path, words):
    assert "--hash-function" in run(tmp_path, {}, *words.split()).stdout


@pytest.mark.parametrize("option", ["-h", "--help"])
def test_help_about_the_second_factor_needs_no_user(tmp_path, option):
    assert "--token" in run(tmp_path, {}, "login", "mfa-token-sign", option).stdout


def in_one_line(home: Path, *command: str) -> str:
    return " ".join(run(home, {}, *command, "--help").stdout.split())


@pytest.mark.parametrize(
    ("command", "other"),
    [
        ("keys", "key list"),
        ("key list", "keys"),
        ("certs", "certificate"),
        ("certificate", "certs"),
        ("login", "aws login"),
        ("aws login", "login"),
    ],
)
def test_commands_with_similar_names_point_to_each_other(tmp_path, command, other):
    assert re.search(f"`(hsmbridge )?{other}`", in_one_line(tmp_path, *command.split()))


def test_suggested_attributes_are_accepted(cli, tmp_path):
    def with_attributes(command: str) -> str:
        text = in_one_line(tmp_path, *command.split())
        suggested = re.findall(r"(--\S+) NAME=VALUE\.{3} Attributes of [\w ]+, such as ([^.]+)", text)
        assert suggested
        return " ".join([command, *map(" ".join, suggested)])

    cli.ok(f"{with_attributes('key generate-symmetric aes')} --label a --key-length-bytes 32")
    cli.ok(f"{with_attributes('key generate-asymmetric-pair ec')} --public-label b --private-label c --curve secp256r1")
    cli.ok(f"key generate-file --encoding pem --path {tmp_path}/b.pem --filter attr.label=b")
    cli.ok(f"{with_attributes('key import pem')} --path {tmp_path}/b.pem --label d --key-type-class ec-public")


def test_help_names_the_tag_lengths_that_wrapping_accepts(tmp_path):
    lengths = in_one_line(tmp_path, "key", "wrap", "aes-gcm").partition("Length of the tag:")[2].partition(".")[0]

    assert tuple(map(int, re.findall(r"\d+", lengths))) == GCM_WRAP_TAG_BITS
