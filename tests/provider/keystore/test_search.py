"""``KeyStoreWithAttributes``: keys by their attributes and by key reference."""

from typing import Any

import jpype
import pytest

from provider.accounts import Account, new_provider
from provider.jca import EXCEPTIONS, HSM, INVALID_SPEC, KEYSTORE_ERROR, generate, instance, java, new_helper, refused
from provider.maps import PROVIDER, attributes, choice, open_store
from support.engine.samples import new_aes

ATTRIBUTES = f"{PROVIDER}.attributes"
STORE = "com.amazonaws.cloudhsm.jce.provider.KeyStoreWithAttributes"


@pytest.fixture
def store(account: Account) -> Any:
    """A loaded keystore of the account's."""
    return open_store(account.provider)


def reference(handle: int) -> Any:
    return java(f"{ATTRIBUTES}.KeyReferenceSpec").getInstance(handle)


def labels(keys: Any) -> list[str]:
    return [str(key.toString()).split('"')[1] for key in keys]


def test_get_instance_accepts_every_spelling(account):
    for store in (
        java(STORE).getInstance("CloudHSM"),
        java(STORE).getInstance("CLOUDHSM"),
        java(STORE).getInstance("cloudhsm", "CloudHSM"),
        java(STORE).getInstance("CloudHSM", account.provider),
    ):
        assert isinstance(store, java("java.security.KeyStore"))
        assert store.getProvider().getName() == HSM
        store.load(None, None)
        assert store.size() >= 0


def test_ed25519_keys_are_ec_keys(account, store):
    edwards = generate("Ed25519", account.provider, 255).getPrivate()
    nist = generate("EC", account.provider).getPrivate()
    instance("KeyGenerator", "AES", account.provider).generateKey()
    generate("RSA", account.provider)

    def private_keys(key_type: str, **more: Any) -> list[Any]:
        private = choice("ObjectClassType", "PRIVATE_KEY")
        return list(store.getKeys(attributes(KEY_TYPE=choice("KeyType", key_type), OBJECT_CLASS=private, **more)))

    assert private_keys("EC") == [edwards, nist]
    assert private_keys("EC", EC_PARAMS=java(f"{ATTRIBUTES}.EcParams").EC_CURVE_ED25519) == [edwards]
    assert private_keys("EC_EDWARDS") == [edwards]


def test_other_types_and_providers_are_refused(account):
    with refused(KEYSTORE_ERROR, "No registered provider", "PKCS12"):
        java(STORE).getInstance("PKCS12")
    with refused(KEYSTORE_ERROR, "SUN", "CloudHsmProvider"):
        java(STORE).getInstance("PKCS12", "SUN")
    with refused("java.security.NoSuchProviderException", "nobody"):
        java(STORE).getInstance("CloudHSM", "nobody")
    for missing in (
        jpype.JObject(None, java("java.lang.String")),
        jpype.JObject(None, java("java.security.Provider")),
        "",
    ):
        with refused("java.lang.IllegalArgumentException", "missing provider"):
            java(STORE).getInstance("CloudHSM", missing)


def test_keystore_that_is_not_loaded_is_refused(account):
    store = java(STORE).getInstance(HSM, account.provider)
    for search, argument in ((store.getKey, attributes()), (store.getKeys, attributes()), (store.getKeys, None)):
        with refused(KEYSTORE_ERROR):
            search(argument)


def test_session_keys_and_token_keys_are_found(account, store):
    key = instance("KeyGenerator", "AES", account.provider).generateKey()
    new_aes(account.session, LABEL="kept", TOKEN=True)
    # Public keys of other users are seen too.
    secret = choice("ObjectClassType", "SECRET_KEY")
    assert store.getKey(attributes(OBJECT_CLASS=secret, TOKEN=False)).equals(key)
    assert labels([store.getKey(attributes(OBJECT_CLASS=secret, TOKEN=True))]) == ["kept"]
    assert len(store.getKeys(attributes(OBJECT_CLASS=secret))) == 2
    for everything in (store.getKeys(attributes()), store.getKeys(None)):
        assert everything.containsAll(store.getKeys(attributes(OBJECT_CLASS=secret)))


def test_class_files_for_older_jars_find_their_method(account, store):
    """A method handle is resolved as a call in a class file is."""
    key = instance("KeyGenerator", "AES", account.provider).generateKey()
    template = attributes(OBJECT_CLASS=choice("ObjectClassType", "SECRET_KEY"))
    descriptor = java("java.lang.invoke.MethodType").methodType(java("java.security.Key"), template.getClass())

    method = java("java.lang.invoke.MethodHandles").publicLookup().findVirtual(java(STORE), "getKey", descriptor)

    assert method.invokeWithArguments(store, template).equals(key)


def test_only_that_method_is_a_bridge(jvm):
    """Mockito does not intercept a bridge, so a stub and a call match whichever jar each was compiled against."""
    bridges = [method for method in java(STORE).class_.getDeclaredMethods() if method.isBridge()]

    assert [(str(each.getName()), each.isSynthetic()) for each in bridges] == [("getKey", True)]
    assert str(bridges[0].getParameterTypes()[0].getSimpleName()) == "KeyAttributesMap"


def test_no_match_gives_null_or_an_empty_list(store):
    assert store.getKey(attributes(LABEL="none")) is None
    assert list(store.getKeys(attributes(LABEL="none"))) == []
    assert store.getKey(reference(1)) is None
    assert store.getKey(reference(-1)) is None


