"""Several providers at once, each with its own cluster and login (user guide, "java-lib-configs-multi")."""

import re
from collections.abc import Callable, Iterator
from typing import Any

import jpype
import pytest

from provider.accounts import PASSWORD, Jvm, new_provider
from provider.jca import DATA, EXCEPTIONS, INVALID_KEY, generate, instance, java, pin, refused, sign, verifies
from support.transport import over_socket

pytestmark = pytest.mark.both_transports

PROVIDER = "com.amazonaws.cloudhsm.jce.provider"
ILLEGAL = "java.lang.IllegalArgumentException"


def builder(name: str) -> Any:
    return java(f"{PROVIDER}.{name}").builder()


def config(jvm: Jvm, identifier: str | None) -> Any:
    """Return a configuration with everything that the documentation's sample sets."""
    option = java(f"{PROVIDER}.OptionalParameters").VALIDATE_KEY_AT_INIT
    host, port = jvm.server
    server = builder("CloudHsmServer").withHostIP(host).withPort(port).build()
    cluster = builder("CloudHsmCluster").withClusterUniqueIdentifier(identifier).withClusterType("hsm1")
    cluster = cluster.withServer(server).withHsmCAFilePath(str(jvm.authority)).withOptions(option, False)
    logging = builder("CloudHsmLoggingConfig").withLogFile(str(jvm.home / "jce.log")).withLogInterval("daily")
    logging = logging.withLogType("file").withLogLevel("info").build()
    whole = builder("CloudHsmProviderConfig").withClusterType("hsm1").withCluster(cluster.build())
    return whole.withCloudHsmLogging(logging).build()


@pytest.fixture
def add_provider(jvm: Jvm) -> Iterator[Callable[[str | None], Any]]:
    """Make and register providers by their cluster's identifier; they leave the list at the end."""
    security = java("java.security.Security")
    made: list[Any] = []

    def make(identifier: str | None) -> Any:
        made.append(java(f"{PROVIDER}.CloudHsmProvider")(config(jvm, identifier)))
        assert security.addProvider(made[-1]) > 0
        return made[-1]

    yield make
    for provider in made:
        security.removeProvider(provider.getName())


def test_provider_has_the_name_of_its_cluster_and_is_serialised_by_it(jvm, add_provider):
    provider = add_provider("payments")
    assert str(provider).startswith("payments v5018000.0")
    identity = java("java.lang.System").identityHashCode
    assert identity(java("java.rmi.MarshalledObject")(provider).get()) == identity(provider)
    assert any(jvm.home.glob("jce.log*")) == over_socket(), "a host's engine writes no log"


def test_provider_without_identifier_has_a_name_of_its_own(add_provider):
    names = {str(add_provider(None).getName()) for _ in range(2)}
    assert len(names) == 2
    assert all(re.fullmatch("CloudHSM-[0-9a-f-]{36}", name) for name in names)


def test_each_provider_has_its_own_login_and_session(add_provider, new_user_name):
    one = add_provider("one")
    two = add_provider("two")
    names = {provider: new_user_name() for provider in (one, two)}
    with refused(f"{EXCEPTIONS}.AuthenticationException", "Log in first"):
        generate("EC", "one")
    for provider, name in names.items():
        provider.login(None, pin(f"{name}:{PASSWORD}"))
    pair = generate("EC", "one")
    signed = sign("SHA256withECDSA", pair.getPrivate(), provider="one")
    assert verifies("SHA256withECDSA", pair.getPublic(), DATA, signed, "one")
    with refused(INVALID_KEY, "another provider instance"):
        sign("SHA256withECDSA", pair.getPrivate(), provider="two")
    two.logout()
    assert sign("SHA256withECDSA", pair.getPrivate(), provider="one")
    one.logout()


def test_default_providers_of_one_user_share_their_keys(jvm, new_user_name):
    name = new_user_name()
    other_name = new_user_name()
    one = new_provider()
    two = new_provider()
    other = new_provider()
    for provider, user in ((one, name), (two, name.upper()), (other, other_name)):
        provider.login(None, pin(f"{user}:{PASSWORD}"))
    pair = generate("EC", one)
    signed = sign("SHA256withECDSA", pair.getPrivate(), provider=two)
    assert verifies("SHA256withECDSA", pair.getPublic(), DATA, signed, two)
    secrets = [instance("KeyGenerator", "AES", provider).generateKey() for provider in (one, two)]
    wrapping = instance("Cipher", "AESWrap", two)
    wrapping.init(3, secrets[0])
    assert len(wrapping.wrap(secrets[1])) == 40
    with refused(INVALID_KEY, "another provider instance"):
        sign("SHA256withECDSA", pair.getPrivate(), provider=other)

    one.logout()
    with refused(f"{EXCEPTIONS}.AuthenticationException", "Log in first"):
        generate("EC", one)
    wrapping.init(3, secrets[1])
    assert len(wrapping.wrap(secrets[1])) == 40
    one.login(None, pin(f"{other_name}:{PASSWORD}"))
    assert sign("SHA256withECDSA", generate("EC", one).getPrivate(), provider=other)
    for provider in (one, two, other):
        provider.logout()
        with refused("javax.security.auth.login.LoginException"):
            provider.logout()


