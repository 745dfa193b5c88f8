"""Other users of the machine cannot reach a daemon or its files."""

import os
import pwd
import stat
import subprocess
import sys
from pathlib import Path

from bridge.contract.release import PROTOCOL
from support.cli.command import process
from support.needs import needs
from support.server.daemon import open_files, short_home
from support.server.peer import frame
from support.waiting import PATIENCE

BECOME_NOBODY = """
import os, pwd, socket, sys
user = pwd.getpwnam("nobody")
os.setgroups([])
os.setgid(user.pw_gid)
os.setuid(user.pw_uid)
connection = socket.socket(socket.AF_UNIX)
connection.connect(sys.argv[1])
try:
    connection.sendall(bytes.fromhex(sys.argv[2]))
    sys.stdout.buffer.write(connection.recv(65536))
except ConnectionError:
    pass
"""
NOBODY = pwd.getpwnam("nobody")


def hello_as_nobody(socket: Path, **options: object) -> subprocess.CompletedProcess[bytes]:
    """Send hello as the user nobody; the answer is on standard output."""
    command = [sys.executable, "-I", "-c", BECOME_NOBODY, socket, frame(1, "hello", [PROTOCOL], options).hex()]
    return subprocess.run(command, capture_output=True, timeout=PATIENCE)


def test_all_files_are_private(shared):
    with shared.alice() as peer:
        peer.call("random", 1)
        paths = {path.name: path for path in shared.home.rglob("*")}
        assert {"engine.sock", "serve.lock", "serve.json", "serve.metrics", "crypto-user.alice"} <= paths.keys()
        ours = {name: path for name, path in paths.items() if name != shared.errors.name}
        modes = {name: oct(stat.S_IMODE(path.stat().st_mode)) for name, path in ours.items()}
        assert modes == {name: "0o700" if path.is_dir() else "0o600" for name, path in ours.items()}
    assert stat.S_ISSOCK(shared.socket.stat().st_mode)


@needs("root")
def test_another_user_is_refused_even_with_open_modes_and_a_token(daemon):
    assert b"PermissionError" in hello_as_nobody(daemon.socket).stderr
    daemon.home.chmod(0o755)
    daemon.home.parent.chmod(0o755)
    daemon.socket.chmod(0o666)
    with daemon.alice() as peer:
        for options in ({"session": peer.token}, {}):
            ran = hello_as_nobody(daemon.socket, **options)
            assert ran.returncode == 0, ran.stderr
            assert ran.stdout == b""


def test_there_is_no_other_port_or_abstract_socket(shared):
    inodes = {name[8:-1] for pid in shared.pids() for name in open_files(pid) if name.startswith("socket:")}
    for table in ("tcp", "tcp6", "udp", "udp6"):
        rows = [line.split() for line in Path(f"/proc/net/{table}").read_text().splitlines()[1:]]
        assert not inodes & {row[9] for row in rows}
    for line in Path("/proc/net/unix").read_text().splitlines()[1:]:
        fields = line.split()
        if fields[6] in inodes and len(fields) > 7:
            assert fields[7] == str(shared.socket)


@needs("root")
def test_root_is_refused_in_the_home_of_another_user(pristine_home):
    """The owner could not open files that root left there."""
    with short_home(pristine_home) as home:
        for path in (home, *home.rglob("*")):
            os.chown(path, NOBODY.pw_uid, NOBODY.pw_gid)
        for arguments in (["serve"], ["serve", "--on-demand"], ["keys"], ["audit", "verify"]):
            ran = process(home, {"HSM_USER": "alice", "HSM_PASSWORD": "alice-password"}, *arguments)
            assert ran.returncode == 1
            assert f"belongs to the user {NOBODY.pw_name}, and this runs as root" in ran.stderr
        assert {path.stat().st_uid for path in home.rglob("*")} == {NOBODY.pw_uid}
