"""Grants: who may use a key besides those whom its policy names."""

from __future__ import annotations

import base64
import re
import secrets
from collections import Counter
from collections.abc import Mapping, Sequence
from typing import Any

from bridge.aws.additions import PROPAGATION_SECONDS
from bridge.aws.authorization import account_names, require_permission
from bridge.aws.errors import AwsError
from bridge.aws.kms.condition_keys import constraints_of, of_call, of_constraints, of_key
from bridge.aws.kms.key_records import without
from bridge.aws.kms.quotas import rely_on_replica
from bridge.aws.kms.key_lookup import GRANT, Resources, invalid, place_of, require_enabled, require_wet
from bridge.aws.kms.key_specs import AGREE, DATA_KEYS, ENCAPSULATE, ENCRYPT, MAC, SIGN, SYMMETRIC
from bridge.aws.pagination import kms_page
from bridge.aws.policies import is_principal
from bridge.aws.records import Record
from bridge.aws.service_interface import Call, Resource

_SERVED = {
    ENCRYPT: {"Encrypt", "Decrypt", "ReEncryptFrom", "ReEncryptTo"},
    SIGN: {"Sign", "Verify"},
    MAC: {"GenerateMac", "VerifyMac"},
    AGREE: {"DeriveSharedSecret"},
    ENCAPSULATE: {"Encapsulate", "Decapsulate"},
}
_TOKEN = re.compile(r"arn:[^: ]+:kms:[^: ]+:[0-9]{12}:key/(?:mrk-)?[0-9a-f-]+ [0-9a-f]{64}")
"""What a grant token has in Base64."""

_GRANTEES, _RETIRING = ({f"{who}Principal", f"{who}ServicePrincipal"} for who in ("Grantee", "Retiring"))
_ALL = {"CreateGrant", "RetireGrant", "DescribeKey"}

_MOST = 50_000
"""Grants of a key (developer guide, "resource-limits")."""

_MOST_PAIRS, _LONGEST_VALUE = 8, 384
"""Of an encryption context in a constraint."""


def _possible(key: Record) -> set[str]:
    """Return the operations that a grant can have for a key."""
    more = DATA_KEYS if key["KeySpec"] == SYMMETRIC else set() if key["KeyUsage"] == MAC else {"GetPublicKey"}
    return _SERVED[key["KeyUsage"]] | _ALL | more


