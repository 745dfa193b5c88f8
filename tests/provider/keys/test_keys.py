"""Key objects: their interfaces, and that they reveal no secrets."""

import re
from typing import Any

import pytest

from provider.certificates import chain_for
from provider.jca import (
    DATA,
    INVALID_KEY,
    KEYSTORE_ERROR,
    SIGNATURE_ERROR,
    generate,
    instance,
    java,
    public_key,
    refused,
    sign,
    signature,
    verifies,
)
from provider.maps import attributes, clear_extraction, new_ec_pair, new_secret
from support.engine.samples import new_aes

DESTROY_FAILED = "javax.security.auth.DestroyFailedException"


@pytest.fixture
def keys(pairs: dict[str, Any]) -> dict[str, Any]:
    """One key of each class."""
    rsa = pairs["RSA"]
    ec = pairs["EC"]
    aes = new_secret()
    return {
        "RSA private": rsa.getPrivate(),
        "RSA public": rsa.getPublic(),
        "EC private": ec.getPrivate(),
        "EC public": ec.getPublic(),
        "AES": aes,
    }


def serialise(key: Any) -> bytes:
    stream = java("java.io.ByteArrayOutputStream")()
    java("java.io.ObjectOutputStream")(stream).writeObject(key)
    return bytes(stream.toByteArray())


def test_keys_implement_the_interfaces_of_their_kind(keys):
    interfaces = "java.security.interfaces"
    expected = {
        "RSA private": ["java.security.PrivateKey", f"{interfaces}.RSAPrivateCrtKey", f"{interfaces}.RSAKey"],
        "RSA public": ["java.security.PublicKey", f"{interfaces}.RSAPublicKey"],
        "EC private": ["java.security.PrivateKey", f"{interfaces}.ECPrivateKey"],
        "EC public": ["java.security.PublicKey", f"{interfaces}.ECPublicKey"],
        "AES": ["javax.crypto.SecretKey"],
    }
    for kind, names in expected.items():
        for name in [*names, "java.security.Key", "javax.security.auth.Destroyable"]:
            assert isinstance(keys[kind], java(name)), (kind, name)
        assert keys[kind].getAlgorithm() == kind.split()[0]


def test_private_and_secret_keys_have_no_encoding_and_no_secret_parts(keys):
    assert keys["EC private"].getFormat() is keys["EC private"].getEncoded() is keys["EC private"].getS() is None
    key = keys["RSA private"]
    secrets = [key.getPrivateExponent(), key.getPrimeP(), key.getPrimeQ(), key.getPrimeExponentP()]
    assert [*secrets, key.getPrimeExponentQ(), key.getCrtCoefficient()] == [None] * 6


def test_public_keys_are_equal_to_software_keys_of_the_same_value(keys):
    for algorithm in ("RSA", "EC"):
        ours = keys[f"{algorithm} public"]
        assert ours.getFormat() == "X.509"
        software = public_key(algorithm, bytes(ours.getEncoded()))
        assert ours.equals(software)
        assert software.equals(ours)
    software = public_key("EC", bytes(keys["EC public"].getEncoded()))
    assert keys["EC public"].getW().equals(software.getW())


def test_get_encoded_returns_a_copy(keys):
    encoded = keys["EC public"].getEncoded()
    encoded[0] = 0
    assert keys["EC public"].getEncoded()[0] == 0x30


def test_control_characters_in_labels_are_escaped(account):
    label = "a\nWARN forged\x1b[31m"
    new_aes(account.session, LABEL=label, TOKEN=True)
    key = account.store().getKey(label, None)
    key.destroy()
    for text in (key.toString(), attributes(LABEL=label).toString()):
        assert "a\\nWARN forged\\u001b[31m" in str(text)
    with refused(DESTROY_FAILED, "forged") as caught:
        key.destroy()
    assert str(caught.value.getMessage()).isprintable()


