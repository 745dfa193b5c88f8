"""Keystore files as the JDK's type PKCS12 sees them."""

from typing import Any

from provider.accounts import STORE_PASSWORD, Account
from provider.certificates import authority, chain_for, java_certificate
from provider.jca import chars, generate, java


def name(alias: str) -> str:
    return alias.encode().hex()


def open_pkcs12(content: bytes | None = None, password: str = STORE_PASSWORD) -> Any:
    """Open a file as PKCS#12, with the first provider that can."""
    store = java("java.security.KeyStore").getInstance("PKCS12")
    store.load(None if content is None else java("java.io.ByteArrayInputStream")(content), chars(password))
    return store


def protection(password: str = STORE_PASSWORD) -> Any:
    return java("java.security.KeyStore$PasswordProtection")(chars(password))


def add_key(account: Account, store: Any, alias: str, algorithm: str = "EC") -> list[Any]:
    pair = generate(algorithm, account.provider, 255 if algorithm == "Ed25519" else None)
    chain = chain_for(pair.getPublic())
    store.setKeyEntry(alias, pair.getPrivate(), None, chain)
    return list(chain)


def chains(store: Any) -> dict[str, list[Any]]:
    """Return the aliases that have certificates, with them."""
    found = {str(alias): store.getCertificateChain(alias) or [store.getCertificate(alias)] for alias in store.aliases()}
    return {alias: list(chain) for alias, chain in found.items() if chain[0] is not None}


def root() -> Any:
    return java_certificate(authority()[1])
