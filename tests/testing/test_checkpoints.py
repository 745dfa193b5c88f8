"""Checkpoints of a cluster, while a daemon serves it and its clients stay logged in."""

import os
from collections.abc import Iterator
from contextlib import closing
from dataclasses import dataclass

import pytest

from bridge.cluster import Cluster, hsm_lifecycle
from bridge.cluster.fault_settings import current_faults
from bridge.engine import Attribute, MechanismType, ReturnCode, Role, Session
from bridge.engine.findings.earlier_places import place_in
from bridge.engine.findings.programs import Request
from bridge.engine.findings.strict_mode import Strictness
from bridge.engine.limits import MAX_FAILED_LOGINS
from bridge.engine.model.objects import Certificate
from bridge.engine.model.quorum import Service
from bridge.engine.state.membership import Membership
from bridge.production.judge import SESSION_KEYS
from bridge.server.client import connect
from bridge.server.listeners import SOCKET
from bridge.store.disk.layout import home_strictness, set_strictness
from bridge.store.home.audit_reader import read_audit, verify_audit
from bridge.store.home.stored_counts import read_uses
from bridge.testing.checkpoints import Checkpoints
from bridge.testing.hsm import TemporaryHsm
from support import forking
from support.engine.samples import refused

pytestmark = pytest.mark.programs

BOBS_PASSWORD = b"bobs-password"


@dataclass
class Place:
    """A cluster with its checkpoints, and a view of it that belongs to no client."""

    hsm: TemporaryHsm
    cluster: Cluster
    checkpoints: Checkpoints

    def log_in(self, role: Role = Role.CRYPTO_USER) -> Session:
        session = self.cluster.open_session()
        if role is Role.ADMIN:
            session.login(role, "admin", self.hsm.admin_password.encode())
        else:
            session.login(role, self.hsm.user, self.hsm.password.encode())
        return session

    def members(self) -> list[tuple[object, ...]]:
        self.cluster.invalidate()
        found = [hsm.membership for hsm in hsm_lifecycle.members(self.cluster)]
        return [(each.number, each.identifier, each.address, each.power, each.clustered) for each in found]

    def records(self) -> list[set[object]]:
        self.cluster.invalidate()
        return [set(hsm.encoded_records()) for hsm in hsm_lifecycle.existing_hsms(self.cluster)]

    def add_hsm(self) -> Membership:
        return hsm_lifecycle.add(self.cluster)


@pytest.fixture
def place(request) -> Iterator[Place]:
    with (
        TemporaryHsm(hsms=getattr(request, "param", 2), as_aws=False, fail_on="never") as hsm,
        closing(Cluster(hsm.home)) as cluster,
        closing(Checkpoints(hsm.home)) as checkpoints,
    ):
        yield Place(hsm, cluster, checkpoints)


@pytest.fixture
def client(place) -> Iterator[Session]:
    """A session in the cluster's daemon."""
    started = forking.run(["-m", "bridge.cli", "serve", "--home", str(place.hsm.home)], os.environ)
    assert started.returncode == 0, started.stderr
    with closing(connect(f"unix:{place.hsm.home / SOCKET}")) as session:
        session.login(Role.CRYPTO_USER, place.hsm.user, place.hsm.password.encode())
        yield session


def new_key(session: Session, label: str = "", *, token: bool = True) -> int:
    template = {Attribute.VALUE_LEN: 32, Attribute.LABEL: label, Attribute.TOKEN: token, Attribute.SIGN: True}
    return session.generate_key(MechanismType.GENERIC_SECRET_KEY_GEN, template)


def macs(session: Session, key: int) -> set[bytes]:
    """Use a key often enough to reach every HSM."""
    return {session.sign(key, MechanismType.SHA256_HMAC, b"data") for _ in range(4)}


both_kinds = pytest.mark.parametrize("token", [True, False], ids=["token key", "session key"])


@both_kinds
def test_a_new_key_goes_and_an_earlier_one_stays(place, client, token):
    earlier = new_key(client, token=token)
    expected = macs(client, earlier)
    place.checkpoints.save()
    new = new_key(client, token=token)
    macs(client, new)

    place.checkpoints.restore()

    for _ in range(2):
        with refused(ReturnCode.OBJECT_HANDLE_INVALID):
            client.sign(new, MechanismType.SHA256_HMAC, b"data")
    assert client.find({}) == [earlier]
    assert macs(client, earlier) == expected


