# An alias cannot be created twice.
# Source: documented, https://docs.aws.amazon.com/kms/latest/APIReference/API_CreateAlias.html
# Prints: AlreadyExistsException: …
import sys

import boto3

kms = boto3.client("kms")
alias = f"alias/{sys.argv[1]}"
key = kms.create_key()["KeyMetadata"]["KeyId"]
kms.create_alias(AliasName=alias, TargetKeyId=key)
kms.create_alias(AliasName=alias, TargetKeyId=key)
