"""The HSM's keys as KMS names and uses them, their ciphertexts, and the health of the HSM."""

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
from bridge.cluster.members import existing_hsms, membership_of
from bridge.engine import HsmError, ReturnCode, Session
from bridge.engine.attributes import Attribute, KeyType, ObjectClass, number
from bridge.engine.key_search import KeyInfo
from bridge.engine.mechanisms import MechanismType
from bridge.engine.mechanisms.gcm import IV_BYTES
from bridge.engine.parameters import Gcm

_MOST_HSMS = 10
"""That the description of the HSMs has."""

SPEC = "AES_256"
"""The only keys that KMS uses."""

TAG_BYTES = 16
_IV_BYTES = (12, 16)
_MOST_METADATA = 20
_MOST_AAD = 2**16 - 1

_USES = (
    *(Attribute.ENCRYPT, Attribute.DECRYPT, Attribute.WRAP, Attribute.UNWRAP),
    *(Attribute.SIGN, Attribute.VERIFY, Attribute.DERIVE),
)


class Sealed(NamedTuple):
    """A ciphertext, with the names of the specification.

    The ciphertext is as long as the plaintext, the HSM made the IV, and the tag has 16 bytes. ``metadata`` tells which
    key it was; see :class:`bridge.aws.xks.keys.ExternalKeys`.
    """

    ciphertext: bytes
    iv: bytes
    tag: bytes
    metadata: bytes = b""

    def check(self) -> None:
        """Refuse parts of a length that none has."""
        if len(self.metadata) > _MOST_METADATA:
            raise XksError(VALIDATION, f"ciphertextMetadata has more than {_MOST_METADATA} bytes.")
        if len(self.iv) not in _IV_BYTES or len(self.tag) != TAG_BYTES:
            raise XksError(CIPHERTEXT, "The initialization vector has 12 or 16 bytes, and the tag 16.")

    def integrity_value(self, aad: bytes) -> bytes:
        """Return the hash by which KMS sees that nothing was damaged on the way (specification, appendix C)."""
        return hashlib.sha256(aad + self.metadata + self.iv + self.ciphertext + self.tag).digest()


def sealed_in(fields: Fields) -> Sealed:
    """Return the ciphertext in a request or an answer."""
    return Sealed(
        fields.data("ciphertext"),
        fields.data("initializationVector"),
        fields.data("authenticationTag"),
        fields.optional_data("ciphertextMetadata"),
    )


def authenticated(aad: bytes, metadata: bytes) -> bytes:
    """Return what the HSM authenticates; with the lengths in it, neither part can be taken for the other."""
    if len(aad) > _MOST_AAD:
        raise XksError(UNSUPPORTED, f"additionalAuthenticatedData has more than {_MOST_AAD} bytes.")
    return struct.pack(">H", len(aad)) + aad + bytes([len(metadata)]) + metadata


class ExternalKeys:
    """The secret keys that a session sees, by their labels.

    Of several with one label the newest encrypts, and each decrypts what it has encrypted: so a key is rotated. The
    metadata of a ciphertext is its key's check value, which is the same wherever the key is copied to.
    """

    def __init__(self, session: Session) -> None:
        self._session = session

    def describe(self, name: str) -> tuple[str, Sequence[str]]:
        """Return the type of the key that encrypts, and what it may do."""
        newest = self._all(name)[-1]
        return _spec(newest), [use.name for use in _USES if newest.attributes.get(use)]

    def encrypt(self, name: str, plaintext: bytes, aad: bytes) -> Sealed:
        """Encrypt with the newest key of a name."""
        key = self._all(name)[-1]
        if _spec(key) != SPEC:
            raise XksError(KEY_USAGE, f"The key {name} is no 256-bit AES key.")
        metadata = _check_value(key)
        parameter = Gcm(b"", authenticated(aad, metadata))
        made = bytes(self._session.encrypt(key.handle, MechanismType.CLOUDHSM_AES_GCM, plaintext, parameter))
        return Sealed(made[IV_BYTES:-TAG_BYTES], made[:IV_BYTES], made[-TAG_BYTES:], metadata)

    def decrypt(self, name: str, sealed: Sealed, aad: bytes) -> bytes:
        """Decrypt with the key of a name that encrypted."""
        sealed.check()
        parameter = Gcm(sealed.iv, authenticated(aad, sealed.metadata))
        for key in self._all(name):
            if _check_value(key) == sealed.metadata:
                try:
                    data = sealed.ciphertext + sealed.tag
                    return bytes(self._session.decrypt(key.handle, MechanismType.AES_GCM, data, parameter))
                except HsmError as error:
                    # Two keys in 16 million have the same check value.
                    if error.code is not ReturnCode.AEAD_DECRYPT_FAILED:
                        raise
        raise XksError(
            CIPHERTEXT,
            "The ciphertext, its metadata, initialization vector or tag, or the additional authenticated data are not "
            f"those of an encryption with the key {name}.",
        )

    def _all(self, name: str) -> Sequence[KeyInfo]:
        """Return the keys of a name, the newest last."""
        handles = self._session.find({Attribute.LABEL: name, Attribute.CLASS: ObjectClass.SECRET_KEY})
        found = [self._session.info(handle) for handle in handles]
        if not found:
            raise XksError(NO_KEY, f"The proxy's crypto user has no secret key with the label {name}.")
        return sorted(found, key=lambda key: (key.attributes.get(Attribute.CREATED, 0), key.handle))


def _spec(key: KeyInfo) -> str:
    return f"{KeyType(number(key.attributes, Attribute.KEY_TYPE)).name}_{8 * key.value_length}"


def _check_value(key: KeyInfo) -> bytes:
    value = key.attributes.get(Attribute.CHECK_VALUE)
    return value if isinstance(value, bytes) else b""


def health(cluster: Cluster, session: Session) -> dict[str, Any]:
    """Encrypt with a key made for it, and describe the proxy and its HSMs; raises HsmError if none encrypts."""
    key = session.generate_key(MechanismType.AES_KEY_GEN, {Attribute.VALUE_LEN: 32})
    try:
        session.encrypt(key, MechanismType.CLOUDHSM_AES_GCM, os.urandom(32), Gcm(b"", b""))
    finally:
        session.destroy(key)
    # An HSM that cannot be reached does not tell its type, and all have the same.
    model = f"{cluster.settings.hsm_type} (hsmbridge {__version__})"
    fleet = [
        {
            "id": membership_of(hsm).identifier,
            "model": model,
            "healthStatus": "ACTIVE" if hsm.membership.reachable else "UNAVAILABLE",
        }
        for hsm in existing_hsms(cluster)
    ]
    return {
        "xksProxyFleetSize": 1,
        "xksProxyVendor": "hsmbridge",
        "xksProxyModel": f"hsmbridge xks {__version__}",
        "ekmVendor": "hsmbridge",
        "ekmFleetDetails": fleet[:_MOST_HSMS],
    }
