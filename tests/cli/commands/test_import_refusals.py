"""Refusals of ``hsmbridge import``. After each, nothing has changed."""

import base64
import shutil
import sqlite3
from contextlib import closing
from functools import partial
from pathlib import Path

import pytest
from cryptography.hazmat.primitives.serialization import BestAvailableEncryption, Encoding, PublicFormat
from cryptography.hazmat.primitives.serialization.pkcs12 import PKCS12Certificate, serialize_java_truststore
from cryptography.x509 import load_pem_x509_certificate
from jpype import JClass

from bridge.cli.formats.keystore_file import stage_certificates
from bridge.cli.session.file_passwords import AskedPasswords
from bridge.engine import HsmError
from bridge.importing.reading import read
from support.cli.command import ADMIN, ALICE, process, run
from support.cli.importer import ENVIRONMENT, STORE_PASSWORD, WRONG, chains
from support.cli.stock import KEYSTORES, PASSWORD, java_certificate, private_entry, secret_entry, shell, write_keystore

pytestmark = pytest.mark.programs


@pytest.mark.parametrize(("name", "reader"), KEYSTORES, indirect=["reader"])
def test_wrong_keystore_password_is_refused(importer, name, reader):
    for password in (WRONG, ""):
        importer.refuses(name, f"Wrong password for {name}", HSMBRIDGE_SOURCE_PASSWORD=password)


def test_wrong_password_of_an_openssl_file_is_refused(importer):
    for name in ("encrypted.pem", "traditional.pem", "encrypted.der", "named.p12", "legacy.p12"):
        importer.refuses(name, f"Wrong password for {name}", HSMBRIDGE_SOURCE_PASSWORD=WRONG)
    # Without a MAC, and with its certificates in clear, only the key shows that the password is wrong.
    importer.refuses("no-mac.p12", "its key 'no-mac'", HSMBRIDGE_SOURCE_PASSWORD=WRONG)


@pytest.mark.parametrize(("name", "reader"), KEYSTORES, indirect=["reader"])
def test_truncated_keystore_is_refused(importer, name, reader):
    for end in (5, 100, -1000, -21, -1):
        Path("cut").write_bytes(Path(name).read_bytes()[:end])
        importer.refuses("cut", "cut")


def test_keystore_with_a_damaged_field_name_is_refused(importer, reader):
    Path("file").write_bytes(Path("store.jceks").read_bytes().replace(b"encodedParams", b"encodedParans"))
    importer.refuses("file", "damaged")


@pytest.mark.parametrize("name", ["chain.pem", "plain.der", "named.p12"])
@pytest.mark.parametrize("end", [30, -60])
def test_truncated_openssl_file_is_refused(importer, name, end):
    Path("cut").write_bytes(Path(name).read_bytes()[:end])
    # Of the PEM, the key and its CA's certificate remain.
    importer.refuses("cut", "is for another key" if (name, end) == ("chain.pem", -60) else "cannot be imported")


def tlv(tag: int, *parts: bytes) -> bytes:
    content = b"".join(parts)
    return bytes([tag, 0x82]) + len(content).to_bytes(2) + content


def openssh_key(kind: bytes, cipher: bytes = b"none") -> bytes:
    """Return the start of an OpenSSH key, which is enough to refuse it."""

    def field(value: bytes) -> bytes:
        return len(value).to_bytes(4) + value

    kdf = b"none" if cipher == b"none" else b"bcrypt"
    content = b"openssh-key-v1\0" + field(cipher) + field(kdf) + field(b"") + (1).to_bytes(4) + field(field(kind))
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
    "BCFKS": (tlv(0x30, tlv(0x30, b"\x30\x81\x95\x06\x03\x2a", bytes(200)), bytes(200)), "-srcstoretype BCFKS"),
    "ML-DSA without its seed": (tlv(0x30, ML_DSA_65, tlv(4, tlv(4, bytes(4032)))), "The HSM needs the seed"),
    "empty": (b"", "file cannot be imported: it is empty"),
    "text": (b"hello\n", "file cannot be imported: "),
    "zeros": (bytes(4), "file cannot be imported: "),
    "other DER": (b"\x30\x03\x02\x01\x03", "file cannot be imported: "),
    "OpenSSH": (
        b"-----BEGIN OPENSSH PRIVATE KEY-----\nb3BlbnNzaC1r\n-----END OPENSSH PRIVATE KEY-----\n",
        "it is a damaged OpenSSH key",
    ),
    "OpenSSH's key in a token": (openssh_key(b"sk-ssh-ed25519@openssh.com"), "only refers to a key in a FIDO token"),
    "OpenSSH's DSA": (openssh_key(b"ssh-dss"), "it is a DSA key"),
    "OpenSSH's key under GCM": (
        openssh_key(b"ssh-ed25519", b"aes256-gcm@openssh.com"),
        "encrypted with aes256-gcm@openssh.com, which is not supported: `cp FILE NEW && ssh-keygen -p ",
    ),
    "half a PEM": (b"-----BEGIN PRIVATE KEY-----\nMIIE", "without the END line"),
    "DER saved as text": (tlv(0x30, bytes(range(256))).decode("latin-1").encode(), "saved or sent as text"),
    "DER with other line breaks": (tlv(0x30, b"\n\xff" * 99).replace(b"\n", b"\r\n"), "saved or sent as text"),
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
def test_unusable_file_is_explained(importer, name):
    content, cause = CAUSES[name]
    Path("file").write_bytes(content)
    importer.refuses("file", cause)


