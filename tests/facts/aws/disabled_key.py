# A disabled key does not encrypt.
# Source: documented, https://docs.aws.amazon.com/kms/latest/APIReference/API_Encrypt.html
# Prints: DisabledException: … is disabled.
import boto3

kms = boto3.client("kms")
key = kms.create_key()["KeyMetadata"]["KeyId"]
kms.disable_key(KeyId=key)
kms.encrypt(KeyId=key, Plaintext=b"text")
