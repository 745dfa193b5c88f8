"""Private keys as other programs write them."""

import random
import re
from contextlib import suppress

import pytest
from Cryptodome.Util.asn1 import DerObjectId
from cryptography.exceptions import UnsupportedAlgorithm
from cryptography.hazmat.primitives.asymmetric import ec, mldsa, rsa
from cryptography.hazmat.primitives.keywrap import aes_key_wrap_with_padding

from bridge.engine import Attribute, HsmError, KeyType, ObjectClass, ReturnCode
from bridge.engine.keys.import_checks import import_private
from bridge.engine.keys.private_keys import UnusableKey, load_key_file, load_private_key
from support.engine.odd_encodings import (
    EC,
    NO_PRIMES,
    NULL,
    P256,
    PARAMS,
    RSA,
    SHORT_EC,
    beside,
    der,
    in_pem,
    odd_keys,
    pkcs1,
    pkcs8,
    point,
    sec1,
)
from support.engine.samples import ZERO_PAD, openssl, public_info, refused, software_rsa
from support.paths import ROOT

CURVE = PARAMS["secp256r1"]


def test_unusual_encodings_give_the_intended_key(session):
    for name, encoded, key in odd_keys():
        handle = session.import_key({Attribute.PRIVATE_KEY_INFO: encoded})
        assert session.attributes(handle)[Attribute.PUBLIC_KEY_INFO] == public_info(key.public_key()), name


def test_openssl_reads_the_same_keys():
    # OpenSSL keeps the form of a point and of an algorithm; only the JDK reads the rest.
    others = re.compile("compressed|hybrid|PSS|version 2|no public exponent|Ed25519 with NULL")
    readable = [(name, encoded, key) for name, encoded, key in odd_keys() if not others.search(name)]
    assert readable

    for name, encoded, key in readable:
        public = openssl("pkey -pubout -outform DER", in_pem("PRIVATE KEY", encoded))
        assert public == public_info(key.public_key()), name


@pytest.mark.parametrize("name", ["secp224r1", "prime256v1", "secp256k1", "secp384r1", "secp521r1"])
def test_curves_may_have_explicit_parameters(name):
    named = openssl(f"ecparam -genkey -noout -name {name}")
    public = openssl("pkey -pubout -outform DER", named)
    for form in ("uncompressed", "compressed", "hybrid"):
        explicit = openssl(f"ec -param_enc explicit -conv_form {form}", named)
        assert public_info(load_key_file(explicit).public_key()) == public
        key = import_private(openssl("pkcs8 -topk8 -nocrypt -outform DER", explicit))
        assert public_info(key.public_key()) == public


def test_curve_with_another_base_point_is_refused():
    explicit = openssl("ecparam -name prime256v1 -param_enc explicit -outform DER")
    changed = explicit.replace(point(ec.derive_private_key(1, ec.SECP256R1())), point(P256))
    assert changed != explicit
    with refused(ReturnCode.CURVE_NOT_SUPPORTED, "secp256r1"):
        import_private(pkcs8(EC + changed, sec1(P256, 32)))


@pytest.mark.parametrize("curve", ["1.3.36.3.3.2.8.1.1.7", "1.2.250.1.223.101.256.1"])
def test_short_key_on_an_unknown_curve_reports_the_curve(curve):
    with refused(ReturnCode.CURVE_NOT_SUPPORTED):
        import_private(pkcs8(EC + DerObjectId(curve).encode(), sec1(P256, 31)))


def test_sec1_and_pkcs1_are_parsed():
    assert load_private_key(sec1(P256, 31, der(0xA0, CURVE))).public_key() == P256.public_key()
    assert load_private_key(pkcs1(software_rsa(), **NO_PRIMES)).public_key() == software_rsa().public_key()


def test_missing_exponent_3_is_recovered():
    key = rsa.generate_private_key(3, 2048)
    assert load_private_key(pkcs1(key, **NO_PRIMES, e=0)).public_key() == key.public_key()


def test_ml_dsa_seed_is_read_in_every_form():
    seed = bytes(range(32))
    name = DerObjectId("2.16.840.1.101.3.4.3.17").encode()
    public = mldsa.MLDSA44PrivateKey.from_seed_bytes(seed).public_key()
    for value in (seed, der(4, seed), der(0x80, seed)):
        assert import_private(pkcs8(name, value)).public_key() == public
    for expanded in (bytes(2560), der(4, bytes(2560)), b"\x30" * 2560):
        with refused(ReturnCode.ATTRIBUTE_VALUE_INVALID, "expanded form only", "seed"):
            import_private(pkcs8(name, expanded))


