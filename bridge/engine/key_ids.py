"""Notice keys that share an ID, which AWS's older type of HSM refused."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from contextlib import suppress

from bridge.engine.attributes import Attribute, ObjectClass, Value
from bridge.engine.errors import HsmError
from bridge.engine.objects import HsmObject
from bridge.engine.session_context import Context


def record_reused_ids(context: Context, new: Sequence[HsmObject]) -> None:
    """Record it if a new token key has the ID of another; call it in the transaction that adds the keys.

    Public keys do not count, because they have the ID of their private key. Only a key with an ID costs a search.
    """
    ids = _ids_of(new)
    if not ids or context.rules.internal:
        return

    handles = {obj.handle for obj in new}
    stored: list[Value] = []
    with suppress(HsmError):  # a damaged record must not keep a new key out
        stored = _ids_of(obj for obj in context.hsm.all() if obj.handle not in handles)
    if len(set(ids)) < len(ids) or not set(ids).isdisjoint(stored):
        context.use_addition("id-in-use")


def _ids_of(objects: Iterable[HsmObject]) -> list[Value]:
    return [
        identifier
        for obj in objects
        if (identifier := obj.attributes.get(Attribute.ID)) and obj.object_class is not ObjectClass.PUBLIC_KEY
    ]
