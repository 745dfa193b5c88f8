"""The CloudHSM KeyStore: keys by label from the HSM, certificates from the file."""

import re
import shlex
import time
from collections.abc import Callable
from typing import Any

import pytest

from bridge.engine import Attribute, HsmError, ReturnCode, Session
from bridge.engine.keys.attributes import ObjectClass
from provider.accounts import PASSWORD, Account
from provider.certificates import authority, chain_for, java_certificate
from provider.jca import EXCEPTIONS, KEYSTORE_ERROR, chars, generate, instance, java, pin, public_key, refused, sign
from provider.maps import new_ec_pair
from provider.strict import recording
from support.cli import command
from support.engine.samples import new_aes, new_pair
from support.waiting import PATIENCE


@pytest.fixture
def pair(account: Account) -> Any:
    """An EC key pair of the account, without a label."""
    return generate("EC", account.provider)


@pytest.fixture
def store(account: Account, pair: Any) -> Any:
    """A keystore with the entry "signer" and the certificate "root"."""
    store = account.store()
    store.setKeyEntry("signer", pair.getPrivate(), None, chain_for(pair.getPublic()))
    store.setCertificateEntry("root", java_certificate(authority()[1]))
    return store


def entry_class(name: str) -> Any:
    return java(f"java.security.KeyStore${name}").class_


def aliases(store: Any) -> set[str]:
    return {str(alias) for alias in store.aliases()}


def test_empty_keystore_shows_the_keys_of_the_hsm(account):
    store = account.store()
    assert aliases(store) == set()
    assert store.size() == 0
    new_aes(account.session, LABEL="secret", TOKEN=True)
    new_pair(account.session, LABEL="pair", TOKEN=True)
    new_aes(account.session, TOKEN=True)
    assert aliases(store) == {"secret", "pair"}
    assert store.size() == 2
    assert store.isKeyEntry("secret")
    assert store.isKeyEntry("pair")
    assert store.containsAlias("pair")
    assert store.entryInstanceOf("secret", entry_class("SecretKeyEntry"))
    assert store.entryInstanceOf("pair", entry_class("PrivateKeyEntry"))


def test_public_key_has_an_alias(account):
    pair = new_ec_pair(account.provider, "a public key", LABEL="its private key")
    store = account.store()

    assert list(store.aliases()) == ["its private key", "a public key"]
    assert store.size() == 2
    assert store.containsAlias("a public key")
    assert store.isKeyEntry("a public key")
    assert not store.isCertificateEntry("a public key")
    assert store.getKey("a public key", None).equals(pair.getPublic())
    assert store.getEntry("a public key", None) is not None
    assert store.getCertificate("a public key") is None
    assert store.getCertificateChain("a public key") is None
    assert abs(store.getCreationDate("a public key").getTime() / 1000 - time.time()) < PATIENCE
    for kind in ("PrivateKeyEntry", "SecretKeyEntry", "TrustedCertificateEntry"):
        assert not store.entryInstanceOf("a public key", entry_class(kind))
    store.deleteEntry("a public key")
    assert store.containsAlias("a public key")


def test_certificate_keeps_an_alias_that_a_public_key_has_too(account, store):
    new_ec_pair(account.provider, "root", LABEL="private")

    assert store.isCertificateEntry("root")
    assert not store.isKeyEntry("root")
    assert store.getEntry("root", None).getTrustedCertificate() is not None

    store.deleteEntry("root")
    assert store.isKeyEntry("root")


@pytest.mark.parametrize("algorithm", ["SunX509", "PKIX"])
def test_key_managers_pass_over_public_keys(account, store, algorithm):
    for number, label in enumerate(("alone", "twice", "twice")):
        new_ec_pair(account.provider, label, LABEL=f"private {number}")

    factory = java("javax.net.ssl.KeyManagerFactory").getInstance(algorithm)
    factory.init(store, chars(""))
    (alias,) = factory.getKeyManagers()[0].getServerAliases("EC", None)
    assert str(alias).endswith("signer")


def test_key_without_certificate_is_not_an_entry(account):
    new_pair(account.session, LABEL="bare", TOKEN=True)
    store = account.store()
    key = store.getKey("bare", None)
    assert isinstance(key, java("java.security.PrivateKey"))
    assert len(sign("SHA256withECDSA", key, provider=account.provider)) > 60
    assert store.getCertificate("bare") is None
    assert store.getCertificateChain("bare") is None
    with refused(KEYSTORE_ERROR, "has no certificate", "Use getKey"):
        store.getEntry("bare", None)


