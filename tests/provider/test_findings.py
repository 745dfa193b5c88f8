"""Features that AWS lacks are recorded, and the strict mode refuses them where AWS is known to."""

from collections.abc import Callable, Iterator
from contextlib import suppress
from functools import partial
from typing import Any, NamedTuple

import pytest
from cryptography.hazmat.primitives import keywrap
from cryptography.hazmat.primitives.asymmetric import ec, mldsa
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat

from bridge.cli.configuration.editor import ConfigEditor
from bridge.cluster.session import ClusterSession
from bridge.engine import HsmError, ReturnCode
from bridge.engine.findings.rules.table import FINDINGS
from bridge.engine.findings.strict_mode import Strictness
from bridge.store.home.use_counts import read_uses
from provider.accounts import Account, Jvm, load_store
from provider.certificates import chain_for
from provider.cipher.ciphers import DECRYPT, ENCRYPT, PRIVATE_KEY, SECRET_KEY, UNWRAP, cipher, gcm, iv, oaep, secret
from provider.jca import (
    DATA,
    EXCEPTIONS,
    FACTORIES,
    INVALID_KEY,
    KEYSTORE_ERROR,
    NO_ALGORITHM,
    SIGNATURE_ERROR,
    agreement,
    generate,
    instance,
    java,
    new_helper,
    refused,
    sign,
    signature,
    software_pair,
)
from provider.maps import (
    PROVIDER,
    attributes,
    choice,
    jbytes,
    new_ec_pair,
    null,
    open_store,
    pair_attributes,
    secret_key,
)
from provider.quorum_keys import NAMES, QuorumKey, approval_by, key_by_handle
from provider.strict import provider_in_mode, recording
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


@pytest.fixture
def providers(account: Account) -> Iterator[Callable[..., Any]]:
    """Make providers of the account by their strictness; their session keys end with the test."""
    made: list[Any] = []

    def make(as_aws: str, **options: bool) -> Any:
        made.append(provider_in_mode(account.name, as_aws, **options))
        return made[-1]

    yield make
    for provider in made:
        provider.logout()


@pytest.mark.parametrize("as_aws", ["false", "true"])
@pytest.mark.parametrize("case", CASES, ids=lambda case: case.name)
def test_finding_is_recorded_and_refused_if_aws_refuses_it(jvm, providers, case, as_aws):
    provider = providers(as_aws)
    assert bool(case.exception) == Strictness.ON.refuses(case.name)
    with recording(jvm.home) as uses:
        if case.exception and as_aws == "true":
            with refused(case.exception, case.name) as caught:
                case.program(provider)
            assert str(caught.value.getMessage()).startswith(case.text)
        else:
            case.program(provider)
    assert [use.name for use in uses] == [case.name]


def test_renewing_a_chain_is_not_a_finding(jvm, providers):
    provider = providers("true")
    pair = new_ec_pair(provider, LABEL="web")
    store = load_store(provider)
    with recording(jvm.home) as uses:
        for name in ("first", "renewed"):
            store.setKeyEntry("web", pair.getPrivate(), None, chain_for(pair.getPublic(), name))
    assert uses == []


def test_bouncycastle_spec_is_recorded(jvm, providers, classes):
    material = new_helper(classes, "KeyingMaterial")
    provider = providers("true")
    with recording(jvm.home) as uses:
        agreement("ECDHwithX963SHA256KDF", new_ec_pair(provider, DERIVE=True).getPrivate(), material, provider=provider)
    assert [use.name for use in uses] == ["ecdh-bouncycastle-spec"]


def test_aws_spec_for_unwrapping_is_not_a_finding(jvm, providers):
    provider = providers("true")
    name = "RSA/ECB/OAEPPadding"
    parameters = oaep("SHA-256")
    pair = generate("RSA", provider)
    spec = java(f"{PROVIDER}.spec.OAEPUnwrapKeySpec")
    wrapped = cipher(name, ENCRYPT, pair.getPublic(), parameters, "SunJCE").doFinal(bytes(32))
    with recording(jvm.home) as uses:
        one = cipher(name, UNWRAP, pair.getPrivate(), spec(parameters, attributes(LABEL="by OAEP")), provider)
        key = one.unwrap(wrapped, "AES", SECRET_KEY)
    assert uses == []
    assert load_store(provider).getKey("by OAEP", None).equals(key)


