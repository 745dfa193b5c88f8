"""The fields of IAM's stored resources, and of the policies in them. Times are real seconds since 1970."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any, Literal, NotRequired, Required, TypedDict, final

from bridge.aws.core.records import RecordKind

ConditionValue = str | float | bool


class Statement(TypedDict, total=False):
    """A statement that has passed validation. It never has both an element and its opposite with ``Not``."""

    Sid: str
    Effect: Required[Literal["Allow", "Deny"]]
    Principal: str | dict[str, str | list[str]]  # "*", or names by type such as "AWS"; only in a resource's policy
    Action: str | list[str]
    NotAction: str | list[str]
    Resource: str | list[str]
    NotResource: str | list[str]
    Condition: dict[str, dict[str, ConditionValue | list[ConditionValue]]]  # by operator, then by condition key


class Policy(TypedDict):
    """A policy that has passed validation."""

    Version: NotRequired[str | None]  # only 2012-10-17 has variables
    Id: NotRequired[str]
    Statement: Statement | list[Statement]


@final
class User(TypedDict):
    """A user, stored by account and name."""

    created: NotRequired[float]  # if an earlier version left it out, the server adds it at its start
    policies: dict[str, Policy]  # by name
    form: NotRequired[int]  # the POLICY_FORMAT of the policies; 1 if missing
    changed: NotRequired[float]  # when the policy was set; 0 for the first user's first policy


@final
class Role(TypedDict):
    """A role, stored by account and name. The name may start with a path, as in ``team/app``."""

    created: float  # an older session belongs to a deleted role of the same name
    policies: dict[str, Policy]  # by name
    form: int  # the POLICY_FORMAT of the policies and the trust policy
    trust: Policy  # who may assume the role
    longest: int  # the maximum length of a session, in seconds
    changed: NotRequired[float]  # when the policies were set


class KeySet(TypedDict):
    """A JSON Web Key Set (RFC 7517)."""

    keys: list[Mapping[str, Any]]  # as the provider wrote them; the members depend on the key's type


class IdentityProvider(TypedDict):
    """An OpenID Connect provider, stored by account and the issuer's URL."""

    keys: KeySet
    audiences: list[str]  # a token must name one of them


class AccessKey(TypedDict):
    """An access key, stored by its ID."""

    account: str
    user: str  # for a role's session, the role's name
    secret: str


class RevokedKey(TypedDict):
    """What remains of a revoked access key, for ``GetAccessKeyInfo``."""

    account: str


class StoredSession(TypedDict):
    """The fields of :class:`bridge.aws.core.service.Session`, which describes them."""

    role: str
    issued: float
    tags: Mapping[str, str]
    transitive: Sequence[str]
    source_identity: str
    policy: Mapping[str, object] | None
    federated: Mapping[str, str]


class SessionKey(AccessKey):
    """Temporary credentials, stored by the ID of their access key."""

    token: str  # each request must have it
    origin: str  # the user's access key that began the chain of sessions; empty if a web identity began it
    session: StoredSession
    form: NotRequired[int]  # the POLICY_FORMAT of the session's policy; 1 if missing
    _due: float  # when they expire


class FirstPlace(TypedDict):
    """The account and region of the first user. Only a twin with KMS keys stores them."""

    account: str
    region: str


USER = RecordKind[User]("user")
ROLE = RecordKind[Role]("role")
PROVIDER = RecordKind[IdentityProvider]("identity-provider")
ACCESS_KEY = RecordKind[AccessKey]("access-key")
REVOKED_KEY = RecordKind[RevokedKey]("old-access-key")
SESSION_KEY = RecordKind[SessionKey]("session-key")
FIRST_PLACE = RecordKind[FirstPlace]("first-place")
