"""The proxy's operations on the HSM: describe a key, encrypt, decrypt, and check health."""

from __future__ import annotations

import hashlib
import os
import struct
from collections.abc import Sequence
from typing import Any, NamedTuple

from bridge import __version__
from bridge.aws.xks.errors import CIPHERTEXT, KEY_USAGE, NO_KEY, UNSUPPORTED, VALIDATION, XksError
from bridge.aws.xks.fields import Fields
from bridge.cluster import Cluster
from bridge.cluster.hsm_lifecycle import existing_hsms, membership_of
from bridge.engine import HsmError, ReturnCode, Session
from bridge.engine.keys.attributes import Attribute, KeyType, ObjectClass, number
from bridge.engine.mechanisms import MechanismType
from bridge.engine.mechanisms.gcm import IV_BYTES
from bridge.engine.mechanisms.parameters import Gcm
from bridge.engine.operations.search import KeyInfo

SPEC = "AES_256"  # the only key spec that KMS uses
TAG_BYTES = 16
_IV_BYTES = (12, 16)
_MAX_METADATA_BYTES = 20
_MAX_AAD_BYTES = 2**16 - 1
_MAX_LISTED_HSMS = 10

_USES = (
    Attribute.ENCRYPT,
    Attribute.DECRYPT,
    Attribute.WRAP,
    Attribute.UNWRAP,
    Attribute.SIGN,
    Attribute.VERIFY,
    Attribute.DERIVE,
)


class Sealed(NamedTuple):
    """A ciphertext in the parts of the specification. ``metadata`` identifies the key; see :class:`ExternalKeys`."""

    ciphertext: bytes
    iv: bytes
    tag: bytes
    metadata: bytes = b""

    def check(self) -> None:
        """Check the lengths of the parts.

        Raises:
            XksError: ``ValidationException`` for the metadata, ``InvalidCiphertextException`` for the IV or the tag.
        """
        if len(self.metadata) > _MAX_METADATA_BYTES:
            raise XksError(VALIDATION, f"ciphertextMetadata has more than {_MAX_METADATA_BYTES} bytes.")
        if len(self.iv) not in _IV_BYTES or len(self.tag) != TAG_BYTES:
            raise XksError(CIPHERTEXT, "The initialization vector has 12 or 16 bytes, and the tag 16.")

    def integrity_value(self, aad: bytes) -> bytes:
        """Return the hash with which KMS detects damage in transit (specification, appendix C)."""
        return hashlib.sha256(aad + self.metadata + self.iv + self.ciphertext + self.tag).digest()


def parse_sealed(fields: Fields) -> Sealed:
    """Return the ciphertext in a request or response."""
    return Sealed(
        fields.data("ciphertext"),
        fields.data("initializationVector"),
        fields.data("authenticationTag"),
        fields.optional_data("ciphertextMetadata"),
    )


def encode_aad(aad: bytes, metadata: bytes) -> bytes:
    """Return the data that the HSM authenticates. Length prefixes keep the two parts apart.

    Raises:
        XksError: ``UnsupportedOperationException`` if ``aad`` is too long for its prefix.
    """
    if len(aad) > _MAX_AAD_BYTES:
        raise XksError(UNSUPPORTED, f"additionalAuthenticatedData has more than {_MAX_AAD_BYTES} bytes.")
    return struct.pack(">H", len(aad)) + aad + bytes([len(metadata)]) + metadata


