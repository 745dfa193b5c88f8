# An alias cannot point to another alias.
# Source: inferred, from other emulators, which all have this text
# Prints: ValidationException: Aliases must refer to keys. Not aliases
import sys

import boto3

kms = boto3.client("kms")
name = f"alias/{sys.argv[1]}"
key = kms.create_key()["KeyMetadata"]["KeyId"]
kms.create_alias(AliasName=name, TargetKeyId=key)
kms.create_alias(AliasName=f"{name}-2", TargetKeyId=name)
