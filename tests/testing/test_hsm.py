"""Temporary HSMs, from Python and through ``hsmbridge temporary``."""

import json
import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from bridge.cluster.clone_lookup import _homes
from bridge.cluster.identifiers import devices
from bridge.engine import Attribute, MechanismType, ReturnCode, Role
from bridge.engine.model.users import new_user
from bridge.store.disk.layout import home_strictness
from bridge.store.disk.throwaway import is_abandoned, is_throwaway, mark_as_throwaway
from bridge.testing.hsm import TemporaryHsm
from support import forking
from support.engine.samples import refused


def test_only_a_random_password_is_hashed_quickly(monkeypatch):
    monkeypatch.setattr("bridge.engine.model.passwords._MEMORY_KIB", 32)
    chosen = new_user(Role.CRYPTO_USER, "alice", b"chosen-password")
    random = new_user(Role.CRYPTO_USER, "alice", b"random-password", random=True)
    assert chosen.password.memory_kib == 32
    assert random.password.memory_kib == 8
    assert random.password.matches(b"random-password")


def test_faults_apply_to_the_session():
    with TemporaryHsm() as hsm:
        assert hsm.session.random(1)
        hsm.fault(busy=True)
        with refused(ReturnCode.DEVICE_BUSY):
            hsm.session.random(1)
        hsm.fault()
        assert hsm.session.random(1)


@pytest.mark.parametrize(
    ("shape", "hsms", "strictness"),
    [
        ({}, 2, "true"),
        ({"hsms": 3}, 3, "true"),
        ({"as_aws": False}, 1, "false"),
        ({"as_aws": "limits", "hsms": "1"}, 1, "limits"),
    ],
)
def test_a_cluster_is_strict_with_two_hsms_by_default(shape, hsms, strictness):
    with TemporaryHsm(**shape) as hsm:
        assert len(hsm.session.hsms()) == hsms
        assert hsm.session.strictness == strictness


def test_a_neighbour_that_looks_for_clones_does_not_open_it(tmp_path):
    with TemporaryHsm(tmp_path) as hsm, TemporaryHsm(tmp_path) as neighbour:
        assert [home for home, _ in _homes(neighbour.home) if home.is_relative_to(tmp_path)] == [neighbour.home]
        assert hsm.home.is_relative_to(tmp_path)


def test_a_home_that_cannot_be_removed_yet_is_removed_by_the_next_hsm(tmp_path, monkeypatch):
    """A program that still runs writes a file at the worst moment."""
    rmdir = os.rmdir

    def after_a_new_file(path: str | Path, **more: int | None) -> None:
        (hsm.home / "hsm.db-wal").touch()
        rmdir(path, **more)

    with monkeypatch.context() as patch, TemporaryHsm(tmp_path) as hsm:
        patch.setattr(os, "rmdir", after_a_new_file)
    assert hsm.home.exists()

    TemporaryHsm(tmp_path).close()
    assert [*tmp_path.iterdir()] == []


def test_a_session_that_outlives_its_hsm_keeps_no_file_mapped():
    """Windows could not delete that file."""
    with TemporaryHsm() as hsm:
        key = hsm.session.generate_key(MechanismType.AES_KEY_GEN, {Attribute.VALUE_LEN: 32, Attribute.SIGN: True})
        hsm.session.sign(key, MechanismType.AES_CMAC, b"an order")
        assert str(hsm.home / "uses") in Path("/proc/self/maps").read_text()

    assert str(hsm.home) not in Path("/proc/self/maps").read_text()


def test_a_copy_of_a_home_belongs_to_no_test(tmp_path):
    with TemporaryHsm(tmp_path) as hsm:
        assert is_throwaway(hsm.home)
        assert not is_abandoned(hsm.home)
        copy = shutil.copytree(hsm.home.parent, tmp_path / "hsm-copy")

    TemporaryHsm(tmp_path).close()
    assert not is_throwaway(copy / hsm.home.name)
    assert [*tmp_path.iterdir()] == [copy]


def test_a_link_to_a_marked_folder_is_not_followed(tmp_path):
    kept = tmp_path / "elsewhere" / "kept"
    kept.mkdir(parents=True)
    link = tmp_path / "hsm-link"
    link.symlink_to(kept.parent)
    os.close(mark_as_throwaway(link))

    TemporaryHsm(tmp_path).close()

    assert kept.exists()


