"""keytool, jarsigner and java with the HSM that HSMBRIDGE_ENDPOINT names: as with one in a folder."""

from __future__ import annotations

import sys
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path
from subprocess import PIPE, Popen

import jks
import pytest
from cli import command
from conftest import PASSWORDS
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat
from server.daemon import running
from server.door import Door, listening
from short_lived import QUICK_START

from bridge.engine import Attribute, HsmError, ObjectClass, ReturnCode, Role
from bridge.engine.attributes import Attributes
from bridge.jvm import find_jdk
from bridge.server.client import connect
from bridge.server.link import Link
from tools.conftest import STORE, STOREPASS, Tools, _tools

PAIR = ("-genkeypair", "-dname", "CN=a", "-keypass", STOREPASS, "-keyalg", "EC", "-groupname", "secp256r1")
SECRET = ("-genseckey", "-keypass", STOREPASS, "-keysize", "256", "-keyalg")


@pytest.fixture(scope="module")
def door(pristine_home: Path) -> Iterator[Door]:
    """A daemon on its socket and on TLS."""
    with listening(pristine_home) as one:
        yield one


@pytest.fixture
def laptop(tmp_path: Path) -> Tools:
    """The tools of a user who has no HSM."""
    return _tools(find_jdk(), tmp_path / "nothing", tmp_path)


@pytest.fixture
def over_socket(laptop: Tools, door: Door) -> Tools:
    """The same, pointed at the daemon's socket."""
    return laptop.changed(HSMBRIDGE_ENDPOINT=f"unix:{door.daemon.socket}")


def keys_of(door: Door, label: str) -> list[Attributes]:
    """Return the private and secret keys with a label."""
    with closing(connect(f"unix:{door.daemon.socket}")) as session:
        session.login(Role.CRYPTO_USER, "alice", PASSWORDS["alice"])
        found = map(session.attributes, session.find({Attribute.LABEL: label}))
        return [key for key in found if key[Attribute.CLASS] != ObjectClass.PUBLIC_KEY]


def test_a_key_is_made_and_signs_a_jar_over_tls(laptop: Tools, door: Door) -> None:
    files = door.client("laptop")
    tools = laptop.changed(
        HSMBRIDGE_ENDPOINT="{}:{}".format(*door.address),
        HSMBRIDGE_TLS_CA=str(files / "ca.crt"),
        HSMBRIDGE_TLS_CERT=str(files / "client.crt"),
        HSMBRIDGE_TLS_KEY=str(files / "client.key"),
    )
    tools.keytool(*PAIR, "-alias", "signer", *STORE)
    (key,) = keys_of(door, "signer")
    assert (key[Attribute.LOCAL], key[Attribute.NEVER_EXTRACTABLE]) == (True, True)
    assert "jar signed." in tools.jarsigner(*STORE, tools.make_jar(), "signer")
    assert "jar verified." in tools.stock("jarsigner", "-verify", "app.jar")
    assert not Path(tools.environment["HSMBRIDGE_HOME"]).exists()


def test_the_endpoint_counts_more_than_a_home_unless_that_is_an_option(
    over_socket: Tools, door: Door, home: Path
) -> None:
    tools = over_socket.changed(HSMBRIDGE_HOME=str(home))
    tools.keytool("-J-Dhsmbridge.keytool.extractable=true", *SECRET, "AES", "-alias", "there", *STORE)
    assert [key[Attribute.EXTRACTABLE] for key in keys_of(door, "there")] == [True]
    assert "0 entries" in tools.hosted(f"--home={home}", "keytool", "-list", *STORE, quick=False)


def test_a_key_from_software_is_refused(over_socket: Tools, door: Door) -> None:
    assert "made in software" in over_socket.keytool(*SECRET, "HmacMD5", "-alias", "soft", *STORE, code=1)
    assert keys_of(door, "soft") == []


def test_the_daemon_keeps_labels_unique_for_a_session_that_asks(door: Door) -> None:
    aes = 0x1080, {Attribute.LABEL: "once", Attribute.VALUE_LEN: 16}
    with closing(connect(f"unix:{door.daemon.socket}", rules={"unique_labels": True})) as session:
        session.login(Role.CRYPTO_USER, "alice", PASSWORDS["alice"])
        session.set_attributes(session.generate_key(*aes), {Attribute.TOKEN: True})
        with pytest.raises(HsmError, match="once"):
            session.set_attributes(session.generate_key(*aes), {Attribute.TOKEN: True})


