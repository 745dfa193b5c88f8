"""A home of the released version opens, whole and unchanged, and so do the files beside it."""

import hashlib
import shutil
import sqlite3
import subprocess
import sys
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path

import pytest
from cryptography.hazmat.primitives.asymmetric.padding import PKCS1v15
from cryptography.hazmat.primitives.asymmetric.rsa import RSAPrivateKey
from cryptography.hazmat.primitives.asymmetric.utils import Prehashed
from cryptography.hazmat.primitives.hashes import SHA256
from cryptography.hazmat.primitives.serialization import load_pem_private_key

from bridge.cluster import Cluster, hsm_lifecycle
from bridge.engine import Attribute, Hsm, MechanismType, ReturnCode, Role, Session
from bridge.engine.model.quorum import Approval, Service, Signature
from bridge.store import open_home, read_audit, verify_audit
from bridge.store.database.schema import VERSION
from support.cli.command import ALICE, answer, run
from support.engine.samples import refused
from support.tampering import execute
from support.users import log_in

DIGEST = hashlib.sha256(b"hsmbridge").digest()


@pytest.fixture
def hsm(released: Path) -> Iterator[Hsm]:
    with closing(open_home(released / "home")) as hsm:
        yield hsm


def to_json(value: object) -> object:
    if isinstance(value, bytes):
        return value.hex()
    return {name.name: to_json(inner) for name, inner in value} if isinstance(value, tuple) else value


def find_by_label(session: Session, label: str, **more: object) -> int:
    (handle,) = session.find({Attribute.LABEL: label, **{Attribute[name]: value for name, value in more.items()}})
    return handle


def test_keys_are_unchanged(session, facts):
    found = {
        str(handle): {
            "owner": info.owner,
            "shared_with": sorted(info.shared_with),
            "quorum": list(info.quorum),
            "value_length": info.value_length,
            "attributes": {name.name: to_json(value) for name, value in info.attributes.items()},
        }
        for handle in session.find({})
        if (info := session.info(handle)).attributes[Attribute.LABEL] != "tool"
    }
    assert found == facts["keys"]


@pytest.mark.smoke
def test_keys_give_the_same_results(session, facts):
    public, private = (find_by_label(session, "ec", CLASS=number) for number in (2, 3))
    for signature in (bytes.fromhex(facts["ecdsa"]), session.sign(private, MechanismType.ECDSA, DIGEST)):
        session.verify(public, MechanismType.ECDSA, DIGEST, signature)
    assert session.encrypt(find_by_label(session, "aes"), MechanismType.AES_ECB, bytes(16)).hex() == facts["ecb"]


def test_users_settings_and_serial_number_are_unchanged(hsm, admin, facts):
    users = [[value if isinstance(value, int) else str(value) for value in user] for user in hsm.open_session().users()]
    # The admin has logged in since then, and nobody else.
    assert users == facts["users"]
    settings = admin.settings
    assert facts["settings"] == {
        "clear_extraction": settings.clear_extraction,
        "quorum_values": list(settings.quorum_values),
        "timeouts": list(settings.timeouts),
        "anchors": len(settings.trust_anchors),
    }
    assert admin.hsm_info()["serial-number"] == facts["serial"]
    assert admin.lineage.hex() == facts["lineage"]


def test_approvals_and_second_factor_still_work(hsm, admin, released):
    key = load_pem_private_key((released / "approver.pem").read_bytes(), None)
    assert isinstance(key, RSAPrivateKey)

    def sign_digest(digest: bytes) -> bytes:
        return key.sign(digest, PKCS1v15(), Prehashed(SHA256()))

    carol = hsm.open_session()
    with refused(ReturnCode.PIN_INCORRECT):
        carol.login(Role.CRYPTO_USER, "carol", b"carol-password")
    carol.login(Role.CRYPTO_USER, "carol", b"carol-password", sign_digest(carol.mfa_token()))
    with refused(ReturnCode.QUORUM_REQUIRED):
        admin.create_user(Role.CRYPTO_USER, "dave", b"dave-password")
    data = admin.generate_token(Service.USER)
    approvals = [
        Signature(name, Role.ADMIN, sign_digest(hashlib.sha256(data).digest())) for name in ("admin", "deputy")
    ]
    admin.create_user(Role.CRYPTO_USER, "dave", b"dave-password", Approval(data, tuple(approvals)))


