# RSA keys do not support key agreement.
# Source: seen, AWS's answer as LocalStack's tests recorded it in 2024
# Prints: ValidationException: KeyUsage KEY_AGREEMENT is not compatible with KeySpec RSA_2048
import boto3

kms = boto3.client("kms")
kms.create_key(KeySpec="RSA_2048", KeyUsage="KEY_AGREEMENT")
