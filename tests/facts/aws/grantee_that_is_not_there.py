# A grant cannot name a role that does not exist.
# Source: seen, for roles that were too new: https://github.com/hashicorp/terraform-provider-aws/pull/3038
# Prints: InvalidArnException: ARN does not refer to a valid principal: …
import sys

import boto3

kms = boto3.client("kms")
key = kms.create_key()["KeyMetadata"]
role = f"arn:aws:iam::{key['AWSAccountId']}:role/{sys.argv[1]}"
kms.create_grant(KeyId=key["KeyId"], GranteePrincipal=role, Operations=["Encrypt"])
