"""What other projects' adapters do specially for AWS's JCE provider; tests/facts/java_adapters.md lists it all."""

from typing import Any

import pytest

from bridge.engine import Attribute
from bridge.jvm.jdk import release
from provider.accounts import PASSWORD, STORE_PASSWORD, Account, new_provider
from provider.certificates import chain_for
from provider.jca import DATA, KEYSTORE_ERROR, callback_handler, chars, java, sign, signature, verifies
from provider.maps import PROVIDER, new_ec_pair, new_secret
from provider.strict import recording
from support.jdk_choice import jdks
from support.jvm.runner import Runner, environment_of

ENTRY = "java.security.KeyStore${}"


def protection() -> Any:
    return java(ENTRY.format("PasswordProtection"))(chars(STORE_PASSWORD))


def store_session_keys(account: Account) -> bytes:
    """Generate a pair and a secret key without TOKEN, set their entries, and return the keystore's file."""
    pair = new_ec_pair(account.provider, "signer:public", LABEL="signer")
    secret = new_secret(provider=account.provider, LABEL="secret")
    store = account.store()
    with_chain = java(ENTRY.format("PrivateKeyEntry"))(pair.getPrivate(), chain_for(pair.getPublic()))
    store.setEntry("signer", with_chain, protection())
    store.setEntry("secret", java(ENTRY.format("SecretKeyEntry"))(secret), protection())

    file = java("java.io.ByteArrayOutputStream")()
    store.store(file, chars(STORE_PASSWORD))
    return bytes(file.toByteArray())


@pytest.mark.programs
@pytest.mark.parametrize("jdk", jdks(), ids=lambda jdk: f"jdk{release(jdk)}")
def test_a_provider_that_chooses_by_the_class_of_the_key(jdk, home, classes):
    ran = Runner(jdk, environment_of(home, jdk)).program("-cp", str(classes), "Delegating")

    assert ran.returncode == 0, ran.stderr
    assert ran.stdout.splitlines() == [
        "RSA CloudHSM: CloudHSM CloudHSM true",
        "RSA SunRsaSign: SunRsaSign SunRsaSign true",
        "EC CloudHSM: CloudHSM CloudHSM true",
        "EC SunEC: SunEC SunEC true",
    ]


def test_pss_with_a_hash_in_its_name_takes_parameters_before_the_key(jvm, pairs):
    mask = java("java.security.spec.MGF1ParameterSpec").SHA256
    parameters = java("java.security.spec.PSSParameterSpec")("SHA-256", "MGF1", mask, 20, 1)
    signer = signature("SHA256withRSA/PSS", jvm.registered)
    signer.setParameter(parameters)

    signer.initSign(pairs["RSA"].getPrivate(), None)
    signer.update(DATA)

    verifier = signature("RSASSA-PSS", "SunRsaSign")
    verifier.setParameter(parameters)
    verifier.initVerify(pairs["RSA"].getPublic())
    verifier.update(DATA)
    assert verifier.verify(signer.sign())


@pytest.mark.parametrize("kind", ["JKS", "PKCS12"])
def test_the_jdks_keystores_cannot_hold_a_key_of_the_hsm(pairs, kind):
    store = java("java.security.KeyStore").getInstance(kind)
    store.load(None, None)

    with pytest.raises(java(KEYSTORE_ERROR)):
        store.setKeyEntry("key", pairs["RSA"].getPrivate(), chars(STORE_PASSWORD), chain_for(pairs["RSA"].getPublic()))


def test_each_lookup_makes_a_new_object_that_equals_the_others(account):
    new_secret(provider=account.provider, LABEL="cached")
    store = account.store()
    by_identity = java("java.util.IdentityHashMap")()
    by_equality = java("java.util.HashMap")()

    for key in (store.getKey("cached", None), store.getKey("cached", None)):
        by_identity.put(key, "label")
        by_equality.put(key, "label")

    assert by_identity.size() == 2
    assert by_equality.size() == 1


def test_the_keystores_type_is_the_providers_name(jvm):
    constants = java(f"{PROVIDER}.CloudHsmProvider")

    assert constants.CLOUDHSM_KEYSTORE_TYPE == constants.PROVIDER_NAME == jvm.registered.getName()


def test_a_handler_may_ignore_all_callbacks_but_that_for_the_password(new_user_name):
    def answer(callback: Any) -> None:
        if isinstance(callback, java("javax.security.auth.callback.PasswordCallback")):
            callback.setPassword(chars(f"{user}:{PASSWORD}"))

    user = new_user_name()
    provider = new_provider()

    provider.login(None, callback_handler(answer))

    assert new_secret(provider=provider).getAlgorithm() == "AES"
    provider.logout()


def test_storing_keeps_the_keys_of_the_entries_but_not_the_public_key(jvm, account):
    with recording(jvm.home) as found:
        store_session_keys(account)

    assert found == []
    assert len(account.token_keys()) == 2
    assert not account.session.find({Attribute.LABEL: "signer:public"})


def test_stored_entries_are_found_by_their_kind(account):
    store = account.store(store_session_keys(account), STORE_PASSWORD)

    assert store.entryInstanceOf("secret", java(ENTRY.format("SecretKeyEntry")))
    assert store.entryInstanceOf("signer", java(ENTRY.format("PrivateKeyEntry")))
    assert not store.entryInstanceOf("absent", java(ENTRY.format("PrivateKeyEntry")))

    entry = store.getEntry("signer", protection())
    signed = sign("SHA256withECDSA", entry.getPrivateKey(), provider=account.provider)
    assert verifies("SHA256withECDSA", entry.getCertificate().getPublicKey(), DATA, signed)
    assert entry.getCertificateChain().getClass().getSimpleName() == "X509Certificate[]"
