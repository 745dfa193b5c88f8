"""Right passwords that ``hsmbridge import`` must not call wrong."""

import hashlib
import hmac
import unicodedata
from pathlib import Path

import pytest

from bridge.der import OCTET_STRING, SEQUENCE, encode_value, items, octets, parts
from bridge.importing import pbe
from support.cli.importer import WRONG, public_key
from support.cli.stock import KEY_PASSWORD, KEYSTORES, PASSWORD, shell

pytestmark = pytest.mark.programs

TYPED = "pässwörd"
AS_OPENSSL_1_0 = TYPED.encode().decode("latin-1")
JAVA_KEYSTORES = [(name, reader) for name, reader in KEYSTORES if reader]


@pytest.mark.parametrize("cipher", ["aes256", "des3"])
@pytest.mark.parametrize("line_break", [" ", "", "\\n", "\t"])
def test_encrypted_pem_may_be_one_line(importer, cipher, line_break):
    pem = shell(f"openssl rsa -in rsa.key -traditional -{cipher} -passout env:PASS")
    Path("joined.pem").write_text(pem.replace("\n", line_break))

    importer.imports("joined.pem")

    assert importer.keys() == {"joined": public_key("rsa.pem")}


@pytest.mark.parametrize(
    "written",
    [AS_OPENSSL_1_0.encode(), TYPED.encode("latin-1"), unicodedata.normalize("NFD", TYPED).encode()],
    ids=["each byte a character", "Latin-1", "decomposed"],
)
@pytest.mark.parametrize(
    "command",
    [
        "pkcs12 -export -inkey rsa.key -in rsa.pem",
        "pkcs12 -export -legacy -inkey rsa.key -in rsa.pem",
        "pkcs8 -topk8 -in rsa.key",
        "rsa -traditional -aes128 -in rsa.key",
    ],
)
def test_umlauts_may_have_been_encoded_in_another_way(importer, command, written):
    Path("password").write_bytes(written)
    shell(f"openssl {command} -passout file:password -out old")

    importer.refuses("old", "Wrong password", HSMBRIDGE_SOURCE_PASSWORD="pässwürd")
    importer.imports("old", HSMBRIDGE_SOURCE_PASSWORD=TYPED)

    assert importer.keys() == {"old": public_key("rsa.pem")}


def test_mac_and_encryption_may_encode_umlauts_differently(importer):
    """OpenSSL 1.0 with `-keypbe aes-256-cbc -certpbe aes-256-cbc` gave the bytes to PBES2 as they were."""
    Path("password").write_text(TYPED, encoding="utf-8")
    shell("openssl pkcs12 -export -inkey rsa.key -in rsa.pem -macalg sha1 -passout file:password -out new.p12")
    version, safe, mac = parts(Path("new.p12").read_bytes())
    info, salt, iterations = parts(mac)
    key = pbe.derive(hashlib.sha1, 3, f"{AS_OPENSSL_1_0}\0", octets(salt), items(mac)[2], 20)
    digest = encode_value(OCTET_STRING, hmac.digest(key, octets(parts(safe)[1]), "sha1"))
    old_mac = encode_value(SEQUENCE, encode_value(SEQUENCE, parts(info)[0], digest), salt, iterations)
    Path("old.p12").write_bytes(encode_value(SEQUENCE, version, safe, old_mac))

    importer.imports("old.p12", HSMBRIDGE_SOURCE_PASSWORD=TYPED)

    assert importer.keys() == {"old": public_key("rsa.pem")}


@pytest.mark.parametrize(("name", "reader"), JAVA_KEYSTORES, indirect=["reader"])
def test_a_keystore_whose_own_password_is_lost_opens_with_those_of_its_keys(importer, name, reader):
    importer.refuses(name, "give an empty one for the file", HSMBRIDGE_SOURCE_PASSWORD=WRONG)

    output = importer.imports(name, HSMBRIDGE_SOURCE_PASSWORD="", HSMBRIDGE_KEY_PASSWORD=f"{PASSWORD}\n{KEY_PASSWORD}")

    assert importer.keys()["rsa"] == public_key("rsa.pem")
    assert "nothing shows whether somebody has changed it" in output
