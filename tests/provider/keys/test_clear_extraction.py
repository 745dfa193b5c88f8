"""Keys in clear: only while the switch is on, and only where a key's attributes allow it (spec: "getEncoded")."""

from collections.abc import Iterator
from typing import Any

import pytest
from cryptography.hazmat.primitives.asymmetric import ec, rsa
from cryptography.hazmat.primitives.serialization import load_der_private_key

from provider.accounts import PASSWORD, Account, Jvm
from provider.cipher.ciphers import export_by_wrap
from provider.jca import generate, instance, java, pin, refused
from provider.maps import attributes, clear_extraction, new_ec_pair, new_secret, open_store
from support.engine.samples import public_info


@pytest.fixture
def extraction(jvm: Jvm) -> Iterator[None]:
    """Allow clear extraction in one test."""
    with clear_extraction(jvm.hsm):
        yield


def rsa_parts(key: Any) -> list[Any]:
    parts = [key.getPrivateExponent(), key.getPrimeP(), key.getPrimeQ()]
    return [*parts, key.getPrimeExponentP(), key.getPrimeExponentQ(), key.getCrtCoefficient()]


def edwards(account: Account) -> Any:
    return instance("KeyPairGenerator", "Ed25519", account.provider).generateKeyPair()


@pytest.mark.usefixtures("extraction")
def test_secret_key_is_returned_raw(account):
    key = new_secret("AES", account.provider)
    assert key.getFormat() == "RAW"
    assert bytes(key.getEncoded()) == export_by_wrap(key, account.provider)


@pytest.mark.usefixtures("extraction")
def test_ec_key_is_returned_as_pkcs8_and_scalar(account):
    pair = generate("EC", account.provider)
    assert pair.getPrivate().getFormat() == "PKCS#8"
    software = load_der_private_key(bytes(pair.getPrivate().getEncoded()), None)
    assert isinstance(software, ec.EllipticCurvePrivateKey)
    assert public_info(software.public_key()) == bytes(pair.getPublic().getEncoded())
    assert int(str(pair.getPrivate().getS())) == software.private_numbers().private_value


@pytest.mark.usefixtures("extraction")
def test_rsa_key_is_returned_as_pkcs8_and_numbers(account):
    pair = generate("RSA", account.provider)
    key = pair.getPrivate()
    assert key.getFormat() == "PKCS#8"
    software = load_der_private_key(bytes(key.getEncoded()), None)
    assert isinstance(software, rsa.RSAPrivateKey)
    assert public_info(software.public_key()) == bytes(pair.getPublic().getEncoded())
    numbers = software.private_numbers()
    expected = [numbers.d, numbers.p, numbers.q, numbers.dmp1, numbers.dmq1, numbers.iqmp]
    assert [int(str(part)) for part in rsa_parts(key)] == expected


@pytest.mark.usefixtures("extraction")
def test_ed25519_key_is_returned_as_pkcs8_and_bytes(account):
    pair = edwards(account)
    software = load_der_private_key(bytes(pair.getPrivate().getEncoded()), None)
    assert public_info(software.public_key()) == bytes(pair.getPublic().getEncoded())
    assert bytes(pair.getPrivate().getBytes().get()) == bytes(pair.getPrivate().getEncoded())[-32:]


@pytest.mark.usefixtures("extraction")
@pytest.mark.parametrize("refusing", [{"EXTRACTABLE": False}, {"WRAP_WITH_TRUSTED": True}], ids=str)
def test_attributes_keep_a_key_inside(account, refusing):
    key = new_secret("AES", account.provider, **refusing)
    assert key.getEncoded() is None
    assert key.getFormat() is None
    private = new_ec_pair(account.provider, **refusing).getPrivate()
    assert private.getS() is None
    assert private.getEncoded() is None
    assert private.getFormat() is None


def test_switch_applies_to_each_call(jvm, account):
    key = new_secret("AES", account.provider)
    for _ in range(2):
        assert key.getEncoded() is None
        with clear_extraction(jvm.hsm):
            assert len(key.getEncoded()) == 32
    assert key.getEncoded() is None


@pytest.mark.usefixtures("extraction")
def test_destroyed_key_has_no_encoding(account):
    key = new_secret("AES", account.provider, LABEL="twin", TOKEN=True)
    twin = open_store(account.provider).getKey(attributes(LABEL="twin"))
    key.destroy()
    for gone in (key, twin):
        assert gone.getEncoded() is None
        assert gone.getFormat() is None


@pytest.mark.usefixtures("extraction")
def test_extractable_key_is_still_used_under_its_attributes(jvm):
    """A program that names no provider gets the HSM, although others could use the bytes."""
    generator = instance("KeyGenerator", "AES", jvm.registered)
    generator.init(attributes(SIZE=256, ENCRYPT=False))
    key = generator.generateKey()
    assert key.getEncoded() is not None
    cipher = java("javax.crypto.Cipher").getInstance("AES/ECB/NoPadding")
    cipher.init(1, key)
    assert cipher.getProvider().equals(jvm.registered)
    with refused("com.amazonaws.cloudhsm.jce.jni.exception.KeyUsageException", "ENCRYPT"):
        cipher.doFinal(bytes(32))
    named = instance("Cipher", "AES/ECB/NoPadding", "SunJCE")
    named.init(1, key)
    assert len(named.doFinal(bytes(32))) == 32
    key.destroy()


@pytest.mark.usefixtures("extraction")
def test_key_has_no_encoding_after_logout(account):
    key = new_secret("AES", account.provider, TOKEN=True)
    assert key.getEncoded() is not None
    account.provider.logout()
    assert key.getEncoded() is None
    assert key.getFormat() is None
    account.provider.login(None, pin(f"{account.name}:{PASSWORD}"))
    assert key.getEncoded() is not None


def test_ed25519_key_has_no_bytes_by_default(account):
    assert edwards(account).getPrivate().getBytes().isEmpty()
