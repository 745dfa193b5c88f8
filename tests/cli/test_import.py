"""``hsmbridge import`` of files that keytool and openssl made."""

from __future__ import annotations

import base64
import datetime
import hashlib
import json
import signal
import stat
from contextlib import closing
from pathlib import Path

import forking
import pytest
from Cryptodome.IO._PBES import PBES2
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric.ec import (
    ECDSA,
    SECP256R1,
    EllipticCurvePublicKey,
    generate_private_key,
)
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PublicKey
from cryptography.hazmat.primitives.asymmetric.mldsa import MLDSA65PrivateKey, MLDSA65PublicKey
from cryptography.hazmat.primitives.asymmetric.padding import PKCS1v15
from cryptography.hazmat.primitives.asymmetric.rsa import RSAPublicKey
from cryptography.hazmat.primitives.asymmetric.utils import Prehashed
from cryptography.hazmat.primitives.serialization import (
    BestAvailableEncryption,
    Encoding,
    NoEncryption,
    PrivateFormat,
    PublicFormat,
)
from cryptography.hazmat.primitives.serialization.pkcs12 import serialize_key_and_certificates
from cryptography.x509 import (
    Certificate,
    CertificateBuilder,
    Name,
    NameAttribute,
    NameOID,
    load_der_x509_certificate,
    load_pem_x509_certificate,
)
from pyasn1.codec.der import decoder, encoder
from pyasn1.type import univ
from pyasn1_modules import rfc5958  # type: ignore[import-untyped]

from bridge.cluster import Cluster, faults, members
from bridge.engine import Attribute, Hsm, KeyType, MechanismType, Session
from bridge.engine.parameters import Eddsa
from bridge.jvm import keystores as jdk
from cli.command import ALICE, clean_environment, process, run
from cli.stock import KEY_PASSWORD, KEYSTORES, PASSWORD, SECRET_KEYS, STORE, join, keytool, tool
from cli.terminal import converse

STORE_PASSWORD = "the-new-store"
ENVIRONMENT = {
    **ALICE,
    "HSMBRIDGE_SOURCE_PASSWORD": PASSWORD,
    "HSMBRIDGE_KEY_PASSWORD": KEY_PASSWORD,
    "HSMBRIDGE_KEYSTORE_PASSWORD": STORE_PASSWORD,
}
DIGEST = bytes(range(32))
SHA256_PREFIX = bytes.fromhex("3031300d060960864801650304020105000420")


def certificates_in(keystore: Path, password: str = STORE_PASSWORD) -> dict[str, Certificate]:
    """Return what the JDK finds in a file, by name; the issuers of a key have ``.1`` and so on behind it."""
    file = jdk.load_keystore("PKCS12", keystore.read_bytes(), password)
    return {
        f"{name}.{number}".removesuffix(".0"): load_der_x509_certificate(bytes(found.getEncoded()))
        for name in file.aliases()
        for number, found in enumerate(file.getCertificateChain(name) or [file.getCertificate(name)])
    }


def pem(path: Path) -> Certificate:
    return load_pem_x509_certificate(path.read_bytes())


def keys_of(session: Session) -> dict[str, int]:
    return {str(session.attributes(handle)[Attribute.LABEL]): handle for handle in session.find({})}


def require_key_of(session: Session, handle: int, certificate: Certificate) -> None:
    """Sign with a key in the HSM and verify with a certificate."""
    public = certificate.public_key()
    if isinstance(public, RSAPublicKey):
        signature = session.sign(handle, MechanismType.RSA_PKCS, SHA256_PREFIX + DIGEST)
        public.verify(signature, DIGEST, PKCS1v15(), Prehashed(hashes.SHA256()))
    elif isinstance(public, Ed25519PublicKey):
        public.verify(session.sign(handle, MechanismType.EDDSA, DIGEST, Eddsa(0)), DIGEST)
    elif isinstance(public, MLDSA65PublicKey):
        public.verify(session.sign(handle, MechanismType.ML_DSA, DIGEST), DIGEST)
    else:
        assert isinstance(public, EllipticCurvePublicKey)
        signature = session.sign(handle, MechanismType.ECDSA, DIGEST)
        public.verify(signature, DIGEST, ECDSA(Prehashed(hashes.SHA256())))
    info = public.public_bytes(Encoding.DER, PublicFormat.SubjectPublicKeyInfo)
    assert session.attributes(handle)[Attribute.PUBLIC_KEY_INFO] == info


