"""Signatures, authentication codes and ECDH with KMS keys, checked against ``cryptography``."""

import hashlib
from functools import cache
from typing import Any

import pytest
from cryptography.hazmat.primitives.asymmetric import ec, ed25519, padding, rsa
from cryptography.hazmat.primitives.hashes import SHA256, SHA384, SHA512, HashAlgorithm
from cryptography.hazmat.primitives.serialization import load_der_public_key

from aws.kms.calls import new_key, refused
from bridge.engine.keys.material import encode

MESSAGE = b"to be signed"
HASHES: dict[str, HashAlgorithm] = {"256": SHA256(), "384": SHA384(), "512": SHA512()}


def verify_locally(public: object, algorithm: str, signature: bytes) -> None:
    digest = HASHES[algorithm[-3:]]
    if isinstance(public, rsa.RSAPublicKey):
        pss = padding.PSS(padding.MGF1(digest), digest.digest_size)
        public.verify(signature, MESSAGE, pss if "PSS" in algorithm else padding.PKCS1v15(), digest)
    elif isinstance(public, ec.EllipticCurvePublicKey):
        public.verify(signature, MESSAGE, ec.ECDSA(digest))
    else:
        assert isinstance(public, ed25519.Ed25519PublicKey)
        public.verify(signature, MESSAGE)


@cache
def signing_key(kms: Any, spec: str) -> str:
    return new_key(kms, spec, "SIGN_VERIFY")


@pytest.mark.parametrize(
    ("spec", "algorithm"),
    [
        *(("RSA_2048", f"RSASSA_{kind}_SHA_{bits}") for kind in ("PSS", "PKCS1_V1_5") for bits in HASHES),
        ("ECC_NIST_P256", "ECDSA_SHA_256"),
        ("ECC_NIST_P384", "ECDSA_SHA_384"),
        ("ECC_NIST_P521", "ECDSA_SHA_512"),
        ("ECC_SECG_P256K1", "ECDSA_SHA_256"),
        ("ECC_NIST_EDWARDS25519", "ED25519_SHA_512"),
    ],
)
def test_signatures_verify_locally_and_in_kms(kms, spec, algorithm):
    key = signing_key(kms, spec)
    signature = kms.sign(KeyId=key, Message=MESSAGE, SigningAlgorithm=algorithm)["Signature"]
    shown = kms.get_public_key(KeyId=key)
    assert algorithm in shown["SigningAlgorithms"]
    verify_locally(load_der_public_key(shown["PublicKey"]), algorithm, signature)
    given = {"KeyId": key, "SigningAlgorithm": algorithm, "Signature": signature}
    assert kms.verify(Message=MESSAGE, **given)["SignatureValid"] is True
    if not algorithm.startswith("ED"):
        digest = hashlib.new(f"sha{algorithm[-3:]}", MESSAGE).digest()
        assert kms.verify(Message=digest, MessageType="DIGEST", **given)["SignatureValid"] is True


def test_ml_dsa_signs_messages_and_external_mu_but_no_digests(kms):
    given = {"KeyId": signing_key(kms, "ML_DSA_65"), "SigningAlgorithm": "ML_DSA_SHAKE_256", "Message": bytes(64)}
    for kind in ("RAW", "EXTERNAL_MU"):
        signature = kms.sign(MessageType=kind, **given)["Signature"]
        assert kms.verify(MessageType=kind, Signature=signature, **given)["SignatureValid"] is True
    with refused("ValidationException", "Message type DIGEST is incompatible with key spec ML_DSA_65."):
        kms.sign(MessageType="DIGEST", **given)
    with refused("ValidationException", "External Mu is invalid length for algorithm ML_DSA_SHAKE_256."):
        kms.sign(MessageType="EXTERNAL_MU", **given | {"Message": bytes(65)})


def test_pure_ed25519_signs_no_digest(kms):
    given = {"KeyId": signing_key(kms, "ECC_NIST_EDWARDS25519"), "SigningAlgorithm": "ED25519_SHA_512"}
    for is_dry in (False, True):
        with refused("ValidationException", "Message type DIGEST is incompatible with algorithm ED25519_SHA_512."):
            kms.sign(MessageType="DIGEST", Message=bytes(64), DryRun=is_dry, **given)


@pytest.mark.parametrize("bits", [224, 256, 384, 512])
def test_a_mac_has_the_size_of_its_key_and_verifies(kms, bits):
    key = new_key(kms, f"HMAC_{bits}", "GENERATE_VERIFY_MAC")
    algorithm = f"HMAC_SHA_{bits}"
    code = kms.generate_mac(KeyId=key, Message=MESSAGE, MacAlgorithm=algorithm)["Mac"]
    assert len(code) == bits // 8
    assert kms.verify_mac(KeyId=key, Message=MESSAGE, MacAlgorithm=algorithm, Mac=code)["MacValid"] is True


@pytest.mark.parametrize(
    ("spec", "curve"),
    [("ECC_NIST_P256", ec.SECP256R1()), ("ECC_NIST_P384", ec.SECP384R1()), ("ECC_NIST_P521", ec.SECP521R1())],
)
def test_both_sides_derive_the_same_secret(kms, spec, curve):
    key = new_key(kms, spec, "KEY_AGREEMENT")
    other = ec.generate_private_key(curve)
    shown = kms.get_public_key(KeyId=key)
    assert shown["KeyAgreementAlgorithms"] == ["ECDH"]
    mine = load_der_public_key(shown["PublicKey"])
    assert isinstance(mine, ec.EllipticCurvePublicKey)
    derived = kms.derive_shared_secret(KeyId=key, KeyAgreementAlgorithm="ECDH", PublicKey=encode(other.public_key()))
    assert derived["SharedSecret"] == other.exchange(ec.ECDH(), mine)
    assert derived["KeyId"][-36:] == key
    assert derived["KeyOrigin"] == "AWS_KMS"


def test_key_agreement_needs_the_same_curve_and_a_key_for_it(kms):
    peer = {"KeyAgreementAlgorithm": "ECDH", "PublicKey": encode(ec.generate_private_key(ec.SECP384R1()).public_key())}
    with refused("ValidationException", None):
        kms.derive_shared_secret(KeyId=new_key(kms, "ECC_NIST_P256", "KEY_AGREEMENT"), **peer)
    with refused("InvalidKeyUsageException", "DeriveSharedSecret"):
        kms.derive_shared_secret(KeyId=signing_key(kms, "ECC_NIST_P384"), **peer)
