"""``KeyFactory``: import from every specification, export, translation, and refusals."""

from typing import Any

import jpype
import pytest
from cryptography.hazmat.primitives.asymmetric import ec, ed25519, mldsa
from cryptography.hazmat.primitives.asymmetric.rsa import RSAPrivateKey
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat

from provider.jca import (
    DATA,
    EXCEPTIONS,
    HSM,
    INVALID_KEY,
    INVALID_SPEC,
    instance,
    java,
    public_key,
    refused,
    sign,
    verifies,
)
from provider.maps import all_keys, attributes, big_endian, choice, clear_extraction, curve, jbytes, null
from support.engine.odd_encodings import certificate, odd_keys
from support.engine.samples import private_info, public_info, software_rsa

SPECS = "java.security.spec"
CURVES: dict[str, tuple[ec.EllipticCurve, str]] = {
    "secp224r1": (ec.SECP224R1(), "EC_CURVE_PRIME224"),
    "secp256k1": (ec.SECP256K1(), "EC_CURVE_SECP256"),
    "secp384r1": (ec.SECP384R1(), "EC_CURVE_PRIME384"),
    "secp521r1": (ec.SECP521R1(), "EC_CURVE_SECP521"),
}
RSA_PARTS = [
    "MODULUS",
    "PUBLIC_EXPONENT",
    "PRIVATE_EXPONENT",
    "PRIME_P",
    "PRIME_Q",
    "PRIME_EXPONENT_P",
    "PRIME_EXPONENT_Q",
    "CRT_COEFFICIENT",
]


def factory(algorithm: str, provider: Any = HSM) -> Any:
    return instance("KeyFactory", algorithm, provider)


def spec(name: str, *arguments: Any) -> Any:
    return java(f"{SPECS}.{name}")(*arguments)


def integer(number: int) -> Any:
    return java("java.math.BigInteger")(str(number))


def rsa_parts(key: RSAPrivateKey) -> dict[str, int]:
    numbers = key.private_numbers()
    public = numbers.public_numbers
    values = [public.n, public.e, numbers.d, numbers.p, numbers.q, numbers.dmp1, numbers.dmq1, numbers.iqmp]
    return dict(zip(RSA_PARTS, values, strict=True))


def parameters(name: str) -> Any:
    algorithm = java("java.security.AlgorithmParameters").getInstance("EC")
    algorithm.init(spec("ECGenParameterSpec", name))
    return algorithm.getParameterSpec(java(f"{SPECS}.ECParameterSpec"))


def point(key: ec.EllipticCurvePublicKey) -> Any:
    numbers = key.public_numbers()
    return spec("ECPoint", integer(numbers.x), integer(numbers.y))


def assert_pair(private: Any, public: Any, algorithm: str) -> None:
    """Fail unless two keys of the HSM are the halves of one pair."""
    signed = sign(algorithm, private, provider=HSM)
    assert verifies(algorithm, public, DATA, signed, HSM)


