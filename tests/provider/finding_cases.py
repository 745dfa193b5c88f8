"""Short programs that each cause one finding of the JCE, with what the strict mode throws at them."""

from collections.abc import Callable
from functools import partial
from typing import Any, NamedTuple

from cryptography.hazmat.primitives import keywrap
from cryptography.hazmat.primitives.asymmetric import ec, mldsa
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat

from provider.accounts import load_store
from provider.certificates import chain_for
from provider.cipher.ciphers import ENCRYPT, PRIVATE_KEY, SECRET_KEY, UNWRAP, cipher, gcm, iv, oaep, secret
from provider.jca import (
    EXCEPTIONS,
    FACTORIES,
    INVALID_KEY,
    KEYSTORE_ERROR,
    NO_ALGORITHM,
    agreement,
    generate,
    instance,
    java,
    sign,
    software_pair,
)
from provider.maps import (
    PROVIDER,
    attributes,
    choice,
    jbytes,
    new_ec_pair,
    open_store,
    pair_attributes,
    secret_key,
)
from support.engine.samples import private_info, public_info, software_rsa

P1363 = "SHA256withECDSAinP1363Format"

Program = Callable[[Any], object]
"""Takes a provider."""


def aes(provider: Any) -> Any:
    return secret_key(provider, bytes(32), DERIVE=True)


def plain_ecdh(provider: Any) -> None:
    pair = new_ec_pair(provider, DERIVE=True)
    one = agreement("ECDH", pair.getPrivate(), provider=provider)
    one.doPhase(pair.getPublic(), True)
    one.generateSecret("AES")


def set_twice(provider: Any) -> None:
    key = secret_key(provider, bytes(32), LABEL="twice")
    store = load_store(provider)
    for _ in range(2):
        store.setKeyEntry("twice", key, None, None)


def certificate_as_public_key(provider: Any) -> None:
    pair = new_ec_pair(provider, "taken", LABEL="other")
    load_store(provider).setCertificateEntry("taken", chain_for(pair.getPublic())[0])


def certificate_of_pair(provider: Any) -> None:
    pair = new_ec_pair(provider, "both", LABEL="both")
    store = load_store(provider)
    store.setKeyEntry("both", pair.getPrivate(), None, chain_for(pair.getPublic()))
    store.getCertificate("both")


def pair_by_label(provider: Any) -> None:
    new_ec_pair(provider, "both", LABEL="both")
    load_store(provider).getKey("both", None)


def derivation(spec: str, arguments: Callable[[Any], tuple[Any, ...]]) -> Program:
    return lambda provider: instance("SecretKeyFactory", "AES", provider).generateSecret(
        java(f"{PROVIDER}.spec.{spec}")(*arguments(attributes(SIZE=128)), aes(provider))
    )


def with_oaep(*parameters: Any) -> Program:
    def init(provider: Any) -> None:
        key = instance("KeyFactory", "RSA", provider).translateKey(software_pair(software_rsa()).getPublic())
        cipher("RSA/ECB/OAEPPadding", ENCRYPT, key, oaep(*parameters), provider)

    return init


def compressed_point(provider: Any) -> None:
    key = ec.derive_private_key(7, ec.SECP256R1()).public_key()
    point = key.public_bytes(Encoding.X962, PublicFormat.CompressedPoint)
    encoded = bytes.fromhex("3039301306072a8648ce3d020106082a8648ce3d030107032200") + point
    instance("KeyFactory", "EC", provider).generatePublic(java("java.security.spec.X509EncodedKeySpec")(encoded))


def import_ml_dsa(provider: Any) -> None:
    encoded = public_info(mldsa.MLDSA44PrivateKey.generate().public_key())
    instance("KeyFactory", "ML-DSA", provider).generatePublic(java("java.security.spec.X509EncodedKeySpec")(encoded))


def unwrap_ml_dsa(provider: Any) -> None:
    wrapped = keywrap.aes_key_wrap_with_padding(bytes(32), private_info(mldsa.MLDSA44PrivateKey.generate()))
    cipher("AESWrap/ECB/ZeroPadding", UNWRAP, aes(provider), None, provider).unwrap(wrapped, "ML-DSA", PRIVATE_KEY)


def unwrap_with_cbc(provider: Any, start: bytes, **given: object) -> None:
    spec = java(f"{PROVIDER}.spec.IvUnwrapKeySpec")(iv(start), attributes(**given))
    cipher("AES/CBC/NoPadding", UNWRAP, aes(provider), spec, provider).unwrap(bytes(32), "AES", SECRET_KEY)


def while_registered(program: Program, position: int = 99) -> Program:
    """Return a program for which the provider is in the JVM's list."""

    def run(provider: Any) -> None:
        java("java.security.Security").insertProviderAt(provider, position)
        try:
            program(provider)
        finally:
            java("java.security.Security").removeProvider(provider.getName())

    return run


