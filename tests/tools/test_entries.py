"""keytool's commands for the entries of a CloudHSM keystore."""

import re

import pytest
from cryptography import x509
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.serialization import BestAvailableEncryption, pkcs12
from cryptography.x509.oid import SignatureAlgorithmOID

from bridge.engine import Attribute, KeyType
from support.jvm.authority import write_trust
from support.jvm.tools import EC_PAIR, STORE, STOREPASS

IMPORTED = 'Warning: the key "moved" was generated in software and imported into the HSM'
REMEDY = (
    "To keep a key inside, generate it with `cloudhsm-cli` or with this provider's KeyPairGenerator, "
    "with the alias as its label."
)


def test_entries_are_created_renamed_and_listed(tools, authority):
    trusted = x509.load_pem_x509_certificate(authority.certificate.read_bytes())
    write_trust(tools.folder / "keys.p12", STOREPASS, **{b"root".hex(): trusted})
    p384 = ("-keyalg", "EC", "-groupname", "secp384r1", "-sigalg", "SHA512withECDSA", "-dname", "CN=pair")
    tools.keytool("-genkeypair", "-alias", "pair", *p384, "-keypass", STOREPASS, *STORE)
    tools.keytool("-genseckey", "-alias", "secret", "-keyalg", "AES", "-keysize", "192", "-keypass", STOREPASS, *STORE)
    secret = tools.keys()["secret"]
    assert secret[Attribute.VALUE_LEN] == 24
    assert secret[Attribute.LOCAL] is True
    assert secret[Attribute.TOKEN] is True
    assert secret[Attribute.EXTRACTABLE] is False
    assert secret[Attribute.NEVER_EXTRACTABLE] is True

    tools.keytool("-changealias", "-alias", "root", "-destalias", "ca", *STORE)
    listed = tools.keytool("-list", "-rfc", *STORE)
    kinds = dict(re.findall(r"^Alias name: (\w+)$.*?^Entry type: (\w+)$", listed, re.MULTILINE | re.DOTALL))
    assert kinds == {"ca": "trustedCertEntry", "pair": "PrivateKeyEntry", "secret": "SecretKeyEntry"}
    shown = x509.load_pem_x509_certificates(listed.encode())
    assert trusted in shown
    (own,) = [certificate for certificate in shown if certificate != trusted]
    key = own.public_key()
    assert isinstance(key, ec.EllipticCurvePublicKey)
    assert isinstance(key.curve, ec.SECP384R1)
    assert own.signature_algorithm_oid == SignatureAlgorithmOID.ECDSA_WITH_SHA512
    own.verify_directly_issued_by(own)


def test_storepasswd_changes_the_password_of_the_file(tools, authority):
    certificate = x509.load_pem_x509_certificate(authority.certificate.read_bytes())
    write_trust(tools.folder / "keys.p12", STOREPASS, **{b"root".hex(): certificate})
    tools.keytool("-storepasswd", "-new", "another-password", *STORE)
    content = (tools.folder / "keys.p12").read_bytes()
    with pytest.raises(ValueError, match="password"):
        pkcs12.load_pkcs12(content, STOREPASS.encode())
    loaded = pkcs12.load_pkcs12(content, b"another-password")
    assert [certificate.friendly_name for certificate in loaded.additional_certs] == [b"root".hex().encode()]


@pytest.mark.parametrize("generate", [EC_PAIR, ("-genseckey", "-keyalg", "AES", "-keysize", "256")])
def test_keypasswd_says_that_it_changes_nothing(tools, generate):
    assert "-keypasswd" not in tools.keytool(*generate, "-alias", "key", "-keypass", STOREPASS, *STORE)
    before = tools.keys()

    output = tools.keytool("-keypasswd", "-alias", "key", "-new", "another-password", *STORE)

    assert 'Warning: -keypasswd changes nothing. The key "key" has no password of its own' in output
    assert tools.keys() == before


def test_importkeystore_imports_a_key_with_one_warning(tools, authority):
    certificate = x509.load_pem_x509_certificate(authority.certificate.read_bytes())
    password = BestAvailableEncryption(STOREPASS.encode())
    old = pkcs12.serialize_key_and_certificates(b"moved", authority.key, certificate, None, password)
    (tools.folder / "old.p12").write_bytes(old)
    source = ("-srckeystore", "old.p12", "-srcstorepass", STOREPASS, "-srcalias", "moved")
    target = ("-destkeystore", "keys.p12", "-deststoretype", "CloudHSM", "-deststorepass", STOREPASS)
    output = tools.keytool("-importkeystore", *source, *target)
    assert output.count("Warning: the key") == 1
    assert f"{IMPORTED}, so it has existed outside of it. {REMEDY}" in output.splitlines()
    moved = tools.keys()["moved"]
    flags = (Attribute.LOCAL, Attribute.NEVER_EXTRACTABLE, Attribute.EXTRACTABLE, Attribute.TOKEN)
    assert [moved[flag] for flag in flags] == [False, False, True, True]
    assert moved[Attribute.KEY_TYPE] == KeyType.EC
