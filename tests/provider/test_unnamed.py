"""Generators and key factories that name no provider: with AWS's attributes, they use the HSM or say why not."""

import os
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import jpype
import pytest

from bridge.jvm import jar_path
from bridge.jvm.jdk import release
from provider.accounts import PASSWORD, Jvm, new_provider
from provider.jca import EXCEPTIONS, FACTORIES, HSM, INVALID_PARAMETER, INVALID_SIZE, INVALID_SPEC, java, pin, refused
from provider.maps import PROVIDER, attributes, curve, pair_attributes
from provider.strict import recording
from support.cli.command import run
from support.examples.projects import libraries
from support.jdk_choice import jdks
from support.jvm.runner import Runner, environment_of
from support.needs import needs
from support.short_lived import QUICK_START
from support.transport import security_properties

pytestmark = pytest.mark.programs

FIRST = 1
LAST = 99
ABSENT = 0
PAIRS = ("RSA", "EC", "Ed25519", "EdDSA", "ML-DSA")
SECRETS = ("AES", "DESede", "HmacSHA256", "GenericSecret")
NO_LOGIN = f"{EXCEPTIONS}.AuthenticationException"

on_each_jdk = pytest.mark.parametrize("jdk", jdks(), ids=lambda jdk: f"jdk{release(jdk)}")

Outcomes = dict[str, str]
"""The outcome of each step of the program Unnamed."""


def outcomes(
    jdk: Path, home: Path, class_path: str, positions: tuple[int, int], algorithms: Sequence[str]
) -> dict[str, Outcomes]:
    """Run Unnamed with CloudHSM and BouncyCastle at two positions, and return the outcomes by algorithm."""
    runner = Runner(jdk, environment_of(home, jdk))
    ran = runner.program("-cp", class_path, "Unnamed", *map(str, positions), *algorithms)
    assert ran.returncode == 0, ran.stderr

    found: dict[str, Outcomes] = {algorithm: {} for algorithm in algorithms}
    for line in ran.stdout.splitlines():
        algorithm, step, outcome = line.split(": ", 2)
        found[algorithm][step] = outcome
    return found


def assert_stays_with_the_hsm(steps: Outcomes) -> None:
    assert "software" not in steps.values()
    assert steps["accepted"] == "HSM"
    assert "KeyPairAttributesMap" in steps["other map"]
    assert "VALUE is computed" in steps["refused early"]
    assert steps["corrected early"] == "HSM"
    assert "LABEL" in steps["refused late"]
    assert steps["repeated"] == steps["refused late"]
    assert steps["corrected late"] == "HSM"


def with_bouncycastle(classes: Path) -> str:
    jars = libraries(Path(__file__).parent / "keystore" / "bouncycastle", os.environ)
    (newest,) = (jar for jar in jars if "jdk18on" in jar.name)
    return f"{classes}{os.pathsep}{newest}"


@on_each_jdk
@pytest.mark.both_transports
@pytest.mark.parametrize("position", [FIRST, LAST])
def test_attributes_reach_the_hsm_and_its_refusals_the_program(jdk, home, classes, position):
    for steps in outcomes(jdk, home, str(classes), (position, ABSENT), (*PAIRS, *SECRETS)).values():
        assert_stays_with_the_hsm(steps)


@on_each_jdk
@needs("mvn")
def test_bouncycastle_behind_cloudhsm_never_takes_over(jdk, home, classes):
    for steps in outcomes(jdk, home, with_bouncycastle(classes), (LAST, LAST), ("EC", "ML-DSA", "AES")).values():
        assert_stays_with_the_hsm(steps)


@on_each_jdk
@needs("mvn")
def test_bouncycastle_before_cloudhsm_passes_on_only_secret_keys(jdk, home, classes):
    found = outcomes(jdk, home, with_bouncycastle(classes), (LAST, FIRST), ("EC", "AES"))

    assert_stays_with_the_hsm(found["AES"])
    assert found["EC"]["accepted"] not in ("HSM", "software")