def test_a_daemon_that_ignores_the_rules_is_refused(door: Door, monkeypatch: pytest.MonkeyPatch) -> None:
    call = Link.call
    monkeypatch.setattr(Link, "call", lambda link, method, versions, _options: call(link, method, versions, {}))
    with pytest.raises(HsmError, match=r"older release.*\(imports\): update it") as refusal:
        connect(f"unix:{door.daemon.socket}", rules={"imports": False})
    assert refusal.value.code is ReturnCode.FUNCTION_NOT_SUPPORTED


PROGRAM = """
class Count {
  public static void main(String[] arguments) throws Exception {
    var store = java.security.KeyStore.getInstance("CloudHSM");
    store.load(null, null);
    System.out.println("keys " + store.size());
    System.in.read();
    System.out.println("keys " + store.size());
  }
}
"""


def test_a_program_goes_on_after_a_restart_of_the_daemon(laptop: Tools, pristine_home: Path) -> None:
    (laptop.folder / "Count.java").write_text(PROGRAM)
    with running(pristine_home) as daemon:
        tools = laptop.changed(HSMBRIDGE_ENDPOINT=f"unix:{daemon.socket}")
        arguments = [sys.executable, "-m", "bridge.cli", "java", *QUICK_START, "Count.java"]
        with Popen(arguments, cwd=tools.folder, env=tools.environment, stdin=PIPE, stdout=PIPE, text=True) as program:
            assert program.stdout is not None
            assert program.stdout.readline() == "keys 0\n"
            daemon.stop()
            daemon.start()
            assert program.communicate("\n", timeout=60)[0] == "keys 0\n"


@pytest.mark.parametrize(
    "arguments", [("keytool", "-list", *STORE), ("jarsigner", *STORE, "a.jar", "a"), ("java", "A")]
)
def test_an_endpoint_where_nobody_answers_is_named(laptop: Tools, arguments: tuple[str, ...]) -> None:
    said = laptop.changed(HSMBRIDGE_ENDPOINT="unix:none").hosted(*arguments, code=1, quick=False)
    assert said.startswith("hsmbridge: No daemon answers at unix:none ")
    assert said.endswith("This command has the address from HSMBRIDGE_ENDPOINT.\n")


def test_missing_certificates_are_asked_for_as_variables(laptop: Tools, door: Door) -> None:
    said = laptop.changed(HSMBRIDGE_ENDPOINT="{}:{}".format(*door.address)).keytool("-list", *STORE, code=1)
    assert "HSMBRIDGE_TLS_CA, HSMBRIDGE_TLS_CERT and HSMBRIDGE_TLS_KEY" in said


@pytest.mark.parametrize("verb", ["status", "audit show", "fault", "certs list"])
def test_commands_that_need_a_folder_propose_no_new_hsm(tmp_path: Path, verb: str) -> None:
    said = command.run(tmp_path / "nothing", {"HSMBRIDGE_ENDPOINT": "unix:none"}, *verb.split()).output
    assert "HSMBRIDGE_ENDPOINT names the daemon at unix:none" in said
    assert "hsmbridge init" not in said


def test_more_keys_are_imported_than_one_request_holds(door: Door, tmp_path: Path) -> None:
    entries = [jks.PrivateKeyEntry.new(f"many{number}", [], new_key()) for number in range(257)]
    jks.KeyStore.new("jks", entries).save(str(tmp_path / "many.jks"), "password")
    there = ("--endpoint", f"unix:{door.daemon.socket}")
    variables = {**command.ALICE, "HSMBRIDGE_SOURCE_PASSWORD": "password"}
    ran = command.process(tmp_path / "nothing", variables, "import", tmp_path / "many.jks", *there)
    assert "Imported 257 keys" in ran.stdout, ran.stderr
    assert len(keys_of(door, "many256")) == 1
    ran = command.process(tmp_path / "nothing", variables, "certificate", "request", "--label", "many0", *there)
    assert ran.stdout.startswith("-----BEGIN CERTIFICATE REQUEST-----"), ran.stderr


def new_key() -> bytes:
    """Return a private key in PKCS#8."""
    return ec.generate_private_key(ec.SECP256R1()).private_bytes(Encoding.DER, PrivateFormat.PKCS8, NoEncryption())