@pytest.mark.parametrize(("name", "reader"), KEYSTORES, indirect=["reader"])
def test_moves_all_entries_of_a_keystore(
    home: Path, session: Session, keystores: Path, tmp_path: Path, name: str, reader: None
) -> None:
    keystore = tmp_path / "keys.p12"
    result = run(home, ENVIRONMENT, "import", keystores / name, "--keystore", keystore)

    secret = [] if name == "store.jks" else ["aes"]
    assert result.exit_code == 0, result.stderr
    assert f"Imported {2 + len(secret)} keys for crypto user 'alice', not extractable.\n" in result.stdout
    assert f"Wrote 4 certificates to {keystore}.\n" in result.stdout
    assert f"{name} still holds the keys" in result.stdout
    handles = keys_of(session)
    assert sorted(handles) == sorted(["rsa", "ec", *secret])
    for handle in handles.values():
        assert session.attributes(handle)[Attribute.TOKEN] is True
        assert session.attributes(handle)[Attribute.EXTRACTABLE] is False
    rsa, ec, ca = (pem(keystores / f"{alias}.pem") for alias in ("rsa", "ec", "ca"))
    hex_of = {alias: alias.encode().hex() for alias in ("rsa", "ec", "ca")}
    names = {hex_of["rsa"]: rsa, f"{hex_of['rsa']}.1": ca, hex_of["ec"]: ec, hex_of["ca"]: ca}
    assert certificates_in(keystore) == names
    require_key_of(session, handles["rsa"], rsa)
    require_key_of(session, handles["ec"], ec)


@pytest.mark.parametrize(("name", "reader"), KEYSTORES, indirect=["reader"])
def test_keys_of_every_kind_keep_type_and_value(
    home: Path, hsm: Hsm, session: Session, keystores: Path, tmp_path: Path, name: str, reader: None
) -> None:
    keystore = tmp_path / "keys.p12"
    result = run(home, ENVIRONMENT, "import", keystores / f"kinds-{name}", "--keystore", keystore, "--extractable")
    assert result.exit_code == 0, result.stderr

    handles = keys_of(session)
    certificate = pem(keystores / "ed.pem")
    assert certificates_in(keystore) == {b"ed".hex(): certificate}
    require_key_of(session, handles.pop("ed"), certificate)
    hsm.configure(clear_extraction=True)
    digests = []
    for alias, handle in handles.items():
        _, _, key_type, length = SECRET_KEYS[alias]
        attributes = session.attributes(handle)
        assert (attributes[Attribute.KEY_TYPE], attributes[Attribute.VALUE_LEN]) == (key_type, length)
        digests.append(f"{alias} {hashlib.sha256(session.export(handle)).hexdigest()}")
    made = (keystores / "digests").read_text().splitlines()
    assert sorted(digests) == ([] if name == "store.jks" else sorted(made))


def test_moves_an_ed25519_key_of_openssl(home: Path, session: Session, tmp_path: Path) -> None:
    tool(tmp_path, "openssl", "genpkey", "-algorithm", "ed25519", "-out", "ed.pem")
    result = run(home, ALICE, "import", tmp_path / "ed.pem")

    assert result.exit_code == 0, result.stderr
    assert session.attributes(keys_of(session)["ed"])[Attribute.KEY_TYPE] == KeyType.EC_EDWARDS


