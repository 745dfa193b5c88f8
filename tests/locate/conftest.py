"""Plain JVMs that run ``java/Probe.java``."""

import base64
import subprocess
import sys
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from pathlib import Path
from subprocess import PIPE

import pytest

from bridge.jvm import jar_path
from support.aws.place import Place, served_cluster
from support.cli.command import ALICE, clean_environment, run
from support.jdk_choice import jdks
from support.server import daemon
from support.server.tls_server import Server
from support.short_lived import QUICK_START, compile_java_once

IO_EXCEPTION = "java.io.IOException"
UNREACHABLE = "com.amazonaws.cloudhsm.jce.jni.exception.ProviderInitializationException"
HSMBRIDGE = Path(sys.executable).with_name("hsmbridge")


class Refused(Exception):
    """An exception of a probe."""

    def __init__(self, kind: str, message: str) -> None:
        super().__init__(f"{kind}: {message}")
        self.kind = kind
        self.message = message


class Probe:
    """A JVM that runs the commands of ``java/Probe.java``."""

    def __init__(self, jdk: Path, classpath: str, environment: Mapping[str, str], errors: Path) -> None:
        self._errors = errors
        command = [jdk / "bin" / "java", *QUICK_START, "-cp", classpath, "io.hsmbridge.locate.Probe"]
        hosts = errors.with_name("hosts")
        hosts.write_text("127.0.0.1 localhost\n")  # no other name is resolved
        command.insert(1, f"-Djdk.net.hosts.file={hosts}")
        with errors.open("ab") as stderr:
            self.process = subprocess.Popen(command, env=environment, stdin=PIPE, stdout=PIPE, stderr=stderr)

    def __call__(self, *words: object) -> str:
        """Run a command; raises Refused if it throws."""
        self.process.stdin.write(b" ".join(base64.b64encode(str(word).encode()) for word in words) + b"\n")
        self.process.stdin.flush()
        kind, _, text = base64.b64decode(self.process.stdout.readline()).decode().partition("\n")
        if kind != "ok":
            raise Refused(kind, text)
        return text

    def refuses(self, *words: object, kind: str = UNREACHABLE) -> str:
        """Run a command that must be refused with an exception of a class, and return its message."""
        with pytest.raises(Refused) as caught:
            self(*words)
        assert caught.value.kind == kind, caught.value
        return caught.value.message

    def take_errors(self) -> str:
        """Return and clear the JVM's standard error."""
        text = self._errors.read_text()
        self._errors.write_text("")
        return text

    def end(self) -> str:
        """End the JVM and return its standard error."""
        self.process.communicate()
        return self.take_errors()


@pytest.fixture(scope="session")
def probe_classes(tmp_path_factory: pytest.TempPathFactory) -> Path:
    return compile_java_once(Path(__file__).parent / "java", tmp_path_factory)


@contextmanager
def short_copy(home: Path) -> Iterator[Path]:
    """Copy a home to a path that is short enough for a socket; at the end, stop its daemon and remove it."""
    with daemon.short_home(home) as copy:
        try:
            yield copy
        finally:
            run(copy, {}, "serve", "--stop")


@pytest.fixture
def short_home(pristine_home: Path) -> Iterator[Path]:
    with short_copy(pristine_home) as home:
        yield home


NewProbe = Callable[..., Probe]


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
