# A key with imported material rotates to newer material only, which must be imported before.
# Source: seen, https://github.com/localstack/localstack/blob/8b9a79f/tests/aws/services/kms/test_kms.snapshot.json
# Prints: KMSInvalidStateException: No available key material pending rotation for the key: arn:aws:kms:….
import boto3
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import padding, rsa

kms = boto3.client("kms")
key = kms.create_key(Origin="EXTERNAL")["KeyMetadata"]["KeyId"]
given = kms.get_parameters_for_import(KeyId=key, WrappingAlgorithm="RSAES_OAEP_SHA_256", WrappingKeySpec="RSA_2048")
public = serialization.load_der_public_key(given["PublicKey"])
assert isinstance(public, rsa.RSAPublicKey)
oaep = padding.OAEP(padding.MGF1(hashes.SHA256()), hashes.SHA256(), None)
kms.import_key_material(
    KeyId=key,
    ImportToken=given["ImportToken"],
    EncryptedKeyMaterial=public.encrypt(bytes(32), oaep),
    ExpirationModel="KEY_MATERIAL_DOES_NOT_EXPIRE",
)
kms.rotate_key_on_demand(KeyId=key)
