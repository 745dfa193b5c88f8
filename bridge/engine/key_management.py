"""Operations that generate, import, change, share and destroy keys."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from dataclasses import replace

from bridge.engine import access_rules
from bridge.engine.attribute_templates import GENERATED, IMPORTED, change
from bridge.engine.attributes import SECRET_VALUES, Attribute, Attributes, KeyType, key_type_of
from bridge.engine.audit_records import Entry, Opcode
from bridge.engine.errors import HsmError, ReturnCode
from bridge.engine.key_creation import add_keys, new_key, put_keys, with_access, with_shares
from bridge.engine.key_import import import_value
from bridge.engine.key_usage_checks import check_mechanism
from bridge.engine.mechanisms import MECHANISMS, Mechanism, MechanismType, mechanism
from bridge.engine.objects import HsmObject
from bridge.engine.operation_flags import operation
from bridge.engine.quorum import NO_QUORUM, Approval, KeyQuorum, Service, require_key_quorum
from bridge.engine.quorum.approval_checks import approve
from bridge.engine.secret_keys import requested_length
from bridge.engine.session_context import Part


class KeyManagement(Part):
    """Crypto users create and own keys; only the owner manages a key (``ACTION_PROHIBITED``).

    Sharing or changing a key with quorum values needs an approval for ``KEY_MANAGEMENT``. A new key may be refused with
    ``TEMPLATE_INCOMPLETE``, ``TEMPLATE_INCONSISTENT``, ``ATTRIBUTE_VALUE_INVALID``, ``KEY_SIZE_RANGE``,
    ``CURVE_NOT_SUPPORTED`` or ``DEVICE_MEMORY``.
    """

    @operation(quick=True)
    def check_generation(self, mechanism_number: int, template: Attributes) -> None:
        """Check the size, curve or parameter set in the template of a secret or public key, without generating it."""
        known = MECHANISMS.get(mechanism_number)
        pair = known is not None and known.generate_pair is not None
        with self._context.audit_refusals(Opcode.GENERATE_KEY_PAIR if pair else Opcode.GENERATE_KEY):
            self._context.crypto_user()
            row, kind = self._generator(mechanism_number, template), "generate_pair" if pair else "generate"
            check_mechanism(self._context, row, kind, row.check, template)(template)

    def _generator(self, mechanism_number: int, template: Attributes) -> Mechanism:
        if mechanism_number == MechanismType.GENERIC_SECRET_KEY_GEN and Attribute.VALUE_LEN in template:
            requested_length(template, self._context.rules.max_secret_bytes)
        return mechanism(mechanism_number)

    @operation(later=2)
    def generate_key(
        self,
        mechanism_number: int,
        template: Attributes,
        shared_with: Iterable[str] = (),
        quorum: KeyQuorum = NO_QUORUM,
    ) -> int:
        """Generate a secret key, and return its handle; AES keys and generic secrets need ``VALUE_LEN``, in bytes."""
        with self._context.audit(Opcode.GENERATE_KEY) as entry:
            user = self._context.crypto_user()
            row = self._generator(mechanism_number, template)
            generate = check_mechanism(self._context, row, "generate", row.generate, template)
            (key_type,) = row.key_types
            new = new_key(self._context, user, generate(template), template, GENERATED, key_type)
            self._context.count("generate", new)
            return add_keys(self._context, user, [with_access(self._context, new, shared_with, quorum)], entry)[0]

    @operation(later=2)
    def generate_key_pair(
        self,
        mechanism_number: int,
        public: Attributes,
        private: Attributes,
        shared_with: Iterable[str] = (),
        quorum: KeyQuorum = NO_QUORUM,
    ) -> tuple[int, int]:
        """Generate both halves or neither, and return the public and the private handle.

        The public template has ``MODULUS_BITS``, ``EC_PARAMS`` or ``PARAMETER_SET``.
        """
        with self._context.audit(Opcode.GENERATE_KEY_PAIR) as entry:
            user = self._context.crypto_user()
            row = mechanism(mechanism_number)
            pair = check_mechanism(self._context, row, "generate_pair", row.generate_pair, public)(public)
            halves = [
                new_key(self._context, user, pair.public_key(), public, GENERATED),
                with_access(self._context, new_key(self._context, user, pair, private, GENERATED), shared_with, quorum),
            ]
            self._context.count("generate", halves[1])
            public_handle, private_handle = add_keys(self._context, user, halves, entry)
            return public_handle, private_handle

    def import_key(self, template: Attributes) -> int:
        """Import a key; see :meth:`import_keys`."""
        return self.import_keys([template])[0]

    def import_for_use(self, template: Attributes) -> int:
        """Import an operation's software key as a session key; only a public key if implicit import is off."""
        with self._context.audit(Opcode.CREATE_OBJECT) as entry:
            if SECRET_VALUES & template.keys():
                access_rules.require_implicit_import(self._hsm.settings)
                self._context.use_addition("software-key-in-init")
            return self._import([{**template, Attribute.TOKEN: False}], entry)[0]

    def import_keys(self, templates: Iterable[Attributes]) -> list[int]:
        """Import all keys or none, and return their handles; the templates are consumed one by one.

        Each has exactly one of ``PRIVATE_KEY_INFO`` (PKCS#8 DER), ``PUBLIC_KEY_INFO`` (SubjectPublicKeyInfo DER) and
        ``VALUE`` (a secret key, AES unless ``KEY_TYPE`` is given). The session's rules may forbid imports.
        """
        with self._context.audit(Opcode.CREATE_OBJECT) as entry:
            return self._import(templates, entry)

    def _import(self, templates: Iterable[Attributes], entry: Entry) -> list[int]:
        user = self._context.crypto_user()
        return add_keys(self._context, user, [self._parse_import(user, given) for given in templates], entry)

    def _parse_import(self, user: str, given: Attributes) -> HsmObject:
        key = import_value(given)
        if not self._context.rules.imports:
            raise HsmError(
                ReturnCode.ACTION_PROHIBITED,
                "This key was made in software, not in the HSM, and was not imported: "
                "generate a key of a type and size that the HSM has.",
            )
        secret_type = key_type_of({Attribute.KEY_TYPE: KeyType.AES, **given})
        template = dict(given)
        if Attribute.PRIVATE_KEY_INFO not in given:
            # This was the value. Another encoding, such as a compressed point, must not count as a conflict.
            template.pop(Attribute.PUBLIC_KEY_INFO, None)
        new = new_key(self._context, user, key, template, IMPORTED, secret_type)
        self._context.count("import", new)
        return new

    @operation(later=1)
    def set_attributes(self, handle: int, template: Attributes, approval: Approval | None = None) -> None:
        """Change attributes in one transaction, as :func:`bridge.engine.attribute_templates.change` allows.

        ``TOKEN`` true makes a session key persistent. An admin sets only ``TRUSTED``, on any token key and without an
        approval.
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
                    access_rules.require_owner(obj, user)
                    attributes = change(obj, template, fixed=self._hsm.profile.fixed)
                    approve(self._context, transaction, approval, Service.KEY_MANAGEMENT, obj)
                transaction.put(replace(obj, attributes=attributes))

    def _change_session_key(self, own: HsmObject, template: Attributes, entry: Entry) -> None:
        session, rules = self._context.session, self._context.rules
        changed = replace(own, attributes=change(own, template, fixed=self._hsm.profile.fixed))
        if not changed.attributes[Attribute.TOKEN]:
            self._hsm.record(entry)
            session.put(own.owner, [changed])
            return
        with self._context.transaction(entry) as transaction:
            if rules.unique_labels:
                access_rules.require_free_label(changed, self._hsm.keys_with_label(changed.label))
            put_keys(self._context, transaction, [changed])
        session.remove(own.handle)

    def destroy(self, handle: int) -> None:
        """Destroy a key; raises ``ACTION_PROHIBITED`` if it is not destroyable."""
        with self._context.audit(Opcode.TOMBSTONE_OBJECT, key=handle) as entry:
            user = self._context.crypto_user()
            self._context.count("destroy")
            with self._context.session.key_lock():
                own = self._context.session.get(handle)
                if own is not None:
                    entry.opcode = Opcode.DESTROY_OBJECT
                    entry.set_key(own)
                    access_rules.require_destroyable(own)
                    self._hsm.record(entry)
                    self._context.session.remove(handle)
                    return
            with self._context.transaction(entry) as transaction:
                obj = self._context.key(handle, user)
                entry.set_key(obj)
                access_rules.require_owner(obj, user)
                access_rules.require_destroyable(obj)
                transaction.delete(obj)

    def share(self, handle: int, name: str, approval: Approval | None = None) -> None:
        """Share a token key: the other crypto user may use it, but not delete, wrap, share, change or derive from it.

        Raises ``ARGUMENTS_BAD`` if there is no such crypto user, or the key is already shared with that user.
        """
        self._change_shares(handle, approval, lambda obj: with_shares(self._context, obj, [*obj.shared_with, name]))

    def unshare(self, handle: int, name: str, approval: Approval | None = None) -> None:
        """Stop sharing a key with another crypto user; arguments and refusals are those of :meth:`share`."""

        def without(obj: HsmObject) -> HsmObject:
            if name.lower() not in obj.shared_with:
                raise HsmError(ReturnCode.ARGUMENTS_BAD, f"{obj} is not shared with a crypto user {name!r}.")
            users = obj.shared_with - {name.lower()}
            require_key_quorum(obj.quorum, 1 + len(users))
            return replace(obj, shared_with=users)

        self._change_shares(handle, approval, without)

    def _change_shares(self, handle: int, approval: Approval | None, change: Callable[[HsmObject], HsmObject]) -> None:
        with self._context.audit(Opcode.SHARE_OBJECT, key=handle) as entry:
            user = self._context.crypto_user()
            with self._context.transaction(entry) as transaction:
                obj = self._context.key(handle, user)
                entry.set_key(obj)
                access_rules.require_shareable(obj, user)
                changed = change(obj)
                approve(self._context, transaction, approval, Service.KEY_MANAGEMENT, obj)
                transaction.put(changed)
