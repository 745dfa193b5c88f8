"""JKS and JCEKS files through pyjks, which starts no JVM."""

from __future__ import annotations

import logging
import struct
from collections.abc import Mapping
from functools import partial
from typing import Any

import jks
from Cryptodome.Util.asn1 import DerNull, DerSequence
from jks import util
from pyasn1.error import PyAsn1Error

from bridge.der import items
from bridge.importing.entries import Progress, Source, Unreadable, certificate
from bridge.importing.jks import private_entry, secret_entry
from bridge.importing.jks import read as read_with_jdk
from bridge.importing.passwords import Passwords, WrongPassword

# pyjks reads secret keys with javaobj, which would print its state when it meets a damaged one.
logging.getLogger("javaobj").addHandler(logging.NullHandler())

# pyjks and its parsers raise these on damaged input.
_DAMAGED = (
    util.KeystoreException,
    PyAsn1Error,
    struct.error,
    ValueError,
    LookupError,
    TypeError,
    RuntimeError,
    OSError,
    AttributeError,
    AssertionError,
)


def read(data: bytes, passwords: Passwords, progress: Progress) -> Source:
    """Read a JKS or JCEKS file. Fall back to the JDK if pyjks fails, as it does on aliases in Java's modified UTF-8.

    Raises:
        WrongPassword: for the file or for one of its keys.
        Unreadable: if the file is damaged, or needs a JDK and there is none.
    """
    try:
        store = jks.KeyStore.loads(data, passwords.file_password(), try_decrypt_keys=False)
        return _read(store, passwords, progress)
    except util.KeystoreSignatureException:
        raise WrongPassword from None
    except _DAMAGED:
        pass

    from bridge.jvm.jdk import NoJdk

    try:
        return read_with_jdk(data, passwords, progress)
    except NoJdk:
        raise Unreadable(
            "it is truncated or damaged, or has an alias that only the JDK reads: "
            "`keytool -importkeystore -srckeystore FILE -destkeystore NEW` converts a sound file to PKCS#12"
        ) from None


def _read(store: Any, passwords: Passwords, progress: Progress) -> Source:
    keys = []
    entries: Mapping[str, Any] = {**store.private_keys, **store.secret_keys}
    for done, (alias, entry) in enumerate(entries.items()):
        progress("Decrypting keys", done, len(entries))
        passwords.open_key(alias, partial(_decrypt, alias, entry))
        if isinstance(entry, jks.PrivateKeyEntry):
            keys.append(private_entry(alias, entry.pkey_pkcs8, (der for _, der in entry.cert_chain)))
        else:
            keys.append(secret_entry(alias, str(entry.algorithm), entry.key))

    trusted = {alias: certificate(f"of {alias!r}", entry.cert) for alias, entry in store.certs.items()}
    return Source(keys, trusted)


def _decrypt(alias: str, entry: Any, password: str) -> Any:
    try:
        if isinstance(entry, jks.PrivateKeyEntry):
            _add_null_parameters(entry)
        entry.decrypt(password)
    except util.DecryptionFailureException:
        return None
    except util.UnexpectedAlgorithmException:
        raise Unreadable(f"its key {alias!r} is protected by an unknown algorithm") from None
    return entry


def _add_null_parameters(entry: Any) -> None:
    """Newer JDKs omit the algorithm's NULL parameters, but pyjks requires them."""
    encryption_algorithm, encrypted_data = items(entry._encrypted)
    fields = items(encryption_algorithm)
    if len(fields) == 1:
        with_null = DerSequence([*fields, DerNull()])
        entry._encrypted = DerSequence([with_null, encrypted_data]).encode()
