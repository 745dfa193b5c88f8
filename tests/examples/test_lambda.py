"""The Lambda example signs, logs in with a secret, writes only to the temporary folder, and measures itself."""

import base64
import re
import subprocess
import tempfile
from collections.abc import Callable, Sequence
from pathlib import Path
from subprocess import CompletedProcess

import pytest
from conftest import PASSWORDS
from cryptography import x509
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import ec
from mounting import mount_namespace
from needs import needs
from short_lived import QUICK_START

from bridge.jvm import find_jdk, jar_path
from examples.conftest import Served, ServerKey
from examples.findings import objections
from examples.projects import package

pytestmark = [needs("mvn"), pytest.mark.soak]  # it downloads for half a minute
Run = Callable[..., CompletedProcess[str]]
SECRET = f"alice:{PASSWORDS['alice'].decode()}\n"
CONTAINER = "com.example.lambda.LocalContainer"
READ_ONLY = 'mount --bind "$0" "$0" && mount -o remount,bind,ro / && exec "$@"'
"""A script that takes the only writable folder and a command."""


@pytest.fixture(scope="module")
def libraries(tmp_path_factory: pytest.TempPathFactory) -> str:
    """The class path of the function's package, after hsmbridge's jar."""
    return f"{jar_path()}:{package('lambda', tmp_path_factory)}/package/lib/*"


@pytest.fixture
def run(libraries: str, served: Served, server_key: ServerKey, tmp_path: Path) -> Run:
    """Run a program as in a container: without credentials in the environment, and without a home folder."""
    kept = {name: value for name, value in served.environment.items() if not name.startswith(("HSM_", "KEYSTORE_"))}
    file = tmp_path / "secret"
    file.touch(0o600)
    variables = {**kept, "HOME": "/nonexistent", "KEY_LABEL": "tls", "HSM_SECRET_FILE": str(file)}

    def run_java(*program: str, secret: str = SECRET, wrapper: Sequence[str] = ()) -> CompletedProcess[str]:
        file.write_text(secret)
        command = [*wrapper, str(find_jdk() / "bin/java"), *QUICK_START, "-cp", libraries, *program]
        return subprocess.run(command, cwd="/", env=variables, input="", capture_output=True, text=True, timeout=60)

    return run_java


def test_it_signs_with_a_login_from_a_secret(run, server_key):
    ran = run(CONTAINER)
    assert ran.returncode == 0, ran
    assert ran.stderr == "", ran
    certificate = x509.load_pem_x509_certificate(server_key.certificate.read_bytes())
    key = certificate.public_key()
    assert isinstance(key, ec.EllipticCurvePublicKey)
    key.verify(base64.b64decode(ran.stdout), b"an event", ec.ECDSA(hashes.SHA256()))


@needs("mount")
def test_it_signs_where_only_the_temporary_folder_can_be_written(run):
    read_only = [*mount_namespace(), "sh", "-c", READ_ONLY, tempfile.gettempdir()]
    ran = run(CONTAINER, wrapper=[*read_only, "sh", "-c", 'touch /written 2>/dev/null || exec "$@"', "sh"])
    assert ran.returncode == 0, ran
    assert ran.stderr == "", ran
    assert len(base64.b64decode(ran.stdout)) > 60


def test_a_wrong_secret_is_refused_and_not_printed(run):
    ran = run(CONTAINER, secret="bob:not-the-password")  # no other test needs bob's account
    assert ran.returncode == 1
    assert "FailedLoginException" in ran.stderr
    assert "not-the-password" not in ran.stdout + ran.stderr


def test_it_measures_cold_starts(run, served):
    ran = run("com.example.lambda.ColdStart", "1")
    assert ran.returncode == 0, ran
    assert ran.stderr == "", ran
    line = (
        r"cold start{}: median \d+ ms, \d+ to \d+ ms; warm call: median \d+ µs, 99 % below \d+ µs"
        r" \(1 containers, 1000 calls each\)\n"
    )
    assert re.fullmatch(line.format("") + line.format(" with a class archive"), ran.stdout), ran.stdout
    assert objections(served.home) == {}
