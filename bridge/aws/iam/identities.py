"""Users, roles, identity providers and access keys, with their policies."""

from __future__ import annotations

import os
import re
import secrets
import time
from base64 import b32encode
from collections.abc import Callable, Mapping, Sequence
from typing import Any, TypedDict

from bridge.aws.core.errors import AwsError, invalid_token
from bridge.aws.core.findings import PROPAGATION_SECONDS, Findings
from bridge.aws.core.records import GLOBAL, Place, Record, RecordKind, Records
from bridge.aws.core.service import Caller, Session
from bridge.aws.iam.model import (
    ACCESS_KEY,
    FIRST_PLACE,
    PROVIDER,
    REVOKED_KEY,
    ROLE,
    SESSION_KEY,
    USER,
    AccessKey,
    FirstPlace,
    IdentityProvider,
    KeySet,
    Policy,
    RevokedKey,
    Role,
    SessionKey,
    Statement,
    StoredSession,
    User,
)
from bridge.aws.iam.policies import (
    POLICY_FORMAT,
    TRUST,
    VERSION_WITH_VARIABLES,
    require_policy,
    statements_of,
    upgrade_policy,
)
from bridge.aws.iam.web_tokens import public_keys

ADMINISTRATOR: Policy = {"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": "*", "Resource": "*"}]}
_EMPTY_POLICY: Policy = {"Version": "2012-10-17", "Statement": []}
FIRST_ACCOUNT = "111122223333"  # of the first user, without a twin; AWS's documentation uses it in examples
FIRST_REGION = "us-east-1"  # for clients that name no region

_FIRST_PLACE_NAME = "first"  # of the only record
_POLICY_NAME = "policy"  # of the only policy of a user or role
_SECRET_BYTES = 30  # 40 characters, as with AWS
_KEY_LENGTH = 20
_USER_PREFIX = "AKIA"
_TEMPORARY_PREFIX = "ASIA"  # prefix of temporary access keys
_NO_REGION = ""  # users belong to no region
_TEST = "test"  # the access key for tests, its secret, and its user's name
_NEW_KEY = "Restart the other emulator, so that it makes a new one."
_DAY = 24 * 60 * 60

ACCOUNT = re.compile(r"[0-9]{12}", re.ASCII)
_KEY = re.compile(rf"[A-Za-z0-9]{{{_KEY_LENGTH}}}")
_SECRET = re.compile(r"[!-~]{32,}")
_ISSUER = re.compile(r"https://[\w-]+(?:\.[\w-]+)+(?:/[^:\s]*)?", re.ASCII)
_ROLE_NAME = re.compile(r"(?:[\w+=,.@-]+/)*[\w+=,.@-]{1,64}", re.ASCII)
_PRINCIPAL = re.compile(r"arn:[^:]+:(iam|sts)::([0-9]{12}):(user|role|assumed-role)/(.+)")

UserSummary = TypedDict("UserSummary", {"account": str, "user": str, "access-keys": list[str]})


def twin_place(records: Records) -> Place | None:
    """Return the account and region that a twin's KMS keys have made the first ones; None if none has."""
    record = records.get(FIRST_PLACE, GLOBAL, _FIRST_PLACE_NAME)
    if record is None:
        return None
    return Place(record["account"], record["region"])


def region_variable() -> str | None:
    """Return the region of the environment, which AWS's clients prefer to that of a profile."""
    return os.environ.get("AWS_REGION") or os.environ.get("AWS_DEFAULT_REGION")


def set_first_place(records: Records, place: Place) -> None:
    """Choose the account and region of the first user, who must not exist yet, and of the access key ``test``."""
    records.put(FIRST_PLACE, GLOBAL, _FIRST_PLACE_NAME, FirstPlace(account=place.account, region=place.region))


