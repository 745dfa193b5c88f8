# GenerateDataKey accepts KeySpec or NumberOfBytes, not both.
# Source: inferred, the code; https://docs.aws.amazon.com/kms/latest/APIReference/API_GenerateDataKey.html
# Prints: ValidationException: …
import boto3

kms = boto3.client("kms")
key = kms.create_key()["KeyMetadata"]["KeyId"]
kms.generate_data_key(KeyId=key, KeySpec="AES_256", NumberOfBytes=32)
