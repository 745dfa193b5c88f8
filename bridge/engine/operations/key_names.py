"""Notice persistent keys that share an ID or a label."""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial

from bridge.engine.keys.attributes import Attribute, ObjectClass
from bridge.engine.model.objects import HsmObject, is_visible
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


def record_reused_labels(context: Context, named: Sequence[HsmObject]) -> None:
    """Record it if a token key gets a label by which its owner finds another key, but for the other half of its pair.

    Call it in the transaction that adds or changes the keys.
    """
    if context.rules.internal:
        return

    for obj in named:
        if obj.label and context.hsm.has_key_with_label(obj.label, partial(_is_rival, obj)):
            context.record_finding("label-in-use")


def _is_rival(obj: HsmObject, other: HsmObject) -> bool:
    public_key = obj.attributes.get(Attribute.PUBLIC_KEY_INFO)
    has_same_public_key = public_key is not None and other.attributes.get(Attribute.PUBLIC_KEY_INFO) == public_key
    is_other_half = has_same_public_key and other.object_class is not obj.object_class
    return other.handle != obj.handle and is_visible(other, obj.owner) and not is_other_half
