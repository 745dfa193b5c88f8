"""Aliases: friendly names of keys, including the ``alias/aws/`` names of AWS managed keys."""

from __future__ import annotations

from bridge.aws.core.errors import AwsError
from bridge.aws.core.pagination import kms_page, kms_page_bounds
from bridge.aws.core.records import Record
from bridge.aws.core.service import Call, Resource
from bridge.aws.iam.authorization import require_permission
from bridge.aws.kms.condition_keys import call_conditions, key_conditions
from bridge.aws.kms.errors import invalid_input, limit_exceeded, not_found
from bridge.aws.kms.key_policies import parse_key_policy, service_policy
from bridge.aws.kms.key_records import ALIAS, KEY
from bridge.aws.kms.key_specs import key_class, parse_key_type
from bridge.aws.kms.key_state_checks import require_not_deleted
from bridge.aws.kms.keys import KmsKeys
from bridge.aws.kms.quotas import MAX_ALIASES_PER_KEY
from bridge.aws.kms.rotation import new_rotation

_PAGE_SIZE = 50
_AWS_PREFIX = "alias/aws/"

# AWS lists the aliases of these services even before their keys exist.
_LISTED = "acm dynamodb ebs elasticfilesystem es glue kinesisvideo lambda rds redshift s3 secretsmanager ssm xray"
_UNLISTED = """
    appflow backup cloud9 codeartifact codecommit connect dax dms ecr eks elasticache fsx imagebuilder kafka kendra
    kinesis lex lightsail mq ses sns sqs timestream translate workspaces
    """


class Aliases(KmsKeys):
    """The operations on aliases."""

    def find(self, call: Call, name: str, *, alias: bool = False) -> Record:
        """See :meth:`KmsBase.find`. The first DescribeKey for an AWS managed key creates that key."""
        if call.operation == "DescribeKey" and _AWS_PREFIX in name:
            with self.records.transaction():
                self._create_service_key(call, name, name.rpartition(_AWS_PREFIX)[2])
        return super().find(call, name, alias=alias)

    def _create_service_key(self, call: Call, name: str, service: str) -> None:
        own = _new_alias(call, _AWS_PREFIX + service)
        known = service in f"{_LISTED} {_UNLISTED}".split()
        if known and name in own.values() and not self.records.get(ALIAS, call.place, own["AliasName"]):
            description = f"Default key that protects my {service} data when no other key is defined"
            policy = service_policy(call.place, service)
            key = parse_key_type({}) | {"_aliases": [own["AliasName"]]}
            context = call_conditions(call, None) | key_conditions(key)
            new = Resource(call.place.arn("kms", "key/*"), policy=parse_key_policy(policy), context=context)
            require_permission(call, "kms:DescribeKey", new)
            params = {"Description": description, "Policy": policy, "BypassPolicyLockoutSafetyCheck": True}
            created = self.reload(self.create_key(call._replace(params=params))["KeyMetadata"])
            self._attach(call, own, created | {"KeyManager": "AWS", "_rotation": new_rotation(call.now)})

    def create_alias(self, call: Call) -> None:
        name = call.params["AliasName"]
        _require_customer_alias(name)
        if name == "alias/" or ":" in name:
            raise AwsError("InvalidAliasNameException", "An alias needs a name without a colon after alias/.")
        with self.records.transaction():
            if self.records.get(ALIAS, call.place, name):
                arn = call.place.arn("kms", name)
                raise AwsError("AlreadyExistsException", f"An alias with the name {arn} already exists")
            self._attach(call, _new_alias(call, name), self.find(call, call.params["TargetKeyId"]))

    def update_alias(self, call: Call) -> None:
        with self.records.transaction():
            alias = self._find_alias(call)
            target = self.find(call, call.params["TargetKeyId"])
            before = self._detach(call, alias)
            if before is not None and _key_type(before) != _key_type(target):
                raise invalid_input("Both keys must be symmetric, asymmetric or HMAC keys, and have the same KeyUsage.")
            self._attach(call, alias, self.reload(target))

    def delete_alias(self, call: Call) -> None:
        with self.records.transaction():
            alias = self._find_alias(call)
            self._detach(call, alias)
            self.records.delete(ALIAS, call.place, alias["AliasName"])

    def _find_alias(self, call: Call) -> Record:
        name = call.params["AliasName"]
        _require_customer_alias(name)
        alias = self.records.get(ALIAS, call.place, name)
        if alias is None:
            raise not_found(f"Alias {call.place.arn('kms', name)} is not found.")
        return alias

    def _attach(self, call: Call, alias: Record, key: Record) -> None:
        if key["AWSAccountId"] != call.place.account:
            raise not_found(f"Key '{key['Arn']}' is not in this account")
        require_not_deleted(key)
        if len(key["_aliases"]) >= MAX_ALIASES_PER_KEY:
            raise limit_exceeded(f"{key['Arn']} has {MAX_ALIASES_PER_KEY} aliases, which is the limit.")
        self.save(key | {"_aliases": [*key["_aliases"], alias["AliasName"]]})
        alias = {"CreationDate": call.now, **alias, "TargetKeyId": key["KeyId"], "LastUpdatedDate": call.now}
        self.records.put(ALIAS, call.place, alias["AliasName"], alias)

    def _detach(self, call: Call, alias: Record) -> Record | None:
        """Remove an alias from its key, and return the key."""
        key = self.records.get(KEY, call.place, alias["TargetKeyId"])
        if key is not None:
            self.save(key | {"_aliases": [name for name in key["_aliases"] if name != alias["AliasName"]]})
        return key

    def list_aliases(self, call: Call) -> Record:
        if name := call.params.get("KeyId"):
            key = self.find(call, name)
            names = key["_aliases"] if key["AWSAccountId"] == call.place.account else []
            found = {name: self.records.get(ALIAS, call.place, name) or _new_alias(call, name) for name in names}
        else:
            stored = self.records.page(ALIAS, call.place, *kms_page_bounds(call.params, _PAGE_SIZE))
            names = [_AWS_PREFIX + service for service in _LISTED.split()]
            found = {name: _new_alias(call, name) for name in names if not self.records.get(ALIAS, call.place, name)}
            found |= {alias["AliasName"]: alias for alias in stored}
        return kms_page("Aliases", found.values(), call.params, "AliasName", _PAGE_SIZE)


def _new_alias(call: Call, name: str) -> Record:
    return {"AliasName": name, "AliasArn": call.place.arn("kms", name)}


def _key_type(key: Record) -> object:
    """Return the properties that the old and the new key of an alias must share."""
    return key_class(key["KeySpec"]), key["KeyUsage"]


def _require_customer_alias(name: str) -> None:
    if not name.startswith("alias/"):
        guide = "https://docs.aws.amazon.com/kms/latest/developerguide/kms-alias.html"
        raise invalid_input(f'Alias must start with the prefix "alias/". Please see {guide}')
    if name.startswith(_AWS_PREFIX):
        message = "The alias name for a customer managed CMK cannot begin with alias/aws/."
        raise AwsError("NotAuthorizedException", message)
