# Decrypt refuses a key that did not encrypt.
# Source: documented, https://docs.aws.amazon.com/kms/latest/APIReference/API_Decrypt.html
# Prints: IncorrectKeyException: …
import boto3

kms = boto3.client("kms")
one, two = (kms.create_key()["KeyMetadata"]["KeyId"] for _ in range(2))
encrypted = kms.encrypt(KeyId=one, Plaintext=b"text")["CiphertextBlob"]
kms.decrypt(KeyId=two, CiphertextBlob=encrypted)
