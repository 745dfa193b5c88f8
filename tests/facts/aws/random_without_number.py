# GenerateRandom needs the number of bytes.
# Source: seen, https://github.com/localstack/localstack/blob/8b9a79f/tests/aws/services/kms/test_kms.snapshot.json
# Prints: ValidationException: NumberOfBytes is required.
import boto3

kms = boto3.client("kms")
kms.generate_random()
