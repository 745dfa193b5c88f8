"""Generating keys by size or by the JDK's parameters, and the refusals."""

from typing import Any

import jpype
import pytest

from provider.accounts import Account
from provider.jca import DATA, INVALID_PARAMETER, INVALID_SIZE, generate, instance, java, refused, sign, verifies
from provider.maps import clear_extraction

CURVES = {
    "secp224r1": (224, ["secp224r1", "NIST P-224", "P-224", "1.3.132.0.33"]),
    "secp256r1": (256, ["secp256r1", "NIST P-256", "P-256", "prime256v1", "X9.62 prime256v1", "1.2.840.10045.3.1.7"]),
    "secp384r1": (384, ["secp384r1", "NIST P-384", "P-384", "SECP384R1", "1.3.132.0.34"]),
    "secp521r1": (521, ["secp521r1", "NIST P-521", "P-521", "1.3.132.0.35"]),
    "secp256k1": (256, ["secp256k1", "1.3.132.0.10"]),
}


def generator(algorithm: str, account: Account) -> Any:
    return instance("KeyPairGenerator", algorithm, account.provider)


def curve_spec(curve: str) -> Any:
    return java("java.security.spec.ECGenParameterSpec")(curve)


def test_rsa_pair_has_2048_bits_by_default(account):
    pair = generator("RSA", account).generateKeyPair()
    assert pair.getPublic().getModulus().bitLength() == 2048
    assert pair.getPublic().getPublicExponent().intValue() == 65537
    assert pair.getPrivate().getModulus().equals(pair.getPublic().getModulus())


@pytest.mark.parametrize("form", ["size", "specification"])
def test_rsa_pair_has_the_requested_size(account, form):
    one = generator("RSA", account)
    if form == "size":
        one.initialize(2304)
    else:
        exponent = java("java.math.BigInteger").valueOf(65537)
        one.initialize(java("java.security.spec.RSAKeyGenParameterSpec")(2304, exponent))
    pair = one.generateKeyPair()
    assert pair.getPublic().getModulus().bitLength() == 2304
    assert pair.getPublic().getPublicExponent().intValue() == 65537
    signed = sign("SHA256withRSA", pair.getPrivate(), provider=account.provider)
    assert verifies("SHA256withRSA", pair.getPublic(), DATA, signed, "SunRsaSign")


def test_unsupported_rsa_size_is_refused(account):
    one = generator("RSA", account)
    bits = 1024
    with refused(INVALID_SIZE, str(bits), "2048"):
        one.initialize(bits)
    with refused(INVALID_SIZE, str(bits), "2048"):
        one.generateKeyPair()


@pytest.mark.parametrize("curve", CURVES)
def test_curve_is_found_by_all_its_names(account, curve):
    size, names = CURVES[curve]
    one = generator("EC", account)
    for name in names:
        for specification in (curve_spec(name), java("java.security.spec.NamedParameterSpec")(name)):
            one.initialize(specification, java("java.security.SecureRandom")())
            pair = one.generateKeyPair()
            assert pair.getPublic().getParams().getCurve().getField().getFieldSize() == size
            assert pair.getPrivate().getParams().getOrder().bitLength() == size
            assert curve in str(pair.getPublic().getParams())
    pair = one.generateKeyPair()
    signed = sign("SHA256withECDSA", pair.getPrivate(), provider=account.provider)
    assert verifies("SHA256withECDSA", pair.getPublic(), DATA, signed, account.provider)


@pytest.mark.parametrize("bits", [224, 256, 384, 521])
def test_size_selects_the_nist_curve(account, bits):
    assert f"secp{bits}r1" in str(generate("EC", account.provider, bits).getPublic().getParams())


def test_domain_parameters_select_the_curve(account):
    one = generator("EC", account)
    one.initialize(generate("EC", "SunEC", 384).getPublic().getParams())
    assert "secp384r1" in str(one.generateKeyPair().getPublic().getParams())


def test_unknown_curves_are_refused_with_the_list_of_known_ones(account):
    one = generator("EC", account)
    for name in ("brainpoolP256r1", "secp192r1", "", "nonsense"):
        with refused(INVALID_PARAMETER, "no curve named", *CURVES):
            one.initialize(curve_spec(name))
    for bits in (0, 255, 512):
        with refused(INVALID_SIZE, f"no curve of {bits} bits", *CURVES):
            one.initialize(bits)


def test_parameters_of_another_algorithm_are_refused(account):
    with refused(INVALID_PARAMETER, "needs an RSAKeyGenParameterSpec"):
        generator("RSA", account).initialize(curve_spec("secp256r1"))
    exponent = java("java.math.BigInteger").valueOf(65537)
    with refused(INVALID_PARAMETER, "needs an ECGenParameterSpec"):
        generator("EC", account).initialize(java("java.security.spec.RSAKeyGenParameterSpec")(2048, exponent))
    specification = jpype.JObject(None, java("java.security.spec.AlgorithmParameterSpec"))
    for algorithm in ("RSA", "EC"):
        with refused(INVALID_PARAMETER, "needs an"):
            generator(algorithm, account).initialize(specification)


def test_wrong_aes_sizes_and_parameters_are_refused(account):
    one = instance("KeyGenerator", "AES", account.provider)
    for bits in (0, -1, 129):
        with refused(INVALID_SIZE, str(bits), "multiple of 8"):
            one.init(bits)
    for bits in (64, 136, 512):
        with refused(INVALID_SIZE, str(bits)):
            one.init(bits)
    with refused(INVALID_PARAMETER, "a size in bits"):
        one.init(curve_spec("secp256r1"))


def test_secret_key_has_the_requested_size(jvm):
    one = instance("KeyGenerator", "AES")
    one.init(192)
    with clear_extraction(jvm.hsm):
        assert len(one.generateKey().getEncoded()) == 24
