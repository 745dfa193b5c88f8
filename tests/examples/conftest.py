"""A daemon for the examples that run in JVMs of their own."""

import shutil
import tempfile
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

import forking
import pytest
from cryptography.hazmat.primitives.serialization import Encoding, pkcs12
from jvm.conftest import Runner, environment_of
from once import make_once
from short_lived import compile_java

from bridge.jvm import find_jdk

KEYSTORE_PASSWORD = "keystore-password"


@pytest.fixture(scope="session")
def classes(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """The compiled example programs, which need only Java 8."""
    here = Path(__file__).parent
    examples = here.parents[1] / "examples"
    sources = [*examples.glob("jce/*.java"), *examples.glob("java-app/*.java"), *here.glob("java/*.java")]
    options = ("--release", "8", "-Xlint:all,-options")
    return make_once(tmp_path_factory, "classes of examples", lambda folder: compile_java(sources, folder, *options))


@dataclass(frozen=True)
class Served:
    """A home with a daemon, and the environment of alice."""

    home: Path
    environment: dict[str, str]


@pytest.fixture(scope="session")
def served(pristine_home: Path) -> Iterator[Served]:
    # The path of pytest's own folder may be too long for a socket.
    folder = Path(tempfile.mkdtemp(prefix="hb", dir="/tmp"))
    home = folder / "home"
    shutil.copytree(pristine_home, home)
    environment = {**environment_of(home, find_jdk()), "KEYSTORE_PASSWORD": KEYSTORE_PASSWORD}
    # If this process is killed, the daemon exits by itself, but not while Maven downloads.
    _serve(environment, "--workers", "2", "--idle-exit", "900")
    try:
        yield Served(home, environment)
    finally:
        _serve(environment, "--stop")
        shutil.rmtree(folder)


def _serve(environment: dict[str, str], *options: str) -> None:
    ran = forking.run(["-m", "bridge.cli", "serve", *options], environment)
    assert ran.returncode == 0, ran


@dataclass(frozen=True)
class ServerKey:
    """A TLS key in the HSM: its keystore file, with the alias ``tls``, and its certificate in PEM."""

    keystore: Path
    certificate: Path


@pytest.fixture(scope="session")
def server_key(served: Served, tmp_path_factory: pytest.TempPathFactory) -> ServerKey:
    """A key pair created as in the READMEs of the server examples."""
    folder = tmp_path_factory.mktemp("server-key")
    made = ServerKey(folder / "server.p12", folder / "server.crt")
    runner = Runner(find_jdk(), {**served.environment, "HSMBRIDGE_KEYSTORE_PASSWORD": KEYSTORE_PASSWORD})
    labels = ["--public-label", "tls-public", "--private-label", "tls"]
    flags = ["--private-attributes", "sign=true", "extractable=false"]
    generated = runner.bridge("key", "generate-asymmetric-pair", "ec", "--curve", "secp256r1", *labels, *flags)
    assert generated.returncode == 0, generated

    names = ["--subject", "CN=localhost", "--host", "localhost", "--host", "127.0.0.1"]
    certified = runner.bridge("certificate", "self-signed", "--label", "tls", *names, "--keystore", str(made.keystore))
    assert certified.returncode == 0, certified

    (entry,) = pkcs12.load_pkcs12(made.keystore.read_bytes(), KEYSTORE_PASSWORD.encode()).additional_certs
    made.certificate.write_bytes(entry.certificate.public_bytes(Encoding.PEM))
    return made