@both_kinds
def test_a_destroyed_key_comes_back_with_its_handle(place, client, token):
    key = new_key(client, token=token)
    expected = macs(client, key)
    place.checkpoints.save()
    client.destroy(key)

    place.checkpoints.restore()

    assert macs(client, key) == expected


@both_kinds
def test_a_changed_key_is_as_before(place, token):
    session = place.log_in()
    key = new_key(session, "before", token=token)
    before = session.info(key)
    place.checkpoints.save()
    session.set_attributes(key, {Attribute.LABEL: "after"})
    if not token:
        session.set_attributes(key, {Attribute.TOKEN: True})

    place.checkpoints.restore()

    assert session.info(key) == before
    assert session.find({Attribute.LABEL: "after"}) == []


@both_kinds
def test_the_revision_of_searches_changes(place, client, token):
    place.checkpoints.save()
    new_key(client, token=token)
    revision = client.revision()
    place.checkpoints.restore()
    assert client.revision() != revision


def test_every_kind_of_record_is_as_before(place):
    session = place.log_in()
    admin = place.log_in(Role.ADMIN)
    admin.create_user(Role.CRYPTO_USER, "bob", BOBS_PASSWORD)
    admin.create_user(Role.CRYPTO_USER, "carol", BOBS_PASSWORD)
    key = new_key(session)
    certificate = session.put_certificate(Certificate(0, b"value", b"subject"))
    before = place.records()
    place.checkpoints.save()

    session.share(key, "bob")
    session.delete_certificate(certificate)
    session.put_certificate(Certificate(0, b"other", b"subject"))
    session.change_password(Role.CRYPTO_USER, place.hsm.user, b"another-password")
    admin.delete_user(Role.CRYPTO_USER, "carol")
    admin.create_user(Role.CRYPTO_USER, "dave", BOBS_PASSWORD)
    admin.configure(clear_extraction=True)
    admin.generate_token(Service.USER)
    place.checkpoints.restore()

    assert place.records() == before
    assert admin.tokens() == []
    assert not admin.settings.clear_extraction


def test_a_locked_account_opens_again(place):
    place.checkpoints.save()
    for _ in range(MAX_FAILED_LOGINS):
        with refused(ReturnCode.PIN_INCORRECT):
            place.cluster.open_session().login(Role.CRYPTO_USER, place.hsm.user, b"wrong-password")
    place.checkpoints.restore()
    assert place.log_in().logged_in


def test_a_fault_ends_and_lost_session_keys_come_back(place, client):
    key = new_key(client, token=False)
    place.checkpoints.save()
    place.hsm.fault(unreachable=True)
    with refused(ReturnCode.DEVICE_REMOVED):
        client.random(1)

    place.checkpoints.restore()

    assert current_faults(place.cluster) == {}
    assert macs(client, key)


@pytest.mark.parametrize("place", [1], indirect=True)
def test_an_earlier_fault_has_its_count_again(place):
    session = place.log_in()
    place.hsm.fault(fail="random", times=1)
    for _ in range(2):
        place.checkpoints.save()
        with refused(ReturnCode.DEVICE_ERROR):
            session.random(1)
        assert session.random(1)
        place.checkpoints.restore()


def test_the_strict_mode_is_as_before(place):
    place.checkpoints.save()
    set_strictness(place.hsm.home, Strictness.ON)
    place.checkpoints.restore()
    assert home_strictness(place.hsm.home) is Strictness.OFF


@pytest.mark.parametrize("place", [1, 2], indirect=True)
def test_replaced_hsms_come_back_with_their_keys(place, client):
    keys = [new_key(client, token=token) for token in (True, False, False)]
    members = place.members()
    place.checkpoints.save()
    for member in members:
        hsm_lifecycle.renew(place.cluster, member[1])
    new_key(client)

    place.checkpoints.restore()

    assert place.members() == members
    assert client.find({}) == sorted(keys)
    assert len(client.hsms()) == len(members)
    assert len(list(place.hsm.home.glob("hsms/*"))) == len(members) - 1