@pytest.mark.parametrize("form", ["pem", "der"])
def test_moves_an_ml_dsa_key_and_its_certificate(home: Path, session: Session, tmp_path: Path, form: str) -> None:
    private = MLDSA65PrivateKey.generate()
    name = Name([NameAttribute(NameOID.COMMON_NAME, "pq")])
    now = datetime.datetime.now(datetime.UTC)
    builder = CertificateBuilder(name, name, private.public_key(), 1, now, now + datetime.timedelta(days=9))
    certificate = builder.sign(private, None)
    encoding = Encoding.PEM if form == "pem" else Encoding.DER
    content = private.private_bytes(encoding, PrivateFormat.PKCS8, NoEncryption())
    source = tmp_path / f"pq.{form}"
    source.write_bytes(content + (certificate.public_bytes(encoding) if form == "pem" else b""))
    result = run(home, ENVIRONMENT, "import", source, "--keystore", tmp_path / "keys.p12")

    assert result.exit_code == 0, result.stderr
    require_key_of(session, keys_of(session)["pq"], certificate)
    if form == "pem":
        assert certificates_in(tmp_path / "keys.p12") == {b"pq".hex(): certificate}


def test_reads_a_key_in_whatever_way_it_was_saved(home: Path, session: Session, tmp_path: Path) -> None:
    key = generate_private_key(SECP256R1())
    pkcs8 = key.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption())
    der = key.private_bytes(Encoding.DER, PrivateFormat.PKCS8, NoEncryption())
    info = key.public_key().public_bytes(Encoding.PEM, PublicFormat.SubjectPublicKeyInfo)
    pkcs12 = serialize_key_and_certificates(b"named\0", key, None, None, BestAvailableEncryption(PASSWORD.encode()))
    forms = {
        "powershell": pkcs8.decode().encode("utf-16"),
        "variable": pkcs8.replace(b"\n", b"\\n"),
        "json": json.dumps({"private_key": pkcs8.decode()}).encode(),
        "code-page": b"friendlyName: caf\xe9\r\n" + pkcs8.replace(b"\n", b"\r\n"),
        "with-public-key": pkcs8 + info,
        "secret": base64.encodebytes(der),
        "hexadecimal": b"0x" + der.hex().upper().encode() + b"\r\n",
        "colons": der.hex(":", 1).encode(),
        "keystore-in-base64": base64.b64encode(pkcs12),
    }
    for name, content in forms.items():
        (tmp_path / name).write_bytes(content)
        result = run(home, ENVIRONMENT, "import", tmp_path / name)
        assert result.exit_code == 0, result.stderr
    # Some programs end a name in PKCS#12 with a zero character.
    handles = keys_of(session)
    assert handles.keys() == forms.keys() - {"keystore-in-base64"} | {"named"}
    public = key.public_key().public_bytes(Encoding.DER, PublicFormat.SubjectPublicKeyInfo)
    assert {session.attributes(handle)[Attribute.PUBLIC_KEY_INFO] for handle in handles.values()} == {public}


def test_reads_an_encrypted_ml_dsa_key_as_openssl_writes_it(home: Path, session: Session, tmp_path: Path) -> None:
    """With the seed and the expanded key, of which the first 32 bytes are the public key's."""
    key = MLDSA65PrivateKey.generate()
    info, _ = decoder.decode(
        key.private_bytes(Encoding.DER, PrivateFormat.PKCS8, NoEncryption()), rfc5958.PrivateKeyInfo()
    )
    forms = univ.Sequence()
    forms[0] = univ.OctetString(key.private_bytes_raw())
    forms[1] = univ.OctetString(key.public_key().public_bytes_raw()[:32] + bytes(4000))
    info["privateKey"] = encoder.encode(forms)
    encrypted = PBES2.encrypt(
        encoder.encode(info), PASSWORD.encode(), "PBKDF2WithHMAC-SHA256AndAES256-CBC", {"iteration_count": 1000}
    )
    (tmp_path / "pq.der").write_bytes(encrypted)
    result = run(home, ENVIRONMENT, "import", tmp_path / "pq.der")

    assert result.exit_code == 0, result.stderr
    signature = session.sign(keys_of(session)["pq"], MechanismType.ML_DSA, DIGEST)
    key.public_key().verify(signature, DIGEST)


def test_passwords_may_end_in_the_line_break_of_their_file(home: Path, openssl_files: Path, tmp_path: Path) -> None:
    environment = {
        **ENVIRONMENT,
        "HSMBRIDGE_SOURCE_PASSWORD": f"{PASSWORD}\r\n",
        "HSMBRIDGE_KEYSTORE_PASSWORD": f"{STORE_PASSWORD}\n",
    }
    for name in ("named.p12", "unnamed.p12", "encrypted.pem"):
        result = run(home, environment, "import", openssl_files / name, "--keystore", tmp_path / "keys.p12")
        assert result.exit_code == 0, result.stderr
    assert len(certificates_in(tmp_path / "keys.p12")) == 4


