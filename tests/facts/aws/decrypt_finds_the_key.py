# Decrypt needs no KeyId for a symmetric ciphertext.
# Source: documented, API reference, Decrypt
# Prints: text True
import boto3

kms = boto3.client("kms")
key = kms.create_key()["KeyMetadata"]["Arn"]
encrypted = kms.encrypt(KeyId=key, Plaintext=b"text")["CiphertextBlob"]
answer = kms.decrypt(CiphertextBlob=encrypted)
print(answer["Plaintext"].decode(), answer["KeyId"] == key)
