"""One JVM for all tests of a run that drive the provider from Python, and Java programs for the others."""

import itertools
import os
from collections.abc import Callable, Iterator, Mapping
from contextlib import ExitStack, contextmanager
from pathlib import Path
from typing import Any

import pytest

from bridge.cluster import VARIABLE
from bridge.engine import Attribute, MechanismType, Role
from bridge.engine.keys.attributes import Attributes
from bridge.engine.model.profiles import Mode
from bridge.engine.model.users import new_user
from bridge.jvm import start
from bridge.jvm.host import start_jvm
from bridge.store import create_home, open_home
from provider.accounts import FIPS, PASSWORD, Account, Jvm, daemon_if_needed, new_provider
from provider.counting import Counting
from provider.jca import generate, java, named_provider, pin, software_pair
from provider.quorum_keys import LABEL, NAMES, TWO, QuorumKey, key_by_handle
from support.cli.command import run
from support.engine.approvers import approvers
from support.engine.samples import P256, software_rsa
from support.server.daemon import Daemon, serving, short_home
from support.short_lived import QUICK_KEYSTORES, QUICK_START, compile_java_once
from support.transport import over_socket
from support.users import PASSWORDS

_OPTIONS = (*QUICK_START, *QUICK_KEYSTORES)

CLUSTERS = ("one", "two", "payments", "with keys")
"""Identifiers that mean the default HSM; FIPS means another."""


