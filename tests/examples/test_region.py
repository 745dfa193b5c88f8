"""The loss of a region, with one home for each region and a backup in a file."""

import os
import runpy
import shutil
import subprocess
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import Any

import pytest

from bridge.jvm import find_jdk, jar_path
from support import forking
from support.cli.command import ALICE, answer, clean_environment, run
from support.examples.findings import objections
from support.jvm.runner import Runner, environment_of
from support.server.daemon import Daemon, short_home
from support.short_lived import QUICK_START

EXAMPLE = Path(__file__).parents[2] / "examples" / "clones" / "keys_to_clone.py"
SEALED = {"HSMBRIDGE_BACKUP_PASSPHRASE": "correct horse"}
AES = ["key", "generate-symmetric", "aes", "--key-length-bytes", "32", "--label"]
USES = ["--attributes", "encrypt=true", "decrypt=false"]
SHARED = ["--share-crypto-users", "bob"]


class Region:
    """A cluster with a daemon that listens on TLS."""

    def __init__(self, home: Path) -> None:
        self.home = home
        self.daemon = Daemon(home, "--listen", "127.0.0.1:0")

    def run_command(self, *arguments: str | Path, environment: Mapping[str, str] = ALICE) -> Any:
        return answer(run(self.home, {**environment, **SEALED}, *arguments))

    @property
    def address(self) -> str:
        (address,) = self.daemon.facts()["listen"]
        return str(address)


@pytest.fixture
def lost(pristine_home: Path) -> Iterator[Region]:
    """The region that will be lost: two HSMs, and a key from before the backup."""
    with short_home(pristine_home) as home:
        region = Region(home)
        region.run_command("cluster", "add-hsm")
        region.run_command("certs", "create")
        region.run_command(*AES, "wrapper", "--attributes", "wrap=true", "unwrap=true")
        region.run_command(*AES, "old", *USES, "id=0x0102", *SHARED)
        region.daemon.start()
        yield region


def test_a_clone_takes_over_after_the_loss_of_a_region(lost, tmp_path, classes, monkeypatch, capsys):
    # A program on another machine has only the cluster's address and certificates.
    config = tmp_path / "cloudhsm-jce.cfg"
    files = tmp_path / "files"
    lost.run_command("certs", "client", "program", "--out", files)
    own = ("--server-client-cert-file", files / "client.crt", "--server-client-key-file", files / "client.key")
    lost.run_command("configure", "--config", config, "-a", lost.address, "--hsm-ca-cert", files / "ca.crt", *own)
    here = {"HSMBRIDGE_HOME": str(tmp_path / "nothing"), "HSMBRIDGE_CONFIG": str(config)}
    program = Runner(find_jdk(), {**environment_of(lost.home, find_jdk()), **here})

    def use_keys(*labels: str) -> str:
        ran = program.java(*QUICK_START, "-cp", f"{jar_path()}:{classes}", "UseKeys", *labels)
        assert ran.returncode == 0, ran.stderr
        return ran.stdout

    # A copy of the backup becomes a clone in another region.
    lost.run_command("cluster", "backup", tmp_path / "monday.backup")
    other = Region(lost.home.parent / "other")
    other.run_command("cluster", "restore", tmp_path / "monday.backup")
    other.run_command("cluster", "add-hsm")

    # Copy the keys that were created after the backup.
    lost.run_command(*AES, "by-java", *USES)
    lost.run_command(*AES, "by-python", *USES, "id=0x0304", *SHARED)
    clusters = {"HSMBRIDGE_CLUSTERS": f"one={lost.home}{os.pathsep}two={other.home}"}
    sides = {"SOURCE_CLUSTER": "one", "SOURCE_ADDRESS": "10.0.0.1"}
    sides |= {"DESTINATION_CLUSTER": "two", "DESTINATION_ADDRESS": "10.1.0.1"}
    runner = Runner(find_jdk(), {**environment_of(lost.home, find_jdk()), **clusters, **sides})
    copied = runner.bridge("java", *QUICK_START, "-cp", str(classes), "KeysToClone", "wrapper", "by-java")
    assert copied.stdout == "by-java: copied\n", copied.stderr

    def forked(command: list[str], **_how: object) -> subprocess.CompletedProcess[str]:
        return forking.run(["-m", "bridge.cli", *command[1:]], clean_environment(lost.home, {**ALICE, **clusters}))

    monkeypatch.setattr(subprocess, "run", forked)
    monkeypatch.setattr("sys.argv", [str(EXAMPLE), "one", "two", "wrapper", "by-python"])
    runpy.run_path(str(EXAMPLE), run_name="__main__")
    monkeypatch.undo()
    assert capsys.readouterr().out.startswith("by-python: 0x")
    assert objections(lost.home, of_the_test="backup-by-order") == {}
    assert objections(other.home) == {}

    assert describe_keys(other) == describe_keys(lost)
    before = use_keys("old", "by-java", "by-python")
    address = lost.address
    lost.daemon.kill()
    shutil.rmtree(lost.home)

    other.daemon.start()
    try:
        old = config.read_text()
        other.run_command("configure", "--config", config, "-a", other.address)
        # Both are on one machine, so that only the port differs.
        assert config.read_text() == old.replace(port(address), port(other.address))
        assert use_keys("old", "by-java", "by-python") == before
    finally:
        other.daemon.stop()


def port(address: str) -> str:
    return address.rpartition(":")[2]


def describe_keys(region: Region) -> dict[str, object]:
    """Describe alice's keys, without the attributes that depend on where a key was created."""
    keys = region.run_command("key", "list", "--verbose")["matched_keys"]
    for key in keys:
        for made in ("local", "always-sensitive", "never-extractable"):
            del key["attributes"][made]
    return {key["attributes"]["label"]: (key["key-info"], key["attributes"]) for key in keys}
