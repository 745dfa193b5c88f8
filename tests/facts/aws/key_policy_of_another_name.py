# PutKeyPolicy accepts only the name default.
# Source: seen, https://github.com/sustinbebustin/understudy/tree/HEAD/testdata/parity/kms/R15
# Prints: ValidationException: Invalid policy name
import boto3

kms = boto3.client("kms")
key = kms.create_key()["KeyMetadata"]["KeyId"]
kms.put_key_policy(KeyId=key, PolicyName="other", Policy=kms.get_key_policy(KeyId=key)["Policy"])