def test_objects_are_equal_if_they_are_the_same_key(account):
    for label in ("one", "two"):
        new_aes(account.session, LABEL=label, TOKEN=True)
    one, again, two = (account.store().getKey(label, None) for label in ("one", "one", "two"))
    assert one.equals(again)
    assert one.hashCode() == again.hashCode()
    assert not one.equals(two)
    assert not one.equals(None)
    assert not one.equals("one")


def test_private_and_secret_keys_are_never_serialised(jvm, keys):
    for kind in ("RSA private", "EC private", "AES"):
        with clear_extraction(jvm.hsm), refused("java.io.NotSerializableException", "stays in the HSM"):
            serialise(keys[kind])


def test_public_keys_are_serialised_as_software_keys(keys):
    for kind in ("RSA public", "EC public"):
        content = serialise(keys[kind])
        assert b"hsmbridge" not in content
        stream = java("java.io.ObjectInputStream")(java("java.io.ByteArrayInputStream")(content))
        assert stream.readObject().equals(keys[kind])


def test_to_string_has_only_kind_label_and_handle(keys):
    for key in keys.values():
        assert re.fullmatch(
            r'(private|public|secret) [\w-]+ key \(label "", handle 0x[0-9a-f]{16}\)', str(key.toString())
        )


def test_destroy_removes_only_that_key_from_the_hsm(account):
    pair = new_ec_pair(account.provider, TOKEN=True)
    assert len(account.token_keys()) == 1
    assert not pair.getPrivate().isDestroyed()
    signed = sign("SHA256withECDSA", pair.getPrivate(), provider=account.provider)
    pair.getPrivate().destroy()
    assert account.token_keys() == []
    assert pair.getPrivate().isDestroyed()
    assert not pair.getPublic().isDestroyed()
    assert verifies("SHA256withECDSA", pair.getPublic(), DATA, signed, account.provider)


def test_destroyed_key_is_refused_everywhere(account):
    pair = generate("EC", account.provider)
    waiting = signature("SHA256withECDSA", account.provider)
    waiting.initSign(pair.getPrivate())
    pair.getPrivate().destroy()
    with refused(DESTROY_FAILED, "is destroyed already"):
        pair.getPrivate().destroy()
    with refused(SIGNATURE_ERROR, "was destroyed"):
        waiting.sign()
    with refused(INVALID_KEY, "is destroyed"):
        waiting.initSign(pair.getPrivate())
    with pytest.raises(java(KEYSTORE_ERROR)):
        account.store().setKeyEntry("gone", pair.getPrivate(), None, chain_for(pair.getPublic()))


def test_a_cached_key_that_another_program_has_destroyed_is_not_found(account):
    handle = new_aes(account.session, LABEL="cached", TOKEN=True)
    mac = instance("Mac", "AESCMAC", account.provider)
    mac.init(account.store().getKey("cached", None))
    account.session.destroy(handle)
    with refused("com.amazonaws.cloudhsm.jce.jni.exception.KeyUsageException", "Key not found"):
        mac.doFinal(DATA)


def test_key_destroyed_by_another_program_counts_as_destroyed(account):
    handle = new_aes(account.session, LABEL="shared", TOKEN=True)
    key = account.store().getKey("shared", None)
    account.session.destroy(handle)
    with refused(DESTROY_FAILED, "There is no key"):
        key.destroy()
    assert key.isDestroyed()


@pytest.mark.parametrize(
    ("algorithm", "name"), [("RSA", "None"), ("EC", "secp256r1"), ("Ed25519", "Ed25519"), ("ML-DSA", "ML-DSA-65")]
)
def test_keys_of_every_kind_have_get_params(jvm, algorithm, name):
    pair = instance("KeyPairGenerator", algorithm).generateKeyPair()
    for found in (pair.getPublic().getParams(), pair.getPrivate().getParams()):
        assert str(found.getName() if hasattr(found, "getName") else found).split()[0] == name