def test_all_given_attributes_must_be_equal(account, store):
    pair = generate("EC", account.provider)
    for label in ("one", "two"):
        new_aes(account.session, LABEL=label, TOKEN=True)
    types = java(f"{ATTRIBUTES}.KeyType")
    classes = java(f"{ATTRIBUTES}.ObjectClassType")
    assert labels(store.getKeys(attributes(KEY_TYPE=types.AES))) == ["one", "two"]
    assert labels(store.getKeys(attributes(KEY_TYPE=types.AES, LABEL="two"))) == ["two"]
    in_session = False
    assert len(store.getKeys(attributes(KEY_TYPE=types.EC, TOKEN=in_session))) == 2
    assert store.getKey(attributes(OBJECT_CLASS=classes.PRIVATE_KEY)).equals(pair.getPrivate())
    assert store.getKey(attributes(OBJECT_CLASS=classes.PUBLIC_KEY, TOKEN=in_session)).equals(pair.getPublic())
    assert list(store.getKeys(attributes(KEY_TYPE=types.RSA))) == []
    assert len(store.getKeys(attributes(LOCAL=True, TOKEN=in_session))) == 2
    assert len(store.getKeys(attributes(SIZE=256))) == 2


def test_ids_may_be_bytes_or_text(account, store):
    new_aes(account.session, LABEL="named", TOKEN=True, ID=b"id")
    for spelling in ("id", b"id"):
        assert labels(store.getKeys(attributes(ID=spelling))) == ["named"]


def test_public_numbers_find_both_keys_of_a_pair(account, store):
    rsa = generate("RSA", account.provider)
    ec = generate("EC", account.provider)
    modulus = rsa.getPublic().getModulus().toByteArray()
    assert modulus[0] == 0
    assert len(store.getKeys(attributes(MODULUS=modulus))) == 2
    point = ec.getPublic().getW()
    curve = java(f"{ATTRIBUTES}.EcParams").EC_CURVE_PRIME256
    assert store.getKeys(attributes(EC_POINT=point, EC_PARAMS=curve)).contains(ec.getPublic())
    parameters = ec.getPublic().getParams()
    assert store.getKeys(attributes(EC_POINT=point, EC_PARAMS=parameters)).contains(ec.getPublic())
    with refused(INVALID_SPEC, "EC_POINT needs EC_PARAMS"):
        store.getKeys(attributes(EC_POINT=point))
    wide = java("java.security.spec.ECPoint")(rsa.getPublic().getModulus(), point.getAffineY())
    with refused(INVALID_SPEC, "EC_POINT", "secp256r1"):
        store.getKeys(attributes(EC_POINT=wide, EC_PARAMS=curve))


def test_points_need_no_factory_of_another_provider(account, store, classes):
    """Some take only their own curves, or write a curve's parameters instead of its name."""
    public = generate("EC", account.provider).getPublic()
    edwards = generate("Ed25519", account.provider, 255).getPublic()
    point = public.getW()
    curve = public.getParams()
    edwards_point = edwards.getPoint()
    other = new_helper(classes, "OtherCurves")
    security = java("java.security.Security")
    security.insertProviderAt(other, 1)
    try:
        assert public.getW().equals(point)
        assert edwards.getPoint().getY().equals(edwards_point.getY())
        assert store.getKeys(attributes(EC_POINT=point, EC_PARAMS=curve)).contains(public)
        spec = java("java.security.spec.ECPublicKeySpec")(point, curve)
        for given in (spec, attributes(EC_POINT=point, EC_PARAMS=curve)):
            assert instance("KeyFactory", "EC", account.provider).generatePublic(given) == public
    finally:
        security.removeProvider("OtherCurves")


@pytest.mark.parametrize("name", ["VALUE", "PRIVATE_EXPONENT", "PRIME_P", "CRT_COEFFICIENT"])
def test_search_by_secret_parts_is_refused(store, name):
    with refused(INVALID_SPEC, f"cannot be searched by {name}"):
        store.getKey(attributes(**{name: b"1"}))


def test_specifications_of_another_kind_are_refused(store):
    with refused(INVALID_SPEC, "SecretKeySpec", "KeyReferenceSpec"):
        store.getKey(java("javax.crypto.spec.SecretKeySpec")(bytes(16), "AES"))
    with refused(INVALID_SPEC, "null"):
        store.getKey(jpype.JObject(None, java("java.security.spec.KeySpec")))
    with refused(INVALID_SPEC, "SIZE"):
        store.getKeys(attributes(SIZE=7))


def test_get_key_refuses_several_matches(account, store):
    for _ in range(3):
        new_aes(account.session, LABEL="same", TOKEN=True)
    text = "KeyStore should return only one key for the provided attributes {LABEL=same}, but 3"
    with refused("java.security.UnrecoverableKeyException", text, "getKeys"):
        store.getKey(attributes(LABEL="same"))
    assert labels(store.getKeys(attributes(LABEL="same"))) == ["same"] * 3


def test_key_reference_finds_session_and_token_keys(account, store):
    token = new_aes(account.session, LABEL="kept", TOKEN=True)
    assert labels([store.getKey(reference(token))]) == ["kept"]
    key = instance("KeyGenerator", "AES", account.provider).generateKey()
    handle = int(str(key.toString()).rpartition("0x")[2].rstrip(")"), 16)
    assert store.getKey(reference(handle)).equals(key)
    key.destroy()
    assert store.getKey(reference(handle)) is None


def test_search_needs_a_login(jvm):
    store = open_store(new_provider())
    for search, argument in (
        (store.getKeys, attributes()),
        (store.getKey, attributes()),
        (store.getKey, reference(0x40000)),
    ):
        with refused(f"{EXCEPTIONS}.AuthenticationException", "Log in first"):
            search(argument)
