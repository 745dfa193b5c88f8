"""One call of an operation, and what answers it."""

from __future__ import annotations

import base64
import hashlib
from collections.abc import Callable, Iterable, Mapping, Sequence
from functools import lru_cache
from typing import Any, NamedTuple, Protocol

from bridge.aws.additions import Additions
from bridge.aws.errors import AwsError
from bridge.aws.records import Place
from bridge.engine import HsmError

EVENT = "_event"
"""The member of an output that is not for the caller: what the log of calls has besides, with CloudTrail's names."""

HEADERS = "_headers"
"""The member of an output that the answer has as HTTP headers, where the service's model has no place for it."""


class Session(NamedTuple):
    """The part of a caller's identity that only temporary credentials have.

    Attributes:
        role: the name of a role's session; empty for a user.
        issued: when it began, in seconds since 1970.
        transitive: the keys of the tags that it passes on to the sessions of other roles.
        source_identity: who is behind it; empty if nobody said so.
        policy: that limits what the role may do; None if there is none.
        federated: what an identity provider says of the user, as conditions name it; empty without one.
    """

    role: str = ""
    issued: float = 0
    tags: Mapping[str, str] = {}
    transitive: Sequence[str] = ()
    source_identity: str = ""
    policy: Mapping[str, Any] | None = None
    federated: Mapping[str, str] = {}


class Caller(NamedTuple):
    """The user or the role that calls, by its name in an account of twelve digits, with its IAM policies.

    ``access_key`` signed the request; it is empty for somebody for whom an identity provider vouches. Only temporary
    credentials have a ``session``.
    """

    account: str
    user: str
    access_key: str
    policies: tuple[Mapping[str, Any], ...] = ()
    session: Session | None = None

    @property
    def is_role(self) -> bool:
        """Whether somebody has assumed a role."""
        return self.session is not None and bool(self.session.role)

    @property
    def vouched_for(self) -> Mapping[str, str]:
        """What an identity provider says of a caller who has no access key yet; empty for others."""
        return {} if self.access_key or self.session is None else self.session.federated

    @property
    def principal(self) -> str:
        """The Amazon resource name of the user, of the role, or of the identity provider."""
        if self.vouched_for:
            return self.vouched_for["aws:FederatedProvider"]
        return f"arn:aws:iam::{self.account}:{'role' if self.is_role else 'user'}/{self.user}"

    @property
    def arn(self) -> str:
        """The Amazon resource name of the caller: a role's session has one of its own."""
        if self.session is None or not self.session.role:
            return self.principal
        # Without the path that the role's name may begin with.
        return f"arn:aws:sts::{self.account}:assumed-role/{self.user.rpartition('/')[2]}/{self.session.role}"

    @property
    def identifier(self) -> str:
        """The unique identifier of the caller, such as ``AIDAJQABLZS4A3QDU576Q``."""
        name = unique_identifier(self.principal)
        return f"{name}:{self.session.role}" if self.session is not None and self.session.role else name


@lru_cache(maxsize=1024)
def unique_identifier(arn: str) -> str:
    """Return the identifier that AWS would give a user or a role of that name once only."""
    digest = hashlib.sha256(arn.encode()).digest()
    return f"{'AROA' if ':role/' in arn else 'AIDA'}{base64.b32encode(digest).decode()[:17]}"


class Client(NamedTuple):
    """The program that asks; ``host`` is its name for the server, or empty if nobody knows."""

    address: str = "127.0.0.1"
    agent: str = ""
    referer: str = ""
    host: str = ""


class Call(NamedTuple):
    """A call of an operation such as ``CreateCluster``, with the input that was checked against the service's model.

    ``place`` says whose resources it is about, and where. ``now`` is in seconds since 1970, by the service's clock.
    ``identifier`` is the request's, and ``additions`` are the server's: what hsmbridge calls by itself is in no report.
    ``exists`` tells whether there is a principal of some name.
    """

    operation: str
    params: Mapping[str, Any]
    caller: Caller
    place: Place
    now: float
    request_id: str
    client: Client = Client()
    additions: Additions = Additions()
    principal_exists: Callable[[str], bool] = lambda _: False


class Outcome(NamedTuple):
    """The outcome of a call, for logs, with CloudTrail's names.

    ``source`` is the service's name there, and ``facts`` are more members of the event. Either ``answered`` has the
    output, or ``refused`` says why there is none.
    """

    source: str
    given: Mapping[str, Any] | None
    answered: Mapping[str, Any] | None
    facts: Mapping[str, Any] = {}
    refused: AwsError | None = None


class Resource(NamedTuple):
    """The resource of an action, as policies see it.

    Attributes:
        arn: its Amazon resource name, or ``*``.
        tags: that it has.
        new_tags: that the request gives it.
        policy: its own, without which nobody may use it; None for a resource that has none.
        granted: tells whether somebody has granted an action on it to the caller, or to the caller's account if its own
            policy allows the action too; None if the grant is so new that AWS may not know it.
        context: what else conditions can ask for, with its names.
        shown: its name in refusals, if that is not its Amazon resource name.
        legacy_arn: another name by which policies know it too.
    """

    arn: str = "*"
    tags: Mapping[str, str] = {}
    new_tags: Mapping[str, str] = {}
    policy: Mapping[str, Any] | None = None
    granted: Callable[[str, bool], bool | None] = lambda *_: False
    context: Mapping[str, str | list[str]] = {}
    display_name: str = ""
    legacy_arn: str = ""


class Service(Protocol):
    """A service: has a method for each operation, named in snake case, that takes the call and returns the output.

    AWS's API reference documents those; a docstring there says only what is different here. ``source`` is its name in
    the log of calls, such as ``cloudhsm.amazonaws.com``. ``denied`` is the code with which it refuses what a policy
    does not allow.
    """

    source: str
    denied: str = "AccessDeniedException"

    def run_due_tasks(self, now: float) -> None:
        """Do what time brings, such as the end of a creation; called before each call, and now and then without one."""
        return  # most services have nothing that changes by itself

    def close(self) -> None:
        """End what the service has started."""
        return  # most services start nothing

    def required_permissions(self, call: Call) -> Iterable[tuple[str, Resource]]:
        """Return the actions that a call takes, each with what it is done to; none for what everybody may do."""
        return ()

    def check_quotas(self, call: Call) -> None:
        """Count a call for the service's quotas; raise AwsError if it is throttled."""
        return  # most services have none

    def vouched(self, call: Call) -> Caller:
        """Return who calls an operation that takes another proof than a signature; raise AwsError if it is none."""
        raise AwsError("UnknownOperationException", f"hsmbridge has no {call.operation}.", 501)

    def translate_error(self, error: HsmError) -> AwsError:
        """Return the service's refusal for one of an HSM."""
        return AwsError("InternalFailure", error.message, 500)
