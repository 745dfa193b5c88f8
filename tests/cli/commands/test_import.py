"""``hsmbridge import`` of keys in every supported format."""

import base64
import datetime
import json
import signal
import stat
from pathlib import Path

import pytest
from Cryptodome.IO._PBES import PBES2
from Cryptodome.Util.asn1 import DerOctetString, DerSequence
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from cryptography.hazmat.primitives.asymmetric.mldsa import MLDSA65PrivateKey
from cryptography.hazmat.primitives.serialization import (
    BestAvailableEncryption,
    Encoding,
    NoEncryption,
    PrivateFormat,
    PublicFormat,
    load_pem_private_key,
    load_ssh_public_key,
)
from cryptography.hazmat.primitives.serialization.pkcs12 import serialize_key_and_certificates
from cryptography.x509 import CertificateBuilder, Name

from bridge.der import items
from bridge.engine import Attribute
from support import forking
from support.cli.command import ALICE, clean_environment
from support.cli.importer import ENVIRONMENT, QUICK_JVM, STORE_PASSWORD, chains, der, public_key
from support.cli.pseudo_terminal import converse
from support.cli.stock import (
    KEY_PASSWORD,
    KEYSTORES,
    PASSWORD,
    SECRET_KEYS,
    java_certificate,
    private_entry,
    shell,
    write_keystore,
)
from support.engine.samples import software_rsa
from support.needs import needs

pytestmark = pytest.mark.programs

KINDS = [("JKS", "pyjks"), ("JKS", "jdk"), ("JCEKS", "pyjks"), ("JCEKS", "jdk"), ("PKCS12", "")]
SPKI = Encoding.DER, PublicFormat.SubjectPublicKeyInfo


def write_source(kind: str, passwords: dict[str, str], trusted: str = "ca") -> None:
    """Write the keystore ``source``, with an EC key for each alias."""
    keys = {alias: private_entry("ec", password=password) for alias, password in passwords.items()}
    write_keystore("source", kind, keys, {trusted: java_certificate("ca.pem")})


@pytest.mark.parametrize(("name", "reader"), KEYSTORES, indirect=["reader"])
def test_all_entries_of_a_keystore_are_imported(importer, name, reader):
    output = importer.imports(name)

    secret = {} if name == "store.jks" else {"aes": None}
    assert f"Imported {2 + len(secret)} keys for crypto user 'alice', not extractable.\n" in output
    assert "Wrote 4 certificates to keys.p12.\n" in output
    assert f"{name} still holds the keys" in output
    assert importer.keys() == {"rsa": public_key("rsa.pem"), "ec": public_key("ec.pem"), **secret}
    assert len(importer.session.find({Attribute.TOKEN: True, Attribute.EXTRACTABLE: False})) == 2 + len(secret)
    assert chains() == {"rsa": der("rsa.pem", "ca.pem"), "ec": der("ec.pem"), "ca": der("ca.pem")}


@pytest.mark.parametrize(("name", "reader"), KEYSTORES, indirect=["reader"])
def test_keys_of_every_kind_keep_type_and_value(importer, hsm, name, reader):
    assert "'alice', extractable.\n" in importer.imports(f"kinds-{name} --extractable")

    assert chains() == {"ed": der("ed.pem")}
    assert importer.keys()["ed"] == public_key("ed.pem")
    hsm.configure(clear_extraction=True)
    for alias in () if name == "store.jks" else SECRET_KEYS:
        handle = importer.handles()[alias]
        assert importer.session.attributes(handle)[Attribute.KEY_TYPE] == SECRET_KEYS[alias][2]
        assert importer.session.export(handle) == Path(f"{alias}.secret").read_bytes()


@pytest.mark.parametrize(
    "name", ["chain.pem", "named.p12", "legacy.p12", "unnamed.p12", "no-mac.p12", "no-password.p12"]
)
def test_key_and_chain_from_openssl_are_imported(importer, name):
    output = importer.imports(name, HSMBRIDGE_SOURCE_PASSWORD="" if name == "no-password.p12" else PASSWORD)

    label = "server" if name in ("named.p12", "legacy.p12") else Path(name).stem
    assert output.startswith("Imported 1 key for crypto user 'alice', not extractable.\n")
    assert chains() == {label: der("rsa.pem", "ca.pem")}
    assert importer.keys() == {label: public_key("rsa.pem")}


