"""Refusals of ``hsmbridge import``, after which nothing has changed."""

from __future__ import annotations

import base64
import shutil
from functools import partial
from pathlib import Path

import pytest
from click.testing import Result
from conftest import PASSWORDS
from cryptography.hazmat.primitives.asymmetric import dsa
from cryptography.hazmat.primitives.serialization import (
    BestAvailableEncryption,
    Encoding,
    NoEncryption,
    PrivateFormat,
    PublicFormat,
)
from cryptography.hazmat.primitives.serialization.pkcs12 import PKCS12Certificate, serialize_java_truststore
from cryptography.x509 import load_pem_x509_certificate

from bridge.engine import Attribute, MechanismType, Session
from bridge.engine.attributes import Attributes
from bridge.engine.settings import Mode
from bridge.store import create_home
from cli.command import ALICE, process, run
from cli.stock import KEY_PASSWORD, KEYSTORES, PASSWORD, join, keytool, tool

ENVIRONMENT = {
    **ALICE,
    "HSMBRIDGE_SOURCE_PASSWORD": PASSWORD,
    "HSMBRIDGE_KEY_PASSWORD": KEY_PASSWORD,
    "HSMBRIDGE_KEYSTORE_PASSWORD": PASSWORD,
}
WRONG = "not-the-password"


class Attempt:
    """An import into a folder of its own, and whether it left anything behind."""

    def __init__(self, home: Path, session: Session, folder: Path) -> None:
        self._home = home
        self._session = session
        self.folder = folder
        self.keystore = folder / "keys.p12"

    def refused(self, file: Path, *why: str, code: int = 1, options: str = "", **changed: str) -> None:
        """Import, and require that it is refused for a reason, that nothing is shown, and that nothing changed."""
        before = self._state()
        environment = {**ENVIRONMENT, **changed}
        result = run(self._home, environment, "import", file, "--keystore", self.keystore, *options.split())
        assert result.exit_code == code, result.output
        self._require_reason(result, code, why)
        assert not [secret for secret in (PASSWORD, KEY_PASSWORD, WRONG) if secret in result.output]
        assert self._state() == before

    def _state(self) -> tuple[list[int], dict[str, bytes]]:
        return self._session.find({}), {path.name: path.read_bytes() for path in self.folder.iterdir()}

    @staticmethod
    def _require_reason(result: Result, code: int, why: tuple[str, ...]) -> None:
        assert result.stdout == ""
        for part in why:
            assert part in result.stderr
        if code == 1:
            assert result.stderr.startswith("hsmbridge: ")
            assert result.stderr.endswith("Nothing was changed.\n")
            assert result.stderr.count("\n") == 1


@pytest.fixture
def attempt(home: Path, session: Session, tmp_path: Path) -> Attempt:
    folder = tmp_path / "work"
    folder.mkdir()
    return Attempt(home, session, folder)


@pytest.mark.parametrize(("name", "reader"), KEYSTORES, indirect=["reader"])
def test_a_wrong_password(attempt: Attempt, keystores: Path, name: str, reader: None) -> None:
    attempt.refused(keystores / name, "Wrong password for", name, HSMBRIDGE_SOURCE_PASSWORD=WRONG)
    attempt.refused(keystores / name, "Wrong password for", name, HSMBRIDGE_SOURCE_PASSWORD="")


@pytest.mark.parametrize("name", ["encrypted.pem", "traditional.pem", "encrypted.der", "named.p12", "legacy.p12"])
def test_a_wrong_password_of_openssl_s_files(attempt: Attempt, openssl_files: Path, name: str) -> None:
    attempt.refused(openssl_files / name, "Wrong password for", name, HSMBRIDGE_SOURCE_PASSWORD=WRONG)


def test_a_wrong_password_of_a_key(attempt: Attempt, keystores: Path, reader: None) -> None:
    attempt.refused(keystores / "store.jks", "its key 'ec'", HSMBRIDGE_KEY_PASSWORD=WRONG)


def test_a_wrong_password_of_a_file_that_cannot_tell(attempt: Attempt, openssl_files: Path) -> None:
    # Without a MAC, and with its certificates in clear, the file does not tell that its password is wrong.
    attempt.refused(openssl_files / "no-mac.p12", "its key 'no-mac'", HSMBRIDGE_SOURCE_PASSWORD=WRONG)


@pytest.mark.parametrize(("name", "reader"), KEYSTORES, indirect=["reader"])
@pytest.mark.parametrize("kept", [5, 100, -1000, -21, -1])
def test_a_truncated_keystore(attempt: Attempt, keystores: Path, name: str, kept: int, reader: None) -> None:
    file = attempt.folder / name
    file.write_bytes((keystores / name).read_bytes()[:kept])
    attempt.refused(file, name)


