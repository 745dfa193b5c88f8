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

_PAGE_SIZE = 100


class _Owner(NamedTuple):
    """A user or role. ``kind`` is ``User`` or ``Role``; the name may start with a path."""

    kind: str
    account: str
    name: str
    record: Record

    @property
    def arn(self) -> str:
        return f"arn:aws:iam::{self.account}:{self.kind.lower()}/{self.name}"

    def name_member(self) -> Record:
        return {f"{self.kind}Name": self.name.rpartition("/")[2]}

    def describe(self) -> Record:
        found = {
            "Path": f"/{self.name}".removesuffix(self.name.rpartition("/")[2]),
            **self.name_member(),
            f"{self.kind}Id": unique_identifier(self.arn),
            "Arn": self.arn,
            "CreateDate": self.record["created"],
        }
        if self.kind == "Role":
            found |= {
                "AssumeRolePolicyDocument": _document(self.record["trust"]),
                "MaxSessionDuration": self.record["longest"],
            }
        return found


@dataclass(eq=False)
class Iam(Service):
    """The service ``iam``. The resources of its actions follow the service authorization reference."""

    identities: Identities

    source = "iam.amazonaws.com"

    def required_permissions(self, call: Call) -> Iterable[tuple[str, Resource]]:
        session = call.caller.session
        shape = service_model("iam").operation_model(call.operation).input_shape
        if session and not session.role:
            raise invalid_token()  # without MFA, a user's temporary credentials cannot call IAM
        action = f"iam:{call.operation}"
        iam = f"arn:aws:iam::{call.caller.account}"
        if shape is not None and {"UserName", "RoleName"} & shape.members.keys():
            owner = self._target(call)
            yield action, Resource(owner.arn, display_name=f"{owner.kind.lower()} {owner.name.rpartition('/')[2]}")
        elif call.operation in ("ListRoles", "ListUsers"):
            yield action, Resource(f"{iam}:{call.operation[4:-1].lower()}{call.params.get('PathPrefix') or '/'}")
        else:
            yield action, Resource()

    def _target(self, call: Call) -> _Owner:
        """Return the user or role that a call names, or else the caller. Its record is empty if it is missing."""
        kind = "Role" if "RoleName" in call.params else "User"
        name = call.params.get(f"{kind}Name") or ("" if call.caller.is_role else call.caller.user)
        if not name:
            raise AwsError("ValidationException", "Must specify userName when calling with non-User credentials")
        found = (owner for owner in self._all(call, kind) if owner.name_member() == {f"{kind}Name": name})
        return next(found, _Owner(kind, call.caller.account, name, {}))

    def _existing_target(self, call: Call) -> _Owner:
        owner = self._target(call)
        if not owner.record:
            raise AwsError("NoSuchEntity", f"The {owner.kind.lower()} with name {owner.name} cannot be found.", 404)
        return owner

    def _all(self, call: Call, kind: str) -> Sequence[_Owner]:
        account = call.caller.account
        return [_Owner(kind, account, *each) for each in self.identities.all(kind.lower(), account).items()]

    def get_user(self, call: Call) -> Record:
        owner = self._existing_target(call)
        return {owner.kind: owner.describe()}

    get_role = get_user

    def list_users(self, call: Call) -> Record:
        kind = call.operation.removeprefix("List").removesuffix("s")
        owners = [owner.describe() for owner in self._all(call, kind)]
        prefix = call.params.get("PathPrefix") or "/"
        return _page(call, [owner for owner in owners if owner["Path"].startswith(prefix)])

    list_roles = list_users

    def list_user_policies(self, call: Call) -> Record:
        return _page(call, list(self._existing_target(call).record["policies"]))

    list_role_policies = list_user_policies

    def get_user_policy(self, call: Call) -> Record:
        owner = self._existing_target(call)
        name = call.params["PolicyName"]
        policy = owner.record["policies"].get(name)
        if policy is None:
            raise AwsError("NoSuchEntity", f"The {owner.kind.lower()} policy with name {name} cannot be found.", 404)
        return {**owner.name_member(), "PolicyName": name, "PolicyDocument": _document(policy)}

    get_role_policy = get_user_policy

    def list_access_keys(self, call: Call) -> Record:
        owner = self._existing_target(call)
        user = {"account": owner.account, "user": owner.name}
        keys = next((each["access-keys"] for each in self.identities.users() if user.items() <= each.items()), ())
        return _page(call, [{**owner.name_member(), "AccessKeyId": key, "Status": "Active"} for key in keys])

    def list_groups(self, call: Call) -> Record:
        """Return an empty list: hsmbridge has no groups, managed policies, MFA devices or tags."""
        if call.params.get("UserName") or call.params.get("RoleName"):
            self._existing_target(call)
        return _page(call, [])

    list_account_aliases = list_policies = list_instance_profiles = list_groups
    list_attached_user_policies = list_groups_for_user = list_mfa_devices = list_user_tags = list_groups
    list_attached_role_policies = list_instance_profiles_for_role = list_role_tags = list_groups


def _page(call: Call, items: Sequence[Any]) -> Record:
    output = service_model("iam").operation_model(call.operation).output_shape
    member = next(name for name, shape in output.members.items() if shape.type_name == "list")
    start = offset_of(call.params.get("Marker"), AwsError("ValidationException", "Invalid Marker"))
    end = start + (call.params.get("MaxItems") or _PAGE_SIZE)
    return {member: items[start:end], "IsTruncated": end < len(items), **next_token("Marker", end, len(items))}


def _document(policy: Mapping[str, Any]) -> str:
    """Return a policy URL-encoded, as IAM does."""
    return quote(json.dumps(policy), safe="")
