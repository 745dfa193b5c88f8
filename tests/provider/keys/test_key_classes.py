"""Every key has a class in AWS's package, whatever its origin: adapters choose the provider for a key by that name."""

from typing import Any

import pytest

from provider.jca import agreement, instance, java
from provider.maps import PROVIDER, attributes, clear_extraction, jbytes, new_ec_pair, new_secret, open_store

PAIRS = {
    "RSA": ("CloudHsmRsaPublicKey", "CloudHsmRsaPrivateCrtKey"),
    "EC": ("CloudHsmEcPublicKey", "CloudHsmEcPrivateKey"),
    "Ed25519": ("CloudHsmEdDSAPublicKey", "CloudHsmEdDSAPrivateKey"),
    "ML-DSA": ("CloudHsmMldsaPublicKey", "CloudHsmMldsaPrivateKey"),
}
SECRET = "CloudHsmSecretKey"
SECRET_ALGORITHMS = ("AES", "DESede", "GenericSecret", "HmacSHA256")


def class_of(key: Any) -> str:
    """Return the name of a key's class; with its package, unless that is AWS's."""
    return str(key.getClass().getName()).removeprefix(f"{PROVIDER}.")


def classes_in_store(provider: Any) -> set[str]:
    return {class_of(key) for key in open_store(provider).getKeys(attributes())}


def wrap_and_unwrap(provider: Any, key: Any, algorithm: str, kind: str) -> Any:
    constants = java("javax.crypto.Cipher")
    wrapping_key = new_secret(provider=provider)
    cipher = instance("Cipher", "AESWrap/ECB/ZeroPadding", provider)
    cipher.init(constants.WRAP_MODE, wrapping_key)
    wrapped = cipher.wrap(key)

    cipher.init(constants.UNWRAP_MODE, wrapping_key)
    return cipher.unwrap(wrapped, algorithm, getattr(constants, kind))


@pytest.mark.parametrize("algorithm", PAIRS)
def test_classes_of_a_pair(jvm, account, algorithm):
    public, private = PAIRS[algorithm]
    factory = instance("KeyFactory", algorithm, account.provider)

    pair = instance("KeyPairGenerator", algorithm, account.provider).generateKeyPair()
    assert class_of(pair.getPublic()) == public
    assert class_of(pair.getPrivate()) == private
    assert {public, private} <= classes_in_store(account.provider)

    public_info = java("java.security.spec.X509EncodedKeySpec")(pair.getPublic().getEncoded())
    assert class_of(factory.generatePublic(public_info)) == public

    with clear_extraction(jvm.hsm):
        private_info = java("java.security.spec.PKCS8EncodedKeySpec")(pair.getPrivate().getEncoded())
        assert class_of(factory.generatePrivate(private_info)) == private

    assert class_of(wrap_and_unwrap(account.provider, pair.getPrivate(), algorithm, "PRIVATE_KEY")) == private


@pytest.mark.parametrize("algorithm", SECRET_ALGORITHMS)
def test_class_of_a_secret_key(account, algorithm):
    factory = instance("SecretKeyFactory", algorithm, account.provider)
    in_software = java("javax.crypto.spec.SecretKeySpec")(bytes(range(24)), algorithm)

    generated = new_secret(algorithm, account.provider, SIZE=192, LABEL="secret")

    assert class_of(generated) == SECRET
    assert class_of(account.store().getKey("secret", None)) == SECRET
    assert class_of(factory.generateSecret(in_software)) == SECRET
    assert class_of(factory.translateKey(in_software)) == SECRET
    assert class_of(wrap_and_unwrap(account.provider, generated, algorithm, "SECRET_KEY")) == SECRET


def test_class_of_a_derived_key(account):
    base = new_secret(provider=account.provider, DERIVE=True, EXTRACTABLE=False)
    fixed = java(f"{PROVIDER}.AesCmacKdfFixedInputData")(8, jbytes(b"before"), jbytes(b"after"))
    derivation = java(f"{PROVIDER}.AesCmacKdfParameterSpec")(attributes(SIZE=256), fixed, base)

    derived = instance("SecretKeyFactory", "AES", account.provider).generateSecret(derivation)

    assert class_of(derived) == SECRET


def test_class_of_an_agreed_key(account):
    pair = new_ec_pair(account.provider, DERIVE=True, EXTRACTABLE=False)
    exchange = agreement("ECDHwithX963SHA256KDF", pair.getPrivate(), attributes(SIZE=256), provider=account.provider)

    exchange.doPhase(pair.getPublic(), True)

    assert class_of(exchange.generateSecret("AES")) == SECRET