class ExternalKeys:
    """The secret keys of a session, by label.

    If several keys have one label, the newest encrypts and each decrypts its own ciphertexts, which allows rotation.
    The metadata of a ciphertext is its key's check value, which is the same for every copy of the key.

    Raises:
        XksError: ``KeyNotFoundException`` from every method, if no secret key has the label.
        HsmError: if the HSM fails, or refuses the use of the key.
    """

    def __init__(self, session: Session) -> None:
        self._session = session

    def describe(self, name: str) -> tuple[str, Sequence[str]]:
        """Return the spec and the usages of the newest key with a label."""
        newest = self._find_keys(name)[-1]
        return _spec(newest), [use.name for use in _USES if newest.attributes.get(use)]

    def encrypt(self, name: str, plaintext: bytes, aad: bytes) -> Sealed:
        """Encrypt with the newest key with a label.

        Raises:
            XksError: ``InvalidKeyUsageException`` if that is not a 256-bit AES key; see also :func:`encode_aad`.
        """
        key = self._find_keys(name)[-1]
        if _spec(key) != SPEC:
            raise XksError(KEY_USAGE, f"The key {name} is not a 256-bit AES key.")

        metadata = _check_value(key)
        parameter = Gcm(b"", encode_aad(aad, metadata))
        output = bytes(self._session.encrypt(key.handle, MechanismType.CLOUDHSM_AES_GCM, plaintext, parameter))
        return Sealed(
            ciphertext=output[IV_BYTES:-TAG_BYTES], iv=output[:IV_BYTES], tag=output[-TAG_BYTES:], metadata=metadata
        )

    def decrypt(self, name: str, sealed: Sealed, aad: bytes) -> bytes:
        """Decrypt with the key that has the label and the check value in the metadata.

        Raises:
            XksError: ``InvalidCiphertextException`` if no such key decrypts it; see also :meth:`Sealed.check`.
        """
        sealed.check()
        parameter = Gcm(sealed.iv, encode_aad(aad, sealed.metadata))
        data = sealed.ciphertext + sealed.tag

        for key in self._find_keys(name):
            if _check_value(key) == sealed.metadata:
                try:
                    return bytes(self._session.decrypt(key.handle, MechanismType.AES_GCM, data, parameter))
                except HsmError as error:
                    # Two keys in 16 million have the same check value.
                    if error.code is not ReturnCode.AEAD_DECRYPT_FAILED:
                        raise

        raise XksError(
            CIPHERTEXT,
            f"The key {name} cannot decrypt this: "
            "the ciphertext, its metadata, initialization vector or tag, "
            "or the additional authenticated data is wrong.",
        )

    def _find_keys(self, name: str) -> Sequence[KeyInfo]:
        """Return the keys with a label, the newest last."""
        handles = self._session.find({Attribute.LABEL: name, Attribute.CLASS: ObjectClass.SECRET_KEY})
        found = [self._session.info(handle) for handle in handles]
        if not found:
            raise XksError(NO_KEY, f"The proxy's crypto user has no secret key with the label {name}.")
        return sorted(found, key=lambda key: (key.attributes.get(Attribute.CREATED, 0), key.handle))


def _spec(key: KeyInfo) -> str:
    key_type = KeyType(number(key.attributes, Attribute.KEY_TYPE))
    bits = 8 * key.value_length
    return f"{key_type.name}_{bits}"


def _check_value(key: KeyInfo) -> bytes:
    value = key.attributes.get(Attribute.CHECK_VALUE)
    if not isinstance(value, bytes):
        return b""
    return value


def check_health(cluster: Cluster, session: Session) -> dict[str, Any]:
    """Encrypt with a temporary key, and describe the proxy and its HSMs.

    Raises:
        HsmError: if no HSM works.
    """
    key = session.generate_key(MechanismType.AES_KEY_GEN, {Attribute.VALUE_LEN: 32})
    try:
        session.encrypt(key, MechanismType.CLOUDHSM_AES_GCM, os.urandom(32), Gcm(b"", b""))
    finally:
        session.destroy(key)

    # An unreachable HSM cannot report its type, but all HSMs have the same one.
    model = f"{cluster.settings.hsm_type} (hsmbridge {__version__})"
    fleet = []
    for hsm in existing_hsms(cluster):
        status = "ACTIVE" if hsm.membership.reachable else "UNAVAILABLE"
        fleet.append({"id": membership_of(hsm).identifier, "model": model, "healthStatus": status})

    return {
        "xksProxyFleetSize": 1,
        "xksProxyVendor": "hsmbridge",
        "xksProxyModel": f"hsmbridge xks {__version__}",
        "ekmVendor": "hsmbridge",
        "ekmFleetDetails": fleet[:_MAX_LISTED_HSMS],
    }
