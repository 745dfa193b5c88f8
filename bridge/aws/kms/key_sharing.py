"""Share keys with other accounts, as AWS RAM does (developer guide, "key-sharing-ram")."""

from __future__ import annotations

from collections.abc import Collection

from bridge.aws.core.records import Record, Records
from bridge.aws.iam.identities import ACCOUNT
from bridge.aws.kms.errors import invalid_input, not_found
from bridge.aws.kms.model import KEY, KmsKey

# The actions of RAM's default permission, AWSRAMPermissionKMSKeySymmetricEncryption.
_ACTIONS = ["kms:Encrypt", "kms:Decrypt", "kms:ReEncrypt*", "kms:GenerateDataKey*", "kms:DescribeKey", "kms:ListGrants"]


def share(records: Records, arn: str, accounts: Collection[str]) -> None:
    """Set the accounts with which a key is shared.

    Raises:
        AwsError: ``NotFoundException`` if no customer managed key has this ARN, ``ValidationException`` for the key's
            own account or a malformed one.
    """
    with records.transaction():
        for place, name, key in records.scan(KEY):
            if key["Arn"] == arn and key["KeyManager"] == "CUSTOMER":
                if place.account in accounts or not all(map(ACCOUNT.fullmatch, accounts)):
                    raise invalid_input("Name other accounts than the key's own, each as twelve digits.")

                key["_shared_with"] = sorted(set(accounts))
                records.put(KEY, place, name, key)
                return

    raise not_found(f"There is no customer managed key {arn!r}: give the ARN that `aws kms describe-key` shows.")


def share_statements(key: KmsKey) -> list[Record]:
    """Return the statements of a shared key's policy ``AWS_RAM``."""
    names = [f"arn:aws:iam::{account}:root" for account in key["_shared_with"]]
    principal = names[0] if len(names) == 1 else names

    allow = {"Effect": "Allow", "Principal": {"AWS": principal}, "Resource": key["Arn"]}
    for_services = {"Action": ["kms:CreateGrant"], "Condition": {"Bool": {"kms:GrantIsForAWSResource": "true"}}}
    return [allow | {"Action": _ACTIONS}, allow | for_services]
