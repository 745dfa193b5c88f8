"""The lists and tables of AWS's pages about the JCE provider hold in the strict mode, and are no findings."""

from collections.abc import Iterator
from typing import Any

import pytest
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from provider.accounts import Account, Jvm
from provider.cipher.ciphers import HASHES
from provider.jca import instance, java, sign, signature
from provider.maps import attributes, choice, curve, open_store, pair_attributes
from provider.strict import provider_in_mode, recording
from support.engine.samples import private_info, public_info, software_rsa

SHORT_HASHES = [name.replace("-", "") for name in HASHES]

SIGNATURES = {
    "RSA": [
        "NONEwithRSA",
        *(f"{name}withRSA{ending}" for name in SHORT_HASHES for ending in ("", "/PSS", "andMGF1")),
    ],
    "EC": [f"{name}withECDSA" for name in ("NONE", *SHORT_HASHES)],
    "EdDSA": ["Ed25519", "EdDSA", "Ed25519ph"],
    "ML-DSA": ["ML-DSA", "ML-DSA-EXTERNAL-MU"],
}

HMACS = [f"Hmac{name}" for name in SHORT_HASHES]
PADDINGS = ("NoPadding", "PKCS5Padding")
OAEP = ("OAEPPadding", *(f"OAEPWith{name}ANDMGF1Padding" for name in HASHES))

IN_AWS = {
    "Cipher": [
        *(f"{key}/{mode}/{padding}" for key in ("AES", "DESede") for mode in ("CBC", "ECB") for padding in PADDINGS),
        *(f"AES/{mode}/NoPadding" for mode in ("CTR", "GCM")),
        *(f"AESWrap/ECB/{padding}" for padding in (*PADDINGS, "ZeroPadding")),
        *(f"RSA/ECB/{padding}" for padding in ("NoPadding", "PKCS1Padding", *OAEP)),
        *(f"RSAAESWrap/ECB/{padding}" for padding in OAEP),
    ],
    "KeyAgreement": ["ECDH", *(f"ECDHwithX963{name}KDF" for name in SHORT_HASHES)],
    "KeyFactory": ["RSA", "EC", "Ed25519", "EdDSA", "ML-DSA"],
    "KeyGenerator": ["AES", "DESede", "GenericSecret", *HMACS],
    "KeyPairGenerator": ["RSA", "EC", "Ed25519", "EdDSA", "ML-DSA"],
    "KeyStore": ["CloudHSM"],
    "Mac": [*HMACS, "AESCMAC"],
    "MessageDigest": list(HASHES),
    "SecretKeyFactory": ["AES", "DESede", "GenericSecret", *HMACS],
    "SecureRandom": ["AES-CTR-DRBG"],
    "Signature": [
        *(name for names in SIGNATURES.values() for name in names),
        "RSASSA-PSS",
        *(f"ML-DSA-{number}" for number in (44, 65, 87)),
    ],
}
"""AWS's algorithms: the user guide's "java-lib-supported_5" and "java-lib-keys_5", and its samples. Plain ECDH is
behind a switch of configure-jce.

Add a name only with such a source. Otherwise give its row a finding.
"""

DEFAULTS = {
    "SECRET_KEY": "DECRYPT ENCRYPT EXTRACTABLE PRIVATE SIGN UNWRAP VERIFY WRAP",
    "PUBLIC_KEY": "ENCRYPT PRIVATE VERIFY WRAP",
    "PRIVATE_KEY": "DECRYPT EXTRACTABLE PRIVATE SIGN UNWRAP",
}
"""The attributes that are true by default (user guide, "java-lib-attributes_5")."""


@pytest.fixture
def provider(jvm: Jvm, account: Account) -> Iterator[Any]:
    """A strict provider, with which the test must use no finding."""
    strict = provider_in_mode(account.name, "true")
    with recording(jvm.home) as uses:
        yield strict
    strict.logout()
    assert {use.name for use in uses} <= {"too-much-data"}  # some tests exceed a limit


def new_pair(provider: Any, algorithm: str, parameter_set: str = "MlDsa44") -> Any:
    generator = instance("KeyPairGenerator", algorithm, provider)
    if algorithm == "ML-DSA":
        given = attributes(MLDSA_ALGORITHM=java("com.amazonaws.cloudhsm.jce.jni.MldsaAlgorithm").valueOf(parameter_set))
        generator.initialize(pair_attributes(given, given))
    return generator.generateKeyPair()


def works(provider: Any, name: str, pair: Any) -> bool:
    """Return whether a pair signs and verifies with an algorithm."""
    data = bytes(64)
    verifier = signature(name, provider)
    verifier.initVerify(pair.getPublic())
    verifier.update(data)
    return bool(verifier.verify(sign(name, pair.getPrivate(), data, provider)))


