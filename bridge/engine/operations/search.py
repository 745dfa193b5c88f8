"""Operations that find and describe keys."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from itertools import accumulate
from typing import NamedTuple

from bridge.engine.errors import HsmError, ReturnCode
from bridge.engine.keys.attribute_rules import SECRET_VALUES
from bridge.engine.keys.attributes import Attribute, Attributes, ObjectClass
from bridge.engine.model.audit import Opcode
from bridge.engine.model.objects import HsmObject, is_visible
from bridge.engine.model.quorum import NO_QUORUM, KeyQuorum
from bridge.engine.operations.context import Part
from bridge.engine.operations.marks import operation

_MAX_LABEL_BYTES = 500_000
"""Of one page of labels, so that it fits a message of every door."""


class KeyInfo(NamedTuple):
    """The description of a key; ``value_length`` is the size of its stored value (see :class:`HsmObject`)."""

    handle: int
    owner: str
    shared_with: frozenset[str]
    attributes: Attributes
    value_length: int
    quorum: KeyQuorum = NO_QUORUM


class KeySearch(Part):
    """A crypto user sees own, shared and public keys; an admin sees all token keys."""

    @operation(quick=True)
    def find(self, template: Attributes) -> list[int]:
        """Return the sorted handles of the keys that match a template.

        Raises:
            HsmError: ``ATTRIBUTE_SENSITIVE`` if the template has a secret value.
            HsmError: ``FUNCTION_FAILED`` if a matching token key fails the key availability check.
            HsmError: ``DEVICE_ERROR`` if a stored key that might match was tampered with.
        """
        with self._context.audit_refusals(Opcode.FIND_OBJECTS):
            user = self._context.viewer()
            if SECRET_VALUES & template.keys():
                raise HsmError(ReturnCode.ATTRIBUTE_SENSITIVE, "Keys cannot be found by their secret value.")

            # A client that notes its program's searches also makes others, and answers some from its cache.
            if self._context.rules.program is None:
                self._context.count("find")

            label = template.get(Attribute.LABEL)
            if not isinstance(label, str):
                label = None
            found = self._search(user, lambda obj: template.items() <= obj.attributes.items(), label)
            if label and not found:
                with self._context.session.program as program:
                    program.missing_keys.not_found(label)
            return sorted(obj.handle for obj in found)

    @operation(quick=True)
    def revision(self) -> str:
        """Return a text that changes whenever this session's keys may have changed."""
        session = self._context.session
        with self._context.audit_refusals(Opcode.FIND_OBJECTS):
            self._context.viewer()
        return f"{session.number}.{session.version}.{self._hsm.generation}"

    def labels(self, after: str) -> list[str]:
        """Return the next page of the sorted, distinct labels of private and secret keys; empty at the end.

        Args:
            after: the last label of the previous page, or empty to begin.

        Raises:
            HsmError: ``FUNCTION_FAILED`` or ``DEVICE_ERROR``, as :meth:`find`.
        """
        return self._label_page(after, of_public_keys=False)

    def public_labels(self, after: str) -> list[str]:
        """Like :meth:`labels`, for public keys."""
        return self._label_page(after, of_public_keys=True)

    def _label_page(self, after: str, *, of_public_keys: bool) -> list[str]:
        def matches(obj: HsmObject) -> bool:
            is_public = obj.object_class is ObjectClass.PUBLIC_KEY
            return obj.label > after and is_public == of_public_keys

        with self._context.audit_refusals(Opcode.FIND_OBJECTS):
            user = self._context.viewer()
            found = self._search(user, matches)

        labels = sorted({obj.label for obj in found})
        sizes = accumulate(len(label.encode()) for label in labels)
        return [label for label, size in zip(labels, sizes, strict=True) if size <= _MAX_LABEL_BYTES]

    def _search(
        self, user: str | None, matches: Callable[[HsmObject], bool], label: str | None = None
    ) -> list[HsmObject]:
        """Return the matching keys that a user sees; ``label`` narrows the search."""
        # Session keys first: one that becomes persistent meanwhile is then seen at least once.
        own = self._context.session.all()
        self._hsm.refresh()
        if label is None:
            token = self._hsm.all()
        else:
            token = self._hsm.keys_with_label(label)

        found = {}
        for obj in (*own, *token):
            if (user is None or is_visible(obj, user)) and matches(obj):
                found[obj.handle] = obj

        # Only token keys have copies to check.
        persistent = []
        for obj in token:
            if match := found.pop(obj.handle, None):
                persistent.append(match)
        available = self._context.filter_available(persistent)
        return [*found.values(), *available]

    @operation(quick=True)
    def attributes(self, handle: int) -> Attributes:
        """Return all attributes of a key but the secret values.

        Raises:
            HsmError: ``OBJECT_HANDLE_INVALID`` if the user sees no such key, ``DEVICE_ERROR`` if it was tampered with.
        """
        return self._visible_key(handle).attributes

    @operation(quick=True, name="keyInfo")
    def info(self, handle: int) -> KeyInfo:
        """Return the description of a key.

        Raises:
            HsmError: as :meth:`attributes`.
        """
        obj = self._visible_key(handle)
        return KeyInfo(obj.handle, obj.owner, obj.shared_with, obj.attributes, len(obj.material), obj.quorum)

    def _visible_key(self, handle: int) -> HsmObject:
        with self._context.audit_refusals(Opcode.GET_ATTRIBUTES, handle):
            user = self._context.viewer()
            return self._context.key(handle, user)


def describe_keys(session: KeySearch, handles: Iterable[int]) -> list[KeyInfo]:
    """Describe keys that were found, skipping those that were deleted since."""
    found = []
    for handle in handles:
        try:
            found.append(session.info(handle))
        except HsmError as error:
            if error.code is not ReturnCode.OBJECT_HANDLE_INVALID:
                raise
    return found
