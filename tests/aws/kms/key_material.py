"""Import key material into KMS."""

import os
from typing import Any

from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import rsa
from cryptography.hazmat.primitives.asymmetric.padding import MGF1, OAEP
from cryptography.hazmat.primitives.keywrap import aes_key_wrap_with_padding
from cryptography.hazmat.primitives.serialization import load_der_public_key

FOREVER = {"ExpirationModel": "KEY_MATERIAL_DOES_NOT_EXPIRE"}


def import_parameters(kms: Any, key: str, algorithm: str = "RSAES_OAEP_SHA_256") -> dict[str, Any]:
    return dict(kms.get_parameters_for_import(KeyId=key, WrappingAlgorithm=algorithm, WrappingKeySpec="RSA_2048"))


def wrap(given: dict[str, Any], material: bytes, algorithm: str = "RSAES_OAEP_SHA_256") -> dict[str, Any]:
    """Return the parameters of ImportKeyMaterial."""
    public = load_der_public_key(given["PublicKey"])
    assert isinstance(public, rsa.RSAPublicKey)
    digest = hashes.SHA1() if algorithm.endswith("SHA_1") else hashes.SHA256()  # noqa: S303
    padding = OAEP(MGF1(digest), digest, None)
    if algorithm.startswith("RSA_AES"):
        temporary = os.urandom(32)
        value = public.encrypt(temporary, padding) + aes_key_wrap_with_padding(temporary, material)
    else:
        value = public.encrypt(material, padding)
    return {"KeyId": given["KeyId"], "ImportToken": given["ImportToken"], "EncryptedKeyMaterial": value}


def import_material(kms: Any, given: dict[str, Any], material: bytes, **more: Any) -> str:
    """Import material and return its ID."""
    return str(kms.import_key_material(**wrap(given, material), **{**FOREVER, **more})["KeyMaterialId"])


def import_random(kms: Any, key: str, **more: Any) -> str:
    return import_material(kms, import_parameters(kms, key), os.urandom(32), **more)
