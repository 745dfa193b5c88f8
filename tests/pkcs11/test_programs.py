"""C programs that were written for AWS's library, one for each topic; and restarts of the daemon under them."""

import _ctypes
import os
import subprocess
from contextlib import closing
from pathlib import Path

import pytest

from bridge.engine import Attribute, MechanismType, ReturnCode, Role
from bridge.store import open_home
from bridge.store.home.stored_counts import read_uses
from support.cli.command import answer, run
from support.engine.samples import new_pair, refused
from support.pkcs11.cryptoki import Program
from support.server.daemon import admin_session, changed_settings, sockets
from support.users import log_in

pytestmark = pytest.mark.programs

TOPICS = (
    "arguments",
    "closing",
    "digests",
    "encryption",
    "forks",
    "keys",
    "sessions",
    "signals",
    "signing",
    "templates",
    "threads",
    "vendor",
)


@pytest.mark.parametrize("topic", TOPICS)
def test_a_c_program_passes(run_c, topic):
    assert run_c(topic) == ""


@pytest.mark.smoke
def test_threads_work_while_each_operation_is_audited(module, run_c):
    with changed_settings(module.daemon, audit_crypto=True):
        assert run_c("threads") == ""


def test_a_variable_or_the_configuration_enables_certificates(module, run_c):
    assert run_c("certificates", "HSMBRIDGE_PKCS11=certificates") == ""
    file = Path(answer(run(module.daemon.home, {}, "configure", "--enable-certificate-storage"))["config-file"])
    try:
        assert run_c("certificates") == ""
    finally:
        file.unlink()


def test_reading_a_value_needs_clear_extraction(module, run_c):
    assert "said 0x11" in run_c("extraction", code=1)
    with changed_settings(module.daemon, clear_extraction=True):
        assert run_c("extraction") == ""


def test_a_session_outlives_the_daemon(module, compiled):
    with closing(open_home(module.daemon.home)) as hsm:
        new_pair(log_in(hsm, "alice"), TOKEN=True, LABEL="lasting")
    command = module.arguments(compiled("restart"))
    with subprocess.Popen(
        command, env=module.environment, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True
    ) as program:
        assert program.stdout.readline() == "ready\n"
        module.daemon.kill_server()
        module.daemon.kill()
        assert program.poll() is None
        module.daemon.start()
        program.stdin.close()
        good, bad = map(int, program.stdout.readline().split())
    assert program.returncode == 0
    assert good > 0
    assert bad > 0
    # The new daemon did not give out the handle, and the program is not to blame for that.
    assert "foreign-handle" not in {use.name for use in read_uses(module.daemon.home)}


def test_closing_does_not_start_a_daemon(module, start, tmp_path):
    command = tmp_path / "hsmbridge"
    started = tmp_path / "started"
    command.write_text(f"#!/bin/sh\ntouch {started}\n")
    command.chmod(0o755)
    program = start(pin=None, HSMBRIDGE_AUTOSTART="true", HSMBRIDGE_COMMAND=str(command))
    module.daemon.stop()
    program.close_session()
    program.close()
    module.daemon.start()
    assert not started.exists()


def test_a_changed_password_is_not_retried_until_the_account_locks(module, start):
    with admin_session(module.daemon.home) as admin:
        admin.create_user(Role.CRYPTO_USER, "dora", b"first-password")
        program = start(pin="dora:first-password")
        module.daemon.stop()
        admin.change_password(Role.CRYPTO_USER, "dora", b"another-password")
    module.daemon.start()
    for _ in range(10):
        with refused(ReturnCode.USER_NOT_LOGGED_IN):
            program.generate_key(MechanismType.AES_KEY_GEN, {Attribute.VALUE_LEN: 32})
    program.login("dora:another-password")


def test_unloading_closes_the_sockets(module, tmp_path, monkeypatch):
    for name, value in module.environment.items():
        monkeypatch.setenv(name, value)
    before = sockets(os.getpid())
    program = Program(module.path, tmp_path)
    assert sockets(os.getpid()) > before
    _ctypes.dlclose(program.library._handle)
    assert sockets(os.getpid()) == before
