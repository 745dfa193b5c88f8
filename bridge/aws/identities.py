"""The users and roles of the emulated AWS, with their access keys and policies."""

from __future__ import annotations

import math
import re
import secrets
import time
from base64 import b32encode
from collections.abc import Callable, Mapping, Sequence
from functools import partial
from typing import Any

from bridge.aws.additions import PROPAGATION_SECONDS, Additions
from bridge.aws.errors import AwsError
from bridge.aws.policies import POLICY_FORMAT, TRUST, as_list, require_policy, upgrade_policy
from bridge.aws.records import Place, Record, Records
from bridge.aws.service_interface import Caller, Session
from bridge.aws.web_identity_tokens import public_keys

ADMINISTRATOR = {"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": "*", "Resource": "*"}]}
_NOTHING: Mapping[str, Any] = {"Version": "2012-10-17", "Statement": []}
FIRST_ACCOUNT = "111122223333"
"""The account of the first user; AWS's own documents use this number for examples."""
FIRST_REGION = "us-east-1"
"""Where clients go that name no region."""

ROLE, PROVIDER = "role", "identity-provider"
_USER, _KEY, _OLD_KEY, _SESSION = "user", "access-key", "old-access-key", "session-key"
_KEY_LENGTH = 20
_TEMPORARY = "ASIA"
"""The beginning of access keys that end by themselves."""
_NOWHERE = ""
"""Users belong to no region."""
_TEST = "test"
"""An access key for tests, its secret, and the name of the user whose it is."""

_DAY = 24 * 60 * 60

ACCOUNT = re.compile(r"[0-9]{12}", re.ASCII)
_ISSUER = re.compile(r"https://[\w-]+(?:\.[\w-]+)+(?:/[^:\s]*)?", re.ASCII)
_ROLE_NAME = re.compile(r"(?:[\w+=,.@-]+/)*[\w+=,.@-]{1,64}", re.ASCII)

invalid_token = partial(
    AwsError, "UnrecognizedClientException", "The security token included in the request is invalid."
)
"""The refusal of an access key that is not there."""


