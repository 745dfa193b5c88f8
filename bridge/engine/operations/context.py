"""The context that the parts of a session share: the caller, the rules, the HSM and its audit log."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from contextlib import AbstractContextManager, contextmanager
from dataclasses import dataclass, field

from bridge.engine.errors import NO_FINDING, HsmError, ReturnCode
from bridge.engine.findings.fallbacks import GET_INSTANCE, GET_SERVICE, Work
from bridge.engine.findings.ivs import UNREAD_IV
from bridge.engine.findings.observations import (
    AVAILABILITY_CHECK,
    COMPLETE,
    NO_TALLY,
    SET_UP,
    TESTED,
    Observation,
    Outcome,
    Tally,
    label_digest,
)
from bridge.engine.findings.rules.refusals import finding_of
from bridge.engine.findings.rules.table import FORBIDDEN, depends_on_cluster
from bridge.engine.findings.strict_mode import Strictness, observation_of, outcome_of, strict_refusal
from bridge.engine.keys.attributes import Attribute, Attributes, KeyType, number
from bridge.engine.keys.material import size_name
from bridge.engine.limits import MAX_GENERIC_SECRET_BYTES, MIN_KEY_COPIES, MIN_RSA_BITS
from bridge.engine.model.audit import Entry, Opcode
from bridge.engine.model.objects import HsmObject, is_visible
from bridge.engine.model.passwords import PasswordHasher
from bridge.engine.model.profiles import HsmType
from bridge.engine.model.settings import ClientSwitches, Settings
from bridge.engine.model.users import Actor, Role
from bridge.engine.operations.availability import require_available, require_room_for_copies
from bridge.engine.operations.doors import Door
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


@dataclass(frozen=True)
class SessionRules:
    """Rules that a client sets for its session.

    Attributes:
        defaults: attributes of new keys that replace the defaults of the attribute table.
        imports: whether keys may be imported.
        unique_labels: whether a key may not become persistent if a private or secret key has its label.
        clear_extraction: whether keys may leave in clear if the HSM's settings and their attributes allow it.
        switches: those of a client that has its own, as AWS's client has; None for the HSM's.
        min_hsms: the number of HSMs that must hold a token key for it to be created or found. None means CloudHSM's key
            availability check in strict mode and in a cluster that ever had several HSMs.
        repeats: whether to retry when the HSMs are busy, as AWS's client does; the provider over a socket retries
            itself.
        max_secret_bytes: the longest generic secret to generate; AWS's clients differ.
        internal: whether it is hsmbridge's own session, which the report and the home's strict mode ignore.
        exempt_from: a finding that does not apply to this kind of client.
        program: the client's name for its process, if the client notes its program's requests.
        notes_ivs: whether the client notes that its program reads the IVs of AES-GCM.
        local: whether changes stay on the session's HSM, and are not copied to the others of its cluster.
        hasher: shared with sessions on other HSMs that get the same passwords, so that each is hashed once.
    """

    defaults: Attributes = field(default_factory=dict)
    imports: bool = True
    unique_labels: bool = False
    clear_extraction: bool = True
    switches: ClientSwitches | None = None
    min_hsms: int | None = None
    repeats: bool = False
    door: Door = Door.FOLDER
    max_secret_bytes: int = MAX_GENERIC_SECRET_BYTES
    as_aws: Strictness = Strictness.OFF
    internal: bool = False
    exempt_from: str | None = None
    program: str | None = None
    notes_ivs: bool = False
    local: bool = False
    hasher: PasswordHasher | None = None


class Context:
    """The context of one session's operations; ``ivs`` are the unused IVs for AES-GCM."""

    def __init__(
        self, hsm: State, rules: SessionRules, session: SessionState, ivs: dict[bytes, None] | None = None
    ) -> None:
        self.hsm = hsm
        self.rules = rules
        self.session = session
        self.ivs = {} if ivs is None else ivs
        self._membership = hsm.membership
        self.tally = NO_TALLY if rules.internal else hsm.tally
        if session.program.tally is not self.tally:
            session.program = hsm.programs.named(rules.program, self.tally)

    @property
    def settings(self) -> Settings:
        """The settings that apply to this session."""
        return self.hsm.settings.for_client(self.rules.switches)

    @property
    def tally_for_findings(self) -> Tally:
        """The HSM's tally; a remote client's findings reach it only with a login."""
        if self.session.user is not None or self.rules.door.is_owner:
            return self.tally
        return self.session.before_login

    def record_finding(self, name: str, detail: str = "", place: str = "", work: Work | None = None) -> None:
        """See :meth:`Session.record_finding`."""
        if name == self.rules.exempt_from:
            return

        outcome = outcome_of(self.tally, self.rules.as_aws, name)
        if outcome is Outcome.DONE and work is not None:
            if work.operation == GET_SERVICE:
                return
            if work.operation == GET_INSTANCE:
                outcome = Outcome.ASKED

        self.observe(observation_of(name, detail, place, outcome), work)
        if outcome is Outcome.REFUSED:
            raise strict_refusal(name, detail)

    def observe(self, observation: Observation, work: Work | None) -> None:
        """Count a finding. If it is a refusal or a request, watch for what follows it."""
        self.tally_for_findings.add(observation)
        if observation.outcome == Outcome.DONE:
            return

        with self.session.program as program:
            if work is not None and work.operation in (GET_INSTANCE, GET_SERVICE):
                program.fallbacks.asked(work.key, observation)
            elif self.session.user is not None:
                program.fallbacks.refused(observation, work or Work(""))

    def observe_error(self, error: HsmError, work: Work | None = None) -> None:
        """Record an error, once, if a rule of CloudHSM is its cause."""
        if name := finding_of(error):
            error.finding = NO_FINDING
            detail = FORBIDDEN if depends_on_cluster(name) else error.code.name
            self.observe(Observation(name, detail, "", Outcome.REFUSED), work)

    @contextmanager
    def attempt(self, work: Work) -> Iterator[None]:
        """Observe whether the block's work is refused, or succeeds."""
        try:
            yield
        except HsmError as error:
            self.observe_error(error, work)
            raise

        with self.session.program as program:
            program.fallbacks.succeeded(work)

    def count_iv(self) -> None:
        """Count an IV that the HSM has made, and that the program has yet to read from its client."""
        if self.rules.notes_ivs:
            self.tally.add(UNREAD_IV)

    def count_login(self) -> None:
        """Count a login, and the findings from before it."""
        self.tally.add(Observation("login", "", COMPLETE))
        for observation, times in self.session.before_login.drain():
            self.tally.add(observation, times)

        if self.hsm.profile.hsm_type is HsmType.HSM1_MEDIUM:
            self.record_finding("hsm1")

    def count(self, operation: str, obj: HsmObject | None = None) -> None:
        """Count an operation for the report."""
        self.counter(operation, obj)[0] += 1
        if obj is not None:
            with self.session.program as program:
                program.operations += 1
                program.repeats.used(obj.handle)

    def counter(self, operation: str, obj: HsmObject | None) -> memoryview:
        """Return the counter of an operation with this key, and record the findings that the key needs."""
        self.tally.add(Observation(TESTED, f"{self.hsm.profile.hsm_type.value} {self.hsm.settings.mode.name}"))
        if obj is None:
            return self.tally.counter(Observation(operation))

        self.record_key_kind(obj.attributes)

        kind = obj.key_type.title
        if obj.key_type in (KeyType.RSA, KeyType.EC):
            kind += f" {size_name(obj.attributes)}"
        digest = label_digest(self.hsm.masker.key, obj.label)
        key = f"{digest} {obj.handle}" if Attribute.TOKEN in obj.allowed else digest
        return self.tally.key_counter(Observation(operation, kind, key))

    def record_key_kind(self, attributes: Attributes) -> None:
        """Record the finding for a kind of key that some types or modes of HSM lack."""
        name = finding_of_kind(attributes)
        if name == "hsm2m-only":
            self.record_finding(name, "ML-DSA")
        elif name is not None:
            self.record_finding(name)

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
            raise HsmError(
                ReturnCode.DEVICE_REMOVED,
                "HSM is disconnected: "
                "its mutual TLS enforcement is `cluster`, and this connection shows no client certificate. "
                "Connect over TLS with one, which the console cannot, "
                "or have the admin set the enforcement to `none` on the home itself, without a daemon.",
            )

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
            # The message does not reveal which case it is.
            raise HsmError(
                ReturnCode.OBJECT_HANDLE_INVALID,
                f"There is no key 0x{handle:016x} for this user: "
                "it was destroyed, its session ended, or it belongs to somebody else.",
            )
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


def finding_of_kind(attributes: Attributes) -> str | None:
    """Return the finding for a kind of key that some types or modes of HSM lack; None if all have it."""
    key_type = attributes[Attribute.KEY_TYPE]
    if key_type == KeyType.EC_EDWARDS:
        return "fips-ed25519"
    if key_type == KeyType.ML_DSA:
        return "hsm2m-only"
    if key_type == KeyType.RSA and number(attributes, Attribute.MODULUS_BITS) < MIN_RSA_BITS:
        return "fips-small-rsa"
    return None


class Part:
    """One group of operations; all groups together are a :class:`Session`."""

    def __init__(self, context: Context) -> None:
        self._context = context
        self._hsm = context.hsm
