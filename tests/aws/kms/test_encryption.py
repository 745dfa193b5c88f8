"""Encryption and data keys, beyond what the facts show."""

import base64
from functools import partial

import pytest
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric.padding import MGF1, OAEP
from cryptography.hazmat.primitives.asymmetric.rsa import RSAPublicKey
from cryptography.hazmat.primitives.serialization import load_der_private_key, load_der_public_key

from aws.kms.calls import decrypt, encrypt, new_key, refused
from bridge.aws.kms.ciphertexts import context_aad

CONTEXT = {"purpose": "test", "Ärger": "größe"}


def test_decryption_requires_the_same_context(kms):
    key = new_key(kms)
    made = kms.encrypt(KeyId=key, Plaintext=b"secret", EncryptionContext=CONTEXT)
    assert made["KeyId"].endswith(f":key/{key}")
    assert base64.b64encode(made["CiphertextBlob"]).startswith(b"AQICAH")
    opened = kms.decrypt(CiphertextBlob=made["CiphertextBlob"], EncryptionContext=dict(reversed(CONTEXT.items())))
    assert opened["Plaintext"] == b"secret"
    assert opened["KeyId"] == made["KeyId"]
    for wrong in ({"purpose": "test"}, CONTEXT | {"purpose": "tes"}, CONTEXT | {"more": "x"}):
        with refused("InvalidCiphertextException"):
            kms.decrypt(CiphertextBlob=made["CiphertextBlob"], EncryptionContext=wrong)


def test_a_ciphertext_with_an_empty_context_value_still_decrypts(kms, monkeypatch):
    """Versions before 0.2.0 allowed such values."""
    key = new_key(kms)
    empty = {"purpose": ""}
    with monkeypatch.context() as patch:
        patch.setattr("bridge.aws.kms.encryption._require_values", lambda _: None)
        old = encrypt(kms, key, EncryptionContext=empty)
    assert kms.decrypt(CiphertextBlob=old, EncryptionContext=empty)["Plaintext"] == b"x"


def test_a_ciphertext_with_one_changed_bit_is_refused(kms):
    blob = kms.encrypt(KeyId=new_key(kms), Plaintext=b"x" * 200)["CiphertextBlob"]
    changed = [blob[:at] + bytes([blob[at] ^ 1]) + blob[at + 1 :] for at in range(0, len(blob), 7)]
    for wrong in (*changed, b"x", blob[:-1], blob + b"\0", blob[:60]):
        with refused("InvalidCiphertextException"):
            kms.decrypt(CiphertextBlob=wrong)


def test_another_region_cannot_decrypt(region, kms):
    made = kms.encrypt(KeyId=new_key(kms), Plaintext=b"x")
    there = region.client("kms", "us-east-1")
    for given in ({}, {"KeyId": made["KeyId"]}, {"KeyId": new_key(there)}):
        with refused("AccessDeniedException", "ciphertext because the resource does not exist in this Region"):
            there.decrypt(CiphertextBlob=made["CiphertextBlob"], **given)


def test_different_contexts_have_different_authenticated_data():
    contexts = [None, {"a": "bc"}, {"ab": "c"}, {"a": "b", "c": ""}, {"a": "", "b": "c"}, {"abc": ""}]
    assert len({context_aad(context) for context in contexts}) == len(contexts)
    assert context_aad({}) == b""


def test_reencryption_changes_key_and_context(kms):
    key = new_key(kms)
    other = new_key(kms)
    source = {"CiphertextBlob": encrypt(kms, key, EncryptionContext=CONTEXT), "SourceEncryptionContext": CONTEXT}
    made = kms.re_encrypt(**source, DestinationKeyId=other, DestinationEncryptionContext={"b": "2"})
    assert made["SourceKeyId"][-36:] == key
    assert made["KeyId"][-36:] == other
    assert decrypt(kms, made["CiphertextBlob"], KeyId=other, EncryptionContext={"b": "2"}) == b"x"
    with refused("IncorrectKeyException"):
        kms.re_encrypt(**source, SourceKeyId=other, DestinationKeyId=key)


