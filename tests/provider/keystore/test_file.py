"""The keystore's file: its password, its content, and invalid files."""

import pytest
from cryptography.hazmat.primitives.serialization import BestAvailableEncryption, NoEncryption, pkcs12

from bridge.engine import Attribute
from provider.accounts import STORE_PASSWORD, Account, write
from provider.certificates import authority, chain_for, java_certificate
from provider.jca import (
    DATA,
    IO_ERROR,
    KEYSTORE_ERROR,
    chars,
    generate,
    java,
    private_key,
    public_key,
    refused,
    sign,
    verifies,
)
from provider.keystore.jdk_files import name, open_pkcs12
from support.engine.samples import private_info, public_info, software_rsa

UMLAUT = "Schlüssel 鍵"


@pytest.fixture
def content(account: Account) -> bytes:
    """A keystore file with a key entry and a trusted certificate."""
    pair = generate("EC", account.provider)
    store = account.store()
    store.setKeyEntry(UMLAUT, pair.getPrivate(), None, chain_for(pair.getPublic()))
    store.setCertificateEntry("root", java_certificate(authority()[1]))
    return write(store)


def test_loading_restores_the_certificates(account, content):
    store = account.store(content, STORE_PASSWORD)
    assert {str(alias) for alias in store.aliases()} == {UMLAUT, "root"}
    assert [str(c.getSubjectX500Principal()) for c in store.getCertificateChain(UMLAUT)] == ["CN=leaf", "CN=CA"]
    assert store.isKeyEntry(UMLAUT)
    assert store.isCertificateEntry("root")
    again = account.store(write(store, "another"), "another")
    assert {str(alias) for alias in again.aliases()} == {UMLAUT, "root"}


def test_wrong_password_is_refused_as_by_the_jdk(account, content):
    with refused(IO_ERROR, "keystore password was incorrect", "not the HSM user's") as caught:
        account.store(content, "not-this-one")
    assert isinstance(caught.value.getCause(), java("java.security.UnrecoverableKeyException"))
    assert "not-this-one" not in str(caught.value.stacktrace())