def test_secret_key_is_an_entry(account):
    new_aes(account.session, LABEL="secret", TOKEN=True)
    entry = account.store().getEntry("secret", java("java.security.KeyStore$PasswordProtection")(chars("x")))
    assert entry.getSecretKey().getAlgorithm() == "AES"


def test_missing_alias_gives_null(account):
    store = account.store()
    answers = [store.getKey("none", None), store.getCertificate("none"), store.getCertificateChain("none")]
    assert [*answers, store.getCreationDate("none"), store.getEntry("none", None)] == [None] * 5
    assert not store.containsAlias("none")
    assert not store.isKeyEntry("none")
    assert not store.isCertificateEntry("none")
    assert store.getCertificateAlias(java_certificate(authority()[1])) is None


def test_aliases_distinguish_case(account):
    new_aes(account.session, LABEL="Key", TOKEN=True)
    new_aes(account.session, LABEL="key", TOKEN=True)
    store = account.store()
    assert aliases(store) == {"Key", "key"}
    assert not store.getKey("Key", None).equals(store.getKey("key", None))
    assert store.getKey("KEY", None) is None


def test_private_key_entry_has_key_chain_and_date(store, pair):
    chain = chain_for(pair.getPublic())
    entry = store.getEntry("signer", java("java.security.KeyStore$PasswordProtection")(chars("any")))
    assert entry.getPrivateKey().equals(pair.getPrivate())
    assert [c.getSubjectX500Principal().toString() for c in entry.getCertificateChain()] == ["CN=leaf", "CN=CA"]
    assert store.getCertificateChain("signer")[1].equals(chain[1])
    assert store.getCertificate("signer").getPublicKey().equals(pair.getPublic())
    assert store.getKey("signer", None).equals(pair.getPrivate())
    assert store.getKey("signer", chars("any")).equals(pair.getPrivate())
    assert abs(store.getCreationDate("signer").getTime() / 1000 - time.time()) < PATIENCE
    assert not store.isCertificateEntry("signer")


def test_trusted_certificate_is_an_entry_of_the_file(store):
    root = java_certificate(authority()[1])
    assert store.isCertificateEntry("root")
    assert not store.isKeyEntry("root")
    assert store.getEntry("root", None).getTrustedCertificate().equals(root)
    assert store.getKey("root", None) is None
    assert store.getCertificateChain("root") is None
    assert store.getCertificateAlias(root) == "root"
    assert store.getCreationDate("root").equals(root.getNotBefore())
    assert store.entryInstanceOf("root", entry_class("TrustedCertificateEntry"))
    assert not store.entryInstanceOf("root", entry_class("PrivateKeyEntry"))


def test_entries_may_be_set_as_objects(account, pair):
    store = account.store()
    chain = chain_for(pair.getPublic())
    store.setEntry("signer", java("java.security.KeyStore$PrivateKeyEntry")(pair.getPrivate(), chain), None)
    secret = instance("KeyGenerator", "AES", account.provider).generateKey()
    store.setEntry("secret", java("java.security.KeyStore$SecretKeyEntry")(secret), None)
    store.setEntry("root", java("java.security.KeyStore$TrustedCertificateEntry")(chain[1]), None)
    assert aliases(store) == {"signer", "secret", "root"}


def test_alias_in_use_is_refused_and_nothing_overwritten(account, store, pair):
    other = generate("EC", account.provider)
    chain = chain_for(other.getPublic())
    root = java_certificate(authority()[1])
    with refused(KEYSTORE_ERROR, '"signer" is in use by a key'):
        store.setKeyEntry("signer", other.getPrivate(), None, chain)
    with refused(KEYSTORE_ERROR, '"root" is in use by a certificate'):
        store.setKeyEntry("root", other.getPrivate(), None, chain)
    with refused(KEYSTORE_ERROR, '"root" is in use by a certificate'):
        store.setCertificateEntry("root", root)
    with refused(KEYSTORE_ERROR, '"signer" is in use by a key'):
        store.setCertificateEntry("signer", root)
    assert store.getKey("signer", None).equals(pair.getPrivate())
    assert 'label ""' in str(other.getPrivate().toString())


def test_suggested_commands_are_quoted_for_a_shell(account, store):
    label = "x; touch pwned\n\x1b[31m"
    new_aes(account.session, LABEL=label, TOKEN=True)
    key = store.getKey(label, None)
    for work in (lambda: store.setKeyEntry("a b", key, None, None), lambda: store.deleteEntry(label)):
        with refused(KEYSTORE_ERROR, r'"x; touch pwned\n\u001b[31m"'):
            work()
    with refused(KEYSTORE_ERROR, "hsmbridge key set-attribute", "--value 'a b'"):
        store.setKeyEntry("a b", key, None, None)


