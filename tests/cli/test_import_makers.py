"""``hsmbridge import`` takes what the JDK and OpenSSL take, whoever wrote it."""

from __future__ import annotations

import base64
import shlex
import shutil
from datetime import datetime
from itertools import permutations
from pathlib import Path

import pytest
from Cryptodome.Util.asn1 import DerSequence
from cryptography.hazmat.primitives.asymmetric.ec import SECP256R1, generate_private_key
from cryptography.hazmat.primitives.hashes import SHA256
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat
from cryptography.x509 import CertificateBuilder, Name, NameAttribute, NameOID, load_pem_x509_certificate
from once import make_once

from bridge.cli.import_formats import Passwords, Source, read
from bridge.cli.import_formats.certificates import Certificate, by_subject, chain_from
from bridge.der import items
from bridge.engine import Attribute, Session
from bridge.jvm import keystores as jdk
from cli.command import ALICE, run
from cli.stock import PASSWORD, join, tool
from cli.test_import import certificates_in

ENVIRONMENT = {**ALICE, "HSMBRIDGE_SOURCE_PASSWORD": PASSWORD, "HSMBRIDGE_KEYSTORE_PASSWORD": PASSWORD}
CA = "-key ca.key -days 90 -addext basicConstraints=critical,CA:true -config"
MASK = "[req]\nstring_mask = {}\ndistinguished_name = name\n[name]\n"


def make(folder: Path) -> None:
    """Make PKCS#12 files of a key, its certificate and that of a CA, which ``ca.pem`` and ``renewed.pem`` are for."""

    def openssl(command: str, *arguments: str) -> None:
        tool(folder, "openssl", *command.split(), *arguments)

    for mask in ("utf8only", "pkix"):
        (folder / f"{mask}.cnf").write_text(MASK.format(mask))
    openssl("genrsa -out ca.key 2048")
    openssl(f"req -x509 -out ca.pem {CA} utf8only.cnf -subj", "/O=Example/CN=Example CA")
    openssl(f"req -x509 -out renewed.pem {CA} pkix.cnf -subj", "/O=EXAMPLE/CN=example  ca")
    export = "pkcs12 -export -passout env:STORE_PASSWORD"
    for name in ("sha256", "sha1", "md5"):
        openssl(
            f"req -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -keyout {name}.key -out new.csr -subj /CN={name}"
        )
        openssl(f"x509 -req -in new.csr -CA ca.pem -CAkey ca.key -set_serial 7 -out {name}.pem -{name}")
        openssl(f"{export} -inkey {name}.key -in {name}.pem -certfile ca.pem -name {name} -out {name}.p12")
    sha256 = f"{export} -inkey sha256.key -in sha256.pem -certfile renewed.pem -name Renewed"
    openssl(f"{sha256} -out renewed.p12")
    openssl(f"{sha256} -out rc4.p12 -legacy -keypbe PBE-SHA1-RC4-128 -certpbe PBE-SHA1-RC4-40")
    openssl(f"{sha256} -out old.p12 -legacy -keypbe PBE-SHA1-2DES -certpbe PBE-SHA1-RC2-128 -macalg sha384")
    if shutil.which("pk12util"):
        (folder / "nss").mkdir()
        at = ("-d", "nss", "-W", PASSWORD, "-K", "")
        tool(folder, "certutil", "-N", "-d", "nss", "--empty-password")
        tool(folder, "pk12util", "-i", "sha256.p12", *at)
        tool(folder, "pk12util", "-o", "nss.p12", "-n", "sha256", *at)


@pytest.fixture(scope="module")
def files(tmp_path_factory: pytest.TempPathFactory) -> Path:
    return make_once(tmp_path_factory, "makers", make)


def source(file: Path) -> Source:
    with pytest.MonkeyPatch.context() as environment:
        environment.setenv("HSMBRIDGE_SOURCE_PASSWORD", PASSWORD)
        return read(file, Passwords(file), lambda *_: None)


