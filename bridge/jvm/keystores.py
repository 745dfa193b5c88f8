"""Read and write keystores and certificates with the JDK's own classes."""

from __future__ import annotations

import secrets
from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager
from typing import Any

import jpype

from bridge.jvm.host import ensure_jvm


class WrongPassword(Exception):
    """The password does not open the file."""


def load_keystore(kind: str, content: bytes, password: str) -> Any:
    """Load a ``java.security.KeyStore``.

    Raises:
        ValueError: if Java cannot read the content. The message is the reason, as a clause.
        WrongPassword: if the password does not open it.
    """
    ensure_jvm()
    store = jpype.JClass("java.security.KeyStore").getInstance(kind)
    with _translate_errors(_reason):
        store.load(jpype.JClass("java.io.ByteArrayInputStream")(content), _characters(password))
    return store


@contextmanager
def _translate_errors(describe: Callable[[Any], str] = lambda error: str(error.getMessage())) -> Iterator[None]:
    try:
        yield
    except jpype.JException as error:
        if isinstance(error.getCause(), jpype.JClass("java.security.UnrecoverableKeyException")):
            raise WrongPassword from None
        raise ValueError(describe(error)) from None


def find_unreadable(certificates: Iterable[bytes]) -> dict[bytes, str]:
    """Return the certificates that Java cannot read, each with the reason."""
    ensure_jvm()
    found = {}
    for der in certificates:
        try:
            _certificate(der)
        except ValueError as error:
            found[der] = str(error)
    return found


def is_signed_by(certificate: bytes, issuer: bytes) -> bool:
    """Return whether the issuer's key signed the certificate; False if Java cannot read one of them."""
    ensure_jvm()
    try:
        _certificate(certificate).verify(_certificate(issuer).getPublicKey())
    except ValueError, jpype.JClass("java.security.GeneralSecurityException"):
        return False
    return True


class KeyStoreFile:
    """A CloudHSM keystore file in the provider's format."""

    def __init__(self, content: bytes | None, password: str | None) -> None:
        """Read a file's content; None begins a new one. With None for the password, it is written without one.

        Raises:
            ValueError: if it is no such file. The message is a sentence.
            WrongPassword: if the password does not open it.
        """
        ensure_jvm()
        self._password = password
        self._file = jpype.JClass("io.hsmbridge.spi.KeyStoreFile")()
        if content is not None:
            with _translate_errors():
                self._file.read(content, _characters(password))

    def is_empty(self) -> bool:
        """Return whether the file has no certificate."""
        return bool(self._file.chains().aliases().isEmpty())

    def chain(self, alias: str) -> list[bytes]:
        """Return the certificates of an alias; none if the file does not have it."""
        return [bytes(found.getEncoded()) for found in self._file.chains().chain(alias)]

    def put(self, alias: str, chain: Iterable[bytes], *, of_key: bool) -> None:
        """Set the chain of a key, or a trusted certificate; an empty chain removes the entry.

        Raises:
            ValueError: if Java cannot read a certificate.
        """
        certificates = jpype.JClass("java.util.ArrayList")([_certificate(der) for der in chain])
        self._file.chains().put(alias, of_key, certificates)

    def content(self) -> bytes:
        """Return the file's content.

        Raises:
            ValueError: if Java cannot write the entries. The message is a sentence.
            WrongPassword: if the password does not open a key entry that must be written anew.
        """
        with _translate_errors():
            return bytes(self._file.write(_characters(self._password)))


def refuses(content: bytes, password: str) -> bool:
    """Return whether a password is wrong for a CloudHSM keystore file; False if the file has another fault."""
    try:
        KeyStoreFile(content, password)
    except WrongPassword:
        return True
    except ValueError:
        return False
    return False


def lacks_password(content: bytes) -> bool:
    """Return whether a CloudHSM keystore file has no password, and so opens with any."""
    try:
        KeyStoreFile(content, secrets.token_hex())
    except WrongPassword, ValueError:
        return False
    return True


def has_marks(content: bytes, password: str) -> bool:
    """Return whether hsmbridge has written a file as a CloudHSM keystore. Most files tell it without their password."""
    return bool(jpype.JClass("io.hsmbridge.spi.KeyStoreFile").hasMarks(content, _characters(password)))


def _certificate(der: bytes) -> Any:
    factory = jpype.JClass("java.security.cert.CertificateFactory").getInstance("X.509")
    try:
        return factory.generateCertificate(jpype.JClass("java.io.ByteArrayInputStream")(der))
    except jpype.JClass("java.security.cert.CertificateException") as error:
        raise ValueError(_reason(error)) from None


def read_certificates(content: bytes) -> list[bytes]:
    """Return the certificates of a file in PEM, DER or PKCS#7; none if Java cannot read it. The JVM must run."""
    factory = jpype.JClass("java.security.cert.CertificateFactory").getInstance("X.509")
    try:
        found = factory.generateCertificates(jpype.JClass("java.io.ByteArrayInputStream")(content))
    except jpype.JClass("java.security.cert.CertificateException"):
        return []
    return [bytes(each.getEncoded()) for each in found]


def public_key_in(certificate: bytes) -> bytes:
    """Return the public key of a certificate that Java has read, as the HSM encodes it."""
    return bytes(jpype.JClass("io.hsmbridge.spi.KeyStoreView").publicKeyOf(_certificate(certificate)))


def entry_key(store: Any, alias: str, password: str) -> Any:
    """Return the ``java.security.Key`` of an entry, or None if the password does not open it."""
    try:
        return store.getKey(alias, _characters(password))
    except jpype.JClass("java.security.GeneralSecurityException"):
        return None


def _characters(password: str | None) -> Any:
    if password is None:
        return None
    return jpype.JString(password).toCharArray()


def _reason(error: Any) -> str:
    """Return the message of an exception's root cause."""
    while error.getCause() is not None:
        error = error.getCause()
    return str(error.getMessage() or "it is damaged")
