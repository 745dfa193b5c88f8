# Ed25519ph signs a message (RAW) or its digest (PRE_HASH) alike, and hashes a DIGEST once more.
# Source: documented, https://docs.aws.amazon.com/kms/latest/APIReference/API_Sign.html
# Prints: True True, KMSInvalidSignatureException…
import hashlib

import boto3

kms = boto3.client("kms")
key = kms.create_key(KeySpec="ECC_NIST_EDWARDS25519", KeyUsage="SIGN_VERIFY")["KeyMetadata"]["KeyId"]
given = {"KeyId": key, "SigningAlgorithm": "ED25519_PH_SHA_512"}
digest = hashlib.sha512(b"text").digest()
once = kms.sign(Message=b"text", **given)["Signature"]
twice = kms.sign(Message=digest, MessageType="DIGEST", **given)["Signature"]
print(
    kms.verify(Message=digest, MessageType="PRE_HASH", Signature=once, **given)["SignatureValid"],
    kms.verify(Message=digest, MessageType="RAW", Signature=twice, **given)["SignatureValid"],
)
kms.verify(Message=digest, MessageType="DIGEST", Signature=once, **given)
