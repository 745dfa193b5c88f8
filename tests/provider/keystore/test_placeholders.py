"""The keys in a keystore file: other programs can list and copy them, and cannot use them."""

import subprocess
from shutil import unpack_archive
from typing import Any

import pytest

from provider.accounts import STORE_PASSWORD, write
from provider.certificates import chain_for
from provider.jca import chars, java, sign
from provider.keystore.jdk_files import add_key, chains, name, open_pkcs12, protection, root
from support.paths import ROOT

SECURITY_ERROR = "java.security.GeneralSecurityException"
ALIAS = "Schlüssel 𠮷"


def placeholder(content: bytes, alias: str = ALIAS, password: str = STORE_PASSWORD) -> Any:
    key = open_pkcs12(content, password).getKey(name(alias), chars(password))
    assert key is not None
    return key


def file_for(algorithm: str) -> bytes:
    """Return a file with a certificate of any algorithm, as ``hsmbridge import`` writes it."""
    generator = java("java.security.KeyPairGenerator").getInstance(algorithm)
    if algorithm.startswith("RSA"):
        generator.initialize(1024)
    file = java("io.hsmbridge.spi.KeyStoreFile")()
    file.chains().put(ALIAS, True, java("java.util.List").of(chain_for(generator.generateKeyPair().getPublic())[0]))
    return bytes(file.write(chars(STORE_PASSWORD)))


@pytest.mark.parametrize("algorithm", ["RSA", "EC", "Ed25519"])
def test_other_programs_list_the_entries(account, algorithm):
    store = account.store()
    chain = add_key(account, store, ALIAS, algorithm)
    store.setCertificateEntry("Root", root())
    content = write(store)

    file = open_pkcs12(content)
    assert chains(file) == {name(ALIAS): chain, name("Root"): [root()]}
    assert file.isKeyEntry(name(ALIAS))
    assert file.isCertificateEntry(name("Root"))
    command = ["openssl", "pkcs12", "-nokeys", "-passin", f"pass:{STORE_PASSWORD}"]
    assert subprocess.run(command, input=content, capture_output=True, check=True).stdout.count(b"BEGIN CERT") == 3


@pytest.mark.parametrize(
    ("algorithm", "signatures"),
    [
        ("RSA", ["SHA256withRSA", "SHA1withRSA", "NONEwithRSA"]),
        ("EC", ["SHA256withECDSA", "NONEwithECDSA", "SHA256withECDSAinP1363Format"]),
        ("Ed25519", ["Ed25519", "EdDSA"]),
    ],
)
def test_neither_the_jdk_nor_openssl_signs(account, tmp_path, algorithm, signatures):
    content = file_for(algorithm)
    key = placeholder(content)

    for signature in signatures:
        with pytest.raises(java(SECURITY_ERROR)):
            sign(signature, key)

    (tmp_path / "key.der").write_bytes(bytes(key.getEncoded()))
    (tmp_path / "data").write_bytes(b"data")
    command = ["openssl", "pkeyutl", "-sign", "-rawin", "-inkey", "key.der", "-keyform", "DER", "-in", "data"]
    assert subprocess.run(command, cwd=tmp_path, capture_output=True).returncode == 1


@pytest.mark.parametrize("algorithm", ["RSA", "RSASSA-PSS"])
def test_the_jdk_makes_no_pss_signature(account, algorithm):
    signer = java("java.security.Signature").getInstance("RSASSA-PSS", "SunRsaSign")
    signer.setParameter(java("java.security.spec.PSSParameterSpec").DEFAULT)
    signer.initSign(open_pkcs12(file_for(algorithm)).getEntry(name(ALIAS), protection()).getPrivateKey())

    with pytest.raises(java("java.security.SignatureException")):
        signer.sign()


@pytest.mark.parametrize("padding", ["PKCS1Padding", "NoPadding"])
def test_the_jdk_decrypts_nothing(account, padding):
    content = file_for("RSA")
    cipher = java("javax.crypto.Cipher").getInstance(f"RSA/ECB/{padding}", "SunJCE")
    cipher.init(cipher.ENCRYPT_MODE, open_pkcs12(content).getCertificate(name(ALIAS)).getPublicKey())
    encrypted = cipher.doFinal(b"data")
    cipher.init(cipher.DECRYPT_MODE, placeholder(content))

    with pytest.raises(java(SECURITY_ERROR)):
        cipher.doFinal(encrypted)


@pytest.mark.parametrize("algorithm", ["RSA", "EC", "Ed25519"])
def test_the_jdk_copies_key_and_chain(account, algorithm):
    store = account.store()
    chain = add_key(account, store, ALIAS, algorithm)
    copy = open_pkcs12()

    copy.setKeyEntry(name(ALIAS), placeholder(write(store)), chars(STORE_PASSWORD), chain)

    assert chains(account.store(write(copy), STORE_PASSWORD)) == {ALIAS: chain}


def test_file_of_version_0_8_0_gets_new_placeholders_when_it_is_written(account, tmp_path):
    unpack_archive(ROOT / "tests/released/project-0.8.0.tar.gz", tmp_path)
    password = "keys-password"
    old = (tmp_path / "keys.p12").read_bytes()
    signature = {"RSA": "SHA256withRSA", "EC": "SHA256withECDSA"}[placeholder(old, "signer", password).getAlgorithm()]
    assert sign(signature, placeholder(old, "signer", password))

    new = write(account.store(old, password), password)

    assert chains(open_pkcs12(new, password)) == chains(open_pkcs12(old, password))
    with pytest.raises(java(SECURITY_ERROR)):
        sign(signature, placeholder(new, "signer", password))