@on_each_jdk
def test_an_algorithm_that_aws_lacks_is_an_error(jdk, home, classes):
    found = outcomes(jdk, home, str(classes), (LAST, ABSENT), ["RSASSA-PSS"])

    assert "RSAKeyGenParameterSpec" in found["RSASSA-PSS"]["accepted"]


@on_each_jdk
@pytest.mark.parametrize("position", [FIRST, LAST])
def test_a_lost_hsm_is_an_error(jdk, home, classes, position):
    ordered = run(home, {}, "fault", "--fail", "generate", "--code", "DEVICE_REMOVED")
    assert ordered.exit_code == 0, ordered.output

    for steps in outcomes(jdk, home, str(classes), (position, ABSENT), ("EC", "AES")).values():
        assert "connection was lost" in steps["accepted"]
        assert "connection was lost" in steps["corrected late"]
        assert "software" not in steps.values()


@on_each_jdk
@pytest.mark.parametrize("algorithm", ["EC", "AES"])
def test_a_provider_from_java_security_says_why_it_cannot_connect(jdk, unserved_home, classes, algorithm):
    options = (f"-Djava.security.properties={security_properties(jdk)}", "-cp", f"{jar_path()}{os.pathsep}{classes}")
    arguments = (str(LAST), str(ABSENT), algorithm)

    ran = Runner(jdk, environment_of(unserved_home, jdk)).java(*QUICK_START, *options, "Unnamed", *arguments)

    assert ran.returncode == 0, ran.stderr
    assert ran.stdout.startswith(f"{algorithm}: accepted: ")
    assert "no daemon serves the HSM" in ran.stdout.splitlines()[0]


def unnamed(kind: str, algorithm: str) -> Any:
    return java(FACTORIES[kind]).getInstance(algorithm)


def p256(**private: Any) -> Any:
    return pair_attributes(attributes(EC_PARAMS=curve("EC_CURVE_PRIME256")), attributes(**private))


def is_in_hsm(key: Any) -> bool:
    return str(key.getClass().getName()).startswith(PROVIDER)


@contextmanager
def without_login(jvm: Jvm, position: int) -> Iterator[Any]:
    """Replace the registered provider with one that nobody is logged in to."""
    security = java("java.security.Security")
    provider = new_provider()
    security.removeProvider(HSM)
    security.insertProviderAt(provider, position)
    try:
        yield provider
    finally:
        security.removeProvider(HSM)
        security.addProvider(jvm.registered)


@contextmanager
def logged_warnings() -> Iterator[Any]:
    """Collect the provider's log in a stream, which is complete after the block."""
    stream = java("java.io.ByteArrayOutputStream")()
    handler = java("java.util.logging.StreamHandler")(stream, java("java.util.logging.SimpleFormatter")())
    logger = java("io.hsmbridge.engine.Log").LOGGER
    logger.addHandler(handler)
    try:
        yield stream
    finally:
        logger.removeHandler(handler)
        handler.close()


@pytest.mark.parametrize("position", [FIRST, LAST])
def test_generators_wait_for_the_login(jvm, new_user_name, position):
    with without_login(jvm, position) as provider:
        pairs = unnamed("KeyPairGenerator", "EC")
        pairs.initialize(p256())
        secrets = unnamed("KeyGenerator", "AES")
        secrets.init(attributes(SIZE=256))
        with refused(NO_LOGIN):
            pairs.generateKeyPair()
        with refused(NO_LOGIN):
            secrets.generateKey()

        provider.login(None, pin(f"{new_user_name()}:{PASSWORD}"))
        assert is_in_hsm(pairs.generateKeyPair().getPrivate())
        assert is_in_hsm(secrets.generateKey())
        provider.logout()


def test_a_size_after_attributes_stays_in_the_hsm(jvm):
    generator = unnamed("KeyPairGenerator", "EC")
    generator.initialize(p256())

    generator.initialize(384)
    key = generator.generateKeyPair().getPrivate()

    assert is_in_hsm(key)
    assert key.getParams().getOrder().bitLength() == 384


