# A key rotates only when its material was imported.
# Source: seen, https://github.com/localstack/localstack/blob/8b9a79f/tests/aws/services/kms/test_kms.snapshot.json
# Prints: KMSInvalidStateException: arn:aws:kms:… is pending import.
import boto3

kms = boto3.client("kms")
key = kms.create_key(Origin="EXTERNAL")["KeyMetadata"]["KeyId"]
kms.rotate_key_on_demand(KeyId=key)
