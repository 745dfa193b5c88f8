# The first material is new and has no ID yet. Only symmetric encryption keys accept an ImportType.
# Source: inferred; the API reference has the rules, but not the codes
# Prints: IncorrectKeyMaterialException, ValidationException, ValidationException, Enabled
import boto3
from botocore.exceptions import ClientError
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import padding, rsa

kms = boto3.client("kms")
aes = kms.create_key(Origin="EXTERNAL")["KeyMetadata"]["KeyId"]
mac = kms.create_key(Origin="EXTERNAL", KeySpec="HMAC_256", KeyUsage="GENERATE_VERIFY_MAC")["KeyMetadata"]["KeyId"]
oaep = padding.OAEP(padding.MGF1(hashes.SHA256()), hashes.SHA256(), None)
for key, more in (
    (aes, {"ImportType": "EXISTING_KEY_MATERIAL"}),
    (aes, {"ImportType": "NEW_KEY_MATERIAL", "KeyMaterialId": "0" * 64}),
    (mac, {"ImportType": "NEW_KEY_MATERIAL"}),
    (aes, {}),
):
    given = kms.get_parameters_for_import(KeyId=key, WrappingAlgorithm="RSAES_OAEP_SHA_256", WrappingKeySpec="RSA_2048")
    public = serialization.load_der_public_key(given["PublicKey"])
    assert isinstance(public, rsa.RSAPublicKey)
    material = {"ImportToken": given["ImportToken"], "EncryptedKeyMaterial": public.encrypt(bytes(32), oaep)}
    try:
        kms.import_key_material(KeyId=key, ExpirationModel="KEY_MATERIAL_DOES_NOT_EXPIRE", **material, **more)
        print(kms.describe_key(KeyId=key)["KeyMetadata"]["KeyState"])
    except ClientError as refusal:
        print(refusal.response["Error"]["Code"])