@pytest.mark.parametrize(("position", "exception"), [(FIRST, "java.security.KeyException"), (LAST, NO_LOGIN)])
def test_a_size_after_attributes_never_falls_back_to_software(jvm, position, exception):
    with without_login(jvm, position):
        generator = unnamed("KeyGenerator", "AES")
        generator.init(attributes(SIZE=256))
        generator.init(128)

        with refused(exception, "Log in first"):
            generator.generateKey()


def test_a_key_that_the_hsm_lacks_is_refused_with_the_reason(jvm):
    generator = unnamed("KeyPairGenerator", "RSA")
    public = attributes(MODULUS_BITS=jpype.JInt(1024), PUBLIC_EXPONENT=bytes([1, 0, 1]))
    generator.initialize(pair_attributes(public, attributes()))

    with refused(INVALID_SIZE, "1024"):
        generator.generateKeyPair()


def test_a_later_change_of_the_map_has_no_effect(jvm):
    given = attributes(SIZE=256, LABEL="as initialised")
    generator = unnamed("KeyGenerator", "AES")
    generator.init(given)

    given.putAll(attributes(LABEL="changed"))
    key = generator.generateKey()

    assert '"as initialised"' in str(key)
    key.destroy()


def test_a_name_that_aws_lacks_is_a_finding_once_attributes_need_the_hsm(jvm):
    with recording(jvm.home) as found:
        generator = unnamed("KeyPairGenerator", "EllipticCurve")
        generator.initialize(p256())
        generator.generateKeyPair()

    assert ("short-names", "EllipticCurve") in [(each.name, each.detail) for each in found]


def test_other_parameters_that_the_jdk_refuses_do_not_reach_the_hsm(jvm):
    generator = unnamed("KeyPairGenerator", "EC")

    with refused(INVALID_PARAMETER):
        generator.initialize(java("java.security.spec.ECGenParameterSpec")("secp256k1"))

    generator.initialize(256)
    assert not is_in_hsm(generator.generateKeyPair().getPrivate())


def test_the_jdk_keeps_all_its_curves_after_it_has_refused_one(jvm):
    named = java("java.security.spec.NamedParameterSpec")
    generator = unnamed("KeyPairGenerator", "EdDSA")

    with refused(INVALID_PARAMETER):
        generator.initialize(named.X25519)

    generator.initialize(named.ED448)
    assert generator.generateKeyPair().getPrivate().getParams().getName() == "Ed448"


def test_asking_for_the_provider_first_keeps_the_generator_with_the_jdk(jvm):
    generator = unnamed("KeyPairGenerator", "EC")
    assert generator.getProvider().getName() == "SunEC"

    with refused(INVALID_PARAMETER):
        generator.initialize(p256())


def test_factories_import_attribute_maps_into_the_hsm(jvm):
    private = attributes(EC_PARAMS=curve("EC_CURVE_PRIME256"), VALUE=bytes(range(32)))

    assert is_in_hsm(unnamed("KeyFactory", "EC").generatePrivate(private))
    assert is_in_hsm(unnamed("SecretKeyFactory", "DESede").generateSecret(attributes(VALUE=bytes(range(24)))))


@pytest.mark.parametrize(
    ("kind", "algorithm", "method"),
    [("KeyFactory", "EC", "generatePrivate"), ("SecretKeyFactory", "DESede", "generateSecret")],
)
def test_a_factory_logs_the_reason_that_jca_drops(jvm, kind, algorithm, method):
    key = attributes(VALUE=bytes(range(24)))
    if algorithm == "EC":
        key.putAll(attributes(EC_PARAMS=curve("EC_CURVE_PRIME256")))

    with without_login(jvm, LAST), logged_warnings() as log, refused(INVALID_SPEC):
        getattr(unnamed(kind, algorithm), method)(key)

    assert "CloudHSM has refused a key: Log in first" in str(log.toString())


def test_a_factory_logs_nothing_about_keys_for_other_providers(jvm):
    damaged = java("java.security.spec.X509EncodedKeySpec")(b"no key")

    with logged_warnings() as log, refused(INVALID_SPEC):
        unnamed("KeyFactory", "EC").generatePublic(damaged)

    assert log.size() == 0
