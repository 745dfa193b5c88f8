# A malformed key ID is reported as not found.
# Source: seen, AWS's answer as LocalStack's tests recorded it in 2023
# Prints: NotFoundException: Invalid keyId 'payments'
import boto3

kms = boto3.client("kms")
kms.describe_key(KeyId="payments")
