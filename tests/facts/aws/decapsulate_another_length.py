# Decapsulate refuses a ciphertext whose length is not that of the key's spec.
# Source: documented, https://docs.aws.amazon.com/kms/latest/APIReference/API_Decapsulate.html; the text is inferred
# Prints: InvalidCiphertextException: SharedSecretCiphertextBlob length mismatch for ML_KEM_768 KeySpec: …got 1568…
import boto3

kms = boto3.client("kms")
key = kms.create_key(KeySpec="ML_KEM_768", KeyUsage="ENCAPSULATE_DECAPSULATE")["KeyMetadata"]["KeyId"]
kms.decapsulate(KeyId=key, EncapsulationAlgorithm="ML_KEM", SharedSecretCiphertextBlob=bytes(1568))
