# Decapsulate does not refuse a changed ciphertext: it returns another secret.
# Source: documented, https://docs.aws.amazon.com/kms/latest/APIReference/API_Decapsulate.html
# Prints: 32 False
import boto3

kms = boto3.client("kms")
key = kms.create_key(KeySpec="ML_KEM_1024", KeyUsage="ENCAPSULATE_DECAPSULATE")["KeyMetadata"]["KeyId"]
made = kms.encapsulate(KeyId=key, EncapsulationAlgorithm="ML_KEM")
changed = made["SharedSecretCiphertextBlob"][::-1]
secret = kms.decapsulate(KeyId=key, EncapsulationAlgorithm="ML_KEM", SharedSecretCiphertextBlob=changed)["SharedSecret"]
print(len(secret), secret == made["SharedSecret"])
