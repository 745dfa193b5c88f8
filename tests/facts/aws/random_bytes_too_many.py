# GenerateRandom returns at most 1024 bytes.
# Source: seen, https://github.com/localstack/localstack/blob/8b9a79f/tests/aws/services/kms/test_kms.snapshot.json
# Prints: 1024, ValidationException: 1 validation error detected: Value '1025' at 'numberOfBytes' failed …
import boto3

kms = boto3.client("kms")
print(len(kms.generate_random(NumberOfBytes=1024)["Plaintext"]))
kms.generate_random(NumberOfBytes=1025)