@pytest.mark.parametrize("reader", ["pyjks", "jdk"], indirect=True)
def test_so_may_the_password_of_a_key(reader: None, home: Path, keystores: Path, tmp_path: Path) -> None:
    environment = {**ENVIRONMENT, "HSMBRIDGE_KEY_PASSWORD": f"{KEY_PASSWORD}\n"}
    imported = ["import", keystores / "store.jks", "--keystore", tmp_path / "keys.p12"]
    refused = run(home, {**environment, "HSMBRIDGE_KEY_PASSWORD": "wrong\nand more\n"}, *imported)
    assert "does not open its key" in refused.stderr
    result = run(home, environment, *imported)
    assert result.exit_code == 0, result.stderr


def test_the_keystore_file_is_private_and_has_key_entries(home: Path, keystores: Path, tmp_path: Path) -> None:
    keystore = tmp_path / "keys.p12"
    assert run(home, ENVIRONMENT, "import", keystores / "several.p12", "--keystore", keystore).exit_code == 0
    made = "-newkey rsa:2048 -sigopt rsa_padding_mode:pss -noenc -keyout key.pem -out certificate.pem -subj /CN=pss"
    tool(tmp_path, "openssl", "req", "-x509", *made.split(), "-set_serial", "0")
    join(tmp_path, "pss.pem", "key.pem", "certificate.pem")
    assert run(home, ENVIRONMENT, "import", tmp_path / "pss.pem", "--keystore", keystore).exit_code == 0

    assert stat.S_IMODE(keystore.stat().st_mode) == 0o600
    (tmp_path / "renamed").mkdir()
    keytool(tmp_path, "-storepasswd", "keys.p12", "-storepass", STORE_PASSWORD, "-new:env", "STORE_PASSWORD")
    listed = keytool(tmp_path, "-list", "keys.p12", "-storetype", "PKCS12")
    assert (listed.count("PrivateKeyEntry"), listed.count("trustedCertEntry")) == (3, 1)
    again = run(home, ENVIRONMENT, "import", keystore, "--keystore", tmp_path / "other.p12", "--skip-unsupported")
    assert "it is a CloudHSM keystore file" in again.stderr

    environment = {**ALICE, "STORE_PASSWORD": PASSWORD}
    arguments = ["keytool", "-list", "-v", "-keystore", str(keystore), "-storetype", "CloudHSM", *STORE]
    hosted = process(home, environment, *arguments)
    assert hosted.returncode == 0, hosted.stdout + hosted.stderr
    for alias, length in (("rsa", 2), ("pss", 1)):
        entry = hosted.stdout.partition(f"Alias name: {alias}\n")[2].partition("Alias name:")[0]
        assert "Entry type: PrivateKeyEntry" in entry
        assert f"Certificate chain length: {length}" in entry


@pytest.mark.parametrize(
    ("name", "label"),
    [
        ("chain.pem", "chain"),
        ("named.p12", "server"),
        ("legacy.p12", "server"),
        ("unnamed.p12", "unnamed"),
        ("no-mac.p12", "no-mac"),
        ("no-password.p12", "no-password"),
    ],
)
def test_moves_a_key_and_its_chain_from_openssl(
    home: Path, session: Session, openssl_files: Path, tmp_path: Path, name: str, label: str
) -> None:
    keystore = tmp_path / "keys.p12"
    password = "" if name == "no-password.p12" else PASSWORD
    environment = {**ENVIRONMENT, "HSMBRIDGE_SOURCE_PASSWORD": password}
    result = run(home, environment, "import", openssl_files / name, "--keystore", keystore)

    assert result.exit_code == 0, result.stderr
    assert result.stdout.startswith("Imported 1 key for crypto user 'alice', not extractable.\n")
    leaf, root = pem(openssl_files / "leaf.pem"), pem(openssl_files / "root.pem")
    alias = label.encode().hex()
    assert certificates_in(keystore) == {alias: leaf, f"{alias}.1": root}
    ((found, handle),) = keys_of(session).items()
    assert found == label
    require_key_of(session, handle, leaf)


