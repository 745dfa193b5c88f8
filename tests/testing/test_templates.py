"""The HSMs of tests are copies of a template: what they share, and what they do not."""

import json
import os
import shutil
from contextlib import closing
from pathlib import Path

import pytest

from bridge.cluster import Cluster
from bridge.cluster.identifiers import cluster_identifier, devices
from bridge.engine import Attribute, MechanismType, ReturnCode, Role
from bridge.store.disk.sqlite import DATABASE, connect
from bridge.store.home.audit_reader import verify_audit
from bridge.testing import templates
from bridge.testing.hsm import TemporaryHsm
from support.engine.samples import refused


def write_twin(file: Path, label: str = "first") -> Path:
    key = {"attributes": {"label": label, "key-type": "generic-secret", "key-length-bytes": 32, "sign": True}}
    users = [{"username": "carol"}, {"username": "dave"}, {"username": "boss", "role": "admin"}]
    file.write_text(json.dumps({"matched_keys": [key]}) + json.dumps({"users": users}))
    return file


def mac(hsm: TemporaryHsm) -> bytes:
    (key,) = hsm.session.find({})
    return hsm.session.sign(key, MechanismType.SHA256_HMAC, b"data")


def names_of(hsm: TemporaryHsm) -> set[object]:
    names = {cluster_identifier(hsm.home), hsm.password, hsm.admin_password}
    for device in devices(hsm.home):
        names |= {device.serial, device.lineage, device.membership.identifier}
    return names


@pytest.mark.parametrize("hsms", [1, 3])
def test_two_copies_have_no_name_in_common(hsms):
    with TemporaryHsm(hsms=hsms) as one, TemporaryHsm(hsms=hsms) as other:
        assert names_of(one) & names_of(other) == set()


def test_a_copy_is_no_clone_of_another():
    with TemporaryHsm() as one, TemporaryHsm() as other:
        key = one.session.generate_key(MechanismType.AES_KEY_GEN, {Attribute.VALUE_LEN: 32, Attribute.TOKEN: True})
        masked = one.session.extract_masked(key)
        with closing(Cluster(other.home)) as cluster, refused(ReturnCode.ACTION_PROHIBITED):
            cluster.first().masker.unmask(masked)


def test_the_hsms_of_a_copy_are_clones_with_intact_logs():
    with TemporaryHsm(hsms=3) as hsm, closing(Cluster(hsm.home)) as cluster:
        assert len(cluster.running) == 3
        assert len({each.masker.key for each in cluster.running}) == 1
        assert verify_audit(hsm.home, lambda: None) > 0


@pytest.mark.parametrize(("role", "name"), [(Role.CRYPTO_USER, "dave"), (Role.ADMIN, "boss"), (Role.ADMIN, "admin")])
def test_all_users_have_the_passwords_of_their_own_copy(tmp_path, role, name):
    twin = write_twin(tmp_path / "twin.json")
    with TemporaryHsm(twin=twin) as one, TemporaryHsm(twin=twin) as other, closing(Cluster(other.home)) as cluster:
        wrong, right = (hsm.admin_password if role is Role.ADMIN else hsm.password for hsm in (one, other))
        session = cluster.open_session()
        with refused(ReturnCode.PIN_INCORRECT):
            session.login(role, name, wrong.encode())
        session.login(role, name, right.encode())
        assert session.logged_in


def test_a_twins_keys_are_made_once_and_changes_do_not_reach_the_next_copy(tmp_path):
    twin = write_twin(tmp_path / "twin.json")
    with TemporaryHsm(twin=twin) as first:
        expected = mac(first)
        first.session.destroy(*first.session.find({}))
    with TemporaryHsm(twin=twin) as second:
        assert mac(second) == expected


def test_a_reset_brings_back_a_twins_keys_and_the_copys_password(tmp_path):
    with TemporaryHsm(twin=write_twin(tmp_path / "twin.json"), hsms=2) as hsm, closing(Cluster(hsm.home)) as cluster:
        expected = mac(hsm)
        hsm.session.destroy(*hsm.session.find({}))
        hsm.session.change_password(Role.CRYPTO_USER, hsm.user, b"another-password")

        hsm.reset()

        assert mac(hsm) == expected
        cluster.open_session().login(Role.CRYPTO_USER, hsm.user, hsm.password.encode())


def test_a_changed_file_is_noticed_although_size_and_time_are_the_same(tmp_path):
    file = write_twin(tmp_path / "twin.json")
    before = file.stat()
    with TemporaryHsm(twin=tmp_path) as first:
        assert first.session.labels("") == ["first"]

    write_twin(file, "other")
    os.utime(file, ns=(before.st_atime_ns, before.st_mtime_ns))

    with TemporaryHsm(twin=tmp_path) as second:
        assert second.session.labels("") == ["other"]


def test_a_deleted_file_is_noticed(tmp_path):
    file = write_twin(tmp_path / "twin.json")
    TemporaryHsm(twin=file).close()
    file.unlink()
    with refused(ReturnCode.ARGUMENTS_BAD, "cannot be read"):
        TemporaryHsm(twin=file)


@pytest.mark.parametrize("limit", ["_MAX_TEMPLATES", "_MAX_BYTES"])
def test_only_the_latest_templates_are_kept(tmp_path, monkeypatch, limit):
    monkeypatch.setattr(templates, limit, 1)
    twin = write_twin(tmp_path / "twin.json")
    with TemporaryHsm(twin=twin) as first, TemporaryHsm(twin=twin) as kept:
        assert mac(kept) == mac(first)
        TemporaryHsm().close()
        with TemporaryHsm(twin=twin) as made_again:
            assert mac(made_again) != mac(first)


def test_only_a_temporary_hsm_in_its_place_does_not_wait_for_the_disk(tmp_path, monkeypatch):
    # The suite's own connections never wait.
    monkeypatch.setattr("bridge.store.disk.sqlite._PRAGMAS", ())

    def waits(home: Path) -> bool:
        with closing(connect(home / DATABASE)) as connection:
            return connection.execute("PRAGMA synchronous").fetchone() != (0,)

    with TemporaryHsm() as hsm:
        assert not waits(hsm.home)
        assert waits(shutil.copytree(hsm.home, tmp_path / hsm.home.name))