@pytest.fixture(scope="session")
def fips_home(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """The home of an HSM in FIPS mode."""
    home = tmp_path_factory.mktemp(FIPS) / "home"
    passwords = {name: PASSWORDS[name] for name in ("admin", "alice")}
    create_home(home, admin_password=passwords["admin"], user="alice", password=passwords["alice"], mode=Mode.FIPS)
    return home


@pytest.fixture(scope="session")
def jvm(pristine_home: Path, fips_home: Path) -> Iterator[Jvm]:
    """Start the JVM with alice logged in."""
    with pytest.MonkeyPatch.context() as patch, ExitStack() as stack:
        for name in ("HSM_USER", "HSM_PASSWORD"):
            patch.delenv(name, raising=False)
        home = stack.enter_context(short_home(pristine_home))
        clusters = {FIPS: fips_home, **dict.fromkeys(CLUSTERS, home)}
        server, client = stack.enter_context(listening(home, clusters))
        if over_socket():
            for variable, file in client.items():
                patch.setenv(variable, file)
            registered = start_plainly(home)
        else:
            registered = start(home, "alice", PASSWORDS["alice"].decode(), clusters=clusters, jvm_options=_OPTIONS)
        second = new_provider()
        if over_socket():
            second.login(None, pin(f"alice:{PASSWORDS['alice'].decode()}"))
        hsm = open_home(home)
        yield Jvm(registered, second, hsm, home, server, home / "certs" / "ca.crt")
        hsm.close()


@contextmanager
def listening(home: Path, clusters: Mapping[str, Path]) -> Iterator[tuple[tuple[str, int], dict[str, str]]]:
    """Serve a home and clusters over TLS too, if the tests go through a daemon.

    Yields:
        Host and port for a ``CloudHsmServer``, and the environment that names a client's certificate.
    """
    if not over_socket():
        yield ("10.0.0.1", 2223), {}
        return
    for arguments in (["create"], ["client", "tests", "--out", str(home / "client")]):
        made = run(home, {}, "certs", *arguments)
        assert made.exit_code == 0, made.output
    names = os.pathsep.join(f"{identifier}={folder}" for identifier, folder in clusters.items())
    daemon = Daemon(home, "--listen", "127.0.0.1:0", **{VARIABLE: names})
    with serving(daemon):
        host, _, port = daemon.facts()["listen"][0].rpartition(":")
        files = {"CERT": home / "client" / "client.crt", "KEY": home / "client" / "client.key"}
        yield (host, int(port)), {f"HSMBRIDGE_TLS_{name}": str(file) for name, file in files.items()}


def start_plainly(home: Path) -> Any:
    """Start a JVM without the engine in its process, and register a provider as a program does."""
    start_jvm([*_OPTIONS, f"-Dhsmbridge.home={home}", "-Dhsmbridge.autostart=false"], [], interrupt=False)
    provider = new_provider()
    provider.login(None, pin(f"alice:{PASSWORDS['alice'].decode()}"))
    java("java.security.Security").addProvider(provider)
    return provider


@pytest.fixture
def unserved_home(pristine_home: Path) -> Iterator[Path]:
    """A home of its own for one test, without a daemon."""
    with short_home(pristine_home) as home:
        yield home


@pytest.fixture
def home(unserved_home: Path) -> Iterator[Path]:
    """A home of its own for one test; with a daemon, if the tests go through one."""
    with daemon_if_needed(unserved_home):
        yield unserved_home


@pytest.fixture(scope="session")
def fips_provider(jvm: Jvm) -> Any:
    """A provider with the HSM in FIPS mode, with alice logged in."""
    provider = named_provider(FIPS)
    provider.login(None, pin(f"alice:{PASSWORDS['alice'].decode()}"))
    return provider


@pytest.fixture
def fips(fips_provider: Any) -> Iterator[Any]:
    """The same, registered under the name FIPS for one test."""
    security = java("java.security.Security")
    security.addProvider(fips_provider)
    yield fips_provider
    security.removeProvider(FIPS)


@pytest.fixture
def first_provider(jvm: Jvm) -> Iterator[Any]:
    """A provider that JCA asks before all others; nobody is logged in to it."""
    provider = named_provider("one")
    security = java("java.security.Security")
    security.insertProviderAt(provider, 1)
    yield provider
    security.removeProvider("one")


@pytest.fixture(scope="session")
def classes(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A folder with the compiled programs of this folder and those below it."""
    return compile_java_once(Path(__file__).parent, tmp_path_factory)


@pytest.fixture
def counting(jvm: Jvm, monkeypatch: pytest.MonkeyPatch) -> Counting:
    """Counters of the engine's calls."""
    return Counting(jvm.home, monkeypatch)


@pytest.fixture
def new_user_name(jvm: Jvm) -> Callable[[], str]:
    """Make crypto users with the password PASSWORD."""

    def make() -> str:
        name = f"user{next(_NUMBERS)}"
        with jvm.hsm.transaction() as transaction:
            transaction.put(new_user(Role.CRYPTO_USER, name, PASSWORD.encode()))
        return name

    return make


@pytest.fixture
def account(jvm: Jvm, new_user_name: Callable[[], str]) -> Iterator[Account]:
    """An account for one test; its provider is not registered."""
    name = new_user_name()
    provider = new_provider()
    provider.login(None, pin(f"{name}:{PASSWORD}"))
    session = jvm.hsm.open_session()
    session.login(Role.CRYPTO_USER, name, PASSWORD.encode())
    yield Account(name, provider, session)
    provider.logout()
    # Everybody sees public keys, so that later tests would.
    for handle in session.find({}):
        if session.info(handle).owner == name:
            session.set_attributes(handle, {Attribute.DESTROYABLE: True})
            session.destroy(handle)
    session.close()


@pytest.fixture(scope="session")
def pairs(jvm: Jvm) -> dict[str, Any]:
    """Key pairs of alice's, by algorithm; tests use them and leave them as they are."""
    return {algorithm: generate(algorithm) for algorithm in ("RSA", "EC")}


@pytest.fixture(scope="session")
def software_pairs(jvm: Jvm) -> dict[str, Any]:
    """Key pairs of the JDK's, by algorithm; Java would take long to make one for RSA."""
    return {"RSA": software_pair(software_rsa()), "EC": generate("EC", "SunEC")}


_NUMBERS = itertools.count(1)


@pytest.fixture
def quorum_key(jvm: Jvm, account: Account) -> Iterator[QuorumKey]:
    """A key that the account owns, and three approvers with registered keys."""
    approvers(jvm.hsm, Role.CRYPTO_USER, *NAMES)
    common: Attributes = {Attribute.LABEL: LABEL, Attribute.TOKEN: True}
    public, private = account.session.generate_key_pair(
        MechanismType.EC_KEY_PAIR_GEN, {**common, Attribute.EC_PARAMS: P256}, common, NAMES, TWO
    )
    yield QuorumKey(account, key_by_handle(account, public), key_by_handle(account, private), private)
    account.session.destroy(private)
