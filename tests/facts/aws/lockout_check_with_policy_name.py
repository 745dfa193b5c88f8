# The lockout check of a key policy sets the condition key kms:PolicyName to default.
# Source: inferred, from https://docs.aws.amazon.com/kms/latest/APIReference/API_PutKeyPolicy.html
# Prints: taken
import json

import boto3

kms = boto3.client("kms")
account = boto3.client("sts").get_caller_identity()["Account"]
owners = {"Effect": "Allow", "Principal": {"AWS": account}, "Action": "kms:*", "Resource": "*"}
named = owners | {"Condition": {"StringEqualsIfExists": {"kms:PolicyName": "default"}}}
nameless = owners | {"Effect": "Deny", "Action": "kms:PutKeyPolicy", "Condition": {"Null": {"kms:PolicyName": "true"}}}
key = kms.create_key()["KeyMetadata"]["KeyId"]
kms.put_key_policy(KeyId=key, Policy=json.dumps({"Version": "2012-10-17", "Statement": [named, nameless]}))
print("taken")
