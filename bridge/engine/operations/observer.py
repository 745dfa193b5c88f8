"""Count a session's operations, findings and refusals, for the report."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import cached_property, lru_cache, partial

from bridge.engine.errors import HsmError
from bridge.engine.findings.callers import CALLER
from bridge.engine.findings.fallbacks import GET_INSTANCE, GET_SERVICE, Work
from bridge.engine.findings.ivs import UNREAD_IV
from bridge.engine.findings.new_keys import ABOUT_NEW_KEYS
from bridge.engine.findings.observations import (
    INPUT,
    NO_COUNTS,
    TESTED,
    Observation,
    ObservationCounts,
    Outcome,
    label_digest,
)
from bridge.engine.findings.places import NOWHERE, Place
from bridge.engine.findings.rules.refusals import finding_of
from bridge.engine.findings.rules.table import ABOUT_FAILED_CALLS, ABOUT_THE_MACHINE, FINDINGS, detail_of
from bridge.engine.findings.strict_mode import Strictness, observation_of, outcome_of, strict_refusal
from bridge.engine.keys.attributes import Attribute, Attributes, KeyType, number
from bridge.engine.keys.material import size_name
from bridge.engine.limits import MIN_RSA_BITS
from bridge.engine.mechanisms.numbers import DataLimit
from bridge.engine.mechanisms.parameters import Parameter
from bridge.engine.mechanisms.rsa_encryption import decrypts_with_mgf1_sha1
from bridge.engine.model.objects import HsmObject
from bridge.engine.model.profiles import HsmType
from bridge.engine.operations.session_rules import SessionRules
from bridge.engine.state.hsm import State
from bridge.engine.state.session import SessionState

_OAEP_OF_THE_JDK = "oaep-of-the-jdk"
_CACHED_LABELS = 16


class Observer:
    """The part of a session's context that observes."""

    def __init__(self, hsm: State, rules: SessionRules, session: SessionState) -> None:
        self.hsm = hsm
        self.rules = rules
        self.session = session
        self.observations = NO_COUNTS if rules.internal else hsm.observations.of_run(rules.run)
        if session.program.observations is not self.observations:
            session.program = hsm.programs.named(rules.program, self.observations)

    @property
    def observations_for_findings(self) -> ObservationCounts:
        """The HSM's counts; a remote client's findings reach them only with a login."""
        if self.session.user is not None or self.rules.door.is_owner:
            return self.observations
        return self.session.before_login

    def place_of(self, name: str, place: Place) -> Place:
        """Return the place that the client has given, or else its session's; none for a finding about the machine."""
        if place or name in ABOUT_THE_MACHINE:
            return place
        return self.rules.place

    def record_finding(self, name: str, detail: str = "", place: Place = NOWHERE, work: Work | None = None) -> None:
        """See :meth:`Session.record_finding`."""
        if name == self.rules.exempt_from:
            return

        awaits_place = name in ABOUT_NEW_KEYS and not self.place_of(name, place)
        if awaits_place:
            with self.session.program as program:
                place = program.new_keys.allowed.pop((CALLER.thread, name), NOWHERE)

        strictness = Strictness.OFF if name in self.rules.allowed else self.rules.as_aws
        outcome = outcome_of(self.observations, strictness, name, self.place_of(name, place))
        if outcome is Outcome.DONE and work is not None and work.operation in (GET_INSTANCE, GET_SERVICE):
            # A look at the list of algorithms counts only for the declaration that has let it pass.
            if work.operation == GET_SERVICE and not (name in FINDINGS and strictness.refuses(name)):
                return
            outcome = Outcome.ASKED

        self.observe(observation_of(name, detail, place, outcome), work)
        if outcome is Outcome.REFUSED:
            if awaits_place:
                with self.session.program as program:
                    program.new_keys.refused.keep(CALLER.thread, name)
            raise strict_refusal(self.observations, name, detail, self.place_of(name, place))

    def observe(self, observation: Observation, work: Work | None) -> None:
        """Count a finding. If it is a refusal or a request, watch for what follows it."""
        awaits_place = observation.name in ABOUT_NEW_KEYS and not observation.place
        observation = observation._replace(place=self.place_of(observation.name, observation.place))
        self.observations_for_findings.add(observation)
        is_error = observation.outcome == Outcome.REFUSED or observation.name in ABOUT_FAILED_CALLS
        if observation.outcome == Outcome.DONE and not (awaits_place or is_error):
            return

        with self.session.program as program:
            if is_error:
                program.errors.keep(CALLER.thread, observation)
            if observation.outcome == Outcome.DONE:
                if awaits_place:
                    program.new_keys.found(observation)
            elif work is not None and work.operation in (GET_INSTANCE, GET_SERVICE):
                program.fallbacks.asked(work.key, observation)
            elif self.session.user is not None:
                program.fallbacks.refused(observation, work or Work(""))

    def observe_error(self, error: HsmError, work: Work | None = None) -> None:
        """Record an error, once, if a rule of CloudHSM is its cause."""
        name = finding_of(error)
        if name and not error.is_recorded:
            error.is_recorded = True
            self.observe(Observation(name, detail_of(error), NOWHERE, Outcome.REFUSED), work)

    @contextmanager
    def attempt(self, work: Work) -> Iterator[None]:
        """Observe whether the block's work is refused, or succeeds."""
        if self.session.program.new_keys.threads:
            with self.session.program as program:
                program.new_keys.forget()

        try:
            yield
        except HsmError as error:
            self.observe_error(error, work)
            raise

        if self.session.program.fallbacks.is_waiting():
            with self.session.program as program:
                program.fallbacks.succeeded(work)

    def explain_ciphertext(self, obj: HsmObject, parameter: Parameter | None, ciphertext: bytes) -> None:
        """Record the cause of a failed decryption, if the key reveals it. The caller's error must not tell."""
        if decrypts_with_mgf1_sha1(obj.key, parameter, ciphertext):
            self.record_finding(_OAEP_OF_THE_JDK)
            with self.session.program as program:
                program.causes.keep(CALLER.thread, _OAEP_OF_THE_JDK)

    def measure_input(self, operation: str, limit: DataLimit, length: int) -> int:
        """Observe the length of an operation's data and return it; return 0 if the mechanism will refuse them."""
        content = length - limit.overhead if operation == "decrypt" else length
        if content > limit.length:
            return 0
        self.observations.reach(INPUT, f"{limit.algorithm} {limit.length}", content)
        return length

    def count_generated(self, key: HsmObject, *public: HsmObject) -> None:
        """Count the generation of a secret key, or of a private key with its public key."""
        self.count("generate", key)
        if Attribute.TOKEN not in key.allowed and self.session.program.missing_keys.has_labels():
            with self.session.program as program:
                labels = {each.handle: each.label for each in (key, *public)}
                program.missing_keys.generated(key.handle, labels, self.rules.place)

    def count_iv(self) -> None:
        """Count an IV that the HSM has made, and that the program has yet to read from its client."""
        if self.rules.notes_ivs:
            self.observations.add(UNREAD_IV)

    def count_login(self) -> None:
        """Count a login, and the findings from before it."""
        self.observations.add(Observation("login"))
        for observation, times in self.session.before_login.drain():
            self.observations.add(observation, times)

        if self.hsm.profile.hsm_type is HsmType.HSM1_MEDIUM:
            self.record_finding("hsm1")

    def count(self, operation: str, obj: HsmObject | None = None) -> None:
        """Count an operation for the report."""
        self.counter(operation, obj)[0] += 1
        if obj is not None:
            with self.session.program as program:
                program.operations += 1
            program.used(operation, obj.handle)

    def counter(self, operation: str, obj: HsmObject | None) -> memoryview:
        """Return the counter of an operation with this key, and record the findings that the key needs."""
        self.observations.add(self._tested)
        if obj is None:
            return self.observations.counter(Observation(operation))

        self.record_key_kind(obj.attributes)
        with self.session.program as program:  # which also notices a new round, for the uses that need no checks
            program.missing_keys.used(operation, obj.handle)

        kind = obj.key_type.title
        if obj.key_type in (KeyType.RSA, KeyType.EC):
            kind += f" {size_name(obj.attributes)}"
        digest = self._label_digest(obj.label)
        key = f"{digest} {obj.handle}" if Attribute.TOKEN in obj.allowed else digest
        return self.observations.key_counter(Observation(operation, kind, key=key))

    @cached_property
    def _label_digest(self) -> Callable[[str], str]:
        """A program that makes a key for each record gives them all one label."""
        return lru_cache(_CACHED_LABELS)(partial(label_digest, self.hsm.masker.key))

    @cached_property
    def _tested(self) -> Observation:
        # No refresh here: a new key is stored already, and after an error the cluster would generate a second one.
        return Observation(TESTED, f"{self.hsm.profile.hsm_type.value} {self.hsm.mode.name}")

    def record_key_kind(self, attributes: Attributes) -> None:
        """Record the finding for a kind of key that some types or modes of HSM lack."""
        name = finding_of_kind(attributes)
        if name == "hsm2m-only":
            self.record_finding(name, "ML-DSA")
        elif name is not None:
            self.record_finding(name)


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