@pytest.mark.parametrize(
    ("name", "spec", "parameters"),
    [
        ("AES/GCM/NoPadding", "GCMUnwrapKeySpec", lambda: gcm(b"1" * 12)),
        ("AES/CBC/NoPadding", "IvUnwrapKeySpec", lambda: iv(b"1" * 16)),
        ("AESWrap/ECB/NoPadding", "IvUnwrapKeySpec", lambda: iv(b"\xa6" * 8)),
        ("AESWrap/ECB/NoPadding", "IvUnwrapKeySpec", lambda: None),
    ],
)
def test_aws_specs_give_an_iv_and_attributes(jvm, providers, name, spec, parameters):
    provider = providers("true")
    in_the_jdk = name.replace("AESWrap/ECB", "AES/KW")
    wrapped = cipher(in_the_jdk, ENCRYPT, secret(bytes(32)), parameters(), "SunJCE").doFinal(bytes(32))
    profile = choice("KeyAttributePermissiveProfile", "KEY_CREATION")
    given = java(f"{PROVIDER}.attributes.KeyAttributesMap")(profile)
    given.put(choice("KeyAttribute", "LABEL"), "unwrapped")

    with recording(jvm.home) as uses:
        one = cipher(name, UNWRAP, aes(provider), java(f"{PROVIDER}.spec.{spec}")(parameters(), given), provider)
        key = one.unwrap(wrapped, "AES", SECRET_KEY)

    assert uses == []
    assert load_store(provider).getKey("unwrapped", None).equals(key)


def test_documented_names_and_uses_are_no_findings(jvm, providers):
    provider = providers("true")
    with recording(jvm.home) as uses:
        pair = instance("KeyPairGenerator", "EdDSA", provider).generateKeyPair()
        sign("EdDSA", pair.getPrivate(), provider=provider)
        lattice = instance("KeyPairGenerator", "ML-DSA", provider)
        given = attributes(MLDSA_ALGORITHM=choice("MldsaAlgorithm", "MlDsa44"))
        lattice.initialize(pair_attributes(given, given))
        for name, key in (("EdDSA", pair.getPublic()), ("ML-DSA", lattice.generateKeyPair().getPublic())):
            instance("KeyFactory", name, provider).getKeySpec(key, java("java.security.spec.X509EncodedKeySpec"))
        cipher("AES/CBC/NoPadding", ENCRYPT, aes(provider), None, provider).doFinal(bytes(64_000))
    assert uses == []


def test_refused_ecdh_is_handled_when_the_program_takes_a_kdf(jvm, providers):
    provider = providers("true")
    pair = new_ec_pair(provider, DERIVE=True)
    with recording(jvm.home) as uses:
        plain = agreement("ECDH", pair.getPrivate(), attributes(SIZE=128), provider=provider)
        plain.doPhase(pair.getPublic(), True)
        with refused(INVALID_KEY):
            plain.generateSecret("AES")
        one = agreement("ECDHwithX963SHA256KDF", pair.getPrivate(), attributes(SIZE=128), provider=provider)
        one.doPhase(pair.getPublic(), True)
        one.generateSecret("AES")
    assert uses == []


@pytest.mark.both_transports
def test_approvals_are_recorded_and_refused(jvm: Jvm, providers: Callable[..., Any], quorum_key: QuorumKey) -> None:
    def sign_with(as_aws: str) -> bytes:
        account = Account(quorum_key.account.name, providers(as_aws), quorum_key.account.session)
        own = QuorumKey(account, None, key_by_handle(account, quorum_key.handle), quorum_key.handle)
        own.set_handler(lambda request: approval_by(request, *NAMES[:2]))
        return own.sign()

    with recording(jvm.home) as uses:
        quorum_key.check(sign_with("false"))
        with refused(SIGNATURE_ERROR, "approvals-in-java") as caught:
            sign_with("true")
    assert caught.value.getCause().getClass().getSimpleName() == "KeyUsageException"
    assert [use.name for use in uses] == ["approvals-in-java", "not-permitted"]


def test_open_operations_are_limited(jvm, providers):
    def start_ciphers(provider: Any, count: int) -> Iterator[Any]:
        key = aes(provider)
        return (cipher("AES/ECB/NoPadding", ENCRYPT, key, None, provider) for _ in range(count))

    limited = providers("limits")
    with recording(jvm.home) as uses:
        finished = [(each, each.doFinal(DATA)) for each in start_ciphers(limited, 1100)]
        dropped = sum(1 for _ in start_ciphers(limited, 1100))
    assert len(finished) == 1100
    assert dropped == 1100
    assert uses == []
    with recording(jvm.home) as uses, refused(f"{EXCEPTIONS}.InternalException", "open-operations") as caught:
        list(start_ciphers(limited, 1001))
    assert str(caught.value.getMessage()).startswith(FINDINGS["open-operations"].text)
    assert [use.name for use in uses] == ["open-operations"]


@pytest.mark.both_transports
def test_each_request_and_each_refusal_is_counted(jvm, providers):
    lax = providers("false")
    strict = providers("true")
    before = read_uses(jvm.home)
    for _ in range(3):
        signature(P1363, lax)
        with refused(NO_ALGORITHM):
            signature(P1363, strict)
    counts = {use.outcome: count for use, count in (read_uses(jvm.home) - before).items() if use.detail == P1363}
    assert counts == {"asked": 3, "refused": 3}


