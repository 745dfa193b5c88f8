"""Plain JVMs that run ``java/Probe.java``."""

from collections.abc import Iterator
from pathlib import Path

import pytest

from bridge.jvm import jar_path
from support.aws.place import Place, served_cluster
from support.cli.command import ALICE, clean_environment
from support.jdk_choice import jdks
from support.jvm.probe import NewProbe, Probe, short_copy
from support.server.tls_server import Server
from support.short_lived import compile_java_once


@pytest.fixture(scope="session")
def probe_classes(tmp_path_factory: pytest.TempPathFactory) -> Path:
    return compile_java_once(Path(__file__).parent / "java", tmp_path_factory)


@pytest.fixture
def short_home(pristine_home: Path) -> Iterator[Path]:
    with short_copy(pristine_home) as home:
        yield home


@pytest.fixture(params=jdks()[-1:], ids=lambda jdk: jdk.name)
def new_probe(request: pytest.FixtureRequest, probe_classes: Path, tmp_path: Path) -> Iterator[NewProbe]:
    """Start JVMs of the newest JDK, for tests that need their own variables or change global state."""
    started: list[Probe] = []

    def start(home: Path, jar: Path | None = None, **environment: str) -> Probe:
        variables = clean_environment(home, {"LANG": "C.UTF-8", "HSMBRIDGE_AUTOSTART": "false", **environment})
        errors = tmp_path / f"stderr-{len(started)}"
        started.append(Probe(request.param, f"{jar or jar_path()}:{probe_classes}", variables, errors))
        return started[-1]

    yield start
    for probe in started:
        probe.end()


@pytest.fixture
def probe(shared_probe: Probe, tmp_path: Path) -> Iterator[Probe]:
    """The shared JVM, with ``tmp_path`` as its home; it must write nothing to standard error."""
    shared_probe("set", "hsmbridge.home", tmp_path)
    yield shared_probe
    shared_probe("reset")
    assert shared_probe.take_errors() == ""


@pytest.fixture(scope="module")
def place() -> Iterator[Place]:
    with served_cluster() as cluster:
        cluster.add_alice()
        yield cluster


@pytest.fixture(scope="session")
def shared_probe(probe_classes: Path, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Probe]:
    """One JVM of the oldest JDK, with alice's login, for tests that change only system properties."""
    folder = tmp_path_factory.mktemp("shared")
    variables = {**ALICE, "PATH": "/usr/bin:/bin", "LANG": "C.UTF-8", "HSMBRIDGE_AUTOSTART": "false"}
    environment = clean_environment(folder / "home", variables)
    probe = Probe(jdks()[0], f"{jar_path()}:{probe_classes}", environment, folder / "stderr")
    yield probe
    assert probe.end() == ""


@pytest.fixture(scope="module")
def server(pristine_home: Path) -> Iterator[Server]:
    """A daemon on TLS; a test that stops it starts it again."""
    with short_copy(pristine_home) as home:
        yield Server(home, home.parent / "client")
