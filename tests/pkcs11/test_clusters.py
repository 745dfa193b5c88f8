"""C programs whose configuration file names HSMs on other machines."""

import os
import resource
import socket
import struct
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest

from support.aws.place import served_cluster
from support.cli.command import answer, run
from support.pkcs11.module import PIN
from support.server.daemon import short_home
from support.server.tls_server import Server

pytestmark = pytest.mark.programs


@pytest.fixture(scope="module")
def server(pristine_home: Path) -> Iterator[Server]:
    """An HSM that is reached over TLS."""
    with short_home(pristine_home) as home:
        server = Server(home, home.parent / "client")
        yield server
        server.stop()


@pytest.fixture
def home(server: Server) -> Path:
    """The folder of a user without an HSM; its path is short enough for the relay's socket."""
    return server.home.parent / "elsewhere"


def variables(home: Path) -> tuple[str, str]:
    return f"HSMBRIDGE_HOME={home}", "HSMBRIDGE_AUTOSTART=true"


def test_a_relay_does_the_tls(run_c, server, home):
    file = home / "cloudhsm-pkcs11.cfg"
    server.configure(home, "--config", file, "-a", f"127.0.0.1:{server.port}")
    for topic in ("threads", "forks"):
        assert run_c(topic, *variables(home)) == ""
    (path,) = home.glob("relay-*.sock")
    assert path.stat().st_mode & 0o777 == 0o600
    with socket.socket(socket.AF_UNIX) as client:
        client.connect(str(path))
        (relay, *_) = struct.unpack("3i", client.getsockopt(socket.SOL_SOCKET, socket.SO_PEERCRED, 12))
        # Passwords pass through its memory, so it must not dump core.
        assert resource.prlimit(relay, resource.RLIMIT_CORE) == (0, 0)
    assert not (home / "hsm.db").exists()
    file.unlink()


def test_the_customers_authority_is_enough(run_c):
    with served_cluster() as place:
        place.add_alice()
        home = place.home.parents[1] / "elsewhere"
        file = home / "cloudhsm-pkcs11.cfg"
        answer(run(home, {}, "configure", "--config", str(file), "-a", place.host, "--hsm-ca-cert", str(place.ca)))
        assert run_c("signing", *variables(home)) == ""


def test_a_relay_is_restarted_without_leaking_descriptors(start, server, home, tmp_path):
    file = home / "cloudhsm-pkcs11.cfg"  # as before, so that the relay runs already
    server.configure(home, "--config", file, "-a", f"127.0.0.1:{server.port}")
    command = tmp_path / "hsmbridge"
    inherited = tmp_path / "inherited"
    # List the descriptors that a child of the host program would inherit at this moment.
    real = Path(sys.executable).with_name("hsmbridge")
    command.write_text(f"#!/bin/sh\ngrep -L 'flags:.*2......$' /proc/$PPID/fdinfo/* >{inherited}\nexec {real} \"$@\"\n")
    command.chmod(0o755)
    open_now = (name for name in os.listdir("/proc/self/fd") if os.path.lexists(f"/proc/self/fd/{name}"))
    before = {name for name in open_now if os.get_inheritable(int(name))}
    program = start(pin=None, HSMBRIDGE_HOME=str(home), HSMBRIDGE_AUTOSTART="true", HSMBRIDGE_COMMAND=str(command))
    for path in home.glob("relay-*.sock"):
        path.unlink()  # it then ends
    program.open_session()  # over a second connection
    program.login(PIN)
    program.close()
    file.unlink()
    assert {Path(line).name for line in inherited.read_text().splitlines()} <= before


def test_clusters_are_slots(run_c, server, home, pristine_home, tmp_path):
    with short_home(pristine_home) as second:
        other = Server(second, second.parent / "client")
        file = tmp_path / "named.cfg"
        server.configure(home, "--config", file, "-a", f"127.0.0.1:{server.port}", "--cluster-id", "blue")
        files = other.options(other.client)
        add = ("configure", "add-cluster", "--config", file, "--cluster-id", "green", "-a", f"127.0.0.1:{other.port}")
        answer(run(home, {}, *map(str, (*add, *files))))
        assert run_c("clusters", *variables(home), f"CLOUDHSM_CONFIG_FILENAME={file}") == ""
        other.stop()


def test_a_named_configuration_file_must_exist(run_c, home):
    """The module must not fall back on the HSM that it finds without the variable."""
    assert run_c("digests") == ""

    printed = run_c("digests", f"CLOUDHSM_CONFIG_FILENAME={home}/absent", "HSMBRIDGE_PKCS11_LOG=stderr", code=1)

    assert "C_Initialize(&locking) said 0x5" in printed
    assert f"CLOUDHSM_CONFIG_FILENAME names {home}/absent, which does not exist." in printed
