"""Notice keys that share an ID, which AWS's older type of HSM refused."""

from __future__ import annotations

from collections.abc import Sequence

from bridge.engine.keys.attributes import Attribute, ObjectClass
from bridge.engine.model.objects import HsmObject
from bridge.engine.operations.context import Context


def record_reused_ids(context: Context, new: Sequence[HsmObject]) -> None:
    """Record it if a new token key has the ID of another; call it in the transaction that adds the keys.

    Public keys do not count, because they have the ID of their private key.
    """
    if context.rules.internal:
        return

    taken = set()
    for obj in new:
        identifier = obj.attributes.get(Attribute.ID)
        if not identifier or obj.object_class is ObjectClass.PUBLIC_KEY:
            continue
        if identifier in taken or context.hsm.handles_with_id(identifier) - {obj.handle}:
            context.record_finding("id-in-use")
        taken.add(identifier)
