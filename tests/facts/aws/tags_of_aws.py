# Tags that begin with "aws:", in any case, are reserved.
# Source: seen, https://github.com/localstack/localstack/blob/8b9a79f/tests/aws/services/kms/test_kms.snapshot.json
# Prints: TagException: Tags beginning with aws: are reserved
import boto3

kms = boto3.client("kms")
kms.create_key(Tags=[{"TagKey": "AWS:team", "TagValue": "payments"}])
