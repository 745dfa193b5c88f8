"""IAM's read operations for users and roles. Only ``hsmbridge aws`` changes them."""

from __future__ import annotations

import json
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass
from typing import Any, NamedTuple
from urllib.parse import quote

from bridge.aws.core.errors import AwsError, invalid_token
from bridge.aws.core.models import service_model
from bridge.aws.core.pagination import next_token, offset_of
from bridge.aws.core.records import Record
from bridge.aws.core.service import Call, Resource, Service, unique_identifier
from bridge.aws.iam.identities import Identities
from bridge.aws.iam.model import Policy, Role, User

_PAGE_SIZE = 100
_LISTED_KINDS = {"ListRoles": "Role", "ListUsers": "User"}


class _Owner(NamedTuple):
    """The name of a user or role, which need not exist."""

    kind: str  # "User" or "Role", as in the names of AWS's members
    account: str
    name: str  # may start with a path

    @property
    def arn(self) -> str:
        return f"arn:aws:iam::{self.account}:{self.kind.lower()}/{self.name}"

    @property
    def short_name(self) -> str:
        return self.name.rpartition("/")[2]

    def name_member(self) -> Record:
        return {f"{self.kind}Name": self.short_name}

    def describe(self, record: User | Role) -> Record:
        description = {
            "Path": f"/{self.name}".removesuffix(self.short_name),
            **self.name_member(),
            f"{self.kind}Id": unique_identifier(self.arn),
            "Arn": self.arn,
            "CreateDate": record["created"],
        }
        if "trust" in record:
            description["AssumeRolePolicyDocument"] = _document(record["trust"])
            description["MaxSessionDuration"] = record["longest"]
        return description


@dataclass(eq=False)
class Iam(Service):
    """The service ``iam``. The resources of its actions follow the service authorization reference."""

    identities: Identities

    source = "iam.amazonaws.com"

    def required_permissions(self, call: Call) -> Iterable[tuple[str, Resource]]:
        session = call.caller.session
        if session and not session.role:
            raise invalid_token()  # without MFA, a user's temporary credentials cannot call IAM

        action = f"iam:{call.operation}"
        shape = service_model("iam").operation_model(call.operation).input_shape
        if shape is not None and {"UserName", "RoleName"} & shape.members.keys():
            owner, _ = self._target(call)
            yield action, Resource(owner.arn, display_name=f"{owner.kind.lower()} {owner.short_name}")
        elif call.operation in _LISTED_KINDS:
            kind = _LISTED_KINDS[call.operation].lower()
            path = call.params.get("PathPrefix") or "/"
            yield action, Resource(f"arn:aws:iam::{call.caller.account}:{kind}{path}")
        else:
            yield action, Resource()

    def _target(self, call: Call) -> tuple[_Owner, User | Role | None]:
        """Return the user or role that a call names, or else the caller, and its record if it exists."""
        kind = "Role" if "RoleName" in call.params else "User"
        name = call.params.get(f"{kind}Name")
        if not name and not call.caller.is_role:
            name = call.caller.user
        if not name:
            raise AwsError("ValidationException", "Must specify userName when calling with non-User credentials")

        for owner, record in self._all(call, kind).items():
            if owner.short_name == name:
                return owner, record
        return _Owner(kind, call.caller.account, name), None

    def _existing_target(self, call: Call) -> tuple[_Owner, User | Role]:
        owner, record = self._target(call)
        if record is None:
            raise AwsError("NoSuchEntity", f"The {owner.kind.lower()} with name {owner.name} cannot be found.", 404)
        return owner, record

    def _all(self, call: Call, kind: str) -> Mapping[_Owner, User | Role]:
        account = call.caller.account
        if kind == "Role":
            return {_Owner(kind, account, name): role for name, role in self.identities.roles_of(account).items()}
        return {_Owner(kind, account, name): user for name, user in self.identities.users_of(account).items()}

    def get_user(self, call: Call) -> Record:
        owner, record = self._existing_target(call)
        return {owner.kind: owner.describe(record)}

    get_role = get_user

    def list_users(self, call: Call) -> Record:
        kind = _LISTED_KINDS[call.operation]
        owners = [owner.describe(record) for owner, record in self._all(call, kind).items()]

        prefix = call.params.get("PathPrefix") or "/"
        return _page(call, [owner for owner in owners if owner["Path"].startswith(prefix)])

    list_roles = list_users

    def list_user_policies(self, call: Call) -> Record:
        _, record = self._existing_target(call)
        return _page(call, list(record["policies"]))

    list_role_policies = list_user_policies

    def get_user_policy(self, call: Call) -> Record:
        owner, record = self._existing_target(call)
        name = call.params["PolicyName"]

        policy = record["policies"].get(name)
        if policy is None:
            raise AwsError("NoSuchEntity", f"The {owner.kind.lower()} policy with name {name} cannot be found.", 404)
        return {**owner.name_member(), "PolicyName": name, "PolicyDocument": _document(policy)}

    get_role_policy = get_user_policy

    def list_access_keys(self, call: Call) -> Record:
        owner, _ = self._existing_target(call)

        keys = []
        for user in self.identities.users():
            if user["account"] == owner.account and user["user"] == owner.name:
                keys = user["access-keys"]
        return _page(call, [{**owner.name_member(), "AccessKeyId": key, "Status": "Active"} for key in keys])

    def list_groups(self, call: Call) -> Record:
        """Return an empty list: hsmbridge has no groups, managed policies, MFA devices or tags."""
        if call.params.get("UserName") or call.params.get("RoleName"):
            self._existing_target(call)
        return _page(call, [])

    list_account_aliases = list_groups
    list_attached_role_policies = list_groups
    list_attached_user_policies = list_groups
    list_groups_for_user = list_groups
    list_instance_profiles = list_groups
    list_instance_profiles_for_role = list_groups
    list_mfa_devices = list_groups
    list_policies = list_groups
    list_role_tags = list_groups
    list_user_tags = list_groups


def _page(call: Call, items: Sequence[Any]) -> Record:
    output = service_model("iam").operation_model(call.operation).output_shape
    member = next(name for name, shape in output.members.items() if shape.type_name == "list")

    start = offset_of(call.params.get("Marker"), AwsError("ValidationException", "Invalid Marker"))
    end = start + (call.params.get("MaxItems") or _PAGE_SIZE)
    return {member: items[start:end], "IsTruncated": end < len(items), **next_token("Marker", end, len(items))}


def _document(policy: Policy) -> str:
    """Return a policy URL-encoded, as IAM does."""
    return quote(json.dumps(policy), safe="")
