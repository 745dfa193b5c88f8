# An alias begins with "alias/".
# Source: seen, https://github.com/localstack/localstack/blob/8b9a79f/tests/aws/services/kms/test_kms.snapshot.json
# Prints: ValidationException: Alias must start with the prefix "alias/". Please see …
import sys

import boto3

kms = boto3.client("kms")
key = kms.create_key()["KeyMetadata"]["KeyId"]
kms.create_alias(AliasName=sys.argv[1], TargetKeyId=key)