def test_masked_objects_open(hsm, session, released):
    masked = (released / "aes.masked").read_bytes()
    with refused(ReturnCode.ACTION_PROHIBITED):
        session.insert_masked(masked)
    aes = find_by_label(session, "aes")
    before = session.info(aes)
    session.destroy(aes)
    after = session.info(session.insert_masked(masked))
    assert after.owner == before.owner
    assert after.shared_with == before.shared_with
    assert after.attributes == before.attributes
    assert hsm.masker.unmask((released / "bob.masked").read_bytes()).name == "bob"


def test_separately_migrated_copies_stay_clones(released):
    shutil.copytree(released / "home", released / "copy")
    clones = [open_home(released / name) for name in ("home", "copy")]
    here, there = (log_in(clone, "alice") for clone in clones)
    key = here.generate_key(MechanismType.AES_KEY_GEN, {Attribute.VALUE_LEN: 16, Attribute.TOKEN: True})
    assert there.lineage == here.lineage
    assert there.info(there.insert_masked(here.extract_masked(key))).owner == "alice"
    for clone in clones:
        clone.close()


def test_audit_log_continues(released, facts):
    home = released / "home"
    before = list(read_audit(home))
    assert len(before) == facts["audit"]
    assert verify_audit(home, lambda: None) >= facts["audit"]
    with closing(open_home(home)) as hsm:
        log_in(hsm, "alice")
    assert verify_audit(home, lambda: None) > facts["audit"]
    assert list(read_audit(home))[: len(before)] == before


def test_files_of_the_released_commands_are_read(released):
    home = released / "home"
    clients = answer(run(home, {}, "certs", "list"))["clients"]
    assert {client["name"]: client["revoked"] is None for client in clients} == {"app": True, "gone": False}
    servers = answer(run(home, {}, "configure"))["config"]["clusters"][0]["cluster"]["servers"]
    assert [server["hostname"] for server in servers] == ["127.0.0.1"]
    again = released / "again.pem"
    key = ("--filter", "attr.label=ec", "attr.class=private-key")
    answer(run(home, ALICE, "key", "generate-file", "--encoding", "reference-pem", "--path", again, *key))
    assert again.read_bytes() == (released / "ec.pem").read_bytes()


@pytest.mark.parametrize("table", ["settings", "tokens", "users", "objects"])
def test_lowered_schema_version_does_not_hide_removed_records(released, table):
    """Otherwise a removed table would bring the defaults back."""
    with closing(sqlite3.connect(released / "home" / "hsm.db")) as connection, connection:
        connection.execute("UPDATE schema_version SET version = 1")
        connection.execute(f"DELETE FROM {table}")
    with refused(ReturnCode.DEVICE_ERROR, "a record was removed"):
        open_home(released / "home")


def test_home_is_not_migrated_while_the_released_version_has_it_open(released):
    """Each version shows that with a shared lock on the file ``generation``."""
    home = released / "home"
    program = (
        "import fcntl, sys; file = open(sys.argv[1]); fcntl.flock(file, fcntl.LOCK_SH)\n"
        "print('open', flush=True); sys.stdin.read()"
    )
    command = [sys.executable, "-c", program, home / "generation"]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as process:
        assert process.stdout.readline() == "open\n"
        with refused(ReturnCode.FUNCTION_FAILED, "older hsmbridge", "hsmbridge serve --stop"):
            open_home(home)
        assert execute(home, "SELECT version FROM schema_version") == [(4,)]

    open_home(home).close()
    assert execute(home, "SELECT version FROM schema_version") == [(VERSION,)]


def test_read_only_home_opens_without_migration(released, facts, monkeypatch):
    home = released / "home"
    before = (home / "hsm.db").read_bytes()
    monkeypatch.setattr("bridge.store.disk.sqlite.is_read_only", lambda path: True)
    monkeypatch.setattr("bridge.store.home.opening.is_read_only", lambda path: True)
    with closing(open_home(home)) as hsm:
        session = log_in(hsm, "alice")
        assert session.encrypt(find_by_label(session, "aes"), MechanismType.AES_ECB, bytes(16)).hex() == facts["ecb"]
    assert verify_audit(home, lambda: None) == facts["audit"]
    assert (home / "hsm.db").read_bytes() == before


def test_serial_number_is_listed_without_a_login(released, facts):
    with closing(Cluster(released / "home")) as cluster:
        (member,) = hsm_lifecycle.members(cluster)
    assert member.serial.hex().upper() == facts["serial"]


def test_home_can_become_a_cluster(released):
    with closing(Cluster(released / "home")) as cluster:
        hsm_lifecycle.add(cluster)
        one, two = cluster.reachable_hsms()
        assert one.records() == two.records()
        assert one.versions()
        for handle in one.versions():
            assert two.masker.unmask(one.masker.mask(one.get(handle))) == one.get(handle)