def test_reads_the_keys_and_chains_that_the_jdk_reads(files: Path, keystores: Path) -> None:
    found = [*files.glob("*.p12"), *keystores.glob("*.p12")]
    assert len(found) > 10
    for file in found:
        store = jdk.load_keystore("PKCS12", file.read_bytes(), PASSWORD)
        theirs = {
            str(alias): [bytes(each.getEncoded()) for each in store.getCertificateChain(alias) or ()]
            for alias in store.aliases()
            if store.isKeyEntry(alias)
        }
        ours = {key.alias.lower(): [each.der for each in key.chain] for key in source(file).keys}
        assert ours == (theirs if file.name != "ca.p12" else {"ca": theirs["1"]}), file.name


def test_links_a_ca_whose_name_is_written_in_another_way(files: Path) -> None:
    (key,) = source(files / "renewed.p12").keys
    assert [each.der for each in key.chain] == [der(files / "sha256.pem"), der(files / "renewed.pem")]


def der(file: Path) -> bytes:
    return load_pem_x509_certificate(file.read_bytes()).public_bytes(Encoding.DER)


class Authority:
    """A key that issues certificates."""

    def __init__(self, name: str) -> None:
        self.name = Name([NameAttribute(NameOID.COMMON_NAME, name)])
        self.key = generate_private_key(SECP256R1())

    def issue(self, subject: Authority, year: int = 2040) -> Certificate:
        builder = CertificateBuilder(
            self.name, subject.name, subject.key.public_key(), 1, datetime(2020, 1, 1), datetime(year, 1, 1)
        )
        return Certificate(builder.sign(self.key, SHA256()).public_bytes(Encoding.DER))


def test_of_several_cas_with_one_name_takes_the_one_that_signed_and_leads_on() -> None:
    root, stranger, namesake, sub, leaf = map(Authority, ("Root", "Stranger", "Sub", "Sub", "leaf"))
    end, anchor = sub.issue(leaf), root.issue(root)
    expired, valid, crossed = root.issue(sub, 2021), root.issue(sub, 2060), stranger.issue(sub, 2070)
    for others in permutations([root.issue(namesake, 2080), expired, valid, crossed, anchor]):
        assert chain_from(end, by_subject([end, *others])) == (end, valid, anchor)


def test_a_circle_of_issuers_ends() -> None:
    one, two = Authority("One"), Authority("Two")
    first, second = one.issue(two), two.issue(one)
    assert chain_from(first, by_subject([first, second])) == (first, second)


def test_keeps_a_certificate_as_old_java_versions_wrote_it(home: Path, tmp_path: Path) -> None:
    """With a NULL behind the ECDSA algorithm, which RFC 5758 forbids."""
    old = Authority("old")
    signed, algorithm, signature = items(old.issue(old).der)
    with_null = DerSequence([items(algorithm)[0], b"\5\0"]).encode()
    fields = items(signed)
    fields[2] = with_null
    certificate = DerSequence([DerSequence(fields).encode(), with_null, signature]).encode()
    pem = f"-----BEGIN CERTIFICATE-----\n{base64.encodebytes(certificate).decode()}-----END CERTIFICATE-----\n"
    private = old.key.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption()).decode()
    (tmp_path / "old.pem").write_text(private + pem)
    result = run(home, ENVIRONMENT, "import", tmp_path / "old.pem", "--keystore", tmp_path / "keys.p12")

    assert result.exit_code == 0, result.stderr
    store = jdk.load_keystore("PKCS12", (tmp_path / "keys.p12").read_bytes(), PASSWORD)
    assert bytes(store.getCertificate(b"old".hex()).getEncoded()) == certificate


