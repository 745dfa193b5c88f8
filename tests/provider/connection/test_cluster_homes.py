"""A provider's cluster identifier selects a home."""

import os
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from pathlib import Path

import pytest

from bridge.cluster import Cluster, Clusters, clusters_from_environment
from bridge.engine import HsmError
from bridge.jvm import find_jdk, host, start
from bridge.store import create_home
from provider.accounts import daemon_if_needed
from support import forking
from support.jvm.runner import environment_of
from support.server.daemon import short_home
from support.short_lived import QUICK_START
from support.transport import over_socket
from support.users import PASSWORDS

PROGRAM = """
import jpype
{start}
java = jpype.JClass
package = "com.amazonaws.cloudhsm.jce.provider."
security = java("java.security.Security")


def provider(identifier):
    cluster = java(package + "CloudHsmCluster").builder().withClusterUniqueIdentifier(identifier).build()
    config = java(package + "CloudHsmProviderConfig").builder().withCluster(cluster).build()
    return java(package + "CloudHsmProvider")(config)


def aliases(provider):
    store = java("java.security.KeyStore").getInstance("CloudHSM", provider)
    store.load(None, None)
    return sorted(map(str, store.aliases()))


for identifier in {identifiers}:
    try:
        made = provider(identifier)
    except jpype.JException as error:
        print(error.getClass().getSimpleName(), error.getMessage())
        continue
    security.addProvider(made)
    key = java("javax.crypto.KeyGenerator").getInstance("AES", identifier).generateKey()
    store = java("java.security.KeyStore").getInstance("CloudHSM", identifier)
    store.load(None, None)
    store.setKeyEntry("key of " + identifier, key, None, None)
    print(made.getName(), *aliases(made), sep=", ")
"""


@pytest.fixture
def home(unserved_home: Path) -> Path:
    """A home without a daemon: ``run`` starts one."""
    return unserved_home


@pytest.fixture
def other_home(pristine_home: Path) -> Iterator[Path]:
    """A second home, of other users' keys but with the same users."""
    with short_home(pristine_home) as other:
        yield other


def run(home: Path, identifiers: list[str], arguments: str = "", **changes: str) -> list[str]:
    """Run a program in a process of its own; the system's credentials log every provider in.

    Args:
        home: the default one.
        identifiers: of the clusters for which the program makes providers.
        arguments: of ``start``, if Python hosts the JVM.
        changes: to the environment of the process that has the engine.
    """
    start = f"from bridge.jvm import start\nstart(jvm_options={QUICK_START}, {arguments})"
    if over_socket():
        start = f"from bridge.jvm.host import start_jvm\nstart_jvm({QUICK_START}, [], interrupt=False)"
    environment = environment_of(home, find_jdk()) | ({} if over_socket() else changes)
    with daemon_if_needed(home, **changes):
        ran = forking.run(["-c", PROGRAM.format(identifiers=identifiers, start=start)], environment)
    assert ran.returncode == 0, ran.stderr
    return ran.stdout.splitlines()


@pytest.mark.both_transports
def test_identifiers_name_homes_in_the_environment(home, tmp_path):
    """The second home is sealed with the passphrase of the environment."""
    passwords = {"admin_password": PASSWORDS["admin"], "user": "alice", "password": PASSWORDS["alice"]}
    create_home(tmp_path / "sealed", passphrase="open sesame", **passwords)
    clusters = os.pathsep.join([f"first={home}", f"second={tmp_path / 'sealed'}"])
    variables = {"HSMBRIDGE_CLUSTERS": clusters, "HSMBRIDGE_PASSPHRASE": "open sesame"}
    first, second, third = run(home, ["first", "second", "third"], **variables)
    assert first == "first, key of first"
    assert second == "second, key of second"
    assert third.startswith(
        "ProviderInitializationException There is no cluster 'third'; the known ones are first, sec"
    )
    assert "HSMBRIDGE_CLUSTERS=third=" in third


@pytest.mark.in_process("the call that hosts a JVM names the clusters")
def test_identifiers_name_homes_in_a_call_of_start(home, other_home):
    arguments = f"clusters={{'mine': {str(other_home)!r}}}"
    mine, unknown = run(home, ["mine", "unknown"], arguments, HSMBRIDGE_CLUSTERS=f"unknown={home}")
    assert mine == "mine, key of mine"
    assert "no cluster 'unknown'; the known ones are mine" in unknown


def test_home_is_opened_once_under_several_names(home, other_home):
    homes = {"a": other_home, "b": other_home / ".." / other_home.name, "default": home}
    with closing(Clusters(Cluster(home), homes)) as clusters, ThreadPoolExecutor(4) as threads:
        opened = list(threads.map(lambda name: clusters.find(name), ["a", "b"] * 8))
        assert len(set(map(id, opened))) == 1
        assert clusters.find("default") is clusters.find(None)


@pytest.mark.parametrize("text", ["name", "=home", "name=", "a=1{sep}a=2"])
def test_invalid_clusters_variable_is_refused(monkeypatch, text):
    monkeypatch.setenv("HSMBRIDGE_CLUSTERS", text.format(sep=os.pathsep))
    with pytest.raises(HsmError, match=r"HSMBRIDGE_CLUSTERS: .* Write identifier=home"):
        clusters_from_environment()


@pytest.mark.in_process("the call that hosts a JVM names the clusters")
def test_process_serves_the_clusters_of_its_first_start(jvm, tmp_path):
    with pytest.raises(HsmError, match="name all of them in the first call"):
        start(host._running[0].home, clusters={"late": tmp_path})