def test_a_stopped_hsm_runs_again_and_brings_nothing_back(place, client):
    place.add_hsm()
    place.checkpoints.save()
    new_key(client)
    hsm_lifecycle.stop(place.cluster, "1")
    client.random(1)

    place.checkpoints.restore()

    assert len(client.hsms()) == 3
    assert client.find({}) == []


def test_a_key_that_an_hsm_had_missed_is_not_taken_for_destroyed(place):
    session = place.log_in()
    place.add_hsm()
    hsm_lifecycle.stop(place.cluster, "2")
    key = new_key(session)
    place.checkpoints.save()
    hsm_lifecycle.start(place.cluster, "2")

    place.checkpoints.restore()
    hsm_lifecycle.start(place.cluster, "2")

    assert session.find({}) == [key]


def test_a_key_that_was_destroyed_before_stays_destroyed(place):
    session = place.log_in()
    place.add_hsm()
    key = new_key(session)
    hsm_lifecycle.stop(place.cluster, "2")
    session.destroy(key)
    place.checkpoints.save()
    hsm_lifecycle.start(place.cluster, "2")

    place.checkpoints.restore()
    hsm_lifecycle.start(place.cluster, "2")

    assert session.find({}) == []


def test_no_handle_is_used_twice(place):
    session = place.log_in()
    handles = []
    for _ in range(3):
        place.checkpoints.save()
        place.add_hsm()
        handles += [new_key(session) for _ in range(3)]
        place.checkpoints.restore()
    assert len(set(handles)) == len(handles)


@both_kinds
def test_checkpoints_nest(place, token):
    session = place.log_in()
    place.checkpoints.save()
    outer = new_key(session, token=token)
    place.checkpoints.save()
    new_key(session, token=token)

    place.checkpoints.restore()
    assert session.find({}) == [outer]
    place.checkpoints.restore()
    assert session.find({}) == []


@both_kinds
def test_a_reset_goes_to_the_start_and_a_restore_undoes_it(place, token):
    session = place.log_in()
    place.add_hsm()
    keys = sorted(new_key(session, token=token) for _ in range(3))
    place.checkpoints.save()

    place.checkpoints.reset()
    assert session.find({}) == []
    assert len(place.members()) == 2

    place.checkpoints.restore()
    assert session.find({}) == keys
    assert len(place.members()) == 3


@pytest.mark.parametrize(
    ("steps", "kept"),
    [
        ("restore save restore save", 1),
        ("save save restore", 2),
        ("save reset restore", 2),
        ("save reset", 0),
        ("reset save restore", 0),
        ("reset restore save", 1),
        ("restore reset save", 0),
    ],
)
def test_an_idle_session_catches_up_with_many_steps(place, steps, kept):
    session = place.log_in()
    keys = [new_key(session, token=False)]
    place.checkpoints.save()
    keys.append(new_key(session, token=False))

    for step in steps.split():
        getattr(place.checkpoints, step)()

    assert session.find({}) == sorted(keys[:kept])


def test_the_keys_of_idle_and_of_new_sessions_take_no_room(place):
    idle = place.log_in()
    place.checkpoints.save()
    new = place.log_in()
    new_key(idle, token=False)
    new_key(new, token=False)

    place.checkpoints.restore()

    assert [hsm.count_with_session_keys() for hsm in place.cluster.refreshed_hsms()] == [0, 0]


def test_another_user_gets_no_session_keys(place):
    place.log_in(Role.ADMIN).create_user(Role.CRYPTO_USER, "bob", BOBS_PASSWORD)
    session = place.log_in()
    key = new_key(session, token=False)
    place.checkpoints.save()
    session.logout()
    session.login(Role.CRYPTO_USER, "bob", BOBS_PASSWORD)

    place.checkpoints.restore()

    with refused(ReturnCode.OBJECT_HANDLE_INVALID):
        macs(session, key)


def new_bob(place: Place, session: Session) -> None:
    place.log_in(Role.ADMIN).create_user(Role.CRYPTO_USER, "bob", BOBS_PASSWORD)
    session.logout()
    session.login(Role.CRYPTO_USER, "bob", BOBS_PASSWORD)


