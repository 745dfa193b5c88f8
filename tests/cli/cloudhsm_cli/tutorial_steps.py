"""Commands and answers that several of the user guide's tutorials have."""

from pathlib import Path

from Cryptodome.Cipher import AES as CIPHER
from cryptography.hazmat.primitives.ciphers.aead import AESGCM

from cli.cloudhsm_cli.shapes import BASE64, REFERENCE, Attributes
from support.cli.openssl import openssl

WRITTEN = {"message": "Successfully generated key file"}

PAIR = "--public-label {0}-pub --private-label {0}-priv --public-attributes verify=true --private-attributes sign=true"
RSA = f"key generate-asymmetric-pair rsa --public-exponent 65537 --modulus-size-bits 2048 {PAIR.format('rsa')}"


KEK = bytes(range(32))
OAEP = ["-pkeyopt", "rsa_padding_mode:oaep", "-pkeyopt", "rsa_oaep_md:sha256", "-pkeyopt", "rsa_mgf1_md:sha256"]
_WRAPPING = {"payload_key_reference": REFERENCE, "wrapping_key_reference": REFERENCE}
WRAPPED = {**_WRAPPING, "wrapped_key_data": BASE64}
UNWRAPPED: Attributes = {"local": False, "always-sensitive": False}
HASH = " --hash-function sha256 --mgf mgf1-sha256"


def unwrap_outside(kind: str, data: bytes, iv: bytes, own: Path) -> bytes:
    """Unwrap a key without the HSM."""
    if kind in ("aes-gcm", "cloudhsm-aes-gcm"):
        return AESGCM(KEK).decrypt((iv + data)[:12], (iv + data)[12:], b"\x10\xff")
    if kind.startswith("aes-"):
        plain = CIPHER.new(KEK, CIPHER.MODE_KWP if kind == "aes-zero-pad" else CIPHER.MODE_KW).unseal(data)
        return plain[: -plain[-1]] if kind == "aes-pkcs5-pad" else plain
    secret = openssl("pkeyutl", "-decrypt", "-inkey", own, *([] if kind == "rsa-pkcs" else OAEP), data=data[:256])
    return CIPHER.new(secret, CIPHER.MODE_KWP).unseal(data[256:]) if kind == "rsa-aes" else secret
