"""A value from Java reaches the key as it is, or is refused: none is replaced or dropped."""

import jpype
import pytest

from provider.jca import HSM, INVALID_PARAMETER, instance, java, refused
from provider.maps import attributes, big_endian, curve, new_secret, open_store, secret_key
from support.engine.samples import software_rsa

INVALID_SPEC = "java.security.spec.InvalidKeySpecException"

pytestmark = pytest.mark.usefixtures("jvm")


@pytest.mark.parametrize("name", ["ID", "LABEL"])
def test_half_a_surrogate_pair_is_refused(name):
    text = {name: java("java.lang.String")(jpype.JChar[:]([0x61, 0xD83D]))}
    message = f"{name} is not valid Unicode"

    with refused(INVALID_PARAMETER, message, "Use a String of whole characters"):
        new_secret(**text)
    with refused(INVALID_SPEC, message):
        secret_key(HSM, bytes(16), **text)
    with refused(INVALID_SPEC, message):
        open_store(HSM).getKeys(attributes(**text))


def test_a_size_beyond_32_bits_is_not_cut():
    bits = 2**35 + 256

    with pytest.raises(jpype.JException, match=f"{bits}|{bits // 8}"):
        new_secret(SIZE=jpype.JLong(bits))


def import_public(**given):
    modulus = big_endian(software_rsa().public_key().public_numbers().n)
    parts = attributes(MODULUS=modulus, PUBLIC_EXPONENT=b"\0\1\0\1", **given)
    return instance("KeyFactory", "RSA").generatePublic(parts)


def test_an_import_takes_the_size_that_the_key_has():
    assert import_public(MODULUS_BITS=2048).getModulus().bitLength() == 2048


def test_an_import_refuses_another_size_or_a_curve_that_the_key_lacks():
    with refused(INVALID_SPEC, "MODULUS_BITS"):
        import_public(MODULUS_BITS=4096)
    with refused(INVALID_SPEC, "EC_PARAMS"):
        import_public(EC_PARAMS=curve("EC_CURVE_PRIME256"))


def test_a_value_for_a_key_to_unwrap_is_refused():
    cipher = instance("Cipher", "AESWrap/ECB/NoPadding")

    with refused(INVALID_PARAMETER, "VALUE is computed"):
        cipher.init(cipher.UNWRAP_MODE, new_secret(), attributes(VALUE=bytes(16)))


def test_a_negative_exponent_does_not_become_a_positive_one():
    parameters = java("java.security.spec.RSAKeyGenParameterSpec")(2048, java("java.math.BigInteger")("-65537"))

    with refused(INVALID_PARAMETER, "positive"):
        instance("KeyPairGenerator", "RSA").initialize(parameters)
