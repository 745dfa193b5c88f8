"""Backups of a cluster that works meanwhile, and what becomes of them."""

from __future__ import annotations

import base64
import hashlib
import json
import signal
import struct
import threading
from collections import Counter
from collections.abc import Iterator
from contextlib import closing, contextmanager
from dataclasses import replace
from datetime import UTC, datetime
from itertools import count, starmap
from pathlib import Path

import forking
import pytest
from conftest import PASSWORDS, log_in
from cryptography.hazmat.primitives.ciphers.aead import AESGCM
from engine.keys import new_aes, new_pair, refused
from store.tampering import DIGEST, execute

from bridge.ca.authority import Authority
from bridge.cluster import Cluster, backup, members
from bridge.engine import Attribute, HsmError, MechanismType, ObjectClass, ReturnCode, Role, Session, SessionRules
from bridge.engine.membership import HANDLES_PER_HSM
from bridge.engine.objects import Certificate, HsmObject
from bridge.engine.quorum import Service
from bridge.store.backup import Backup, seal, unseal
from bridge.store.codec import decode
from bridge.store.home import CERTIFICATES
from bridge.store.master_key import needs_passphrase

PASSPHRASE = "correct horse"
FILE = Path("monday.backup")
WITNESS = Path(__file__).with_name("backup-1")
"""A backup of the first version of the format, as that made it of the cluster that :func:`furnish` describes."""


@contextmanager
def opened(home: Path, passphrase: str | None = None) -> Iterator[Cluster]:
    with closing(Cluster(home, lambda: passphrase)) as cluster:
        yield cluster


def told(_what: str, _done: int, _total: int) -> None:
    """Take note of nothing."""


def restored(taken: Backup, home: Path, passphrase: str | None = None) -> Path:
    backup.restore(taken, home, passphrase, told)
    return home


def furnish(cluster: Cluster) -> None:
    """Have something of every kind that a backup holds."""
    alice = log_in(cluster, "alice")
    _, private = new_pair(alice, TOKEN=True, LABEL="signer")
    alice.share(private, "bob")
    new_aes(alice, TOKEN=True, LABEL="wrapper", EXTRACTABLE=False)
    new_aes(alice, LABEL="of the session")
    alice.put_certificate(Certificate(0, b"certificate", b"subject", "signer"))
    admin = log_in(cluster, "admin")
    admin.configure(audit_crypto=True)
    admin.set_timeouts(generated=700)
    admin.generate_token(Service.USER)
    Authority(cluster.home / CERTIFICATES).create([], datetime(2026, 12, 21, tzinfo=UTC))


def signature(session: Session) -> bytes:
    """Sign with the private key that :func:`furnish` made."""
    (private,) = session.find({Attribute.LABEL: "signer", Attribute.CLASS: ObjectClass.PRIVATE_KEY})
    return session.sign(private, MechanismType.ECDSA, DIGEST)


def contents(cluster: Cluster) -> list[object]:
    """Return all that clones have in common when they begin."""
    hsm = cluster.first()
    folder = cluster.home / CERTIFICATES
    files = {path.name: path.read_bytes() for path in folder.rglob("*") if path.is_file()}
    return [hsm.settings, {*hsm.users()}, hsm.all(), hsm.certificates(), hsm.masker.lineage, hsm.masker.key, files]


@pytest.fixture
def cluster(home: Path) -> Iterator[Cluster]:
    """A cluster of two HSMs."""
    with opened(home) as cluster:
        members.add(cluster)
        yield cluster


def unchecked(clone: Cluster, name: str) -> Session:
    """Log in to a clone of a cluster that had several HSMs, without the check that keys are on two."""
    session = clone.open_session(SessionRules(min_hsms=1))
    session.login(Role.CRYPTO_USER, name, PASSWORDS[name])
    return session


def test_a_clone_has_everything_but_session_keys_tokens_and_logs(cluster: Cluster, tmp_path: Path) -> None:
    furnish(cluster)
    data = seal(backup.take(cluster), PASSPHRASE, told)
    with opened(restored(unseal(FILE, data, PASSPHRASE), tmp_path / "clone")) as clone:
        assert contents(clone) == contents(cluster)
        assert len(contents(clone)[2]) == 3  # type: ignore[arg-type]
        assert clone.first().tokens() == []
        assert clone.first().identity not in {hsm.identity for hsm in cluster.all()}
        assert signature(unchecked(clone, "bob"))


