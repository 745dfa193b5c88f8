"""The hsmbridge.properties of a team with several systems, as an editor of Windows saves it."""

from pathlib import Path

from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.serialization import BestAvailableEncryption, pkcs12

KEYS = r"""user.orders = test-password
environment-login = orders
key.receipts = ec secp256r1 subject="CN=Jörg"
import.keys\test-keys.p12 = changeit
keystore-password = changeit
truststore-password = changeit
"""

CHOSEN_PATHS = r"""keystore = target\new\keys.p12
truststore = target\new\trust.p12
ca = target\new\ca.pem
"""

STORAGE = "configure-pkcs11 = --enable-certificate-storage\n"

PKCS11_PATHS = r"""pkcs11-library = target\library.so
sunpkcs11-config = target\pkcs11.cfg
"""

NO_LIBRARY = "hsmbridge has no PKCS#11 library on Windows"


def write_file(folder: Path, lines: str, encoding: str = "utf-8-sig") -> Path:
    """Write the file, and the keystore with the key ``legacy`` that it imports."""
    key = ec.generate_private_key(ec.SECP256R1())
    keystore = pkcs12.serialize_key_and_certificates(b"legacy", key, None, None, BestAvailableEncryption(b"changeit"))
    (folder / "keys").mkdir(exist_ok=True)
    (folder / "keys/test-keys.p12").write_bytes(keystore)

    file = folder / "hsmbridge.properties"
    file.write_text(lines, encoding=encoding, newline="\r\n")
    return file