class Identities:
    """Users, roles and access keys, as records of their accounts."""

    def __init__(self, records: Records, clock: Callable[[], float] = time.time, *, tests: bool = False) -> None:
        """Take the records; credentials end by the clock, which is that of the clients and which nobody moves.

        With ``tests``, the access keys of test suites are known: ``test``, and the number of each account. Their secret
        is ``test``, and their user may do everything.
        """
        self._records = records
        self.clock = clock
        self._testers = {_TEST: {"created": 0, **_with(ADMINISTRATOR)}} if tests else {}

    def secret(self, key: str, *, temporary: bool = False) -> str | None:
        """Return the secret of an access key, or None if there is no such key.

        With ``temporary``, it may also be a key that ends by itself. :meth:`caller` checks the token that it needs.
        """
        self._records.refresh()  # with each request
        found = self._known(key) if temporary or not key.startswith(_TEMPORARY) else None
        return None if found is None else found["secret"]

    def _known(self, key: str) -> Record | None:
        if self._testers and (key == _TEST or ACCOUNT.fullmatch(key)):
            return {"account": FIRST_ACCOUNT if key == _TEST else key, "user": _TEST, "secret": _TEST}
        # Strangers ask for keys of any length, and the records remember for what somebody asked.
        kind = _SESSION if key.startswith(_TEMPORARY) else _KEY
        return self._records.get(kind, _ANY_ACCOUNT, key) if len(key) == _KEY_LENGTH else None

    def caller(self, key: str, token: str = "", additions: Additions | None = None) -> Caller:
        """Return whose access key it is; a temporary one has a token. ``additions`` records what AWS would not know.

        Raises ``ExpiredTokenException``, or ``UnrecognizedClientException`` if the key was taken back meanwhile or the
        token is another.
        """
        found = self._known(key)
        if found is None or found.get("token", "") != token:
            raise invalid_token()
        if found.get("origin") and self._known(found["origin"]) is None:
            raise invalid_token()
        if found.get("_due", math.inf) <= self.clock():
            raise AwsError("ExpiredTokenException", "The security token included in the request is expired")
        session = Session(**found["session"]) if "session" in found else None
        if session and session.policy:
            session = session._replace(policy=upgrade_policy(session.policy, found.get("form", 1)))
        kind = ROLE if session and session.role else _USER
        owner = self.find(kind, found["account"], found["user"])
        if owner is None or (kind == ROLE and owner["created"] > found["session"]["issued"]):  # another of that name
            raise invalid_token()
        if additions and found["secret"] == _TEST:
            additions.use("test-login")
        elif additions and self.clock() - owner.get("changed", 0) < PROPAGATION_SECONDS:
            additions.use("policy-at-once", found["user"])
        return Caller(found["account"], found["user"], key, policies_of(owner), session)

    def begin_session(
        self, caller: Caller, account: str, name: str, seconds: int, session: Session, size: int
    ) -> Record:
        """Return temporary credentials of a user or a role in an account, as STS answers them.

        They also end when the access key is taken back with which it all began: ``remove-key`` locks a user out.
        ``session`` says what they are for, and ``size`` how many characters their token has.
        """
        now, key = self.clock(), _new_key(_TEMPORARY)
        asked_with = self._known(caller.access_key) or {}
        content = {
            "account": account,
            "user": name,
            "secret": secrets.token_urlsafe(30),
            "token": secrets.token_urlsafe(size)[:size],
            "origin": asked_with.get("origin", caller.access_key),
            "session": session._replace(issued=now)._asdict(),
            "form": POLICY_FORMAT,
            "_due": now + seconds,
        }
        with self._records.transaction():
            for place, old, _ in list(self._records.due(_SESSION, now - _DAY)):  # until then, clients learn why
                self._records.delete(_SESSION, place, old)
            self._records.put(_SESSION, _ANY_ACCOUNT, key, content)
        return {
            "AccessKeyId": key,
            "SecretAccessKey": content["secret"],
            "SessionToken": content["token"],
            "Expiration": content["_due"],
        }

    def find(self, kind: str, account: str, name: str) -> Record | None:
        """Return a user, a :data:`ROLE` or an identity :data:`PROVIDER`; None if there is none."""
        tester = self._testers.get(name) if kind == _USER else None
        return tester or self._records.get(kind, Place(account, _NOWHERE), name)

    def exists(self, principal: str) -> bool:
        """Tell whether there is a user, a role, or the role of a session; accounts and all others are always there."""
        found = re.fullmatch(r"arn:[^:]+:(iam|sts)::([0-9]{12}):(user|role|assumed-role)/(.+)", principal)
        if found is None:
            return True
        service, account, kind, name = found.groups()
        if kind == "assumed-role":  # its name has that of the session, and no path
            return service == "sts" and name.rpartition("/")[0] in map(_last, self.all(ROLE, account))
        return service == "iam" and name in self.all(kind, account)

    def delete(self, kind: str, account: str, name: str) -> None:
        """Delete a role, whose sessions end, or an identity provider; raises ``NoSuchEntity``."""
        if self.find(kind, account, name) is None:
            raise AwsError("NoSuchEntity", f"There is no {kind.replace('-', ' ')} {name} in account {account}.", 404)
        self._records.delete(kind, Place(account, _NOWHERE), name)

    def all(self, kind: str, account: str) -> Mapping[str, Record]:
        """Return all of a kind in an account, also its users, by their names."""
        found = self._records.all(kind, Place(account, _NOWHERE))
        return {**found, **self._testers} if kind == _USER else found

    def put_role(
        self, name: str, account: str, policy: Mapping[str, Any], trust: Mapping[str, Any] | None, longest: int
    ) -> None:
        """Add a role whose sessions last at most ``longest`` seconds, or replace it.

        ``trust`` says who may assume it; None for everybody in the account whose own policy allows that. Raises
        ``ValidationError``, ``EntityAlreadyExists``, and as :func:`require_policy`.
        """
        if not _ROLE_NAME.fullmatch(name) or not ACCOUNT.fullmatch(account):
            raise AwsError(
                "ValidationError",
                f"{name!r} in account {account!r} is no role: a name has up to 64 letters, digits and +=,.@-_, and may "
                "have a path before it, such as team/app; an account has twelve digits.",
            )
        require_policy(policy)
        trust = trust or {"Version": "2012-10-17", "Statement": [_everybody(account)]}
        require_policy(trust, TRUST)
        if any({"Resource", "NotResource"} & statement.keys() for statement in as_list(trust["Statement"])):
            raise AwsError("MalformedPolicyDocument", "A trust policy has no Resource: the role is it.")
        place = Place(account, _NOWHERE)
        with self._records.transaction():
            if others := [each for each in self.all(ROLE, account) if each != name and _last(each) == _last(name)]:
                raise AwsError("EntityAlreadyExists", f"The role {others[0]} has that name already.", 409)
            known = self._records.get(ROLE, place, name) or {"created": self.clock()}
            more = {"trust": trust, "longest": longest, "changed": self.clock()}
            self._records.put(ROLE, place, name, known | _with(policy) | more)

    def put_provider(self, issuer: str, account: str, keys: Mapping[str, Any], audiences: Sequence[str]) -> None:
        """Add an identity provider, or replace it: the issuer that its tokens name, and its JSON Web Key Set."""
        if not _ISSUER.fullmatch(issuer):
            # Conditions begin with its name, which must be none of AWS's.
            raise AwsError("ValidationError", f"{issuer!r} is no issuer: it is https:// with a host name, and no port.")
        public_keys(keys)
        self._records.put(PROVIDER, Place(account, _NOWHERE), issuer, {"keys": keys, "audiences": [*audiences]})

    def add_user(
        self, name: str, account: str = FIRST_ACCOUNT, policy: Mapping[str, Any] | None = ADMINISTRATOR
    ) -> str:
        """Add a user, or give one another policy; return a new access key. Raises as :meth:`set_policy`.

        With None for the policy, a user keeps the present one, and a new user may do nothing.
        """
        key = _new_key("AKIA")
        with self._records.transaction():
            if policy is not None or self._records.get(_USER, Place(account, _NOWHERE), name) is None:
                self.set_policy(name, account, _NOTHING if policy is None else policy)
            content = {"account": account, "user": name, "secret": secrets.token_urlsafe(30)}
            self._records.put(_KEY, _ANY_ACCOUNT, key, content)
        return key

    def set_policy(self, name: str, account: str, policy: Mapping[str, Any]) -> None:
        """Give a user another policy; add the user if there is none. Raises as :func:`require_policy`."""
        require_policy(policy)
        place = Place(account, _NOWHERE)
        with self._records.transaction():
            known = self._records.get(_USER, place, name) or {"created": self.clock()}
            # The very first user stands for one whom an account has had for long.
            changed = self.clock() if any(self._records.scan(_USER)) else 0
            self._records.put(_USER, place, name, known | _with(policy) | {"changed": changed})

    def begin(self) -> None:
        """Give users of earlier versions, which did not write it down, a date of creation."""
        with self._records.transaction():
            for place, name, user in list(self._records.scan(_USER)):
                if "created" not in user:
                    self._records.put(_USER, place, name, {**user, "created": self.clock()})

    def take_back(self, key: str) -> None:
        """Take an access key back."""
        with self._records.transaction():
            self._records.put(_OLD_KEY, _ANY_ACCOUNT, key, {"account": self.account_of(key)})
            self._records.delete(_KEY, _ANY_ACCOUNT, key)

    def account_of(self, key: str) -> str:
        """Return the account of an access key, also of one that was taken back; empty if there never was one."""
        return str((self._known(key) or self._records.all(_OLD_KEY, _ANY_ACCOUNT).get(key, {})).get("account", ""))

    def users(self) -> list[dict[str, Any]]:
        """Return all users, with their access keys but not the secrets."""
        keys, found = self._records.all(_KEY, _ANY_ACCOUNT), []
        for place, name, _ in self._records.scan(_USER):
            user = {"account": place.account, "user": name}
            found.append({**user, "access-keys": [key for key, of in keys.items() if user.items() <= of.items()]})
        return found


def _everybody(account: str) -> Mapping[str, Any]:
    """Return what lets everybody in an account assume a role whose own policy allows that."""
    actions = ["sts:AssumeRole", "sts:SetSourceIdentity", "sts:TagSession"]
    return {"Effect": "Allow", "Principal": {"AWS": f"arn:aws:iam::{account}:root"}, "Action": actions}


def _last(role: str) -> str:
    """Return the name of a role without its path."""
    return role.rpartition("/")[2]


def _with(policy: Mapping[str, Any]) -> Record:
    """Return what a user or a role has with a policy."""
    return {"policies": {"policy": policy}, "form": POLICY_FORMAT}


def policies_of(owner: Record) -> tuple[Mapping[str, Any], ...]:
    """Return the policies of a user or a role."""
    form = owner.get("form") or 1
    # In the first form, that of commit 062df20, variables worked in policies of every version.
    version = {"Version": "2012-10-17"} if form == 1 else {}
    return tuple(upgrade_policy(policy | version, form) for policy in owner["policies"].values())


def _new_key(beginning: str) -> str:
    return beginning + b32encode(secrets.token_bytes(10)).decode()


_ANY_ACCOUNT = Place("", _NOWHERE)
"""Access keys are looked up before it is known whose they are."""