@pytest.mark.parametrize(
    "name", ["encrypted.pem", "traditional.pem", "plain.der", "encrypted.der", "rsa.key", "ed.key"]
)
def test_key_without_certificate_needs_no_keystore_file(importer, name):
    importer.imports(f"{name} --label mine", HSMBRIDGE_KEYSTORE_PASSWORD="")
    assert not Path("keys.p12").exists()
    assert importer.keys() == {"mine": public_key("ed.pem" if name == "ed.key" else "rsa.pem")}


def test_curve_parameters_before_the_key_are_ignored(importer):
    assert b"BEGIN EC PARAMETERS" in Path("with-parameters.pem").read_bytes()
    importer.imports("with-parameters.pem")
    assert list(importer.keys()) == ["with-parameters"]


def test_ml_dsa_key_is_imported_in_each_form(importer):
    key = MLDSA65PrivateKey.generate()
    name = Name.from_rfc4514_string("CN=pq")
    now = datetime.datetime.now(datetime.UTC)
    certificate = CertificateBuilder(name, name, key.public_key(), 1, now, now + datetime.timedelta(9)).sign(key, None)
    pem, plain = (key.private_bytes(form, PrivateFormat.PKCS8, NoEncryption()) for form in (Encoding.PEM, Encoding.DER))
    # OpenSSL writes the seed and the expanded key, whose first 32 bytes are those of the public key.
    both = key.private_bytes_raw(), key.public_key().public_bytes_raw()[:32] + bytes(4000)
    info = DerSequence([*items(plain)[:2], DerOctetString(DerSequence([*map(DerOctetString, both)]).encode())]).encode()
    encrypted = PBES2.encrypt(info, PASSWORD.encode(), "PBKDF2WithHMAC-SHA256AndAES256-CBC", {"iteration_count": 1000})
    forms = {"pem": pem + certificate.public_bytes(Encoding.PEM), "der": plain, "openssl": encrypted}
    for file, content in forms.items():
        Path(file).write_bytes(content)
        importer.imports(file)

    assert importer.keys() == dict.fromkeys(forms, key.public_key().public_bytes(*SPKI))
    assert chains() == {"pem": [certificate.public_bytes(Encoding.DER)]}


def test_key_is_read_in_any_text_encoding(importer):
    pem = Path("ec.key").read_bytes()
    key = load_pem_private_key(pem, None)
    plain = key.private_bytes(Encoding.DER, PrivateFormat.PKCS8, NoEncryption())
    # Some programs end a name in PKCS#12 with a zero character.
    pkcs12 = serialize_key_and_certificates(b"named\0", key, None, None, BestAvailableEncryption(PASSWORD.encode()))
    forms = {
        "powershell": pem.decode().encode("utf-16"),
        "utf32": pem.decode().encode("utf-32"),
        "variable": pem.replace(b"\n", b"\\n"),
        "json": json.dumps({"private_key": pem.decode()}).encode(),
        "code-page": b"friendlyName: caf\xe9\r\n" + pem.replace(b"\n", b"\r\n"),
        "with-public-key": pem + key.public_key().public_bytes(Encoding.PEM, PublicFormat.SubjectPublicKeyInfo),
        "secret": base64.encodebytes(plain),
        "hexadecimal": b"0x" + plain.hex().upper().encode() + b"\r\n",
        "hexadecimal-in-utf16": plain.hex().encode("utf-16"),
        "colons": plain.hex(":", 1).encode(),
        "keystore": base64.b64encode(pkcs12),
    }
    for name, content in forms.items():
        Path(name).write_bytes(content)
        importer.imports(name)
    assert importer.keys() == dict.fromkeys(forms.keys() - {"keystore"} | {"named"}, public_key("ec.pem"))


SSH_PASSWORD = "p\u00e4ssword"