def test_several_keys_in_pem_share_their_ca(home: Path, session: Session, files: Path, tmp_path: Path) -> None:
    shown = tool(files, "openssl", "pkcs12", "-in", "sha1.p12", "-passin", "env:STORE_PASSWORD", "-nodes")
    assert "Bag Attributes" in shown
    (tmp_path / "all.pem").write_text((files / "new.csr").read_text() + shown + (files / "sha256.key").read_text())
    join(tmp_path, "two.pem", "all.pem", str(files / "sha256.pem"))
    result = run(home, ENVIRONMENT, "import", tmp_path / "two.pem", "--keystore", tmp_path / "keys.p12")
    assert result.exit_code == 0, result.stderr
    assert "Wrote 4 certificates" in result.stdout
    labels = {session.attributes(handle)[Attribute.LABEL] for handle in session.find({})}
    assert labels == {"two", "two-2"}


@pytest.mark.parametrize(
    "how",
    [
        *("-v1 PBE-MD5-DES", "-v1 PBE-SHA1-RC2-64", "-v1 PBE-SHA1-RC4-40", "-v2 des", "-v2 rc2", "-v2 aes-192-cbc"),
        *("-v2 aes-256-cbc -v2prf hmacWithSHA512-256", "-scrypt", "-des", "-aes192"),
    ],
)
def test_decrypts_what_openssl_encrypts(files: Path, tmp_path: Path, how: str) -> None:
    kind = "pkcs8 -topk8" if how.startswith(("-v", "-s")) else "ec"
    command = f"{kind} -provider legacy -provider default -in sha1.key -passout env:STORE_PASSWORD {how}"
    (tmp_path / "key.pem").write_text(tool(files, "openssl", *command.split()))
    (tmp_path / "plain.pem").write_text(tool(files, "openssl", "pkcs8", "-topk8", "-nocrypt", "-in", "sha1.key"))
    assert source(tmp_path / "key.pem").keys[0].value == source(tmp_path / "plain.pem").keys[0].value


def test_leaves_out_what_is_not_supported_if_asked(home: Path, session: Session, files: Path, tmp_path: Path) -> None:
    def openssl(command: str) -> None:
        tool(tmp_path, "openssl", *command.split())

    openssl("ecparam -name prime256v1 -genkey -noout -param_enc explicit -out explicit.key")
    openssl("req -x509 -key explicit.key -subj /CN=explicit -days 9 -out explicit.pem")
    openssl("ecparam -name brainpoolP256r1 -genkey -noout -out other.key")
    sound = (str(files / "sha1.key"), str(files / "sha1.pem"))
    join(tmp_path, "all.pem", "explicit.key", "other.key", "explicit.pem", *sound)
    command = ("import", tmp_path / "all.pem", "--keystore", tmp_path / "keys.p12")
    refused = run(home, ENVIRONMENT, *command)
    left_out = (
        "Key 'all-2' is refused: The HSM does not know the curve brainpoolP256r1",
        "Java cannot read a certificate of 'all': Only named ECParameters supported.",
    )
    assert refused.exit_code == 1
    advice = " Give --skip-unsupported to import the rest, without these certificates. Nothing was changed.\n"
    assert refused.stderr.endswith(advice)
    assert not [why for why in left_out if why not in refused.stderr]
    assert not session.find({})
    assert not (tmp_path / "keys.p12").exists()

    result = run(home, ENVIRONMENT, *command, "--skip-unsupported")
    assert result.exit_code == 0, result.stderr
    assert not [why for why in left_out if f"Left out: {why}" not in result.stdout]
    labels = {session.attributes(handle)[Attribute.LABEL] for handle in session.find({})}
    assert labels == {"all", "all-3"}
    assert list(certificates_in(tmp_path / "keys.p12", PASSWORD)) == [b"all-3".hex()]
    advice = result.stdout.partition("Key 'all' has no certificate from this file")[2].split("`")
    for command in (advice[3], advice[5]):
        followed = run(home, ENVIRONMENT, *shlex.split(command)[1:])
        assert followed.exit_code == 0, followed.stderr
    assert followed.stdout.startswith("-----BEGIN CERTIFICATE REQUEST-----")
    assert sorted(certificates_in(tmp_path / "keys.p12", PASSWORD)) == [b"all".hex(), b"all-3".hex()]