def test_suggested_commands_work_if_both_halves_have_the_label(jvm, account):
    new_pair(account.session, LABEL="both", TOKEN=True)
    store = account.store()
    key = store.getKey("both", None)
    (public,) = account.session.find({Attribute.CLASS: ObjectClass.PUBLIC_KEY})
    account.session.set_attributes(public, {Attribute.LABEL: "both"})
    chain = chain_for(public_key("EC", account.session.attributes(public)[Attribute.PUBLIC_KEY_INFO]))

    def follow_advice(work: Callable[[], object]) -> None:
        with refused(KEYSTORE_ERROR) as caught:
            work()
        (words,) = re.findall(r"`hsmbridge (.*?)`", str(caught.value.getMessage()))
        command.answer(command.run(jvm.home, {"CLOUDHSM_PIN": f"{account.name}:{PASSWORD}"}, *shlex.split(words)))

    follow_advice(lambda: store.setKeyEntry("new name", key, None, chain))
    assert store.getKey("new name", None).equals(key)

    follow_advice(lambda: store.deleteEntry("new name"))
    assert not store.containsAlias("new name")


def test_key_accepts_a_new_certificate_but_not_that_of_another_key(account, store, pair):
    store.setKeyEntry("signer", pair.getPrivate(), None, chain_for(pair.getPublic(), "renewed"))
    assert str(store.getCertificate("signer").getSubjectX500Principal()) == "CN=renewed"
    foreign = chain_for(generate("EC", account.provider).getPublic())
    with refused(KEYSTORE_ERROR, "does not belong to"):
        store.setKeyEntry("signer", pair.getPrivate(), None, foreign)


def test_incomplete_and_unsuitable_entries_are_refused(account, store, pair):
    with pytest.raises(java("java.lang.IllegalArgumentException")):
        store.setKeyEntry("none", pair.getPrivate(), None, None)
    with refused(KEYSTORE_ERROR, "private and secret keys"):
        store.setKeyEntry("public", pair.getPublic(), None, None)
    with pytest.raises(java("java.lang.UnsupportedOperationException")):
        store.setKeyEntry("bytes", b"key", chain_for(pair.getPublic()))


def test_key_of_another_provider_instance_is_refused(account, pairs):
    pair = pairs["EC"]
    with refused(KEYSTORE_ERROR, "another provider instance"):
        account.store().setKeyEntry("foreign", pair.getPrivate(), None, chain_for(pair.getPublic()))


def test_duplicate_label_is_listed_once_and_get_key_refuses_it(account):
    new_aes(account.session, LABEL="twice", TOKEN=True)
    new_pair(account.session, LABEL="twice", TOKEN=True)
    store = account.store()
    assert aliases(store) == {"twice"}
    text = "KeyStore should return only one key for the provided alias twice"
    with refused("java.security.UnrecoverableKeyException", text, "2 keys", "hsmbridge keys"):
        store.getKey("twice", None)


def test_certificate_is_deleted_and_a_key_is_not(store):
    store.deleteEntry("root")
    assert aliases(store) == {"signer"}
    with refused(KEYSTORE_ERROR, "never destroys HSM keys", "with Destroyable.destroy()"):
        store.deleteEntry("signer")
    assert store.getCertificate("signer") is not None


@pytest.mark.parametrize(("label", "findings"), [("renamed", ["certificate-of-other-alias"]), ("SIGNER", [])])
def test_renamed_key_keeps_its_certificates_with_a_finding(jvm, account, store, label, findings):
    store.store(java("java.io.ByteArrayOutputStream")(), chars("changeit"))
    (handle,) = account.session.find({Attribute.LABEL: "signer"})
    account.session.set_attributes(handle, {Attribute.LABEL: label})

    with recording(jvm.home) as uses:
        assert str(store.getCertificate(label).getSubjectX500Principal()) == "CN=leaf"
        assert len(store.getCertificateChain(label)) == 2
    assert [use.name for use in uses] == findings


def test_certificate_under_another_alias_counts_in_a_listing_only_once_its_key_signs(jvm, account, store):
    peer = new_ec_pair(account.provider, "peer-public", LABEL="peer")
    store.setCertificateEntry("trusted-peer", chain_for(peer.getPublic())[0])

    with recording(jvm.home) as listing:
        java("javax.net.ssl.KeyManagerFactory").getInstance("SunX509").init(store, chars("changeit"))
    with recording(jvm.home) as signing:
        sign("SHA256withECDSA", peer.getPrivate(), provider=account.provider)

    assert listing == []
    assert [(use.name, use.detail) for use in signing] == [("certificate-of-other-alias", "peer")]


