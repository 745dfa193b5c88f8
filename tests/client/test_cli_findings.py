"""What a tree's cloudhsm-cli refuses reaches the report, although its daemon drops what comes without a login."""

from pathlib import Path

import pytest

from bridge.store.home.stored_counts import clear_uses, read_uses
from support.cli.command import run
from support.client_trees import LOGIN
from support.recorded import errors_in

AES = "key generate-symmetric aes --label k --key-length-bytes 32"
ZERO_QUORUM = f"{AES} --manage-key-quorum-value 0 --use-key-quorum-value 0"


@pytest.fixture
def home(cluster) -> Path:
    folder = cluster.home / "clusters" / cluster.identifier
    clear_uses(folder)
    return folder


@pytest.mark.parametrize(
    ("line", "error"),
    [
        (ZERO_QUORUM, "quorum-of-zero"),
        (f"{AES} --attributes token=true", "token-attribute"),
        (f"{AES} --attributes copyable=true", "refused-attribute"),
        ("key generate-file --encoding masked-object --path k --filter attr.label=k", "key-files"),
        ("key generate-asymmetric-pair ec --curve brainpoolP256r1", "unsupported-key"),
        ("key generate-asymmetric-pair dsa", "unsupported-key"),
        ("key generate-symmetric generic-secret --label k --key-length-bytes 9000", "unsupported-key"),
        ("cluster backup", "backup-by-order"),
        ("keys", "own-commands"),
        ("user list --home .", "own-options"),
        ("key delete --filter attr.label=none", "key delete: OBJECT_HANDLE_INVALID"),
        ("key delete", "key delete: ARGUMENTS_BAD"),
    ],
)
def test_a_refusal_is_recorded_once(tree, home, line, error):
    assert tree.run("cloudhsm-cli", *line.split(), HSMBRIDGE_AS_AWS="true").returncode
    assert errors_in(home) == {error: 1}


@pytest.mark.parametrize(
    ("line", "text"),
    [
        (
            "generate-file --encoding pkcs11-provider-pem --filter attr.label=k",
            "invalid value 'pkcs11-provider-pem' for",
        ),
        ("import masked-object", "unrecognized subcommand 'masked-object'"),
    ],
)
def test_key_files_of_hsmbridge_are_usage_errors(tree, tmp_path, line, text):
    refused = tree.run("cloudhsm-cli", "key", *line.split(), "--path", str(tmp_path / "key"), HSMBRIDGE_AS_AWS="true")
    assert refused.returncode == 2
    assert f"Error: {text}" in refused.stderr
    assert "(key-files, documented)" in refused.stderr


def test_a_command_that_needs_no_login_delivers_its_finding(tree, home):
    tree.cli("quorum token-sign list-timeouts")
    assert "token-timeouts" in {use.name for use in read_uses(home)}


def test_interactive_mode_records_each_line(tree, home):
    script = f"""
        login --username alice --role crypto-user --password {LOGIN["HSM_PASSWORD"]}
        {AES} --attributes token=true
        key delete --filter attr.label=none
    """
    tree.ok("cloudhsm-cli", "interactive", stdin=script)
    assert errors_in(home) == {"token-attribute": 1, "key delete: OBJECT_HANDLE_INVALID": 1}


def test_a_wrong_password_is_tried_once(tree, home):
    def logins() -> int:
        return run(home, {}, "audit", "show").stdout.count("CN_LOGIN")

    before = logins()
    tree.cli_refusal("key list", CLOUDHSM_PIN="nobody:wrong-password")
    of_one_command = logins() - before
    assert of_one_command

    tree.cli_refusal(ZERO_QUORUM, CLOUDHSM_PIN="nobody:wrong-password")
    assert logins() == before + 2 * of_one_command