@pytest.mark.parametrize(("given", "size"), [({"KeySpec": "AES_128"}, 16), ({"NumberOfBytes": 1024}, 1024)])
def test_a_data_key_has_the_requested_size_and_can_be_decrypted(kms, given, size):
    key = new_key(kms)
    made = kms.generate_data_key(KeyId=key, EncryptionContext=CONTEXT, **given)
    assert len(made["Plaintext"]) == size
    assert decrypt(kms, made["CiphertextBlob"], EncryptionContext=CONTEXT) == made["Plaintext"]
    hidden = kms.generate_data_key_without_plaintext(KeyId=key, **given)
    assert "Plaintext" not in hidden
    assert len(kms.decrypt(CiphertextBlob=hidden["CiphertextBlob"])["Plaintext"]) == size


@pytest.mark.parametrize("spec", ["RSA_2048", "ECC_NIST_P384", "ECC_NIST_EDWARDS25519"])
def test_the_private_key_of_a_pair_can_be_decrypted(kms, spec):
    key = new_key(kms)
    made = kms.generate_data_key_pair(KeyId=key, KeyPairSpec=spec)
    opened = kms.decrypt(CiphertextBlob=made["PrivateKeyCiphertextBlob"])["Plaintext"]
    assert opened == made["PrivateKeyPlaintext"]
    assert load_der_private_key(opened, None).public_key() == load_der_public_key(made["PublicKey"])
    assert "PrivateKeyPlaintext" not in kms.generate_data_key_pair_without_plaintext(KeyId=key, KeyPairSpec=spec)


@pytest.mark.parametrize(
    ("algorithm", "digest"),
    [("RSAES_OAEP_SHA_1", hashes.SHA1()), ("RSAES_OAEP_SHA_256", hashes.SHA256())],  # noqa: S303
)
def test_rsa_keys_decrypt_their_own_and_foreign_ciphertexts(kms, algorithm, digest):
    key = new_key(kms, "RSA_2048")
    public = load_der_public_key(kms.get_public_key(KeyId=key)["PublicKey"])
    assert isinstance(public, RSAPublicKey)
    outside = public.encrypt(b"x", OAEP(MGF1(digest), digest, None))
    inside = encrypt(kms, key, EncryptionAlgorithm=algorithm)
    for blob in (outside, inside):
        opened = kms.decrypt(KeyId=key, CiphertextBlob=blob, EncryptionAlgorithm=algorithm)
        assert opened["Plaintext"] == b"x"
        assert opened["EncryptionAlgorithm"] == algorithm
    with refused("InvalidCiphertextException"):
        kms.decrypt(KeyId=key, CiphertextBlob=bytes(256), EncryptionAlgorithm=algorithm)
    most = {"RSAES_OAEP_SHA_1": 214, "RSAES_OAEP_SHA_256": 190}[algorithm]
    assert kms.encrypt(KeyId=key, Plaintext=bytes(most), EncryptionAlgorithm=algorithm)["CiphertextBlob"]
    with refused("ValidationException", f"{algorithm} and key spec RSA_2048 cannot encrypt data larger than {most}"):
        kms.encrypt(KeyId=key, Plaintext=bytes(most + 1), EncryptionAlgorithm=algorithm)
    with refused("ValidationException", "KeyId must not be null"):
        kms.decrypt(CiphertextBlob=outside, EncryptionAlgorithm=algorithm)
    with refused("InvalidKeyUsageException", "SYMMETRIC_DEFAULT"):
        encrypt(kms, key)


def test_random_bytes_differ(kms):
    assert len({kms.generate_random(NumberOfBytes=32)["Plaintext"] for _ in range(3)}) == 3


def test_enclaves_are_refused(kms):
    for call in (kms.generate_random, partial(kms.generate_data_key, KeyId=new_key(kms))):
        with refused("UnsupportedOperationException", "enclaves"):
            call(NumberOfBytes=16, Recipient={"AttestationDocument": b"x"})
