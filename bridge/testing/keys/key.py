"""A key in a test's HSM."""

from __future__ import annotations

from collections.abc import Buffer, Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from types import MappingProxyType
from typing import Any, cast

import jpype
from cryptography import x509
from cryptography.exceptions import InvalidSignature
from cryptography.hazmat.primitives.ciphers import modes
from cryptography.hazmat.primitives.padding import PKCS7
from cryptography.hazmat.primitives.serialization import load_der_public_key

from bridge.engine import Attribute, HsmError, KeyInfo, ObjectClass, ReturnCode, Session
from bridge.engine.keys.material import PublicKey
from bridge.engine.notations import FIELDS, attributes_json
from bridge.importing.certificates import Certificate
from bridge.testing.daemon_process import DaemonProcess
from bridge.testing.keys.schemes import CipherScheme, Digest, SignatureScheme, Use, cipher_use, signature_use
from bridge.testing.patches import unpatched_call
from bridge.testing.process_sessions import run_as


@dataclass(frozen=True)
class Key:
    """A secret key, a pair, or a public key. What a test does with it causes no finding, and counts as no operation.

    The methods take the paddings, modes and hashes of ``cryptography``, and for bytes also Java's ``byte[]``. They
    raise :class:`HsmError` if the HSM refuses, as it does if an attribute forbids the operation.

    Attributes:
        label: as it was when the key was created or found.
        owner: the name of a crypto user.
        handle: for the methods of ``cloudhsm.session``; of a pair, that of the private key.
    """

    label: str
    owner: str
    handle: int
    _process: DaemonProcess = field(repr=False, compare=False)
    _home: str = field(repr=False)
    _chain: Callable[[int, bytes], Sequence[Certificate]] = field(repr=False, compare=False)

    def _run[*A, T](self, function: Callable[[Session, int, *A], T], *arguments: *A) -> T:
        result: T = self._process.call(run_as, self._home, self.owner, function, self.handle, *arguments)
        return result

    @property
    def attributes(self) -> Mapping[str, Any]:
        """The present attributes, by the names of ``hsmbridge.properties`` and ``key list``, such as "extractable"."""
        info = self._run(_info)
        shown = attributes_json(info)
        for name in shown.keys() - {"curve"}:
            if isinstance(value := info.attributes.get(FIELDS[name].attribute), bytes):
                shown[name] = value
        return MappingProxyType(shown)

    @unpatched_call
    def public_key(self) -> PublicKey:
        """Return the public key, as an object of ``cryptography`` such as ``RSAPublicKey``."""
        if not (encoded := self._public_key_info()):
            raise HsmError(ReturnCode.KEY_TYPE_INCONSISTENT, f"{self.label!r} is a secret key, and has no public key.")
        return cast(PublicKey, load_der_public_key(encoded))

    def _public_key_info(self) -> bytes:
        return cast(bytes, self._run(_info).attributes.get(Attribute.PUBLIC_KEY_INFO, b""))

    @unpatched_call
    def certificate_chain(self) -> list[x509.Certificate]:
        """Return the key's certificate and its issuers; empty if the HSM and its keystore file have none."""
        chain = self._chain(self.handle, self._public_key_info())
        return [x509.load_der_x509_certificate(each.der) for each in chain]

    @unpatched_call
    def sign(self, data: Buffer, scheme: SignatureScheme = None, algorithm: Digest = None) -> bytes:
        """Return a signature. A secret key makes an HMAC with a hash as ``scheme``, and an AES key a CMAC without."""
        use = signature_use(self._run(_info).attributes, _bytes("data", data), scheme, algorithm)
        return self._run(_sign, use)

    @unpatched_call
    def verify(self, signature: Buffer, data: Buffer, scheme: SignatureScheme = None, algorithm: Digest = None) -> None:
        """Check what :meth:`sign` has returned, or raise ``SIGNATURE_INVALID`` or ``SIGNATURE_LEN_RANGE``."""
        use = signature_use(self._run(_info).attributes, _bytes("data", data), scheme, algorithm)
        self._run(_verify, use, _bytes("signature", signature))

    @unpatched_call
    def encrypt(
        self, data: Buffer, scheme: CipherScheme = None, padding: PKCS7 | None = None, *, associated_data: Buffer = b""
    ) -> bytes:
        """Encrypt with a padding of RSA, or a mode. Without one, return IV, ciphertext and tag of AES-GCM."""
        if isinstance(scheme, modes.GCM):
            message = "The HSM chooses the IV of AES-GCM. Leave the mode out, and the result begins with the IV."
            raise HsmError(ReturnCode.MECHANISM_PARAM_INVALID, message)
        return self._run(_encrypt, self._cipher_use(data, scheme, padding, associated_data))

    @unpatched_call
    def decrypt(
        self, data: Buffer, scheme: CipherScheme = None, padding: PKCS7 | None = None, *, associated_data: Buffer = b""
    ) -> bytes:
        """Undo :meth:`encrypt`. For the result of Java's AES-GCM, pass ``modes.GCM(iv)``."""
        return self._run(_decrypt, self._cipher_use(data, scheme, padding, associated_data))

    def _cipher_use(self, data: Buffer, scheme: CipherScheme, padding: PKCS7 | None, associated_data: Buffer) -> Use:
        associated = _bytes("associated_data", associated_data)
        return cipher_use(self._run(_info).attributes, _bytes("data", data), scheme, padding, associated)