def write_with_ssh_keygen(kind: str) -> None:
    """Write a new key as ``id``, ``id.pub`` and, under a password, ``locked``."""
    options = {"rsa": "rsa -b 2048", "ecdsa": "ecdsa -b 521", "ed25519": "ed25519"}[kind]
    shell(f"ssh-keygen -q -t {options} -N '' -f id && cp id locked && ssh-keygen -p -a 1 -N {SSH_PASSWORD} -f locked")


def write_with_cryptography(kind: str) -> None:
    """Write the same files as :func:`write_with_ssh_keygen`. Our reader does not use this library."""
    key = {
        "rsa": software_rsa(),
        "ecdsa": ec.generate_private_key(ec.SECP521R1()),
        "ed25519": Ed25519PrivateKey.generate(),
    }[kind]
    encryption = PrivateFormat.OpenSSH.encryption_builder().kdf_rounds(1).build(SSH_PASSWORD.encode())
    Path("id").write_bytes(key.private_bytes(Encoding.PEM, PrivateFormat.OpenSSH, NoEncryption()))
    Path("id.pub").write_bytes(key.public_key().public_bytes(Encoding.OpenSSH, PublicFormat.OpenSSH))
    Path("locked").write_bytes(key.private_bytes(Encoding.PEM, PrivateFormat.OpenSSH, encryption))


@pytest.mark.parametrize("kind", ["rsa", "ecdsa", "ed25519"])
@pytest.mark.parametrize(
    "write", [write_with_cryptography, pytest.param(write_with_ssh_keygen, marks=needs("ssh-keygen"))]
)
def test_openssh_key_is_imported(importer, write, kind):
    write(kind)
    importer.imports("id")
    importer.refuses("locked", "Wrong password for locked")
    importer.imports("locked", HSMBRIDGE_SOURCE_PASSWORD=SSH_PASSWORD)
    expected = load_ssh_public_key(Path("id.pub").read_bytes()).public_bytes(*SPKI)
    assert importer.keys() == {"id": expected, "locked": expected}


def test_dotnet_key_is_imported(importer):
    key = load_pem_private_key(Path("rsa.key").read_bytes(), None).private_numbers()
    numbers = {"Modulus": key.public_numbers.n, "Exponent": 65537, "P": key.p, "Q": key.q, "DP": key.dmp1, "D": key.d}
    xml = "".join(f"<{name}>{base64.b64encode(n.to_bytes(256)).decode()}</{name}>\n" for name, n in numbers.items())
    Path("key.xml").write_text(f'<?xml version="1.0"?>\n<RSAKeyValue>{xml}</RSAKeyValue>', "utf-16")
    importer.imports("key.xml")
    assert importer.keys() == {"key": public_key("rsa.pem")}


def test_every_cipher_of_openssl_is_decrypted(importer):
    pkcs8 = "-v1 PBE-MD5-DES", "-v1 PBE-SHA1-RC2-64", "-v1 PBE-SHA1-RC4-40", "-v2 des", "-v2 rc2", "-v2 aes-192-cbc"
    pkcs8 += "-v2 aes-256-cbc -v2prf hmacWithSHA512-256", "-scrypt"
    for label, command in enumerate([*(f"pkcs8 -topk8 {how}" for how in pkcs8), "ec -des", "ec -aes192"]):
        shell(f"openssl {command} -provider legacy -provider default -in ec.key -passout env:PASS -out {label}.pem")
        importer.imports(f"{label}.pem")
        assert importer.keys()[str(label)] == public_key("ec.pem"), command


def test_passwords_may_end_in_a_newline(importer):
    passwords = {"HSMBRIDGE_SOURCE_PASSWORD": f"{PASSWORD}\r\n", "HSMBRIDGE_KEYSTORE_PASSWORD": f"{STORE_PASSWORD}\n"}
    for name in ("named.p12", "unnamed.p12", "encrypted.pem"):
        importer.imports(name, **passwords)
    assert chains().keys() == {"server", "unnamed"}


@pytest.mark.parametrize(("kind", "reader"), KINDS, indirect=["reader"])
def test_keys_may_have_their_own_passwords(importer, kind, reader):
    write_source(kind, {"empty": "", "one": "first secret", "two": "second secret"})
    reasons = "does not open its key 'two'", "HSMBRIDGE_KEY_PASSWORD, one per line"
    assert "secret" not in importer.refuses("source", *reasons, HSMBRIDGE_KEY_PASSWORD="first secret")
    importer.imports("source", HSMBRIDGE_KEY_PASSWORD="second secret\r\nfirst secret\r\n")
    assert set(importer.keys()) == {"empty", "one", "two"}


