"""Back up a running cluster, and restore it."""

import base64
import hashlib
import json
import signal
import struct
import threading
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from dataclasses import replace
from datetime import UTC, datetime
from itertools import starmap
from pathlib import Path
from uuid import uuid4

import pytest
from cryptography.hazmat.primitives.ciphers.aead import AESGCM

from bridge.ca.authority import Authority
from bridge.cluster import Cluster, backups, hsm_lifecycle
from bridge.engine import Attribute, HsmError, MechanismType, ObjectClass, ReturnCode, Role, Session, SessionRules
from bridge.engine.model.objects import Certificate, HsmObject
from bridge.engine.model.quorum import Service
from bridge.engine.state.membership import HANDLES_PER_HSM
from bridge.store.backup import Backup, seal, unseal
from bridge.store.disk.layout import CERTIFICATES
from bridge.store.formats.records import decode
from bridge.store.home.master_key import needs_passphrase
from support import forking
from support.engine.samples import new_aes, new_pair, refused
from support.tampering import DIGEST, execute
from support.users import PASSWORDS, log_in

PASSPHRASE = "correct horse"
FILE = Path("monday.backup")
OLD_BACKUP = Path(__file__).with_name("backup-1")
"""Written by the first version of the format, from a cluster that :func:`populate` filled."""


def opened(home: Path, passphrase: str | None = None) -> closing[Cluster]:
    return closing(Cluster(home, lambda: passphrase))


def no_progress(_what: str, _done: int, _total: int) -> None:
    """Ignore the progress."""


def restore_to(taken: Backup, home: Path, passphrase: str | None = None) -> Path:
    backups.restore(taken, home, passphrase, no_progress)
    return home


def populate(cluster: Cluster) -> None:
    """Create one of everything that a backup holds."""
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


def sign_with_signer(session: Session) -> bytes:
    (private,) = session.find({Attribute.LABEL: "signer", Attribute.CLASS: ObjectClass.PRIVATE_KEY})
    return session.sign(private, MechanismType.ECDSA, DIGEST)


def shared_state(cluster: Cluster) -> list[object]:
    hsm = cluster.first()
    folder = cluster.home / CERTIFICATES
    files = {path.name: path.read_bytes() for path in folder.rglob("*") if path.is_file()}
    return [hsm.settings, {*hsm.users()}, hsm.all(), hsm.certificates(), hsm.masker.lineage, hsm.masker.key, files]


@pytest.fixture
def cluster(cluster: Cluster) -> Cluster:
    hsm_lifecycle.add(cluster)
    return cluster


def log_in_without_key_check(clone: Cluster, name: str) -> Session:
    session = clone.open_session(SessionRules(min_hsms=1))
    session.login(Role.CRYPTO_USER, name, PASSWORDS[name])
    return session


def test_a_clone_has_everything_but_session_keys_tokens_and_logs(cluster, tmp_path):
    populate(cluster)
    data = seal(backups.take(cluster), PASSPHRASE, no_progress)
    with opened(restore_to(unseal(FILE, data, PASSPHRASE), tmp_path / "clone")) as clone:
        assert shared_state(clone) == shared_state(cluster)
        assert len(shared_state(clone)[2]) == 3  # type: ignore[arg-type]
        assert clone.first().tokens() == []
        assert clone.first().identity not in {hsm.identity for hsm in cluster.all()}
        assert sign_with_signer(log_in_without_key_check(clone, "bob"))