def as_text(name: str, value: object) -> str:
    """Return an argument that is Python's or Java's string.

    Raises:
        HsmError: ``ARGUMENTS_BAD`` for another type.
    """
    if not isinstance(value, str) and not (jpype.isJVMStarted() and isinstance(value, jpype.JString)):
        raise HsmError(ReturnCode.ARGUMENTS_BAD, f"{name} takes a str, not {type(value).__name__}.")
    return str(value)


def _bytes(name: str, value: object) -> bytes:
    if not isinstance(value, Buffer):
        raise HsmError(ReturnCode.ARGUMENTS_BAD, f"{name} takes bytes or a byte[], not {type(value).__name__}.")
    return bytes(value)


def chain_of(public_key: bytes, certificates: Iterable[Certificate]) -> list[Certificate]:
    """Return the first certificate of a SubjectPublicKeyInfo, and its issuers. Test CAs share one name."""
    others = dict.fromkeys(certificates)
    chain = [each for each in others if each.public_key == public_key][:1]
    for certificate in chain:
        del others[certificate]
        if certificate.issuer != certificate.subject:
            chain += [each for each in others if each.subject == certificate.issuer and _signs(each, certificate)][:1]
    return chain


def _signs(issuer: Certificate, certificate: Certificate) -> bool:
    load = x509.load_der_x509_certificate
    try:
        load(certificate.der).verify_directly_issued_by(load(issuer.der))
    except InvalidSignature:
        return False
    except ValueError, TypeError:  # an algorithm that cryptography does not check, so the name must do
        pass
    return True


def _info(session: Session, handle: int) -> KeyInfo:
    return session.info(handle)


def _sign(session: Session, handle: int, use: Use) -> bytes:
    return session.sign(handle, *use)


def _verify(session: Session, handle: int, use: Use, signature: bytes) -> None:
    session.verify(_public_half(session, handle), use.mechanism, use.data, signature, use.parameter)


def _encrypt(session: Session, handle: int, use: Use) -> bytes:
    return session.encrypt(_public_half(session, handle), *use)


def _decrypt(session: Session, handle: int, use: Use) -> bytes:
    return session.decrypt(handle, *use)


def _public_half(session: Session, handle: int) -> int:
    """Return the public key of a pair, or a copy if the HSM has none; any other key itself."""
    attributes = session.attributes(handle)
    if attributes[Attribute.CLASS] != ObjectClass.PRIVATE_KEY:
        return handle

    template = {Attribute.PUBLIC_KEY_INFO: attributes[Attribute.PUBLIC_KEY_INFO]}
    found = session.find({Attribute.CLASS: ObjectClass.PUBLIC_KEY, **template})
    return min(found, key=lambda each: abs(each - handle)) if found else session.import_for_use(template)
