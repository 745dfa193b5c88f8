"""Grants: permissions to use a key, in addition to its policy."""

from __future__ import annotations

import base64
import re
import secrets
from collections import Counter
from collections.abc import Mapping, Sequence
from typing import NamedTuple

from bridge.aws.core.errors import AwsError
from bridge.aws.core.findings import PROPAGATION_SECONDS
from bridge.aws.core.pagination import kms_page
from bridge.aws.core.records import Record
from bridge.aws.core.service import Call, Granted, Resource
from bridge.aws.iam.authorization import account_names, require_permission
from bridge.aws.iam.policies import is_principal
from bridge.aws.kms.base import KmsBase, stop_if_dry_run
from bridge.aws.kms.condition_keys import call_conditions, constraint_conditions, constraints_of, key_conditions
from bridge.aws.kms.errors import invalid_input, limit_exceeded, not_found
from bridge.aws.kms.key_records import place_of, place_of_arn, without
from bridge.aws.kms.key_specs import AGREE, DATA_KEY_OPERATIONS, ENCAPSULATE, ENCRYPT, MAC, SIGN, SYMMETRIC
from bridge.aws.kms.key_state_checks import check_replica_ready, require_enabled
from bridge.aws.kms.model import GRANT, Grant, GrantConstraints, GrantTerms, KmsKey
from bridge.aws.kms.quotas import MAX_CONSTRAINT_PAIRS, MAX_CONSTRAINT_VALUE, MAX_GRANTS_PER_KEY

_BY_USAGE = {
    ENCRYPT: {"Encrypt", "Decrypt", "ReEncryptFrom", "ReEncryptTo"},
    SIGN: {"Sign", "Verify"},
    MAC: {"GenerateMac", "VerifyMac"},
    AGREE: {"DeriveSharedSecret"},
    ENCAPSULATE: {"Encapsulate", "Decapsulate"},
}
_TOKEN = re.compile(r"arn:[^: ]+:kms:[^: ]+:[0-9]{12}:key/(?:mrk-)?[0-9a-f-]+ [0-9a-f]{64}")  # after Base64

_GRANTEES = {"GranteePrincipal", "GranteeServicePrincipal"}
_RETIRING = {"RetiringPrincipal", "RetiringServicePrincipal"}
_FOR_ALL_KEYS = {"CreateGrant", "RetireGrant", "DescribeKey"}
_PAGE_SIZE = 50


class GrantToken(NamedTuple):
    """The content of a grant token."""

    key_arn: str
    grant_id: str


