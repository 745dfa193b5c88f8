"""``hsmbridge keytool`` generates every kind of key in the HSM, or refuses and leaves nothing behind."""

import subprocess

import pytest
from cryptography import x509
from cryptography.hazmat.primitives.asymmetric import ed25519

from bridge.engine import Attribute, KeyType
from bridge.engine.keys.curves import curve_named
from support.jdk_choice import jdks
from support.jvm.tools import EC_PAIR, STORE, STOREPASS, Tools
from support.needs import needs

EXTRACTABLE = "-J-Dhsmbridge.keytool.extractable=true"


def test_hmac_key_is_generated_in_the_hsm(tools):
    tools.keytool("-genseckey", "-alias", "new", "-keyalg", "HmacSHA256", "-keysize", "256", *STORE)
    key = tools.keys()["new"]
    assert key[Attribute.KEY_TYPE] == KeyType.GENERIC_SECRET
    assert key[Attribute.VALUE_LEN] == 32
    assert key[Attribute.LOCAL] is True
    assert key[Attribute.TOKEN] is True


def certificate_in(tools: Tools) -> x509.Certificate:
    """Return the only certificate of the keystore file."""
    command = ("openssl", "pkcs12", "-nokeys", "-in", "keys.p12", "-passin", f"pass:{STOREPASS}")
    (only,) = x509.load_pem_x509_certificates(subprocess.check_output(command, cwd=tools.folder))
    return only


def test_ed25519_pair_is_generated_in_the_hsm(tools):
    tools.keytool("-genkeypair", "-alias", "new", "-dname", "CN=new", "-keyalg", "Ed25519", *STORE)
    key = tools.keys()["new"]
    assert key[Attribute.KEY_TYPE] == KeyType.EC_EDWARDS
    assert key[Attribute.LOCAL] is True
    assert key[Attribute.TOKEN] is True
    certificate = certificate_in(tools)
    assert isinstance(certificate.public_key(), ed25519.Ed25519PublicKey)
    certificate.verify_directly_issued_by(certificate)


def test_secp256k1_pair_is_generated_in_the_hsm(any_tools):
    """The JDK has not verified signatures on this curve since version 16."""
    any_tools.keytool(*EC_PAIR, "-groupname", "secp256k1", "-sigalg", "SHA256withECDSA", EXTRACTABLE, *STORE)
    key = any_tools.keys()["new"]
    certificate = certificate_in(any_tools)
    assert key[Attribute.EC_PARAMS] == curve_named("secp256k1").params
    assert key[Attribute.LOCAL] is True
    assert key[Attribute.EXTRACTABLE] is True
    assert key[Attribute.NEVER_EXTRACTABLE] is False
    assert certificate.public_key().curve.name == "secp256k1"
    certificate.verify_directly_issued_by(certificate)


@needs("jdk24+")
@pytest.mark.parametrize("any_tools", [jdks()[-1]], ids=lambda jdk: jdk.name, indirect=True)
def test_ml_dsa_pair_is_generated_in_the_hsm(any_tools):
    """JDK 24 is the first that has ML-DSA."""
    tools = any_tools
    tools.keytool("-genkeypair", "-alias", "new", "-dname", "CN=new", "-keyalg", "ML-DSA-44", *STORE)
    key = tools.keys()["new"]
    assert key[Attribute.KEY_TYPE] == KeyType.ML_DSA
    assert key[Attribute.LOCAL] is True
    assert certificate_in(tools).signature_algorithm_oid.dotted_string == "2.16.840.1.101.3.4.3.17"


@pytest.mark.parametrize(
    ("command", "expected"),
    [
        ("-genkeypair -dname CN=new -keyalg Ed448", "Ed448 is none of them"),
        ("-genkeypair -dname CN=new -keyalg RSASSA-PSS -keysize 1024", "cannot hold a key for RSASSA-PSS"),
        ("-genseckey -keyalg HmacMD5 -keysize 256", "was not imported"),
    ],
)
def test_unsupported_key_is_not_generated_in_software(tools, command, expected):
    output = tools.keytool(*command.split(), "-alias", "new", "-keypass", STOREPASS, *STORE, code=1)
    assert expected in output.partition("keytool error: ")[2]
    assert "imported into the HSM" not in output
    assert tools.keys() == {}
    assert list(tools.folder.iterdir()) == []


def test_alias_in_use_is_refused_even_if_the_file_is_lost(tools, authority):
    tools.make_signer(authority, "new")
    before = tools.keys()
    (tools.folder / "keys.p12").unlink()
    assert "<new> already exists" in tools.keytool(*EC_PAIR, *STORE, code=1)
    assert tools.keys() == before
    assert not (tools.folder / "keys.p12").exists()


def test_missing_login_names_the_variables(tools):
    output = tools.changed(HSM_USER=None, HSM_PASSWORD=None).keytool(*EC_PAIR, *STORE, code=1)
    assert "Log in first: set HSM_USER and HSM_PASSWORD" in output
    assert tools.keys() == {}
    assert list(tools.folder.iterdir()) == []
