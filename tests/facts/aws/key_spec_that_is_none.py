# The error for an unknown key spec lists the valid ones.
# Source: seen, AWS's answer as LocalStack's tests recorded it in 2023
# Prints: ValidationException: 1 validation error detected: Value 'AES_256' at 'keySpec' failed to satisfy …
import boto3

kms = boto3.client("kms")
kms.create_key(KeySpec="AES_256")