def test_rsa_keys_are_imported_from_attributes(jvm):
    key = software_rsa()
    for encode in (big_endian, lambda number: number.to_bytes(number.bit_length() // 8 + 3, "big")):
        parts = {name: encode(number) for name, number in rsa_parts(key).items()}
        given = attributes(**parts, LABEL="imported", KEY_TYPE=choice("KeyType", "RSA"))
        private = factory("RSA").generatePrivate(given)
        public = factory("RSA").generatePublic(
            attributes(MODULUS=parts["MODULUS"], PUBLIC_EXPONENT=parts["PUBLIC_EXPONENT"], VERIFY=True)
        )
        assert isinstance(private, java("java.security.interfaces.RSAPrivateCrtKey"))
        assert isinstance(public, java("java.security.interfaces.RSAPublicKey"))
        assert private.getPrivateExponent() is None
        assert 'label "imported"' in str(private)
        assert bytes(public.getEncoded()) == public_info(key.public_key())
        assert_pair(private, public, "SHA256withRSA")


@pytest.mark.parametrize("missing", RSA_PARTS)
def test_rsa_key_with_a_missing_part_is_refused(jvm, missing):
    parts = {name: big_endian(number) for name, number in rsa_parts(software_rsa()).items() if name != missing}
    text = "Attributes being specified are incomplete: Incomplete template"
    exception = f"{EXCEPTIONS}.AttributeException" if missing == "PRIVATE_EXPONENT" else INVALID_SPEC
    with refused(exception, text, missing):
        factory("RSA").generatePrivate(attributes(**parts))


def test_jdk_reason_is_shown_without_its_exception_name(jvm):
    with refused(INVALID_SPEC, "These parts are not a valid key for RSA: RSA keys must be"):
        factory("RSA").generatePublic(spec("RSAPublicKeySpec", integer(3), integer(3)))


def test_rsa_keys_are_imported_from_jdk_specs(jvm):
    key = software_rsa()
    parts = {name: integer(number) for name, number in rsa_parts(key).items()}
    private = factory("RSA").generatePrivate(spec("RSAPrivateCrtKeySpec", *parts.values()))
    public = factory("RSA").generatePublic(spec("RSAPublicKeySpec", parts["MODULUS"], parts["PUBLIC_EXPONENT"]))
    assert_pair(private, public, "SHA512withRSA")
    with refused(INVALID_SPEC, "RSAPrivateCrtKeySpec", "PKCS8EncodedKeySpec"):
        factory("RSA").generatePrivate(spec("RSAPrivateKeySpec", parts["MODULUS"], parts["PRIVATE_EXPONENT"]))


def certificate_for(info: bytes) -> Any:
    stream = java("java.io.ByteArrayInputStream")(certificate(info))
    return java("java.security.cert.CertificateFactory").getInstance("X.509").generateCertificate(stream)


def test_unusual_encodings_of_other_programs_are_imported(jvm):
    """Each goes through the HSM's factory; those that the JDK reads sign as software keys too."""
    by_jdk = set()
    store = java("java.security.KeyStore").getInstance("CloudHSM", HSM)
    store.load(None, None)
    for name, encoded, key in odd_keys():
        algorithm, signing, provider = (
            ("RSA", "SHA256withRSA", "SunRsaSign")
            if isinstance(key, RSAPrivateKey)
            else ("EC", "SHA256withECDSA", "SunEC")
        )
        if isinstance(key, ed25519.Ed25519PrivateKey):
            continue
        given = spec("PKCS8EncodedKeySpec", encoded)
        public = factory(algorithm).generatePublic(spec("X509EncodedKeySpec", public_info(key.public_key())))
        assert_pair(factory(algorithm).generatePrivate(given), public, signing)
        try:
            jdk = instance("KeyFactory", algorithm, provider)
            software = jdk.generatePrivate(given)
        except java(INVALID_SPEC):
            continue
        by_jdk.add(name)
        assert_pair(software, public, signing)
        assert_pair(factory(algorithm).translateKey(software), public, signing)
        store.setKeyEntry(name, software, None, [certificate_for(public_info(key.public_key()))])
        assert_pair(store.getKey(name, None), public, signing)
    assert {"secp521r1 in 65 bytes", "secp256r1 in 33 bytes", "RSA with no primes and no public exponent"} <= by_jdk


@pytest.mark.parametrize("name", CURVES)
def test_ec_keys_are_imported_from_attributes(jvm, name):
    kind, constant = CURVES[name]
    key = ec.generate_private_key(kind)
    scalar = key.private_numbers().private_value
    width = (kind.key_size + 7) // 8
    for given_curve in (curve(constant), parameters(name)):
        for value in (big_endian(scalar), scalar.to_bytes(width, "big")):
            private = factory("EC").generatePrivate(attributes(EC_PARAMS=given_curve, VALUE=value))
            public = factory("EC").generatePublic(attributes(EC_PARAMS=given_curve, EC_POINT=point(key.public_key())))
            assert isinstance(private, java("java.security.interfaces.ECPrivateKey"))
            assert private.getS() is None
            assert bytes(public.getEncoded()) == public_info(key.public_key())
            assert_pair(private, public, "SHA256withECDSA")


@pytest.mark.parametrize("name", CURVES)
def test_scalars_and_points_out_of_range_are_refused_not_cut(jvm, name):
    kind, constant = CURVES[name]
    numbers = ec.generate_private_key(kind).private_numbers()
    order = int(str(parameters(name).getOrder()))
    scalar = numbers.private_value
    width = 8 * ((kind.key_size + 7) // 8)
    for wrong in (0, order, order + 1, scalar + order, scalar + (1 << width), scalar + (1 << (width + 80))):
        for given in (
            attributes(EC_PARAMS=curve(constant), VALUE=big_endian(wrong)),
            spec("ECPrivateKeySpec", integer(wrong), parameters(name)),
        ):
            with refused(INVALID_SPEC):
                factory("EC").generatePrivate(given)
    x = numbers.public_numbers.x
    y = numbers.public_numbers.y
    points = [spec("ECPoint", integer(a), integer(b)) for a, b in [(x + (1 << width), y), (-x, y), (x, y + 1), (y, x)]]
    given_points = [spec("ECPublicKeySpec", one, parameters(name)) for one in points]
    for one in [*points, java(f"{SPECS}.ECPoint").POINT_INFINITY]:
        given_points.append(attributes(EC_PARAMS=curve(constant), EC_POINT=one))
    for given in given_points:
        with refused(INVALID_SPEC):
            factory("EC").generatePublic(given)


def test_invalid_rsa_numbers_are_refused(jvm):
    for modulus, exponent in [(0, 65537), (-5, 65537), (2**2048 - 1, 0), (2**2048 - 1, -3), (9, 3)]:
        with refused(INVALID_SPEC):
            factory("RSA").generatePublic(spec("RSAPublicKeySpec", integer(modulus), integer(exponent)))
    for empty in (b"", b"\0"):
        with refused(INVALID_SPEC):
            factory("RSA").generatePublic(attributes(MODULUS=empty, PUBLIC_EXPONENT=b"\1\0\1"))


def test_ed25519_keys_are_imported_from_attributes_and_specs(jvm):
    key = ed25519.Ed25519PrivateKey.generate()
    pkcs8 = private_info(key)
    spki = public_info(key.public_key())
    edwards = {"EC_PARAMS": curve("EC_CURVE_ED25519")}
    for name, given in [("Ed25519", {}), ("EdDSA", {"KEY_TYPE": choice("KeyType", "EC")}), ("EC", edwards)]:
        private = factory(name).generatePrivate(attributes(VALUE=pkcs8, LABEL="edwards", **given))
        public = factory(name).generatePublic(attributes(EC_POINT=spki, **given))
        assert bytes(public.getEncoded()) == spki
        assert_pair(private, public, "Ed25519")
        assert sign("Ed25519", private, provider=HSM) == key.sign(DATA)
    private = spec("PKCS8EncodedKeySpec", pkcs8)
    public = spec("X509EncodedKeySpec", spki)
    assert_pair(factory("Ed25519").generatePrivate(private), factory("Ed25519").generatePublic(public), "Ed25519")
    software = public_key("Ed25519", spki)
    software_spec = instance("KeyFactory", "Ed25519", "SunEC")
    edec = software_spec.getKeySpec(software, java(f"{SPECS}.EdECPublicKeySpec"))
    assert factory("Ed25519").generatePublic(edec).equals(software)
    raw = spec("EdECPrivateKeySpec", java(f"{SPECS}.NamedParameterSpec").ED25519, key.private_bytes_raw())
    assert sign("Ed25519", factory("Ed25519").generatePrivate(raw), provider=HSM) == key.sign(DATA)


def test_mldsa_keys_are_imported_from_encodings(jvm):
    name = "ML-DSA-44"
    key = mldsa.MLDSA44PrivateKey.generate()
    private = spec("PKCS8EncodedKeySpec", private_info(key))
    public = spec("X509EncodedKeySpec", public_info(key.public_key()))
    for factory_name in ("ML-DSA", name):
        made = factory(factory_name).generatePublic(public)
        assert bytes(made.getEncoded()) == public_info(key.public_key())
        assert_pair(factory(factory_name).generatePrivate(private), made, "ML-DSA")
    assert_pair(
        factory("ML-DSA").generatePrivate(attributes(VALUE=private_info(key), LABEL="pq")),
        factory("ML-DSA").generatePublic(attributes(VALUE=public_info(key.public_key()))),
        name,
    )


@pytest.mark.parametrize("algorithm", ["RSA", "EC", "Ed25519", "ML-DSA"])
def test_garbage_is_refused(jvm, algorithm, software_pairs):
    other = software_pairs["EC" if algorithm == "RSA" else "RSA"]
    for garbage in (b"", b"\x30\x00", b"garbage", bytes(100), bytes(other.getPublic().getEncoded())):
        with refused(INVALID_SPEC):
            factory(algorithm).generatePublic(spec("X509EncodedKeySpec", garbage))
    pkcs1 = software_rsa().private_bytes(Encoding.DER, PrivateFormat.TraditionalOpenSSL, NoEncryption())
    pem = software_rsa().private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption())
    for garbage in (b"", b"\x30\x00", b"garbage", bytes(100), pkcs1, pem, bytes(other.getPrivate().getEncoded())):
        with refused(INVALID_SPEC):
            factory(algorithm).generatePrivate(spec("PKCS8EncodedKeySpec", garbage))
    with refused(INVALID_SPEC, "X509EncodedKeySpec", "PKCS8EncodedKeySpec"):
        factory(algorithm).generatePublic(spec("PKCS8EncodedKeySpec", bytes(other.getPrivate().getEncoded())))
    with refused(INVALID_SPEC):
        factory(algorithm).generatePrivate(spec("X509EncodedKeySpec", bytes(other.getPublic().getEncoded())))
    with refused(INVALID_SPEC, "not made from null"):
        factory(algorithm).generatePublic(null(f"{SPECS}.KeySpec"))


def test_imported_keys_are_session_keys_without_a_label(account):
    key = factory("RSA", account.provider).generatePrivate(spec("PKCS8EncodedKeySpec", private_info(software_rsa())))
    assert account.token_keys() == []
    assert all_keys(account.provider) == [str(key)]
    assert 'label ""' in str(key)


def test_get_key_spec_describes_public_keys(pairs):
    for algorithm, names in {
        "RSA": ["X509EncodedKeySpec", "RSAPublicKeySpec"],
        "EC": ["X509EncodedKeySpec", "ECPublicKeySpec"],
    }.items():
        key = pairs[algorithm].getPublic()
        for name in names:
            described = factory(algorithm).getKeySpec(key, java(f"{SPECS}.{name}"))
            software = java("java.security.KeyFactory").getInstance(algorithm).generatePublic(described)
            assert software.equals(key)
        with refused(INVALID_SPEC):
            factory(algorithm).getKeySpec(key, java("javax.crypto.spec.SecretKeySpec"))


def test_get_key_spec_of_a_private_key_needs_clear_extraction(jvm):
    key = software_rsa()
    ours = factory("RSA").generatePrivate(spec("PKCS8EncodedKeySpec", private_info(key)))
    kinds = [java(f"{SPECS}.{name}") for name in ("PKCS8EncodedKeySpec", "RSAPrivateCrtKeySpec")]
    for kind in kinds:
        with refused(INVALID_SPEC, "clear extraction", "EXTRACTABLE", "hsmbridge configure"):
            factory("RSA").getKeySpec(ours, kind)
    with clear_extraction(jvm.hsm):
        described = [factory("RSA").getKeySpec(ours, kind) for kind in kinds]
    assert bytes(described[0].getEncoded()) == private_info(key)
    assert str(described[1].getPrivateExponent()) == str(key.private_numbers().d)


def test_keys_are_translated(account, software_pairs, pairs):
    for algorithm in ("RSA", "EC"):
        ours = factory(algorithm, account.provider)
        pair = software_pairs[algorithm]
        private = ours.translateKey(pair.getPrivate())
        public = ours.translateKey(pair.getPublic())
        assert public.equals(pair.getPublic())

        scheme = {"RSA": "SHA256withRSA", "EC": "SHA256withECDSA"}[algorithm]
        signed = sign(scheme, private, provider=account.provider)
        assert verifies(scheme, pair.getPublic(), DATA, signed)

        identity = java("java.lang.System").identityHashCode  # `is` would compare JPype's wrappers
        assert identity(ours.translateKey(private)) == identity(private)
        before = all_keys(account.provider)
        ours.translateKey(public)
        assert all_keys(account.provider) == before
        other = software_pairs["EC" if algorithm == "RSA" else "RSA"]
        for wrong in (other.getPrivate(), other.getPublic(), null("java.security.Key")):
            with refused(INVALID_KEY, f"takes keys for {algorithm}"):
                ours.translateKey(wrong)
        with refused(INVALID_KEY, "PKCS#8"):
            ours.translateKey(pairs[algorithm].getPrivate())


def test_private_key_without_pkcs8_encoding_is_translated(jvm, software_pairs):
    pair = software_pairs["RSA"]
    whole = bytes(pair.getPrivate().getEncoded())
    getters = [f"get{''.join(word.capitalize() for word in part.split('_'))}" for part in RSA_PARTS]
    numbers = {getter: getattr(pair.getPrivate(), getter) for getter in getters}
    forms = [
        # The PKCS#8 encoding of an RSA key of 2048 bits is a header of 26 bytes and the PKCS#1 encoding.
        ("java.security.PrivateKey", {"getFormat": lambda: "PKCS#1", "getEncoded": lambda: jbytes(whole[26:])}),
        (
            "java.security.interfaces.RSAPrivateCrtKey",
            {"getFormat": lambda: None, "getEncoded": lambda: None, **numbers},
        ),
    ]
    for interface, methods in forms:
        key = jpype.JProxy(interface, dict={"getAlgorithm": lambda: "RSA", **methods})
        own = instance("KeyFactory", "RSA").translateKey(key)
        assert verifies("SHA256withRSA", pair.getPublic(), DATA, sign("SHA256withRSA", own, provider=HSM))


def test_incomplete_or_unknown_ec_parts_are_refused(jvm):
    p256 = curve("EC_CURVE_PRIME256")
    valid = parameters("secp256r1").getGenerator()
    for wrong in (
        attributes(EC_PARAMS=p256),
        attributes(EC_POINT=valid),
        attributes(EC_PARAMS=p256, EC_POINT=b"bytes"),
        attributes(EC_PARAMS=b"\x06\x03\x2a\x03\x04", EC_POINT=valid),
        attributes(EC_PARAMS=p256, EC_POINT=valid, KEY_TYPE=choice("KeyType", "RSA")),
    ):
        with refused(INVALID_SPEC):
            factory("EC").generatePublic(wrong)
