"""``hsmbridge aws set-key``: one access key for hsmbridge and AWS Emulator."""

import os
import secrets
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest
from botocore.exceptions import ClientError

from support.aws.served import Served
from support.cli.command import clean_environment
from support.docs.pages import block

KEY = "EMULATOR0123456789AB"
SECRET = secrets.token_hex(20)

PROGRAM = """
import boto3
session = boto3.Session(region_name="us-east-1")
kms = session.client("kms")
assert kms.meta.endpoint_url.startswith("http://127.0.0.1:")
print(len(kms.generate_random(NumberOfBytes=3)["Plaintext"]))
print(session.get_credentials().access_key, session.client("s3").meta.endpoint_url)
"""


@pytest.fixture(scope="module")
def served(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Served]:
    """A server of its own, since the tests change the first user's key."""
    with Served(tmp_path_factory.mktemp("beside")) as server:
        yield server


def credentials(key: str = KEY, secret: str = SECRET) -> str:
    """Return a file as AWS Emulator writes it: ``write_credentials_file`` in its request_authentication.rs."""
    return f"[default]\naws_access_key_id = {key}\naws_secret_access_key = {secret}\n"


def test_the_manuals_terminal_signs_for_both_emulators_with_one_key(served, tmp_path):
    file = tmp_path / ".aws/emulator/9297/emulator_credentials"
    file.parent.mkdir(parents=True)
    file.write_text(credentials())
    own = {"HOME": str(tmp_path), "PATH": f"{Path(sys.executable).parent}{os.pathsep}{os.environ['PATH']}"}
    variables = {name: value for name, value in clean_environment(served.home, own).items() if name[:4] != "AWS_"}

    script = f'{block("aws-emulator").text}\npython -c "$0"'
    ran = subprocess.run(["bash", "-ec", script, PROGRAM], env=variables, capture_output=True, text=True, check=False)

    assert ran.stdout == f"3\n{KEY} https://127.0.0.1:9297\n", ran.stderr


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16"])
def test_the_key_of_the_next_start_replaces_the_last(served, tmp_path, encoding):
    before = served.client("sts")
    key = f"EMULATOR{secrets.token_hex(6)}"
    file = tmp_path / "credentials"
    file.write_text(credentials(key), encoding, newline="\r\n")

    for _ in range(2):
        served.run("set-key", "admin", file)

    assert served.client("sts").get_caller_identity()["Arn"].endswith(":user/admin")
    assert served.run("list-users").splitlines()[0].split()[2:] == [key]
    with pytest.raises(ClientError, match="InvalidClientTokenId"):
        before.get_caller_identity()


@pytest.mark.parametrize(
    ("name", "content", "message"),
    [
        ("admin", credentials("AKIA" + "A" * 16), "may be one of the real AWS"),
        ("admin", credentials("ASIA" + "A" * 16), "may be one of the real AWS"),
        ("admin", credentials("test", "test"), "start the server with --test-credentials"),
        ("admin", credentials(secret="test"), "a secret of at least 32 characters"),
        ("admin", f"aws_secret_access_key = {SECRET}", "is not a credentials file"),
        ("admin", credentials().replace("default", "other"), "below [default]"),
        ("nobody", credentials(), "The user with name nobody cannot be found."),
    ],
    ids=["user", "session", "test", "short", "no-profile", "other-profile", "no-user"],
)
def test_an_unfit_key_is_refused_and_the_old_one_stays(served, tmp_path, name, content, message):
    before = served.client("sts")
    (tmp_path / "credentials").write_text(content)

    said = served.refused("set-key", name, tmp_path / "credentials")

    assert message in said
    assert SECRET not in said
    assert before.get_caller_identity()["Account"] == "111122223333"


def test_a_key_is_neither_shared_nor_brought_back(served, tmp_path):
    file = tmp_path / "credentials"
    file.write_text(credentials(f"EMULATOR{secrets.token_hex(6)}"))
    served.run("add-user", "bob")
    served.run("set-key", "bob", file)
    assert "The user bob has this key" in served.refused("set-key", "admin", file)

    served.run("remove-key", "bob")
    for name in ("admin", "bob"):
        assert "This access key was revoked" in served.refused("set-key", name, file)