class Identities:
    """Users, roles and access keys, stored as records. Credentials expire by real time, which cannot be moved.

    With ``tests``, ``test`` and every account number are access keys with the secret ``test`` and all permissions.
    """

    def __init__(self, records: Records, clock: Callable[[], float] = time.time, *, tests: bool = False) -> None:
        self._records = records
        self.clock = clock

        self._test_users: dict[str, User] = {}
        if tests:
            self._test_users[_TEST] = {"created": 0, "policies": {_POLICY_NAME: ADMINISTRATOR}, "form": POLICY_FORMAT}

    @property
    def first_account(self) -> str:
        """The account of the first user, and of the access key ``test``."""
        place = twin_place(self._records)
        if place is None:
            return FIRST_ACCOUNT
        return place.account

    def secret(self, key: str, *, temporary: bool = False) -> str | None:
        """Return an access key's secret; None if the key is unknown.

        Args:
            temporary: also know the keys of sessions. :meth:`caller` checks their token and expiry.
        """
        self._records.refresh()  # runs with each request
        if key.startswith(_TEMPORARY_PREFIX) and not temporary:
            return None

        record = self._find_key(key)
        if record is None:
            return None
        return record["secret"]

    def _find_key(self, key: str) -> AccessKey | None:
        """Return the record of a user's, a session's or a test's access key."""
        if self._test_users and (key == _TEST or ACCOUNT.fullmatch(key)):
            account = self.first_account if key == _TEST else key
            return {"account": account, "user": _TEST, "secret": _TEST}
        if key.startswith(_TEMPORARY_PREFIX):
            return self._find_session_key(key)

        # Check the length first: strangers can send keys of any length, and the records cache every lookup.
        if len(key) != _KEY_LENGTH:
            return None
        return self._records.get(ACCESS_KEY, GLOBAL, key)

    def _find_session_key(self, key: str) -> SessionKey | None:
        if not key.startswith(_TEMPORARY_PREFIX) or len(key) != _KEY_LENGTH:
            return None
        return self._records.get(SESSION_KEY, GLOBAL, key)

    def caller(self, key: str, token: str = "", findings: Findings | None = None) -> Caller:
        """Return the owner of an access key.

        Args:
            token: the session token; empty for a user's own key.
            findings: records the use of a test's key, or of a policy that AWS would not apply yet.

        Raises:
            AwsError: ``UnrecognizedClientException`` if the key is unknown or revoked, the token is wrong, or the role
                was deleted; ``ExpiredTokenException`` if the session has expired.
        """
        record: AccessKey
        if key.startswith(_TEMPORARY_PREFIX):
            session_key = self._require_session_key(key, token)
            record = session_key
            session = _load_session(session_key)
        else:
            record = self._require_user_key(key, token)
            session = None
        owner = self._require_owner(record, session)

        if findings and record["secret"] == _TEST:
            findings.use("test-login")
        elif findings and self.clock() - owner.get("changed", 0) < PROPAGATION_SECONDS:
            findings.use("policy-at-once", record["user"])

        return Caller(record["account"], record["user"], key, policies_of(owner), session)

    def _require_user_key(self, key: str, token: str) -> AccessKey:
        record = self._find_key(key)
        if record is None or token:
            raise invalid_token()
        return record

    def _require_session_key(self, key: str, token: str) -> SessionKey:
        record = self._find_session_key(key)
        if record is None or record["token"] != token:
            raise invalid_token()
        if record["origin"] and self._find_key(record["origin"]) is None:
            raise invalid_token()
        if record["_due"] <= self.clock():
            raise AwsError("ExpiredTokenException", "The security token included in the request is expired")
        return record

    def _require_owner(self, key: AccessKey, session: Session | None) -> User | Role:
        account = key["account"]
        name = key["user"]

        if session and session.role:
            role = self.find_role(account, name)
            if role is None or role["created"] > session.issued:  # the role was recreated
                raise invalid_token()
            return role

        user = self._test_users.get(name) or self._records.get(USER, Place(account, _NO_REGION), name)
        if user is None:
            raise invalid_token()
        return user

    def begin_session(
        self, caller: Caller, account: str, name: str, seconds: int, session: Session, size: int
    ) -> Record:
        """Return temporary credentials in STS's format, with a token of ``size`` characters.

        They also end when the original access key is revoked, so ``remove-key`` locks a user out.
        """
        origin = caller.access_key
        if parent := self._find_session_key(caller.access_key):
            origin = parent["origin"]

        now = self.clock()
        key = _new_key(_TEMPORARY_PREFIX)
        content: SessionKey = {
            "account": account,
            "user": name,
            "secret": secrets.token_urlsafe(_SECRET_BYTES),
            "token": secrets.token_urlsafe(size)[:size],
            "origin": origin,
            "session": _stored_session(session, now),
            "form": POLICY_FORMAT,
            "_due": now + seconds,
        }

        with self._records.transaction():
            # Keep expired sessions for a day, so that their clients get "expired" and not "invalid".
            for place, old, _ in list(self._records.due(SESSION_KEY, now - _DAY)):
                self._records.delete(SESSION_KEY, place, old)
            self._records.put(SESSION_KEY, GLOBAL, key, content)

        return {
            "AccessKeyId": key,
            "SecretAccessKey": content["secret"],
            "SessionToken": content["token"],
            "Expiration": content["_due"],
        }

    def find_role(self, account: str, name: str) -> Role | None:
        """Return a role, whose name includes its path; None if there is none."""
        return self._records.get(ROLE, Place(account, _NO_REGION), name)

    def users_of(self, account: str) -> Mapping[str, User]:
        """Return an account's users by name, with the user ``test`` if tests may log in."""
        return {**self._records.all(USER, Place(account, _NO_REGION)), **self._test_users}

    def roles_of(self, account: str) -> Mapping[str, Role]:
        """Return an account's roles by name."""
        return self._records.all(ROLE, Place(account, _NO_REGION))

    def providers_of(self, account: str) -> Mapping[str, IdentityProvider]:
        """Return an account's identity providers by issuer."""
        return self._records.all(PROVIDER, Place(account, _NO_REGION))

    def exists(self, principal: str) -> bool:
        """Return whether a user, a role or a session's role exists. Accounts and other principals always exist."""
        match = _PRINCIPAL.fullmatch(principal)
        if match is None:
            return True

        service, account, kind, name = match.groups()
        if kind == "user":
            return service == "iam" and name in self.users_of(account)
        if kind == "role":
            return service == "iam" and name in self.roles_of(account)

        # The ARN of a session ends with the session's name, and lacks the role's path.
        role = name.rpartition("/")[0]
        return service == "sts" and role in map(_without_path, self.roles_of(account))

    def delete[T: (Role, IdentityProvider)](self, kind: RecordKind[T], account: str, name: str) -> None:
        """Delete a role, which ends its sessions, or an identity provider.

        Raises:
            AwsError: ``NoSuchEntity`` if it does not exist.
        """
        place = Place(account, _NO_REGION)
        if self._records.get(kind, place, name) is None:
            raise AwsError("NoSuchEntity", f"There is no {kind.replace('-', ' ')} {name} in account {account}.", 404)
        self._records.delete(kind, place, name)

    def put_role(self, name: str, account: str, policy: Policy, trust: Policy | None, max_seconds: int) -> None:
        """Add or replace a role.

        Args:
            trust: with None, any user of the account whose policy allows it can assume the role.
            max_seconds: the maximum length of a session.

        Raises:
            AwsError: ``ValidationError`` for an invalid name or account; ``MalformedPolicyDocument`` for an invalid
                policy; ``EntityAlreadyExists`` if a role with another path has the name.
        """
        if not _ROLE_NAME.fullmatch(name) or not ACCOUNT.fullmatch(account):
            raise AwsError(
                "ValidationError",
                f"{name!r} in account {account!r} is not a valid role: "
                "a name has up to 64 letters, digits and +=,.@-_, and may start with a path, as in team/app; "
                "an account has twelve digits.",
            )

        require_policy(policy)
        trust = trust or {"Version": "2012-10-17", "Statement": [_trust_account(account)]}
        require_policy(trust, TRUST)
        if any("Resource" in statement or "NotResource" in statement for statement in statements_of(trust)):
            raise AwsError("MalformedPolicyDocument", "A trust policy cannot have a Resource: it applies to its role.")

        with self._records.transaction():
            for other in self.roles_of(account):
                if other != name and _without_path(other) == _without_path(name):
                    raise AwsError("EntityAlreadyExists", f"The role {other} already has that name.", 409)

            role: Role = {
                "created": self.clock(),
                "policies": {_POLICY_NAME: policy},
                "form": POLICY_FORMAT,
                "trust": trust,
                "longest": max_seconds,
                "changed": self.clock(),
            }
            if existing := self.find_role(account, name):
                role = {**existing, **role, "created": existing["created"]}
            self._records.put(ROLE, Place(account, _NO_REGION), name, role)

    def put_provider(self, issuer: str, account: str, keys: KeySet, audiences: Sequence[str]) -> None:
        """Add or replace an identity provider, given the issuer in its tokens.

        Raises:
            AwsError: ``ValidationError`` if the issuer is invalid, or the set has no usable key.
        """
        if not _ISSUER.fullmatch(issuer):
            # Its host name is the prefix of its condition keys, so it must not look like an AWS service.
            raise AwsError("ValidationError", f"{issuer!r} is not an issuer: use https:// and a host name, no port.")
        public_keys(keys)

        self._records.put(
            PROVIDER, Place(account, _NO_REGION), issuer, IdentityProvider(keys=keys, audiences=[*audiences])
        )

    def add_user(self, name: str, account: str = FIRST_ACCOUNT, policy: Policy | None = ADMINISTRATOR) -> str:
        """Add or update a user, and return a new access key.

        Args:
            policy: with None, an existing user keeps the old policy, and a new user has no permissions.

        Raises:
            AwsError: ``MalformedPolicyDocument`` if the policy is invalid.
        """
        key = _new_key(_USER_PREFIX)
        with self._records.transaction():
            if policy is not None:
                self.set_policy(name, account, policy)
            elif self._records.get(USER, Place(account, _NO_REGION), name) is None:
                self.set_policy(name, account, _EMPTY_POLICY)

            secret = secrets.token_urlsafe(_SECRET_BYTES)
            self._records.put(ACCESS_KEY, GLOBAL, key, AccessKey(account=account, user=name, secret=secret))
        return key

    def put_key(self, name: str, account: str, key: str, secret: str) -> None:
        """Give a user an access key that another emulator has made.

        Raises:
            AwsError: ``ValidationError`` for a key of AWS, a revoked one, or one with a short secret;
                ``EntityAlreadyExists`` if it is another user's.
        """
        if key.startswith((_USER_PREFIX, _TEMPORARY_PREFIX)):
            raise AwsError(
                "ValidationError",
                "The access key may be one of the real AWS, whose secret must not be copied: use an emulator's.",
            )
        if not _KEY.fullmatch(key) or not _SECRET.fullmatch(secret):
            raise AwsError(
                "ValidationError",
                f"An access key needs an ID of {_KEY_LENGTH} letters and digits, and a secret of at least 32 "
                "characters. For the key `test`, start the server with --test-credentials.",
            )

        known = self._find_key(key)
        if known and (known["account"], known["user"]) != (account, name):
            raise AwsError("EntityAlreadyExists", f"The user {known['user']} has this key. {_NEW_KEY}", 409)
        if self._records.get(REVOKED_KEY, GLOBAL, key):  # its sessions and logins would work again
            raise AwsError("ValidationError", f"This access key was revoked. {_NEW_KEY}")
        self._records.put(ACCESS_KEY, GLOBAL, key, AccessKey(account=account, user=name, secret=secret))

    def set_policy(self, name: str, account: str, policy: Policy) -> None:
        """Replace a user's policy, adding the user if necessary.

        Raises:
            AwsError: ``MalformedPolicyDocument`` if the policy is invalid.
        """
        require_policy(policy)

        place = Place(account, _NO_REGION)
        with self._records.transaction():
            user = self._records.get(USER, place, name) or User(created=self.clock(), policies={})
            user["policies"] = {_POLICY_NAME: policy}
            user["form"] = POLICY_FORMAT

            # Treat the first user as long-standing, so that its policy does not count as new.
            is_first = not any(self._records.scan(USER))
            user["changed"] = 0 if is_first else self.clock()
            self._records.put(USER, place, name, user)

    def migrate(self) -> None:
        """Add a creation date to users that earlier versions stored without one."""
        with self._records.transaction():
            for place, name, user in list(self._records.scan(USER)):
                if "created" not in user:
                    user["created"] = self.clock()
                    self._records.put(USER, place, name, user)

    def revoke_key(self, key: str) -> None:
        """Revoke an access key."""
        with self._records.transaction():
            self._records.put(REVOKED_KEY, GLOBAL, key, RevokedKey(account=self.account_of(key)))
            self._records.delete(ACCESS_KEY, GLOBAL, key)

    def account_of(self, key: str) -> str:
        """Return the account of an access key, even a revoked one; empty if it never existed."""
        record = self._find_key(key) or self._records.all(REVOKED_KEY, GLOBAL).get(key)
        if record is None:
            return ""
        return record["account"]

    def users(self) -> list[UserSummary]:
        """Return the stored users of all accounts, with their access keys but not the secrets."""
        keys = self._records.all(ACCESS_KEY, GLOBAL)

        users: list[UserSummary] = []
        for place, name, _ in self._records.scan(USER):
            own = [key for key, record in keys.items() if record["account"] == place.account and record["user"] == name]
            users.append({"account": place.account, "user": name, "access-keys": own})
        return users


