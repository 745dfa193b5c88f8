"""Read JKS and JCEKS files with the JDK."""

from __future__ import annotations

import hashlib
import sys
from collections.abc import Iterable
from functools import partial
from typing import Any

from bridge.engine import Attribute, KeyType
from bridge.importing import entries
from bridge.importing.entries import Progress, Source, SourceKey, Unreadable
from bridge.importing.passwords import Passwords, WrongPassword
from bridge.importing.recognition import JKS_MAGIC

_TYPES = {
    "aes": KeyType.AES,
    "desede": KeyType.DES3,
    "tripledes": KeyType.DES3,
    "generic": KeyType.GENERIC_SECRET,
    "genericsecret": KeyType.GENERIC_SECRET,
    "raw": KeyType.GENERIC_SECRET,
}
"""Key types by Java algorithm name, in lower case. The many HMAC names are matched by prefix."""


def with_empty_password(data: bytes) -> bytes:
    """Return a file with the checksum of the empty password, so that it opens without its own.

    The checksum is the file's last 20 bytes: SHA-1 of the password, these words, and all other bytes (the JDK's
    ``sun.security.provider.JavaKeyStore``). The keys are encrypted with passwords of their own.
    """
    content = data[: -hashlib.sha1(usedforsecurity=False).digest_size]
    return content + hashlib.sha1(b"Mighty Aphrodite" + content, usedforsecurity=False).digest()


def read(data: bytes, passwords: Passwords, progress: Progress) -> Source:
    """Read a JKS or JCEKS file.

    Raises:
        WrongPassword: for the file or for one of its keys.
        Unreadable: if the file is damaged.
        NoJdk: if there is no JDK.
    """
    from bridge.jvm import keystores  # JPype is slow to load

    store_type = "JKS" if data.startswith(JKS_MAGIC) else "JCEKS"
    try:
        store = keystores.load_keystore(store_type, data, passwords.file_password())
    except keystores.WrongPassword:
        raise WrongPassword from None
    except ValueError as error:
        raise Unreadable(f"the JDK cannot read it ({error}): it is truncated, damaged, or of another program") from None

    keys = []
    trusted = {}
    names = list(store.aliases())
    for done, name in enumerate(names):
        progress("Decrypting keys", done, len(names))
        # JPype cannot convert half a surrogate pair, which Java allows in an alias.
        alias = bytes(name.toCharArray()).decode(f"utf-16-{sys.byteorder[0]}e", "surrogatepass")
        if store.isKeyEntry(name):
            key = passwords.open_key(alias, partial(keystores.entry_key, store, name))
            keys.append(_key(alias, key, store.getCertificateChain(name)))
        else:
            trusted[alias] = entries.certificate(f"of {alias!r}", bytes(store.getCertificate(name).getEncoded()))
    return Source(keys, trusted)


def _key(alias: str, key: Any, chain: Iterable[Any]) -> SourceKey:
    value = bytes(key.getEncoded())
    if str(key.getFormat()) != "PKCS#8":
        return secret_entry(alias, str(key.getAlgorithm()), value)
    return private_entry(alias, value, (bytes(each.getEncoded()) for each in chain))


def secret_entry(alias: str, algorithm: str, value: bytes) -> SourceKey:
    """Return a secret key, with the type for its Java algorithm name."""
    name = algorithm.lower()
    key_type = _TYPES.get(name)
    if name.startswith("hmac"):
        key_type = KeyType.GENERIC_SECRET
    return entries.secret_key(alias, algorithm, key_type, value)


def private_entry(alias: str, value: bytes, certificates: Iterable[bytes]) -> SourceKey:
    """Return a private key with its chain."""
    chain = tuple(entries.certificate(f"of {alias!r}", der) for der in certificates)
    return SourceKey(alias, Attribute.PRIVATE_KEY_INFO, value, chain)
