"""Services are found by each of their names. test_compatibility.py checks which services exist."""

from typing import Any

import pytest

from provider.compatibility import services
from provider.jca import FACTORIES, HSM, java


@pytest.mark.parametrize("kind", FACTORIES)
def test_service_is_found_by_all_its_names_in_any_case(jvm, kind):
    factory = java(FACTORIES[kind])
    for name, aliases in services(jvm)[kind].items():
        for spelling in (name, name.upper(), name.lower()):
            assert factory.getInstance(spelling, HSM).getProvider() == jvm.registered
            assert factory.getInstance(spelling, jvm.second).getProvider().equals(jvm.second)
        for alias in aliases:
            for spelling in [alias, f"OID.{alias}"] if alias[0].isdigit() else [alias]:
                # Cipher looks for the mode and the padding in the name of a service.
                expected = alias if kind == "Cipher" and "/" in alias else name
                assert jvm.registered.getService(kind, spelling).getAlgorithm() == expected
                assert factory.getInstance(spelling, HSM).getProvider() == jvm.registered


def test_registered_provider_is_the_last(jvm):
    providers: Any = java("java.security.Security").getProviders()
    assert providers[len(providers) - 1] == jvm.registered
    for kind in ("RSA", "EC"):
        generator = java("java.security.KeyPairGenerator").getInstance(kind)
        assert generator.getProvider().getName() != HSM


def test_names_of_client_sdk_3_are_gone(jvm):
    assert java("java.security.Security").getProvider("Cavium") is None
    assert jvm.registered.getService("KeyStore", "Cavium") is None
    with pytest.raises(java("java.lang.ClassNotFoundException")):
        jvm.registered.getClass().getClassLoader().loadClass("com.cavium.cfm2.LoginManager")