def _stored_session(session: Session, issued: float) -> StoredSession:
    return {
        "role": session.role,
        "issued": issued,
        "tags": session.tags,
        "transitive": session.transitive,
        "source_identity": session.source_identity,
        "policy": session.policy,
        "federated": session.federated,
    }


def _load_session(key: SessionKey) -> Session:
    session = Session(**key["session"])
    if session.policy:
        return session._replace(policy=upgrade_policy(session.policy, key.get("form", 1)))
    return session


def _trust_account(account: str) -> Statement:
    actions = ["sts:AssumeRole", "sts:SetSourceIdentity", "sts:TagSession"]
    return {"Effect": "Allow", "Principal": {"AWS": f"arn:aws:iam::{account}:root"}, "Action": actions}


def _without_path(role: str) -> str:
    return role.rpartition("/")[2]


def policies_of(owner: User | Role) -> tuple[Mapping[str, Any], ...]:
    """Return the policies of a user or role, which decide as they did when they were stored."""
    stored_format = owner.get("form") or 1

    policies = list(owner["policies"].values())
    if stored_format == 1:
        # In format 1, from before version 0.2.0, variables worked in every policy version.
        policies = [{**policy, "Version": VERSION_WITH_VARIABLES} for policy in policies]
    return tuple(upgrade_policy(policy, stored_format) for policy in policies)


def _new_key(prefix: str) -> str:
    return prefix + b32encode(secrets.token_bytes(10)).decode()
