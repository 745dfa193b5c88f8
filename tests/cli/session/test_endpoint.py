"""Commands give the same answers through a daemon as on a home."""

from pathlib import Path
from typing import Any

import pytest
from click.testing import Result

from cli.quorum_steps import log_in, register
from support.cli.command import ADMIN, ALICE, answer, refusal, run
from support.cli.dialogue import dialogue
from support.server.door import Door, make_certificate

NOWHERE = Path("/nonexistent")


def on_socket(door: Door, environment: dict[str, str], command: str) -> Result:
    return run(NOWHERE, {**environment, "HSMBRIDGE_ENDPOINT": f"unix:{door.daemon.socket}"}, *command.split())


def test_keys_are_created_used_and_moved(door, tmp_path):
    def call(command: str) -> Any:
        return answer(on_socket(door, ALICE, command))

    labels = "--public-label pub --private-label priv --private-attributes sign=true --public-attributes verify=true"
    call(f"key generate-asymmetric-pair ec --curve secp256r1 {labels} --share-crypto-users bob")
    call("key generate-symmetric aes --label kek --key-length-bytes 32 --attributes wrap=true unwrap=true")
    assert call("key list --verbose") == answer(run(door.daemon.home, ALICE, "key", "list", "--verbose"))

    data = "--hash-function sha256 --data aGVsbG8="
    signature = call(f"crypto sign ecdsa --key-filter attr.label=priv {data}")["signature"]
    verify = f"crypto verify ecdsa --key-filter attr.label=pub {data} --signature"
    call(f"{verify} {signature}")
    assert refusal(on_socket(door, ALICE, f"{verify} aGVsbG8=")) == "Signature verification failed"

    gcm = "aes-gcm --tag-length-bits 96"
    wrapped = call(f"key wrap {gcm} --payload-filter attr.label=priv --wrapping-filter attr.label=kek")
    blob = f"--iv {wrapped['iv']} --data {wrapped['wrapped_key_data']}"
    unwrapped = call(f"key unwrap {gcm} --filter attr.label=kek --label back --key-type-class ec-private {blob}")
    assert unwrapped["key"]["attributes"]["curve"] == "secp256r1"
    call(f"key generate-file --encoding pem --path {tmp_path}/pub.pem --filter attr.label=pub")
    call(f"key import pem --path {tmp_path}/pub.pem --label again --key-type-class ec-public")
    for label in ("priv", "pub", "kek", "back", "again"):
        call(f"key delete --filter attr.label={label}")


def test_interactive_mode_keeps_one_session_over_tls(door, client, tmp_path):
    variables = {
        f"HSMBRIDGE_TLS_{name}": str(file) for name, file in zip(("CA", "CERT", "KEY"), files(client), strict=True)
    }
    with dialogue(NOWHERE, {**variables, "HSMBRIDGE_ENDPOINT": "{}:{}".format(*door.address)}) as cli:
        log_in(cli, "alice", "crypto-user")
        register(cli, tmp_path, "alice")
        cli.done("key generate-symmetric aes --label k --key-length-bytes 16 --session")
        assert cli.done("key list --filter attr.label=k")["total_key_count"] == 1
        cli.done("logout")
        assert cli.refused("key list")
        log_in(cli, "alice", "crypto-user")
        assert cli.done("key list --filter attr.label=k")["total_key_count"] == 0


@pytest.fixture(scope="module")
def client(door: Door) -> Path:
    """The files that `hsmbridge certs client` made for a client."""
    return door.client("known")


def over_tls(door: Door, ca: Path, certificate: Path | None = None, key: Path | None = None) -> list[str]:
    options = ["--endpoint", "{}:{}".format(*door.address), "--hsm-ca-cert", str(ca)]
    for name, path in (("--client-cert", certificate), ("--client-key", key)):
        options += [name, str(path)] if path else []
    return options


def files(folder: Path) -> tuple[Path, Path, Path]:
    """Return the files of a client: the CA's certificate, its own, and its key."""
    return folder / "ca.crt", folder / "client.crt", folder / "client.key"


def test_answers_over_tls_are_those_of_the_home(door, client):
    for environment, command in (
        (ALICE, "key delete --filter attr.label=none"),
        ({"CLOUDHSM_PIN": "bob:wrong-password"}, "key list"),
        *(({}, command) for command in ("user list", "cluster hsm-info", "cluster mtls get-enforcement")),
        *(({}, f"quorum token-sign list-{what}") for what in ("quorum-values", "timeouts")),
    ):
        remote = run(NOWHERE, environment, *command.split(), *over_tls(door, *files(client)))
        local = run(door.daemon.home, environment, *command.split())
        assert remote.exit_code == local.exit_code
        assert remote.stdout == local.stdout
        assert remote.exit_code == bool(environment)


def test_missing_or_foreign_certificate_is_refused(door, client, tmp_path):
    ca = client / "ca.crt"
    authority = make_certificate(tmp_path / "authority")
    certificate, own_key = make_certificate(tmp_path / "client", authority)
    own_key.chmod(0o600)
    without = refusal(run(NOWHERE, ALICE, "key", "list", *over_tls(door, ca)))
    assert "over TLS with a client certificate" in without
    assert "--client-cert and --client-key" in without
    for tls, why in (
        (over_tls(door, ca, certificate, own_key), "it accepts only client certificates of its own CA"),
        # The client, too, wants to know whom it talks to.
        (over_tls(door, authority[0], *files(client)[1:]), "could not be authenticated"),
    ):
        message = refusal(run(NOWHERE, ALICE, "key", "list", *tls))
        assert message.startswith("The daemon at {}:{} ".format(*door.address))
        assert why in message


def test_mutual_tls_is_enforced_and_lifted(door, client):
    tls = over_tls(door, *files(client))
    for level in ("cluster", "none"):
        done = answer(run(NOWHERE, ADMIN, "cluster", "mtls", "set-enforcement", "--level", level, *tls))
        assert done == {"message": f"Mtls enforcement level set to {level.title()} successfully"}
        assert answer(on_socket(door, {}, "cluster mtls get-enforcement")) == {"mtls-enforcement-level": level}