@pytest.mark.parametrize("place", [1, 2], indirect=True)
@pytest.mark.parametrize("go_back", [Checkpoints.reset, Checkpoints.restore])
def test_a_login_ends_with_its_user(place, client, go_back):
    admin = place.log_in(Role.ADMIN)
    place.checkpoints.save()
    new_bob(place, client)

    go_back(place.checkpoints)

    # The daemon is idle, so it has not seen that bob was gone.
    admin.create_user(Role.CRYPTO_USER, "bob", BOBS_PASSWORD)
    admin.change_password(Role.CRYPTO_USER, "bob", b"another-password")
    with refused(ReturnCode.USER_NOT_LOGGED_IN):
        client.find({})


@pytest.mark.parametrize("place", [1, 2], indirect=True)
def test_a_session_of_a_removed_user_can_log_in_again(place, client):
    admin = place.log_in(Role.ADMIN)
    new_bob(place, client)
    place.checkpoints.reset()
    admin.create_user(Role.CRYPTO_USER, "bob", b"another-password")

    client.login(Role.CRYPTO_USER, "bob", b"another-password")

    assert client.find({}) == []
    with refused(ReturnCode.USER_ALREADY_LOGGED_IN):
        admin.delete_user(Role.CRYPTO_USER, "bob")


def test_a_login_stays_if_its_user_stays_with_an_earlier_password(place, client):
    new_bob(place, client)
    place.checkpoints.save()
    client.change_password(Role.CRYPTO_USER, "bob", b"another-password")
    client.logout()
    client.login(Role.CRYPTO_USER, "bob", b"another-password")

    place.checkpoints.restore()

    assert client.find({}) == []
    with refused(ReturnCode.USER_ALREADY_LOGGED_IN):
        place.log_in(Role.ADMIN).delete_user(Role.CRYPTO_USER, "bob")


def test_the_report_stays_as_it_is(place):
    session = place.log_in()
    place.checkpoints.save()
    new_key(session)
    for _ in range(SESSION_KEYS):
        session.note_request(Request.SESSION_KEY, new_key(session, token=False), 1, place_in("Signer.java:7"))
    uses = read_uses(place.hsm.home)
    assert "session-keys-never-destroyed" in {use.name for use in uses}

    place.checkpoints.restore()
    place.cluster.refresh()

    assert read_uses(place.hsm.home) == uses


def test_the_audit_log_keeps_its_records(place):
    place.checkpoints.save()
    new_key(place.log_in())
    records = verify_audit(place.hsm.home, lambda: None)
    first = list(read_audit(place.hsm.home))

    place.checkpoints.restore()

    assert verify_audit(place.hsm.home, lambda: None) == records
    assert list(read_audit(place.hsm.home)) == first


def test_a_restore_needs_a_checkpoint(place):
    with refused(ReturnCode.ARGUMENTS_BAD, "save one first"):
        place.checkpoints.restore()


def test_closed_checkpoints_are_refused(place):
    place.checkpoints.close()
    with refused(ReturnCode.SESSION_CLOSED):
        place.checkpoints.save()


@both_kinds
def test_a_temporary_hsm_can_be_reset_again_and_again(token):
    with TemporaryHsm() as hsm:
        for _ in range(2):
            new_key(hsm.session, token=token)
            hsm.reset()
            assert hsm.session.find({}) == []


def test_a_rewind_leaves_a_sound_audit_log_without_later_records(place):
    before = list(read_audit(place.hsm.home))

    for _ in range(2):
        with closing(place.log_in()) as session:
            key = new_key(session)
        assert list(read_audit(place.hsm.home)) != before

        assert place.checkpoints.rewind(has_sessions=False) == {key}
        assert list(read_audit(place.hsm.home)) == before
        assert verify_audit(place.hsm.home, lambda: None) == len(before)


def test_only_a_rewind_restores_the_other_files(place):
    kept, new = place.hsm.home / "kept.cfg", place.hsm.home / "new"
    kept.write_text("first")
    place.checkpoints.save()
    kept.write_text("second")
    new.symlink_to(place.hsm.home.parent)

    place.checkpoints.reset()
    assert kept.read_text() == "second"

    place.checkpoints.rewind(has_sessions=False)
    assert (kept.read_text(), new.is_symlink()) == ("first", False)
