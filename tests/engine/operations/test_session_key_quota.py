"""Session keys count towards AWS's quota of keys: the report names a full HSM, and AWS's limits refuse more keys."""

from collections.abc import Iterator
from contextlib import closing
from dataclasses import replace
from pathlib import Path

import pytest

from bridge.engine import Attribute, Hsm, KeyType, ReturnCode, Session, SessionRules
from bridge.engine.findings.strict_mode import Strictness
from bridge.engine.model.profiles import PROFILES, HsmType
from bridge.store import open_home
from bridge.store.home.stored_counts import StoredCounts, read_uses
from support.engine.calls import PUBLIC, import_template
from support.engine.samples import new_aes, new_pair, refused
from support.users import log_in

SMALL = replace(PROFILES[HsmType.HSM2M_MEDIUM], keys=6, asymmetric_keys=4)
LIMITS = SessionRules(as_aws=Strictness.LIMITS, min_hsms=1)


@pytest.fixture
def small(home: Path) -> Iterator[Hsm]:
    """An HSM that holds 6 keys, 4 of them asymmetric."""
    with closing(open_home(home, profiles={HsmType.HSM2M_MEDIUM: SMALL})) as hsm, closing(StoredCounts(home)) as uses:
        hsm.observations = uses
        yield hsm


def exceeded(home: Path) -> set[str]:
    return {use.detail for use in read_uses(home) if use.name == "full-hsm"}


def fill(session: Session) -> list[int]:
    return [new_aes(session) for _ in range(SMALL.keys)]


@pytest.mark.parametrize("token", [False, True])
def test_keys_of_all_sessions_fill_the_hsm(small, token):
    alice = log_in(small, "alice", LIMITS)
    bob = log_in(small, "bob", LIMITS)
    for _ in range(2):
        new_aes(alice, TOKEN=True)
        new_aes(alice)
        new_aes(bob)

    with refused(ReturnCode.DEVICE_MEMORY, "(full-hsm, documented)", "Destroy each session key"):
        new_aes(bob, TOKEN=token)
    assert small.count_with_session_keys() == SMALL.keys
    assert len(bob.find({})) == 2


def test_asymmetric_keys_have_their_own_quota(small, home):
    session = log_in(small, "alice", LIMITS)
    new_pair(session, TOKEN=True)
    new_pair(session)

    with refused(ReturnCode.DEVICE_MEMORY):
        new_pair(session)
    new_aes(session)
    assert exceeded(home) == {"4 asymmetric keys"}


@pytest.mark.parametrize("strictness", [Strictness.OFF, Strictness.ON])
def test_without_the_limits_a_full_hsm_is_only_recorded(small, home, strictness):
    session = log_in(small, "alice", replace(LIMITS, as_aws=strictness))
    fill(session)
    assert exceeded(home) == set()

    new_aes(session)
    new_aes(session, TOKEN=True)
    assert exceeded(home) == {"6 keys"}


@pytest.mark.parametrize("end", ["destroy", "logout", "close"])
def test_the_end_of_a_key_frees_its_room(small, home, end):
    first = log_in(small, "alice", LIMITS)
    keys = fill(first)
    if end == "destroy":
        for key in keys:
            first.destroy(key)
    else:
        getattr(first, end)()

    fill(log_in(small, "bob", LIMITS))
    assert exceeded(home) == set()


def test_a_changed_key_counts_once(small):
    session = log_in(small, "alice", LIMITS)
    keys = fill(session)
    session.set_attributes(keys[0], {Attribute.LABEL: "renamed"})
    session.set_attributes(keys[1], {Attribute.TOKEN: True})
    assert small.count_with_session_keys() == SMALL.keys


def test_software_keys_of_operations_take_no_room(small, home):
    session = log_in(small, "alice")
    for _ in range(SMALL.keys + 1):
        session.import_for_use({Attribute.VALUE: bytes(16)})
    assert exceeded(home) == set()


@pytest.mark.parametrize("token", [False, True])
def test_secret_keys_leave_the_quota_of_asymmetric_keys_whole(small, token):
    session = log_in(small, "alice", LIMITS)
    secret = new_aes(session)
    new_pair(session)
    new_pair(session, TOKEN=token)
    session.destroy(secret)

    with refused(ReturnCode.DEVICE_MEMORY):
        new_pair(session, TOKEN=token)


def test_too_many_asymmetric_keys_do_not_keep_a_secret_key_out(small):
    lenient = log_in(small, "bob")
    new_pair(lenient)
    new_pair(lenient)
    public, _ = new_pair(lenient)
    lenient.destroy(public)

    assert new_aes(log_in(small, "alice", LIMITS))


def test_key_of_one_operation_works_on_an_overfull_hsm_and_is_not_counted(small):
    lenient = log_in(small, "bob")
    fill(lenient)
    new_aes(lenient)

    strict = log_in(small, "alice", LIMITS)
    strict.import_for_use(import_template(KeyType.EC, PUBLIC))
    assert small.count_with_session_keys() == SMALL.keys + 1
