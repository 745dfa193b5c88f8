"""The switches that a client brings along: they replace the HSM's, and give out no more than wrapping would."""

import pytest

from bridge.engine import Attribute, MechanismType, ReturnCode, SessionRules
from bridge.engine.model.settings import ClientSwitches
from support.engine.samples import refused
from support.users import log_in

_CLEAR = SessionRules(switches=ClientSwitches(clear_extraction=True))


def new_key(session, **attributes: bool) -> int:
    template = {Attribute.VALUE_LEN: 16, Attribute.TOKEN: True, Attribute.EXTRACTABLE: True}
    template |= {Attribute[name]: value for name, value in attributes.items()}
    return session.generate_key(MechanismType.AES_KEY_GEN, template)


def test_they_hold_for_one_session(hsm, session):
    key = new_key(session)
    assert len(log_in(hsm, "alice", _CLEAR).export(key)) == 16
    with refused(ReturnCode.KEY_UNEXTRACTABLE, "clear key extraction is off"):
        session.export(key)


def test_they_replace_those_of_the_hsm(hsm, session, admin):
    admin.configure(clear_extraction=True)
    with refused(ReturnCode.KEY_UNEXTRACTABLE, "clear key extraction is off"):
        log_in(hsm, "alice", SessionRules(switches=ClientSwitches())).export(new_key(session))


def test_no_switch_is_advised_for_a_key_that_is_not_extractable(session):
    with refused(ReturnCode.KEY_UNEXTRACTABLE, "EXTRACTABLE", "it never leaves the HSM"):
        session.export(new_key(session, EXTRACTABLE=False))


@pytest.mark.parametrize("attributes", [{"EXTRACTABLE": False}, {"WRAP_WITH_TRUSTED": True}])
def test_a_protected_key_stays_inside(hsm, session, attributes):
    with refused(ReturnCode.KEY_UNEXTRACTABLE, *attributes):
        log_in(hsm, "alice", _CLEAR).export(new_key(session, **attributes))


def test_a_shared_key_leaves_only_for_its_owner(hsm, session):
    key = new_key(session)
    session.share(key, "bob")
    with refused(ReturnCode.ACTION_PROHIBITED, "owner"):
        log_in(hsm, "bob", _CLEAR).export(key)
