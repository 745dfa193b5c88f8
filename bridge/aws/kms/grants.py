"""Grants: permissions to use a key, in addition to its policy."""

from __future__ import annotations

import base64
import hashlib
import json
import re
import secrets
from collections import Counter
from collections.abc import Mapping, Sequence

from bridge.aws.core.errors import AwsError
from bridge.aws.core.findings import PROPAGATION_SECONDS
from bridge.aws.core.pagination import kms_page
from bridge.aws.core.records import Record
from bridge.aws.core.service import Call, Granted, Resource
from bridge.aws.iam.authorization import account_names, concealed_denial, require_permission
from bridge.aws.iam.policies import is_principal
from bridge.aws.kms.base import KmsBase, stop_if_dry_run
from bridge.aws.kms.condition_keys import call_conditions, constraint_conditions, constraints_of, key_conditions
from bridge.aws.kms.errors import invalid_input, limit_exceeded, not_found
from bridge.aws.kms.key_records import place_of, place_of_arn, without
from bridge.aws.kms.key_specs import AGREE, DATA_KEY_OPERATIONS, ENCAPSULATE, ENCRYPT, MAC, SIGN, SPECS, SYMMETRIC
from bridge.aws.kms.key_state_checks import check_replica_ready, require_enabled
from bridge.aws.kms.model import GRANT, Grant, GrantConstraints, GrantTerms, KmsKey
from bridge.aws.kms.quotas import MAX_CONSTRAINT_PAIRS, MAX_CONSTRAINT_VALUE, MAX_GRANTS_PER_KEY

_BY_USAGE = {  # in the order of AWS's messages
    ENCRYPT: ("Decrypt", "Encrypt", "ReEncryptFrom", "ReEncryptTo"),
    SIGN: ("Sign", "Verify"),
    MAC: ("GenerateMac", "VerifyMac"),
    AGREE: ("DeriveSharedSecret",),
    ENCAPSULATE: ("Encapsulate", "Decapsulate"),
}
_TOKEN = re.compile(r"arn:[^: ]+:kms:[^: ]+:[0-9]{12}:key/(?:mrk-)?[0-9a-f-]+ [0-9a-f]{64}")  # after Base64

_GRANTEES = {"GranteePrincipal", "GranteeServicePrincipal"}
_RETIRING = {"RetiringPrincipal", "RetiringServicePrincipal"}
_FOR_ALL_KEYS = ("CreateGrant", "RetireGrant", "DescribeKey")
_PAGE_SIZE = 50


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
            name = wanted.get("Name")
            identifier = _digest(wanted) if name else secrets.token_hex(32)
            for grant in known:
                # Not by their IDs, which were random before version 0.9.0.
                if name and grant.get("Name") == name and _digest(grant) == identifier:
                    return _grant_response(grant)

            if len(known) >= MAX_GRANTS_PER_KEY:
                raise limit_exceeded(f"{key['Arn']} has {MAX_GRANTS_PER_KEY} grants, which is the limit.")
            grant = {**wanted, "GrantId": identifier, "CreationDate": call.now}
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
        if not is_principal(wanted):
            raise AwsError("InvalidArnException", f"ARN is not valid: {wanted}")
        _check_principal(call, wanted)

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
            return self._find_grant(*_parse_token(token))
        if "KeyId" not in params or "GrantId" not in params:
            raise invalid_input("Specify either a GrantToken, or both KeyId and GrantId.")
        if not params["KeyId"].startswith("arn:"):
            raise not_found(f"Invalid arn {params['KeyId']}. RetireGrant takes the ARN of a key, and not its ID.")

        key = self.find(call, params["KeyId"])
        try:
            return self._find_grant(key["Arn"], params["GrantId"])
        except AwsError:
            # Only the grant could have allowed the call.
            raise AwsError("AccessDeniedException", concealed_denial(call, "kms:RetireGrant")) from None

    def _find_grant(self, key_arn: str, identifier: str) -> Grant:
        grant = self.records.get(GRANT, place_of_arn(key_arn), identifier)
        if grant is None or grant["KeyId"] != key_arn:
            raise not_found(f"Grant ID {identifier} not found")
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
        tokens = call.params.get("GrantTokens") or ()  # AWS ignores those that it has not issued

        grants = [grant for grant in self._grants_of(key) if _allows(grant, names, needed, context)]
        if not grants:
            return Granted.NO

        for grant in grants:
            if _token(grant) in tokens or call.now - grant["CreationDate"] >= PROPAGATION_SECONDS:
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
    _require_grantable(key, operations)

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


def _digest(terms: GrantTerms) -> str:
    """Return the ID of a named grant: with AWS, the same terms give the same one, even after it was revoked."""
    content = without(terms, "GrantId", "CreationDate") | {"Operations": sorted(terms["Operations"])}
    return hashlib.sha256(json.dumps(content, sort_keys=True).encode()).hexdigest()


def _require_grantable(key: KmsKey, operations: Sequence[str]) -> None:
    is_pair = SPECS[key["KeySpec"]].is_pair
    valid = [*_FOR_ALL_KEYS, *(["GetPublicKey"] if is_pair else []), *_BY_USAGE[key["KeyUsage"]]]
    if key["KeySpec"] == SYMMETRIC:
        valid += DATA_KEY_OPERATIONS

    if impossible := [operation for operation in operations if operation not in valid]:
        raise invalid_input(
            f"Operations [{', '.join(impossible)}] are not supported when creating a grant for "
            f"{'an asymmetric' if is_pair else 'a symmetric'} KMS key with key usage {key['KeyUsage']}. "
            f"Valid operations are [{', '.join(valid)}]"
        )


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
    return {"GrantId": grant["GrantId"], "GrantToken": _token(grant)}


def _token(grant: Grant) -> str:
    return base64.urlsafe_b64encode(f"{grant['KeyId']} {grant['GrantId']}".encode()).decode().rstrip("=")


def _parse_token(token: str) -> tuple[str, str]:
    """Return the key's ARN and the grant's ID in a grant token. The grant need not exist.

    Raises:
        AwsError: ``InvalidGrantTokenException`` if it is malformed.
    """
    try:
        text = base64.b64decode(token + "=" * (-len(token) % 4), b"-_", validate=True).decode()
    except ValueError:
        text = ""
    if not _TOKEN.fullmatch(text):
        raise AwsError("InvalidGrantTokenException", "The grant token is invalid.")

    key_arn, _, grant_id = text.rpartition(" ")
    return key_arn, grant_id
