"""STS: who a caller is, and temporary credentials (API reference of STS; IAM user guide, "id_credentials_temp")."""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from typing import Any

from bridge.aws.errors import AwsError
from bridge.aws.identities import PROVIDER, ROLE, Identities
from bridge.aws.policies import SESSION, as_list, read_policy, upgrade_policy
from bridge.aws.records import Record
from bridge.aws.service_interface import Call, Caller, Resource, Service, Session
from bridge.aws.service_models import service_model, validate
from bridge.aws.web_identity_tokens import check_signature, claims_of, invalid_identity, members_of

_ROLE = re.compile(r"arn:aws:iam::([0-9]{12}):role/([\w+=,.@/-]+)", re.ASCII)
_HOUR = 60 * 60

_ASSUMING = ("AssumeRole", "AssumeRoleWithWebIdentity")

_CONDITIONS = ("ExternalId", "RoleSessionName", "SourceIdentity", "TransitiveTagKeys")
"""Members of requests that trust policies can ask for."""

_ABSENT = {
    "PolicyArns": "managed policies",
    "ProvidedContexts": "trusted context providers",
    "ProviderId": "OAuth 2.0 access tokens",
    "SerialNumber": "MFA devices for AWS's users",
    "TokenCode": "MFA devices for AWS's users",
}
"""Members of requests that would change what a session may do, and what hsmbridge would need for them."""