@pytest.mark.parametrize("name", ["encrypted.pem", "traditional.pem", "plain.der", "encrypted.der", "key.pem"])
def test_moves_a_key_alone(home: Path, session: Session, openssl_files: Path, tmp_path: Path, name: str) -> None:
    keystore = tmp_path / "keys.p12"
    environment = {**ALICE, "HSMBRIDGE_SOURCE_PASSWORD": PASSWORD}
    result = run(home, environment, "import", openssl_files / name, "--keystore", keystore, "--label", "mine")

    assert result.exit_code == 0, result.stderr
    assert not keystore.exists()
    handle = keys_of(session)["mine"]
    require_key_of(session, handle, pem(openssl_files / "leaf.pem"))


def test_a_curve_named_in_front_of_the_key_is_no_obstacle(home: Path, session: Session, openssl_files: Path) -> None:
    assert b"BEGIN EC PARAMETERS" in (openssl_files / "ec-key.pem").read_bytes()
    result = run(home, ALICE, "import", openssl_files / "ec-key.pem")

    assert result.exit_code == 0, result.stderr
    assert list(keys_of(session)) == ["ec-key"]


def test_keys_are_extractable_if_asked(home: Path, session: Session, openssl_files: Path) -> None:
    result = run(home, ALICE, "import", openssl_files / "key.pem", "--extractable")

    assert result.stdout.startswith("Imported 1 key for crypto user 'alice', extractable.\n")
    assert session.attributes(keys_of(session)["key"])[Attribute.EXTRACTABLE] is True


def test_the_keystore_file_is_beside_where_the_user_stands(
    home: Path, openssl_files: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)
    result = run(home, ENVIRONMENT, "import", openssl_files / "named.p12")

    assert result.exit_code == 0, result.stderr
    assert len(certificates_in(tmp_path / "named.cloudhsm.p12")) == 2


def test_a_link_to_itself_is_replaced_by_the_keystore_file(home: Path, openssl_files: Path, tmp_path: Path) -> None:
    keystore = tmp_path / "keys.p12"
    keystore.symlink_to(keystore)
    result = run(home, ENVIRONMENT, "import", str(openssl_files / "chain.pem"), "--keystore", str(keystore))
    assert result.exit_code == 0, result.output
    assert certificates_in(keystore)


def test_adds_to_a_keystore_file_and_trusts_a_certificate_once(
    home: Path, session: Session, keystores: Path, openssl_files: Path, tmp_path: Path
) -> None:
    keystore = tmp_path / "keys.p12"
    keytool(keystores, "-importcert", str(keystore), "-alias", b"ca".hex(), "-file", "ca.pem", "-noprompt")
    environment = {**ENVIRONMENT, "HSMBRIDGE_KEYSTORE_PASSWORD": PASSWORD}
    for file in (keystores / "several.p12", openssl_files / "chain.pem"):
        result = run(home, environment, "import", file, "--keystore", keystore)
        assert result.exit_code == 0, result.stderr

    assert "Your keystore contains 4 entries" in keytool(tmp_path, "-list", "keys.p12")
    assert sorted(keys_of(session)) == ["aes", "chain", "ec", "rsa"]
    assert stat.S_IMODE(keystore.stat().st_mode) == 0o600


def test_asks_on_a_terminal_and_tells_how_far_it_is(
    home: Path, session: Session, keystores: Path, tmp_path: Path
) -> None:
    answers = [
        ("Password of crypto user alice", ALICE["HSM_PASSWORD"]),
        ("Password of store.jks", PASSWORD),
        ("Password of key 'ec' in store.jks", KEY_PASSWORD),
        ("New password for", STORE_PASSWORD),
        ("Repeat", STORE_PASSWORD),
    ]
    arguments = ["import", str(keystores / "store.jks"), "--keystore", str(tmp_path / "keys.p12")]
    code, shown = converse(home, {"HSM_USER": "alice"}, arguments, answers)

    assert code == 0, shown
    assert "Importing keys: 1 of 2" in shown
    assert not [secret for _, secret in answers if secret in shown]
    assert sorted(keys_of(session)) == ["ec", "rsa"]


