"""Tests in Python; the fixtures come with hsmbridge and give each test an HSM of its own."""

import subprocess
from typing import Any

import jpype
import pytest

from bridge.engine import Attribute, MechanismType
from bridge.testing.hsm import TemporaryHsm


def test_signature_verifies_outside_the_hsm(cloudhsm_provider: Any) -> None:
    """A key generated in the HSM signs, the JDK's own provider verifies, and the key's bytes stay inside."""
    generator = jpype.JClass("java.security.KeyPairGenerator").getInstance("EC", cloudhsm_provider)
    generator.initialize(jpype.JClass("java.security.spec.ECGenParameterSpec")("secp256r1"))
    pair = generator.generateKeyPair()

    signature_class = jpype.JClass("java.security.Signature")
    signer = signature_class.getInstance("SHA256withECDSA", cloudhsm_provider)
    signer.initSign(pair.getPrivate())
    signer.update(b"the data")
    signature = signer.sign()

    verifier = signature_class.getInstance("SHA256withECDSA", "SunEC")
    public = jpype.JClass("java.security.KeyFactory").getInstance("EC", "SunEC").translateKey(pair.getPublic())
    verifier.initVerify(public)
    verifier.update(b"the data")
    assert verifier.verify(signature)  # noqa: S101
    assert pair.getPrivate().getEncoded() is None  # noqa: S101


def test_script_makes_a_key(cloudhsm: TemporaryHsm) -> None:
    """A command that the test runs reaches the same HSM, and the test sees its changes."""
    subprocess.run(
        ["hsmbridge", "key", "generate-symmetric", "aes", "--label", "kek", "--key-length-bytes", "32"], check=True
    )
    (key,) = cloudhsm.session.find({})
    assert cloudhsm.session.attributes(key)[Attribute.LABEL] == "kek"  # noqa: S101


@pytest.mark.cloudhsm(mode="fips", hsms=3, as_aws=True)
def test_signing_goes_on_when_an_hsm_is_lost(cloudhsm: TemporaryHsm) -> None:
    """A persistent key must stay on two HSMs, so a cluster that may lose one needs three."""
    template = {Attribute.VALUE_LEN: 32, Attribute.TOKEN: True, Attribute.SIGN: True}
    key = cloudhsm.session.generate_key(MechanismType.AES_KEY_GEN, template)
    outcome = cloudhsm.drill("lose-hsm", lambda: cloudhsm.session.sign(key, MechanismType.AES_CMAC, b"the data"))
    assert outcome.survived, outcome  # noqa: S101
