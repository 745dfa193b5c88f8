"""Operations that generate secret keys and key pairs."""

from __future__ import annotations

from collections.abc import Iterable

from bridge.engine.keys.attributes import Attribute, Attributes
from bridge.engine.keys.secret import requested_length
from bridge.engine.mechanisms import MECHANISMS, Mechanism, MechanismType, mechanism
from bridge.engine.model.audit import Opcode
from bridge.engine.model.quorum import NO_QUORUM, KeyQuorum
from bridge.engine.model.templates import GENERATED
from bridge.engine.operations.context import Part
from bridge.engine.operations.marks import operation
from bridge.engine.operations.new_keys import add_keys, new_key
from bridge.engine.operations.sharing import with_access
from bridge.engine.operations.usage import check_mechanism


class KeyGeneration(Part):
    """Crypto users generate keys, and own them.

    A new key may be refused with ``TEMPLATE_INCOMPLETE``, ``TEMPLATE_INCONSISTENT``, ``ATTRIBUTE_VALUE_INVALID``,
    ``KEY_SIZE_RANGE``, ``CURVE_NOT_SUPPORTED`` or ``DEVICE_MEMORY``.
    """

    @operation(quick=True)
    def check_generation(self, mechanism_number: int, template: Attributes) -> None:
        """Check the size, curve or parameter set in the template of a secret or public key, without generating it."""
        known = MECHANISMS.get(mechanism_number)
        pair = known is not None and known.generate_pair is not None
        with self._context.audit_refusals(Opcode.GENERATE_KEY_PAIR if pair else Opcode.GENERATE_KEY):
            self._context.crypto_user()
            row = self._generator(mechanism_number, template)
            kind = "generate_pair" if pair else "generate"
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