@dataclass(eq=False)
class Sts(Service):
    """The service ``sts``."""

    identities: Identities

    source = "sts.amazonaws.com"

    def required_permissions(self, call: Call) -> Iterable[tuple[str, Resource]]:
        """See :meth:`Service.required_permissions`; the trust policy of a role is that of the resource."""
        given, before = _given(call), call.caller.session or Session()
        if len(given.get("PolicyArns") or ()) > 10:
            message = "The limit of ARNs for the PolicyArns parameter was exceeded. 10 ARNs can be requested at most in"
            raise AwsError("ValidationException", f"{message} an API request.")
        for member, what in _ABSENT.items():
            if given.get(member):
                raise AwsError("ValidationException", f"{member} cannot be used: hsmbridge has no {what}.")
        if call.operation == "GetAccessKeyInfo":
            yield "sts:GetAccessKeyInfo", Resource()
        if call.operation in _ASSUMING:
            role, tags = self.identities.find(ROLE, *_named(given)), _tags(given, before)
            if before.source_identity and given.get("SourceIdentity") not in (None, before.source_identity):
                raise AwsError(self.denied, "The source identity of a session cannot be changed.")
            context = {f"sts:{name}": given[name] for name in _CONDITIONS if given.get(name)}
            # One that is not there is one that nobody may assume.
            trust = upgrade_policy(role["trust"], role["form"]) if role else {"Statement": []}
            resource = Resource(given["RoleArn"], new_tags=tags, policy=trust, context=context)
            yield f"sts:{call.operation}", resource
            if tags or before.transitive:
                yield "sts:TagSession", resource
            if given.get("SourceIdentity") or before.source_identity:
                yield "sts:SetSourceIdentity", resource

    def vouched(self, call: Call) -> Caller:
        """See :meth:`Service.vouched`: the proof is a token of an identity provider in the role's account."""
        if call.operation != "AssumeRoleWithWebIdentity":
            return super().vouched(call)
        token, (account, _) = call.params["WebIdentityToken"], _named(call.params)
        claims = claims_of(token)
        # Strangers name any issuer, and the records remember for what single one somebody asked.
        provider = self.identities.all(PROVIDER, account).get(claims["iss"])
        if provider is None:
            raise invalid_identity(f"No OpenIDConnect provider found in your account for {claims['iss']}")
        check_signature(token, provider["keys"])
        if claims["exp"] <= self.identities.clock():
            raise AwsError("ExpiredWebToken", "Token expired: ask the identity provider for a new one.")
        audience = next((each for each in as_list(claims.get("aud")) if each in provider["audiences"]), None)
        if audience is None:
            raise invalid_identity("Incorrect token audience")
        name = claims["iss"].removeprefix("https://")  # as policies name the provider
        federated = {
            "aws:FederatedProvider": f"arn:aws:iam::{account}:oidc-provider/{name}",
            **{f"{name}:{claim}": value for claim, value in claims.items() if isinstance(value, str)},
            f"{name}:aud": audience,
        }
        return Caller(account, claims["sub"], "", session=Session(federated=federated))

    def get_caller_identity(self, call: Call) -> Record:
        caller = call.caller
        return {"UserId": caller.identifier, "Account": caller.account, "Arn": caller.arn}

    def get_access_key_info(self, call: Call) -> Record:
        if account := self.identities.account_of(call.params["AccessKeyId"]):
            return {"Account": account}
        raise AwsError("ValidationException", "Access key ID is not valid.")

    def get_session_token(self, call: Call) -> Record:
        caller = call.caller
        if caller.session:
            raise AwsError("AccessDeniedException", "Cannot call GetSessionToken with session credentials")
        seconds = call.params.get("DurationSeconds") or 12 * _HOUR
        return self._begin(call, caller.account, caller.user, seconds, Session())

    def assume_role(self, call: Call) -> Record:
        given, before, (account, name) = _given(call), call.caller.session or Session(), _named(call.params)
        role, seconds = self.identities.find(ROLE, account, name), given.get("DurationSeconds") or _HOUR
        if role is None or seconds > role["longest"]:
            message = "The requested DurationSeconds exceeds the MaxSessionDuration set for this role."
            raise AwsError("ValidationException", message)
        if before.role and seconds > _HOUR:
            message = (
                "The requested DurationSeconds exceeds the 1 hour session limit for roles assumed by role chaining."
            )
            raise AwsError("ValidationException", message)
        passed_on = {key: before.tags[key] for key in before.transitive}
        tags = {**_tags(given, before), **passed_on}
        wanted = Session(
            role=given["RoleSessionName"],
            tags=tags,
            transitive=[key for key in tags if key in passed_on or key.lower() in _transitive(given)],
            source_identity=before.source_identity or given.get("SourceIdentity") or "",
            policy=read_policy(given["Policy"], SESSION) if given.get("Policy") else None,
            federated={} if before.role else before.federated,
        )
        answer = self._begin(call, account, name, seconds, wanted)
        assumed = Caller(account, name, answer["Credentials"]["AccessKeyId"], session=wanted)
        return {
            **answer,
            "AssumedRoleUser": {"AssumedRoleId": assumed.identifier, "Arn": assumed.arn},
            **({"SourceIdentity": wanted.source_identity} if wanted.source_identity else {}),
        }

    def assume_role_with_web_identity(self, call: Call) -> Record:
        caller = call.caller
        audience = caller.vouched_for[f"{caller.principal.partition('/')[2]}:aud"]
        known = {"Provider": caller.principal, "Audience": audience, "SubjectFromWebIdentityToken": caller.user}
        return self.assume_role(call) | known

    def _begin(self, call: Call, account: str, name: str, seconds: int, session: Session) -> Record:
        """Begin a session; its token is as long as AWS's without tags and policies, of at most 4,096 bytes."""
        size = max(888, call.params.get("MinimumSessionTokenSize") or 0)
        made = self.identities.begin_session(call.caller, account, name, seconds, session, size)
        sizes = {"SessionTokenSize": size, "SessionTokenUtilization": size * 100 // 4096}
        return {"Credentials": made, **sizes, **({"PackedPolicySize": size * 100 // 4096} if session.role else {})}


def _given(call: Call) -> Mapping[str, Any]:
    """Return the input of a call; for a web identity, with the members of AssumeRole that its token has as claims."""
    if not call.caller.vouched_for:
        return call.params
    given = {**call.params, **members_of(claims_of(call.params["WebIdentityToken"]))}
    validate(service_model("sts").operation_model("AssumeRole"), given)
    return given


def _named(given: Mapping[str, str]) -> tuple[str, str]:
    """Return the account and the name of the role that a call wants to assume."""
    found = _ROLE.fullmatch(given["RoleArn"])
    if found is None:
        raise AwsError("ValidationException", f"{given['RoleArn']} is invalid")
    return found[1], found[2]


def _transitive(given: Mapping[str, Any]) -> set[str]:
    return {key.lower() for key in given.get("TransitiveTagKeys") or ()}


def _tags(given: Mapping[str, Any], before: Session) -> Mapping[str, str]:
    """Return the tags that a call in a session asks for, or refuse them. The case of their keys does not count."""
    keys = [tag["Key"].lower() for tag in given.get("Tags") or ()]
    if len(set(keys)) < len(keys):
        message = "Duplicate tag keys found. Please note that Tag keys are case insensitive."
    elif any(key.startswith("aws:") for key in keys):  # IAM user guide, "id_tags"; code and text are inferred
        message = "Tag keys beginning with aws: are reserved for system use."
    elif not _transitive(given) <= set(keys):
        message = "The specified transitive tag key must be included in the requested tags."
    elif any(key.lower() in keys for key in before.transitive):
        message = (
            "One of the specified transitive tag keys can't be set because it conflicts with a transitive tag key from "
            "the calling session."
        )
    else:
        return {tag["Key"]: tag["Value"] for tag in given.get("Tags") or ()}
    raise AwsError("InvalidParameterValue", message)
