"""JKS and JCEKS files through the JDK, and what their keys become."""

from __future__ import annotations

import sys
from collections.abc import Iterable
from functools import partial
from typing import Any

from bridge.cli.import_formats.entries import (
    Passwords,
    Progress,
    Source,
    SourceKey,
    Unreadable,
    WrongPassword,
    certificate,
    secret_key,
)
from bridge.engine import Attribute, KeyType

_JKS, _JCEKS = bytes.fromhex("feedfeed"), bytes.fromhex("cececece")
MAGIC = (_JKS, _JCEKS)

_TYPES = {
    "aes": KeyType.AES,
    "desede": KeyType.DES3,
    "tripledes": KeyType.DES3,
    "generic": KeyType.GENERIC_SECRET,
    "genericsecret": KeyType.GENERIC_SECRET,
    "raw": KeyType.GENERIC_SECRET,
}
"""What Java programs say that secret keys are for, in lower case; names for HMAC are many, and all begin so."""


def read(data: bytes, passwords: Passwords, progress: Progress) -> Source:
    """Read a JKS or JCEKS file."""
    # Loaded only now, because it takes as long as the engine.
    from bridge.jvm import keystores

    try:
        store = keystores.load_keystore("JKS" if data.startswith(_JKS) else "JCEKS", data, passwords.of_file())
    except keystores.WrongPassword:
        raise WrongPassword from None
    except ValueError as error:
        raise Unreadable(f"the JDK cannot read it ({error}): it is truncated, damaged, or of another program") from None
    keys, trusted = [], {}
    names = list(store.aliases())
    for done, name in enumerate(names):
        progress("Decrypting keys", done, len(names))
        # JPype makes no text of half a surrogate pair, which Java allows in an alias.
        alias = bytes(name.toCharArray()).decode(f"utf-16-{sys.byteorder[0]}e", "surrogatepass")
        if store.isKeyEntry(name):
            key = passwords.open_key(alias, partial(keystores.entry_key, store, name))
            keys.append(_key(alias, key, store.getCertificateChain(name)))
        else:
            trusted[alias] = certificate(f"of {alias!r}", bytes(store.getCertificate(name).getEncoded()))
    return Source(keys, trusted)


def _key(alias: str, key: Any, chain: Iterable[Any]) -> SourceKey:
    value = bytes(key.getEncoded())
    if str(key.getFormat()) != "PKCS#8":
        return secret(alias, str(key.getAlgorithm()), value)
    return private(alias, value, (bytes(each.getEncoded()) for each in chain))


def secret(alias: str, algorithm: str, value: bytes) -> SourceKey:
    """Return a secret key for what a Java program called its algorithm."""
    name = algorithm.lower()
    key_type = KeyType.GENERIC_SECRET if name.startswith("hmac") else _TYPES.get(name)
    return secret_key(alias, algorithm, key_type, value)


def private(alias: str, value: bytes, certificates: Iterable[bytes]) -> SourceKey:
    """Return a private key with its chain."""
    chain = tuple(certificate(f"of {alias!r}", der) for der in certificates)
    return SourceKey(alias, Attribute.PRIVATE_KEY_INFO, value, chain)