class Grants(KmsBase):
    """The operations on grants."""

    def create_grant(self, call: Call) -> Record:
        key = self.find(call, call.params["KeyId"])
        require_enabled(key)
        check_replica_ready(call, key)
        wanted = _requested_terms(call, key)
        stop_if_dry_run(call)

        with self.records.transaction():
            known = self._grants_of(key)
            for grant in known:
                if "Name" in wanted and wanted == without(grant, "GrantId", "CreationDate"):
                    return _grant_response(grant)

            if len(known) >= MAX_GRANTS_PER_KEY:
                raise limit_exceeded(f"{key['Arn']} has {MAX_GRANTS_PER_KEY} grants, which is the limit.")
            grant = {**wanted, "GrantId": secrets.token_hex(32), "CreationDate": call.now}
            self.records.put(GRANT, place_of(key), grant["GrantId"], grant)
        return _grant_response(grant)

    def _grants_of(self, key: KmsKey) -> Sequence[Grant]:
        return list(self.records.by_key_id(GRANT, place_of(key), key["Arn"]))

    def list_grants(self, call: Call) -> Record:
        key = self.find(call, call.params["KeyId"])
        params = call.params
        wanted = {name: params[name] for name in ("GrantId", *_GRANTEES) if params.get(name) is not None}
        found = [grant for grant in self._grants_of(key) if wanted.items() <= grant.items()]
        return kms_page("Grants", found, params, "GrantId", _PAGE_SIZE)

    def list_retirable_grants(self, call: Call) -> Record:
        wanted = call.params.get("RetiringPrincipal") or ""
        here = call.place
        if f"::{here.account}:" not in wanted or "RetiringServicePrincipal" in call.params:
            raise invalid_input("Specify a RetiringPrincipal in your account, and no service principal.")

        # Include the grants for keys of other accounts.
        grants = [grant for place, _, grant in self.records.scan(GRANT) if place.region == here.region]
        found = [each for each in grants if each.get("RetiringPrincipal") == wanted]
        return kms_page("Grants", found, call.params, "GrantId", _PAGE_SIZE)

    def revoke_grant(self, call: Call) -> None:
        with self.records.transaction():
            key = self.find(call, call.params["KeyId"])
            grant = self._find_grant(key["Arn"], call.params["GrantId"])
            self._delete(call, grant)

    def retire_grant(self, call: Call) -> None:
        with self.records.transaction():
            grant = self._grant_to_retire(call)
            self._authorize_retiring(call, grant)
            self._delete(call, grant)

    def _delete(self, call: Call, grant: Grant) -> None:
        stop_if_dry_run(call)
        self.records.delete(GRANT, place_of_arn(grant["KeyId"]), grant["GrantId"])

    def _authorize_retiring(self, call: Call, grant: Grant) -> None:
        """Check that the caller may retire a grant. The grant decides this, not the key policy.

        An IAM policy can also allow it in the key's account, the issuing account, or an account that the grant names
        (developer guide, "grant-delete").
        """
        key = self.find(call, grant["KeyId"])
        caller = call.caller
        action = "kms:RetireGrant"
        constraints = grant.get("Constraints") or {}
        context = call_conditions(call, None) | key_conditions(key) | constraint_conditions(constraints)
        resource = Resource(key["Arn"], key["_tags"], context=context)

        named = {grant.get("RetiringPrincipal")}
        if "RetireGrant" in grant["Operations"]:
            named.add(grant.get("GranteePrincipal"))
        involved = {key["AWSAccountId"], grant["IssuingAccount"], *named}

        if named & {caller.principal, caller.arn}:
            # Treat it like an Allow in the caller's own policy, so that a Deny or a session policy still applies.
            allowed = {"Statement": [{"Effect": "Allow", "Action": action, "Resource": "*"}]}
            call = call._replace(caller=caller._replace(policies=(*caller.policies, allowed)))
        elif involved.isdisjoint(account_names(caller)):
            # An empty resource policy denies the action, whatever the caller's own policies allow.
            resource = resource._replace(policy={"Statement": []})
        require_permission(call, action, resource)

    def _grant_to_retire(self, call: Call) -> Grant:
        params = call.params
        if token := params.get("GrantToken"):
            arn, identifier = parse_grant_token(token)
        elif "KeyId" in params and "GrantId" in params:
            arn = self.find(call, params["KeyId"])["Arn"]
            identifier = params["GrantId"]
        else:
            raise invalid_input("Specify either a GrantToken, or both KeyId and GrantId.")
        return self._find_grant(arn, identifier)

    def _find_grant(self, key_arn: str, identifier: str) -> Grant:
        grant = self.records.get(GRANT, place_of_arn(key_arn), identifier)
        if grant is None or grant["KeyId"] != key_arn:
            raise not_found(f"Grant {identifier} does not exist.")
        return grant

    def is_granted(self, call: Call, key: KmsKey, action: str, context: Mapping[str, str] | None, own: bool) -> Granted:
        """Return whether a grant allows the caller an action.

        A grant to an account counts only if the caller's own policy allows the action too (``own``). This is inferred
        from key policies; the developer guide does not specify it.

        Returns:
            ``TOO_NEW`` if AWS might not know any of the matching grants yet, and the call has none of their tokens.
        """
        operation = action.removeprefix("kms:")
        needed = {operation}
        if operation == "CreateGrant":
            # A grantee cannot pass on more operations or contexts than it has.
            needed.update(call.params["Operations"])
            context = _widest_context(constraints_of(call.params))

        names = {call.caller.principal, call.caller.arn}
        if own:
            names.update(account_names(call.caller))
        with_token = {parse_grant_token(token).grant_id for token in call.params.get("GrantTokens") or ()}

        grants = [grant for grant in self._grants_of(key) if _allows(grant, names, needed, context)]
        if not grants:
            return Granted.NO

        for grant in grants:
            if grant["GrantId"] in with_token or call.now - grant["CreationDate"] >= PROPAGATION_SECONDS:
                return Granted.YES
        return Granted.TOO_NEW


def _requested_terms(call: Call, key: KmsKey) -> GrantTerms:
    """Validate a CreateGrant request, and return what it asks for."""
    params = call.params
    grantees = _GRANTEES & params.keys()
    retiring = _RETIRING & params.keys()
    if len(grantees) != 1 or len(retiring) > 1:
        raise invalid_input("Name one grantee, and at most one retiring principal or service principal.")

    operations = list(dict.fromkeys(params["Operations"]))
    if impossible := set(operations) - _grantable_operations(key):
        raise invalid_input(f"A grant for {key['Arn']} cannot have the operation {min(impossible)}.")

    for member in ("GranteePrincipal", "RetiringPrincipal"):
        if principal := params.get(member):
            _check_principal(call, principal)

    constraints = constraints_of(params)
    if "GranteeServicePrincipal" in params and not ("SourceArn" in constraints and retiring):
        raise invalid_input("A grant for a service principal needs a SourceArn and a retiring principal.")
    _check_context_constraints(key, constraints)

    terms: GrantTerms = {
        "KeyId": key["Arn"],
        "Operations": operations,
        "IssuingAccount": f"arn:aws:iam::{call.caller.account}:root",
    }
    for name in (
        "Name",
        "GranteePrincipal",
        "GranteeServicePrincipal",
        "RetiringPrincipal",
        "RetiringServicePrincipal",
    ):
        if params.get(name):
            terms[name] = params[name]
    if constraints:
        terms["Constraints"] = constraints
    return terms


