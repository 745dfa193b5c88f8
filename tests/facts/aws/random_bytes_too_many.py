# GenerateRandom returns at most 1024 bytes.
# Source: seen, AWS's answer as LocalStack's tests recorded it in 2023
# Prints: 1024, ValidationException: 1 validation error detected: Value '1025' at 'numberOfBytes' failed …
import boto3

kms = boto3.client("kms")
print(len(kms.generate_random(NumberOfBytes=1024)["Plaintext"]))
kms.generate_random(NumberOfBytes=1025)