def test_a_listing_counts_nothing_against_a_key_that_has_got_the_alias_since(jvm, account, store):
    peer = new_ec_pair(account.provider, "peer-public", LABEL="peer", TOKEN=True)
    store.setCertificateEntry("trusted-peer", chain_for(peer.getPublic())[0])
    java("javax.net.ssl.KeyManagerFactory").getInstance("SunX509").init(store, chars("changeit"))
    (handle,) = account.session.find({Attribute.LABEL: "peer"})
    account.session.set_attributes(handle, {Attribute.LABEL: "trusted-peer"})

    with recording(jvm.home) as signing:
        sign("SHA256withECDSA", peer.getPrivate(), provider=account.provider)

    assert signing == []


def _busy(*_: object) -> None:
    raise HsmError(ReturnCode.DEVICE_BUSY, "The HSM is busy.")


@pytest.mark.in_process("the engine is patched to fail when a key is read")
def test_a_listing_counts_against_a_key_whose_label_cannot_be_read_again(jvm, account, store, monkeypatch):
    peer = new_ec_pair(account.provider, "peer-public", LABEL="peer")
    store.setCertificateEntry("trusted-peer", chain_for(peer.getPublic())[0])
    java("javax.net.ssl.KeyManagerFactory").getInstance("SunX509").init(store, chars("changeit"))
    monkeypatch.setattr(Session, "_visible_key", _busy)  # a cluster's session keeps the public methods as they were

    with recording(jvm.home) as signing:
        sign("SHA256withECDSA", peer.getPrivate(), provider=account.provider)

    assert [(use.name, use.detail) for use in signing] == [("certificate-of-other-alias", "peer")]


def test_certificate_of_a_destroyed_key_is_not_given_to_its_successor(account, store):
    store.setCertificateEntry("stale", java_certificate(authority()[1]))
    new_pair(account.session, LABEL="stale", TOKEN=True)
    assert store.getCertificate("stale") is None
    assert store.getCertificateChain("stale") is None
    store.deleteEntry("stale")
    assert store.isKeyEntry("stale")


def test_load_forgets_keys_that_were_not_stored(account, store):
    store.load(None, None)
    store.store(java("java.io.ByteArrayOutputStream")(), chars("changeit"))
    assert account.token_keys() == []


def test_after_logout_the_keystore_asks_for_a_login(account, store):
    account.provider.logout()
    with refused(f"{EXCEPTIONS}.AuthenticationException", "Log in first"):
        store.getKey("signer", None)
    with refused(KEYSTORE_ERROR, "Log in first"):
        store.setCertificateEntry("new", java_certificate(authority()[1]))
    account.provider.login(None, pin(f"{account.name}:{PASSWORD}"))
    assert aliases(store) == {"signer", "root"}
    assert store.isCertificateEntry("signer")


def test_cost_of_a_query_does_not_grow_with_the_keys(account, counting):
    store = account.store()
    costs = []
    for number in (2, 30):
        account.session.import_keys(
            [
                {Attribute.VALUE: bytes(32), Attribute.LABEL: f"{number}/{i}", Attribute.TOKEN: True}
                for i in range(number)
            ]
        )
        size = store.size()
        before = counting.all()
        assert store.size() == len(aliases(store)) == size
        assert store.containsAlias(f"{number}/1")
        assert store.isKeyEntry(f"{number}/1")
        assert store.getKey(f"{number}/1", None) is not None
        assert store.getCreationDate(f"{number}/1") is not None
        costs.append(counting.all() - before)
        del costs[-1]["destroy"]  # the JVM's cleaner removes the keys of earlier tests at any time
    assert size == 32
    assert costs[0] == costs[1] == {"revision": 6, "find": 1, "attributes": 1}


@pytest.mark.in_process("the engine is patched to refuse")
def test_a_refused_listing_is_an_error(account, monkeypatch):
    def refuse(*_: object) -> None:
        raise HsmError(ReturnCode.ARGUMENTS_BAD, "The label is wrong.")

    monkeypatch.setattr(Session, "labels", refuse)
    with pytest.raises(Exception, match="The label is wrong"):
        aliases(account.store())


@pytest.mark.both_transports
def test_changes_by_others_are_visible_at_once(account):
    store = account.store()
    key = new_aes(account.session, LABEL="first", TOKEN=True)
    for _ in range(2):
        assert aliases(store) == {"first"}
        assert store.containsAlias("first")
        assert not store.containsAlias("second")
    account.session.set_attributes(key, {Attribute.LABEL: "second"})
    assert aliases(store) == {"second"}
    assert not store.containsAlias("first")
    assert store.containsAlias("second")
    account.session.destroy(key)
    assert store.size() == 0
    assert not store.containsAlias("second")
    assert store.getKey("second", None) is None
