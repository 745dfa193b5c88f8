"""IAM, as far as it tells about users and roles; ``hsmbridge aws`` changes them."""

from __future__ import annotations

import json
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass
from typing import Any, NamedTuple
from urllib.parse import quote

from bridge.aws.errors import AwsError
from bridge.aws.identities import Identities, invalid_token
from bridge.aws.pagination import number_in
from bridge.aws.records import Record
from bridge.aws.service_interface import Call, Resource, Service, unique_identifier
from bridge.aws.service_models import service_model

_MOST = 100
"""What a page has if the call does not say."""


class _Owner(NamedTuple):
    """A user or a role: ``kind`` is ``User`` or ``Role``, and the name may begin with a path."""

    kind: str
    account: str
    name: str
    record: Record

    @property
    def arn(self) -> str:
        """The Amazon resource name."""
        return f"arn:aws:iam::{self.account}:{self.kind.lower()}/{self.name}"

    def named(self) -> Record:
        """Return the member of answers that has the name."""
        return {f"{self.kind}Name": self.name.rpartition("/")[2]}

    def described(self) -> Record:
        """Return what answers say of it."""
        found = {
            "Path": f"/{self.name}".removesuffix(self.name.rpartition("/")[2]),
            **self.named(),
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
    """The service ``iam``."""

    identities: Identities

    source = "iam.amazonaws.com"

    def required_permissions(self, call: Call) -> Iterable[tuple[str, Resource]]:
        """See :meth:`Service.required_permissions`; the resources are those of the service authorization reference."""
        session, shape = call.caller.session, service_model("iam").operation_model(call.operation).input_shape
        if session and not session.role:
            raise invalid_token()  # users with temporary credentials cannot ask IAM without MFA
        action, iam = f"iam:{call.operation}", f"arn:aws:iam::{call.caller.account}"
        if shape is not None and {"UserName", "RoleName"} & shape.members.keys():
            owner = self._named(call)
            yield action, Resource(owner.arn, display_name=f"{owner.kind.lower()} {owner.name.rpartition('/')[2]}")
        elif call.operation in ("ListRoles", "ListUsers"):
            yield action, Resource(f"{iam}:{call.operation[4:-1].lower()}{call.params.get('PathPrefix') or '/'}")
        else:
            yield action, Resource()

    def _named(self, call: Call) -> _Owner:
        """Return the user or the role that a call names, or the user who calls; one that is not there has no record."""
        kind = "Role" if "RoleName" in call.params else "User"
        name = call.params.get(f"{kind}Name") or ("" if call.caller.is_role else call.caller.user)
        if not name:
            raise AwsError("ValidationException", "Must specify userName when calling with non-User credentials")
        found = (owner for owner in self._all(call, kind) if owner.named() == {f"{kind}Name": name})
        return next(found, _Owner(kind, call.caller.account, name, {}))

    def _owner(self, call: Call) -> _Owner:
        owner = self._named(call)
        if not owner.record:
            raise AwsError("NoSuchEntity", f"The {owner.kind.lower()} with name {owner.name} cannot be found.", 404)
        return owner

    def _all(self, call: Call, kind: str) -> Sequence[_Owner]:
        account = call.caller.account
        return [_Owner(kind, account, *each) for each in self.identities.all(kind.lower(), account).items()]

    def get_user(self, call: Call) -> Record:
        owner = self._owner(call)
        return {owner.kind: owner.described()}

    get_role = get_user

    def list_users(self, call: Call) -> Record:
        kind = call.operation.removeprefix("List").removesuffix("s")
        described = [owner.described() for owner in self._all(call, kind)]
        return _page(
            call, [each for each in described if each["Path"].startswith(call.params.get("PathPrefix") or "/")]
        )

    list_roles = list_users

    def list_user_policies(self, call: Call) -> Record:
        return _page(call, list(self._owner(call).record["policies"]))

    list_role_policies = list_user_policies

    def get_user_policy(self, call: Call) -> Record:
        owner, name = self._owner(call), call.params["PolicyName"]
        policy = owner.record["policies"].get(name)
        if policy is None:
            raise AwsError("NoSuchEntity", f"The {owner.kind.lower()} policy with name {name} cannot be found.", 404)
        return {**owner.named(), "PolicyName": name, "PolicyDocument": _document(policy)}

    get_role_policy = get_user_policy

    def list_access_keys(self, call: Call) -> Record:
        owner = self._owner(call)
        user = {"account": owner.account, "user": owner.name}
        known = next((each["access-keys"] for each in self.identities.users() if user.items() <= each.items()), ())
        return _page(call, [{**owner.named(), "AccessKeyId": key, "Status": "Active"} for key in known])

    def list_groups(self, call: Call) -> Record:
        """Return what hsmbridge has none of, and so no user or role either."""
        if call.params.get("UserName") or call.params.get("RoleName"):
            self._owner(call)
        return _page(call, [])

    list_account_aliases = list_policies = list_instance_profiles = list_groups
    list_attached_user_policies = list_groups_for_user = list_mfa_devices = list_user_tags = list_groups
    list_attached_role_policies = list_instance_profiles_for_role = list_role_tags = list_groups


def _page(call: Call, items: Sequence[Any]) -> Record:
    """Return a page of a list, which is the only one that the operation's output has."""
    output = service_model("iam").operation_model(call.operation).output_shape
    member = next(name for name, shape in output.members.items() if shape.type_name == "list")
    start = number_in(call.params.get("Marker") or "0")
    if start is None:
        raise AwsError("ValidationException", "Invalid Marker")
    end = start + (call.params.get("MaxItems") or _MOST)
    more = {"Marker": str(end)} if end < len(items) else {}
    return {member: items[start:end], "IsTruncated": bool(more), **more}


def _document(policy: Mapping[str, Any]) -> str:
    """Return a policy as IAM's answers have it (RFC 3986)."""
    return quote(json.dumps(policy), safe="")
