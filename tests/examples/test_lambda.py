"""The Lambda example signs, logs in with a secret, writes only to the temporary folder, and measures itself."""

import base64
import shlex
import tempfile
from collections.abc import Iterator
from pathlib import Path

import pytest
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.serialization import load_pem_public_key

from support.cli.command import ALICE, answer, run
from support.docs.pages import block
from support.examples.findings import objections
from support.examples.terminal import Terminal, terminal_for
from support.mounting import mount_namespace
from support.needs import needs

pytestmark = [needs("mvn"), pytest.mark.soak]  # it downloads for half a minute
RUN = block("lambda-run").text
READ_ONLY = """
mount --bind "$0" "$0"
mount -o remount,bind,ro /
test ! -w /
"""
"""The beginning of a script whose ``$0`` is the only writable folder."""


@pytest.fixture(scope="module")
def terminal(pristine_home: Path, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Terminal]:
    """The terminal of somebody who has built the function. As in a container, its user has no folder."""
    folder = tmp_path_factory.mktemp("lambda")
    with terminal_for(pristine_home, folder, "lambda") as opened:
        opened.types(f"export HOME=/nonexistent TMPDIR={folder}; unset JAVA_TOOL_OPTIONS")

        opened.types(block("lambda-key").text)
        opened.builds(block("lambda-build").text, tmp_path_factory)
        opened.types(RUN)  # starts the daemon, which a function could not do in a read-only container
        yield opened


def test_it_signs_with_a_login_from_a_secret(terminal, tmp_path):
    file = tmp_path / "public.pem"
    export = ("key", "generate-file", "--encoding", "pem", "--path", file, "--filter", "attr.label=function-public")
    answer(run(terminal.home, ALICE, *export))

    ran = terminal.run(RUN)

    assert ran.returncode == 0, ran
    assert ran.stderr == "", ran
    load_pem_public_key(file.read_bytes()).verify(base64.b64decode(ran.stdout), b"an event", ec.ECDSA(hashes.SHA256()))


@needs("mount")
def test_it_signs_where_only_the_temporary_folder_can_be_written(terminal):
    ran = terminal.run(shlex.join([*mount_namespace(), "sh", "-ec", READ_ONLY + RUN, tempfile.gettempdir()]))

    assert ran.returncode == 0, ran
    assert ran.stderr == "", ran
    assert len(base64.b64decode(ran.stdout)) > 60


def test_a_wrong_secret_is_refused_and_not_printed(terminal, tmp_path):
    secret = tmp_path / "secret"
    secret.write_text("bob:not-the-password\n")  # no other test needs bob's account

    ran = terminal.run(f"HSM_SECRET_FILE={secret} {RUN}")

    assert ran.returncode == 1
    assert "FailedLoginException" in ran.stderr
    assert "not-the-password" not in ran.stdout + ran.stderr


def test_it_measures_cold_starts(terminal):
    ran = terminal.run(block("lambda-measure").text.replace("ColdStart 20", "ColdStart 1"))

    assert ran.returncode == 0, ran
    assert ran.stderr == "", ran
    block("lambda-times").assert_shows(ran.stdout)
    assert objections(terminal.home) == {}
