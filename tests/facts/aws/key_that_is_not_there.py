# The error for an unknown key has its ARN.
# Source: seen, https://github.com/localstack/localstack/blob/8b9a79f/tests/aws/services/kms/test_kms.snapshot.json
# Prints: NotFoundException: Key 'arn:aws:kms:…:key/mrk-d3b95762d3b95762d3b95762d3b95762' does not exist
import boto3

kms = boto3.client("kms")
kms.describe_key(KeyId="mrk-d3b95762d3b95762d3b95762d3b95762")
