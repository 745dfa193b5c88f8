"""Operations that generate secret keys and key pairs."""

from __future__ import annotations

from collections.abc import Iterable

from bridge.engine.findings.fallbacks import GENERATE, GENERATE_PAIR
from bridge.engine.keys.attributes import Attribute, Attributes
from bridge.engine.keys.secret import requested_length
from bridge.engine.mechanisms import MECHANISMS, Mechanism, MechanismType, mechanism
from bridge.engine.model.audit import Opcode
from bridge.engine.model.quorum import NO_QUORUM, KeyQuorum
from bridge.engine.model.templates import GENERATED
from bridge.engine.operations.context import Part
from bridge.engine.operations.marks import operation
from bridge.engine.operations.new_keys import add_keys, new_key, work_of
from bridge.engine.operations.sharing import with_access
from bridge.engine.operations.usage import check_mechanism


class KeyGeneration(Part):
    """Crypto users generate keys, and own them. :class:`Session` lists the refusals that all new keys share."""

    @operation(quick=True)
    def check_generation(self, mechanism_number: int, template: Attributes) -> None:
        """Check the size, curve or parameter set in the template of a secret or public key, without generating it.

        Raises:
            HsmError: ``MECHANISM_INVALID`` if the mechanism generates no keys, or FIPS mode forbids it.
            HsmError: ``TEMPLATE_INCOMPLETE`` if the size, curve or parameter set is missing.
            HsmError: ``KEY_SIZE_RANGE`` or ``CURVE_NOT_SUPPORTED`` if the HSM lacks the size or curve.
            HsmError: ``ATTRIBUTE_VALUE_INVALID`` for an invalid parameter set or public exponent.
        """
        known = MECHANISMS.get(mechanism_number)
        if known is not None and known.generate_pair is not None:
            opcode = Opcode.GENERATE_KEY_PAIR
            kind = GENERATE_PAIR
        else:
            opcode = Opcode.GENERATE_KEY
            kind = GENERATE

        with self._context.audit_refusals(opcode, work=work_of(kind, template)):
            self._context.crypto_user()
            row = self._generator(mechanism_number, template)
            check = check_mechanism(self._context, row, kind, row.check, template)
            check(template)

    def _generator(self, mechanism_number: int, template: Attributes) -> Mechanism:
        """Return a mechanism's entry, after checking the session's own limit for generic secrets."""
        if mechanism_number == MechanismType.GENERIC_SECRET_KEY_GEN and Attribute.VALUE_LEN in template:
            requested_length(template, self._context.rules.max_secret_bytes)
        return mechanism(mechanism_number)

    @operation(quick=True, later=2)
    def generate_key(
        self,
        mechanism_number: int,
        template: Attributes,
        shared_with: Iterable[str] = (),
        quorum: KeyQuorum = NO_QUORUM,
    ) -> int:
        """Generate a secret key, and return its handle.

        Args:
            template: has ``VALUE_LEN``, in bytes, for an AES key or a generic secret.
            shared_with: the names of other crypto users who may use the key.
            quorum: the approvals that the key will need; they cannot change later.

        Raises:
            HsmError: ``MECHANISM_INVALID`` if the mechanism generates no such key, or FIPS mode forbids it.
            HsmError: ``ARGUMENTS_BAD`` if a name is unknown, repeated or the caller's own.
            HsmError: ``ACTION_PROHIBITED`` if a session key is to be shared.
            HsmError: ``ATTRIBUTE_VALUE_INVALID`` for quorum values that are invalid, or above the number of the key's
                users.
        """
        with self._context.audit(Opcode.GENERATE_KEY) as entry, self._context.attempt(work_of(GENERATE, template)):
            user = self._context.crypto_user()
            row = self._generator(mechanism_number, template)
            generate = check_mechanism(self._context, row, "generate", row.generate, template)

            (key_type,) = row.key_types
            value = generate(template)
            new = new_key(self._context, user, value, template, GENERATED, key_type)

            new = with_access(self._context, new, shared_with, quorum)
            add_keys(self._context, user, [new], entry)
            self._context.count_generated(new)
            return new.handle

    @operation(later=2)
    def generate_key_pair(
        self,
        mechanism_number: int,
        public: Attributes,
        private: Attributes,
        shared_with: Iterable[str] = (),
        quorum: KeyQuorum = NO_QUORUM,
    ) -> tuple[int, int]:
        """Generate both halves of a key pair, or neither.

        Args:
            public: has ``MODULUS_BITS``, ``EC_PARAMS`` or ``PARAMETER_SET``.
            shared_with: as for :meth:`generate_key`; it applies to the private key, as ``quorum`` does.

        Returns:
            The handles of the public key and of the private key, in this order.

        Raises:
            HsmError: as :meth:`generate_key`.
        """
        work = work_of(GENERATE_PAIR, public)
        with self._context.audit(Opcode.GENERATE_KEY_PAIR) as entry, self._context.attempt(work):
            user = self._context.crypto_user()
            row = mechanism(mechanism_number)
            generate = check_mechanism(self._context, row, "generate_pair", row.generate_pair, public)

            pair = generate(public)
            public_key = new_key(self._context, user, pair.public_key(), public, GENERATED)
            private_key = new_key(self._context, user, pair, private, GENERATED)
            private_key = with_access(self._context, private_key, shared_with, quorum)

            add_keys(self._context, user, [public_key, private_key], entry)
            self._context.count_generated(private_key, public_key)
            return public_key.handle, private_key.handle
