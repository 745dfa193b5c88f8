# Whitespace between the parts of a key policy does not count towards its size.
# Source: seen, https://github.com/sustinbebustin/understudy/tree/HEAD/testdata/parity/kms/R15
# Prints: taken, LimitExceededException: Keys support only policies up to 32768 … policy was 32769 characters long.
import json

import boto3

kms = boto3.client("kms")
account = boto3.client("sts").get_caller_identity()["Account"]
owners = {"Effect": "Allow", "Principal": {"AWS": account}, "Action": "kms:*", "Resource": "*"}
size = len(json.dumps({"Version": "2012-10-17", "Statement": [owners | {"Sid": ""}]}, separators=(",", ":")))
for wanted in (32000, 32769):
    policy = {"Version": "2012-10-17", "Statement": [owners | {"Sid": "x" * (wanted - size)}]}
    kms.create_key(Policy=json.dumps(policy, indent=40))
    print("taken")
