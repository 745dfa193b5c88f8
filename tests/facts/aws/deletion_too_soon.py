# A key is deleted after seven days at the earliest.
# Source: inferred, the code; https://docs.aws.amazon.com/kms/latest/APIReference/API_ScheduleKeyDeletion.html
# Prints: ValidationException: …
import boto3

kms = boto3.client("kms")
key = kms.create_key()["KeyMetadata"]["KeyId"]
kms.schedule_key_deletion(KeyId=key, PendingWindowInDays=6)
