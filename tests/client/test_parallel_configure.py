"""Configure tools that change one file at the same time, each in a process of its own."""

import fcntl
import json
import os
import subprocess
import sys
import tempfile
from collections.abc import Iterator, Mapping, Sequence
from contextlib import ExitStack
from pathlib import Path

import pytest

from support.cli.command import clean_environment
from support.client_trees import Tree
from support.mounting import mount_namespace
from support.needs import needs

NAMES = [f"cluster-{letter}" for letter in "abcdef"]
USERS = (65533, 65534)

# It loads the tool, which another user may not be able to read, and waits until all runs have come this far.
PREPARED = """
import difflib, os, sys  # click imports difflib late
import bridge.cli.client.__main__, bridge.cli.client.configure, bridge.cli.commands.configure

if user := int(os.environ.get("AS_USER", 0)):
    os.setgroups([])
    os.setgid(user)
    os.setuid(user)
os.umask(0o077)
print(flush=True)
sys.stdin.read()
"""
TREE_TOOL = f"{PREPARED}bridge.cli.client.__main__.main(*sys.argv[1:])"
OWN_COMMAND = f"{PREPARED}bridge.cli.main()"

STOPS_BEFORE_IT_RENAMES = """
import sys, bridge.cli.client.__main__

def wait(event, arguments):
    if event == "os.rename" and str(arguments[1]).endswith(".cfg"):
        print(flush=True)
        sys.stdin.read()

sys.addaudithook(wait)
bridge.cli.client.__main__.main(*sys.argv[1:])
"""

Run = tuple[Sequence[object], Mapping[str, str]]


def start(command: Sequence[object], variables: Mapping[str, str]) -> subprocess.Popen[str]:
    streams = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "stderr": subprocess.PIPE}
    return subprocess.Popen([str(word) for word in command], env=variables, text=True, **streams)


def run_together(runs: Sequence[Run]) -> None:
    """Let prepared programs go at the same moment; all must succeed."""
    with ExitStack() as stack:
        processes = [stack.enter_context(start(*run)) for run in runs]
        for process in processes:
            process.stdout.readline()
        for process in processes:
            process.stdin.close()
        failures = [process.stdout.read() + process.stderr.read() for process in processes if process.wait()]
    assert failures == []


def tool(tree: Tree, *options: str, **variables: str) -> Run:
    command = (sys.executable, "-Pc", TREE_TOOL, tree.root, "configure-pkcs11", *options)
    return command, tree.environment(**variables)


def own_command(home: Path, *options: object) -> Run:
    return (sys.executable, "-Pc", OWN_COMMAND, "configure", *options), clean_environment(home, {})


def add(name: str) -> tuple[str, ...]:
    return "add-cluster", "--cluster-id", name, "-a", name


def clusters_in(file: Path) -> list[str]:
    return sorted(entry["cluster"]["cluster_id"] for entry in json.loads(file.read_text())["clusters"])


@pytest.fixture
def shared_tree() -> Iterator[Tree]:
    with tempfile.TemporaryDirectory() as folder:  # other users cannot reach pytest's folders
        os.chmod(folder, 0o755)  # noqa: S103
        yield Tree(Path(folder, "cloudhsm"), "--shared")


@pytest.mark.parametrize("is_new", [False, True])
def test_no_cluster_is_lost(new_tree, is_new):
    if is_new:
        for file in new_tree.ca.parent.iterdir():
            file.unlink()
        new_tree.ca.parent.rmdir()

    run_together([tool(new_tree, *add(name)) for name in NAMES])

    assert clusters_in(new_tree.config("pkcs11")) == NAMES


def test_no_option_is_lost(new_tree):
    switches = ("--disable-key-availability-check", "--enable-certificate-storage", "--enable-ecdh-without-kdf")

    run_together([tool(new_tree, option) for option in (*switches, "--log-level=warn", "-a10.0.0.1")])

    assert len(new_tree.cluster("pkcs11")["options"]) == len(switches)
    assert new_tree.cluster("pkcs11")["servers"][0]["hostname"] == "10.0.0.1"
    assert new_tree.content("pkcs11")["logging"]["log_level"] == "warn"


