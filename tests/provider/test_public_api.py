"""The public classes, as programs that were written for the real ones name them."""

from typing import Any

from provider.compatibility import is_public, public_classes
from provider.jca import java

JCE = "com.amazonaws.cloudhsm.jce"
P = f"{JCE}.provider"
A = f"{JCE}.provider.attributes"
X = f"{JCE}.jni.exception"
MAP = f"{A}.KeyAttributesMap"
PAIR = f"{A}.KeyPairAttributesMap"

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
