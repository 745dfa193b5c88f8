"""The operation that changes the attributes of a key."""

from __future__ import annotations

from dataclasses import replace

from bridge.engine.keys.attributes import Attribute, Attributes
from bridge.engine.model.audit import Entry, Opcode
from bridge.engine.model.objects import HsmObject, require_owner
from bridge.engine.model.quorum import Approval, Service
from bridge.engine.model.templates import change
from bridge.engine.operations.approvals import approve
from bridge.engine.operations.context import Part
from bridge.engine.operations.key_names import record_reused_labels
from bridge.engine.operations.marks import operation
from bridge.engine.operations.new_keys import put_keys, require_free_label


class KeyChanges(Part):
    """The owner changes a key; one with quorum values needs an approval for ``KEY_MANAGEMENT``."""

    @operation(later=1)
    def set_attributes(self, handle: int, template: Attributes, approval: Approval | None = None) -> None:
        """Change attributes in one transaction, as :func:`bridge.engine.model.templates.change` allows.

        ``TOKEN`` true makes a session key persistent. An admin sets only ``TRUSTED``, on any token key and without an
        approval.

        Raises:
            HsmError: ``ACTION_PROHIBITED`` if the key is another crypto user's or is not modifiable, or if an admin
                changes another attribute than ``TRUSTED``.
            HsmError: ``ATTRIBUTE_TYPE_INVALID`` for a secret value, or an attribute that the key's class lacks.
            HsmError: ``ATTRIBUTE_READ_ONLY`` if the attribute cannot change, or not to this value.
            HsmError: ``ATTRIBUTE_VALUE_INVALID`` for an invalid value; with the rule ``unique_labels``, also if a key
                becomes persistent under a label that is in use.
            HsmError: ``DEVICE_MEMORY`` or ``FUNCTION_FAILED`` if a key cannot become persistent, as for a new token
                key.
        """
        with self._context.audit(Opcode.MODIFY_OBJECT, key=handle) as entry:
            user = self._context.viewer()

            with self._context.session.key_lock():
                own = self._context.session.get(handle)
                if own is not None:
                    entry.set_key(own)
                    self._change_session_key(own, template, entry)
                    return

            with self._context.transaction(entry) as transaction:
                obj = self._context.key(handle, user)
                entry.set_key(obj)
                if user is None:
                    attributes = change(obj, template, by_admin=True)
                else:
                    require_owner(obj, user)
                    attributes = change(obj, template, fixed=self._hsm.profile.fixed_on(obj.key_type))
                    approve(self._context, transaction, approval, Service.KEY_MANAGEMENT, obj)

                changed = replace(obj, attributes=attributes)
                if changed.label != obj.label:
                    record_reused_labels(self._context, [changed])
                transaction.put(changed)

    def _change_session_key(self, own: HsmObject, template: Attributes, entry: Entry) -> None:
        session = self._context.session
        attributes = change(own, template, fixed=self._hsm.profile.fixed_on(own.key_type))
        changed = replace(own, attributes=attributes)

        if not changed.attributes[Attribute.TOKEN]:
            self._hsm.record(entry)
            session.put(own.owner, [changed])
            return

        with self._context.transaction(entry) as transaction:
            if self._context.rules.unique_labels:
                require_free_label(changed, self._hsm.keys_with_label(changed.label))
            put_keys(self._context, transaction, [changed])
        session.remove(own.handle)
        with session.program as program:
            program.missing_keys.stored(own.handle)
