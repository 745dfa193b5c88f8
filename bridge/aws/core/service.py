"""The interface that every service implements, and its types: the call, the caller and the resources."""

from __future__ import annotations

import base64
import hashlib
from collections.abc import Callable, Iterable, Mapping, Sequence
from enum import Enum, auto
from functools import lru_cache
from typing import Any, NamedTuple

from bridge.aws.core.errors import AwsError
from bridge.aws.core.findings import Findings
from bridge.aws.core.records import Place
from bridge.engine import HsmError

EVENT = "_event"
"""Output member that the caller never sees: extra fields for the CloudTrail event."""

HEADERS = "_headers"
"""Output member with HTTP response headers, for data that the service's model has no place for."""


class Session(NamedTuple):
    """The part of a caller's identity that only temporary credentials have. Field names are stored."""

    role: str = ""  # the role session's name; empty for a user
    issued: float = 0
    tags: Mapping[str, str] = {}
    transitive: Sequence[str] = ()  # keys of the tags that chained role sessions inherit
    source_identity: str = ""
    policy: Mapping[str, Any] | None = None  # limits the role's permissions
    federated: Mapping[str, str] = {}  # an identity provider's claims, as condition keys


class Caller(NamedTuple):
    """The calling user or role with its IAM policies. ``access_key`` is empty for a web identity."""

    account: str
    user: str
    access_key: str
    policies: tuple[Mapping[str, Any], ...] = ()
    session: Session | None = None

    @property
    def is_role(self) -> bool:
        """Whether the caller has assumed a role."""
        return self.session is not None and bool(self.session.role)

    @property
    def web_identity(self) -> Mapping[str, str]:
        """The identity provider's claims, for a caller who has no access key yet; empty for others."""
        if self.access_key or self.session is None:
            return {}
        return self.session.federated

    @property
    def principal(self) -> str:
        """The ARN of the user, role or identity provider."""
        if self.web_identity:
            return self.web_identity["aws:FederatedProvider"]

        kind = "role" if self.is_role else "user"
        return f"arn:aws:iam::{self.account}:{kind}/{self.user}"

    @property
    def arn(self) -> str:
        """The caller's ARN. A role session has its own."""
        if self.session is None or not self.session.role:
            return self.principal

        name_without_path = self.user.rpartition("/")[2]
        return f"arn:aws:sts::{self.account}:assumed-role/{name_without_path}/{self.session.role}"

    @property
    def identifier(self) -> str:
        """The caller's unique ID, such as ``AIDAJQABLZS4A3QDU576Q``."""
        name = unique_identifier(self.principal)
        if self.session is not None and self.session.role:
            return f"{name}:{self.session.role}"
        return name


@lru_cache(maxsize=1024)
def unique_identifier(arn: str) -> str:
    """Derive a unique ID in AWS's format from the ARN of a user or role."""
    prefix = "AROA" if ":role/" in arn else "AIDA"
    digest = hashlib.sha256(arn.encode()).digest()
    return prefix + base64.b32encode(digest).decode()[:17]


class Client(NamedTuple):
    """The HTTP client. ``host`` is the name that it used for the server, if known."""

    address: str = "127.0.0.1"
    agent: str = ""
    referer: str = ""
    host: str = ""


class Call(NamedTuple):
    """A call of an operation such as ``CreateCluster``, with input that was validated against the service's model."""

    operation: str
    params: Mapping[str, Any]
    caller: Caller
    place: Place
    now: float  # seconds since 1970 on the service's clock
    request_id: str
    client: Client = Client()
    findings: Findings = Findings()  # the default keeps hsmbridge's own calls out of the report
    principal_exists: Callable[[str], bool] = lambda _: False


class Outcome(NamedTuple):
    """The outcome of a call, with CloudTrail's field names. It has either a response or an error."""

    source: str
    request: Mapping[str, Any] | None
    response: Mapping[str, Any] | None
    extra_fields: Mapping[str, Any] = {}
    error: AwsError | None = None


class Granted(Enum):
    """Whether a grant allows an action."""

    YES = auto()
    NO = auto()
    TOO_NEW = auto()  # only a grant that AWS might not know yet, and the request lacks its token


class Resource(NamedTuple):
    """The resource of an action, as policies see it.

    ``granted(action, own_policy_allows)`` returns whether a grant allows the action. A grant to the caller's account
    counts only if the caller's own policy allows the action too.
    """

    arn: str = "*"
    tags: Mapping[str, str] = {}
    new_tags: Mapping[str, str] = {}  # set by the request
    policy: Mapping[str, Any] | None = None  # if the resource has one, it must allow the action
    granted: Callable[[str, bool], Granted] = lambda *_: Granted.NO
    context: Mapping[str, str | list[str]] = {}  # further condition keys
    display_name: str = ""  # replaces the ARN in error messages
    legacy_arn: str = ""  # a second ARN that policies can match


class Service:
    """Base class of services. Each operation is a snake-case method that takes the call and returns the output.

    AWS's API reference documents the operations, so their docstrings only describe differences.
    """

    source: str  # CloudTrail's eventSource
    denied: str = "AccessDeniedException"  # the error code if policies deny a call

    def run_due_tasks(self, now: float) -> None:
        """Make the changes that are due, such as finishing a creation. Runs before each call and on a timer."""

    def close(self) -> None:
        """Stop everything that the service has started."""

    def required_permissions(self, call: Call) -> Iterable[tuple[str, Resource]]:
        """Return the actions and resources that policies must allow; none if everybody may make the call."""
        return ()

    def check_quotas(self, call: Call) -> None:
        """Count a call against the service's quotas.

        Raises:
            AwsError: if the call is throttled.
        """

    def authenticate(self, call: Call) -> Caller:
        """Return the caller of an operation that takes a proof other than a signature.

        Raises:
            AwsError: if the proof is invalid; ``UnknownOperationException`` if the service lacks the operation.
        """
        raise AwsError("UnknownOperationException", f"hsmbridge has no {call.operation}.", 501)

    def translate_error(self, error: HsmError) -> AwsError:
        """Convert an HSM's error to the service's."""
        return AwsError("InternalFailure", error.message, 500)
