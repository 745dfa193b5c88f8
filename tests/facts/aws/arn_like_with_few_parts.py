# ArnLike with fewer than the six parts of an ARN matches nothing, so a Deny with it has no effect.
# Source: inferred, from the IAM user guide, reference_policies_elements_condition_operators
# Prints: Enabled
import json

import boto3

kms = boto3.client("kms")
account = boto3.client("sts").get_caller_identity()["Account"]
owners = {"Effect": "Allow", "Principal": {"AWS": account}, "Action": "kms:*", "Resource": "*"}
condition = {"ArnLike": {"aws:PrincipalArn": "arn:aws:iam:*/*"}}
deny = owners | {"Effect": "Deny", "Action": "kms:DescribeKey", "Condition": condition}
key = kms.create_key(Policy=json.dumps({"Version": "2012-10-17", "Statement": [owners, deny]}))["KeyMetadata"]["KeyId"]
print(kms.describe_key(KeyId=key)["KeyMetadata"]["KeyState"])
