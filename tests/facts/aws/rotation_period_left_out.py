# A call without a period sets 365 days, also for a key that had another.
# Source: documented, https://docs.aws.amazon.com/kms/latest/APIReference/API_EnableKeyRotation.html
# Prints: 365
import boto3

kms = boto3.client("kms")
key = kms.create_key()["KeyMetadata"]["KeyId"]
kms.enable_key_rotation(KeyId=key, RotationPeriodInDays=90)
kms.enable_key_rotation(KeyId=key)
print(kms.get_key_rotation_status(KeyId=key)["RotationPeriodInDays"])