def test_nss_database_is_explained(importer):
    with closing(sqlite3.connect("key4.db")) as database:
        database.execute("CREATE TABLE nssPrivate (id PRIMARY KEY UNIQUE ON CONFLICT ABORT, a0)")
    importer.refuses("key4.db", "it is an NSS database: `certutil -L ", "`pk12util ")


def test_file_without_a_usable_key_is_explained(importer):
    key = Path("plain.der").read_bytes()
    certificate = load_pem_x509_certificate(Path("rsa.pem").read_bytes())
    name = certificate.issuer.public_bytes()
    number_as_name = base64.encodebytes(certificate.public_bytes(Encoding.DER).replace(name, b"\x02" + name[1:]))
    for content, cause in (
        (certificate.public_bytes(Encoding.DER), "no certificate of a private key in the HSM"),
        (certificate.public_key().public_bytes(Encoding.OpenSSH, PublicFormat.OpenSSH), "an OpenSSH public key"),
        (key[:-4], f"it was cut off: of {len(key)} bytes, {len(key) - 4} are there"),
        (
            b"-----BEGIN CERTIFICATE-----\n%s-----END CERTIFICATE-----\n" % number_as_name,
            "a certificate in it is damaged",
        ),
        (shell("cat rsa.key ca.pem").encode(), "The certificate of 'file' is for another key."),
    ):
        Path("file").write_bytes(content)
        importer.refuses("file", cause)
    write_keystore("trust.jks", "JKS", {}, {"ca": java_certificate("ca.pem")})
    importer.refuses("trust.jks", "it holds no private or secret key")
    importer.refuses("rsa.csr", "'CERTIFICATE REQUEST'")
    importer.refuses("nothing.jks", "No such file or directory")
    importer.refuses(".", "Is a directory")


@pytest.mark.parametrize(
    ("file", "encoding"), [("rsa.key", "reference-pem"), ("ec.key", "reference-pem"), ("ec.key", "pkcs11-provider-pem")]
)
def test_key_reference_is_refused(importer, file, encoding):
    importer.imports(f"{file} --label mine")
    assert importer.run(f"key generate-file --filter attr.label=mine --encoding {encoding} --path FILE").exit_code == 0
    importer.refuses("FILE", "it only refers to a key that is in an HSM already")


@pytest.mark.parametrize(("kind", "algorithm"), [("JKS", "DSA"), ("PKCS12", "DSA"), ("PKCS12", "X448")])
def test_private_key_of_another_algorithm_is_refused(importer, kind, algorithm):
    """The reason is the algorithm, not that the key's certificate then matches no key."""
    chain = [java_certificate("ca.pem")]
    key = JClass("java.security.KeyPairGenerator").getInstance(algorithm).generateKeyPair().getPrivate()
    write_keystore("file", kind, {"good": private_entry("ec"), "bad": (key, PASSWORD, chain)}, {})
    importer.refuses("file", "Key 'bad' is refused: ", algorithm, ". Give --skip-unsupported to import the rest. ")


@pytest.mark.parametrize(
    ("kind", "algorithm", "name"), [("JCEKS", "Blowfish", "Blowfish"), ("PKCS12", "DES", "DES-CBC")]
)
def test_secret_key_of_another_algorithm_is_refused(importer, kind, algorithm, name):
    write_keystore("file", kind, {"odd": secret_entry(algorithm, 56)}, {})
    importer.refuses("file", f"Key 'odd' is refused: It is for the algorithm {name}; of secret keys the HSM holds AES")


def test_library_warning_about_an_old_key_is_not_shown(home, tmp_path):
    shell("openssl dsaparam -genkey -noout -out old.pem 1024", tmp_path)
    result = process(home, ENVIRONMENT, "import", tmp_path / "old.pem")
    assert result.returncode == 1
    assert result.stderr.count("\n") == 1
    assert result.stderr.startswith("hsmbridge: Key 'old' is refused")


def test_key_that_fips_mode_bans_is_refused(tmp_path, stock):
    assert run(tmp_path / "home", ALICE | ADMIN, "init", "--mode", "fips").exit_code == 0
    result = run(tmp_path / "home", ENVIRONMENT, "import", stock / "ed.key")
    assert result.exit_code == 1
    assert result.stderr.startswith("hsmbridge: Key 'ed' is refused: This HSM is in FIPS mode")


@pytest.mark.parametrize("curve", ["secp112r1", "sect409r1"])
def test_unknown_curve_is_named(importer, curve):
    shell(f"""openssl ecparam -name {curve} -genkey -noout -out odd.key
        openssl req -x509 -key odd.key -subj /CN=odd | cat odd.key - >both.pem
        openssl pkcs12 -export -in both.pem -out odd.p12 -name x -passout env:PASS""")
    importer.refuses("odd.p12", f"Key 'x' is refused: The HSM does not know the curve {curve}")
    importer.refuses("both.pem", f"Key 'both' is refused: Curve {curve} is not supported.")


