"""The keystore's file as PKCS#12: other programs read and change it, also with BouncyCastle before the JDK."""

import os
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager
from pathlib import Path
from typing import Any

import pytest
from cryptography.hazmat.primitives.asymmetric import ec

from provider.accounts import STORE_PASSWORD, write
from provider.certificates import chain_for, java_certificate, namesake
from provider.jca import DATA, IO_ERROR, chars, generate, java, refused, sign, verifies
from provider.keystore.jdk_files import add_key, chains, name, open_pkcs12, protection, root
from support.examples.projects import libraries
from support.needs import needs


@pytest.mark.parametrize("password", [STORE_PASSWORD, "changed since"])
def test_entry_can_be_deleted_by_copying_the_others(account, password):
    store = account.store()
    wanted = {alias: add_key(account, store, alias) for alias in ("one", "two", "three")}
    file = open_pkcs12(write(account.store(write(store), STORE_PASSWORD), password), password)
    rest = open_pkcs12()
    for alias in file.aliases():
        if alias != name("two"):
            rest.setEntry(alias, file.getEntry(alias, protection(password)), protection(password))
    del wanted["two"]
    assert chains(account.store(write(rest, password), password)) == wanted


@pytest.mark.parametrize("of_entries", [STORE_PASSWORD, "their own"])
def test_key_entries_that_another_provider_wrote_are_read(account, of_entries):
    chain = add_key(account, account.store(), "Signer")
    file = open_pkcs12()
    file.setKeyEntry(name("Signer"), generate("EC", "SunEC").getPrivate(), chars(of_entries), chain)
    file.setKeyEntry(name("secret"), java("javax.crypto.spec.SecretKeySpec")(bytes(16), "AES"), chars(of_entries), None)
    for content in (write(file), write(account.store(write(file), STORE_PASSWORD))):
        store = account.store(content, STORE_PASSWORD)
        entry = store.getEntry("Signer", None)
        assert [str(alias) for alias in store.aliases()] == ["Signer"]
        assert list(entry.getCertificateChain()) == chain
        signature = sign("SHA256withECDSA", entry.getPrivateKey(), provider=account.provider)
        assert verifies("SHA256withECDSA", chain[0].getPublicKey(), DATA, signature)


@pytest.mark.parametrize(
    ("of_entries", "later"), [(STORE_PASSWORD, STORE_PASSWORD), (STORE_PASSWORD, "changed"), ("own", STORE_PASSWORD)]
)
def test_keys_of_other_programs_stay_in_the_file(account, of_entries, later):
    pair = generate("EC", "SunEC")
    file = open_pkcs12()
    secret = java("javax.crypto.spec.SecretKeySpec")(bytes(16), "AES")
    file.setKeyEntry("4242", pair.getPrivate(), chars(of_entries), chain_for(pair.getPublic()))
    file.setKeyEntry(name("secret"), secret, chars(of_entries), None)
    store = account.store(write(file), STORE_PASSWORD)
    add_key(account, store, "ours")
    after = open_pkcs12(write(account.store(write(store), STORE_PASSWORD), later), later)
    assert after.getKey("4242", chars(of_entries)) == pair.getPrivate()
    assert after.getKey(name("secret"), chars(of_entries)) == secret
    assert after.getKey(name("ours"), chars(later)) is not None


@pytest.mark.parametrize("alias", ["2025", "10", "cafe", "20250131"])
def test_real_key_whose_name_only_looks_like_hexadecimal_is_refused(account, alias):
    pair = generate("EC", "SunEC")
    file = open_pkcs12()
    file.setKeyEntry(alias, pair.getPrivate(), chars(STORE_PASSWORD), chain_for(pair.getPublic()))
    with refused(IO_ERROR, "holds private keys", f"-alias {alias} "):
        account.store(write(file), STORE_PASSWORD)


def test_chains_of_older_files_stay_beside_new_entries(account):
    old = add_key(account, account.store(), "Old")
    file = open_pkcs12()
    file.setCertificateEntry(name("Old"), old[0])
    file.setCertificateEntry(f"{name('Old')}.1", old[1])
    store = account.store(write(file), STORE_PASSWORD)
    new = add_key(account, store, "new")
    assert chains(account.store(write(store), STORE_PASSWORD)) == {"Old": old, "new": new}


def test_chains_that_the_jdk_would_change_are_preserved(account):
    store = account.store()
    wanted = {}
    for alias in ("without issuer", "other issuer of the same name", "first", "out of order", " blank"):
        pair = generate("EC", account.provider)
        leaf, issuer = chain_for(pair.getPublic())
        if alias.startswith("other"):
            issuer = java_certificate(namesake(ec.generate_private_key(ec.SECP256R1())))
        wanted[alias] = {"out of order": [leaf, leaf, issuer], "without issuer": [leaf]}.get(alias, [leaf, issuer])
        store.setKeyEntry(alias, pair.getPrivate(), None, wanted[alias])
        store = account.store(write(store), STORE_PASSWORD)
        assert chains(store) == wanted


