"""The methods with which a test creates and finds the keys of its HSM."""

from __future__ import annotations

from collections.abc import Buffer, Sequence
from contextlib import closing
from functools import cached_property
from itertools import chain
from typing import Literal, override

from cryptography import x509
from cryptography.hazmat.primitives.asymmetric.types import PrivateKeyTypes, PublicKeyTypes

from bridge.client.machine_files import CERTIFICATE_FILES
from bridge.cluster import Cluster
from bridge.engine import Attribute, HsmError, KeyInfo, ObjectClass, ReturnCode, Session
from bridge.engine.keys import material
from bridge.engine.keys.attributes import Attributes
from bridge.engine.operations.search import describe_keys
from bridge.importing.certificates import Certificate
from bridge.importing.passwords import Passwords
from bridge.importing.reading import read
from bridge.spellings import similar
from bridge.system.path_checks import is_file
from bridge.testing.hsm import TemporaryHsm
from bridge.testing.keys.creation import add_key, chain_for, read_line, type_and_size
from bridge.testing.keys.key import Key, as_text, chain_of
from bridge.testing.patches import unpatched
from bridge.testing.process_sessions import run_as
from bridge.twin.certificates import KEYSTORE

__tracebackhide__ = True  # pytest would print the bytes of a key

_SESSION_KEYS = (
    "A session key belongs to the provider, library or session that has made it, and nobody else sees it. "
    "To find a key here, create it with TOKEN true."
)


class HsmWithKeys(TemporaryHsm):
    """These methods are the test's own hand: they cause no finding, and count as no operation.

    They see the persistent keys of all users, and no session key. Each raises :class:`HsmError` with a remedy.
    """

    def create_key(self, label: str, description: str) -> Key:
        """Create a persistent key or pair. The description is the value of a line ``key.LABEL``.

        >>> cloudhsm.create_key("receipts", "ec secp256r1 extractable=false")
        """
        with unpatched(is_frequent=False):
            return self._add_key("create_key", label, as_text("description", description))

    def import_key(
        self,
        label: str,
        key: PrivateKeyTypes | PublicKeyTypes | Buffer,
        options: str = "",
        *,
        key_type: Literal["aes", "des3", "hmac"] = "aes",
        certificates: Sequence[x509.Certificate] = (),
    ) -> Key:
        """Import a key of ``cryptography``, or the bytes of a secret key, as a persistent key or pair.

        Args:
            options: those of a line ``key.LABEL``, such as ``"extractable=false"``.
            key_type: that of the bytes.
            certificates: the chain of a private key, its own first. Without one, it gets a new certificate.
        """
        with unpatched(is_frequent=False):
            value, kind = type_and_size(key, key_type)
            description = f"{kind} {as_text('options', options)}"
            return self._add_key("import_key", label, description, value, chain_for(value, certificates))

    def _add_key(
        self,
        method: str,
        label: str,
        description: str,
        value: material.Key | None = None,
        certificates: Sequence[Certificate] = (),
    ) -> Key:
        label = as_text("label", label)
        line = read_line(method, label, description, self.user)
        with closing(Cluster(self.home)) as cluster:
            added = add_key(cluster.first(), line, self.properties, self._certificates, value, certificates)

        self._issued[added.key.handle] = added.chain
        return self._key(label, added.key.owner, added.key.handle)

    def key(self, label: str) -> Key:
        """Return the persistent key with a label. Of a pair whose halves share it, return the private key."""
        label = as_text("label", label)
        found = self._find({Attribute.LABEL: label})
        if len(found) == 1:
            return found[0]
        if found:
            message = f"{len(found)} keys have the label {label!r}: choose one from keys()."
            raise HsmError(ReturnCode.ARGUMENTS_BAD, message)

        labels = {each.label.lower(): each.label for each in self.keys()}
        nearest = f"The nearest is {labels[meant]!r}. " if (meant := similar(label, labels)) else ""
        message = f"No persistent key has the label {label!r}. {nearest}{_SESSION_KEYS}"
        raise HsmError(ReturnCode.OBJECT_HANDLE_INVALID, message)

    def keys(self) -> list[Key]:
        """Return all persistent keys, sorted by label. A pair is one key, with the label of its private half."""
        return sorted(self._find({}), key=lambda key: (key.label, key.handle))

    @override
    @unpatched(is_frequent=False)
    def operations(self, label: str) -> dict[str, int]:
        """Return what programs have done with the keys of a label in this test, such as ``{"sign": 2}``."""
        return super().operations(as_text("label", label))

    def _find(self, template: Attributes) -> list[Key]:
        found = self._process.call(run_as, str(self.home), "", _describe, template)
        private = [each for each in found if each.attributes[Attribute.CLASS] == ObjectClass.PRIVATE_KEY]
        in_pairs = {each.attributes[Attribute.PUBLIC_KEY_INFO] for each in private}
        return [
            self._key(str(attributes[Attribute.LABEL]), owner, handle)
            for handle, owner, _, attributes, *_ in found
            if attributes[Attribute.CLASS] != ObjectClass.PUBLIC_KEY
            or attributes[Attribute.PUBLIC_KEY_INFO] not in in_pairs
        ]

    def _key(self, label: str, owner: str, handle: int) -> Key:
        return Key(label, owner, handle, self._process, str(self.home), self._chain)

    @cached_property
    def _issued(self) -> dict[int, Sequence[Certificate]]:
        """The chains of the keys that this test has added, by handle. An hsm1.medium has no storage for them."""
        return {}

    def _chain(self, handle: int, public_key: bytes) -> Sequence[Certificate]:
        return self._issued.get(handle) or chain_of(public_key, self._certificates())

    def _certificates(self) -> list[Certificate]:
        stored = self._process.call(run_as, str(self.home), "", _stored_certificates)
        certificates = [*chain.from_iterable(self._issued.values()), *map(Certificate, stored)]

        for file in filter(is_file, (self.home / CERTIFICATE_FILES["keystore"], self.home / KEYSTORE)):
            source = read(file, Passwords(self.properties.keystore_password), lambda *_: None)
            certificates += chain.from_iterable(source.chains.values())
        return certificates


def _describe(session: Session, template: Attributes) -> list[KeyInfo]:
    return describe_keys(session, session.find(template))


def _stored_certificates(session: Session) -> list[bytes]:
    return [each.value for each in session.certificates()]
