# The default rotation period is 365 days.
# Source: seen, https://github.com/localstack/localstack/blob/8b9a79f/tests/aws/services/kms/test_kms.snapshot.json
# Prints: True 365
import boto3

kms = boto3.client("kms")
key = kms.create_key()["KeyMetadata"]["KeyId"]
kms.enable_key_rotation(KeyId=key)
status = kms.get_key_rotation_status(KeyId=key)
print(status["KeyRotationEnabled"], status["RotationPeriodInDays"])
