"""Find and describe keys, as a session's operations."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from itertools import accumulate
from typing import NamedTuple

from bridge.engine import policy
from bridge.engine.attributes import SECRET_VALUES, Attribute, Attributes, ObjectClass
from bridge.engine.audit import Opcode
from bridge.engine.errors import HsmError, ReturnCode
from bridge.engine.objects import HsmObject
from bridge.engine.operation_marks import operation
from bridge.engine.quorum import NO_QUORUM, KeyQuorum
from bridge.engine.session_context import Part

_MOST_LABELS = 500_000
"""Bytes of the labels that are returned at once, which fit a message of every door."""


class KeyInfo(NamedTuple):
    """The description of a key, for users who see it.

    ``value_length`` is in bytes: of a secret key itself, a private key in PKCS#8, a public one with its algorithm.
    """

    handle: int
    owner: str
    shared_with: frozenset[str]
    attributes: Attributes
    value_length: int
    quorum: KeyQuorum = NO_QUORUM


class KeySearch(Part):
    """The keys that a session sees: of a crypto user the own ones, shared ones and public ones; of an admin all."""

    def find(self, template: Attributes) -> list[int]:
        """Find the keys that have all attributes of a template; return their handles in ascending order.

        Raises ``DEVICE_ERROR`` if a stored key was tampered with, and ``ATTRIBUTE_SENSITIVE`` if the template asks for
        a secret value.
        """
        with self._context.refusals(Opcode.FIND_OBJECTS):
            user = self._context.viewer()
            if SECRET_VALUES & template.keys():
                raise HsmError(ReturnCode.ATTRIBUTE_SENSITIVE, "Keys cannot be found by their secret value.")
            self._context.count("find")
            label = template.get(Attribute.LABEL)
            found = self._search(
                user, lambda obj: template.items() <= obj.attributes.items(), label if isinstance(label, str) else None
            )
            return sorted(obj.handle for obj in found)

    @operation(quick=True)
    def revision(self) -> str:
        """Return a text that changes whenever the keys may have changed that this session sees."""
        session = self._context.session
        with self._context.refusals(Opcode.FIND_OBJECTS):
            self._context.viewer()
        return f"{session.number}.{session.version}.{self._hsm.generation}"

    def labels(self, after: str) -> list[str]:
        """Return the next labels of private and secret keys, each once, ascending, and as many as fit one message.

        ``after`` is the last label of the call before, or empty to begin. The list is empty if there are no more.
        """
        with self._context.refusals(Opcode.FIND_OBJECTS):
            found = self._search(
                self._context.viewer(),
                lambda obj: obj.label > after and obj.object_class is not ObjectClass.PUBLIC_KEY,
            )
        labels = sorted({obj.label for obj in found})
        sizes = accumulate(len(label.encode()) for label in labels)
        return [label for label, size in zip(labels, sizes, strict=True) if size <= _MOST_LABELS]

    def _search(self, user: str | None, fits: Callable[[HsmObject], bool], label: str | None = None) -> list[HsmObject]:
        """Return the keys that a user sees and that fit; only those of a label, if there is one."""
        # Session keys first: one that becomes persistent meanwhile is then seen in one place at least.
        own = self._context.session.all()
        self._hsm.refresh()
        token = self._hsm.all() if label is None else self._hsm.keys_with_label(label)
        found = {obj.handle: obj for obj in (*own, *token) if (user is None or policy.visible(obj, user)) and fits(obj)}
        persistent = [found.pop(obj.handle) for obj in token if obj.handle in found]
        return [*found.values(), *self._context.available(persistent)]

    @operation(quick=True)
    def attributes(self, handle: int) -> Attributes:
        """Return all attributes of a key but the secret values; raises ``OBJECT_HANDLE_INVALID``, ``DEVICE_ERROR``."""
        return self._seen(handle).attributes

    @operation(quick=True, name="keyInfo")
    def info(self, handle: int) -> KeyInfo:
        """Return what the user may know of a key; raises as :meth:`attributes`."""
        obj = self._seen(handle)
        return KeyInfo(obj.handle, obj.owner, obj.shared_with, obj.attributes, len(obj.material), obj.quorum)

    def _seen(self, handle: int) -> HsmObject:
        with self._context.refusals(Opcode.GET_ATTRIBUTES, handle):
            return self._context.key(handle, self._context.viewer())


def describe_keys(session: KeySearch, handles: Iterable[int]) -> list[KeyInfo]:
    """Return what the user may know of keys that were found, without those that were deleted since."""
    found = []
    for handle in handles:
        try:
            found.append(session.info(handle))
        except HsmError as error:
            if error.code is not ReturnCode.OBJECT_HANDLE_INVALID:
                raise
    return found
