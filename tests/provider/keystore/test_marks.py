"""The marks by which a CloudHSM keystore file is told from an ordinary PKCS#12 file."""

import pytest
from cryptography.hazmat.primitives.serialization.pkcs12 import load_pkcs12

from bridge.importing.certificates import Certificate
from bridge.twin.keystore_file import keystore_file, trust_store
from provider.accounts import STORE_PASSWORD, write
from provider.certificates import chain_for
from provider.jca import IO_ERROR, chars, generate, java, refused
from provider.keystore.jdk_files import add_key, name, open_pkcs12, root


def has_marks(content: bytes, password: str | None = STORE_PASSWORD) -> bool:
    return bool(java("io.hsmbridge.spi.KeyStoreFile").hasMarks(content, password and chars(password)))


@pytest.mark.parametrize("password", [STORE_PASSWORD, "not-this-one", None])
def test_key_entries_and_files_without_a_password_need_no_password(account, password):
    store = account.store()
    add_key(account, store, "a")

    assert has_marks(write(store, None), password)
    assert has_marks(write(store), password)


def test_keystore_of_a_properties_file_has_marks_and_its_trust_store_has_none(account):
    der = bytes(root().getEncoded())

    assert has_marks(keystore_file({"a": [Certificate(der)]}, STORE_PASSWORD), None)
    assert not has_marks(trust_store({"a": Certificate(der)}, STORE_PASSWORD))


def test_trusted_certificate_has_a_mark_that_outlasts_a_stray_key(account):
    store = account.store()
    store.setCertificateEntry("a", root())
    file = open_pkcs12(write(store))
    pair = generate("EC", "SunEC")
    file.setKeyEntry("stray", pair.getPrivate(), chars(STORE_PASSWORD), chain_for(pair.getPublic()))

    assert has_marks(write(file))
    assert not has_marks(write(file), "not-this-one")


@pytest.mark.parametrize("alias", ["leaf", "company-root"])
def test_certificate_without_a_mark_is_known_by_its_name(account, alias):
    file = open_pkcs12()
    file.setCertificateEntry(name(alias), chain_for(generate("EC", "SunEC").getPublic())[0])

    assert has_marks(write(file))


def test_placeholder_is_known_after_keytool_has_dropped_its_mark(account):
    store = account.store()
    chain = add_key(account, store, "a")
    file = open_pkcs12(write(store))
    file.setKeyEntry(name("a"), file.getKey(name("a"), chars(STORE_PASSWORD)), chars("changed"), chain)

    assert has_marks(write(file, "changed"), "changed")


@pytest.mark.parametrize("password", [STORE_PASSWORD, ""])
def test_file_without_entries_has_a_mark_and_a_password(account, password):
    content = write(account.store(), password)

    assert has_marks(content, None)
    assert not has_marks(write(open_pkcs12()))
    assert open_pkcs12(content, password).size() == 0
    assert load_pkcs12(content, password.encode()).additional_certs == []
    with refused(IO_ERROR, "password was incorrect"):
        account.store(content, "not-this-one")


def test_ordinary_file_has_no_marks(account):
    file = open_pkcs12()
    thumbprint = "a9993e364706816aba3e25717850c26c9cd0d89d"
    for alias in ("2025", "ca", "1", "4341", "cafe", "414243", "5a6b4c3d", "414243444546", "2024.1", thumbprint):
        file.setCertificateEntry(alias, root())
    pair = generate("EC", "SunEC")
    file.setKeyEntry("4242", pair.getPrivate(), chars(STORE_PASSWORD), chain_for(pair.getPublic()))

    assert not has_marks(write(file))
    assert not has_marks(write(file), None)


@pytest.mark.parametrize("content", [b"", b"0", b"0\x82\xff\xff", b"hsmbridge: stands in for the key 61 in the HSM"])
def test_other_files_have_no_marks(account, content):
    assert not has_marks(content)
