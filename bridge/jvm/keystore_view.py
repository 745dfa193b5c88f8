"""What a tool finds in the CloudHSM keystore that it has loaded. Looking at it records no finding."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Any, NamedTuple

from bridge.engine import Attribute, ObjectClass


class Key(NamedTuple):
    """A key of the HSM. ``filter`` selects it in a command; ``is_certified`` says that the file has its certificate."""

    label: str
    filter: str
    object_class: ObjectClass
    is_extractable: bool
    is_certified: bool
    public_key: bytes


class KeystoreView:
    """Wraps ``io.hsmbridge.spi.KeyStoreView``. Its searches raise Java's ``HsmException``."""

    def __init__(self, view: Any) -> None:
        self._view = view

    def with_label(self, label: str) -> list[Key]:
        """Return the keys of all classes with a label."""
        return _keys(self._view.withLabel(label))

    def of_class(self, object_class: ObjectClass) -> list[Key]:
        """Return the keys of a class that the user sees."""
        return _keys(self._view.ofClass(int(object_class)))

    def half_of(self, public_key: bytes, object_class: ObjectClass) -> Key | None:
        """Return the private or the public key of a pair."""
        pair = _keys(self._view.withPublicKey(public_key))
        return next((key for key in pair if key.object_class is object_class), None)

    def certificate(self, alias: str) -> bytes | None:
        """Return the first certificate that the file has under an alias, whichever key it is for."""
        chain = self._view.chain(alias)
        return bytes(chain[0].getEncoded()) if chain else None


def _keys(found: Iterable[Any]) -> list[Key]:
    return [_key(each) for each in found]


def _key(found: Any) -> Key:
    attributes = found.attributes()
    return Key(
        label=str(attributes[Attribute.LABEL.name]),
        filter=str(found.filter()),
        object_class=ObjectClass(int(attributes[Attribute.CLASS.name])),
        is_extractable=bool(attributes.get(Attribute.EXTRACTABLE.name)),
        is_certified=bool(found.isCertified()),
        public_key=bytes(attributes.get(Attribute.PUBLIC_KEY_INFO.name) or b""),
    )
