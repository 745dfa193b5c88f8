# Duplicate tag keys are refused.
# Source: seen, https://github.com/localstack/localstack/blob/8b9a79f/tests/aws/services/kms/test_kms.snapshot.json
# Prints: TagException: Duplicate tag keys
import boto3

kms = boto3.client("kms")
kms.create_key(Tags=[{"TagKey": "team", "TagValue": value} for value in ("one", "two")])
