"""Features that AWS lacks are recorded, and the strict mode refuses them where AWS is known to."""

from collections.abc import Callable, Iterator
from contextlib import suppress
from functools import partial
from typing import Any

import pytest

from bridge.cli.configuration.editor import ConfigEditor
from bridge.engine.findings.rules.table import FINDINGS
from bridge.engine.findings.strict_mode import Strictness
from bridge.store.home.stored_counts import read_uses
from provider.accounts import Account, Jvm, load_store
from provider.certificates import chain_for
from provider.cipher.ciphers import DECRYPT, ENCRYPT, SECRET_KEY, UNWRAP, cipher, gcm, iv, oaep, secret
from provider.finding_cases import CASES, P1363, aes, while_registered
from provider.jca import (
    DATA,
    EXCEPTIONS,
    FACTORIES,
    INVALID_KEY,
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
)
from provider.maps import (
    PROVIDER,
    attributes,
    choice,
    new_ec_pair,
    null,
    pair_attributes,
    secret_key,
)
from provider.quorum_keys import NAMES, QuorumKey, approval_by, key_by_handle
from provider.strict import provider_in_mode, recording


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
        given = attributes(MLDSA_ALGORITHM=java("com.amazonaws.cloudhsm.jce.jni.MldsaAlgorithm").valueOf("MlDsa44"))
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
