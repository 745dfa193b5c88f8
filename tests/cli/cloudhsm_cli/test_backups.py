"""``hsmbridge cluster backup``, ``restore`` and ``clone``; the backups themselves are in tests/cluster."""

import stat
from pathlib import Path

import pytest

from support.cli.command import ADMIN, ALICE, answer, refusal, run

SEALED = {"HSMBRIDGE_BACKUP_PASSPHRASE": "correct horse"}
KEY = ["key", "generate-symmetric", "aes", "--label", "k", "--key-length-bytes", "32"]


@pytest.fixture
def file(home: Path, tmp_path: Path) -> Path:
    """A backup of the test's home, which has one key."""
    answer(run(home, ALICE, *KEY))
    answer(run(home, SEALED, "cluster", "backup", tmp_path / "monday.backup"))
    return tmp_path / "monday.backup"


def test_restored_backup_is_a_clone(home, file, tmp_path):
    made = answer(run(home, SEALED, "cluster", "backup", file))
    about = {"created": made["created"], "hsm-type": "hsm2m.medium", "mode": "non-fips", "keys": 1, "users": 4}
    assert made == {"backup": str(file), **about}
    assert stat.S_IMODE(file.stat().st_mode) == 0o600

    clone = tmp_path / "clone"
    assert answer(run(clone, SEALED, "cluster", "restore", file)) == {"home": str(clone), **about}
    assert answer(run(clone, ALICE, "key", "list")) == answer(run(home, ALICE, "key", "list"))
    hsm, _ = answer(run(clone, {}, "cluster", "list"))["hsms"]
    assert hsm["serial-number"] != answer(run(home, {}, "cluster", "list"))["hsms"][0]["serial-number"]
    assert answer(run(clone, {}, "cluster", "add-hsm"))["hsm"]["keys"] == 1


def test_refused_restore_creates_nothing(home, file, tmp_path):
    restore = ["cluster", "restore", file, "--home", tmp_path / "clone"]
    assert "Wrong passphrase" in refusal(run(home, {"HSMBRIDGE_BACKUP_PASSPHRASE": "wrong"}, *restore))
    assert "hsm2m.medium in non-fips mode" in refusal(run(home, SEALED, *restore, "--mode", "fips"))
    assert "hsm2m.medium in non-fips mode" in refusal(run(home, SEALED, *restore, "--hsm-type", "hsm1.medium"))
    assert "is not empty" in refusal(run(home, SEALED, "cluster", "restore", file))
    assert run(home, {}, *restore).exit_code == 2
    file.write_bytes(file.read_bytes()[:-1])
    assert "was changed or cut" in refusal(run(home, SEALED, *restore))
    file.unlink()
    assert "monday.backup cannot be read" in refusal(run(home, SEALED, *restore))
    assert [path.name for path in tmp_path.iterdir()] == ["home"]


def test_key_file_replaces_the_passphrase_and_is_made_private(home, tmp_path):
    key = tmp_path / "backup.key"
    file = tmp_path / "monday.backup"
    for _ in range(2):
        answer(run(home, {}, "cluster", "backup", "--key-file", key, file))
    assert stat.S_IMODE(key.stat().st_mode) == 0o600
    restore = ["cluster", "restore", file, "--key-file", key]
    answer(run(tmp_path / "clone", {}, *restore))
    key.chmod(0o644)
    answer(run(tmp_path / "third", {}, *restore))
    assert stat.S_IMODE(key.stat().st_mode) == 0o600
    key.write_bytes(bytes(range(255, 200, -1)))
    answer(run(home, {}, "cluster", "backup", "--key-file", key, file))
    answer(run(tmp_path / "other", {}, *restore))
    (tmp_path / "empty.key").touch(0o600)
    assert "empty.key" in refusal(run(home, {}, "cluster", "backup", "--key-file", tmp_path / "empty.key", file))


def test_clone_needs_an_empty_folder(home, tmp_path):
    assert answer(run(home, {}, "cluster", "clone", tmp_path / "clone"))["home"] == str(tmp_path / "clone")
    assert answer(run(tmp_path / "clone", ALICE, *KEY))
    assert "is not empty" in refusal(run(home, {}, "cluster", "clone", tmp_path / "clone"))


def test_the_clone_of_a_protected_cluster_has_its_passphrase(tmp_path):
    protected = {"HSMBRIDGE_PASSPHRASE": "a passphrase"}
    answer(run(tmp_path / "home", {**ALICE, **ADMIN, **protected}, "cluster", "create", "--hsms", "1"))
    answer(run(tmp_path / "home", protected, "cluster", "clone", tmp_path / "clone"))
    assert answer(run(tmp_path / "clone", protected, "cluster", "list"))
    assert run(tmp_path / "clone", {}, "cluster", "list").exit_code == 2


@pytest.mark.parametrize(
    ("key", "target", "why"),
    [
        ("tuesday.backup", "backup.key", "backup.key is a secret key, such as that of a backup"),
        ("monday.backup", "backup.key", "backup.key is a secret key, such as that of a backup"),
        ("tuesday.backup", "own.key", "own.key is no backup"),
        ("monday.backup", "tuesday.backup", "monday.backup is a backup of a cluster, not a key file"),
        ("../home/master.key", "tuesday.backup", "is the master key of an HSM, not a key file"),
        ("new", "./new", "FILE and --key-file are both the file new"),
    ],
)
def test_a_slip_loses_neither_a_key_file_nor_a_backup(cli, tmp_path, monkeypatch, key, target, why):
    (tmp_path / "work").mkdir()
    monkeypatch.chdir(tmp_path / "work")
    cli.ok("cluster backup --key-file backup.key monday.backup")
    Path("own.key").write_text("a passphrase that the user has chosen")
    before = {path: path.read_bytes() for path in Path().iterdir()}

    assert why in cli.refused(f"cluster backup --key-file {key} {target}")
    assert {path: path.read_bytes() for path in Path().iterdir()} == before


def test_an_empty_file_takes_a_backup(cli, tmp_path):
    (tmp_path / "from-mktemp").touch()

    assert cli.ok(f"cluster backup {tmp_path / 'from-mktemp'}", **SEALED)["users"] == 4


def test_a_refused_backup_generates_no_key_file(cli, tmp_path):
    line = f"cluster backup --key-file {tmp_path / 'backup.key'} {tmp_path / 'backup'}"

    assert "There is no HSM" in cli.refused(line, HSMBRIDGE_HOME=str(tmp_path / "missing"))
    assert [path.name for path in tmp_path.iterdir()] == ["home"]
