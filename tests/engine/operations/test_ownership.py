"""Visibility of keys beyond the table of tests/matrix: handles, admins and trusted keys."""

from collections.abc import Callable

import pytest

from bridge.engine import Attribute, MechanismType, ReturnCode, Session
from support.engine.samples import NO_PAD, new_aes, new_pair, refused
from support.users import log_in

ECDSA = MechanismType.ECDSA
NOWHERE = 0x7FFF_FFFF_FFFF_FFFF


def operations(session: Session, handle: int) -> dict[str, Callable[[], object]]:
    return {
        "attributes": lambda: session.attributes(handle),
        "set_attributes": lambda: session.set_attributes(handle, {Attribute.LABEL: "bob's"}),
        "destroy": lambda: session.destroy(handle),
        "sign": lambda: session.sign(handle, ECDSA, bytes(32)),
        "verify": lambda: session.verify(handle, ECDSA, bytes(32), bytes(70)),
    }


def test_foreign_key_is_indistinguishable_from_a_missing_one(session, bob):
    for handle in (new_pair(session, TOKEN=True)[1], new_aes(session, TOKEN=True)):
        for name, operation in operations(bob, handle).items():
            with refused(ReturnCode.OBJECT_HANDLE_INVALID) as foreign:
                operation()
            with refused(ReturnCode.OBJECT_HANDLE_INVALID) as missing:
                operations(bob, NOWHERE)[name]()
            assert foreign.message.replace(f"{handle:016x}", f"{NOWHERE:016x}") == missing.message


def test_a_key_is_seen_by_every_session_of_its_owner(hsm, session):
    handle = new_aes(session, TOKEN=True)
    other = log_in(hsm, "alice")
    assert other.find({}) == [handle]
    other.destroy(handle)
    with refused(ReturnCode.OBJECT_HANDLE_INVALID, f"0x{handle:016x}"):
        session.attributes(handle)


@pytest.mark.parametrize("handle", [0, -1, 1, 2**63, 2**64, -(2**63) - 1, 2**200])
def test_unknown_handles_are_refused(session, handle):
    for operation in operations(session, handle).values():
        with refused(ReturnCode.OBJECT_HANDLE_INVALID):
            operation()


def test_handle_is_never_reused(open_hsm):
    seen: set[int] = set()
    for _ in range(3):
        session = log_in(open_hsm(), "alice")
        for token in (True, False):
            handle = new_aes(session, TOKEN=token)
            session.destroy(handle)
            assert handle not in seen
            seen.add(handle)


def test_only_a_key_that_an_admin_trusts_wraps_protected_keys(session, admin):
    wrapping = new_aes(session, TOKEN=True, LABEL="wrapping")
    payload = new_aes(session, WRAP_WITH_TRUSTED=True)
    assert admin.info(wrapping).owner == "alice"
    admin.set_attributes(wrapping, {Attribute.TRUSTED: True})
    assert len(session.wrap(wrapping, NO_PAD, payload)) == 40
    admin.set_attributes(wrapping, {Attribute.TRUSTED: False})
    with refused(ReturnCode.KEY_NOT_WRAPPABLE, "WRAP_WITH_TRUSTED", "'wrapping'", "--as-admin"):
        session.wrap(wrapping, NO_PAD, payload)


def test_a_session_key_gets_no_command_that_could_not_find_it(session):
    with refused(ReturnCode.KEY_NOT_WRAPPABLE, "only a persistent key", "TOKEN"):
        session.wrap(new_aes(session), NO_PAD, new_aes(session, WRAP_WITH_TRUSTED=True))


def test_only_an_admin_changes_settings(hsm, session, admin):
    with refused(ReturnCode.ACTION_PROHIBITED, "admin", "'alice'"):
        session.configure(clear_extraction=True)
    with refused(ReturnCode.USER_NOT_LOGGED_IN):
        hsm.open_session().configure(clear_extraction=True)
    assert session.settings.clear_extraction is False
    assert admin.configure(clear_extraction=True).clear_extraction is session.settings.clear_extraction is True