def test_a_keystore_with_a_damaged_name_of_a_field(attempt: Attempt, keystores: Path, reader: None) -> None:
    file = attempt.folder / "store.jceks"
    file.write_bytes((keystores / "store.jceks").read_bytes().replace(b"encodedParams", b"encodedParans"))
    attempt.refused(file, "damaged")


@pytest.mark.parametrize("name", ["chain.pem", "plain.der", "named.p12"])
@pytest.mark.parametrize("kept", [30, -60])
def test_a_truncated_file_of_openssl(attempt: Attempt, openssl_files: Path, name: str, kept: int) -> None:
    file = attempt.folder / name
    file.write_bytes((openssl_files / name).read_bytes()[:kept])
    # Of the PEM, the key and its CA's certificate remain.
    attempt.refused(file, "is for another key" if (name, kept) == ("chain.pem", -60) else "cannot be imported")


@pytest.mark.parametrize("content", [b"", b"hello\n", b"PK\x03\x04" + bytes(100), b"\x30\x03\x02\x01\x03", bytes(4)])
def test_a_foreign_file(attempt: Attempt, content: bytes) -> None:
    file = attempt.folder / "foreign"
    file.write_bytes(content)
    attempt.refused(file, f"{file} cannot be imported: ")


def in_der(tag: int, *parts: bytes) -> bytes:
    content = b"".join(parts)
    return bytes([tag, 0x82]) + len(content).to_bytes(2) + content


def of_openssh(kind: bytes) -> bytes:
    """Return the beginning of a key of OpenSSH that today's ssh-keygen makes only with a token, or not at all."""

    def field(value: bytes) -> bytes:
        return len(value).to_bytes(4) + value

    content = b"openssh-key-v1\0" + 2 * field(b"none") + field(b"") + (1).to_bytes(4) + field(field(kind))
    return b"-----BEGIN OPENSSH PRIVATE KEY-----\n%s-----END OPENSSH PRIVATE KEY-----\n" % base64.encodebytes(content)


ML_DSA_65 = bytes.fromhex("020100 300b0609608648016503040312")
BKS = bytes.fromhex("0000000200000014") + bytes(60)
CAUSES = {
    "PuTTY": (b"PuTTY-User-Key-File-3: ssh-rsa\r\n", "a key from PuTTY: `puttygen"),
    "JSON Web Key": (b'{\n "kty": "EC"}', "a JSON Web Key without a private key"),
    "BKS": (BKS, "-srcstoretype BKS "),
    "UBER": (BKS[:32] + b"\x9a\xee" * 9, "-srcstoretype UBER "),
    "JSON Web Keys": (b'\xef\xbb\xbf{"keys": [{"d": "AA", "kty": "EC"}]}', "python3-jwcrypto"),
    "SSH.com": (b"---- BEGIN SSH2 ENCRYPTED PRIVATE KEY ----\n", "a key from SSH.com: `puttygen"),
    "OpenPGP": (b"\x95\x03\x98\x04" + bytes(9), "python3-pgpy"),
    "OpenPGP as text": (
        b"-----BEGIN PGP PRIVATE KEY BLOCK-----\n\nlQOY\n=AAAA\n-----END PGP PRIVATE KEY BLOCK-----\n",
        "python3-pgpy",
    ),
    "half an RSAKeyValue": (b"<RSAKeyValue><Modulus>AQAB</Modulus></RSAKeyValue>", "without the private key"),
    "BKS in Base64": (base64.encodebytes(BKS), "not a JKS, JCEKS or PKCS#12 file"),
    "BCFKS": (in_der(0x30, in_der(0x30, b"\x30\x81\x95\x06\x03\x2a", bytes(200)), bytes(200)), "-srcstoretype BCFKS"),
    "ML-DSA without its seed": (
        in_der(0x30, ML_DSA_65, in_der(4, in_der(4, bytes(4032)))),
        "The HSM needs the seed",
    ),
    "OpenSSH": (
        b"-----BEGIN OPENSSH PRIVATE KEY-----\nb3BlbnNzaC1r\n-----END OPENSSH PRIVATE KEY-----\n",
        "it is a damaged OpenSSH key",
    ),
    "OpenSSH's key in a token": (of_openssh(b"sk-ssh-ed25519@openssh.com"), "only refers to a key in a FIDO token"),
    "OpenSSH's DSA": (of_openssh(b"ssh-dss"), "it is a DSA key"),
    "half a PEM": (b"-----BEGIN PRIVATE KEY-----\nMIIE", "without the END line"),
    "DER saved as text": (in_der(0x30, bytes(range(256))).decode("latin-1").encode(), "saved or sent as text"),
    "DER with other line breaks": (in_der(0x30, b"\n\xff" * 99).replace(b"\n", b"\r\n"), "saved or sent as text"),
    "JKS saved as text": (b"\xef\xbf\xbd" * 4 + bytes(9), "saved or sent as text"),
    "an archive": (b"PK\x03\x04" + bytes(100), "an archive: unpack it"),
    "a failed download": (b"<!DOCTYPE html>", "HTML"),
    "openssl enc": (b"Salted__" + bytes(9), "`openssl enc -d "),
    "no Base64": (b"-----BEGIN PRIVATE KEY-----\nMII?\n-----END PRIVATE KEY-----\n", "is not Base64"),
    "a cipher that nobody uses": (
        b"-----BEGIN RSA PRIVATE KEY-----\nProc-Type: 4,ENCRYPTED\nDEK-Info: SEED-CBC,00\n\n"
        b"AAAA\n-----END RSA PRIVATE KEY-----",
        "encrypted with SEED-CBC, which is not supported: `openssl pkey",
    ),
}


