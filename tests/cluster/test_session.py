"""The engine's checks that need a cluster: copies of keys, counts of wrong passwords, and a change of members."""

import pytest

from bridge.cluster import hsm_lifecycle
from bridge.engine import MechanismType, ReturnCode, Role, SessionRules
from bridge.engine.findings.observations import AVAILABILITY_CHECK
from bridge.engine.mechanisms.parameters import Gcm
from bridge.engine.operations import generation
from bridge.engine.state.peers import MembershipChanged
from bridge.store.home.stored_counts import read_uses
from support.engine.samples import new_aes, refused, run_after
from support.users import log_in


def test_key_is_found_only_while_two_hsms_have_it(cluster, second):
    session = log_in(cluster, "alice")
    key = new_aes(session, TOKEN=True)
    assert session.find({}) == [key]

    hsm_lifecycle.stop(cluster, second)
    with refused(ReturnCode.FUNCTION_FAILED, "it is on 1 of the running HSMs"):
        session.find({})


def test_key_on_two_hsms_counts_as_checked_and_not_as_a_finding(home, cluster, second):
    new_aes(log_in(cluster, "alice", SessionRules(min_hsms=2)), TOKEN=True)

    names = {use.name for use in read_uses(home)}
    assert AVAILABILITY_CHECK in names
    assert "key-on-one-hsm" not in names


def test_each_hsm_counts_wrong_passwords_for_itself(cluster, second):
    one, another = cluster.refreshed_hsms()
    with refused(ReturnCode.PIN_INCORRECT):
        one.open_session().login(Role.CRYPTO_USER, "alice", b"wrong-password")

    assert one.find_user(Role.CRYPTO_USER, "alice").failures == 1
    assert another.find_user(Role.CRYPTO_USER, "alice").failures == 0


def test_iv_stays_valid_when_an_hsm_is_added(cluster):
    session = log_in(cluster, "alice")
    key = new_aes(session)
    iv = session.make_iv()

    hsm_lifecycle.add(cluster)
    assert session.encrypt(key, MechanismType.AES_GCM, b"data", Gcm(iv, b""))


def test_session_with_one_hsm_tells_its_cluster_that_the_members_have_changed(cluster):
    (first,) = cluster.refreshed_hsms()
    session = log_in(first, "alice")
    key = new_aes(session)

    hsm_lifecycle.add(cluster)
    with pytest.raises(MembershipChanged):
        session.random(1)
    with pytest.raises(MembershipChanged):
        session.encrypt(key, MechanismType.AES_ECB, bytes(16))


def test_hsm_that_is_opened_without_its_cluster_goes_on_alone(cluster, session):
    key = new_aes(session, TOKEN=True)
    hsm_lifecycle.add(cluster)
    assert session.encrypt(key, MechanismType.AES_ECB, bytes(16))


def test_key_that_is_deleted_during_a_search_is_not_reported_as_unavailable(cluster, other, second, monkeypatch):
    owner = log_in(other, "alice")
    key = new_aes(owner, TOKEN=True)
    hsm = cluster.refreshed_hsms()[0]
    session = log_in(hsm, "alice")
    hsm_lifecycle.stop(cluster, second)

    run_after(monkeypatch, hsm, "all", lambda: owner.destroy(key))
    assert session.find({}) == []


def test_key_is_generated_once_if_its_hsm_stops_right_after_storing_it(cluster, other, second, monkeypatch):
    hsm_lifecycle.add(cluster)
    session = log_in(cluster, "alice")
    add_keys = generation.add_keys

    def add_keys_and_stop(context, *arguments):
        add_keys(context, *arguments)
        monkeypatch.setattr(generation, "add_keys", add_keys)
        hsm_lifecycle.stop(other, context.hsm.membership.identifier)

    monkeypatch.setattr(generation, "add_keys", add_keys_and_stop)
    key = new_aes(session, TOKEN=True)

    assert len(cluster.refreshed_hsms()) == 2
    assert session.find({}) == [key]
