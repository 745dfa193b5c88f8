"""A small program with a way into the HSM from Java, and one from Python."""

import functools
import os

import pkcs11
from jpype import JClass


def keystore():
    keys = JClass("java.security.KeyStore").getInstance("CloudHSM")
    keys.load(JClass("java.io.FileInputStream")(os.environ["HSMBRIDGE_KEYSTORE"]), None)
    return keys


def sign_in_java(algorithm="SHA256withECDSA"):
    signature = JClass("java.security.Signature").getInstance(algorithm, "CloudHSM")
    signature.initSign(keystore().getKey("tokens", None))
    signature.update(b"token")
    return bytes(signature.sign())


def new_session():
    return pkcs11.lib(os.environ["HSMBRIDGE_PKCS11_LIBRARY"]).get_token().open(user_pin="orders:test-password")


_kept_session = functools.cache(new_session)


def sign_in_python(session=None):
    key = (session or _kept_session()).get_key(label="tokens", object_class=pkcs11.ObjectClass.PRIVATE_KEY)
    return key.sign(bytes(32), mechanism=pkcs11.Mechanism.ECDSA)


def check(cloudhsm, session=None):
    """Use the HSM in each way, and see that it is the test's own, with certificates that are valid today."""
    sign_in_java()
    sign_in_python(session)
    assert cloudhsm.operations("tokens")["sign"] == 2
    assert len(cloudhsm.session.random(16)) == 16
    assert cloudhsm.port

    for certificate in keystore().getCertificateChain("tokens"):
        certificate.checkValidity()
    cloudhsm.reset()