@pytest.mark.parametrize("name", CAUSES)
def test_the_cause_is_named(attempt: Attempt, name: str) -> None:
    content, cause = CAUSES[name]
    file = attempt.folder / "file"
    file.write_bytes(content)
    attempt.refused(file, cause)


def test_a_public_half_and_what_does_not_belong_in_der(attempt: Attempt, openssl_files: Path) -> None:
    key, file = (openssl_files / "plain.der").read_bytes(), attempt.folder / "file"
    certificate = load_pem_x509_certificate((openssl_files / "leaf.pem").read_bytes())
    public = certificate.public_key()
    for content, cause in (
        (certificate.public_bytes(Encoding.DER), "no certificate of a private key in the HSM"),
        (
            public.public_bytes(Encoding.DER, PublicFormat.SubjectPublicKeyInfo),
            "a public key: `hsmbridge key import pem ",
        ),
        (public.public_bytes(Encoding.OpenSSH, PublicFormat.OpenSSH), "an OpenSSH public key"),
        (key[:-4], f"it was cut off: of {len(key)} bytes, {len(key) - 4} are there"),
    ):
        file.write_bytes(content)
        attempt.refused(file, cause)


def test_a_file_that_is_not_there(attempt: Attempt) -> None:
    attempt.refused(attempt.folder / "nothing.jks", "No such file or directory")
    attempt.refused(attempt.folder, "Is a directory")


def test_a_key_of_another_kind(attempt: Attempt) -> None:
    why = "Key 'bad' is refused: The HSM holds RSA, EC, Ed25519 and ML-DSA key pairs; DSA is none of them."
    key = ("-keypass:env", "STORE_PASSWORD", "-storetype", "JKS")
    keytool(attempt.folder, "-genkeypair", "JKS", "-alias", "good", "-keyalg", "EC", "-dname", "CN=Good", *key)
    keytool(attempt.folder, "-genkeypair", "JKS", "-alias", "bad", "-keyalg", "DSA", "-dname", "CN=Bad", *key)
    passwords = ("-srcstorepass:env", "STORE_PASSWORD", "-deststorepass:env", "STORE_PASSWORD")
    copied = ("-srckeystore", "JKS", "-destkeystore", "PKCS12", "-deststoretype", "PKCS12")
    tool(attempt.folder, "keytool", "-importkeystore", *copied, *passwords)
    for name in ("PKCS12", "JKS"):
        attempt.refused(
            attempt.folder / name, f"{why} Give --skip-unsupported to import the rest. Nothing was changed."
        )


def test_a_key_of_an_old_kind_is_refused_in_one_line(home: Path, tmp_path: Path) -> None:
    key = dsa.generate_private_key(1024)  # noqa: S505
    (tmp_path / "old.pem").write_bytes(key.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption()))
    result = process(home, ENVIRONMENT, "import", tmp_path / "old.pem")
    assert result.returncode == 1
    assert result.stderr.startswith("hsmbridge: Key 'old' is refused")
    assert result.stderr.count("\n") == 1


def test_a_secret_key_of_another_kind(attempt: Attempt) -> None:
    for kind, algorithm, name in (("JCEKS", "Blowfish", "Blowfish"), ("PKCS12", "DES", "DES-CBC")):
        key = ("-alias", "odd", "-keyalg", algorithm, "-keysize", "56", "-storetype", kind)
        keytool(attempt.folder, "-genseckey", f"odd.{kind}", *key, "-keypass:env", "STORE_PASSWORD")
        why = f"Key 'odd' is refused: It is for the algorithm {name}; of secret keys the HSM holds AES, triple DES and"
        attempt.refused(attempt.folder / f"odd.{kind}", why)


