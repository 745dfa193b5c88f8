"""The operation that destroys a key."""

from __future__ import annotations

from bridge.engine.errors import HsmError, ReturnCode
from bridge.engine.keys.attributes import Attribute
from bridge.engine.model.audit import Opcode
from bridge.engine.model.objects import HsmObject, require_owner
from bridge.engine.operations.context import Part
from bridge.engine.operations.marks import operation


class KeyDeletion(Part):
    """Only the owner destroys a key; it needs no approval."""

    @operation(quick=True)
    def destroy(self, handle: int) -> bool:
        """Destroy a key, and return whether it was persistent.

        Raises:
            HsmError: ``ACTION_PROHIBITED`` if it is somebody else's, or its attribute ``DESTROYABLE`` is false.
        """
        with self._context.audit(Opcode.TOMBSTONE_OBJECT, key=handle) as entry:
            user = self._context.crypto_user()
            self._context.count("destroy")

            with self._context.session.key_lock():
                own = self._context.session.get(handle)
                if own is not None:
                    entry.opcode = Opcode.DESTROY_OBJECT
                    entry.set_key(own)
                    _require_destroyable(own)
                    self._hsm.record(entry)
                    self._context.session.remove(handle)
                    return False

            with self._context.transaction(entry) as transaction:
                obj = self._context.key(handle, user)
                entry.set_key(obj)
                require_owner(obj, user)
                _require_destroyable(obj)
                transaction.delete(obj)
            return True


def _require_destroyable(obj: HsmObject) -> None:
    if Attribute.DESTROYABLE not in obj.allowed:
        raise HsmError(ReturnCode.ACTION_PROHIBITED, f"The attribute DESTROYABLE of {obj} is false.")
