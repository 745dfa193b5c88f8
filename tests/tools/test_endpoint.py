"""keytool, jarsigner and java with the daemon that HSMBRIDGE_ENDPOINT names."""

import os
from contextlib import closing
from pathlib import Path

import jks
import pytest
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat

from bridge.engine import Attribute, HsmError, ObjectClass, Role
from bridge.engine.keys.attributes import Attributes
from bridge.jvm import find_jdk
from bridge.server.client import connect
from support import forking
from support.cli import command
from support.jvm.tools import STORE, STOREPASS, Tools, tools_in
from support.server.daemon import running
from support.server.door import Door
from support.short_lived import QUICK_START
from support.users import PASSWORDS
from support.waiting import PATIENCE

PAIR = ("-genkeypair", "-dname", "CN=a", "-keypass", STOREPASS, "-keyalg", "EC", "-groupname", "secp256r1")
SECRET = ("-genseckey", "-keypass", STOREPASS, "-keysize", "256", "-keyalg")


@pytest.fixture
def laptop(tmp_path: Path) -> Tools:
    """The tools of a user who has no HSM."""
    return tools_in(find_jdk(), tmp_path / "nothing", tmp_path)


@pytest.fixture
def over_socket(laptop: Tools, door: Door) -> Tools:
    return laptop.changed(HSMBRIDGE_ENDPOINT=f"unix:{door.daemon.socket}")


def keys_of(door: Door, label: str) -> list[Attributes]:
    """Return the private and secret keys with a label."""
    with closing(connect(f"unix:{door.daemon.socket}")) as session:
        session.login(Role.CRYPTO_USER, "alice", PASSWORDS["alice"])
        found = map(session.attributes, session.find({Attribute.LABEL: label}))
        return [key for key in found if key[Attribute.CLASS] != ObjectClass.PUBLIC_KEY]


def test_keytool_and_jarsigner_work_over_tls(laptop, door):
    files = door.client("laptop")
    tools = laptop.changed(
        HSMBRIDGE_ENDPOINT="{}:{}".format(*door.address),
        HSMBRIDGE_TLS_CA=str(files / "ca.crt"),
        HSMBRIDGE_TLS_CERT=str(files / "client.crt"),
        HSMBRIDGE_TLS_KEY=str(files / "client.key"),
    )
    tools.keytool(*PAIR, "-alias", "signer", *STORE)
    (key,) = keys_of(door, "signer")
    assert key[Attribute.LOCAL] is True
    assert key[Attribute.NEVER_EXTRACTABLE] is True
    assert "jar signed." in tools.jarsigner(*STORE, tools.make_jar(), "signer")
    assert not Path(tools.environment["HSMBRIDGE_HOME"]).exists()


def test_endpoint_overrides_the_home_variable_but_not_the_option(over_socket, door, home):
    tools = over_socket.changed(HSMBRIDGE_HOME=str(home))
    tools.keytool("-J-Dhsmbridge.keytool.extractable=true", *SECRET, "AES", "-alias", "there", *STORE)
    assert [key[Attribute.EXTRACTABLE] for key in keys_of(door, "there")] == [True]
    assert "0 entries" in tools.hosted(f"--home={home}", "keytool", "-list", *STORE, quick=False)


def test_software_key_is_refused(over_socket, door):
    assert "made in software" in over_socket.keytool(*SECRET, "HmacMD5", "-alias", "soft", *STORE, code=1)
    assert keys_of(door, "soft") == []


def test_daemon_applies_the_rule_of_unique_labels(door):
    aes = 0x1080, {Attribute.LABEL: "once", Attribute.VALUE_LEN: 16}
    with closing(connect(f"unix:{door.daemon.socket}", rules={"unique_labels": True})) as session:
        session.login(Role.CRYPTO_USER, "alice", PASSWORDS["alice"])
        session.set_attributes(session.generate_key(*aes), {Attribute.TOKEN: True})
        with pytest.raises(HsmError, match="once"):
            session.set_attributes(session.generate_key(*aes), {Attribute.TOKEN: True})


def test_program_survives_a_restart_of_the_daemon(laptop, pristine_home, classes):
    with running(pristine_home) as daemon:
        reader, writer = os.pipe()
        output, sink = os.pipe()
        environment = laptop.changed(HSMBRIDGE_ENDPOINT=f"unix:{daemon.socket}").environment
        arguments = ["-m", "bridge.cli", "java", *QUICK_START, "-cp", str(classes), "CountKeys"]
        program = forking.start(arguments, environment, stdin=reader, stdout=sink)
        os.close(reader), os.close(sink)
        with open(output) as lines:
            assert lines.readline() == "0\n"
            daemon.stop()
            daemon.start()
            os.close(writer)
            assert lines.read() == "0\n"
            assert program.wait(PATIENCE) == 0


def test_unreachable_endpoint_is_named(laptop):
    output = laptop.changed(HSMBRIDGE_ENDPOINT="unix:none").keytool("-list", *STORE, code=1)
    assert output.startswith("hsmbridge: No daemon answers at unix:none ")
    assert output.endswith("This command has the address from HSMBRIDGE_ENDPOINT.\n")


def test_missing_certificates_are_named_as_variables(laptop, door):
    output = laptop.changed(HSMBRIDGE_ENDPOINT="{}:{}".format(*door.address)).keytool("-list", *STORE, code=1)
    assert "HSMBRIDGE_TLS_CA, HSMBRIDGE_TLS_CERT and HSMBRIDGE_TLS_KEY" in output


@pytest.mark.parametrize("verb", ["status", "audit show", "fault", "certs list"])
def test_commands_that_need_a_folder_do_not_suggest_init(tmp_path, verb):
    output = command.run(tmp_path / "nothing", {"HSMBRIDGE_ENDPOINT": "unix:none"}, *verb.split()).output
    assert "HSMBRIDGE_ENDPOINT names the daemon at unix:none" in output
    assert "hsmbridge init" not in output


def test_import_of_more_keys_than_fit_into_one_request(door, tmp_path):
    entries = [jks.PrivateKeyEntry.new(f"many{number}", [], new_key()) for number in range(257)]
    jks.KeyStore.new("jks", entries).save(str(tmp_path / "many.jks"), "password")
    there = ("--endpoint", f"unix:{door.daemon.socket}")
    variables = {**command.ALICE, "HSMBRIDGE_SOURCE_PASSWORD": "password"}
    ran = command.run(tmp_path / "nothing", variables, "import", tmp_path / "many.jks", *there)
    assert "Imported 257 keys" in ran.stdout, ran.stderr
    assert len(keys_of(door, "many256")) == 1
    ran = command.run(tmp_path / "nothing", variables, "certificate", "request", "--label", "many0", *there)
    assert ran.stdout.startswith("-----BEGIN CERTIFICATE REQUEST-----"), ran.stderr


def new_key() -> bytes:
    return ec.generate_private_key(ec.SECP256R1()).private_bytes(Encoding.DER, PrivateFormat.PKCS8, NoEncryption())