def _grantable_operations(key: KmsKey) -> set[str]:
    operations = _BY_USAGE[key["KeyUsage"]] | _FOR_ALL_KEYS
    if key["KeySpec"] == SYMMETRIC:
        return operations | DATA_KEY_OPERATIONS
    if key["KeyUsage"] == MAC:
        return operations
    return operations | {"GetPublicKey"}


def _check_principal(call: Call, principal: str) -> None:
    message = f"ARN does not refer to a valid principal: {principal}"
    if not (is_principal(principal) or principal.endswith(".amazonaws.com")):
        raise AwsError("InvalidArnException", message)
    if not call.principal_exists(principal):
        call.findings.check_unknown_principal(principal, "InvalidArnException", message)


def _check_context_constraints(key: KmsKey, constraints: GrantConstraints) -> None:
    contexts = [
        constraints[name] for name in ("EncryptionContextEquals", "EncryptionContextSubset") if name in constraints
    ]
    if not contexts:
        return
    if key["KeySpec"] != SYMMETRIC:
        raise invalid_input("Only grants for symmetric encryption keys have constraints on the encryption context.")
    if len(contexts) > 1:
        raise invalid_input("More than one constraint supplied")

    pairs = contexts[0]
    if len(pairs) > MAX_CONSTRAINT_PAIRS or any(len(value) > MAX_CONSTRAINT_VALUE for value in pairs.values()):
        raise invalid_input(
            f"A constraint can have at most {MAX_CONSTRAINT_PAIRS} pairs, "
            f"with values of at most {MAX_CONSTRAINT_VALUE} characters."
        )


def _allows(grant: Grant, names: set[str], operations: set[str], context: Mapping[str, str] | None) -> bool:
    """Return whether a grant allows all of these operations to a caller who has these names."""
    return (
        grant.get("GranteePrincipal") in names
        and operations.issubset(grant["Operations"])
        and _satisfies(grant.get("Constraints") or {}, context)
    )


def _widest_context(constraints: GrantConstraints) -> Mapping[str, str]:
    """Return a context that satisfies other constraints only if every context that these allow does."""
    equal = constraints.get("EncryptionContextEquals")
    if equal is not None:
        return equal

    # The extra pair stands for all that a subset allows in finding.
    return {**constraints.get("EncryptionContextSubset", {}), "": "more"}


def _satisfies(constraints: GrantConstraints, context: Mapping[str, str] | None) -> bool:
    """Return whether an encryption context satisfies constraints. The case of its keys is ignored.

    This follows the API reference, GrantConstraints. The developer guide, "create-grant-overview", disagrees.
    """
    if "SourceArn" in constraints:
        return False  # only AWS services call on behalf of a resource
    if context is None:
        return True  # the operation has no encryption context

    pairs = _pairs(context)
    equal = constraints.get("EncryptionContextEquals")
    if equal is not None and _pairs(equal) != pairs:
        return False

    subset = constraints.get("EncryptionContextSubset") or {}
    return _pairs(subset) <= pairs


def _pairs(context: Mapping[str, str]) -> Counter[tuple[str, str]]:
    return Counter((key.lower(), value) for key, value in context.items())


def _grant_response(grant: Grant) -> Record:
    token = base64.b64encode(f"{grant['KeyId']} {grant['GrantId']}".encode()).decode()
    return {"GrantId": grant["GrantId"], "GrantToken": token}


def parse_grant_token(token: str) -> GrantToken:
    """Decode a grant token. Its grant need not exist.

    Raises:
        AwsError: ``InvalidGrantTokenException`` if it is malformed.
    """
    try:
        text = base64.b64decode(token, validate=True).decode()
    except ValueError:
        text = ""
    if not _TOKEN.fullmatch(text):
        raise AwsError("InvalidGrantTokenException", "The grant token is invalid.")

    key_arn, _, grant_id = text.rpartition(" ")
    return GrantToken(key_arn, grant_id)
