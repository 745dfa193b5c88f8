"""A tree's PKCS#11 library, and its relay."""

import fcntl
import os
import re
import resource
import shutil
import signal
import socket
import subprocess
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest

from bridge.contract.release import PROTOCOL
from bridge.pkcs11 import build
from support.client_trees import PIN, Tree, running_cluster
from support.mounting import with_own_opt
from support.needs import needs
from support.ports import free_port
from support.server.daemon import is_alive, short_home
from support.server.tls_server import Server
from support.waiting import until

FUNCTION_FAILED = "0x6"
DEVICE_REMOVED = "0x32"


def arguments(programs: Path, module: Path, name: str = "app") -> list[object]:
    return [programs / name, "--pin", PIN, "--library", module]


def codes(tree: Tree, programs: Path, steps: str, **variables: str) -> list[str]:
    """Return the return codes of the steps of app.c."""
    return tree.ok(*arguments(programs, tree.module), stdin=steps, **variables).split()[1:]


@contextmanager
def running(tree: Tree, programs: Path) -> Iterator[Callable[[str], str]]:
    """Yield a function that runs a step in one program."""
    streams = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "text": True}
    with subprocess.Popen(arguments(programs, tree.module), env=tree.environment(), **streams) as program:
        assert program.stdout.readline() == "5.18\n"

        def step(name: str) -> str:
            print(name, file=program.stdin, flush=True)
            return program.stdout.readline().strip()

        yield step


def relays(tree: Tree) -> list[int]:
    found = []
    for file in Path("/proc").glob("[0-9]*/cmdline"):
        with suppress(OSError):
            if os.fsencode(f"bridge.client.relay\0{tree.root}/") in file.read_bytes():
                found.append(int(file.parent.name))
    return found


@pytest.mark.parametrize("name", ["threads", "forks"])
def test_programs_with_threads_and_children_work(tree, programs, name):
    assert tree.ok(*arguments(programs, tree.module, name)) == ""


def test_the_library_has_the_version_of_the_tree(tree, programs):
    older = Tree(tree.root, "--sdk-version", "5.16.2")
    assert older.ok(*arguments(programs, older.module)) == "5.16\n"


def test_the_log_names_each_refused_call(tree, programs):
    codes(tree, programs, "sign no-key no-session copy")
    found = re.findall(r"(?m)^\S+Z ERROR \[\d+\] (\w+): (0x\w{8})", tree.log("pkcs11"))
    assert found == [("C_SignInit", "0x00000060"), ("C_FindObjectsFinal", "0x000000b3"), ("C_CopyObject", "0x00000054")]


@pytest.mark.parametrize("interval", ["never", "hourly", "daily", "weekly"])
def test_the_name_of_the_log_ends_with_its_date(tree, programs, interval):
    def name() -> str:
        now = datetime.now(UTC)
        monday = now - timedelta(days=now.weekday())
        suffixes = {"never": "", "hourly": f".{now:%Y-%m-%d-%H}", "daily": f".{now:%F}", "weekly": f".{monday:%F}"}
        return f"shared.log{suffixes[interval]}"

    for component in ("pkcs11", "cli"):
        tree.configure(component, "--log-rotation", interval, "--log-file", tree.root / "run/shared.log")
    before = name()
    codes(tree, programs, "copy")
    tree.cli_refusal("key delete --filter attr.label=none")
    written = {file.name for file in (tree.root / "run").iterdir()}
    assert written
    assert written <= {before, name()}  # the hour may have changed


def test_the_remedy_in_the_log_works(new_tree, strict, programs):
    new_tree.use(strict)
    assert codes(new_tree, programs, "token") == [FUNCTION_FAILED]
    (remedy,) = re.findall(r"`(configure-pkcs11 [^`]*)`", new_tree.log("pkcs11"))
    new_tree.ok(*remedy.split())
    assert codes(new_tree, programs, "token") == ["0x0"]


def test_weak_hashes_are_a_setting_of_this_component(new_tree, strict, programs):
    new_tree.use(strict)
    new_tree.configure("jce", "--enable-ecdsa-with-weak-hash-function")
    assert codes(new_tree, programs, "weak sign") != ["0x0", "0x0"]
    new_tree.configure("pkcs11", "--enable-ecdsa-with-weak-hash-function")
    assert codes(new_tree, programs, "weak sign") == ["0x0", "0x0"]


def test_a_variable_names_another_file(tree, programs, tmp_path):
    tree.config("pkcs11").rename(tmp_path / "other.cfg")
    assert codes(tree, programs, "sign", CLOUDHSM_CONFIG_FILENAME="other.cfg") == ["0x0"]


def test_the_next_server_answers_if_one_is_lost(tree, cluster, programs):
    tree.configure("pkcs11", "-a", f"127.0.0.1:{free_port()}", cluster.address)
    assert codes(tree, programs, "sign") == ["0x0"]