class Grants(Resources):
    """The operations on grants."""

    def create_grant(self, call: Call) -> Record:
        given = call.params
        key = self.find(call, given["KeyId"])
        require_enabled(key)
        rely_on_replica(call, key)
        if len(_GRANTEES & given.keys()) != 1 or given.keys() >= _RETIRING:
            raise invalid("Name one grantee, and at most one retiring principal or service principal.")
        operations = list(dict.fromkeys(given["Operations"]))
        if impossible := set(operations) - _possible(key):
            raise invalid(f"A grant for {key['Arn']} cannot have the operation {min(impossible)}.")
        for principal in filter(None, map(given.get, ("GranteePrincipal", "RetiringPrincipal"))):
            refusal = "InvalidArnException", f"ARN does not refer to a valid principal: {principal}"
            if not (is_principal(principal) or principal.endswith(".amazonaws.com")):
                raise AwsError(*refusal)
            if not call.principal_exists(principal):
                call.additions.check_unknown_principal(principal, *refusal)
        constraints = constraints_of(given)
        if "GranteeServicePrincipal" in given and not ("SourceArn" in constraints and _RETIRING & given.keys()):
            raise invalid("A grant for a service principal needs a SourceArn constraint and a retiring principal.")
        contexts = [wanted for name, wanted in constraints.items() if name != "SourceArn"]
        if contexts and key["KeySpec"] != SYMMETRIC:
            raise invalid("Only grants for symmetric encryption keys have constraints on the encryption context.")
        if len(contexts) > 1:
            raise invalid("More than one constraint supplied")
        if any(
            len(pairs) > _MOST_PAIRS or max(map(len, pairs.values()), default=0) > _LONGEST_VALUE for pairs in contexts
        ):
            raise invalid(
                f"A constraint has at most {_MOST_PAIRS} pairs, with values of at most {_LONGEST_VALUE} characters."
            )
        require_wet(call)
        wanted = {
            "KeyId": key["Arn"],
            "Operations": operations,
            "IssuingAccount": f"arn:aws:iam::{call.caller.account}:root",
            **{name: given[name] for name in ("Name", *_GRANTEES, *_RETIRING) if given.get(name)},
            **({"Constraints": constraints} if constraints else {}),
        }
        place = place_of(key)
        with self.records.transaction():
            known = self._of(key)
            for grant in known:
                if "Name" in wanted and wanted == without(grant, "GrantId", "CreationDate"):
                    return _answer(grant)
            if len(known) >= _MOST:
                raise AwsError("LimitExceededException", f"{key['Arn']} has {_MOST} grants, and cannot have more.")
            grant = {**wanted, "GrantId": secrets.token_hex(32), "CreationDate": call.now}
            self.records.put(GRANT, place, grant["GrantId"], grant)
        return _answer(grant)

    def _of(self, key: Record) -> Sequence[Record]:
        return list(self.records.by_key_id(GRANT, place_of(key), key["Arn"]))

    def list_grants(self, call: Call) -> Record:
        key, given = self.find(call, call.params["KeyId"]), call.params
        names = ("GrantId", *_GRANTEES)
        found = [each for each in self._of(key) if all(given.get(name) in (None, each.get(name)) for name in names)]
        return kms_page("Grants", found, given, "GrantId", 50)

    def list_retirable_grants(self, call: Call) -> Record:
        wanted, here = call.params.get("RetiringPrincipal") or "", call.place
        if f"::{here.account}:" not in wanted or "RetiringServicePrincipal" in call.params:
            raise invalid("RetiringPrincipal is needed, and one in your account, without a service principal.")
        # Those for keys of other accounts too.
        grants = [grant for place, _, grant in self.records.scan(GRANT) if place.region == here.region]
        found = [each for each in grants if each.get("RetiringPrincipal") == wanted]
        return kms_page("Grants", found, call.params, "GrantId", 50)

    def revoke_grant(self, call: Call) -> None:
        with self.records.transaction():
            self._delete(call, self._named(self.find(call, call.params["KeyId"])["Arn"], call.params["GrantId"]))

    def retire_grant(self, call: Call) -> None:
        with self.records.transaction():
            grant = self._retired(call)
            self._require_retiring(call, grant)
            self._delete(call, grant)

    def _delete(self, call: Call, grant: Record) -> None:
        require_wet(call)
        self.records.delete(GRANT, place_of({"Arn": grant["KeyId"]}), grant["GrantId"])

    def _require_retiring(self, call: Call, grant: Record) -> None:
        """Refuse whoever may not retire a grant: it says who may, whatever the key's policy says.

        It takes a policy only for the users of an account that may: the key's, that in which the grant was created, and
        one that the grant names (developer guide, "grant-delete").
        """
        key, caller, action = self.find(call, grant["KeyId"]), call.caller, "kms:RetireGrant"
        context = {**of_call(call, None), **of_key(key), **of_constraints(grant.get("Constraints") or {})}
        resource = Resource(key["Arn"], key["_tags"], context=context)
        named = {grant.get("RetiringPrincipal"), "RetireGrant" in grant["Operations"] and grant.get("GranteePrincipal")}
        if named & {caller.principal, caller.arn}:
            # As if a policy of its own allowed it: others may deny it, and that of a session limits it.
            allowed = {"Statement": [{"Effect": "Allow", "Action": action, "Resource": "*"}]}
            call = call._replace(caller=caller._replace(policies=(*caller.policies, allowed)))
        elif not {key["AWSAccountId"], grant["IssuingAccount"], *named} & {*account_names(caller)}:
            resource = resource._replace(policy={"Statement": []})
        require_permission(call, action, resource)

    def _retired(self, call: Call) -> Record:
        """Return the grant that a call names by its token, or by its key and its identifier."""
        given = call.params
        if token := given.get("GrantToken"):
            arn, _, identifier = read_token(token).rpartition(" ")
        elif "KeyId" in given and "GrantId" in given:
            arn, identifier = self.find(call, given["KeyId"])["Arn"], given["GrantId"]
        else:
            raise invalid("Specify either a GrantToken, or both KeyId and GrantId.")
        return self._named(arn, identifier)

    def _named(self, key: str, identifier: str) -> Record:
        grant = self.records.get(GRANT, place_of({"Arn": key}), identifier)
        if grant is None or grant["KeyId"] != key:
            raise AwsError("NotFoundException", f"Grant {identifier} does not exist.")
        return grant

    def is_granted(
        self, call: Call, key: Record, action: str, context: Mapping[str, str] | None, own: bool
    ) -> bool | None:
        """Tell whether a grant lets the caller do an action, such as ``kms:Decrypt``, with a key.

        The developer guide does not say what the users of an account need that has a grant. As with an account in a key
        policy, a policy of their own must allow it too. ``own`` says whether that policy does. ``context`` is the
        encryption context, if the action has one. Returns None if each such grant is new, and the call does not have
        its token.
        """
        operation, given, caller = action.removeprefix("kms:"), call.params, call.caller
        if operation == "CreateGrant":
            context = _least(constraints_of(given))
        names = {caller.principal, caller.arn, *(account_names(caller) if own else ())}
        tokens = {read_token(token).rpartition(" ")[2] for token in given.get("GrantTokens") or ()}
        known = {
            grant["GrantId"] in tokens or call.now - grant["CreationDate"] >= PROPAGATION_SECONDS
            for grant in self._of(key)
            if grant.get("GranteePrincipal") in names
            and operation in grant["Operations"]
            and _fits(grant.get("Constraints") or {}, context)
            # Whoever passes a grant on gives no more than it has.
            and (operation != "CreateGrant" or set(given["Operations"]) <= set(grant["Operations"]))
        }
        return None if known == {False} else bool(known)


