"""Keys and certificates as the HSM holds them, with who sees and manages a key. No door decides this itself."""

from __future__ import annotations

from dataclasses import dataclass, field
from functools import cached_property
from types import MappingProxyType

from bridge.engine.errors import HsmError, ReturnCode
from bridge.engine.keys.attribute_rules import SECRET_VALUES
from bridge.engine.keys.attributes import Attribute, Attributes, KeyType, ObjectClass, number
from bridge.engine.keys.material import Key, load
from bridge.engine.model.quorum import NO_QUORUM, KeyQuorum


@dataclass(frozen=True)
class HsmObject:
    """One key; a changed key is a new instance.

    Attributes:
        handle: unique in its HSM, and never reused.
        owner: the name of the crypto user who created it.
        shared_with: the names of the other crypto users who may use it.
        material: PKCS#8 DER of a private key, SubjectPublicKeyInfo DER of a public one, the bytes of a secret key.
        version: grows with each change in a cluster, where the newest wins; mostly the time in microseconds.
    """

    handle: int
    owner: str
    attributes: Attributes
    material: bytes = field(repr=False)
    shared_with: frozenset[str] = frozenset()
    quorum: KeyQuorum = NO_QUORUM
    version: int = 0

    def __post_init__(self) -> None:
        if not self.attributes.keys().isdisjoint(SECRET_VALUES):
            raise AssertionError("secret values belong in material")
        object.__setattr__(self, "attributes", MappingProxyType(dict(self.attributes)))

    @cached_property
    def key(self) -> Key:
        """The parsed key."""
        return load(self.object_class, self.material)

    @cached_property
    def allowed(self) -> frozenset[Attribute]:
        """The attributes that are true, for quick checks of what the key may do."""
        return frozenset({name for name, value in self.attributes.items() if value is True})

    @cached_property
    def object_class(self) -> ObjectClass:
        """Public, private or secret key."""
        return ObjectClass(number(self.attributes, Attribute.CLASS))

    @cached_property
    def key_type(self) -> KeyType:
        """The algorithm family that the key belongs to."""
        return KeyType(number(self.attributes, Attribute.KEY_TYPE))

    @property
    def label(self) -> str:
        """The key's label, which may be empty."""
        return str(self.attributes[Attribute.LABEL])

    def __str__(self) -> str:
        return describe(self.handle, self.label)


@dataclass(frozen=True)
class Certificate:
    """An X.509 certificate with the fields of PKCS#11; ``value`` and ``subject`` are required, in DER.

    A date is eight digits or empty. The handle is unique among keys and certificates; 0 for a new one.
    """

    handle: int
    value: bytes
    subject: bytes
    label: str = ""
    id: bytes = b""
    issuer: bytes = b""
    serial_number: bytes = b""
    public_key_info: bytes = b""
    start_date: bytes = b""
    end_date: bytes = b""


def describe(handle: int, label: str) -> str:
    """Name a key in a message: its label, if it has one, and its reference as the CloudHSM CLI prints it."""
    reference = f"0x{handle:016x}"
    if label:
        return f"key {label!r} ({reference})"
    return f"key {reference}"


def is_visible(obj: HsmObject, user: str) -> bool:
    """Return whether a crypto user sees a key: own keys, shared keys, and every public key."""
    return obj.owner == user or user in obj.shared_with or obj.object_class is ObjectClass.PUBLIC_KEY


def require_owner(obj: HsmObject, user: str) -> None:
    """Refuse to manage, wrap or derive from a key that somebody else owns.

    Raises:
        HsmError: ``ACTION_PROHIBITED``.
    """
    if obj.owner != user:
        raise HsmError(
            ReturnCode.ACTION_PROHIBITED,
            f"Only its owner, crypto user {obj.owner!r}, shares, changes, destroys, exports or derives from {obj}.",
        )
