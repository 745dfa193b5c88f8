# A dry run that would succeed ends in an exception.
# Source: seen, https://github.com/localstack/localstack/blob/8b9a79f/tests/aws/services/kms/test_kms.snapshot.json
# Prints: DryRunOperationException…
import boto3

kms = boto3.client("kms")
key = kms.create_key()["KeyMetadata"]["KeyId"]
kms.generate_data_key(KeyId=key, KeySpec="AES_256", DryRun=True)
