# A key is created with 50 tags at most.
# Source: seen, https://github.com/localstack/localstack/blob/8b9a79f/tests/aws/services/kms/test_kms.snapshot.json
# Prints: TagException: Too many tags
import boto3

kms = boto3.client("kms")
kms.create_key(Tags=[{"TagKey": f"tag{number}", "TagValue": ""} for number in range(51)])