def test_new_keys_of_clones_have_handles_of_their_own(cluster: Cluster, tmp_path: Path) -> None:
    new_aes(log_in(cluster, "alice"), TOKEN=True)
    first = restored(backup.take(cluster), tmp_path / "first")
    with opened(first) as clone:
        made = {new_aes(unchecked(clone, "alice"), TOKEN=True)}
        members.add(clone)
        with opened(restored(backup.take(clone), tmp_path / "second")) as second:
            made.add(new_aes(unchecked(second, "alice"), TOKEN=True))
    assert {handle // HANDLES_PER_HSM for handle in made} == {2, 4}


def test_a_clone_with_one_hsm_makes_no_keys_unless_the_check_is_off(cluster: Cluster, tmp_path: Path) -> None:
    """So it is with AWS, and a rehearsal is to show it."""
    members.add(cluster)
    with opened(restored(backup.take(cluster), tmp_path / "clone")) as clone:
        with refused(ReturnCode.FUNCTION_FAILED, "--disable-key-availability-check"):
            new_aes(log_in(clone, "alice"), TOKEN=True)
        assert new_aes(unchecked(clone, "alice"), TOKEN=True)


def test_keys_that_one_hsm_cannot_have_are_not_left_out(cluster: Cluster, tmp_path: Path) -> None:
    """Bob is a user of the second HSM only."""
    first, second = cluster.all()
    with first.transaction(local=True) as transaction:
        transaction.delete(first.user(Role.CRYPTO_USER, "bob"))
    bob = second.open_session(SessionRules(min_hsms=1, local=True))
    bob.login(Role.CRYPTO_USER, "bob", PASSWORDS["bob"])
    new_aes(bob, TOKEN=True, LABEL="bob's")
    with opened(restored(backup.take(cluster), tmp_path / "clone")) as clone:
        assert [key.label for key in clone.first().all()] == ["bob's"]


def test_keys_come_between_clones_both_ways(cluster: Cluster, tmp_path: Path) -> None:
    with opened(restored(backup.take(cluster), tmp_path / "clone")) as clone:
        here, there = unchecked(cluster, "alice"), unchecked(clone, "alice")
        assert there.insert_masked(here.extract_masked(new_aes(here, TOKEN=True)))
        assert here.insert_masked(there.extract_masked(new_aes(there, TOKEN=True)))


def test_a_backup_is_of_one_moment(cluster: Cluster) -> None:
    """No half of a pair is in it alone that never was alone, whatever other threads make and delete."""
    done = threading.Event()
    failures: list[Exception] = []
    numbers = count()

    def work(session: Session) -> None:
        try:
            while not done.is_set():
                public, private = new_pair(session, TOKEN=True, LABEL=f"{id(session)} {next(numbers)}")
                session.destroy(public)
                session.destroy(private)
        except HsmError as error:
            failures.append(error)

    threads = [threading.Thread(target=work, args=[log_in(cluster, "alice")]) for _ in range(2)]
    for thread in threads:
        thread.start()
    try:
        for _ in range(5):
            taken = backup.take(cluster)
            keys = [record for record in starmap(decode, taken.records) if isinstance(record, HsmObject)]
            public, private = (
                {key.label for key in keys if key.attributes[Attribute.CLASS] == kind}
                for kind in (ObjectClass.PUBLIC_KEY, ObjectClass.PRIVATE_KEY)
            )
            # The public half is deleted first.
            assert public <= private
    finally:
        done.set()
        for thread in threads:
            thread.join()
    assert failures == []


def test_no_bit_changes_and_nothing_is_cut(cluster: Cluster) -> None:
    data = seal(backup.take(cluster), PASSPHRASE, told)
    assert b"alice" not in data
    for at, byte in enumerate(data):
        for changed in (data[:at], data[:at] + bytes([byte ^ 1 << at % 8]) + data[at + 1 :]):
            with refused(ReturnCode.ENCRYPTED_DATA_INVALID, "monday.backup was changed or cut"):
                unseal(FILE, changed, PASSPHRASE)
    # Who changes it on purpose makes the checksum fit.
    sealed = data[:-32]
    for at in range(0, len(sealed), 31):
        forged = sealed[:at] + bytes([sealed[at] ^ 1]) + sealed[at + 1 :]
        with pytest.raises(HsmError, match="backup monday"):
            unseal(FILE, forged + hashlib.sha256(forged).digest(), PASSPHRASE)


def test_a_wrong_passphrase(cluster: Cluster) -> None:
    data = seal(backup.take(cluster), PASSPHRASE, told)
    with refused(ReturnCode.PIN_INCORRECT, "monday.backup"):
        unseal(FILE, data, "wrong")
    assert unseal(FILE, data, f"{PASSPHRASE}\n").created


def test_what_a_newer_version_made(cluster: Cluster, monkeypatch: pytest.MonkeyPatch) -> None:
    taken = backup.take(cluster)
    with monkeypatch.context() as patch:
        patch.setattr("bridge.store.backup._FORMAT", b"hsmbridge backup 2")
        newer = seal(taken, PASSPHRASE, told)
    with monkeypatch.context() as patch:
        patch.setattr("bridge.store.backup._FILE", b"something new ")
        with_more = seal(replace(taken, files={"x": b""}), PASSPHRASE, told)
    for data in (newer, with_more):
        with refused(ReturnCode.ENCRYPTED_DATA_INVALID, "newer hsmbridge"):
            unseal(FILE, data, PASSPHRASE)


@pytest.mark.parametrize("name", ["../outside", "/outside", "certs/../../outside", "command"])
def test_no_file_comes_but_certificates(cluster: Cluster, name: str) -> None:
    data = seal(replace(backup.take(cluster), files={name: b""}), PASSPHRASE, told)
    with refused(ReturnCode.ENCRYPTED_DATA_INVALID):
        unseal(FILE, data, PASSPHRASE)


def test_a_certificate_that_is_being_written_is_left_out(cluster: Cluster) -> None:
    (cluster.home / CERTIFICATES).mkdir()
    for name in ("ca.crt", ".hsmbridge-01234567"):
        (cluster.home / CERTIFICATES / name).touch()
    assert list(backup.take(cluster).files) == ["certs/", "certs/ca.crt"]


def test_a_damaged_key_is_not_left_out_of_a_backup(home: Path) -> None:
    with opened(home) as cluster:
        new_aes(log_in(cluster, "alice"), TOKEN=True)
    execute(home, "UPDATE records SET readable = readable || ' ' WHERE CAST(name AS TEXT) LIKE 'key%'")
    with opened(home) as cluster, refused(ReturnCode.DEVICE_ERROR, "integrity check"):
        backup.take(cluster)


def test_the_clones_own_passphrase(cluster: Cluster, tmp_path: Path) -> None:
    home = restored(backup.take(cluster), tmp_path / "clone", PASSPHRASE)
    assert needs_passphrase(home / "master.key")
    with opened(home, PASSPHRASE) as clone:
        assert log_in(clone, "alice").find({}) == []


@pytest.mark.parametrize("last", [False, True])
def test_a_killed_restore_leaves_no_home_and_the_next_one_nothing_of_it(
    cluster: Cluster, tmp_path: Path, last: bool
) -> None:
    furnish(cluster)
    data = seal(backup.take(cluster), PASSPHRASE, told)
    (tmp_path / FILE).write_bytes(data)
    home = tmp_path / "there" / "home"
    code = (
        "import os, sys; from pathlib import Path\n"
        "from bridge.cluster import backup; from bridge.store import backup as files, master_key\n"
        "def kill(*_): os.kill(os.getpid(), 9)\n"
        f"if {last}: master_key.write = kill\n"
        "taken = files.unseal(Path(sys.argv[1]), Path(sys.argv[1]).read_bytes(), 'correct horse')\n"
        f"backup.restore(taken, Path(sys.argv[2]), None, (lambda *_: None) if {last} else kill)\n"
    )
    killed = forking.run(["-c", code, str(tmp_path / FILE), str(home)], {})
    assert killed.returncode == -signal.SIGKILL, killed.stderr
    assert not home.exists()
    assert last or not [*home.parent.rglob("*.key")]
    with opened(restored(unseal(FILE, data, PASSPHRASE), home)) as clone:
        assert contents(clone) == contents(cluster)
    assert [*home.parent.iterdir()] == [home]


def test_the_first_version_s_backup_opens(tmp_path: Path) -> None:
    taken = unseal(WITNESS, WITNESS.read_bytes(), PASSPHRASE)
    assert taken.created == "2026-12-21T15:00:00Z"
    with opened(restored(taken, tmp_path / "home")) as cluster:
        settings, users, keys, certificates, *_, files = contents(cluster)
        assert (settings.audit_crypto, settings.timeouts.generated) == (True, 700)  # type: ignore[attr-defined]
        assert {user.name for user in users} == {"admin", "alice", "app_user", "bob"}  # type: ignore[attr-defined]
        assert sorted(key.label for key in keys) == ["signer", "signer", "wrapper"]  # type: ignore[attr-defined]
        assert [each.label for each in certificates.values()] == ["signer"]  # type: ignore[attr-defined]
        assert {"ca.crt", "ca.key", "server.crt", "server.key"} < set(files)  # type: ignore[call-overload]
        assert signature(log_in(cluster, "bob"))


def test_the_format_is_as_its_page_says() -> None:
    data = WITNESS.read_bytes()
    assert hashlib.sha256(data[:-32]).digest() == data[-32:]
    first, second, content = data[:-32].split(b"\n", 2)
    assert first == b"hsmbridge backup 1"
    about = json.loads(second)
    scrypt, sealed = about["scrypt"], base64.b64decode(about["sealed"])
    cost = {name: scrypt[name] for name in "nrp"}
    kek = hashlib.scrypt(PASSPHRASE.encode(), salt=base64.b64decode(scrypt["salt"]), dklen=32, **cost)
    key = AESGCM(kek).decrypt(sealed[:12], sealed[12:], first)
    opened = AESGCM(key).decrypt(content[:12], content[12:], b"%s\n%s\n" % (first, second))
    names = []
    while opened:
        name, readable, secret = struct.unpack(">III", opened[:12])
        names.append(opened[12 : 12 + name])
        opened = opened[12 + name + readable + secret :]
    kinds = Counter(name.split(b" ")[0][:11] if name[:3] != b"key" else b"key" for name in names)
    assert kinds == {
        **{b"cluster": 1, b"membership": 1, b"settings": 1, b"user": 4, b"key": 3, b"certificate": 1},
        b"file": len([name for name in names if name.startswith(b"file certs/")]),
    }
