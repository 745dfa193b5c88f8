"""The context that the parts of a session share: the caller, the rules, the HSM and its audit log."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from contextlib import AbstractContextManager, contextmanager

from bridge.engine.errors import HsmError, ReturnCode
from bridge.engine.findings.fallbacks import Work
from bridge.engine.findings.observations import AVAILABILITY_CHECK, SET_UP
from bridge.engine.findings.strict_mode import Strictness
from bridge.engine.limits import MIN_KEY_COPIES
from bridge.engine.model.audit import Entry, Opcode
from bridge.engine.model.objects import HsmObject, is_visible
from bridge.engine.model.settings import Settings
from bridge.engine.model.users import Actor, Role
from bridge.engine.operations.availability import require_available, require_room_for_copies
from bridge.engine.operations.doors import no_certificate
from bridge.engine.operations.observer import Observer
from bridge.engine.operations.session_rules import SessionRules
from bridge.engine.state.hsm import State
from bridge.engine.state.peers import MembershipChanged
from bridge.engine.state.session import SessionState, not_logged_in, session_closed
from bridge.engine.state.storage import Transaction

_DATA_ERRORS = frozenset(
    {
        ReturnCode.AEAD_DECRYPT_FAILED,
        ReturnCode.DATA_INVALID,
        ReturnCode.DATA_LEN_RANGE,
        ReturnCode.ENCRYPTED_DATA_INVALID,
        ReturnCode.ENCRYPTED_DATA_LEN_RANGE,
        ReturnCode.SIGNATURE_INVALID,
        ReturnCode.SIGNATURE_LEN_RANGE,
    }
)
"""Errors in the data, not refusals by a rule: such a use is audited like a successful one."""

_SET_UP = frozenset(
    {
        Opcode.CERT_AUTH_SET_ENFORCEMENT,
        Opcode.CERT_AUTH_STORE_CERT,
        Opcode.CHANGE_PSWD,
        Opcode.CREATE_CO,
        Opcode.CREATE_USER,
        Opcode.DELETE_USER,
        Opcode.MODIFY_OBJECT,
        Opcode.REGISTER_QUORUM_KEY,
        Opcode.SET_M_VALUE,
        Opcode.SHARE_OBJECT,
    }
)
"""What a script does to prepare a cluster. A run with one of these is not empty."""


class Context(Observer):
    """The context of one session's operations; ``ivs`` are the unused IVs for AES-GCM."""

    def __init__(
        self, hsm: State, rules: SessionRules, session: SessionState, ivs: dict[bytes, None] | None = None
    ) -> None:
        super().__init__(hsm, rules, session)
        self.ivs = {} if ivs is None else ivs
        self._membership = hsm.membership

    @property
    def settings(self) -> Settings:
        """The settings that apply to this session."""
        return self.hsm.settings.for_client(self.rules.switches)

    def transaction(self, entry: Entry | None) -> AbstractContextManager[Transaction]:
        """Begin a transaction of this session; see :meth:`State.transaction`."""
        return self.hsm.transaction(entry, local=self.rules.local)

    def require_same_membership(self) -> None:
        """Check that the HSM's place in its cluster is the one that this session began with.

        Raises:
            MembershipChanged: if it has changed, as of the last refresh; never for an HSM that is used alone.
        """
        if self.hsm.membership is not self._membership and self.hsm.peers is not None:
            raise MembershipChanged

    def require_copies(self, owner: str) -> None:
        """Refuse a new token key if too few HSMs would accept it.

        Raises:
            HsmError: ``FUNCTION_FAILED``.
        """
        accepting = 1
        if self.hsm.peers is not None:
            accepting += self.hsm.peers.count_accepting(owner)

        minimum = self._min_copies()
        require_room_for_copies(minimum, accepting)

    def filter_available(self, keys: Sequence[HsmObject]) -> Sequence[HsmObject]:
        """Return the token keys that still exist.

        Raises:
            HsmError: ``FUNCTION_FAILED`` if one is on too few HSMs.
        """
        if not keys:
            return keys
        minimum = self._min_copies()
        if minimum <= 1:
            return keys

        peers = self.hsm.peers
        copies: Mapping[int, int]
        if peers is None:
            copies = {key.handle: 1 for key in keys}
        else:
            copies = peers.count_copies(keys, minimum)

        require_available(minimum, min(copies.values(), default=minimum))
        return [key for key in keys if key.handle in copies]

    def check_copies(self, key: HsmObject) -> None:
        """Apply the key availability check to the use of a token key, which may have been found long ago.

        Raises:
            HsmError: ``FUNCTION_FAILED`` in the strict mode, if the check is on and the cluster never had a second HSM.
        """
        if self.rules.internal:
            return
        minimum = self._min_copies()
        if minimum <= 1:
            return

        peers = self.hsm.peers
        if not self.hsm.membership.clustered or peers is None:
            # The key never had a copy, so AWS's client has never accepted it.
            if self.rules.as_aws is not Strictness.OFF:
                require_available(minimum, 1)
            return

        copies = peers.count_copies([key], minimum)
        if copies.get(key.handle, minimum) < minimum:
            self.record_finding("key-lost-its-copy")

    def _min_copies(self) -> int:
        """Return the number of HSMs that must hold a token key, and record the use of a single HSM."""
        requested = self.rules.min_hsms
        clustered = self.hsm.membership.clustered
        if requested is None or requested >= MIN_KEY_COPIES:
            self.count(AVAILABILITY_CHECK)

        if not clustered:
            self.record_finding("key-on-one-hsm")

        if requested is not None:
            return requested
        if clustered or self.rules.as_aws is not Strictness.OFF:
            return MIN_KEY_COPIES
        return 1

    def require_open(self) -> None:
        """Refuse a closed session.

        Raises:
            HsmError: ``SESSION_CLOSED``.
        """
        if self.session.closed:
            raise session_closed()

    def require_certificate(self) -> None:
        """Refuse a connection without a client certificate if mutual TLS is enforced.

        Raises:
            HsmError: ``DEVICE_REMOVED``.
        """
        if self.hsm.enforces_mtls and not self.rules.door.passes_mutual_tls:
            raise no_certificate()

    def actor(self) -> Actor:
        """Return the user who is logged in.

        Raises:
            HsmError: ``SESSION_CLOSED`` or ``USER_NOT_LOGGED_IN`` if there is none.
            HsmError: ``DEVICE_REMOVED`` if the HSM is unreachable, or asks for a client certificate that is missing.
        """
        user = self.session.user
        # The check refreshes the HSM, which may end the login.
        if user is None or not self.hsm.is_valid_login(user) or self.session.user is not user:
            self.require_open()
            raise not_logged_in()

        self.require_certificate()
        return user

    def require_admin(self, what: str) -> Actor:
        """Return the admin who is logged in; ``what`` names the action in the refusal.

        Raises:
            HsmError: ``ACTION_PROHIBITED`` for another role, and as :meth:`actor`.
        """
        actor = self.actor()
        if actor.role is not Role.ADMIN:
            raise HsmError(
                ReturnCode.ACTION_PROHIBITED, f"Only an admin {what}; {actor.name!r} is a {actor.role.value}."
            )
        return actor

    def crypto_user(self) -> str:
        """Return the name of the crypto user who is logged in.

        Raises:
            HsmError: ``USER_TYPE_INVALID`` for another role, and as :meth:`actor`.
        """
        user = self.actor()
        if user.role is not Role.CRYPTO_USER:
            raise HsmError(
                ReturnCode.USER_TYPE_INVALID,
                f"{user.role.value} {user.name!r} manages users and uses no keys; log in as a crypto user.",
            )
        return user.name

    def viewer(self) -> str | None:
        """Return the name of the crypto user, or None for an admin, who sees all token keys and uses none.

        Raises:
            HsmError: as :meth:`actor`.
        """
        user = self.actor()
        if user.role is not Role.CRYPTO_USER:
            return None
        return user.name

    def key(self, handle: int, viewer: str | None) -> HsmObject:
        """Return a key of this session, or a token key that the viewer sees; see :meth:`viewer`.

        Raises:
            HsmError: ``OBJECT_HANDLE_INVALID`` if there is none, ``DEVICE_ERROR`` if it was tampered with.
        """
        obj = self.session.get(handle)
        if obj is not None:
            return obj

        self.hsm.refresh()
        obj = self.hsm.get(handle)
        if obj is None or not (viewer is None or is_visible(obj, viewer)):
            # Of other keys than the session's own, the message does not reveal which case it is.
            why = self.session.end_of(handle) or "it was destroyed, its session ended, or it belongs to somebody else."
            raise HsmError(ReturnCode.OBJECT_HANDLE_INVALID, f"There is no key 0x{handle:016x} for this user: {why}")
        return obj

    @contextmanager
    def audit(self, opcode: Opcode, *, key: int = 0, by: int = 0, user: Actor | None = None) -> Iterator[Entry]:
        """Record the block's operation once, successful or refused, before the caller gets the result.

        A block that changes the HSM passes the entry to :meth:`transaction`, so that change and record are atomic.
        Otherwise the entry is recorded at the end, unless the block has done so.

        Args:
            key: the handle of the key that the operation works on.
            by: the handle of the wrapping, unwrapping or base key.
            user: the target. A refusal names it only if that user exists: people type passwords as names.

        Raises:
            HsmError: as :class:`Storage`, if recording fails.
        """
        entry = Entry(opcode, self.session.number, self.session.user, key=key, by=by, user=user)
        try:
            yield entry
            if not entry.recorded:
                self.hsm.record(entry)
            if opcode in _SET_UP:
                self.count(SET_UP)
        except HsmError as error:
            self.observe_error(error)
            self.hsm.record_refusal(entry, error.code)
            raise
        except Exception:
            # A defect, which the doors report with this code.
            self.hsm.record_refusal(entry, ReturnCode.GENERAL_ERROR)
            raise

    @contextmanager
    def audit_refusals(self, opcode: Opcode, key: int = 0, work: Work | None = None) -> Iterator[None]:
        """Record the block's operation only if it is refused.

        The fastest operations call :meth:`audit_refusal` directly: a generator would cost a tenth of their time.
        """
        try:
            yield
        except HsmError as error:
            self.observe_error(error, work)
            self.audit_refusal(opcode, error, key)
            raise

    def record_use(self, opcode: Opcode, key: int = 0) -> None:
        """Record a use of a key or of the random generator, if the settings ask for that."""
        if self.hsm.audits_crypto:
            self.hsm.record(Entry(opcode, self.session.number, self.session.user, key=key))

    def audit_refusal(self, opcode: Opcode, error: HsmError, key: int = 0) -> None:
        """Record a refused use; one that failed because of its data counts as an ordinary use."""
        if error.code not in _DATA_ERRORS or self.hsm.audits_crypto:
            entry = Entry(opcode, self.session.number, self.session.user, key=key)
            self.hsm.record_refusal(entry, error.code)


class Part:
    """One group of operations; all groups together are a :class:`Session`."""

    def __init__(self, context: Context) -> None:
        self._context = context
        self._hsm = context.hsm
