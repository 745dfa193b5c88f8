"""The user guide's tutorials for users and keys. Each is one session, and all output is compared."""

import json
import re
from pathlib import Path
from typing import Any

import pytest

from cli.cloudhsm_cli.shapes import (
    AES,
    APP_USER,
    BASE64,
    EC_PRIVATE,
    EC_PUBLIC,
    GENERIC_SECRET,
    REFERENCE,
    RSA_PRIVATE,
    RSA_PUBLIC,
    Attributes,
    brief,
    compare,
    key,
    user,
)
from cli.cloudhsm_cli.tutorial_steps import PAIR, RSA
from support.cli.approving import sign_own, write_keys
from support.cli.command import run
from support.cli.pseudo_terminal import converse
from support.users import PASSWORDS

pytestmark = pytest.mark.programs

PROMPT = "aws-cloudhsm >"
PASSWORD = "Enter password:"
CONFIRM = "Confirm password:"
ESCAPES = re.compile(r"\x1b(?:\[[0-9;?]*[A-Za-z]|\][^\x07]*\x07|[=>])")


def on_a_terminal(home: Path, folder: Path, *answers: Any) -> list[dict[str, Any]]:
    """Run an interactive session on a terminal, and return the JSON that it showed."""
    environment = {"XDG_STATE_HOME": str(folder / "state"), "PROMPT_TOOLKIT_NO_CPR": "1", "TERM": "xterm"}
    code, shown = converse(home, environment, ["interactive"], [*answers, (PROMPT, "quit")])
    assert code == 0, shown
    assert not any(secret in shown for prompt, secret in answers if prompt in (PASSWORD, CONFIRM))
    text = ESCAPES.sub("", shown).replace("\r", "")
    return [json.loads(envelope) for envelope in re.findall(r"^\{$.*?^\}$", text, re.MULTILINE | re.DOTALL)]


def test_cluster_is_activated_and_users_are_managed(tmp_path):
    """Every password is typed without echo, and a new one twice."""
    home = tmp_path / "home"
    who = {"username": "user1", "role": "crypto-user"}
    assert run(home, {}, "init", "--unactivated").exit_code == 0
    shown = on_a_terminal(
        home,
        tmp_path,
        (PROMPT, "user list"),
        (PROMPT, "cluster activate"),
        (PASSWORD, "admins-password"),
        (CONFIRM, "admins-password"),
        (PROMPT, "login --username admin --role admin"),
        (PASSWORD, "admins-password"),
        (PROMPT, "user create --username user1 --role crypto-user"),
        (PASSWORD, "first-password"),
        (CONFIRM, "first-password"),
        (PROMPT, "user change-password --username user1 --role crypto-user"),
        (PASSWORD, "second-password"),
        (CONFIRM, "second-password"),
        (PROMPT, "user create --username user2 --role admin"),
        (PASSWORD, "third-password"),
        (CONFIRM, "third-password"),
        (PROMPT, "user delete --username user2 --role admin"),
        (PROMPT, "logout"),
        (PROMPT, "login --username user1 --role crypto-user"),
        (PASSWORD, "first-password"),
        (PROMPT, "login --username user1 --role crypto-user"),
        (PASSWORD, "second-password"),
        (PROMPT, "user list"),
    )
    data: list[object] = [
        {"users": [user("admin", "unactivated-admin"), APP_USER]},
        "Cluster activation successful",
        {"username": "admin", "role": "admin"},
        who,
        who,
        {"username": "user2", "role": "admin"},
        {"username": "user2", "role": "admin"},
        "Logout successful",
        who,
        {"users": [user("admin", "admin"), APP_USER, user("user1")]},
    ]
    expected = [{"error_code": 0, "data": each} for each in data]
    expected.insert(8, {"error_code": 1, "data": re.compile("Wrong password.*")})
    compare(shown, expected)


