"""The keys and parameters that a cipher accepts, and the life of imported software keys."""

from collections.abc import Callable, Iterator
from typing import Any

import pytest

from provider.accounts import PASSWORD, Jvm
from provider.cipher.ciphers import (
    AES_WRAP,
    DECRYPT,
    ENCRYPT,
    GCM,
    RSA,
    RSA_AES_WRAP,
    SECRET_KEY,
    SOME_BLOCKS,
    UNSUPPORTED,
    UNWRAP,
    WRAP,
    begin,
    block,
    cipher,
    decrypt,
    encrypt,
    gcm,
    import_by_unwrap,
    iv,
    iv_for,
    noise,
    oaep,
    secret,
)
from provider.jca import INVALID_KEY, INVALID_PARAMETER, api_exception, instance, java, pin, refused
from provider.maps import all_keys, attributes
from support.users import log_in

pytestmark = pytest.mark.usefixtures("jvm")
SOME = [*SOME_BLOCKS, GCM, AES_WRAP[0], RSA[0], RSA[2], RSA_AES_WRAP[0]]
ALL = pytest.mark.parametrize("transformation", SOME)


def modes_of(transformation: str) -> set[int]:
    """Return the modes that the user guide's table has."""
    if "Wrap" in transformation:
        return {WRAP, UNWRAP}
    whole = transformation == GCM or (transformation in RSA and "NoPadding" not in transformation)
    return {ENCRYPT, DECRYPT, WRAP, UNWRAP} if whole else {ENCRYPT, DECRYPT}


def key_for(transformation: str, mode: int, pairs: dict[str, Any]) -> Any:
    if transformation.startswith("RSA"):
        return pairs["RSA"].getPublic() if mode in (ENCRYPT, WRAP) else pairs["RSA"].getPrivate()
    return secret(noise(24), "DESede" if transformation.startswith("DESede") else "AES")


def spec_of(transformation: str) -> Any:
    return gcm(bytes(12)) if transformation == GCM else iv_for(transformation)


@ALL
def test_keys_of_another_algorithm_are_refused(transformation, pairs):
    others = [
        secret(noise(16), "Blowfish"),
        secret(noise(16), "HmacSHA256"),
        pairs["EC"].getPublic(),
        pairs["EC"].getPrivate(),
    ]
    others.append(secret(noise(24), "AES" if not transformation.startswith("AES") else "DESede"))
    others.append(import_by_unwrap(noise(16), "GenericSecret"))
    for mode in modes_of(transformation):
        for key in others:
            with refused(INVALID_KEY, transformation, "needs a "):
                cipher(transformation, mode, key, spec_of(transformation))
        null = java("java.security.Key")
        with refused(INVALID_KEY, "not null"):
            instance("Cipher", transformation).init(mode, null @ None)


def test_operations_fail_after_logout(account):
    key = import_by_unwrap(noise(16), provider=account.provider)
    one = cipher(GCM, ENCRYPT, key, provider=account.provider)
    wrapping = cipher("AESWrap/ECB/NoPadding", WRAP, secret(noise(16)), provider=account.provider)
    unwrapping = cipher("AESWrap/ECB/NoPadding", UNWRAP, secret(noise(16)), provider=account.provider)
    account.provider.logout()
    acts: list[Callable[[], object]] = [
        lambda: one.doFinal(b"data"),
        lambda: wrapping.wrap(key),
        lambda: unwrapping.unwrap(bytes(24), "AES", SECRET_KEY),
        lambda: cipher(GCM, ENCRYPT, secret(noise(16)), provider=account.provider),
        lambda: cipher("AES/CBC/NoPadding", ENCRYPT, secret(noise(16)), provider=account.provider),
    ]
    for act in acts:
        with pytest.raises(api_exception("AuthenticationException")) as caught:
            act()
        assert caught.value.getCloudHsmExceptionCause() == api_exception("AuthenticationExceptionCause").UNAUTHENTICATED
    account.provider.login(None, pin(f"{account.name}:{PASSWORD}"))


def test_key_of_another_provider_instance_is_refused(account):
    key = import_by_unwrap(noise(16), provider=account.provider)
    with refused(INVALID_KEY, "another provider instance"):
        cipher(GCM, ENCRYPT, key)
    one = cipher("AESWrap/ECB/NoPadding", WRAP, secret(noise(16)))
    with refused(INVALID_KEY, "another provider instance"):
        one.wrap(key)


def test_public_key_of_another_provider_instance_works(account, pairs):
    encrypted = encrypt("RSA/ECB/OAEPPadding", pairs["RSA"].getPublic(), b"data", provider=account.provider)
    assert decrypt("RSA/ECB/OAEPPadding", pairs["RSA"].getPrivate(), encrypted) == b"data"


@pytest.mark.parametrize("transformation", ["AES/CBC/PKCS5Padding", "DESede/ECB/NoPadding", GCM])
@pytest.mark.parametrize(("mode", "flag"), [(ENCRYPT, "ENCRYPT"), (DECRYPT, "DECRYPT")])
def test_key_without_the_flag_is_refused_on_use(transformation, mode, flag):
    key = import_by_unwrap(
        noise(24), transformation.split("/")[0], spec=attributes(**{flag: False, "LABEL": "useless"})
    )
    one = cipher(transformation, mode, key, spec_of(transformation))
    usage = "com.amazonaws.cloudhsm.jce.jni.exception.KeyUsageException"
    for data in ([noise(32)], []):
        with refused(usage, "An attempt has been made to use a key for a cryptographic purpose", flag, "useless"):
            one.doFinal(*data)
    if transformation != GCM:
        with refused(usage, flag):
            one.update(noise(32))


