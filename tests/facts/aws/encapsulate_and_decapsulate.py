# Decapsulate returns the 32-byte secret of Encapsulate. The ciphertext has the length of FIPS 203.
# Source: documented, https://docs.aws.amazon.com/kms/latest/APIReference/API_Encapsulate.html
# Prints: ['ML_KEM'] ['ML_KEM'] 32 1088 True
import boto3

kms = boto3.client("kms")
key = kms.create_key(KeySpec="ML_KEM_768", KeyUsage="ENCAPSULATE_DECAPSULATE")["KeyMetadata"]
given = {"KeyId": key["KeyId"], "EncapsulationAlgorithm": "ML_KEM"}
made = kms.encapsulate(**given)
secret = made["SharedSecret"]
blob = made["SharedSecretCiphertextBlob"]
same = kms.decapsulate(SharedSecretCiphertextBlob=blob, **given)["SharedSecret"] == secret
public = kms.get_public_key(KeyId=key["KeyId"])
print(key["EncapsulationAlgorithms"], public["EncapsulationAlgorithms"], len(secret), len(blob), same)