def has(provider: Any, object_class: str, name: str, value: bool) -> bool:
    """Return whether a search finds a key of a class with this attribute."""
    wanted = attributes(OBJECT_CLASS=choice("ObjectClassType", object_class), **{name: value})
    return not open_store(provider).getKeys(wanted).isEmpty()


def test_exactly_the_listed_algorithms_count_as_those_of_aws(jvm):
    without_finding = set(map(str, java("io.hsmbridge.spi.Services").namesWith(None)))

    assert without_finding == {f"{kind} {name}" for kind, names in IN_AWS.items() for name in names}


@pytest.mark.parametrize("algorithm", SIGNATURES)
def test_listed_signatures_work(provider, algorithm):
    pair = new_pair(provider, algorithm)
    for name in SIGNATURES[algorithm]:
        assert works(provider, name, pair), name


@pytest.mark.parametrize("number", [44, 65, 87])
def test_listed_ml_dsa_sets_work(provider, number):
    assert works(provider, f"ML-DSA-{number}", new_pair(provider, "ML-DSA", f"MlDsa{number}"))


@pytest.mark.parametrize("name", ["PRIME224", "PRIME256", "SECP256", "PRIME384", "SECP521", "ED25519"])
def test_listed_curves_work(provider, name):
    generator = instance("KeyPairGenerator", "EC", provider)
    generator.initialize(pair_attributes(attributes(EC_PARAMS=curve(f"EC_CURVE_{name}")), attributes()))
    assert works(provider, "Ed25519" if name == "ED25519" else "SHA512withECDSA", generator.generateKeyPair())


def test_ed25519_signs_at_most_16000_bytes(provider):
    key = new_pair(provider, "EdDSA").getPrivate()
    assert sign("Ed25519", key, bytes(16_000), provider)
    assert sign("Ed25519ph", key, bytes(100_000), provider)
    with pytest.raises(java("java.security.SignatureException")):
        sign("Ed25519", key, bytes(16_001), provider)


@pytest.mark.parametrize(
    ("name", "limit"), list(zip(SHORT_HASHES, (16_288, 16_256, 16_288, 16_224, 16_224), strict=True))
)
def test_hmacs_have_the_listed_limits(provider, name, limit):
    mac = instance("Mac", f"Hmac{name}", provider)
    mac.init(instance("KeyGenerator", f"Hmac{name}", provider).generateKey())
    assert mac.doFinal(bytes(limit))
    with pytest.raises(java("java.lang.RuntimeException"), match="at most"):
        mac.doFinal(bytes(limit + 1))


@pytest.mark.parametrize("origin", ["generated", "imported"])
def test_keys_have_the_listed_defaults(provider, origin):
    if origin == "generated":
        instance("KeyGenerator", "AES", provider).generateKey()
        new_pair(provider, "RSA")
    else:
        instance("SecretKeyFactory", "AES", provider).generateSecret(attributes(VALUE=bytes(16)))
        import_pair(provider, "RSA", software_rsa())

    for object_class, names in DEFAULTS.items():
        for name in names.split():
            assert has(provider, object_class, name, True), (object_class, name)
        assert has(provider, object_class, "TOKEN", False), object_class
        assert has(provider, object_class, "LOCAL", origin == "generated"), object_class
    assert has(provider, "SECRET_KEY", "WRAP_WITH_TRUSTED", False)
    assert has(provider, "PRIVATE_KEY", "WRAP_WITH_TRUSTED", False)


def test_imported_ed25519_keys_only_sign(provider):
    import_pair(provider, "EdDSA", Ed25519PrivateKey.generate())
    assert has(provider, "PRIVATE_KEY", "SIGN", True)
    assert has(provider, "PRIVATE_KEY", "DECRYPT", False)
    assert has(provider, "PRIVATE_KEY", "UNWRAP", False)
    assert has(provider, "PUBLIC_KEY", "ENCRYPT", False)
    assert has(provider, "PUBLIC_KEY", "WRAP", False)


def test_each_half_ignores_the_flags_of_the_other(provider):
    public = attributes(EC_PARAMS=curve("EC_CURVE_PRIME256"), SIGN=False)
    private = attributes(VERIFY=False, WRAP=False)
    generator = instance("KeyPairGenerator", "EC", provider)
    generator.initialize(pair_attributes(public, private))

    assert works(provider, "SHA256withECDSA", generator.generateKeyPair())


def import_pair(provider: Any, algorithm: str, key: Any) -> None:
    factory = instance("KeyFactory", algorithm, provider)
    factory.generatePrivate(java("java.security.spec.PKCS8EncodedKeySpec")(private_info(key)))
    factory.generatePublic(java("java.security.spec.X509EncodedKeySpec")(public_info(key.public_key())))
