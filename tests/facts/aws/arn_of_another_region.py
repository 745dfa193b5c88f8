# A client of one region does not find a key of another by its ARN.
# Source: seen, https://github.com/localstack/localstack/blob/8b9a79f/tests/aws/services/kms/test_kms.snapshot.json
# Prints: NotFoundException: Invalid arn …
import boto3

kms = boto3.client("kms")
arn = kms.create_key()["KeyMetadata"]["Arn"]
other = "eu-west-1" if kms.meta.region_name != "eu-west-1" else "us-east-1"
kms.describe_key(KeyId=arn.replace(kms.meta.region_name, other))