def test_key_passwords_may_hold_newlines_and_any_characters(importer, reader):
    write_source("JKS", {"one": "two\nlines"})
    importer.imports("source", HSMBRIDGE_KEY_PASSWORD="two\nlines")
    write_source("JCEKS", {"two": "plain"})
    importer.imports("source", HSMBRIDGE_KEY_PASSWORD="p\u00e4ssword\nplain")
    assert set(importer.keys()) == {"one", "two"}


def test_pem_may_have_an_empty_password_or_several(importer):
    shell("openssl pkcs8 -topk8 -in ec.key -passout pass: -out empty.pem")
    importer.imports("empty.pem", HSMBRIDGE_SOURCE_PASSWORD="")
    shell("openssl ec -in ec.key -aes128 -passout pass:other | cat encrypted.pem - >two.pem")
    importer.refuses("two.pem", "does not open its key 'two-2'")
    importer.imports("two.pem", HSMBRIDGE_KEY_PASSWORD="other")
    assert set(importer.keys()) == {"empty", "two", "two-2"}


def test_terminal_asks_once_for_each_password_and_shows_progress(importer):
    write_source("PKCS12", {"empty": "", "one": KEY_PASSWORD, "two": "second secret", "again": KEY_PASSWORD})
    answers = [
        ("Password of crypto user alice", ALICE["HSM_PASSWORD"]),
        ("Password of source", PASSWORD),
        ("Password of key 'one' in source", KEY_PASSWORD),
        ("Password of key 'two'", "second secret"),
        ("New password for", STORE_PASSWORD),
        ("Repeat", STORE_PASSWORD),
    ]
    code, shown = converse(importer.home, {"HSM_USER": "alice", **QUICK_JVM}, ["import", "source"], answers)

    assert code == 0, shown
    assert "Importing keys: 1 of 4" in shown
    assert not [secret for _, secret in answers if secret in shown]
    assert chains("source.cloudhsm.p12").keys() == {"ca", *importer.keys()} == {"ca", "empty", "one", "two", "again"}


@pytest.mark.parametrize(("kind", "reader"), KINDS, indirect=["reader"])
def test_aliases_may_hold_any_characters(importer, kind, reader):
    labels = {"\U00020bb7\u91ce\u5bb6", "a\0b"}
    halves = [] if kind == "PKCS12" else ["half\ud842"]  # in PKCS#12, the JDK replaces half a surrogate pair
    write_source(kind, dict.fromkeys([*labels, *halves, "x" * 128], PASSWORD), trusted="\udfb7")
    reasons = [f"Key {half!r} is refused: The label holds half a surrogate pair" for half in halves]
    importer.refuses("source", *reasons, "at most 127 characters; 128 were given. Give --label")
    assert "Wrote 3 certificates" in importer.imports("source --skip-unsupported")
    assert set(importer.keys()) == labels


def test_key_with_empty_alias_is_named_after_its_file(importer):
    write_source("JKS", {"": PASSWORD})
    importer.imports("source")
    assert set(importer.keys()) == {"source"}


def test_keystore_file_is_private_and_keytool_finds_its_keys(importer):
    importer.imports("several.p12")
    shell("openssl req -x509 -key rsa.key -sigopt rsa_padding_mode:pss -subj /CN=x -set_serial 0 | cat rsa.key - >pss")
    importer.imports("pss")

    assert stat.S_IMODE(Path("keys.p12").stat().st_mode) == 0o600
    listed = importer.jdk_tool("keytool -list -v -keystore keys.p12 -storetype CloudHSM").stdout
    assert listed.count("trustedCertEntry") == 1
    for alias, length in (("rsa", 2), ("pss", 1)):
        entry = listed.partition(f"Alias name: {alias}\n")[2].partition("Alias name:")[0]
        assert f"Entry type: PrivateKeyEntry\nCertificate chain length: {length}" in entry
    again = "keys.p12 --keystore other.p12 --skip-unsupported"
    importer.refuses(again, "it is a CloudHSM keystore file", HSMBRIDGE_SOURCE_PASSWORD=STORE_PASSWORD)