def test_a_key_that_fips_mode_bans(tmp_path: Path) -> None:
    home = tmp_path / "home"
    password = PASSWORDS["alice"]
    create_home(home, admin_password=PASSWORDS["admin"], user="alice", password=password, mode=Mode.FIPS)
    tool(tmp_path, "openssl", "genpkey", "-algorithm", "ed25519", "-out", "key.pem")
    result = run(home, ENVIRONMENT, "import", tmp_path / "key.pem")

    assert result.exit_code == 1
    assert result.stderr.startswith(
        "hsmbridge: Key 'key' is refused: This HSM is in FIPS mode, which has no Ed25519 keys"
    )
    assert "sees no keys" in run(home, ENVIRONMENT, "keys").stdout


@pytest.mark.parametrize("curve", ["secp112r1", "sect409r1"])
def test_a_curve_that_the_hsm_does_not_have(attempt: Attempt, curve: str) -> None:
    for command in (
        f"ecparam -name {curve} -genkey -noout -out odd.pem",
        "req -x509 -new -key odd.pem -subj /CN=odd -days 9 -out certificate.pem",
        "pkcs12 -export -inkey odd.pem -in certificate.pem -out odd.p12 -name x -passout env:STORE_PASSWORD",
    ):
        tool(attempt.folder, "openssl", *command.split())
    attempt.refused(attempt.folder / "odd.p12", f"Key 'x' is refused: The HSM does not know the curve {curve}")
    join(attempt.folder, "both.pem", "odd.pem", "certificate.pem")
    attempt.refused(attempt.folder / "both.pem", f"Key 'both' is refused: Curve {curve} is not supported.")


def test_a_key_that_a_certificate_hides(attempt: Attempt) -> None:
    """A key that cannot be parsed is refused for what it is, not for the certificate that then belongs to none."""
    key = ("-alias", "x", "-keyalg", "X448", "-dname", "CN=x", "-signer", "ca", "-keypass:env", "STORE_PASSWORD")
    keytool(attempt.folder, "-genkeypair", "two.p12", "-alias", "ca", "-keyalg", "EC", "-dname", "CN=CA")
    keytool(attempt.folder, "-genkeypair", "two.p12", *key)
    attempt.refused(attempt.folder / "two.p12", "Key 'x' is refused", "X448")


@pytest.mark.parametrize(
    ("command", "why"),
    [
        ("ecparam -name brainpoolP256r1 -genkey -out bad.pem", "does not know the curve brainpoolP256r1"),
        ("genpkey -algorithm ed448 -out bad.pem", "Ed448"),
        ("genpkey -algorithm x25519 -out bad.pem", "X25519"),
        ("genrsa -out bad.pem 1280", "RSA keys have 2048 to 4096 bits"),
    ],
)
def test_a_key_that_the_hsm_does_not_hold(attempt: Attempt, command: str, why: str) -> None:
    tool(attempt.folder, "openssl", *command.split())
    attempt.refused(attempt.folder / "bad.pem", "Key 'bad' is refused", why)


def test_an_alias_that_a_key_has(attempt: Attempt, keystores: Path, session: Session) -> None:
    template: Attributes = {Attribute.TOKEN: True, Attribute.LABEL: "ec", Attribute.VALUE_LEN: 16}
    handle = session.generate_key(MechanismType.AES_KEY_GEN, template)
    attempt.refused(keystores / "several.p12", f"The alias 'ec' is in use by key 'ec' (0x{handle:016x})")


def test_an_alias_that_the_keystore_file_has(attempt: Attempt, keystores: Path) -> None:
    alias = ("-alias", b"rsa".hex(), "-file", str(keystores / "ec.pem"), "-noprompt")
    keytool(attempt.folder, "-importcert", "keys.p12", *alias)
    attempt.refused(keystores / "several.p12", f"The keystore file {attempt.keystore} has the alias 'rsa' already")


def test_a_keystore_file_that_is_none(attempt: Attempt, keystores: Path) -> None:
    source = keystores / "several.p12"
    shutil.copy(keystores / "ca.p12", attempt.keystore)
    attempt.refused(source, "This PKCS#12 file holds private keys")
    attempt.refused(source, f"Wrong password for {attempt.keystore}", HSMBRIDGE_KEYSTORE_PASSWORD=WRONG)
    attempt.keystore.write_bytes(attempt.keystore.read_bytes()[:-9])
    attempt.refused(source, "keys.p12", "is truncated, damaged")
    shutil.copy(keystores / "store.jks", attempt.keystore)
    attempt.refused(source, "this is a JKS keystore")


