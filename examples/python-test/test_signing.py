"""keytool and jarsigner sign a jar, and Python checks it as a customer would, with a trust store."""

import subprocess
import sysconfig
from base64 import b64encode
from hashlib import sha256
from pathlib import Path
from zipfile import ZipFile

import jks
from cryptography import x509
from cryptography.hazmat.primitives.asymmetric.padding import PKCS1v15
from cryptography.hazmat.primitives.hashes import SHA256
from pyasn1.codec.der import decoder, encoder  # pyjks brings these
from pyasn1_modules import rfc5652

HSMBRIDGE = Path(sysconfig.get_path("scripts"), "hsmbridge")
IN_HSM = "-keystore keys.p12 -storetype CloudHSM"
TRUST = "-keystore trust.jks -storetype JKS -storepass:env HSMBRIDGE_KEYSTORE_PASSWORD"


def test_signs_a_jar(cloudhsm, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("HSMBRIDGE_KEYSTORE_PASSWORD", "changeit")
    with ZipFile("app.jar", "w") as jar:
        jar.writestr("hello.txt", "Hello")

    hsmbridge(f"keytool -genkeypair -alias signer -keyalg RSA -dname CN=signer {IN_HSM}")
    hsmbridge(f"jarsigner -digestalg SHA-256 -sigalg SHA256withRSA {IN_HSM} app.jar signer")
    hsmbridge(f"keytool -exportcert -alias signer -file our.crt {IN_HSM}")
    hsmbridge(f"keytool -importcert -alias ours -file our.crt -noprompt {TRUST}")

    trusted = jks.KeyStore.load("trust.jks", "changeit").certs["ours"]
    with ZipFile("app.jar") as jar:
        verify(jar, x509.load_der_x509_certificate(trusted.cert))
    assert cloudhsm.operations("signer")["sign"] == 1


def hsmbridge(arguments):
    subprocess.run([HSMBRIDGE, *arguments.split()], stdin=subprocess.DEVNULL, check=True)


def verify(jar, certificate):
    """Follow the digests from the jar's content to its signature."""
    manifest = jar.read("META-INF/MANIFEST.MF")
    signature_file = jar.read("META-INF/SIGNER.SF")
    assert b64encode(sha256(jar.read("hello.txt")).digest()) in manifest
    assert b64encode(sha256(manifest).digest()) in signature_file

    block, _ = decoder.decode(jar.read("META-INF/SIGNER.RSA"), rfc5652.ContentInfo())
    signed, _ = decoder.decode(block["content"], rfc5652.SignedData())
    (signer,) = signed["signerInfos"]
    attributes = b"\x31" + encoder.encode(signer["signedAttrs"])[1:]  # they are signed with the tag of a SET
    assert sha256(signature_file).digest() in attributes
    certificate.public_key().verify(bytes(signer["signature"]), attributes, PKCS1v15(), SHA256())
