"""``hsmbridge certificate``: requests and certificates for keys that are in the HSM."""

from datetime import UTC, datetime, timedelta

import pytest
from cryptography import x509
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat

from bridge.engine import Attribute, MechanismType, Session
from bridge.engine.keys.attributes import Attributes
from bridge.engine.keys.curves import curve_named
from support import forking
from support.cli.command import ALICE, BOB, clean_environment, run
from support.cli.importer import chains
from support.cli.openssl import openssl
from support.waiting import PATIENCE

STORE = {**ALICE, "HSMBRIDGE_KEYSTORE_PASSWORD": "store-password"}
RSA: tuple[MechanismType, Attributes] = (MechanismType.RSA_PKCS_KEY_PAIR_GEN, {Attribute.MODULUS_BITS: 2048})


def ec(name: str) -> tuple[MechanismType, Attributes]:
    return MechanismType.EC_KEY_PAIR_GEN, {Attribute.EC_PARAMS: curve_named(name).params}


def make_pair(session: Session, label: str, kind: tuple[MechanismType, Attributes], sign: bool = True) -> bytes:
    """Make a token key pair, and return its public half."""
    token: Attributes = {Attribute.TOKEN: True}
    private: Attributes = {**token, Attribute.LABEL: label, Attribute.SIGN: sign}
    public, _ = session.generate_key_pair(kind[0], {**token, **kind[1], Attribute.LABEL: f"{label}-pub"}, private)
    return session.export(public)


def spki(signed: x509.Certificate | x509.CertificateSigningRequest) -> bytes:
    return signed.public_key().public_bytes(Encoding.DER, PublicFormat.SubjectPublicKeyInfo)


@pytest.mark.parametrize(
    ("kind", "hash_name"),
    [
        (RSA, "sha256"),
        (ec("secp256k1"), "sha256"),
        (ec("secp384r1"), "sha384"),
        (ec("secp521r1"), "sha512"),
        ((MechanismType.EC_EDWARDS_KEY_PAIR_GEN, {}), None),
        ((MechanismType.ML_DSA_KEY_PAIR_GEN, {Attribute.PARAMETER_SET: 2}), None),
    ],
    ids=["rsa", "k256", "p384", "p521", "ed25519", "ml-dsa"],
)
def test_request_and_certificate_work_for_every_key_type(home, session, tmp_path, kind, hash_name):
    public = make_pair(session, "signer", kind)
    requested = run(home, ALICE, "certificate", "request", "--label", "signer")
    assert requested.exit_code == 0, requested.output
    request = x509.load_pem_x509_csr(requested.stdout_bytes)
    assert request.is_signature_valid
    assert spki(request) == public
    assert request.subject.rfc4514_string() == "CN=signer"

    made = run(home, ALICE, "certificate", "self-signed", "--label", "signer", "--days", "9", "--out", tmp_path / "crt")
    assert made.exit_code == 0
    assert made.output == ""
    certificate = x509.load_pem_x509_certificate((tmp_path / "crt").read_bytes())
    certificate.verify_directly_issued_by(certificate)
    assert spki(certificate) == public
    assert timedelta(days=8) < certificate.not_valid_after_utc - datetime.now(UTC) <= timedelta(days=9)
    algorithms = [signed.signature_hash_algorithm for signed in (request, certificate)]
    assert [algorithm and algorithm.name for algorithm in algorithms] == [hash_name, hash_name]


def test_standard_output_may_be_named_as_a_file(home, session, tmp_path):
    make_pair(session, "signer", ec("secp256r1"))
    arguments = ["-m", "bridge.cli", "certificate", "request", "--label", "signer", "--out", "/dev/stdout"]
    output = tmp_path / "output"
    with output.open("wb") as file:
        assert forking.start(arguments, clean_environment(home, ALICE), stdout=file.fileno()).wait(PATIENCE) == 0
    assert x509.load_pem_x509_csr(output.read_bytes()).is_signature_valid
    assert {path.name for path in tmp_path.iterdir()} == {"home", "output"}


