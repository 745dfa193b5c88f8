"""Aliases: friendly names of keys, including the ``alias/aws/`` names of AWS managed keys."""

from __future__ import annotations

from bridge.aws.core.errors import AwsError
from bridge.aws.core.pagination import kms_page, kms_page_bounds
from bridge.aws.core.records import Record
from bridge.aws.core.service import Call, Resource
from bridge.aws.iam.authorization import require_permission
from bridge.aws.kms.condition_keys import call_conditions, kind_conditions
from bridge.aws.kms.errors import invalid_input, limit_exceeded, not_found
from bridge.aws.kms.key_policies import parse_key_policy, service_policy
from bridge.aws.kms.key_specs import key_class, parse_key_type
from bridge.aws.kms.key_state_checks import require_not_deleted
from bridge.aws.kms.keys import KmsKeys
from bridge.aws.kms.model import ALIAS, KEY, Alias, AliasNames, KmsKey
from bridge.aws.kms.quotas import MAX_ALIASES_PER_KEY
from bridge.aws.kms.rotation import new_rotation
from bridge.engine import ObjectClass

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

    def find(self, call: Call, name: str, *, alias: bool = False) -> KmsKey:
        """See :meth:`KmsBase.find`. The first DescribeKey for an AWS managed key creates that key."""
        if call.operation == "DescribeKey" and _AWS_PREFIX in name:
            with self.records.transaction():
                self._create_service_key(call, name, name.rpartition(_AWS_PREFIX)[2])
        return super().find(call, name, alias=alias)

    def _create_service_key(self, call: Call, name: str, service: str) -> None:
        """Create the AWS managed key of a service, if ``name`` is its alias in the caller's account and is new."""
        alias = _new_alias(call, _AWS_PREFIX + service)
        is_known_service = service in _LISTED.split() or service in _UNLISTED.split()
        if not is_known_service or name not in (alias["AliasName"], alias["AliasArn"]):
            return
        if self.records.get(ALIAS, call.place, alias["AliasName"]):
            return

        policy = service_policy(call.place, service)
        context = call_conditions(call, None) | kind_conditions(parse_key_type({}), aliases=[alias["AliasName"]])
        resource = Resource(call.place.arn("kms", "key/*"), policy=parse_key_policy(policy), context=context)
        require_permission(call, "kms:DescribeKey", resource)

        params = {
            "Description": f"Default key that protects my {service} data when no other key is defined",
            "Policy": policy,
            "BypassPolicyLockoutSafetyCheck": True,
        }
        response = self.create_key(call._replace(params=params))

        key = self.load(response["KeyMetadata"]["Arn"])
        key["KeyManager"] = "AWS"
        key["_rotation"] = new_rotation(call.now)
        self._attach(call, alias, key)

    def create_alias(self, call: Call) -> None:
        name = call.params["AliasName"]
        _require_customer_alias(name)
        if name.lower().startswith(_AWS_PREFIX):  # only here: a stored alias/AWS/… must stay deletable
            raise _reserved_name()
        if ":" in name:
            raise invalid_input(f"{name} contains invalid characters for an alias")
        if name == "alias/":
            raise AwsError("InvalidAliasNameException", "An alias needs a name after alias/.")

        with self.records.transaction():
            if self.records.get(ALIAS, call.place, name):
                arn = call.place.arn("kms", name)
                raise AwsError("AlreadyExistsException", f"An alias with the name {arn} already exists")

            target = self.find(call, call.params["TargetKeyId"])
            self._attach(call, _new_alias(call, name), target)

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

    def _find_alias(self, call: Call) -> Alias:
        name = call.params["AliasName"]
        _require_customer_alias(name)

        alias = self.records.get(ALIAS, call.place, name)
        if alias is None:
            raise not_found(f"Alias {call.place.arn('kms', name)} is not found.")
        return alias

    def _attach(self, call: Call, alias: AliasNames, key: KmsKey) -> None:
        """Point an alias at a key, and save both. An alias that exists already keeps its ``CreationDate``."""
        if key["AWSAccountId"] != call.place.account:
            raise not_found(f"Key '{key['Arn']}' is not in this account")
        require_not_deleted(key)
        if len(key["_aliases"]) >= MAX_ALIASES_PER_KEY:
            raise limit_exceeded(f"{key['Arn']} has {MAX_ALIASES_PER_KEY} aliases, which is the limit.")

        self.save(key | {"_aliases": [*key["_aliases"], alias["AliasName"]]})
        attached: Alias = {"CreationDate": call.now, **alias, "TargetKeyId": key["KeyId"], "LastUpdatedDate": call.now}
        self.records.put(ALIAS, call.place, alias["AliasName"], attached)

    def _detach(self, call: Call, alias: Alias) -> KmsKey | None:
        """Remove an alias from its key, and return the key; None if the key is gone."""
        key = self.records.get(KEY, call.place, alias["TargetKeyId"])
        if key is not None:
            self.save(key | {"_aliases": [name for name in key["_aliases"] if name != alias["AliasName"]]})
        return key

    def list_aliases(self, call: Call) -> Record:
        if name := call.params.get("KeyId"):
            aliases = self._aliases_of_key(call, self.find(call, name))
        else:
            aliases = self._aliases_of_account(call)
        return kms_page("Aliases", aliases, call.params, "AliasName", _PAGE_SIZE)

    def _aliases_of_key(self, call: Call, key: KmsKey) -> list[AliasNames]:
        if key["AWSAccountId"] != call.place.account:
            return []

        aliases: list[AliasNames] = []
        for name in key["_aliases"]:
            stored = self.records.get(ALIAS, call.place, name)
            aliases.append(stored or _new_alias(call, name))
        return aliases

    def _aliases_of_account(self, call: Call) -> list[AliasNames]:
        """Return the stored aliases of the requested page, and those of AWS's services that have no key yet."""
        last, fetch_count = kms_page_bounds(call.params, _PAGE_SIZE)

        aliases = {}
        for service in _LISTED.split():
            name = _AWS_PREFIX + service
            if not self.records.get(ALIAS, call.place, name):
                aliases[name] = _new_alias(call, name)

        for alias in self.records.page(ALIAS, call.place, last, fetch_count):
            aliases[alias["AliasName"]] = alias
        return list(aliases.values())


def _new_alias(call: Call, name: str) -> AliasNames:
    return {"AliasName": name, "AliasArn": call.place.arn("kms", name)}


def _key_type(key: KmsKey) -> tuple[ObjectClass, str]:
    """Return the properties that the old and the new key of an alias must share."""
    return key_class(key["KeySpec"]), key["KeyUsage"]


def _require_customer_alias(name: str) -> None:
    if not name.startswith("alias/"):
        raise invalid_input(
            'Alias must start with the prefix "alias/". '
            "Please see https://docs.aws.amazon.com/kms/latest/developerguide/kms-alias.html"
        )
    if name.startswith(_AWS_PREFIX):
        raise _reserved_name()


def _reserved_name() -> AwsError:
    return AwsError("NotAuthorizedException", "The alias name for a customer managed CMK cannot begin with alias/aws/.")
