# A key whose deletion is scheduled does not encrypt.
# Source: documented, https://docs.aws.amazon.com/kms/latest/developerguide/key-state.html
# Prints: KMSInvalidStateException: … is pending deletion.
import boto3

kms = boto3.client("kms")
key = kms.create_key()["KeyMetadata"]["KeyId"]
kms.schedule_key_deletion(KeyId=key, PendingWindowInDays=7)
kms.encrypt(KeyId=key, Plaintext=b"text")