def test_openssl_accepts_request_and_certificate(home, session, tmp_path):
    make_pair(session, "tls", ec("secp256r1"))
    hosts = ["--host", "hsm.example", "--host", "192.0.2.7"]
    request = run(home, ALICE, "certificate", "request", "--label", "tls", *hosts).stdout_bytes
    shown = openssl("req", "-verify", "-noout", "-text", data=request).decode()
    assert "DNS:hsm.example, IP Address:192.0.2.7" in shown
    file = tmp_path / "tls.crt"
    assert run(home, ALICE, "certificate", "self-signed", "--label", "tls", *hosts, "--out", file).exit_code == 0
    assert openssl("verify", "-CAfile", file, "-verify_hostname", "hsm.example", file) == f"{file}: OK\n".encode()


@pytest.mark.parametrize(
    ("typed", "name"),
    [
        ("CN=signer,O=Example,C=DE", "CN=signer,O=Example,C=DE"),
        ('cn = signer , ou="Sun, Inc.", S=Bavaria; c=DE', r"CN=signer,OU=Sun\, Inc.,ST=Bavaria,C=DE"),
        (r"CN=Döner \+ more,DC=example", r"CN=Döner \+ more,DC=example"),
        ("EMAILADDRESS=a@b.example", "1.2.840.113549.1.9.1=a@b.example"),
        ("", None),
        ("signer", None),
        ("CN=", None),
        ("C=Germany", None),
        ("NONSENSE=x", None),
        ('CN="signer', None),
        ("CN=signer,", None),
    ],
)
def test_subject_is_parsed_as_keytool_does(home, session, typed, name):
    make_pair(session, "signer", ec("secp256r1"))
    result = run(home, ALICE, "certificate", "request", "--label", "signer", "--subject", typed)
    if name is None:
        assert result.exit_code == 1
        assert result.stdout == ""
        assert f"A certificate cannot have the subject {typed!r}" in result.stderr
        assert '--subject "CN=signer, O=Example, C=DE"' in result.stderr
    else:
        assert x509.load_pem_x509_csr(result.stdout_bytes).subject.rfc4514_string() == name


def test_a_label_must_name_one_private_key(home, session):
    request = ["certificate", "request", "--label"]
    assert "Crypto user 'bob' has no private keys" in run(home, BOB, *request, "signer").stderr
    make_pair(session, "signer", ec("secp256r1"))
    for label in ("Signer", "signer-pub"):
        missing = run(home, ALICE, *request, label)
        assert missing.exit_code == 1
        assert f"has the label {label!r}; there are 'signer'." in missing.stderr
    make_pair(session, "signer", ec("secp256r1"))
    twice = run(home, ALICE, *request, "signer")
    assert twice.exit_code == 1
    assert "2 private keys have the label 'signer'" in twice.stderr
    command = twice.stderr.partition("`hsmbridge ")[2].partition("`")[0]
    assert run(home, ALICE, *command.split()).exit_code == 0
    assert run(home, ALICE, *request, "signer").exit_code == 0

    make_pair(session, "kek", ec("secp256r1"), sign=False)
    assert "its attribute sign is false" in run(home, ALICE, *request, "kek").stderr


def test_keystore_file_gains_the_certificate_and_keeps_others(home, session, tmp_path):
    file = tmp_path / "keys.p12"

    def fill(label: str, *arguments: str, environment: dict[str, str] = STORE) -> tuple[int, str]:
        command = ["certificate", "self-signed", "--label", label, "--keystore", file, *arguments]
        result = run(home, environment, *command)
        return result.exit_code, result.output

    def content() -> dict[str, int]:
        found = chains(str(file), "store-password")
        return {label: x509.load_der_x509_certificate(chain[0]).serial_number for label, chain in found.items()}

    for label, kind in (("first", ec("secp256r1")), ("second key", RSA)):
        make_pair(session, label, kind)
        code, output = fill(label)
        assert code == 0, output
        advises_jarsigner = f"hsmbridge jarsigner -keystore {file} -storetype CloudHSM app.jar" in output
        assert advises_jarsigner == (kind is RSA)  # with AWS, it takes no EC key
    before = content()
    assert set(before) == {"first", "second key"}

    code, output = fill("first")
    assert code == 1
    assert "give --replace" in output
    code, output = fill("first", environment={**STORE, "HSMBRIDGE_KEYSTORE_PASSWORD": "wrong-password"})
    assert code == 1
    assert output.endswith("Nothing was changed.\n")
    assert content() == before
    assert fill("first", "--replace", "--out", str(tmp_path / "crt"))[0] == 0
    assert x509.load_pem_x509_certificate((tmp_path / "crt").read_bytes()).serial_number in content().values()
    assert {name for name, serial in content().items() if before[name] != serial} == {"first"}
