"""The keystore with every type of key pair (user guide, "alternative-keystore")."""

from typing import Any

import pytest

from provider.accounts import STORE_PASSWORD, Account, write
from provider.certificates import authority, chain_for, java_certificate
from provider.jca import DATA, KEYSTORE_ERROR, chars, instance, java, refused, sign, verifies
from provider.maps import attributes, curve, pair_attributes
from support.engine.samples import new_pair

KINDS = {"RSA": "SHA256withRSA", "EC": "SHA256withECDSA", "Ed25519": "Ed25519", "ML-DSA": "ML-DSA"}


def labelled_pair(account: Account, algorithm: str, label: str) -> Any:
    """Generate a pair as the documentation's sample does, with a label for each half."""
    private = attributes(LABEL=f"{label}:Private", TOKEN=True)
    public = attributes(LABEL=f"{label}:Public", VERIFY=True)
    if algorithm in ("RSA", "EC"):
        public.putAll(
            attributes(MODULUS_BITS=2048) if algorithm == "RSA" else attributes(EC_PARAMS=curve("EC_CURVE_PRIME256"))
        )
    generator = instance("KeyPairGenerator", algorithm.replace("ML-DSA", "ML-DSA-65"), account.provider)
    generator.initialize(pair_attributes(public, private))
    return generator.generateKeyPair()


def protection() -> Any:
    return java("java.security.KeyStore$PasswordProtection")(chars("of no use"))


@pytest.mark.parametrize("algorithm", sorted(KINDS))
def test_pair_with_a_certificate_survives_storing(account, algorithm):
    alias = f"{algorithm}:Private"
    store = account.store()
    assert not store.containsAlias(alias)
    pair = labelled_pair(account, algorithm, algorithm)
    assert store.containsAlias(alias)
    chain = chain_for(pair.getPublic())
    store.setKeyEntry(alias, pair.getPrivate(), chars("of no use"), chain)
    again = account.store(write(store), STORE_PASSWORD)
    assert again.getKey(alias, None).equals(pair.getPrivate())
    assert list(again.getCertificateChain(alias)) == list(chain)
    signed = sign(KINDS[algorithm], again.getKey(alias, chars("other")), provider=account.provider)
    assert verifies(KINDS[algorithm], pair.getPublic(), DATA, signed, account.provider)


@pytest.mark.parametrize("algorithm", ["RSA", "EC", "Ed25519"])
def test_pair_is_an_entry_that_the_jdk_accepts(account, algorithm):
    alias = f"{algorithm}:Private"
    pair = labelled_pair(account, algorithm, algorithm)
    store = account.store()
    entry = java("java.security.KeyStore$PrivateKeyEntry")(pair.getPrivate(), chain_for(pair.getPublic()))
    store.setEntry(alias, entry, protection())
    got = account.store(write(store), STORE_PASSWORD).getEntry(alias, protection())
    assert got.getPrivateKey().equals(pair.getPrivate())
    assert got.getCertificate().getPublicKey().getAlgorithm() == pair.getPrivate().getAlgorithm()


def test_ml_dsa_pair_is_an_entry_if_the_jdk_knows_its_name(account):
    pair = labelled_pair(account, "ML-DSA", "ml")
    store = account.store()
    chain = chain_for(pair.getPublic())
    store.setKeyEntry("ml:Private", pair.getPrivate(), None, chain)
    if chain[0].getPublicKey().getAlgorithm() == pair.getPrivate().getAlgorithm():
        assert store.getEntry("ml:Private", protection()).getPrivateKey().equals(pair.getPrivate())
    else:
        with refused(KEYSTORE_ERROR, "ml:Private", "getCertificateChain"):
            store.getEntry("ml:Private", protection())


def test_certificate_may_have_the_label_of_a_public_key(account):
    labelled_pair(account, "EC", "both")
    store = account.store()
    store.setCertificateEntry("both:Public", java_certificate(authority()[1]))
    entry = store.getEntry("both:Public", None)
    assert entry.getTrustedCertificate().equals(java_certificate(authority()[1]))
    assert store.isCertificateEntry("both:Public")


def test_public_key_of_the_same_label_does_not_make_a_key_ambiguous(account):
    _, private = new_pair(account.session, LABEL="one label", TOKEN=True)
    key = account.store().getKey("one label", None)
    assert f"0x{private:016x}" in str(key.toString())


@pytest.mark.usefixtures("first_provider")
@pytest.mark.parametrize("algorithm", sorted(KINDS))
def test_reading_a_certificate_imports_nothing_if_the_provider_comes_first(account, algorithm):
    chain = chain_for(labelled_pair(account, algorithm, "certified").getPublic())
    assert java("java.security.KeyFactory").getInstance("RSA").getProvider().getName() == "one"
    assert [str(one.getPublicKey().getClass().getName()).partition(".")[0] for one in chain] == ["sun", "sun"]
