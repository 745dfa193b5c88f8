# A key policy that names an account by its number comes back with the account's ARN.
# Source: seen, https://github.com/sustinbebustin/understudy/tree/HEAD/testdata/parity/kms/IAM-EVAL-27
# Prints: arn:aws:iam::…:root
import json

import boto3

kms = boto3.client("kms")
account = boto3.client("sts").get_caller_identity()["Account"]
statement = {"Effect": "Allow", "Principal": {"AWS": account}, "Action": "kms:*", "Resource": "*"}
key = kms.create_key(Policy=json.dumps({"Version": "2012-10-17", "Statement": [statement]}))["KeyMetadata"]["KeyId"]
print(json.loads(kms.get_key_policy(KeyId=key)["Policy"])["Statement"][0]["Principal"]["AWS"])