@pytest.mark.parametrize(
    ("command", "why"), [("genpkey -algorithm ed448", "Ed448"), ("genrsa 1280", "2048 to 4096 bits")]
)
def test_key_that_the_engine_refuses_is_named(importer, command, why):
    shell(f"openssl {command} >bad.pem")
    importer.refuses("bad.pem", "Key 'bad' is refused", why)


@pytest.mark.parametrize(("kind", "reader"), [("JKS", "pyjks"), ("JCEKS", "jdk"), ("PKCS12", "")], indirect=["reader"])
@pytest.mark.parametrize("alias", ["web", "ca", "01"])
def test_certificate_of_another_key_is_refused_or_skipped(importer, kind, alias, reader):
    """An alias that looks hexadecimal does not make the key a placeholder of a CloudHSM keystore file."""
    wrong = private_entry("rsa")[0], PASSWORD, [java_certificate("ca.pem")]
    write_keystore("source", kind, {"good": private_entry("ec"), alias: wrong}, {})
    why = f"The certificate of '{alias}' is for another key."
    importer.refuses("source", f"{why} Give --skip-unsupported to import the rest, without these certificates.")
    assert f"Left out: {why}\nKey '{alias}' has no certificate" in importer.imports("source --skip-unsupported")
    assert set(importer.keys()) == {"good", alias}


@pytest.mark.parametrize("alias", ["rsa", "aes"])
def test_alias_that_the_keystore_file_has_is_refused(importer, alias):
    write_keystore("keys.p12", "PKCS12", {}, {alias.encode().hex(): java_certificate("ec.pem")})
    why = f"The keystore file keys.p12 has the alias '{alias}' already"
    importer.refuses("several.p12", why, HSMBRIDGE_KEYSTORE_PASSWORD=PASSWORD)


def test_unusable_keystore_file_is_refused(importer):
    refuses = partial(importer.refuses, "several.p12", HSMBRIDGE_KEYSTORE_PASSWORD=PASSWORD)
    shutil.copy("named.p12", "keys.p12")
    refuses("This PKCS#12 file holds private keys")
    refuses("Wrong password for keys.p12", HSMBRIDGE_KEYSTORE_PASSWORD=WRONG)
    Path("keys.p12").write_bytes(Path("named.p12").read_bytes()[:-9])
    refuses("keys.p12", "is truncated, damaged")
    shutil.copy("store.jks", "keys.p12")
    refuses("this is a JKS keystore")
    importer.refuses("several.p12 --keystore missing/keys.p12", "It cannot be written (No such file or directory)")


def test_keystore_file_that_java_cannot_read_is_refused(importer):
    """An earlier version wrote such files, with a certificate whose curve has no name."""
    shell("openssl ecparam -name prime256v1 -genkey -noout -param_enc explicit -out explicit.key")
    certificate = load_pem_x509_certificate(shell("openssl req -x509 -key explicit.key -subj /CN=x").encode())
    encryption = BestAvailableEncryption(STORE_PASSWORD.encode())
    Path("keys.p12").write_bytes(serialize_java_truststore([PKCS12Certificate(certificate, b"x")], encryption))
    why = "Java cannot read all certificates of the keystore file (Only named ECParameters supported)"
    importer.refuses("several.p12", why)


def test_wrong_label_or_keystore_password_is_refused(importer):
    importer.refuses("several.p12", "6 characters or more", HSMBRIDGE_KEYSTORE_PASSWORD="12345")
    importer.refuses("several.p12", "must have ASCII characters only", HSMBRIDGE_KEYSTORE_PASSWORD="p\u00e4ssword")
    importer.refuses("several.p12", "HSMBRIDGE_KEYSTORE_PASSWORD is not set", code=2, HSMBRIDGE_KEYSTORE_PASSWORD="")
    importer.refuses(f"rsa.key --label {128 * 'x'}", "at most 127 characters")
    importer.refuses("several.p12 --label one", "--label names one key", code=2)


def test_keys_are_deleted_if_the_keystore_file_cannot_be_renamed(importer, monkeypatch):
    def fail(_path: Path, _target: Path) -> Path:
        raise OSError(5, "Input/output error")

    monkeypatch.setattr(Path, "replace", fail)
    importer.refuses("several.p12", "It cannot be written (Input/output error)")


def test_import_does_not_overwrite_a_concurrent_one(importer, monkeypatch):
    monkeypatch.setenv("HSMBRIDGE_KEYSTORE_PASSWORD", STORE_PASSWORD)
    slower = read(Path("ca.pem"), AskedPasswords(Path("ca.pem")), lambda *_: None)
    with stage_certificates(Path("keys.p12"), slower, replace=False) as publish:
        importer.imports("chain.pem")
        with pytest.raises(HsmError, match="meanwhile: repeat the command"):
            publish()
    assert list(chains()) == ["chain"]
