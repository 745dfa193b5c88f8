# The error for an unknown key has its ARN.
# Source: seen, AWS's answer as LocalStack's tests recorded it in 2023
# Prints: NotFoundException: Key 'arn:aws:kms:…:key/mrk-d3b95762d3b95762d3b95762d3b95762' does not exist
import boto3

kms = boto3.client("kms")
kms.describe_key(KeyId="mrk-d3b95762d3b95762d3b95762d3b95762")