def test_link_to_itself_is_replaced_by_the_keystore_file(importer):
    Path("keys.p12").symlink_to("keys.p12")
    importer.imports("chain.pem")
    assert list(chains()) == ["chain"]


def test_existing_keystore_file_keeps_its_entries_and_becomes_private(importer):
    write_keystore("keys.p12", "PKCS12", {}, {b"ca".hex(): java_certificate("ca.pem")})
    for file in ("several.p12", "chain.pem"):
        importer.imports(file, HSMBRIDGE_KEYSTORE_PASSWORD=PASSWORD)
    assert chains(password=PASSWORD).keys() == {"ca", "chain", "ec", "rsa"}
    assert stat.S_IMODE(Path("keys.p12").stat().st_mode) == 0o600


def test_certificates_that_openssl_put_into_the_keystore_file_are_kept(importer):
    shell(f"openssl pkcs12 -export -nokeys -in ec.pem -passout pass:{STORE_PASSWORD} -out keys.p12")
    importer.imports("chain.pem")
    assert chains() == {"keys-certificate": der("ec.pem"), "chain": der("rsa.pem", "ca.pem")}


KILL_AFTER = """
import signal, sys
from bridge.cli import cli
from bridge.engine import Session
from bridge.store.disk import private_files

name, step, *arguments = sys.argv[1:]
owner = Session if step == "import_keys" else private_files
original = getattr(owner, step)
setattr(owner, step, lambda *values, **named: (original(*values, **named), signal.raise_signal(signal.Signals[name])))
cli(arguments)
"""


@pytest.mark.parametrize(("step", "committed"), [("write_new", 0), ("import_keys", 3), ("sync", 3)])
def test_killed_import_is_completed_by_the_next(importer, step, committed):
    arguments = ["-c", KILL_AFTER, "SIGKILL", step, "import", "several.p12", "--keystore", "keys.p12"]
    killed = forking.run(arguments, clean_environment(importer.home, ENVIRONMENT | QUICK_JVM))
    assert killed.returncode == -signal.SIGKILL
    before = importer.handles()
    assert len(before) == committed

    output = importer.imports("several.p12")
    assert f"Imported {3 - committed} keys" in output
    assert ("3 keys of" in output) is bool(committed)
    assert sorted(importer.handles()) == ["aes", "ec", "rsa"]
    assert before.items() <= importer.handles().items()
    assert chains().keys() == {"rsa", "ec", "ca"}


def test_ctrl_c_before_the_certificates_says_how_to_go_on(importer):
    arguments = ["-c", KILL_AFTER, "SIGINT", "import_keys", "import", "several.p12", "--keystore", "keys.p12"]

    stopped = forking.run(arguments, clean_environment(importer.home, ENVIRONMENT | QUICK_JVM))

    assert stopped.returncode != 0
    assert "without their certificates: repeat the command" in stopped.stderr


@pytest.mark.parametrize(
    ("label", "kind"), [("aes", "aes --key-length-bytes 24"), ("sha256", "generic-secret --key-length-bytes 32")]
)
def test_only_the_same_key_counts_as_already_imported(importer, label, kind):
    importer.imports("kinds-several.p12")
    assert "Imported 0 keys" in importer.imports("kinds-several.p12")
    importer.refuses("kinds-several.p12 --extractable", "is in use by key")
    importer.session.destroy(importer.handles()[label])
    importer.run(f"key generate-symmetric {kind} --label {label} --attributes extractable=false")
    handle = importer.handles()[label]
    importer.refuses("kinds-several.p12", f"The alias '{label}' is in use by key '{label}' (0x{handle:016x})")


def test_import_fails_if_all_hsms_are_full(importer):
    """Each HSM is tried with all keys; an empty second attempt would pass as "imported before"."""
    for command in ("cluster add-hsm", "fault --full"):
        assert importer.run(command).exit_code == 0
    assert importer.run("import ec.key").exit_code == 1