def _least(constraints: Mapping[str, Any]) -> Mapping[str, str]:
    """Return an encryption context that fits constraints, and others only if all that these let through do."""
    equal = constraints.get("EncryptionContextEquals")
    return equal if equal is not None else {**constraints.get("EncryptionContextSubset", {}), "": "more"}


def _fits(constraints: Mapping[str, Any], context: Mapping[str, str] | None) -> bool:
    """Tell whether an encryption context is as constraints want it; the case of its keys does not count.

    So the API reference has it, GrantConstraints; the developer guide, "create-grant-overview", lets the case count.
    """
    if "SourceArn" in constraints:
        return False  # no user asks on behalf of a resource
    if context is None:
        return True
    equal, subset = constraints.get("EncryptionContextEquals"), constraints.get("EncryptionContextSubset") or {}
    given = _pairs(context)
    return (equal is None or _pairs(equal) == given) and not _pairs(subset) - given


def _pairs(context: Mapping[str, str]) -> Counter[tuple[str, str]]:
    return Counter((key.lower(), value) for key, value in context.items())


def _answer(grant: Record) -> Record:
    token = base64.b64encode(f"{grant['KeyId']} {grant['GrantId']}".encode()).decode()
    return {"GrantId": grant["GrantId"], "GrantToken": token}


def read_token(token: str) -> str:
    """Return the ARN of the key and the identifier of the grant; raises ``InvalidGrantTokenException``."""
    try:
        text = base64.b64decode(token, validate=True).decode()
    except ValueError:
        text = ""
    if not _TOKEN.fullmatch(text):
        raise AwsError("InvalidGrantTokenException", "The grant token is invalid.")
    return text
