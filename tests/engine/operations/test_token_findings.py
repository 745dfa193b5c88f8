"""Which quorum tokens may be active at once, according to AWS's guide."""

from collections.abc import Iterator
from contextlib import closing

import pytest

from bridge.engine import Attribute, Hsm, MechanismType, ReturnCode, Role, Session, SessionRules
from bridge.engine.findings.rules.table import FINDINGS
from bridge.engine.findings.strict_mode import Strictness
from bridge.engine.model.quorum import ADMIN_SERVICES, KeyQuorum, Service
from bridge.store import open_home
from bridge.store.home.stored_counts import StoredCounts, read_uses
from support.engine.approvers import approved, approvers
from support.engine.samples import refused
from support.users import log_in

STRICT = SessionRules(as_aws=Strictness.ON, min_hsms=1)


@pytest.fixture
def now() -> list[float]:
    return [1_700_000_000.0]


@pytest.fixture
def hsm(home, now) -> Iterator[Hsm]:
    with closing(open_home(home, clock=lambda: now[0])) as opened, closing(StoredCounts(home)) as uses:
        opened.observations = uses
        yield opened


@pytest.fixture
def admin(hsm: Hsm) -> Session:
    return log_in(hsm, "admin", STRICT)


def about_tokens(home) -> set[str]:
    return {use.name for use in read_uses(home) if use.name in FINDINGS and "token" in use.name}


@pytest.mark.parametrize("service", ADMIN_SERVICES)
def test_the_strict_mode_refuses_a_second_token_and_keeps_the_first(admin, now, service):
    admin.generate_token(service)
    now[0] += 100
    with refused(ReturnCode.FUNCTION_NOT_SUPPORTED, "(second-token, documented)"):
        admin.generate_token(service)
    assert [token.expires_in for token in admin.tokens()] == [500]


def test_the_ordinary_mode_records_a_second_token(hsm, home):
    admin = log_in(hsm, "admin")
    admin.generate_token(Service.USER)
    admin.generate_token(Service.USER)
    assert about_tokens(home) == {"second-token"}


def test_a_token_that_is_deleted_expired_or_logged_out_is_not_active(hsm, home, admin, now):
    admin.generate_token(Service.USER)
    admin.delete_tokens()
    admin.generate_token(Service.USER)
    now[0] += 601
    admin.generate_token(Service.USER)
    admin.logout()
    log_in(hsm, "admin", STRICT).generate_token(Service.USER)
    assert about_tokens(home) == set()


def test_a_used_token_is_not_active(hsm, home, admin):
    approvers(hsm, Role.ADMIN, "admin", "officer")
    admin.set_quorum_value(Service.QUORUM, 2)
    for service in (Service.USER, Service.CLUSTER):
        admin.set_quorum_value(service, 2, approved(admin, Service.QUORUM, "admin", "officer"))
    assert about_tokens(home) == set()


def test_other_services_and_registrations_are_not_limited(home, admin):
    for service in (*ADMIN_SERVICES, Service.REGISTRATION, Service.REGISTRATION):
        admin.generate_token(service)
    assert about_tokens(home) == set()


def test_the_token_of_another_admin_is_only_recorded(hsm, home, admin):
    officer = approvers(hsm, Role.ADMIN, "officer")["officer"]
    officer.generate_token(Service.USER)
    admin.generate_token(Service.USER)
    assert about_tokens(home) == {"tokens-side-by-side"}


def test_a_crypto_users_second_token_and_deletion_are_only_recorded(hsm, home):
    alice = log_in(hsm, "alice", STRICT)
    template = {Attribute.VALUE_LEN: 32, Attribute.TOKEN: True}
    key = alice.generate_key(MechanismType.AES_KEY_GEN, template, ["bob"], KeyQuorum(2, 2))
    alice.generate_token(Service.KEY_MANAGEMENT, key)
    assert about_tokens(home) == set()

    alice.generate_token(Service.KEY_MANAGEMENT, key)
    assert about_tokens(home) == {"tokens-side-by-side"}
    alice.delete_tokens()
    assert about_tokens(home) == {"tokens-side-by-side", "user-deletes-tokens"}
