"""Users, roles, identity providers and access keys, with their policies."""

from __future__ import annotations

import math
import os
import re
import secrets
import time
from base64 import b32encode
from collections.abc import Callable, Mapping, Sequence
from typing import Any

from bridge.aws.core.additions import PROPAGATION_SECONDS, Additions
from bridge.aws.core.errors import AwsError, invalid_token
from bridge.aws.core.records import GLOBAL, Place, Record, Records
from bridge.aws.core.service import Caller, Session
from bridge.aws.iam.policies import POLICY_FORMAT, TRUST, as_list, require_policy, upgrade_policy
from bridge.aws.iam.web_tokens import public_keys

ADMINISTRATOR = {"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": "*", "Resource": "*"}]}
_EMPTY_POLICY: Mapping[str, Any] = {"Version": "2012-10-17", "Statement": []}
FIRST_ACCOUNT = "111122223333"  # of the first user, without a twin; AWS's documentation uses it in examples
FIRST_REGION = "us-east-1"  # for clients that name no region

ROLE = "role"
PROVIDER = "identity-provider"
_USER = "user"
_KEY = "access-key"
_OLD_KEY = "old-access-key"
_SESSION = "session-key"
_FIRST_PLACE = "first-place", GLOBAL, "first"
_KEY_LENGTH = 20
_TEMPORARY_PREFIX = "ASIA"  # prefix of temporary access keys
_NO_REGION = ""  # users belong to no region
_TEST = "test"  # the access key for tests, its secret, and its user's name
_DAY = 24 * 60 * 60

ACCOUNT = re.compile(r"[0-9]{12}", re.ASCII)
_ISSUER = re.compile(r"https://[\w-]+(?:\.[\w-]+)+(?:/[^:\s]*)?", re.ASCII)
_ROLE_NAME = re.compile(r"(?:[\w+=,.@-]+/)*[\w+=,.@-]{1,64}", re.ASCII)


def twin_place(records: Records) -> Place | None:
    """Return the account and region that a twin's KMS keys have made the first ones; None if none has."""
    record = records.get(*_FIRST_PLACE)
    if record is None:
        return None
    return Place(record["account"], record["region"])


def region_variable() -> str | None:
    """Return the region of the environment, which AWS's clients prefer to that of a profile."""
    return os.environ.get("AWS_REGION") or os.environ.get("AWS_DEFAULT_REGION")


def set_first_place(records: Records, place: Place) -> None:
    """Choose the account and region of the first user, who must not exist yet, and of the access key ``test``."""
    records.put(*_FIRST_PLACE, place._asdict())