@pytest.mark.parametrize("position", [1, 99])
def test_services_that_jca_only_tries_are_not_recorded(jvm, providers, software_pairs, position):
    def program(provider: Any) -> None:
        sign(P1363, software_pairs["EC"].getPrivate())
        java(FACTORIES["MessageDigest"]).getInstance("SHA1").digest()
        java(FACTORIES["AlgorithmParameters"]).getInstance("GCM")
        java(FACTORIES["Cipher"]).getInstance("AES").init(ENCRYPT, secret(bytes(16)))
        java(FACTORIES["Cipher"]).getInstance("AES/GCM/NoPadding").init(ENCRYPT, aes(provider))
        with suppress(java(INVALID_KEY)):  # for want of an IV; then JCA tries the cipher AES
            java(FACTORIES["Cipher"]).getInstance("AES/CBC/NoPadding").init(DECRYPT, aes(provider))
        with refused(NO_ALGORITHM):
            instance("Cipher", "AES/CFB/NoPadding", provider)

    with recording(jvm.home) as uses:
        while_registered(program, position)(providers("true"))
    assert [use.name for use in uses] == ["cloudhsm-first"] * (position == 1) + ["unsupported-algorithm"]


def test_xml_signature_needs_no_p1363_if_the_provider_is_named(jvm, providers):
    def sign_with(provider: Any) -> None:
        document = java("javax.xml.parsers.DocumentBuilderFactory").newDefaultNSInstance().newDocumentBuilder()
        order = document.parse(java("java.io.ByteArrayInputStream")(b"<order/>")).getDocumentElement()
        context = java("javax.xml.crypto.dsig.dom.DOMSignContext")(new_ec_pair(provider).getPrivate(), order)
        context.setProperty("org.jcp.xml.dsig.internal.dom.SignatureProvider", provider)
        make = java("javax.xml.crypto.dsig.XMLSignatureFactory").getInstance("DOM")
        info = make.newSignedInfo(
            make.newCanonicalizationMethod(
                "http://www.w3.org/2001/10/xml-exc-c14n#", null("javax.xml.crypto.dsig.spec.C14NMethodParameterSpec")
            ),
            make.newSignatureMethod("http://www.w3.org/2001/04/xmldsig-more#ecdsa-sha256", None),
            java("java.util.List").of(
                make.newReference("", make.newDigestMethod("http://www.w3.org/2001/04/xmlenc#sha256", None))
            ),
        )
        make.newXMLSignature(info, None).sign(context)

    with recording(jvm.home) as uses:
        sign_with(providers("true"))
    assert uses == []


@pytest.mark.both_transports
def test_availability_check_is_on_unless_the_program_switches_it_off(providers):
    generator = partial(instance, "KeyGenerator", "AES")(providers("true", checks=True))
    generator.init(attributes(SIZE=128, TOKEN=True))
    with refused(f"{EXCEPTIONS}.InternalException", "at least 2 HSMs"):
        generator.generateKey()
    secret_key(providers("true"), bytes(16), TOKEN=True).destroy()


@pytest.mark.both_transports
def test_strict_mode_applies_to_a_provider_with_a_server(jvm):
    with refused(NO_ALGORITHM, "ecdsa-p1363"):
        signature(P1363, provider_in_mode(None, "true", at=jvm))


@pytest.mark.in_process("a JVM without a host keeps the variables that it started with")
def test_host_rereads_its_variable_and_the_configuration_file(jvm, providers, monkeypatch):
    monkeypatch.setenv("HSMBRIDGE_AS_AWS", "true")
    file = ConfigEditor(jvm.home / "cloudhsm-jce.cfg")
    file.cluster("one")["options"] = {"disable_key_availability_check": True}
    file.write()
    try:
        provider = providers("", checks=True)
    finally:
        file.path.unlink()
    with refused(NO_ALGORITHM):
        signature(P1363, provider)
    secret_key(provider, bytes(16), TOKEN=True).destroy()


@pytest.mark.both_transports
def test_mistyped_strictness_is_refused(jvm):
    with refused(f"{EXCEPTIONS}.ProviderInitializationException", "true, limits or false"):
        provider_in_mode(None, "ture")


@pytest.mark.in_process("the engine is patched to answer like an older daemon")
def test_older_daemon_records_nothing(jvm, monkeypatch):
    def unknown(*_: object) -> None:
        raise HsmError(ReturnCode.ARGUMENTS_BAD, "There is no method 'useAddition'.")

    monkeypatch.setattr(ClusterSession, "record_finding", unknown)
    with recording(jvm.home) as uses:
        assert signature(P1363, provider_in_mode(None, "false")).getAlgorithm() == P1363
    assert uses == []
