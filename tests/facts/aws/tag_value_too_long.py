# A tag's value has 256 characters at most.
# Source: seen, https://github.com/localstack/localstack/blob/8b9a79f/tests/aws/services/kms/test_kms.snapshot.json
# Prints: ValidationException: … at 'tags.1.member.tagValue' failed to satisfy constraint: …
import boto3

kms = boto3.client("kms")
kms.create_key(Tags=[{"TagKey": "team", "TagValue": "v" * 257}])
