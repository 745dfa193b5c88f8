# The private key of an ML-KEM data key pair is its seed, so it has the same length for every spec.
# Source: documented, https://docs.aws.amazon.com/kms/latest/APIReference/API_GenerateDataKeyPair.html
# Prints: [86, 86]
import boto3

kms = boto3.client("kms")
key = kms.create_key()["KeyMetadata"]["KeyId"]
pairs = [kms.generate_data_key_pair(KeyId=key, KeyPairSpec=spec) for spec in ("ML_KEM_768", "ML_KEM_1024")]
print([len(pair["PrivateKeyPlaintext"]) for pair in pairs])
