"""Who sees a key, and who may manage it. No door decides this itself."""

from __future__ import annotations

from bridge.engine.errors import HsmError, ReturnCode
from bridge.engine.keys.attributes import ObjectClass
from bridge.engine.model.objects import HsmObject


def is_visible(obj: HsmObject, user: str) -> bool:
    """Return whether a crypto user sees a key: own keys, shared keys, and every public key."""
    return obj.owner == user or user in obj.shared_with or obj.object_class is ObjectClass.PUBLIC_KEY


def require_owner(obj: HsmObject, user: str) -> None:
    """Refuse to manage, wrap or derive from a key that somebody else owns: ``ACTION_PROHIBITED``."""
    if obj.owner != user:
        raise HsmError(
            ReturnCode.ACTION_PROHIBITED,
            f"Only its owner, crypto user {obj.owner!r}, shares, changes, destroys, exports or derives from {obj}.",
        )