def test_the_variable_overrides_as_aws_false(monkeypatch):
    monkeypatch.setenv("HSMBRIDGE_AS_AWS", "true")
    with TemporaryHsm(as_aws=False) as hsm:
        assert len(hsm.session.hsms()) == 2
        assert hsm.session.strictness == "true"


def test_the_report_leaves_out_the_creation_of_the_hsm():
    with TemporaryHsm(hsms=2) as hsm:
        assert hsm.report()["verdict"] == "empty"
        hsm.session.generate_key(MechanismType.DES3_KEY_GEN, {})
        assert hsm.report()["mode"] == "NON_FIPS"


@pytest.mark.parametrize(
    ("shape", "text"),
    [
        ({"mode": "fibs"}, "'fibs': choose non-fips or fips"),
        ({"hsm_type": "hsm3"}, "'hsm3': choose hsm1.medium or hsm2m.medium"),
        ({"hsm_type": "hsm1.medium", "mode": "NON_FIPS"}, "does not exist in the mode non-fips"),
        ({"hsms": 0}, "1 to 28 HSMs, not 0"),
        ({"hsms": "two"}, "'two'"),
        ({"as_aws": "very"}, "'very'"),
        ({"strict": True}, "'strict': use hsm_type, mode, hsms, twin, as_aws"),
        ({"twin": "nowhere.json"}, "nowhere.json"),
    ],
)
def test_a_wrong_shape_is_refused_and_leaves_nothing(tmp_path, shape, text):
    with refused(ReturnCode.ARGUMENTS_BAD, text):
        TemporaryHsm(tmp_path, **shape)
    assert list(tmp_path.iterdir()) == []


def test_the_command_accepts_options_as_arguments_and_in_requests(machine):
    requests = ["", "--hsms 3 --aws-limits", "--hsms", "--help", "--twin 'a b", "--mode=x\r", "nobody report"]
    command = ["hsmbridge", "temporary", "--mode=fips"]
    with subprocess.Popen(command, env=machine.environment, stdin=-1, stdout=-1, text=True, bufsize=1) as process:
        print(*requests, sep="\n", file=process.stdin)
        first, second, *wrong = (json.loads(process.stdout.readline()) for _ in requests)
        homes = [Path(each["home"]) for each in (first, second)]
        assert [(len(devices(home)), home_strictness(home)) for home in homes] == [(2, "true"), (3, "limits")]
    for answer, text in zip(wrong, ("requires", "--help", "quotation mark", "'x'", "no HSM 'nobody'"), strict=True):
        assert text in answer["error"]
    ran = forking.run(["-m", "bridge.cli", *command[1:], "--hsms", "29"], machine.environment)
    assert ran.returncode > 0
    assert "1 to 28 HSMs" in ran.stderr


def test_a_new_hsm_removes_only_the_folders_of_killed_programs(tmp_path):
    program = "import pathlib, sys; from bridge.testing.hsm import TemporaryHsm\n"
    program += "print(TemporaryHsm(pathlib.Path(sys.argv[1])).home, flush=True); sys.stdin.read()"
    with subprocess.Popen([sys.executable, "-c", program, tmp_path], stdin=-1, stdout=-1, text=True) as process:
        other = Path(process.stdout.readline().strip())
        with TemporaryHsm(tmp_path) as first:
            assert other.exists()
            process.kill()
            process.wait()
            with TemporaryHsm(tmp_path) as second:
                assert {*tmp_path.iterdir()} == {first.home.parent, second.home.parent}


def test_a_fork_does_not_keep_the_hsm_of_a_killed_program(tmp_path):
    """A worker of ``multiprocessing`` may outlive pytest."""
    program = "import os, pathlib, sys; from bridge.testing.hsm import TemporaryHsm\n"
    program += "hsm = TemporaryHsm(pathlib.Path(sys.argv[1]))\n"
    program += "os.fork() or print(hsm.home, flush=True); sys.stdin.read()"
    with subprocess.Popen([sys.executable, "-c", program, tmp_path], stdin=-1, stdout=-1, text=True) as process:
        home = Path(process.stdout.readline().strip())
        assert not is_abandoned(home)

        process.kill()
        process.wait()

        assert is_abandoned(home)