def test_without_a_name_jca_takes_the_provider_of_the_key(add_provider, new_user_name):
    pairs = {}
    for name in ("one", "two"):
        add_provider(name).login(None, pin(f"{new_user_name()}:{PASSWORD}"))
        pairs[name] = generate("EC", name)
    for name, pair in pairs.items():
        one = java("java.security.Signature").getInstance("SHA256withECDSA")
        one.initSign(pair.getPrivate())
        assert one.getProvider().getName() == name


@pytest.mark.parametrize(
    ("action", "texts"),
    [
        (lambda: builder("CloudHsmProviderConfig").build(), ["withCluster"]),
        (lambda: builder("CloudHsmProviderConfig").withCluster(None).build(), ["withCluster"]),
        (lambda: builder("CloudHsmServer").build(), ["withHostIP"]),
        (lambda: builder("CloudHsmServer").withHostIP(" "), ["withHostIP"]),
        (lambda: builder("CloudHsmServer").withPort(0), ["withPort", "not 0"]),
        (lambda: builder("CloudHsmServer").withPort(65536), ["withPort", "not 65536"]),
        (lambda: builder("CloudHsmCluster").withClusterUniqueIdentifier(""), ["withClusterUniqueIdentifier"]),
        (lambda: builder("CloudHsmCluster").withClusterType(" "), ["withClusterType"]),
        (lambda: builder("CloudHsmCluster").withHsmCAFilePath("ca.crt"), ["withHsmCAFilePath", '"ca.crt"']),
        (lambda: with_option("yes"), ["VALIDATE_KEY_AT_INIT", '"yes"']),
        (lambda: builder("CloudHsmLoggingConfig").withLogLevel("loud"), ["withLogLevel", '"loud"', "debug"]),
        (lambda: builder("CloudHsmLoggingConfig").withLogType("tape"), ["withLogType", '"tape"', "file, term"]),
        (lambda: builder("CloudHsmLoggingConfig").withLogInterval("yearly"), ["withLogInterval", "daily"]),
    ],
)
def test_builders_refuse_invalid_values(jvm, action, texts):
    with refused(ILLEGAL, *texts):
        action()


def with_option(value: Any) -> Any:
    option = java(f"{PROVIDER}.OptionalParameters").VALIDATE_KEY_AT_INIT
    return builder("CloudHsmCluster").withOptions(option, jpype.JObject(value, java("java.lang.Object")))


def test_builders_keep_values_and_accept_null(jvm):
    cluster = config(jvm, "c").getCluster()
    assert cluster.getClusterUniqueIdentifier() == "c"
    assert [(str(s.getHostIP()), s.getPort()) for s in cluster.getServers()] == [jvm.server]
    assert str(cluster.getOptions()) == "{VALIDATE_KEY_AT_INIT=false}"
    assert with_option(java("java.lang.Boolean").TRUE).build().getOptions().size() == 1
    empty = builder("CloudHsmCluster").withServer(None).withHsmCAFilePath(None).withClusterUniqueIdentifier(None)
    assert empty.build().getServers().isEmpty()
    assert builder("CloudHsmServer").withHostIP("::1").build().getPort() == 2223
    logging = builder("CloudHsmLoggingConfig").withLogFile(None).withLogLevel(None).withLogType(None)
    assert logging.withLogInterval(None).build().getLogFile() is None
    with refused("java.lang.NullPointerException", "config is null"):
        java(f"{PROVIDER}.CloudHsmProvider")(None)


@pytest.mark.parametrize("kind", ["hsm1", "hsm2m"])
def test_both_cluster_types_are_accepted(jvm, kind):
    cluster = builder("CloudHsmCluster").withClusterUniqueIdentifier("one").withClusterType(kind).build()
    config = builder("CloudHsmProviderConfig").withCluster(cluster).build()
    assert java("com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider")(config).getName() == "one"