def test_a_keystore_file_that_java_cannot_read(attempt: Attempt, keystores: Path) -> None:
    """As import once wrote them, with a certificate whose curve has no name."""
    openssl = partial(tool, attempt.folder, "openssl")
    openssl("ecparam", "-name", "prime256v1", "-genkey", "-noout", "-param_enc", "explicit", "-out", "key.pem")
    openssl("req", "-x509", "-key", "key.pem", "-subj", "/CN=x", "-out", "certificate.pem")
    certificate = load_pem_x509_certificate((attempt.folder / "certificate.pem").read_bytes())
    content = serialize_java_truststore(
        [PKCS12Certificate(certificate, b"x")], BestAvailableEncryption(PASSWORD.encode())
    )
    attempt.keystore.write_bytes(content)
    attempt.refused(
        keystores / "several.p12",
        "Java cannot read all certificates of the keystore file (Only named ECParameters supported)",
    )


def test_a_keystore_file_in_a_folder_that_is_not_there(attempt: Attempt, keystores: Path) -> None:
    attempt.keystore = attempt.folder / "missing" / "keys.p12"
    attempt.refused(keystores / "several.p12", "It cannot be written (No such file or directory)")


def test_a_password_for_the_keystore_file_that_keytool_does_not_take(attempt: Attempt, keystores: Path) -> None:
    attempt.refused(keystores / "several.p12", "6 characters or more", HSMBRIDGE_KEYSTORE_PASSWORD="12345")
    attempt.refused(
        keystores / "several.p12", "must have ASCII characters only", HSMBRIDGE_KEYSTORE_PASSWORD="p\u00e4ssword"
    )


def test_certificates_that_do_not_belong(attempt: Attempt, openssl_files: Path) -> None:
    join(attempt.folder, "wrong.pem", *(str(openssl_files / name) for name in ("key.pem", "root.pem")))
    attempt.refused(attempt.folder / "wrong.pem", "The certificate of 'wrong' is for another key.")


def test_a_certificate_with_a_number_for_a_name(attempt: Attempt, openssl_files: Path) -> None:
    pem = (openssl_files / "chain.pem").read_bytes()
    found = load_pem_x509_certificate(pem)
    name = found.issuer.public_bytes()
    der = found.public_bytes(Encoding.DER).replace(name, b"\x02" + name[1:])
    file = attempt.folder / "damaged.pem"
    marks = b"-----BEGIN CERTIFICATE-----\n%s-----END CERTIFICATE-----\n"
    file.write_bytes(pem + marks % base64.encodebytes(der))
    attempt.refused(file, "a certificate in it is damaged")


def test_pem_without_a_key(attempt: Attempt, openssl_files: Path) -> None:
    attempt.refused(openssl_files / "leaf.pem", "no certificate of a private key in the HSM. Import the key first")
    attempt.refused(openssl_files / "leaf.csr", "'CERTIFICATE REQUEST'")


def test_a_keystore_without_keys(attempt: Attempt, keystores: Path) -> None:
    imported = ("-file", str(keystores / "ca.pem"), "-noprompt")
    keytool(attempt.folder, "-importcert", "trust.jks", "-storetype", "JKS", *imported)
    attempt.refused(attempt.folder / "trust.jks", "it holds no private or secret key")


def test_a_label_that_is_too_long_or_for_several_keys(attempt: Attempt, openssl_files: Path, keystores: Path) -> None:
    attempt.refused(openssl_files / "key.pem", "at most 127 characters", options=f"--label {128 * 'x'}")
    attempt.refused(keystores / "several.p12", "--label names one key", code=2, options="--label one")


@pytest.mark.parametrize("variable", ["HSMBRIDGE_KEYSTORE_PASSWORD", "HSM_PASSWORD"])
def test_a_variable_that_is_missing(attempt: Attempt, keystores: Path, variable: str) -> None:
    attempt.refused(keystores / "several.p12", f"{variable} is not set", code=2, options="", **{variable: ""})


def test_a_keystore_file_that_cannot_get_its_place(
    attempt: Attempt, keystores: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    def fail(_path: Path, _target: Path) -> Path:
        raise OSError(5, "Input/output error")

    monkeypatch.setattr(Path, "replace", fail)
    attempt.refused(keystores / "several.p12", "It cannot be written (Input/output error)")