def test_every_truncated_file_is_refused(account, content):
    for length in range(0, len(content), 97):
        with pytest.raises(java(IO_ERROR)):
            account.store(content[:length], STORE_PASSWORD)
    with refused(IO_ERROR, "truncated, damaged or not PKCS#12", "the keys are in the HSM"):
        account.store(content[: len(content) // 2], STORE_PASSWORD)


def test_stream_without_an_end_is_refused(account):
    store = account.store()

    with java("java.io.FileInputStream")("/dev/zero") as endless, refused(IO_ERROR, "longer than 67108864 bytes"):
        store.load(endless, None)


def empty_file(kind: str) -> bytes:
    store = java("java.security.KeyStore").getInstance(kind)
    store.load(None, None)
    return write(store)


@pytest.mark.parametrize(
    ("make", "kind"),
    [
        (lambda: empty_file("JKS"), "a JKS keystore"),
        (lambda: empty_file("JCEKS"), "a JCEKS keystore"),
        (lambda: b"-----BEGIN CERTIFICATE-----\n", "a PEM file"),
        (lambda: b"hello there\n", "a text file"),
        (lambda: b"\x00\x01\x02", "a file of another format"),
        (lambda: b"", "an empty file"),
    ],
    ids=lambda value: value if isinstance(value, str) else "",
)
def test_foreign_formats_are_named(account, make, kind):
    with refused(IO_ERROR, "is a PKCS#12 file", f"this is {kind}", "hsmbridge import"):
        account.store(make(), STORE_PASSWORD)


@pytest.mark.parametrize("encrypted", [True, False])
def test_pkcs12_file_with_a_private_key_is_refused(account, encrypted):
    key, certificate = authority()
    encryption = BestAvailableEncryption(STORE_PASSWORD.encode()) if encrypted else NoEncryption()
    content = pkcs12.serialize_key_and_certificates(b"own", key, certificate, None, encryption)
    with refused(IO_ERROR, "holds private keys", "`hsmbridge import FILE`"):
        account.store(content, STORE_PASSWORD if encrypted else None)


@pytest.mark.parametrize("alias", ["company", "2024.1"])
def test_plain_trust_file_of_the_jdk_is_read(account, alias):
    stock = java("java.security.KeyStore").getInstance("PKCS12")
    stock.load(None, None)
    stock.setCertificateEntry(alias, java_certificate(authority()[1]))
    store = account.store(write(stock), STORE_PASSWORD)
    assert account.store(write(store), STORE_PASSWORD).isCertificateEntry(alias)


def test_keystore_loaded_without_password_shows_keys_and_refuses_store(account, content):
    store = account.store(content, None)
    assert store.isKeyEntry(UMLAUT)
    assert store.getCertificate(UMLAUT) is None
    with refused(IO_ERROR, "loaded without its password", "Load it again"):
        write(store)


def test_keystore_without_certificates_is_stored_and_loaded(account):
    empty = write(account.store())
    assert list(account.store(empty, STORE_PASSWORD).aliases()) == []
    account.store().store(None, None)


def test_certificates_need_a_file(account):
    store = account.store()
    store.setCertificateEntry("root", java_certificate(authority()[1]))
    with refused(IO_ERROR, "no file to store the certificates in"):
        store.store(None, None)


def test_software_key_is_imported_with_one_warning(account, capfd):
    key = software_rsa()
    public = public_key("RSA", public_info(key.public_key()))
    store = account.store()
    store.setKeyEntry("moved", private_key("RSA", private_info(key)), None, chain_for(public))
    printed = capfd.readouterr().err
    assert printed.count("\n") == 1
    assert printed.startswith('Warning: the key "moved" was generated in software')
    assert "-providerName" not in printed
    assert "KeyPairGenerator, with the alias as its label" in printed
    assert account.token_keys() == []
    content = write(store)
    assert capfd.readouterr().err == ""
    (handle,) = account.token_keys()
    attributes = account.session.attributes(handle)
    flags = (attributes[Attribute.TOKEN], attributes[Attribute.EXTRACTABLE], attributes[Attribute.LOCAL])
    assert flags == (True, True, False)
    key_in_hsm = account.store(content, STORE_PASSWORD).getKey("moved", None)
    assert key_in_hsm.getEncoded() is None
    assert verifies("SHA256withRSA", public, DATA, sign("SHA256withRSA", key_in_hsm, provider=account.provider))
    in_file = open_pkcs12(content).getKey(name("moved"), chars(STORE_PASSWORD))
    assert in_file.getModulus() != public.getModulus()


def test_software_key_with_the_certificate_of_another_is_refused(account):
    store = account.store()
    one = generate("EC", "SunEC")
    other = generate("EC", "SunEC")
    with refused(KEYSTORE_ERROR, "does not belong to the software key"):
        store.setKeyEntry("moved", one.getPrivate(), None, chain_for(other.getPublic()))
    assert list(store.aliases()) == []


def test_software_keys_that_the_hsm_cannot_hold_are_refused(account):
    store = account.store()
    specification = java("javax.crypto.spec.SecretKeySpec")
    store.setKeyEntry("aes", specification(bytes(32), "AES"), None, None)
    assert store.getKey("aes", None).getAlgorithm() == "AES"
    with refused(KEYSTORE_ERROR, "cannot hold a key for PBEWithMD5AndDES"):
        store.setKeyEntry("pbe", specification(bytes(8), "PBEWithMD5AndDES"), None, None)
    small = generate("RSA", "SunRsaSign", 1280)
    with refused(KEYSTORE_ERROR, "1280"):
        store.setKeyEntry("small", small.getPrivate(), None, chain_for(small.getPublic()))
    assert {str(alias) for alias in store.aliases()} == {"aes"}