class Case(NamedTuple):
    """A program that uses one finding; with the exception and the first words of its refusal, if it is refused."""

    name: str
    program: Program
    exception: str = ""
    text: str = ""


CASES = [
    Case(
        "ecdsa-p1363",
        lambda provider: sign(P1363, new_ec_pair(provider, DERIVE=True).getPrivate(), provider=provider),
        NO_ALGORITHM,
        f"no such algorithm: {P1363} for provider CloudHSM",
    ),
    Case(
        "key-without-label",
        lambda provider: load_store(provider).setKeyEntry("new", aes(provider), None, None),
        KEYSTORE_ERROR,
        'The given alias "new" does not match label ""',
    ),
    Case("entry-twice", set_twice),
    Case("alias-of-public-key", certificate_as_public_key, KEYSTORE_ERROR),
    Case("ecdh-plain-key", plain_ecdh, INVALID_KEY),
    Case(
        "software-key-in-init",
        lambda provider: cipher("AES/GCM/NoPadding", ENCRYPT, secret(bytes(16)), None, provider),
    ),
    Case("ml-dsa-set-names", partial(instance, "KeyPairGenerator", "ML-DSA-65")),
    Case("ml-dsa-set-names", partial(instance, "KeyFactory", "ML-DSA-65")),
    Case("ml-dsa-import", import_ml_dsa, "java.security.spec.InvalidKeySpecException"),
    Case("ml-dsa-import", unwrap_ml_dsa, INVALID_KEY),
    Case("cbc-unwrap-zero-iv", lambda provider: unwrap_with_cbc(provider, bytes(16)), INVALID_KEY),
    Case("unwrap-without-trust", lambda provider: unwrap_with_cbc(provider, b"1" * 16, WRAP_WITH_TRUSTED=True)),
    Case("names-by-oid", partial(instance, "Signature", "OID.1.2.840.10045.4.3.2")),
    Case("short-names", partial(instance, "MessageDigest", "SHA1")),
    Case("short-names", lambda provider: cipher("AES", ENCRYPT, aes(provider), None, provider)),
    Case(
        "short-names",
        while_registered(lambda provider: java(FACTORIES["Cipher"]).getInstance("AES").init(1, aes(provider))),
    ),
    Case("algorithm-parameters", partial(instance, "AlgorithmParameters", "GCM")),
    Case("hkdf", derivation("HkdfParameterSpec", lambda size: ("SHA-256", None, None, size))),
    Case(
        "hmac-kdf",
        derivation(
            "HmacKdfParameterSpec",
            lambda size: (size, "SHA-256", java(f"{PROVIDER}.spec.HmacKdfFixedInputData")(b"label", b"context")),
        ),
    ),
    Case(
        "unwrap-spec",
        lambda provider: cipher(
            "AES/GCM/NoPadding",
            UNWRAP,
            aes(provider),
            java(f"{PROVIDER}.spec.UnwrapParameterSpec")(gcm(bytes(12)), attributes()),
            provider,
        ),
    ),
    Case(
        "extra-members",
        lambda provider: open_store(provider).getKeys(attributes(KEY_TYPE=choice("KeyType", "EC_EDWARDS"))),
    ),
    Case(
        "provider-by-key-ec",
        while_registered(lambda provider: sign("SHA256withECDSA", new_ec_pair(provider, DERIVE=True).getPrivate())),
    ),
    Case("cloudhsm-first", while_registered(aes, 1)),
    Case(
        "rsa-without-exponent",
        lambda provider: instance("KeyPairGenerator", "RSA", provider).initialize(
            pair_attributes(attributes(MODULUS_BITS=2048), attributes())
        ),
    ),
    Case("oaep-two-hashes", with_oaep("SHA-256", "SHA-1")),
    Case("oaep-label", with_oaep("SHA-256", None, b"label")),
    Case("more-key-specs", compressed_point),
    Case(
        "more-key-specs",
        lambda provider: instance("SecretKeyFactory", "DESede", provider).generateSecret(
            java("javax.crypto.spec.DESedeKeySpec")(jbytes(bytes(range(24))))
        ),
    ),
    Case(
        "more-key-specs",
        lambda provider: instance("KeyFactory", "EC", provider).getKeySpec(
            generate("EC", "SunEC").getPrivate(),
            java("java.security.spec.ECPrivateKeySpec"),
        ),
    ),
    Case(
        "more-key-specs",
        lambda provider: instance("KeyFactory", "EdDSA", provider).generatePrivate(
            java("java.security.spec.EdECPrivateKeySpec")(
                java("java.security.spec.NamedParameterSpec").ED25519, bytes(32)
            )
        ),
    ),
    Case(
        "one-label-for-a-pair",
        pair_by_label,
        "java.security.UnrecoverableKeyException",
        "KeyStore should return only one key for the provided alias both",
    ),
    Case("one-label-for-a-pair", certificate_of_pair, f"{EXCEPTIONS}.InternalException"),
]
