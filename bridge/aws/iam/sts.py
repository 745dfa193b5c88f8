"""STS: caller identity and temporary credentials (STS API reference; IAM user guide, "id_credentials_temp")."""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from typing import Any

from bridge.aws.core.errors import AwsError
from bridge.aws.core.models import service_model, validate
from bridge.aws.core.records import Record
from bridge.aws.core.service import Call, Caller, Resource, Service, Session
from bridge.aws.iam.identities import Identities
from bridge.aws.iam.policies import SESSION, read_policy, upgrade_policy
from bridge.aws.iam.web_tokens import claims_of, invalid_identity, session_params, verify_token

_ROLE = re.compile(r"arn:aws:iam::([0-9]{12}):role/([\w+=,.@/-]+)", re.ASCII)
_HOUR = 60 * 60
_TOKEN_SIZE = 888  # bytes, as with AWS for a session without tags and policies
_MAX_TOKEN_SIZE = 4096
_ASSUME_OPERATIONS = ("AssumeRole", "AssumeRoleWithWebIdentity")
_CONDITION_PARAMS = ("ExternalId", "RoleSessionName", "SourceIdentity", "TransitiveTagKeys")

_UNSUPPORTED = {
    "PolicyArns": "managed policies",
    "ProvidedContexts": "trusted context providers",
    "ProviderId": "OAuth 2.0 access tokens",
    "SerialNumber": "MFA devices for AWS's users",
    "TokenCode": "MFA devices for AWS's users",
}
"""Parameters that would change a session's permissions, and the feature that hsmbridge lacks for each."""


@dataclass(eq=False)
class Sts(Service):
    """The service ``sts``."""

    identities: Identities

    source = "sts.amazonaws.com"

    def required_permissions(self, call: Call) -> Iterable[tuple[str, Resource]]:
        """Return the permissions; a role's trust policy is its resource policy."""
        params = _params(call)
        _require_supported(params)

        if call.operation == "GetAccessKeyInfo":
            yield "sts:GetAccessKeyInfo", Resource()
        elif call.operation in _ASSUME_OPERATIONS:
            yield from self._role_permissions(call, params)

    def _role_permissions(self, call: Call, params: Mapping[str, Any]) -> Iterable[tuple[str, Resource]]:
        account, name = _parse_role_arn(params)
        role = self.identities.find_role(account, name)

        current = call.caller.session or Session()
        tags = _session_tags(params, current)
        if current.source_identity and params.get("SourceIdentity") not in (None, current.source_identity):
            raise AwsError(self.denied, "The source identity of a session cannot be changed.")

        if role:
            trust = upgrade_policy(role["trust"], role["form"])
        else:
            trust = {"Statement": []}  # nobody may assume a role that does not exist
        context = {f"sts:{member}": params[member] for member in _CONDITION_PARAMS if params.get(member)}
        resource = Resource(params["RoleArn"], new_tags=tags, policy=trust, context=context)

        yield f"sts:{call.operation}", resource
        if tags or current.transitive:
            yield "sts:TagSession", resource
        if params.get("SourceIdentity") or current.source_identity:
            yield "sts:SetSourceIdentity", resource

    def authenticate(self, call: Call) -> Caller:
        """Verify the token of an identity provider in the role's account.

        Raises:
            AwsError: ``ValidationException`` if the role's ARN is invalid; ``InvalidIdentityToken`` if the token is
                malformed or its issuer is unknown; the errors of :func:`verify_token`.
        """
        if call.operation != "AssumeRoleWithWebIdentity":
            return super().authenticate(call)

        token = call.params["WebIdentityToken"]
        account, _ = _parse_role_arn(call.params)
        claims = claims_of(token)

        # Read all: strangers can name any issuer, and the records cache every single lookup.
        provider = self.identities.providers_of(account).get(claims["iss"])
        if provider is None:
            raise invalid_identity(f"No OpenIDConnect provider found in your account for {claims['iss']}")
        audience = verify_token(token, claims, provider, self.identities.clock())

        name = claims["iss"].removeprefix("https://")  # the provider's name in policies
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
        return self._start_session(call, caller.account, caller.user, seconds, Session())

    def assume_role(self, call: Call) -> Record:
        params = _params(call)
        current = call.caller.session or Session()
        seconds = params.get("DurationSeconds") or _HOUR

        account, name = _parse_role_arn(call.params)
        role = self.identities.find_role(account, name)
        if role is None or seconds > role["longest"]:
            raise AwsError(
                "ValidationException", "The requested DurationSeconds exceeds the MaxSessionDuration set for this role."
            )
        if current.role and seconds > _HOUR:
            raise AwsError(
                "ValidationException",
                "The requested DurationSeconds exceeds the 1 hour session limit for roles assumed by role chaining.",
            )

        session = _role_session(params, current)
        output = self._start_session(call, account, name, seconds, session)

        assumed = Caller(account, name, output["Credentials"]["AccessKeyId"], session=session)
        output["AssumedRoleUser"] = {"AssumedRoleId": assumed.identifier, "Arn": assumed.arn}
        if session.source_identity:
            output["SourceIdentity"] = session.source_identity
        return output

    def assume_role_with_web_identity(self, call: Call) -> Record:
        caller = call.caller
        provider_name = caller.principal.partition("/")[2]
        audience = caller.web_identity[f"{provider_name}:aud"]

        identity = {"Provider": caller.principal, "Audience": audience, "SubjectFromWebIdentityToken": caller.user}
        return self.assume_role(call) | identity

    def _start_session(self, call: Call, account: str, name: str, seconds: int, session: Session) -> Record:
        size = max(_TOKEN_SIZE, call.params.get("MinimumSessionTokenSize") or 0)
        credentials = self.identities.begin_session(call.caller, account, name, seconds, session, size)

        percent = size * 100 // _MAX_TOKEN_SIZE
        output = {"Credentials": credentials, "SessionTokenSize": size, "SessionTokenUtilization": percent}
        if session.role:
            output["PackedPolicySize"] = percent
        return output


