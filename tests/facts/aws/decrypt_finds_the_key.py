# Decrypt needs no KeyId for a symmetric ciphertext.
# Source: documented, https://docs.aws.amazon.com/kms/latest/APIReference/API_Decrypt.html
# Prints: text True
import boto3

kms = boto3.client("kms")
key = kms.create_key()["KeyMetadata"]["Arn"]
encrypted = kms.encrypt(KeyId=key, Plaintext=b"text")["CiphertextBlob"]
answer = kms.decrypt(CiphertextBlob=encrypted)
print(answer["Plaintext"].decode(), answer["KeyId"] == key)