def test_deleting_entries_loses_no_other_certificate(account):
    """The JDK gives each key the trusted root as its issuer, and miscounts when such entries are deleted."""
    file = open_pkcs12()
    for alias in ("gone", "stays"):
        pair = generate("EC", "SunEC")
        file.setKeyEntry(name(alias), pair.getPrivate(), chars(STORE_PASSWORD), [chain_for(pair.getPublic())[0]])
    file.setCertificateEntry(name("root"), root())
    store = account.store(write(file), STORE_PASSWORD)
    wanted = [store.getCertificate("stays")]
    store.deleteEntry("gone")
    store.deleteEntry("root")
    assert chains(account.store(write(store), STORE_PASSWORD)) == {"stays": wanted}


def forget_curve_parameters() -> None:
    """Make our provider ask the other providers for its curves again, as in a new JVM."""
    curves = java("io.hsmbridge.key.Curve")
    cached = curves.class_.getDeclaredField("parameters")
    cached.setAccessible(True)
    for curve in curves.values():
        cached.set(curve, None)


Inserter = Callable[[int], AbstractContextManager[None]]


@pytest.fixture(scope="module")
def bouncycastle(request: pytest.FixtureRequest, jvm: Any) -> Inserter:
    """A context manager that inserts BouncyCastle at a position among the providers."""
    (jar,) = (jar for jar in libraries(Path(__file__).parent / "bouncycastle", os.environ) if request.param in jar.name)
    loader = java("java.net.URLClassLoader")([java("java.io.File")(str(jar)).toURI().toURL()])
    provider = loader.loadClass("org.bouncycastle.jce.provider.BouncyCastleProvider").getConstructor().newInstance()

    @contextmanager
    def insert_at(position: int) -> Iterator[None]:
        java("java.security.Security").insertProviderAt(provider, position)
        forget_curve_parameters()
        try:
            yield
        finally:
            java("java.security.Security").removeProvider("BC")
            forget_curve_parameters()

    return insert_at


@needs("mvn")
@pytest.mark.parametrize(("bouncycastle", "position"), [("jdk15on", 1), ("jdk18on", 2)], indirect=["bouncycastle"])
def test_files_work_with_and_without_bouncycastle_before_the_jdk(account, bouncycastle, position):
    store = account.store()
    wanted = {"without": add_key(account, store, "without", "RSA"), "root": [root()]}
    store.setCertificateEntry("root", root())
    file = open_pkcs12(write(store))
    theirs = generate("EC", "SunEC")
    chain = chain_for(theirs.getPublic())
    file.setKeyEntry(name("theirs"), theirs.getPrivate(), chars(STORE_PASSWORD), chain)
    content = write(file)
    wanted["theirs"] = [chain[0]]
    with bouncycastle(position):
        with refused(IO_ERROR, "keystore password was incorrect"):
            account.store(content, "not-this-one")
        store = account.store(content, STORE_PASSWORD)
        assert chains(store) == wanted
        wanted["with"] = add_key(account, store, "with")
        content = write(store)
        assert chains(account.store(content, STORE_PASSWORD)) == wanted
        assert open_pkcs12(content).getEntry(name("with"), protection()) is not None
    assert chains(account.store(content, STORE_PASSWORD)) == wanted
    assert open_pkcs12(content).getEntry(name("without"), protection()) is not None
    assert open_pkcs12(content).getKey(name("theirs"), chars(STORE_PASSWORD)).getS() == theirs.getPrivate().getS()


@needs("mvn")
@pytest.mark.parametrize("bouncycastle", ["jdk15on", "jdk18on"], indirect=True)
def test_file_damaged_by_the_jdk_behind_bouncycastle_is_repaired(account, bouncycastle):
    """As older versions wrote them."""
    with bouncycastle(2):
        file = open_pkcs12()
        file.setCertificateEntry(name("root"), root())
        content = write(account.store(write(file), STORE_PASSWORD))
    assert chains(account.store(content, STORE_PASSWORD)) == {"root": [root()]}


@needs("mvn")
@pytest.mark.parametrize("bouncycastle", ["jdk15on", "jdk18on"], indirect=True)
def test_bouncycastle_reads_all_placeholders_and_signs_with_none_of_rsa_or_eddsa(account, bouncycastle):
    store = account.store()
    signatures = {"RSA": "SHA256withRSA", "Ed25519": "EdDSA"}
    wanted = {algorithm: add_key(account, store, algorithm, algorithm) for algorithm in ("EC", *signatures)}
    content = write(store)

    with bouncycastle(1):
        assert chains(account.store(content, STORE_PASSWORD)) == wanted
        assert chains(account.store(write(account.store()), STORE_PASSWORD)) == {}
        file = open_pkcs12(content)
        for algorithm, signature in signatures.items():
            key = file.getKey(name(algorithm), chars(STORE_PASSWORD))
            assert key is not None
            with pytest.raises(java("java.security.GeneralSecurityException")):
                sign(signature, key, provider="BC")
