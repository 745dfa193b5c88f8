"""Commands that change one keystore file at the same time, or are killed, lose nothing."""

import subprocess
import sys
from contextlib import ExitStack

import pytest
from cryptography import x509

from support.jvm.tools import EC_PAIR, QUICK, STORE, STOREPASS
from support.mounting import mount_namespace
from support.needs import needs
from tools.waiting_tool import WaitingTool

ASKING_PAIR = ("-genkeypair", "-alias", "slow", "-keyalg", "EC", "-keypass", STOREPASS)
QUESTION = "first and last name"
NAME = "slow\n\n\n\n\nDE\nyes\n"
OTHER = "another-password"
REPEAT = "Another program has changed keys.p12 meanwhile: repeat the command."


def subjects(tools, password=STOREPASS):
    """Return the common names of the file's certificates, as OpenSSL reads them."""
    command = ["openssl", "pkcs12", "-nokeys", "-in", tools.folder / "keys.p12", "-passin", f"pass:{password}"]
    pem = subprocess.run(command, capture_output=True, check=True).stdout
    certificates = x509.load_pem_x509_certificates(pem) if pem else []
    return {each.subject.rdns[-1].rfc4514_string() for each in certificates}


def files(tools):
    return sorted(path.name for path in tools.folder.iterdir())


def test_parallel_commands_keep_every_certificate(tools):
    aliases = ["a", "b", "c", "d"]

    with ExitStack() as stack:
        running = [
            stack.enter_context(WaitingTool(tools, "keytool", *ASKING_PAIR, *STORE, "-alias", a)) for a in aliases
        ]
        for tool in running:
            tool.answer(QUESTION)
        for alias, tool in zip(aliases, running, strict=True):
            tool.answer(QUESTION, NAME.replace("slow", alias))
        for tool in running:
            tool.end()

    assert subjects(tools) == {f"CN={alias}" for alias in aliases}
    assert sorted(tools.keys()) == aliases
    assert files(tools) == ["keys.p12"]


def test_a_deleted_entry_stays_deleted_and_an_imported_one_stays(tools, authority):
    tools.make_signer(authority)

    with WaitingTool(tools, "keytool", *ASKING_PAIR, *STORE) as tool:
        tool.answer(QUESTION)
        tools.keytool("-delete", "-alias", "root", *STORE)
        renew = ("certificate", "self-signed", "--label=signer", "--subject=CN=renewed", "--keystore=keys.p12")
        tools.changed(HSMBRIDGE_KEYSTORE_PASSWORD=STOREPASS).hosted(*renew, "--replace", quick=False)
        tool.answer(QUESTION, NAME)
        tool.end()

    assert subjects(tools) == {"CN=renewed", "CN=slow"}


@pytest.mark.parametrize(
    ("change", "password"),
    [
        (("-storepasswd", "-new", OTHER), OTHER),
        (("-importcert", "-noprompt", "-alias", "slow", "-file", "crt"), STOREPASS),
    ],
    ids=["password", "same alias"],
)
def test_a_conflict_fails_and_leaves_no_key(tools, authority, change, password):
    tools.make_signer(authority)

    with WaitingTool(tools, "keytool", *ASKING_PAIR, *STORE) as tool:
        tool.answer(QUESTION)
        tools.keytool(*change, *STORE)
        changed = (tools.folder / "keys.p12").read_bytes()
        tool.answer(QUESTION, NAME)
        assert REPEAT in tool.end(1)

    assert (tools.folder / "keys.p12").read_bytes() == changed
    assert "CN=slow" not in subjects(tools, password)
    assert list(tools.keys()) == ["signer"]
    assert files(tools) == ["crt", "csr", "keys.p12"]


def test_another_type_of_keystore_is_not_overwritten(tools):
    store = ("-keystore", "keys.p12", "-storetype", "PKCS12", "-storepass", STOREPASS)

    with WaitingTool(tools, "keytool", *ASKING_PAIR, *store) as tool:
        tool.answer(QUESTION)
        tools.stock("keytool", *EC_PAIR, *store)
        tool.answer(QUESTION, NAME)
        assert REPEAT in tool.end(1)

    assert subjects(tools) == {"CN=new"}


def test_a_conversion_in_place_keeps_a_copy_and_overwrites_no_change(tools):
    store = ("-keystore", "keys.p12", "-storetype", "JKS", "-storepass", STOREPASS, "-keypass", STOREPASS)
    convert = ("-importkeystore", "-srckeystore", "keys.p12", "-destkeystore", "./keys.p12", "-deststoretype", "PKCS12")
    tools.stock("keytool", *EC_PAIR, *store)
    (tools.folder / "keys.p12.old").touch()

    with WaitingTool(tools, "keytool", *convert) as tool:
        tool.answer("Enter source keystore password:")
        tools.stock("keytool", *EC_PAIR, *store, "-alias", "late", "-dname", "CN=late")
        tool.answer("Enter source keystore password:", f"{STOREPASS}\n")
        assert "meanwhile: repeat the command." in tool.end(1)

    before = (tools.folder / "keys.p12").read_bytes()
    assert 'keys.p12.old2"' in tools.keytool(*convert, "-srcstorepass", STOREPASS)
    assert subjects(tools) == {"CN=new", "CN=late"}
    assert (tools.folder / "keys.p12.old2").read_bytes() == before
    assert files(tools) == ["keys.p12", "keys.p12.old", "keys.p12.old2"]


def test_the_next_command_removes_the_drafts_of_a_killed_one(tools):
    with WaitingTool(tools, "keytool", *ASKING_PAIR, *STORE) as tool:
        tool.answer(QUESTION)
    assert files(tools) != []

    tools.keytool(*EC_PAIR, *STORE)

    assert files(tools) == ["keys.p12"]


def test_a_script_may_hold_the_lock_of_the_folder(tools):
    tools.run(["flock", ".", sys.executable, "-m", "bridge.cli", "keytool", *QUICK, *EC_PAIR, *STORE], 0, "")

    assert subjects(tools) == {"CN=new"}


READ_ONLY_FOLDER = """
mkdir folder && touch folder/keys.p12 && mount --bind -o ro folder folder || exit 99
mount --bind keys.p12 folder/keys.p12 && cd folder || exit 99
"$@"
"""


@needs("mount")
def test_a_file_that_is_mounted_into_a_read_only_folder_is_written(tools, authority):
    tools.make_signer(authority)
    command = [sys.executable, "-m", "bridge.cli", "keytool", *QUICK, *EC_PAIR, *STORE]

    tools.run([*mount_namespace(), "sh", "-c", READ_ONLY_FOLDER, "sh", *command], 0, "")

    assert "CN=new" in subjects(tools)
