# Duplicate tag keys are refused.
# Source: seen, AWS's answer as LocalStack's tests recorded it in 2025
# Prints: TagException: Duplicate tag keys
import boto3

kms = boto3.client("kms")
kms.create_key(Tags=[{"TagKey": "team", "TagValue": value} for value in ("one", "two")])
