"""Keys and parameters of ECDSA, EdDSA and ML-DSA. tests/wycheproof has the vectors; the storm compares with the JDK."""

from typing import Any

import pytest

from provider.accounts import Jvm
from provider.jca import (
    DATA,
    HSM,
    INVALID_KEY,
    INVALID_PARAMETER,
    SIGNATURE_ERROR,
    generate,
    instance,
    java,
    key_algorithm,
    refused,
    sign,
    signature,
    verifies,
)
from provider.maps import jbytes
from support.jdk_choice import jdks
from support.jvm.runner import Runner, environment_of
from support.needs import needs

MLDSA = ("ML-DSA-44", "ML-DSA-65", "ML-DSA-87")


def new_pair(algorithm: str, name: str | None = None) -> Any:
    one = instance("KeyPairGenerator", algorithm)
    if name is not None:
        one.initialize(java("java.security.spec.NamedParameterSpec")(name))
    return one.generateKeyPair()


@pytest.fixture(scope="module")
def mldsa_pairs(jvm: Jvm) -> dict[str, Any]:
    return {name: new_pair("ML-DSA", name) for name in MLDSA}


def test_ecdsa_accepts_parameters_only_for_the_keys_curve(pairs):
    one = signature("SHA256withECDSA", HSM)
    one.initVerify(pairs["EC"].getPublic())
    one.setParameter(pairs["EC"].getPublic().getParams())
    with refused(INVALID_PARAMETER, "another curve"):
        one.setParameter(generate("EC", "SunEC", 384).getPublic().getParams())
    with refused(INVALID_PARAMETER, "no parameters"):
        one.setParameter(java("javax.crypto.spec.IvParameterSpec")(bytes(8)))


def test_ed448_and_other_keys_are_refused(jvm, pairs):
    other = instance("KeyPairGenerator", "Ed448", "SunEC").generateKeyPair()
    for algorithm in ("Ed25519", "Ed25519ph"):
        one = signature(algorithm, HSM)
        for pair in (other, pairs["EC"], pairs["RSA"]):
            with refused(INVALID_KEY):
                one.initSign(pair.getPrivate())
            with refused(INVALID_KEY):
                one.initVerify(pair.getPublic())


def test_eddsa_accepts_parameters_only_if_they_match_the_name(jvm):
    pair = new_pair("Ed25519")
    specification = java("java.security.spec.EdDSAParameterSpec")
    for algorithm, prehash in [("Ed25519", False), ("Ed25519ph", True)]:
        one = signature(algorithm, HSM)
        one.setParameter(specification(prehash))
        one.initSign(pair.getPrivate())
        for wrong in (specification(not prehash), specification(prehash, jbytes(b"context"))):
            with refused(INVALID_PARAMETER, "without a context"):
                one.setParameter(wrong)
        with refused(INVALID_PARAMETER):
            one.setParameter(java("javax.crypto.spec.IvParameterSpec")(bytes(8)))


def test_external_mu_has_64_bytes(mldsa_pairs):
    pair = mldsa_pairs["ML-DSA-44"]
    signed = sign("ML-DSA", pair.getPrivate(), provider=HSM)
    for length in (0, 63, 65):
        with refused(SIGNATURE_ERROR, "64"):
            sign("ML-DSA-EXTERNAL-MU", pair.getPrivate(), bytes(length), HSM)
        with refused(SIGNATURE_ERROR, "64"):
            verifies("ML-DSA-EXTERNAL-MU", pair.getPublic(), bytes(length), signed, HSM)


def test_named_set_accepts_only_its_own_keys(mldsa_pairs, pairs):
    for name in MLDSA:
        one = signature(name, HSM)
        for other, pair in mldsa_pairs.items():
            if other != name:
                with refused(INVALID_KEY, f"needs a key for {name}"):
                    one.initSign(pair.getPrivate())
                with refused(INVALID_KEY, f"needs a key for {name}"):
                    one.initVerify(pair.getPublic())
        with refused(INVALID_KEY, "needs a key for ML-DSA"):
            one.initSign(pairs["RSA"].getPrivate())
        one.initVerify(mldsa_pairs[name].getPublic())


@pytest.mark.parametrize("algorithm", ["SHA256withRSA", "SHA256withECDSA"])
def test_algorithm_without_parameters_refuses_them_after_update(pairs, algorithm):
    one = signature(algorithm, HSM)
    one.initSign(pairs[key_algorithm(algorithm)].getPrivate())
    one.update(DATA)
    with refused(INVALID_PARAMETER):
        one.setParameter(java("java.security.spec.PSSParameterSpec")(20))


@needs("jdk24+")
def test_ml_dsa_works_with_the_jdks(home, classes):
    """JDK 24 is the first that has ML-DSA. The program also reads the parameters through ``AsymmetricKey``."""
    jdk = jdks()[-1]
    ran = Runner(jdk, environment_of(home, jdk)).program("-cp", str(classes), "MlDsaBothWays")
    assert ran.returncode == 0, ran.stderr
    assert ran.stderr == ""
    assert ran.stdout.splitlines() == [f"ML-DSA-{size} ML-DSA-{size} 24" for size in (44, 65, 87)]
