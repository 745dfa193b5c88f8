"""The public classes, as programs that were written for the real ones name them."""

from pathlib import Path
from typing import Any

import pytest
from conftest import PASSWORDS
from jdk_choice import jdks
from jvm.conftest import Runner, environment_of
from short_lived import compile_java
from transport import over_socket

from bridge.jvm.jdk import release
from provider.conftest import listening
from provider.jca import java
from provider.test_compatibility import is_public, public_classes

JCE = "com.amazonaws.cloudhsm.jce"
P, A, X = f"{JCE}.provider", f"{JCE}.provider.attributes", f"{JCE}.jni.exception"
MAP, PAIR = f"{A}.KeyAttributesMap", f"{A}.KeyPairAttributesMap"

SUPERTYPES = {
    f"{P}.CloudHsmProvider": ["java.security.AuthProvider"],
    f"{P}.KeyStoreWithAttributes": ["java.security.KeyStore"],
    MAP: ["java.security.spec.AlgorithmParameterSpec", "java.security.spec.KeySpec"],
    PAIR: ["java.security.spec.AlgorithmParameterSpec"],
    f"{A}.KeyReferenceSpec": ["java.security.spec.KeySpec"],
    f"{P}.AesCmacKdfParameterSpec": ["java.security.spec.KeySpec"],
    f"{P}.spec.EcdhWithX963KdfParamSpec": ["java.security.spec.AlgorithmParameterSpec"],
    f"{P}.authentication.AuthenticationStrategyCallback": ["javax.security.auth.callback.Callback"],
    f"{X}.AuthenticationException": ["java.lang.RuntimeException"],
    f"{X}.InternalException": ["java.lang.RuntimeException"],
    f"{X}.ProviderException": ["java.lang.RuntimeException"],
    f"{X}.AttributeException": ["java.lang.RuntimeException"],
    f"{X}.KeyUsageException": ["java.lang.RuntimeException"],
    f"{X}.AccountAlreadyLoggedInException": ["javax.security.auth.login.LoginException"],
    f"{X}.AccountLockedException": ["javax.security.auth.login.LoginException"],
    f"{X}.FailedLoginException": ["javax.security.auth.login.LoginException"],
    f"{X}.AddAttributeException": ["java.lang.Exception"],
    f"{X}.ProviderInitializationException": ["java.lang.Exception"],
}


def names(types: Any) -> tuple[str, ...]:
    return tuple(str(one.getName()) for one in types)


def test_public_classes_have_the_supertypes_of_aws(jvm):
    for owner, supertypes in SUPERTYPES.items():
        for name in supertypes:
            assert java(name).class_.isAssignableFrom(java(owner).class_), (owner, name)


def test_public_methods_use_no_internal_types(jvm):
    for owner in public_classes().values():
        for method in owner.getDeclaredMethods():
            if is_public(method):
                for used in (*names(method.getParameterTypes()), str(method.getReturnType().getName())):
                    assert "io.hsmbridge" not in used, method


def test_program_that_uses_the_whole_api_compiles_for_java_8(tmp_path):
    source = Path(__file__).parent / "java" / "Caller.java"
    compile_java([source], tmp_path, "-source", "8", "-target", "8", "-Xlint:-options", "-proc:none")
    assert (tmp_path / "Caller.class").exists()


@pytest.mark.parametrize("jdk", jdks(), ids=lambda jdk: f"jdk{release(jdk)}")
def test_program_that_uses_the_whole_api_runs(jdk, unserved_home, classes):
    home = unserved_home
    environment = {k: v for k, v in environment_of(home, jdk).items() if k not in ("HSM_USER", "HSM_PASSWORD")}
    with listening(home, {"caller": home}) as (server, client):
        host, port = server
        ran = Runner(jdk, environment | client).program(
            "-cp", str(classes), "Caller",
            "alice", PASSWORDS["alice"].decode(), host, str(port), str(home / "certs" / "ca.crt"),
        )  # fmt: skip
    # The program wants the log on its terminal; a host's engine writes none.
    assert (ran.returncode, "Connected to" in ran.stderr) == (0, over_socket()), ran.stderr
    assert over_socket() or not ran.stderr
    assert ran.stdout.splitlines() == [
        "true",
        "true",
        "logged in already",
        "logged in already",
        "true 65537",
        "null true",
        "true",
        "true",
        "true 1 null",
        "AES DESEDE EC GENERIC_SECRET RSA MLDSA",
    ]
