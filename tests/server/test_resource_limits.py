"""A daemon within the limits of its machine: open files, threads and memory."""

import os
import resource
import subprocess
import sys
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from pathlib import Path

import pytest

from bridge.engine import ReturnCode
from bridge.server.control import stop
from server.calls import PAIR, M
from support.cli.command import clean_environment
from support.engine.samples import refused
from support.server.daemon import Daemon, short_home
from support.server.peer import Ended
from support.waiting import until

pytestmark = pytest.mark.programs

MB = 1_000_000
# The command, with thread stacks of a fixed size that glibc does not cache.
SERVE = "import sys, threading; threading.stack_size(64 << 20); from bridge.cli import main; sys.exit(main())"


def status(pid: int, name: str) -> int:
    """Return a number from /proc/PID/status; sizes are in bytes."""
    lines = Path(f"/proc/{pid}/status").read_text().splitlines()
    number, *unit = next(line for line in lines if line.startswith(f"{name}:")).split()[1:]
    return int(number) * (1024 if unit else 1)


@pytest.fixture
def daemon(pristine_home: Path, request: pytest.FixtureRequest) -> Iterator[Daemon]:
    """A daemon as users start it, with real hashes and memory of its own; a parameter limits its open files."""
    _, hard = before = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))
    limit = f"ulimit -n {request.param} && " if hasattr(request, "param") else ""
    script = f'{limit}exec "$0" -c "$1" serve'
    with short_home(pristine_home) as home:
        subprocess.run(["sh", "-c", script, sys.executable, SERVE], env=clean_environment(home, {}), check=True)
        yield Daemon(home)
        stop(home)
    resource.setrlimit(resource.RLIMIT_NOFILE, before)


@pytest.mark.parametrize("daemon", [256], indirect=True)
def test_a_low_file_limit_is_shared_fairly_and_named(daemon):
    joined = []
    files = 256
    with ExitStack() as stack:
        first = stack.enter_context(daemon.peer())
        with refused(ReturnCode.SESSION_COUNT, f"open {files} files (ulimit -n", "kept for other clients"):
            while True:
                joined.append(stack.enter_context(daemon.peer(session=first.token)))
        assert 32 <= len(joined) < files // 2
        with pytest.raises(Ended, match=f"open {files} files .ulimit -n"):  # noqa: PT012
            while True:
                joined.append(stack.enter_context(daemon.peer()))
        assert len(joined) > files - 70


def test_idle_clients_need_little_memory_and_no_threads(daemon):
    server = daemon.server()
    with ExitStack() as stack:
        idle = [stack.enter_context(daemon.alice()) for _ in range(1000)]
        _, rsa = idle[0].call("generateKeyPair", M.RSA_PKCS_KEY_PAIR_GEN, {"MODULUS_BITS": 2048}, {"TOKEN": True})
        _, ec = idle[0].call("generateKeyPair", M.EC_KEY_PAIR_GEN, PAIR, {"TOKEN": True})
        for peer in idle[::5]:
            for _ in range(3):
                peer.call("sign", rsa, M.RSA_PKCS, None, bytes(32))

        def work(number: int) -> None:
            key, mechanism = (ec, M.ECDSA) if number % 4 else (rsa, M.RSA_PKCS)
            with daemon.alice() as peer:
                for _ in range(50):
                    assert peer.call("sign", key, mechanism, None, bytes(32))

        with ThreadPoolExecutor(64) as pool:
            list(pool.map(work, range(64)))
        assert status(server, "VmHWM") < 100 * MB
        until(lambda: status(server, "Threads") <= 7, "idle clients keep no threads")
        assert all(peer.call("info") for peer in idle)


@pytest.mark.parametrize("size", [96_000, 960_000])
def test_memory_is_returned_after_large_requests(daemon, size):
    def work(_: int) -> None:
        with daemon.alice() as peer:
            key = peer.call("generateKey", M.AES_KEY_GEN, {"VALUE_LEN": 32})
            for _ in range(3):
                assert len(peer.call("encrypt", key, M.AES_ECB, None, bytes(size))) == size

    server = daemon.server()
    before = status(server, "RssAnon")  # this daemon hides itself, and with that its smaps_rollup
    with ThreadPoolExecutor(64) as pool:
        list(pool.map(work, range(64)))
    until(lambda: status(server, "RssAnon") < before + 10 * MB, "the memory is given back")


def test_a_memory_shortage_is_named_and_temporary(daemon):
    server = daemon.server()
    with daemon.peer() as peer:
        before = resource.prlimit(server, resource.RLIMIT_AS)
        # Less than it takes to hash a password.
        resource.prlimit(server, resource.RLIMIT_AS, (status(server, "VmSize") + 4 * MB, before[1]))
        with refused(ReturnCode.DEVICE_MEMORY, "ulimit -v"):
            peer.call("login", "nobody", os.urandom(8).hex().encode())
        resource.prlimit(server, resource.RLIMIT_AS, before)
    daemon.assert_serves()


def test_clients_that_do_not_read_cannot_take_the_last_threads(daemon):
    server = daemon.server()
    with ExitStack() as stack:
        light, *deaf = (stack.enter_context(daemon.alice()) for _ in range(21))
        until(lambda: status(server, "Threads") <= 7, "the workers of the logins have ended")
        before = resource.prlimit(server, resource.RLIMIT_AS)
        # Less than the stack of a thread.
        resource.prlimit(server, resource.RLIMIT_AS, (status(server, "VmSize") + 40 * MB, before[1]))
        stack.callback(resource.prlimit, server, resource.RLIMIT_AS, before)
        for peer in deaf:
            for _ in range(30):
                peer.send("random", 30_000)
        until(lambda: "ulimit -u" in (daemon.home / "serve.log").read_text(), "the log names the limit")
        light.socket.settimeout(20)  # the daemon would wait for them for 30 s
        assert light.call("find", {}) == []