def test_inconsistent_or_incomplete_keys_are_refused():
    key = software_rsa()
    other = point(ec.derive_private_key(5, ec.SECP256R1()))
    has = key.private_numbers()
    beyond = der(0x30, b"\2\1\1", der(4, (ec.SECP256R1().group_order + 5).to_bytes(33)))
    for encoded, why in (
        (pkcs8(EC + CURVE, sec1(P256, 31, beside(other))), "belongs to another"),
        (pkcs8(EC + CURVE, sec1(P256, 32, beside(other))), "belongs to another"),
        (pkcs8(EC + CURVE, sec1(P256, 32), der(0x81, b"\0", other), version=1), "belongs to another"),
        (pkcs8(EC + CURVE, sec1(P256, 32, der(0xA0, PARAMS["secp256k1"]))), "two different curves"),
        (pkcs8(EC + CURVE, beyond), "not a valid"),
        (pkcs8(EC + CURVE, der(0x30, b"\2\1\1", der(4))), "not a valid"),
        (pkcs8(EC, sec1(P256, 31)), "not a valid"),
        (pkcs8(RSA + NULL, pkcs1(key, **NO_PRIMES, d=has.d + 2)), "lacks its primes,"),
        (pkcs8(RSA + NULL, pkcs1(key, **NO_PRIMES, d=0)), "lacks its primes,"),
        (pkcs8(RSA + NULL, pkcs1(key, **NO_PRIMES, d=has.d + 2, e=0)), "and its public exponent"),
        (pkcs8(RSA + NULL, pkcs1(key, p=has.p + 2, iqmp=0)), "not those of its modulus"),
        (pkcs8(RSA + NULL, pkcs1(key, dmp1=has.dmp1 + 2, iqmp=0)), "not a valid"),
        (pkcs8(RSA + NULL, pkcs1(key, d=has.d + 2, dmp1=0, dmq1=0)), "not a valid"),
        (openssl("pkcs8 -topk8 -nocrypt -outform DER", openssl("genrsa -primes 3 1024")), "more than two primes"),
    ):
        with refused(ReturnCode.ATTRIBUTE_VALUE_INVALID, why):
            import_private(encoded)


def test_damaged_and_hostile_keys_do_not_crash_the_parser():
    chance = random.Random(9)
    for name, encoded, _ in odd_keys():
        for _ in range(25):
            at = chance.randrange(len(encoded) if chance.random() < 0.3 else 45)
            changed = encoded[:at] + chance.randbytes(chance.randrange(3)) + encoded[at + 1 :]
            with suppress(ValueError, UnsupportedAlgorithm):
                assert load_private_key(changed).public_key(), name
    numbers = [0, 1, 2, 3, 15, -1, 2**2048, 2**2048 - 1, 2**30_000 + 1]
    for _ in range(150):
        given = {name: chance.choice([0, chance.choice(numbers)]) for name in ("n", "e", "d", *NO_PRIMES)}
        with pytest.raises(HsmError):
            import_private(pkcs8(RSA + NULL, pkcs1(software_rsa(), **given)))


def test_unwrapping_accepts_unusual_encodings(session):
    secret = bytes(range(32))
    by = session.import_key({Attribute.VALUE: secret, Attribute.UNWRAP: True})
    template = {Attribute.CLASS: ObjectClass.PRIVATE_KEY, Attribute.KEY_TYPE: KeyType.EC}
    handle = session.unwrap(by, ZERO_PAD, aes_key_wrap_with_padding(secret, SHORT_EC), template)
    assert session.attributes(handle)[Attribute.PUBLIC_KEY_INFO] == public_info(P256.public_key())


def test_key_file_must_have_exactly_one_key():
    one = in_pem("PRIVATE KEY", SHORT_EC)
    for saved in (SHORT_EC, one, one + one, (in_pem("EC PARAMETERS", CURVE) + one).decode().encode("utf-16")):
        assert load_key_file(saved).public_key() == P256.public_key()
    with pytest.raises(UnusableKey, match="more than one private key"):
        load_key_file(one + in_pem("RSA PRIVATE KEY", pkcs1(software_rsa())))


def test_only_one_module_parses_foreign_private_keys():
    readers = {
        source.relative_to(ROOT / "bridge").as_posix()
        for source in (ROOT / "bridge").rglob("*.py")
        if re.search("load_(der|pem)_private_key", source.read_text(encoding="utf-8"))
    }
    # The last two read what the engine has just made or written itself.
    assert readers == {"engine/keys/private_keys.py", "engine/keys/material.py", "engine/mechanisms/rsa.py"}
