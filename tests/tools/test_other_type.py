"""A CloudHSM keystore file is not used as another type, and no output of a tool replaces it."""

import shlex
import ssl

import pytest
from cryptography import x509

from bridge.importing.certificates import Certificate
from bridge.twin.keystore_file import keystore_file
from support.jvm.authority import write_trust
from support.jvm.tools import EC_PAIR, STORE, STOREPASS

OTHER = "another-password"
UNTYPED = ("-keystore", "keys.p12", "-storepass", STOREPASS)
COPY = ("keytool", "-importkeystore", "-noprompt", "-srcstorepass", STOREPASS, "-deststorepass", STOREPASS)


@pytest.fixture
def signer(kept, authority):
    """The tools, with the key ``signer`` in a keystore file that hsmbridge has written, and two other files."""
    kept.make_signer(authority)
    kept.hosted("certificate", "self-signed", "--label=signer", "--keystore=keys.p12", "--replace", quick=False)
    (kept.folder / "trust.p12").write_bytes(authority.trust.read_bytes())
    kept.make_jar()
    return kept


def refused(tools, *command):
    """Return the last line of a command that must fail, and change no file."""
    before = {file: file.read_bytes() for file in tools.folder.iterdir()}

    output = tools.hosted(*command, code=1)

    assert {file: file.read_bytes() for file in tools.folder.iterdir()} == before
    return output.splitlines()[-1]


@pytest.mark.parametrize(
    "command",
    [
        ("keytool", *EC_PAIR, *UNTYPED),
        ("keytool", *EC_PAIR, *UNTYPED, "-storetype", "PKCS12"),
        ("keytool", "-list", "-keystore", "keys.p12"),
        ("keytool", "-certreq", "-alias", "signer", *UNTYPED, "-storetype", "JKS"),
        ("jarsigner", *UNTYPED, "app.jar", "signer"),
        (*COPY, "-srckeystore", "trust.p12", "-destkeystore", "keys.p12", "-srcalias", "root", "-destalias", "ca"),
        (*COPY, "-srckeystore", "keys.p12", "-destkeystore", "copy.p12", "-srcalias", "root"),
    ],
    ids=["new key", "new key as PKCS12", "list", "request as JKS", "signature", "destination", "source"],
)
def test_the_call_is_refused_with_a_mended_command_that_works(signer, command):
    program, *mended = shlex.split(refused(signer, *command).split("`")[1])

    assert program == "hsmbridge"
    signer.hosted(*mended, quick=False)
    assert bool(signer.keys().get("new")) == ("-genkeypair" in command)


def test_the_mended_command_shows_no_other_password(signer):
    inline = (f"-J-DHSM_PASSWORD={OTHER}", f"-J-Dhsmbridge.passphrase={OTHER}", f"-storepass={OTHER}")
    secrets = (*inline, "-keypass", OTHER, "-keypass", OTHER)

    mended = refused(signer, "keytool", *EC_PAIR, *UNTYPED, *secrets)

    assert "-J-DHSM_PASSWORD=PASSWORD" in mended
    assert mended.endswith("-keypass PASSWORD -keypass PASSWORD`")


def test_the_file_of_a_declared_hsm_is_known_too(signer, authority):
    root = ssl.PEM_cert_to_DER_cert(authority.certificate.read_text())
    (signer.folder / "keys.p12").write_bytes(keystore_file({"ca": [Certificate(root)]}, ""))

    assert "-storetype CloudHSM" in refused(signer, "keytool", *EC_PAIR, "-keystore", "keys.p12")


def test_a_file_with_only_certificates_is_known_without_its_password(any_tools, signer):
    file = ("-keystore", "cas.p12")
    any_tools.keytool("-importcert", "-noprompt", "-file", "crt", *file, "-storepass", OTHER, "-storetype", "CloudHSM")

    assert "-storetype CloudHSM" in refused(signer, "keytool", *EC_PAIR, *file)
    assert "1 entry" in any_tools.stock("keytool", "-list", *file, "-storepass", OTHER)
    signer.run(["openssl", "pkcs12", "-in", "cas.p12", "-noout", "-passin", f"pass:{OTHER}"], 0, "")


@pytest.mark.parametrize("option", [(":env", "MINE"), (":file", "password.txt")], ids=["env", "file"])
def test_an_old_file_is_known_by_the_password_of_the_call(signer, authority, option):
    (signer.folder / "password.txt").write_text(f"{OTHER}\r\n")
    root = x509.load_pem_x509_certificate(authority.certificate.read_bytes())
    write_trust(signer.folder / "old.p12", OTHER, **{b"company-root".hex(): root})
    file = ("-keystore", "old.p12", f"-storepass{option[0]}", option[1])

    assert "-storetype CloudHSM" in refused(signer.changed(MINE=OTHER), "keytool", *EC_PAIR, *file)


def test_a_call_that_names_the_other_type_may_look_at_the_file_but_not_copy_it(signer):
    assert b"signer".hex() in signer.keytool("-list", *UNTYPED, "-storetype", "PKCS12")

    copy = (*COPY, "-srckeystore", "keys.p12", "-srcstoretype", "PKCS12", "-destkeystore", "trust.p12")
    assert "-srcstoretype CloudHSM" in refused(signer, *copy)


def test_a_trust_store_keeps_its_aliases_if_it_is_used_as_a_cloudhsm_file(signer):
    signer.hosted("certificate", "self-signed", "--label=signer", "--keystore=trust.p12", quick=False)

    signer.stock("keytool", "-list", "-alias", "root", "-keystore", "trust.p12", "-storepass", STOREPASS)


def test_another_file_needs_no_type_and_gets_no_advice(signer):
    assert "hsmbridge:" not in signer.keytool("-list", "-keystore", "trust.p12", "-storepass", STOREPASS)


@pytest.mark.parametrize(
    "command",
    [
        ("keytool", "-exportcert", "-alias", "signer", *STORE, "-file", "keys.p12"),
        ("jarsigner", *STORE, "-signedjar", "keys.p12", "app.jar", "signer"),
    ],
    ids=["certificate", "jar"],
)
def test_no_output_replaces_a_keystore(signer, command):
    assert "keys.p12 is a keystore" in refused(signer, *command)
