"""No command replaces a key, a keystore or a backup by a slip."""

import shutil
from pathlib import Path

import click
import pytest

from bridge.cli import cli as root
from bridge.cli.session.login_file import write_login
from bridge.cli.terminal.output_files import OutputOption
from cli.terminal.commands import ALL
from support.cli.command import ALICE, process
from support.paths import ROOT

ONLY_READ = {
    *("--properties", "--twin", "--policy", "--trust", "--keys", "--public-key", "--signed-token"),
    *("--approval", "--wrapping-approval", "--payload-approval", "--data-path", "--signature-path"),
    *("--hsm-ca-cert", "--client-cert", "--client-key", "--client-ca", "--certificate", "--key"),
    *("--server-client-cert-file", "--server-client-key-file"),
    *("--client-cert-hsm-tls-file", "--client-key-hsm-tls-file"),
    *("import file", "aws set-key file", "aws set-policy file", "cloudhsm_mgmt_util config"),
    *("cluster restore file", "cluster restore --key-file", "cluster mtls register-trust-anchor --path"),
    *("key import pem --path", "key import masked-object --path"),
}
CHECKED_BY_THE_COMMAND = {
    *("--home", "demo --keep", "cluster clone folder", "certs client --out"),  # folders, in which nothing is replaced
    *("import --keystore", "certificate self-signed --keystore", "report file"),  # read first, and only as their kind
    *("cluster backup file", "cluster backup --key-file", "jar --out", "login mfa-token-sign --token"),
}

AES = "key generate-symmetric aes --label aes --key-length-bytes 32 --attributes wrap=true extractable=true"
PAIR = (
    "key generate-asymmetric-pair ec --curve secp256r1 --public-label public --private-label private "
    "--private-attributes sign=true"
)
GENERATE_FILE = "key generate-file --path {} --encoding"
WRITERS = [
    "certificate request --label private --out {}",
    "certificate self-signed --label private --keystore new.p12 --out {}",
    "cluster backup --key-file new.key {}",
    "configure --config {} -a 127.0.0.1",
    "configure --log-file {}",
    "jar --out {}",
    f"{GENERATE_FILE} pem --filter attr.label=public",
    f"{GENERATE_FILE} reference-pem --filter attr.label=private",
    f"{GENERATE_FILE} masked-object --filter attr.label=private",
    "key wrap aes-zero-pad --payload-filter attr.label=aes --wrapping-filter attr.label=aes --path {}",
    "quorum token-sign generate --service registration --token {}",
    "user change-mfa token-sign --username alice --role crypto-user --token {}",
    "login --username alice --role crypto-user mfa-token-sign --token {}",
    "speed --plot {}",
]


@pytest.fixture(autouse=True)
def work(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (tmp_path / "work").mkdir()
    monkeypatch.chdir(tmp_path / "work")


def contents() -> dict[Path, bytes]:
    return {path: path.read_bytes() for path in Path().iterdir()}


def command_of(words: tuple[str, ...]) -> click.Command:
    command: click.Command | None = root
    for word in words:
        assert isinstance(command, click.Group)
        command = command.get_command(click.Context(command), word)
    assert command is not None
    return command


def test_each_path_of_a_command_is_an_output_option_or_listed_here():
    known = ONLY_READ | CHECKED_BY_THE_COMMAND
    forgotten = [
        name
        for words in ALL
        for parameter in command_of(words).params
        if isinstance(parameter.type, click.Path | click.File) and not isinstance(parameter, OutputOption)
        if known.isdisjoint([parameter.opts[0], name := " ".join([*words, parameter.opts[0]])])
    ]

    assert forgotten == []


@pytest.mark.parametrize("line", WRITERS)
def test_a_precious_target_is_refused_and_no_file_is_written(cli, line):
    cli.ok(AES)
    cli.ok(PAIR)
    shutil.copy(ROOT / "examples/modules/test-support/src/main/resources/test-keys.p12", "keys.p12")
    shutil.copy(ROOT / "tests/support/engine/rsa/2048.pem", "ca.key")
    write_login(Path("env.sh"), ALICE)
    before = contents()

    for name, what in {"keys.p12": "a keystore", "ca.key": "a private key", "env.sh": "a saved login"}.items():
        result = cli.run(line.format(name), CLOUDHSM_PIN=f"alice:{ALICE['HSM_PASSWORD']}", CLOUDHSM_ROLE="crypto-user")
        assert result.exit_code == 1
        assert f"{name} is {what}" in result.output
    assert contents() == before


def test_a_refusal_gives_no_finding(cli):
    cli.ok(PAIR)
    shutil.copy(ROOT / "tests/cluster/backup-1", "backup")

    for encoding in ("pem", "masked-object"):
        line = f"{GENERATE_FILE.format('backup')} {encoding} --filter attr.label=public"
        assert "backup is a backup of a cluster" in cli.refused(line)

    report = cli.ok("report --json")
    assert report["refused"] == report["may-be-refused"] == []


@pytest.mark.parametrize("encoding", ["reference-pem", "cloudhsm-reference-pem", "masked-object"])
def test_a_script_writes_its_file_again(cli, encoding):
    cli.ok(PAIR)

    for _ in range(2):
        assert cli.ok(f"{GENERATE_FILE.format('file')} {encoding} --filter attr.label=private")


def test_a_masked_key_is_not_replaced_by_another_encoding(cli):
    cli.ok(PAIR)
    cli.ok(f"{GENERATE_FILE.format('file')} masked-object --filter attr.label=private")

    assert "file is a masked key" in cli.refused(f"{GENERATE_FILE.format('file')} pem --filter attr.label=public")


def test_two_options_do_not_share_a_new_file(cli):
    result = cli.run("certificate self-signed --label private --out keys.p12 --keystore ../work/keys.p12")

    assert result.exit_code == 1
    assert "--out and --keystore are both the file keys.p12" in result.stderr


def test_standard_output_is_written_as_it_is(cli):
    cli.ok(PAIR)

    done = process(cli.home, ALICE, "certificate", "request", "--label", "private", "--out", "/dev/stdout")

    assert done.stdout.startswith("-----BEGIN CERTIFICATE REQUEST-----")