def test_the_second_factor_is_registered_and_used(home, tmp_path):
    """The prompts are those of the user guide; openssl signs the tokens."""
    public = write_keys(tmp_path, "alice")
    login = "login --username alice --role crypto-user"
    password = PASSWORDS["alice"].decode()
    token = tmp_path / "alice.token"
    signed = "Enter signed token file path (press enter if same as the unsigned token file):"

    def sign() -> None:
        (unsigned,) = json.loads(token.read_text())["tokens"]
        compare(unsigned, {"unsigned": BASE64, "signed": ""})
        sign_own(token, "alice")

    shown = on_a_terminal(
        home,
        tmp_path,
        (PROMPT, login),
        (PASSWORD, password),
        (PROMPT, f"user change-mfa token-sign --username alice --role crypto-user --token {token}"),
        (PASSWORD, "another-password"),
        (CONFIRM, "another-password"),
        (signed, sign),
        ("Enter public key PEM file path:", str(public)),
        (PROMPT, "logout"),
        (PROMPT, f"{login} mfa-token-sign --token {token}"),
        (PASSWORD, "another-password"),
        (signed, sign),
        (PROMPT, "user list"),
    )
    who = {"username": "alice", "role": "crypto-user"}
    # The fixture creates bob without a user number, so he is listed first.
    users = [user("bob"), user("admin", "admin"), APP_USER, user("alice", mfa=True, quorum=True)]
    data: list[object] = [who, who, "Logout successful", who, {"users": users}]
    compare(shown, [{"error_code": 0, "data": each} for each in data])


RSA_PAIR = {
    "public_key": key(RSA_PUBLIC, "rsa-pub", {"verify": True}),
    "private_key": key(RSA_PRIVATE, "rsa-priv", {"sign": True}),
}
EC = f"key generate-asymmetric-pair ec --curve prime256v1 {PAIR.format('ec')}"
EC_PAIR = {
    "public_key": key(EC_PUBLIC, "ec-pub", {"verify": True}),
    "private_key": key(EC_PRIVATE, "ec-priv", {"sign": True}),
}


def test_keys_are_generated_listed_changed_and_shared(alice):
    made = alice.does(
        "key generate-symmetric aes --label aes --key-length-bytes 32 --attributes encrypt=true decrypt=true id=0x0a0b",
        {"key": key(AES, "aes", {"encrypt": True, "decrypt": True, "id": "0x0a0b"})},
    )
    one = f"--filter key-reference={made['key']['key-reference']}"
    alice.does(
        "key generate-symmetric generic-secret --label mac --key-length-bytes 800 --session",
        {"key": key(GENERIC_SECRET, "mac", {"token": False, "key-length-bytes": 800})},
    )
    alice.does(RSA, RSA_PAIR)
    alice.does(EC, EC_PAIR)

    def listing(*keys: object, total: int | None = None) -> dict[str, object]:
        return {"matched_keys": [*keys], "total_key_count": total or len(keys), "returned_key_count": len(keys)}

    first = listing(brief("aes"), brief("mac"), brief("rsa-pub"), total=6) | {"next_token": REFERENCE}
    token = alice.does("key list --max-items 3", first)["next_token"]
    rest = [brief(label) for label in ("rsa-priv", "ec-pub", "ec-priv")]
    alice.does(f"key list --starting-token {token}", listing(*rest, total=6))
    alice.does("key list --verbose --filter attr.class=private-key attr.key-type=ec", listing(EC_PAIR["private_key"]))
    alice.does("key list --filter attr.label=nothing", listing())

    done = {"message": "Attribute set successfully"}
    alice.does(f"key set-attribute {one} --name label --value renamed", done)
    alice.does(f"key set-attribute {one} --name extractable --value false", done)
    alice.refuses(
        f"key set-attribute {one} --name extractable --value true",
        "Attribute extractable cannot be set to the value true by the user for this operation",
    )
    alice.does(f"key share {one} --username bob --role crypto-user", {"message": "Key shared successfully"})
    changed: Attributes = {"encrypt": True, "decrypt": True, "id": "0x0a0b", "extractable": False}
    shared = key(AES, "renamed", changed, shared=("bob",))
    alice.does(f"key list {one} --verbose", listing(shared))
    alice.log_out()

    alice.log_in("bob", "crypto-user", PASSWORDS["bob"].decode())
    alice.does(f"key list {one} --verbose", listing(shared))
    publics = [brief(label) for label in ("renamed", "rsa-pub", "ec-pub")]
    alice.does("key list", listing(*publics))
    alice.refuses(f"key delete {one}", "Only its owner, crypto user 'alice',")
    alice.log_out()
    alice.log_in("alice", "crypto-user", PASSWORDS["alice"].decode())
    alice.does(f"key unshare {one} --username bob --role crypto-user", {"message": "Key unshared successfully"})
    alice.does(f"key delete {one}", {"message": "Key deleted successfully"})
    alice.refuses(f"key delete {one}", "No key of this user matches")
