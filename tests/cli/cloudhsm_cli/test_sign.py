"""``crypto sign`` and ``crypto verify``: each option reaches the HSM, and signatures have cloudhsm-cli's format."""

import base64
import hashlib
from typing import Any

import pytest
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import ec, padding
from cryptography.hazmat.primitives.asymmetric.utils import encode_dss_signature
from cryptography.hazmat.primitives.serialization import load_der_public_key

from bridge.engine import Session
from support.cli.command import Cli

DATA = b"abc123"
RAW = f"--data {base64.b64encode(DATA).decode()}"


def digest(name: str) -> str:
    return f"--data-type digest --data {base64.b64encode(hashlib.new(name, DATA).digest()).decode()}"


class Signer:
    def __init__(self, cli: Cli, session: Session, kind: str) -> None:
        keys = "--public-label pub --private-label priv --public-attributes verify=true --private-attributes sign=true"
        pair = cli.ok(f"key generate-asymmetric-pair {kind} {keys}")
        self.cli = cli
        self.reference = pair["private_key"]["key-reference"]
        self.public: Any = load_der_public_key(session.export(int(pair["public_key"]["key-reference"], 16)))

    def sign(self, options: str) -> bytes:
        result = self.cli.ok(f"crypto sign {options} --key-filter attr.label=priv")
        assert list(result.items()) == [("key-reference", self.reference), ("signature", result["signature"])]
        return base64.b64decode(result["signature"])

    def verifies(self, options: str, signature: bytes | None = None) -> bool:
        option = "" if signature is None else f"--signature {base64.b64encode(signature).decode()}"
        result = self.cli.run(f"crypto verify {options} --key-filter attr.label=pub {option}")
        assert ["Signature verified successfully", '"Signature verification failed"'][result.exit_code] in result.stdout
        return result.exit_code == 0


@pytest.mark.parametrize(("curve", "size"), [("secp224r1", 28), ("secp256k1", 32), ("secp521r1", 66)])
def test_ecdsa_signature_is_r_and_s(cli, session, curve, size):
    key = Signer(cli, session, f"ec --curve {curve}")
    ecdsa = "ecdsa --hash-function sha512"
    signature = key.sign(f"{ecdsa} {RAW}")
    assert len(signature) == 2 * size
    der = encode_dss_signature(int.from_bytes(signature[:size]), int.from_bytes(signature[size:]))
    key.public.verify(der, DATA, ec.ECDSA(hashes.SHA512()))
    assert key.verifies(f"{ecdsa} {digest('sha512')}", signature)
    assert not key.verifies(f"ecdsa --hash-function sha384 {RAW}", signature)
    for wrong in (signature[:-1], der, bytes(2 * size)):
        assert not key.verifies(f"{ecdsa} {RAW}", wrong)


def test_rsa_signs_with_every_hash(cli, session):
    key = Signer(cli, session, "rsa --modulus-size-bits 2048 --public-exponent 65537")
    for name in ("sha1", "sha224", "sha256", "sha384", "sha512"):
        algorithm = getattr(hashes, name.upper())()
        pkcs1 = f"rsa-pkcs --hash-function {name}"
        signature = key.sign(f"{pkcs1} {RAW}")
        key.public.verify(signature, DATA, padding.PKCS1v15(), algorithm)
        assert key.verifies(f"{pkcs1} {digest(name)}", signature)
        pss = f"rsa-pkcs-pss --hash-function {name} --mgf mgf1-{name} --salt-length"
        signature = key.sign(f"{pss} 10 {digest(name)}")
        key.public.verify(signature, DATA, padding.PSS(padding.MGF1(algorithm), 10), algorithm)
    assert key.verifies(f"{pss} 10 {RAW}", signature)
    assert not key.verifies(f"{pss} 11 {RAW}", signature)
    assert not key.verifies(f"{pkcs1} {RAW}", signature)
    assert "works with EC keys" in cli.refused(
        f"crypto sign ecdsa --hash-function sha256 {RAW} --key-filter attr.label=priv"
    )


def test_ed25519ph_differs_from_ed25519(cli, session):
    key = Signer(cli, session, "ec --curve ed25519")
    prehash = "ed25519ph --hash-function sha512"
    plain = key.sign(f"ed25519 {RAW}")
    prehashed = key.sign(f"{prehash} {RAW}")
    key.public.verify(plain, DATA)
    assert key.sign(f"{prehash} {digest('sha512')}") == prehashed
    assert [key.verifies(f"ed25519 {RAW}", each) for each in (plain, prehashed)] == [True, False]
    assert [key.verifies(f"{prehash} {RAW}", each) for each in (plain, prehashed)] == [False, True]


def test_ml_dsa_signs_data_or_external_mu(cli, session):
    key = Signer(cli, session, "ml-dsa --mldsa-algorithm ML-DSA-65")
    ml_dsa = "ml-dsa --hash-function shake256"
    mu = hashlib.shake_256(hashlib.shake_256(key.public.public_bytes_raw()).digest(64) + b"\0\0" + DATA).digest(64)
    raw = f"{ml_dsa} {RAW}"
    external = f"{ml_dsa} --data-type external-mu --data {base64.b64encode(mu).decode()}"
    assert key.verifies(external, key.sign(raw))
    assert key.verifies(raw, key.sign(external))
    assert not key.verifies(raw, bytes(3309))


def test_invalid_data_is_refused(cli):
    sign = "crypto sign ecdsa --key-filter attr.label=priv --hash-function sha256"
    assert "32 bytes; 6 were given" in cli.refused(f"{sign} {RAW} --data-type digest")
    assert "cannot be read" in cli.refused(f"{sign} --data-path /missing")
    cli.usage_error(sign)


def test_signature_may_be_text_but_data_is_never_decoded(cli, session, tmp_path):
    key = Signer(cli, session, "ec --curve secp256r1")
    data = tmp_path / "data"
    file = tmp_path / "signature"
    lines = base64.encodebytes(DATA * 20).decode().replace("\n", "\r\n")
    signature = key.sign(f"ecdsa --hash-function sha256 --data '{lines}'")
    data.write_bytes(DATA * 20)
    ecdsa = f"ecdsa --hash-function sha256 --data-path {data}"
    encoded = base64.encodebytes(signature).decode()
    texts = [encoded.encode(encoding) for encoding in ("utf-8", "utf-8-sig", "utf-16", "utf-16-be", "utf-32")]
    for content in (signature, *texts, f"{signature.hex(':').upper()}\n".encode()):
        file.write_bytes(content)
        assert key.verifies(f"{ecdsa} --signature-path {file}")
    assert key.verifies(f"{ecdsa} --signature {signature.hex()}")
    data.write_bytes(base64.b64encode(DATA * 20))
    assert not key.verifies(ecdsa, signature)