class Identities:
    """Users, roles and access keys, stored as records. Credentials expire by real time, which cannot be moved.

    With ``tests``, ``test`` and every account number are access keys with the secret ``test`` and all permissions.
    """

    def __init__(self, records: Records, clock: Callable[[], float] = time.time, *, tests: bool = False) -> None:
        self._records = records
        self.clock = clock
        self._test_users = {_TEST: {"created": 0, **_policy_fields(ADMINISTRATOR)}} if tests else {}

    @property
    def first_account(self) -> str:
        """The account of the first user, and of the access key ``test``."""
        place = twin_place(self._records)
        if place is None:
            return FIRST_ACCOUNT
        return place.account

    def secret(self, key: str, *, temporary: bool = False) -> str | None:
        """Return an access key's secret, or None. With ``temporary``, also that of a session's key.

        :meth:`caller` checks the session token.
        """
        self._records.refresh()  # runs with each request
        record = self._key_record(key) if temporary or not key.startswith(_TEMPORARY_PREFIX) else None
        if record is None:
            return None
        return str(record["secret"])

    def _key_record(self, key: str) -> Record | None:
        if self._test_users and (key == _TEST or ACCOUNT.fullmatch(key)):
            account = self.first_account if key == _TEST else key
            return {"account": account, "user": _TEST, "secret": _TEST}
        # Check the length first: strangers can send keys of any length, and the records cache every lookup.
        kind = _SESSION if key.startswith(_TEMPORARY_PREFIX) else _KEY
        if len(key) != _KEY_LENGTH:
            return None
        return self._records.get(kind, GLOBAL, key)

    def caller(self, key: str, token: str = "", additions: Additions | None = None) -> Caller:
        """Return the owner of an access key; raise AwsError if it is revoked or expired, or the token is wrong."""
        record = self._key_record(key)
        if record is None or record.get("token", "") != token:
            raise invalid_token()
        if record.get("origin") and self._key_record(record["origin"]) is None:
            raise invalid_token()
        if record.get("_due", math.inf) <= self.clock():
            raise AwsError("ExpiredTokenException", "The security token included in the request is expired")
        session = Session(**record["session"]) if "session" in record else None
        if session and session.policy:
            session = session._replace(policy=upgrade_policy(session.policy, record.get("form", 1)))
        kind = ROLE if session and session.role else _USER
        owner = self.find(kind, record["account"], record["user"])
        if owner is None or (kind == ROLE and owner["created"] > record["session"]["issued"]):  # the role was recreated
            raise invalid_token()
        if additions and record["secret"] == _TEST:
            additions.use("test-login")
        elif additions and self.clock() - owner.get("changed", 0) < PROPAGATION_SECONDS:
            additions.use("policy-at-once", record["user"])
        return Caller(record["account"], record["user"], key, policies_of(owner), session)

    def begin_session(
        self, caller: Caller, account: str, name: str, seconds: int, session: Session, size: int
    ) -> Record:
        """Return temporary credentials in STS's format, with a token of ``size`` characters.

        They also end when the original access key is revoked, so ``remove-key`` locks a user out.
        """
        now = self.clock()
        key = _new_key(_TEMPORARY_PREFIX)
        origin = self._key_record(caller.access_key) or {}
        content = {
            "account": account,
            "user": name,
            "secret": secrets.token_urlsafe(30),
            "token": secrets.token_urlsafe(size)[:size],
            "origin": origin.get("origin", caller.access_key),
            "session": session._replace(issued=now)._asdict(),
            "form": POLICY_FORMAT,
            "_due": now + seconds,
        }
        with self._records.transaction():
            # Keep expired sessions for a day, so that their clients get "expired" and not "invalid".
            for place, old, _ in list(self._records.due(_SESSION, now - _DAY)):
                self._records.delete(_SESSION, place, old)
            self._records.put(_SESSION, GLOBAL, key, content)
        return {
            "AccessKeyId": key,
            "SecretAccessKey": content["secret"],
            "SessionToken": content["token"],
            "Expiration": content["_due"],
        }

    def find(self, kind: str, account: str, name: str) -> Record | None:
        """Return a user, :data:`ROLE` or identity :data:`PROVIDER`, or None."""
        tester = self._test_users.get(name) if kind == _USER else None
        return tester or self._records.get(kind, Place(account, _NO_REGION), name)

    def exists(self, principal: str) -> bool:
        """Return whether a user, a role or a session's role exists. Accounts and other principals always exist."""
        record = re.fullmatch(r"arn:[^:]+:(iam|sts)::([0-9]{12}):(user|role|assumed-role)/(.+)", principal)
        if record is None:
            return True
        service, account, kind, name = record.groups()
        if kind == "assumed-role":  # ends with the session's name, and has no path
            return service == "sts" and name.rpartition("/")[0] in map(_without_path, self.all(ROLE, account))
        return service == "iam" and name in self.all(kind, account)

    def delete(self, kind: str, account: str, name: str) -> None:
        """Delete a role, which ends its sessions, or an identity provider; raise ``NoSuchEntity`` if missing."""
        if self.find(kind, account, name) is None:
            raise AwsError("NoSuchEntity", f"There is no {kind.replace('-', ' ')} {name} in account {account}.", 404)
        self._records.delete(kind, Place(account, _NO_REGION), name)

    def all(self, kind: str, account: str) -> Mapping[str, Record]:
        """Return an account's users, roles or identity providers by name."""
        record = self._records.all(kind, Place(account, _NO_REGION))
        if kind == _USER:
            return {**record, **self._test_users}
        return record

    def put_role(
        self, name: str, account: str, policy: Mapping[str, Any], trust: Mapping[str, Any] | None, max_seconds: int
    ) -> None:
        """Add or replace a role. Without ``trust``, any user of the account whose policy allows it can assume it."""
        if not _ROLE_NAME.fullmatch(name) or not ACCOUNT.fullmatch(account):
            raise AwsError(
                "ValidationError",
                f"{name!r} in account {account!r} is not a valid role: a name has up to 64 letters, digits and "
                "+=,.@-_, and may start with a path, as in team/app; an account has twelve digits.",
            )
        require_policy(policy)
        trust = trust or {"Version": "2012-10-17", "Statement": [_trust_account(account)]}
        require_policy(trust, TRUST)
        if any({"Resource", "NotResource"} & statement.keys() for statement in as_list(trust["Statement"])):
            raise AwsError("MalformedPolicyDocument", "A trust policy cannot have a Resource: it applies to its role.")
        place = Place(account, _NO_REGION)
        with self._records.transaction():
            same_name = [each for each in self.all(ROLE, account) if _without_path(each) == _without_path(name)]
            if others := [each for each in same_name if each != name]:
                raise AwsError("EntityAlreadyExists", f"The role {others[0]} already has that name.", 409)
            existing = self._records.get(ROLE, place, name) or {"created": self.clock()}
            more = {"trust": trust, "longest": max_seconds, "changed": self.clock()}
            self._records.put(ROLE, place, name, existing | _policy_fields(policy) | more)

    def put_provider(self, issuer: str, account: str, keys: Mapping[str, Any], audiences: Sequence[str]) -> None:
        """Add or replace an identity provider, given the issuer in its tokens and its JSON Web Key Set."""
        if not _ISSUER.fullmatch(issuer):
            # Its host name is the prefix of its condition keys, so it must not look like an AWS service.
            raise AwsError("ValidationError", f"{issuer!r} is not an issuer: use https:// and a host name, no port.")
        public_keys(keys)
        self._records.put(PROVIDER, Place(account, _NO_REGION), issuer, {"keys": keys, "audiences": [*audiences]})

    def add_user(
        self, name: str, account: str = FIRST_ACCOUNT, policy: Mapping[str, Any] | None = ADMINISTRATOR
    ) -> str:
        """Add or update a user, and return a new access key. ``policy=None`` keeps the old policy or sets none."""
        key = _new_key("AKIA")
        with self._records.transaction():
            if policy is not None or self._records.get(_USER, Place(account, _NO_REGION), name) is None:
                self.set_policy(name, account, _EMPTY_POLICY if policy is None else policy)
            content = {"account": account, "user": name, "secret": secrets.token_urlsafe(30)}
            self._records.put(_KEY, GLOBAL, key, content)
        return key

    def set_policy(self, name: str, account: str, policy: Mapping[str, Any]) -> None:
        """Replace a user's policy, adding the user if necessary."""
        require_policy(policy)
        place = Place(account, _NO_REGION)
        with self._records.transaction():
            existing = self._records.get(_USER, place, name) or {"created": self.clock()}
            # Treat the first user as long-standing, so that its policy does not count as new.
            changed = self.clock() if any(self._records.scan(_USER)) else 0
            self._records.put(_USER, place, name, existing | _policy_fields(policy) | {"changed": changed})

    def migrate(self) -> None:
        """Add a creation date to users that earlier versions stored without one."""
        with self._records.transaction():
            for place, name, user in list(self._records.scan(_USER)):
                if "created" not in user:
                    self._records.put(_USER, place, name, {**user, "created": self.clock()})

    def revoke_key(self, key: str) -> None:
        """Revoke an access key."""
        with self._records.transaction():
            self._records.put(_OLD_KEY, GLOBAL, key, {"account": self.account_of(key)})
            self._records.delete(_KEY, GLOBAL, key)

    def account_of(self, key: str) -> str:
        """Return the account of an access key, even a revoked one; empty if it never existed."""
        return str((self._key_record(key) or self._records.all(_OLD_KEY, GLOBAL).get(key, {})).get("account", ""))

    def users(self) -> list[dict[str, Any]]:
        """Return all users, with their access keys but not the secrets."""
        keys = self._records.all(_KEY, GLOBAL)
        record = []
        for place, name, _ in self._records.scan(_USER):
            user = {"account": place.account, "user": name}
            record.append({**user, "access-keys": [key for key, of in keys.items() if user.items() <= of.items()]})
        return record


def _trust_account(account: str) -> Mapping[str, Any]:
    actions = ["sts:AssumeRole", "sts:SetSourceIdentity", "sts:TagSession"]
    return {"Effect": "Allow", "Principal": {"AWS": f"arn:aws:iam::{account}:root"}, "Action": actions}


def _without_path(role: str) -> str:
    return role.rpartition("/")[2]


def _policy_fields(policy: Mapping[str, Any]) -> Record:
    return {"policies": {"policy": policy}, "form": POLICY_FORMAT}


def policies_of(owner: Record) -> tuple[Mapping[str, Any], ...]:
    """Return the policies of a user or role."""
    stored_format = owner.get("form") or 1
    # In format 1 (commit 062df20), variables worked in every policy version.
    version = {"Version": "2012-10-17"} if stored_format == 1 else {}
    return tuple(upgrade_policy(policy | version, stored_format) for policy in owner["policies"].values())


def _new_key(prefix: str) -> str:
    return prefix + b32encode(secrets.token_bytes(10)).decode()