def _require_supported(params: Mapping[str, Any]) -> None:
    if len(params.get("PolicyArns") or ()) > 10:
        raise AwsError(
            "ValidationException",
            "The limit of ARNs for the PolicyArns parameter was exceeded. "
            "10 ARNs can be requested at most in an API request.",
        )

    for member, feature in _UNSUPPORTED.items():
        if params.get(member):
            raise AwsError("ValidationException", f"{member} cannot be used: hsmbridge has no {feature}.")


def _role_session(params: Mapping[str, Any], current: Session) -> Session:
    """Return the session that a call requests, with what it inherits from the caller's current one."""
    inherited = {key: current.tags[key] for key in current.transitive}
    tags = {**_session_tags(params, current), **inherited}
    federated = {} if current.role else current.federated

    policy = None
    if params.get("Policy"):
        policy = read_policy(params["Policy"], SESSION)

    return Session(
        role=params["RoleSessionName"],
        tags=tags,
        transitive=[key for key in tags if key in inherited or key.lower() in _transitive_keys(params)],
        source_identity=current.source_identity or params.get("SourceIdentity") or "",
        policy=policy,
        federated=federated,
    )


def _params(call: Call) -> Mapping[str, Any]:
    """Return a call's input. For a web identity, add the parameters that its token carries as claims."""
    if not call.caller.web_identity:
        return call.params

    claims = claims_of(call.params["WebIdentityToken"])
    params = {**call.params, **session_params(claims)}
    validate(service_model("sts").operation_model("AssumeRole"), params)
    return params


def _parse_role_arn(params: Mapping[str, str]) -> tuple[str, str]:
    """Return the account and the name of the role that a call names."""
    match = _ROLE.fullmatch(params["RoleArn"])
    if match is None:
        raise AwsError("ValidationException", f"{params['RoleArn']} is invalid")
    return match[1], match[2]


def _transitive_keys(params: Mapping[str, Any]) -> set[str]:
    return {key.lower() for key in params.get("TransitiveTagKeys") or ()}


def _session_tags(params: Mapping[str, Any], current: Session) -> Mapping[str, str]:
    """Validate and return the session tags that a call requests. Tag keys are case-insensitive."""
    tags = params.get("Tags") or ()
    keys = [tag["Key"].lower() for tag in tags]

    if len(set(keys)) < len(keys):
        raise _invalid_tags("Duplicate tag keys found. Please note that Tag keys are case insensitive.")
    if any(key.startswith("aws:") for key in keys):  # IAM user guide, "id_tags"; code and text are inferred
        raise _invalid_tags("Tag keys beginning with aws: are reserved for system use.")
    if not _transitive_keys(params) <= set(keys):
        raise _invalid_tags("The specified transitive tag key must be included in the requested tags.")
    if any(key.lower() in keys for key in current.transitive):
        raise _invalid_tags(
            "One of the specified transitive tag keys can't be set "
            "because it conflicts with a transitive tag key from the calling session."
        )

    return {tag["Key"]: tag["Value"] for tag in tags}


def _invalid_tags(message: str) -> AwsError:
    return AwsError("InvalidParameterValue", message)