def test_new_keys_of_clones_have_handles_of_their_own(cluster, tmp_path):
    new_aes(log_in(cluster, "alice"), TOKEN=True)
    first = restore_to(backups.take(cluster), tmp_path / "first")
    with opened(first) as clone:
        made = {new_aes(log_in_without_key_check(clone, "alice"), TOKEN=True)}
        hsm_lifecycle.add(clone)
        with opened(restore_to(backups.take(clone), tmp_path / "second")) as second:
            made.add(new_aes(log_in_without_key_check(second, "alice"), TOKEN=True))
    assert {handle // HANDLES_PER_HSM for handle in made} == {2, 4}


def test_clone_with_one_hsm_creates_no_keys_unless_the_check_is_off(cluster, tmp_path):
    """AWS does the same, and a rehearsal should show it."""
    hsm_lifecycle.add(cluster)
    with opened(restore_to(backups.take(cluster), tmp_path / "clone")) as clone:
        with refused(ReturnCode.FUNCTION_FAILED, "--disable-key-availability-check"):
            new_aes(log_in(clone, "alice"), TOKEN=True)
        assert new_aes(log_in_without_key_check(clone, "alice"), TOKEN=True)


def test_backup_takes_the_hsm_with_the_most_keys(cluster, tmp_path):
    """Bob is a user of the second HSM only."""
    first, second = cluster.all()
    with first.transaction(local=True) as transaction:
        transaction.delete(first.user(Role.CRYPTO_USER, "bob"))
    bob = second.open_session(SessionRules(min_hsms=1, local=True))
    bob.login(Role.CRYPTO_USER, "bob", PASSWORDS["bob"])
    new_aes(bob, TOKEN=True, LABEL="bob's")
    with opened(restore_to(backups.take(cluster), tmp_path / "clone")) as clone:
        assert [key.label for key in clone.first().all()] == ["bob's"]


def test_backup_is_a_consistent_snapshot(cluster):
    """Other threads create pairs, and delete the public half first."""
    done = threading.Event()

    def work() -> None:
        session = log_in(cluster, "alice")
        while not done.is_set():
            for handle in new_pair(session, TOKEN=True, LABEL=uuid4().hex):
                session.destroy(handle)

    with ThreadPoolExecutor(2) as pool:
        workers = [pool.submit(work) for _ in range(2)]
        try:
            snapshots = []
            for _ in range(5):
                done.wait(0.02)
                snapshots.append(backups.take(cluster))
        finally:
            done.set()
    assert [worker.result() for worker in workers] == [None, None]
    for taken in snapshots:
        keys = [record for record in starmap(decode, taken.records) if isinstance(record, HsmObject)]
        private = {key.label for key in keys if key.object_class is ObjectClass.PRIVATE_KEY}
        assert {key.label for key in keys} == private


def test_changed_or_truncated_backup_is_refused(cluster):
    data = seal(backups.take(cluster), PASSPHRASE, no_progress)
    assert b"alice" not in data
    for at, byte in enumerate(data):
        for changed in (data[:at], data[:at] + bytes([byte ^ 1 << at % 8]) + data[at + 1 :]):
            with refused(ReturnCode.ENCRYPTED_DATA_INVALID, "monday.backup was changed or cut"):
                unseal(FILE, changed, PASSPHRASE)
    # A deliberate change also adjusts the checksum.
    sealed = data[:-32]
    for at in range(0, len(sealed), 31):
        forged = sealed[:at] + bytes([sealed[at] ^ 1]) + sealed[at + 1 :]
        with pytest.raises(HsmError, match="backup monday"):
            unseal(FILE, forged + hashlib.sha256(forged).digest(), PASSPHRASE)


def test_wrong_passphrase_is_refused(cluster):
    data = seal(backups.take(cluster), PASSPHRASE, no_progress)
    with refused(ReturnCode.PIN_INCORRECT, "monday.backup"):
        unseal(FILE, data, "wrong")
    assert unseal(FILE, data, f"{PASSPHRASE}\n").created


def test_backup_of_a_newer_version_is_refused(cluster, monkeypatch):
    taken = backups.take(cluster)
    with monkeypatch.context() as patch:
        patch.setattr("bridge.store.backup._FORMAT", b"hsmbridge backup 2")
        newer = seal(taken, PASSPHRASE, no_progress)
    with monkeypatch.context() as patch:
        patch.setattr("bridge.store.backup._FILE", b"something new ")
        with_more = seal(replace(taken, files={"x": b""}), PASSPHRASE, no_progress)
    for data in (newer, with_more):
        with refused(ReturnCode.ENCRYPTED_DATA_INVALID, "newer hsmbridge"):
            unseal(FILE, data, PASSPHRASE)


def test_backup_with_other_files_than_certificates_is_refused(cluster):
    for name in ("../outside", "/outside", "certs/../../outside", "command"):
        data = seal(replace(backups.take(cluster), files={name: b""}), PASSPHRASE, no_progress)
        with refused(ReturnCode.ENCRYPTED_DATA_INVALID):
            unseal(FILE, data, PASSPHRASE)


def test_a_certificate_that_is_being_written_is_left_out(cluster):
    (cluster.home / CERTIFICATES).mkdir()
    for name in ("ca.crt", ".hsmbridge-01234567"):
        (cluster.home / CERTIFICATES / name).touch()
    assert list(backups.take(cluster).files) == ["certs/", "certs/ca.crt"]


def test_damaged_key_fails_the_backup(home):
    with opened(home) as cluster:
        new_aes(log_in(cluster, "alice"), TOKEN=True)
    execute(home, "UPDATE records SET readable = readable || ' ' WHERE CAST(name AS TEXT) LIKE 'key%'")
    with opened(home) as cluster, refused(ReturnCode.DEVICE_ERROR, "integrity check"):
        backups.take(cluster)


def test_clone_has_its_own_passphrase(cluster, tmp_path):
    home = restore_to(backups.take(cluster), tmp_path / "clone", PASSPHRASE)
    assert needs_passphrase(home / "master.key")
    with opened(home, PASSPHRASE) as clone:
        assert log_in(clone, "alice").find({}) == []


@pytest.mark.parametrize("last", [False, True])
def test_killed_restore_leaves_no_home_and_the_next_one_cleans_up(cluster, tmp_path, last):
    populate(cluster)
    data = seal(backups.take(cluster), PASSPHRASE, no_progress)
    (tmp_path / FILE).write_bytes(data)
    home = tmp_path / "there" / "home"
    code = (
        "import os, sys; from pathlib import Path\n"
        "from bridge.cluster import backups\n"
        "from bridge.store import backup as files\n"
        "from bridge.store.home import master_key\n"
        "def kill(*_): os.kill(os.getpid(), 9)\n"
        f"if {last}: master_key.write = kill\n"
        "taken = files.unseal(Path(sys.argv[1]), Path(sys.argv[1]).read_bytes(), 'correct horse')\n"
        f"backups.restore(taken, Path(sys.argv[2]), None, (lambda *_: None) if {last} else kill)\n"
    )
    killed = forking.run(["-c", code, str(tmp_path / FILE), str(home)], {})
    assert killed.returncode == -signal.SIGKILL, killed.stderr
    assert not home.exists()
    if not last:
        assert list(home.parent.rglob("*.key")) == []
    assert list(home.parent.rglob("master.key")) == []
    with opened(restore_to(unseal(FILE, data, PASSPHRASE), home)) as clone:
        assert shared_state(clone) == shared_state(cluster)
    assert [*home.parent.iterdir()] == [home]


def test_backup_of_the_first_version_is_restored(tmp_path):
    taken = unseal(OLD_BACKUP, OLD_BACKUP.read_bytes(), PASSPHRASE)
    assert taken.created == "2026-12-21T15:00:00Z"
    with opened(restore_to(taken, tmp_path / "home")) as cluster:
        settings, users, keys, certificates, *_, files = shared_state(cluster)
        assert settings.audit_crypto is True
        assert settings.timeouts.generated == 700
        assert {user.name for user in users} == {"admin", "alice", "app_user", "bob"}
        assert sorted(key.label for key in keys) == ["signer", "signer", "wrapper"]
        assert [each.label for each in certificates.values()] == ["signer"]
        assert {"ca.crt", "ca.key", "server.crt", "server.key"} < set(files)
        assert sign_with_signer(log_in(cluster, "bob"))


def test_format_matches_the_documentation():
    data = OLD_BACKUP.read_bytes()
    assert hashlib.sha256(data[:-32]).digest() == data[-32:]
    first, second, content = data[:-32].split(b"\n", 2)
    assert first == b"hsmbridge backup 1"
    about = json.loads(second)
    scrypt = about["scrypt"]
    sealed = base64.b64decode(about["sealed"])
    cost = {name: scrypt[name] for name in "nrp"}
    kek = hashlib.scrypt(PASSPHRASE.encode(), salt=base64.b64decode(scrypt["salt"]), dklen=32, **cost)
    key = AESGCM(kek).decrypt(sealed[:12], sealed[12:], first)
    opened = AESGCM(key).decrypt(content[:12], content[12:], b"%s\n%s\n" % (first, second))
    names = []
    while opened:
        name, readable, secret = struct.unpack(">III", opened[:12])
        names.append(opened[12 : 12 + name])
        opened = opened[12 + name + readable + secret :]
    kinds = Counter(b"key" if name[:3] == b"key" else name.split()[0] for name in names if name[:11] != b"file certs/")
    assert kinds == {b"cluster": 1, b"membership": 1, b"settings": 1, b"user": 4, b"key": 3, b"certificate": 1}
