"""JCA calls for the vectors. Each raises :class:`Refused` if the provider throws."""

from __future__ import annotations

import hashlib
import hmac
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from typing import Any

import jpype

from wycheproof.answers import Mismatch, Refused

HSM = "CloudHSM"
_PROBE = b"the same key makes the same code over these bytes"


def java(name: str) -> Any:
    """Return a Java class; never ``import java…``, because the checkout has a folder of that name."""
    return jpype.JClass(name)


@contextmanager
def refusals() -> Iterator[None]:
    """Turn Java exceptions in the block into :class:`Refused`."""
    try:
        yield
    except jpype.JException as error:
        thrown = error.getClass()
        ours = not str(thrown.getName()).startswith(("java.", "javax."))
        raise Refused(str(thrown.getName() if ours else thrown.getSimpleName()), str(error.getMessage())) from None


def cipher(transformation: str, provider: str = HSM) -> Any:
    return java("javax.crypto.Cipher").getInstance(transformation, provider)


def verify(algorithm: str, key: Any, message: bytes, signature: bytes, parameters: Any = None) -> None:
    """Verify a signature, with an optional ``AlgorithmParameterSpec``; a wrong one raises Refused."""
    with refusals():
        verifier = java("java.security.Signature").getInstance(algorithm, HSM)
        if parameters is not None:
            verifier.setParameter(parameters)
        verifier.initVerify(key)
        verifier.update(message)
        right = bool(verifier.verify(signature))
    if not right:
        raise Refused(Refused.FALSE)


def sign(algorithm: str, key: Any, message: bytes) -> bytes:
    with refusals():
        signer = java("java.security.Signature").getInstance(algorithm, HSM)
        signer.initSign(key)
        signer.update(message)
        return bytes(signer.sign())


def code(algorithm: str, key: Any, message: bytes) -> bytes:
    """Compute a MAC."""
    with refusals():
        mac = java("javax.crypto.Mac").getInstance(algorithm, HSM)
        mac.init(key)
        return bytes(mac.doFinal(message))


def same_secret(what: str, key: Any, wanted: bytes) -> None:
    """Compare a secret key in the HSM with bytes, by an HMAC that both compute; raises Mismatch."""
    if code("HmacSHA256", key, _PROBE) != hmac.digest(wanted, _PROBE, hashlib.sha256):
        raise Mismatch(f"{what} is not the expected secret of {len(wanted)} bytes")


class Keys:
    """Imports keys into the HSM, and destroys them all at the end."""

    def __init__(self) -> None:
        self._keys: list[Any] = []

    def __enter__(self) -> Keys:
        return self

    def __exit__(self, *_: object) -> None:
        while self._keys:
            self._keys.pop().destroy()

    def keep(self, key: Any) -> Any:
        """Register a key to be destroyed at the end, and return it."""
        self._keys.append(key)
        return key

    def secret(self, algorithm: str, value: bytes) -> Any:
        if not value:
            # The JDK refuses an empty SecretKeySpec before the provider sees it.
            return self.secret_of(algorithm, {"VALUE": value})
        return self.generate_secret(algorithm, java("javax.crypto.spec.SecretKeySpec")(value, algorithm))

    def secret_of(self, algorithm: str, attributes: Mapping[str, Any]) -> Any:
        """Import or derive a secret key by attributes."""
        return self.generate_secret(algorithm, attribute_map(attributes))

    def generate_secret(self, algorithm: str, specification: Any) -> Any:
        with refusals():
            factory = java("javax.crypto.SecretKeyFactory").getInstance(algorithm, HSM)
            return self.keep(factory.generateSecret(specification))

    def public(self, algorithm: str, info: bytes) -> Any:
        """Import a SubjectPublicKeyInfo."""
        with refusals():
            specification = java("java.security.spec.X509EncodedKeySpec")(info)
            factory = java("java.security.KeyFactory").getInstance(algorithm, HSM)
            return self.keep(factory.generatePublic(specification))

    def rsa_public(self, modulus: bytes, exponent: bytes) -> Any:
        with refusals():
            number = java("java.math.BigInteger")
            specification = java("java.security.spec.RSAPublicKeySpec")(number(1, modulus), number(1, exponent))
            factory = java("java.security.KeyFactory").getInstance("RSA", HSM)
            return self.keep(factory.generatePublic(specification))

    def private(self, algorithm: str, info: bytes) -> Any:
        """Import a PKCS#8 private key."""
        return self.generate_private(algorithm, java("java.security.spec.PKCS8EncodedKeySpec")(info))

    def private_of(self, algorithm: str, attributes: Mapping[str, Any]) -> Any:
        return self.generate_private(algorithm, attribute_map(attributes))

    def generate_private(self, algorithm: str, specification: Any) -> Any:
        with refusals():
            factory = java("java.security.KeyFactory").getInstance(algorithm, HSM)
            return self.keep(factory.generatePrivate(specification))


def attribute_map(attributes: Mapping[str, Any]) -> Any:
    """Return a ``KeyAttributesMap`` from names of ``KeyAttribute`` and Python or Java values."""
    package = "com.amazonaws.cloudhsm.jce.provider.attributes"
    names = java(f"{package}.KeyAttribute")
    filled = java(f"{package}.KeyAttributesMap")()
    for name, value in attributes.items():
        filled.put(names.valueOf(name), _boxed(value))
    return filled


def _boxed(value: Any) -> Any:
    if isinstance(value, bool):
        return java("java.lang.Boolean").valueOf(value)
    if isinstance(value, int):
        return java("java.lang.Integer").valueOf(value)
    return jpype.JArray(jpype.JByte)(value) if isinstance(value, bytes) else value
