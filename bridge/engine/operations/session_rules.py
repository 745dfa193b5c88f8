"""The rules that a client sets for its session."""

from __future__ import annotations

from dataclasses import dataclass, field

from bridge.engine.findings.places import NOWHERE, Place
from bridge.engine.findings.strict_mode import Strictness
from bridge.engine.keys.attributes import Attributes
from bridge.engine.limits import MAX_GENERIC_SECRET_BYTES
from bridge.engine.model.passwords import PasswordHasher
from bridge.engine.model.settings import ClientSwitches
from bridge.engine.operations.doors import Door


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
        allowed: findings that the user has asked for, which the strict mode only records.
        program: the client's name for its process, if the client notes its program's requests.
        notes_ivs: whether the client notes that its program reads the IVs of AES-GCM.
        local: whether changes stay on the session's HSM, and are not copied to the others of its cluster.
        hasher: shared with sessions on other HSMs that get the same passwords, so that each is hashed once.
        run: the name of the run of tests that the program belongs to, if it has one.
        place: where findings happen if the client knows no line of code, such as its command.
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
    allowed: frozenset[str] = frozenset()
    program: str | None = None
    notes_ivs: bool = False
    local: bool = False
    hasher: PasswordHasher | None = None
    run: str = ""
    place: Place = NOWHERE