def test_a_removed_cluster_does_not_come_back(new_tree):
    run_together([tool(new_tree, *add(name)) for name in NAMES[:3]])
    removals = [tool(new_tree, "remove-cluster", "--cluster-id", name) for name in NAMES[:3]]

    run_together([*removals, *(tool(new_tree, *add(name)) for name in NAMES[3:])])

    assert clusters_in(new_tree.config("pkcs11")) == NAMES[3:]


@needs("root")
def test_users_share_the_folder_and_a_reader_keeps_a_whole_file(shared_tree):
    file = shared_tree.config("pkcs11")
    before = file.read_bytes()
    files = set(file.parent.iterdir())
    runs = [tool(shared_tree, *add(name), AS_USER=str(USERS[index % 2])) for index, name in enumerate(NAMES)]

    with file.open("rb") as reader:
        run_together(runs)
        assert reader.read() == before

    assert clusters_in(file) == NAMES
    assert file.stat().st_mode & 0o777 == 0o666
    assert set(file.parent.iterdir()) == files


@needs("mount")
def test_containers_share_a_mounted_file(tmp_path):
    trees = [Tree(tmp_path / name) for name in NAMES]
    file = trees[0].config("pkcs11")
    mounted = (*mount_namespace(), "sh", "-euc", 'mount --bind "$0" "$1"; shift; exec "$@"', file)

    runs = []
    for tree, name in zip(trees, NAMES, strict=True):
        command, variables = tool(tree, *add(name))
        runs.append(((*mounted, tree.config("pkcs11"), *command), variables))
    run_together(runs)

    assert clusters_in(file) == NAMES


def test_a_killed_run_leaves_the_old_file_and_holds_nobody_up(new_tree):
    file = new_tree.config("pkcs11")
    before = file.read_bytes()
    files = set(file.parent.iterdir())

    command = (sys.executable, "-Pc", STOPS_BEFORE_IT_RENAMES, new_tree.root, "configure-pkcs11", *add("killed"))
    with start(command, new_tree.environment()) as process:
        assert process.stdout.readline() == "\n"
        process.kill()
    assert file.read_bytes() == before

    new_tree.configure("pkcs11", *add("next"))
    assert clusters_in(file) == ["next"]
    assert set(file.parent.iterdir()) == files


def test_the_own_command_loses_no_cluster_in_a_new_folder(tmp_path):
    file = tmp_path / "new/folder/app.cfg"
    run_together([own_command(tmp_path / "home", "--config", file, *add(name)) for name in NAMES])
    assert clusters_in(file) == NAMES


def test_the_own_command_loses_no_option_of_c_programs(tmp_path):
    switches = ("--disable-key-availability-check", "--enable-certificate-storage", "--default-retry-mode=off")

    run_together([own_command(tmp_path, "--pkcs11", option) for option in switches])

    (entry,) = json.loads((tmp_path / "cloudhsm-pkcs11.cfg").read_text())["clusters"]
    assert len(entry["cluster"]["options"]) == len(switches)


@pytest.mark.parametrize("lock", [fcntl.flock, fcntl.lockf])
@pytest.mark.parametrize("kind", [fcntl.LOCK_EX, fcntl.LOCK_SH], ids=["exclusive", "shared"])
def test_tools_take_turns_under_their_callers_lock_on_the_file(new_tree, lock, kind):
    file = new_tree.config("pkcs11")

    with file.open("r+b") as held:
        lock(held, kind)
        run_together([tool(new_tree, *add(name)) for name in NAMES[:3]])

    assert clusters_in(file) == NAMES[:3]


@pytest.mark.parametrize("locked", ["app.cfg", "."])
def test_the_own_command_runs_under_flock(tmp_path, locked):
    file = tmp_path / "app.cfg"
    file.write_text("{}")
    command, variables = own_command(tmp_path / "home", "--config", file, *add("green"))

    run_together([(("flock", tmp_path / locked, *command), variables)])

    assert clusters_in(file) == ["green"]
