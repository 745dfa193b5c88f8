# A key policy cannot name a role that does not exist.
# Source: seen, https://github.com/sustinbebustin/understudy/tree/HEAD/testdata/parity/kms/IAM-EVAL-29
# Prints: MalformedPolicyDocumentException: Policy contains a statement with one or more invalid principals.…
import json
import sys

import boto3

account = boto3.client("sts").get_caller_identity()["Account"]
principals = [account, f"arn:aws:iam::{account}:role/{sys.argv[1]}"]
statement = {"Effect": "Allow", "Principal": {"AWS": principals}, "Action": "kms:*", "Resource": "*"}
boto3.client("kms").create_key(Policy=json.dumps({"Version": "2012-10-17", "Statement": [statement]}))
