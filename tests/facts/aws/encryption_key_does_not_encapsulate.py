# Encapsulate refuses a key of another usage.
# Source: documented, https://docs.aws.amazon.com/kms/latest/APIReference/API_Encapsulate.html
# Prints: InvalidKeyUsageException…
import boto3

kms = boto3.client("kms")
key = kms.create_key()["KeyMetadata"]["KeyId"]
kms.encapsulate(KeyId=key, EncapsulationAlgorithm="ML_KEM")
