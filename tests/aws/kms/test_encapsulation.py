"""ML-KEM with KMS keys, beyond what the facts show."""

import subprocess
from functools import partial
from pathlib import Path

from aws.kms.calls import NOTHING, decapsulate, encapsulate, new_key, refused
from aws.strict import recording
from bridge.aws.kms import quotas
from bridge.engine.findings.strict_mode import Strictness
from support.jdk_choice import jdks
from support.needs import needs
from support.short_lived import QUICK_START

USAGE = "ENCAPSULATE_DECAPSULATE"


@needs("jdk24+")
def test_the_jdk_encapsulates_to_the_public_key(kms):
    """JDK 24 is the first that has ML-KEM."""
    keys = [new_key(kms, spec, USAGE) for spec in ("ML_KEM_768", "ML_KEM_1024")]
    public = [kms.get_public_key(KeyId=key)["PublicKey"].hex() for key in keys]
    command = [
        str(jdks()[-1] / "bin" / "java"),
        *QUICK_START,
        str(Path(__file__).with_name("Encapsulate.java")),
        *public,
    ]
    lines = subprocess.run(command, check=True, capture_output=True, text=True).stdout.splitlines()
    for key, line in zip(keys, lines, strict=True):
        secret, blob = map(bytes.fromhex, line.split())
        assert decapsulate(kms, key, blob) == secret


def test_a_disabled_key_does_not_decapsulate(kms):
    key = new_key(kms, "ML_KEM_768", USAGE)
    kms.disable_key(KeyId=key)
    with refused("DisabledException"):
        decapsulate(kms, key)


def test_a_replica_decapsulates_by_its_alias_after_a_restart(region, kms):
    key = new_key(kms, "ML_KEM_1024", USAGE, MultiRegion=True)
    there = region.client("kms", "eu-west-1")
    kms.replicate_key(KeyId=key, ReplicaRegion="eu-west-1")
    for client in (kms, there):
        client.create_alias(AliasName="alias/shared", TargetKeyId=key)
    secret, blob = encapsulate(kms, "alias/shared")
    region.service.close()
    assert decapsulate(there, "alias/shared", blob) == secret


def test_a_grant_allows_its_own_operations(region, kms):
    key = new_key(kms, "ML_KEM_768", USAGE, MultiRegion=True)
    bob = region.client("kms", user="bob", policy=NOTHING)
    grant = partial(kms.create_grant, KeyId=key, GranteePrincipal="arn:aws:iam::111122223333:user/bob")
    secret, blob = encapsulate(bob, key, GrantTokens=[grant(Operations=["Encapsulate", "GetPublicKey"])["GrantToken"]])
    with refused("AccessDeniedException", "kms:Decapsulate"):
        decapsulate(bob, key, blob)
    assert decapsulate(bob, key, blob, GrantTokens=[grant(Operations=["Decapsulate"])["GrantToken"]]) == secret


def test_the_quota_is_not_that_of_ml_dsa(region, kms, monkeypatch):
    monkeypatch.setitem(quotas._RATES, "ML_KEM", 1)
    key = new_key(kms, "ML_KEM_768", USAGE)
    signing = new_key(kms, "ML_DSA_44", "SIGN_VERIFY")
    with recording(region, Strictness.LIMITS):
        kms.sign(KeyId=signing, Message=b"x", SigningAlgorithm="ML_DSA_SHAKE_256")
        encapsulate(kms, key)
        with refused("ThrottlingException", "kms-rate"):
            decapsulate(kms, key)
