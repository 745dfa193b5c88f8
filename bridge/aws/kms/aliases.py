"""Aliases: friendly names of keys. By some of them users know the keys that AWS's services have in their account."""

from __future__ import annotations

from bridge.aws.authorization import require_permission
from bridge.aws.errors import AwsError
from bridge.aws.kms.condition_keys import of_call, of_key
from bridge.aws.kms.backing_hsms import kind_of
from bridge.aws.kms.key_policies import parsed, service_policy
from bridge.aws.kms.keys import KmsKeys
from bridge.aws.kms.key_lookup import ALIAS, KEY, invalid, missing, require_kept
from bridge.aws.kms.rotation import new_rotation
from bridge.aws.kms.key_specs import asked
from bridge.aws.pagination import kms_page, kms_page_bounds
from bridge.aws.records import Record
from bridge.aws.service_interface import Call, Resource

_MOST, _PAGE = 50, 50
_OF_AWS = "alias/aws/"
_BYPASS = "BypassPolicyLockoutSafetyCheck"

_LISTED = "acm dynamodb ebs elasticfilesystem es glue kinesisvideo lambda rds redshift s3 secretsmanager ssm xray"
"""Services whose aliases are listed before they have a key."""

_UNLISTED = """
    appflow backup cloud9 codeartifact codecommit connect dax dms ecr eks elasticache fsx imagebuilder kafka kendra
    kinesis lex lightsail mq ses sns sqs timestream translate workspaces
    """
"""The others that have a key in each account and region."""


class Aliases(KmsKeys):
    """The operations on aliases."""

    def find(self, call: Call, name: str, *, alias: bool = False) -> Record:
        """See :meth:`Resources.find`; DescribeKey makes the key of an AWS service when somebody first asks for it."""
        if call.operation == "DescribeKey" and _OF_AWS in name:
            with self.records.transaction():
                self._provide(call, name, name.rpartition(_OF_AWS)[2])
        return super().find(call, name, alias=alias)

    def _provide(self, call: Call, name: str, service: str) -> None:
        own, known = _named(call, _OF_AWS + service), service in f"{_LISTED} {_UNLISTED}".split()
        if known and name in own.values() and not self.records.get(ALIAS, call.place, own["AliasName"]):
            about = f"Default key that protects my {service} data when no other key is defined"
            policy = service_policy(call.place, service)
            context = of_call(call, None) | of_key(asked({}) | {"_aliases": [own["AliasName"]]})
            new = Resource(call.place.arn("kms", "key/*"), policy=parsed(policy), context=context)
            require_permission(call, "kms:DescribeKey", new)
            given = {"Description": about, "Policy": policy, _BYPASS: True}
            key = self.current(self.create_key(call._replace(params=given))["KeyMetadata"])
            self._point(call, own, key | {"KeyManager": "AWS", "_rotation": new_rotation(call.now)})

    def create_alias(self, call: Call) -> None:
        name = call.params["AliasName"]
        _require_own(name)
        if name == "alias/" or ":" in name:
            raise AwsError("InvalidAliasNameException", "An alias has a name after alias/, without a colon.")
        with self.records.transaction():
            if self.records.get(ALIAS, call.place, name):
                raise AwsError(
                    "AlreadyExistsException", f"An alias with the name {call.place.arn('kms', name)} already exists"
                )
            self._point(call, _named(call, name), self.find(call, call.params["TargetKeyId"]))

    def update_alias(self, call: Call) -> None:
        with self.records.transaction():
            alias = self._known(call)
            target = self.find(call, call.params["TargetKeyId"])
            before = self._forget(call, alias)
            if before is not None and _type(before) != _type(target):
                raise invalid("Both keys must be symmetric, asymmetric or HMAC keys, and have the same KeyUsage.")
            self._point(call, alias, self.current(target))

    def delete_alias(self, call: Call) -> None:
        with self.records.transaction():
            alias = self._known(call)
            self._forget(call, alias)
            self.records.delete(ALIAS, call.place, alias["AliasName"])

    def _known(self, call: Call) -> Record:
        name = call.params["AliasName"]
        _require_own(name)
        alias = self.records.get(ALIAS, call.place, name)
        if alias is None:
            raise missing(f"Alias {call.place.arn('kms', name)} is not found.")
        return alias

    def _point(self, call: Call, alias: Record, key: Record) -> None:
        """Point an alias at a key."""
        if key["AWSAccountId"] != call.place.account:
            raise missing(f"Key '{key['Arn']}' is not in this account")
        require_kept(key)
        if len(key["_aliases"]) >= _MOST:
            raise AwsError("LimitExceededException", f"{key['Arn']} has {_MOST} aliases, and can have no more.")
        self.save(key | {"_aliases": [*key["_aliases"], alias["AliasName"]]})
        alias = {"CreationDate": call.now, **alias, "TargetKeyId": key["KeyId"], "LastUpdatedDate": call.now}
        self.records.put(ALIAS, call.place, alias["AliasName"], alias)

    def _forget(self, call: Call, alias: Record) -> Record | None:
        """Take an alias from its key, and return that."""
        key = self.records.get(KEY, call.place, alias["TargetKeyId"])
        if key is not None:
            self.save(key | {"_aliases": [name for name in key["_aliases"] if name != alias["AliasName"]]})
        return key

    def list_aliases(self, call: Call) -> Record:
        if name := call.params.get("KeyId"):
            key = self.find(call, name)
            names = key["_aliases"] if key["AWSAccountId"] == call.place.account else []
            found = {name: self.records.get(ALIAS, call.place, name) or _named(call, name) for name in names}
        else:
            next_ones = self.records.page(ALIAS, call.place, *kms_page_bounds(call.params, _PAGE))
            predefined = (_OF_AWS + name for name in _LISTED.split())
            found = {name: _named(call, name) for name in predefined if not self.records.get(ALIAS, call.place, name)}
            found |= {alias["AliasName"]: alias for alias in next_ones}
        return kms_page("Aliases", found.values(), call.params, "AliasName", _PAGE)


def _named(call: Call, name: str) -> Record:
    return {"AliasName": name, "AliasArn": call.place.arn("kms", name)}


def _type(key: Record) -> object:
    """Return what two keys have in common if one can replace the other under an alias."""
    return kind_of(key["KeySpec"]), key["KeyUsage"]


def _require_own(name: str) -> None:
    """Refuse a name that is no alias, or that only AWS's services give."""
    if not name.startswith("alias/"):
        guide = "https://docs.aws.amazon.com/kms/latest/developerguide/kms-alias.html"
        raise invalid(f'Alias must start with the prefix "alias/". Please see {guide}')
    if name.startswith(_OF_AWS):
        message = "The alias name for a customer managed CMK cannot begin with alias/aws/."
        raise AwsError("NotAuthorizedException", message)
