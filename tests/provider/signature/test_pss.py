"""RSA PSS under its three names, verified by the JDK. tests/wycheproof has the vectors."""

from typing import Any

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from provider.jca import DATA, HSM, INVALID_KEY, INVALID_PARAMETER, SIGNATURE_ERROR, java, refused, signature
from provider.maps import jbytes, null
from support.engine.samples import HASHES

NAMED = {f"{name.replace('-', '')}with{kind}": name for name in HASHES for kind in ("RSA/PSS", "RSAandMGF1")}


def pss(hash_: str, salt: int, mgf: str | None = None, trailer: int = 1) -> Any:
    mask = java("java.security.spec.MGF1ParameterSpec")(mgf or hash_)
    return java("java.security.spec.PSSParameterSpec")(hash_, "MGF1", mask, salt, trailer)


def sign(key: Any, data: bytes, parameters: Any, provider: Any = HSM, algorithm: str = "RSASSA-PSS") -> bytes:
    one = signature(algorithm, provider)
    if parameters is not None:
        one.setParameter(parameters)
    one.initSign(key)
    one.update(jbytes(data))
    return bytes(one.sign())


def verifies(
    key: Any, data: bytes, signed: bytes, parameters: Any, provider: Any = HSM, algorithm: str = "RSASSA-PSS"
) -> bool:
    one = signature(algorithm, provider)
    one.initVerify(key)
    if parameters is not None:
        one.setParameter(parameters)
    one.update(jbytes(data))
    return bool(one.verify(jbytes(signed)))


@pytest.mark.parametrize("algorithm", NAMED)
def test_named_algorithms_need_no_parameters(pairs, algorithm):
    pair = pairs["RSA"]
    hash_ = NAMED[algorithm]
    size = HASHES[hash_].digest_size
    for spelling in (algorithm, algorithm.upper()):
        signed = sign(pair.getPrivate(), DATA, None, algorithm=spelling)
        assert verifies(pair.getPublic(), DATA, signed, pss(hash_, size), "SunRsaSign")
        assert verifies(pair.getPublic(), DATA, signed, None, algorithm=spelling)
    signed = sign(pair.getPrivate(), DATA, pss(hash_, 7), algorithm=algorithm)
    assert verifies(pair.getPublic(), DATA, signed, pss(hash_, 7), "SunRsaSign")
    assert not verifies(pair.getPublic(), DATA, signed, None, algorithm=algorithm)
    other = "SHA-512" if hash_ == "SHA-1" else "SHA-1"
    with refused(INVALID_PARAMETER, hash_, other):
        signature(algorithm, HSM).setParameter(pss(other, 20))
    set_by_name = (
        signature(algorithm, HSM).getParameters().getParameterSpec(java("java.security.spec.PSSParameterSpec"))
    )
    assert str(set_by_name.getDigestAlgorithm()) == hash_
    assert set_by_name.getSaltLength() == size


@settings(max_examples=8)
@given(
    length=st.integers(0, 70_000),
    salt=st.integers(0, 222),
    hash_=st.sampled_from(["SHA-256", "SHA-1"]),
    mgf=st.sampled_from(["SHA-1", "SHA-384"]),
)
def test_jdk_accepts_any_length_of_data_and_salt(pairs, length, salt, hash_, mgf):
    data = (DATA * (length // len(DATA) + 1))[:length]
    pair = pairs["RSA"]
    parameters = pss(hash_, salt, mgf)
    signed = sign(pair.getPrivate(), data, parameters)
    assert verifies(pair.getPublic(), data, signed, parameters, "SunRsaSign")


def test_parameters_may_change_between_signatures(pairs):
    pair = pairs["RSA"]
    one = signature("1.2.840.113549.1.1.10", HSM)
    assert one.getParameters() is None
    one.initSign(pair.getPrivate())
    for text in ("update", "sign"):
        with refused(SIGNATURE_ERROR, "Parameters required for RSASSA-PSS signatures"):
            one.update(jbytes(DATA)) if text == "update" else one.sign()
    one.setParameter(pss("SHA-256", 32))
    assert str(one.getParameters().getAlgorithm()) == "RSASSA-PSS"
    one.update(jbytes(DATA))
    with refused("java.security.ProviderException", "Cannot set parameters during operations"):
        one.setParameter(pss("SHA-256", 32))
    signed = bytes(one.sign())
    assert verifies(pair.getPublic(), DATA, signed, pss("SHA-256", 32))
    one.setParameter(pss("SHA-384", 10))
    one.initVerify(pair.getPublic())
    one.update(jbytes(DATA))
    assert not one.verify(jbytes(signed))
    one.update(jbytes(DATA))
    other = sign(pair.getPrivate(), DATA, pss("SHA-384", 10), "CloudHSM")
    assert one.verify(jbytes(other))
    specification = one.getParameters().getParameterSpec(java("java.security.spec.PSSParameterSpec"))
    assert specification.getSaltLength() == 10


def test_byte_buffer_without_parameters_is_refused(pairs):
    one = signature("RSASSA-PSS", HSM)
    one.initSign(pairs["RSA"].getPrivate())
    with refused("java.security.ProviderException", "Parameters required"):
        one.update(java("java.nio.ByteBuffer").wrap(jbytes(DATA)))


def test_invalid_parameters_are_refused(jvm):
    one = signature("RSASSA-PSS", HSM)
    mask = java("java.security.spec.MGF1ParameterSpec").SHA256
    specification = java("java.security.spec.PSSParameterSpec")
    for wrong, text in [
        (null("java.security.spec.AlgorithmParameterSpec"), "PSSParameterSpec"),
        (java("java.security.spec.ECGenParameterSpec")("x"), "PSSParameterSpec"),
        (specification("SHA-256", "MGF2", mask, 32, 1), "MGF2"),
        (specification("SHA-256", "MGF1", None, 32, 1), "MGF1"),
        (pss("SHA-256", 32, trailer=2), "trailer"),
        (specification("MD5", "MGF1", mask, 32, 1), "MD5"),
        (pss("SHA-512/256", 32, "SHA-256"), "SHA-512/256"),
        (pss("SHA-256", 32, "SHA-512/224"), "SHA-512/224"),
    ]:
        with refused(INVALID_PARAMETER, text):
            one.setParameter(wrong)
    assert one.getParameters() is None


def test_salt_too_long_for_the_key_is_refused(pairs):
    one = signature("RSASSA-PSS", HSM)
    one.setParameter(pss("SHA-256", 223))
    for initialise, half in ((one.initSign, pairs["RSA"].getPrivate()), (one.initVerify, pairs["RSA"].getPublic())):
        with refused(INVALID_KEY, "salt of 223 bytes"):
            initialise(half)
    one.setParameter(pss("SHA-256", 224))  # for a longer key
    one = signature("RSASSA-PSS", HSM)
    one.initSign(pairs["RSA"].getPrivate())
    with refused(INVALID_PARAMETER, "salt of 223 bytes"):
        one.setParameter(pss("SHA-256", 223))