@pytest.fixture
def without_implicit_import(jvm: Jvm) -> Iterator[None]:
    """Switch the implicit import of the HSM off, and on again."""
    admin = log_in(jvm.hsm, "admin")
    admin.configure(implicit_import=False)
    yield
    admin.configure(implicit_import=True)
    admin.close()


@pytest.mark.usefixtures("without_implicit_import")
def test_software_keys_need_implicit_import(account, software_pairs):
    name = "RSA/ECB/OAEPPadding"
    provider = account.provider
    with refused(INVALID_KEY, "implicit import is switched off", "SecretKeyFactory"):
        cipher(GCM, ENCRYPT, secret(noise(16)), provider=provider)
    with refused(INVALID_KEY, "implicit import is switched off"):
        cipher(name, DECRYPT, software_pairs["RSA"].getPrivate(), provider=provider)
    encrypted = encrypt(name, software_pairs["RSA"].getPublic(), b"data", provider=provider)
    assert decrypt(name, software_pairs["RSA"].getPrivate(), encrypted, oaep("SHA-1"), "SunJCE") == b"data"


@pytest.mark.parametrize("transformation", [name for name in SOME_BLOCKS if "ECB" not in name])
@pytest.mark.parametrize("mode", [ENCRYPT, DECRYPT])
def test_iv_must_have_the_block_size(transformation, mode):
    algorithm = transformation.split("/")[0]
    size = block(transformation)
    for length in (0, size - 1, size + 1, 24):
        with refused(INVALID_PARAMETER, f"must be {size} bytes"):
            cipher(transformation, mode, secret(noise(24), algorithm), iv(bytes(length)))
    with refused(INVALID_PARAMETER, "takes an IvParameterSpec"):
        cipher(transformation, mode, secret(noise(24), algorithm), gcm(bytes(16)))


@pytest.mark.parametrize("transformation", [name for name in SOME_BLOCKS if "ECB" not in name])
def test_decryption_needs_an_iv(transformation):
    algorithm = transformation.split("/")[0]
    with refused(INVALID_KEY, "Parameters missing"):
        cipher(transformation, DECRYPT, secret(noise(24), algorithm))
    none = java("java.security.spec.AlgorithmParameterSpec") @ None
    with refused(INVALID_PARAMETER, "Parameters missing"):
        cipher(transformation, DECRYPT, secret(noise(24), algorithm), none)


@pytest.mark.parametrize("transformation", [*[name for name in SOME_BLOCKS if "ECB" in name], *AES_WRAP])
def test_ecb_and_key_wrap_take_no_iv_of_the_caller(transformation):
    key = secret(noise(24), transformation.split("/")[0].removesuffix("Wrap"))
    has_default_iv = transformation in ("AESWrap/ECB/NoPadding", "AESWrap/ECB/PKCS5Padding")
    for mode in modes_of(transformation):
        with refused(INVALID_PARAMETER, "only the default IV" if has_default_iv else "no parameters"):
            cipher(transformation, mode, key, iv(bytes(16)))
        encoded = java("java.security.AlgorithmParameters").getInstance("AES")
        encoded.init(iv(bytes(16)))
        with refused(INVALID_PARAMETER, "no parameters"):
            cipher(transformation, mode, key, encoded)


def test_encoded_parameters_of_another_kind_are_refused(pairs):
    encoded = java("java.security.AlgorithmParameters").getInstance("AES")
    encoded.init(iv(bytes(16)))
    with refused(INVALID_PARAMETER, "needs parameters for GCM"):
        cipher(GCM, DECRYPT, secret(noise(24)), encoded)
    with refused(INVALID_PARAMETER, "needs parameters for OAEP"):
        cipher("RSA/ECB/OAEPPadding", ENCRYPT, pairs["RSA"].getPublic(), encoded)
    encoded = java("java.security.AlgorithmParameters").getInstance("OAEP")
    encoded.init(oaep("SHA-1"))
    with refused(INVALID_PARAMETER, "needs parameters for AES"):
        cipher("AES/CBC/NoPadding", ENCRYPT, secret(noise(24)), encoded)


@ALL
def test_attributes_are_only_for_unwrapping(transformation, pairs):
    for mode in modes_of(transformation) - {UNWRAP}:
        with refused(INVALID_PARAMETER, "UNWRAP_MODE only"):
            cipher(transformation, mode, key_for(transformation, mode, pairs), attributes(LABEL="x"))


def test_software_key_is_imported_while_in_use(account):
    one = cipher(GCM, ENCRYPT, secret(noise(16)), provider=account.provider)
    one.doFinal(b"data")
    begin(one, ENCRYPT, secret(noise(24)))
    assert len(all_keys(account.provider)) == 1
    with refused(INVALID_PARAMETER):
        begin(one, DECRYPT, secret(noise(24)), gcm(b""))
    assert all_keys(account.provider) == []


def test_missing_mode_is_refused_with_the_supported_ones():
    with refused(UNSUPPORTED, "AESWrap/ECB/NoPadding does not encrypt; it can wrap keys and unwrap keys."):
        cipher(AES_WRAP[0], ENCRYPT, secret(noise(16)))
