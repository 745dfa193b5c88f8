"""JKS and JCEKS files through pyjks, which starts no JVM."""

from __future__ import annotations

import logging
import struct
from collections.abc import Mapping
from functools import partial
from typing import Any

import jks
from Cryptodome.Util.asn1 import DerNull, DerSequence
from jks.util import (
    DecryptionFailureException,
    KeystoreException,
    KeystoreSignatureException,
    UnexpectedAlgorithmException,
)
from pyasn1.error import PyAsn1Error

from bridge.cli.import_formats.entries import (
    Passwords,
    Progress,
    Source,
    SourceKey,
    Unreadable,
    WrongPassword,
    certificate,
)
from bridge.cli.import_formats.jks import private, secret
from bridge.cli.import_formats.jks import read as read_with_jdk
from bridge.der import items

# pyjks reads secret keys with javaobj, which would print its state when it meets a damaged one.
logging.getLogger("javaobj").addHandler(logging.NullHandler())

# What pyjks and the parsers below it raise on bytes that are no keystore.
_DAMAGED = (
    *(KeystoreException, PyAsn1Error, struct.error, ValueError, LookupError, TypeError, RuntimeError, OSError),
    *(AttributeError, AssertionError),
)


def read(data: bytes, passwords: Passwords, progress: Progress) -> Source:
    """Read a JKS or JCEKS file. The JDK takes over where pyjks fails, as at aliases in Java's own form of UTF-8."""
    try:
        return _read(jks.KeyStore.loads(data, passwords.of_file(), try_decrypt_keys=False), passwords, progress)
    except KeystoreSignatureException:
        raise WrongPassword from None
    except _DAMAGED:
        return read_with_jdk(data, passwords, progress)


def _read(store: Any, passwords: Passwords, progress: Progress) -> Source:
    keys: list[SourceKey] = []
    entries: Mapping[str, Any] = {**store.private_keys, **store.secret_keys}
    for alias, entry in entries.items():
        progress("Decrypting keys", len(keys), len(entries))
        passwords.open_key(alias, partial(_decrypted, alias, entry))
        if isinstance(entry, jks.PrivateKeyEntry):
            keys.append(private(alias, entry.pkey_pkcs8, (der for _, der in entry.cert_chain)))
        else:
            keys.append(secret(alias, str(entry.algorithm), entry.key))
    return Source(keys, {alias: certificate(f"of {alias!r}", entry.cert) for alias, entry in store.certs.items()})


def _decrypted(alias: str, entry: Any, password: str) -> Any:
    try:
        if isinstance(entry, jks.PrivateKeyEntry):
            _complete(entry)
        entry.decrypt(password)
    except DecryptionFailureException:
        return None
    except UnexpectedAlgorithmException:
        raise Unreadable(f"its key {alias!r} is protected by an unknown algorithm") from None
    return entry


def _complete(entry: Any) -> None:
    """Give the algorithm of an encrypted key the NULL parameters that newer JDKs leave out and pyjks insists on."""
    way, data = items(entry._encrypted)
    if len(items(way)) == 1:
        entry._encrypted = DerSequence([DerSequence([*items(way), DerNull()]), data]).encode()