KILLED = """
import os, signal, sys
from bridge.cli import cli
from bridge.engine import Session
from bridge.store import files

owner, name, when, *arguments = sys.argv[1:]
owner = {"session": Session, "file": files}[owner]
original = getattr(owner, name)

def killed(*given):
    if when == "behind":
        original(*given)
    os.kill(os.getpid(), signal.SIGKILL)

setattr(owner, name, killed)
cli(arguments)
"""


@pytest.mark.parametrize(
    ("owner", "step", "when", "there"),
    [
        ("file", "write_new", "behind", 0),
        ("session", "import_keys", "before", 0),
        ("session", "import_keys", "behind", 3),
        ("file", "sync", "before", 3),
        ("file", "sync", "behind", 3),
    ],
)
def test_an_import_that_was_killed_is_completed_by_the_next(
    home: Path, session: Session, keystores: Path, tmp_path: Path, owner: str, step: str, when: str, there: int
) -> None:
    keystore = tmp_path / "keys.p12"
    command = ["import", str(keystores / "store.jceks"), "--keystore", str(keystore)]
    killed = forking.run(["-c", KILLED, owner, step, when, *command], clean_environment(home, ENVIRONMENT))
    assert killed.returncode == -signal.SIGKILL
    before = keys_of(session)
    assert len(before) == there

    result = run(home, ENVIRONMENT, *command)

    assert result.exit_code == 0, result.stderr
    assert f"Imported {3 - there} keys" in result.stdout
    assert ("3 keys of" in result.stdout) is bool(there)
    handles = keys_of(session)
    assert sorted(handles) == ["aes", "ec", "rsa"]
    assert before.items() <= handles.items()
    assert len(certificates_in(keystore)) == 4


def test_only_the_same_keys_of_the_same_user_count_as_imported(home: Path, keystores: Path, tmp_path: Path) -> None:
    command = ["import", str(keystores / "store.jceks"), "--keystore", str(tmp_path / "keys.p12")]
    assert run(home, ENVIRONMENT, *command).exit_code == 0
    assert "is in use by key" in run(home, ENVIRONMENT, *command, "--extractable").stderr
    assert run(home, ALICE, "key", "delete", "--filter", "attr.label=aes").exit_code == 0
    other = ("key", "generate-symmetric", "aes", "--label", "aes", "--key-length-bytes", "16")
    assert run(home, ALICE, *other, "--attributes", "extractable=false").exit_code == 0
    assert "'aes' is in use by key" in run(home, ENVIRONMENT, *command).stderr


def test_a_secret_without_a_check_value_counts_as_imported_only_if_it_was(
    home: Path, keystores: Path, tmp_path: Path
) -> None:
    command = ["import", str(keystores / "kinds-store.jceks"), "--keystore", str(tmp_path / "keys.p12")]
    assert run(home, ENVIRONMENT, *command).exit_code == 0
    assert "Imported 0 keys" in run(home, ENVIRONMENT, *command).stdout
    assert run(home, ALICE, "key", "delete", "--filter", "attr.label=sha256").exit_code == 0
    other = ("key", "generate-symmetric", "generic-secret", "--label", "sha256", "--key-length-bytes", "32")
    assert run(home, ALICE, *other, "--attributes", "extractable=false").exit_code == 0
    assert "'sha256' is in use by key" in run(home, ENVIRONMENT, *command).stderr


def test_a_cluster_whose_hsms_are_full_has_not_had_the_keys_before(home: Path, tmp_path: Path) -> None:
    """Each HSM is asked, with all keys."""
    with closing(Cluster(home)) as cluster:
        members.add(cluster)
        faults.order(cluster, full=True)
    file = tmp_path / "key.pem"
    file.write_bytes(generate_private_key(SECP256R1()).private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption()))
    result = run(home, ENVIRONMENT, "import", file, "--keystore", tmp_path / "keys.p12")
    assert result.exit_code == 1, result.stdout
