# A symmetric key has no public key.
# Source: inferred, from the errors of https://docs.aws.amazon.com/kms/latest/APIReference/API_GetPublicKey.html
# Prints: UnsupportedOperationException…
import boto3

kms = boto3.client("kms")
key = kms.create_key()["KeyMetadata"]["KeyId"]
kms.get_public_key(KeyId=key)