def test_a_program_goes_on_after_its_container_was_stopped(new_tree, programs):
    with running_cluster() as own:
        new_tree.use(own)
        with running(new_tree, programs) as step:
            own.run("--stop")
            assert step("random") == DEVICE_REMOVED
            assert f"C_GenerateRandom: 0x00000032 No HSM in {new_tree.config('pkcs11')} answers" in new_tree.log(
                "pkcs11"
            )

            own.start("--listen", "127.0.0.1:0", "--hsm-ports", str(own.port))
            assert step("sign") == "0x0"


def test_the_relay_hides_its_memory_and_ends_with_its_program(tree, programs):
    with running(tree, programs) as step:
        (first,) = relays(tree)
        assert resource.prlimit(first, resource.RLIMIT_CORE) == (0, 0)
        os.kill(first, signal.SIGKILL)
        until(lambda: not is_alive(first), "it has ended")
        assert step("sign") == "0x0"
        (second,) = relays(tree)
    until(lambda: not is_alive(second), "it ends")


def test_a_socket_stays_open_until_the_relay_has_it(tree, programs, tmp_path):
    stand_in = tmp_path / "like_macos.so"
    source = Path(__file__).with_name("socket_collector.c")
    subprocess.run([*build.compiler(), "-shared", "-fPIC", source, "-o", stand_in], check=True)

    assert codes(tree, programs, "sign", LD_PRELOAD=str(stand_in)) == ["0x0"]


def test_a_description_has_a_receipt_and_the_release_and_then_ends(tree):
    control, theirs = socket.socketpair()
    library, passed = socket.socketpair()
    with control, theirs, library, passed:
        subprocess.run([tree.root / "libexec/relay", "pkcs11"], env=tree.environment(), stdin=theirs, check=True)
        library.sendall(b"describe\n")
        socket.send_fds(control, [b"?"], [passed.fileno()])

        # It ends although this process has the relay's end too, as a forked child may.
        with library.makefile("rb") as description:
            assert description.read().startswith(f"?release\t{PROTOCOL}\t".encode())


def test_a_running_program_never_moves_to_another_cluster(tree, strict, programs):
    with running(tree, programs) as step:
        tree.use(strict)
        (relay,) = relays(tree)
        os.kill(relay, signal.SIGKILL)
        until(lambda: not is_alive(relay), "it has ended")
        assert step("random") == DEVICE_REMOVED
    assert "The configuration has changed" in tree.log("pkcs11")


def test_a_program_may_close_the_descriptors_of_the_library(tree, programs):
    assert codes(tree, programs, "again sign") == ["0x0", "0x0"]


def test_the_relay_closes_the_descriptors_that_are_open_and_not_those_up_to_the_limit(tree, programs):
    reader, writer = os.pipe2(os.O_NONBLOCK)
    inherited = fcntl.fcntl(writer, fcntl.F_DUPFD, 500)
    os.close(writer)

    # The descriptor is above the limit, so no loop up to the limit finds it.
    command = ["sh", "-c", 'ulimit -n 100 && exec "$@"', "sh", tree.root / "libexec/relay", "pkcs11"]
    control, theirs = socket.socketpair()
    with control, theirs, open(reader, "rb", buffering=0) as pipe:
        subprocess.run(command, env=tree.environment(), stdin=theirs, pass_fds=[inherited], check=True)
        os.close(inherited)

        until(lambda: pipe.read() == b"", "the pipe has no writer")
        assert len(relays(tree)) == 1


def test_a_relay_that_cannot_start_is_named(tree, programs):
    (tree.root / "libexec/relay").write_text("#!/bin/sh\necho no Python here >&2\nexit 127\n")
    errors = tree.run(*arguments(programs, tree.module)).stderr
    assert f"{tree.root}/libexec/relay does not start" in errors
    assert "no Python here" in errors


def test_a_client_key_keeps_its_mode(new_tree, programs, pristine_home):
    with short_home(pristine_home) as home:
        server = Server(home, home.parent / "client")
        try:
            for component in ("pkcs11", "cli"):
                new_tree.configure(component, "-a", server.address, "--hsm-ca-cert", server.client / "ca.crt")
            assert "does not accept this client" in new_tree.run(*arguments(programs, new_tree.module)).stderr
            assert "does not accept this client" in new_tree.cli_refusal("user list")

            key = server.client / "client.key"
            key.chmod(0o644)  # the application runs as another user
            new_tree.configure("pkcs11", *server.options(server.client))
            assert codes(new_tree, programs, "sign") == ["0x0"]
            assert key.stat().st_mode & 0o777 == 0o644
        finally:
            server.stop()


@needs("mount")
def test_a_copy_uses_the_tree_in_opt_on_a_read_only_file_system(tree, programs, tmp_path):
    copy = Path(shutil.copy(tree.module, tmp_path))
    errors = tree.run(*with_own_opt(tmp_path), *arguments(programs, copy)).stderr
    assert "hsmbridge's client, which is not in /opt/cloudhsm" in errors

    assert tree.ok(*with_own_opt(tmp_path, tree.root), *arguments(programs, copy)) == "5.18\n"
