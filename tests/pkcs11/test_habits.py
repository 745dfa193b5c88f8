"""The habits of C programs, and programs that look like them."""

import pytest

from bridge.engine import Attribute, MechanismType, ReturnCode
from bridge.engine.findings.observations import Observation
from bridge.engine.findings.rules.table import RULES_BY_INTERFACE
from bridge.pkcs11 import build
from bridge.production.collection import collect
from bridge.production.judge import REPEATS, SESSION_KEYS, judge
from bridge.store.home.stored_counts import clear_uses, read_uses
from support.engine.samples import refused
from support.pkcs11.module import PIN, Module
from support.server.daemon import running

HABITS = {row.name for row in RULES_BY_INTERFACE["habits"]}
AES = {Attribute.VALUE_LEN: 16, Attribute.ENCRYPT: True}
REQUESTS = range(REPEATS + 1)


@pytest.fixture(scope="module")
def module(pristine_home):
    """A daemon for these tests alone: the other tests use up the room that theirs has for places."""
    with running(pristine_home) as daemon:
        yield Module(build.build(), daemon)


@pytest.fixture
def habits(module):
    """Return the habits that were recorded since the test began, each with the function that it names."""
    clear_uses(module.daemon.home)
    return lambda: {
        each["row"]: each["places"][0].split()[0]
        for each in judge(collect(module.daemon.home)).findings
        if each["row"] in HABITS
    }


def new_key(program, label=b""):
    return program.generate_key(MechanismType.AES_KEY_GEN, {**AES, Attribute.LABEL: label})


def use(program, key):
    program.encrypt(key, MechanismType.AES_ECB, bytes(16))


def test_a_search_for_each_operation(module, start, habits):
    program = start()
    new_key(program, b"habit")
    for _ in REQUESTS:
        use(program, *program.find({Attribute.LABEL: b"habit"}))
    assert habits() == {"search-for-each-operation": "C_FindObjectsInit"}
    assert read_uses(module.daemon.home)[Observation("find")] == len(REQUESTS)


def test_a_read_of_attributes_for_each_operation(start, habits):
    program = start()
    key = new_key(program)
    for _ in REQUESTS:
        program.try_read(key, Attribute.KEY_TYPE)
        use(program, key)
    assert habits() == {"attributes-for-each-operation": "C_GetAttributeValue"}


def test_a_tool_that_reads_every_key_twice_has_no_habit(start, habits):
    program = start()
    keys = [new_key(program) for _ in REQUESTS]
    for key in keys:
        program.try_read(key, Attribute.LABEL)
        program.try_read(key, Attribute.LABEL)
        use(program, key)
    assert habits() == {}


def test_a_login_for_each_operation(start, habits):
    program = start()
    for _ in REQUESTS:
        new_key(program)
        program.logout()
        program.login(PIN)
    assert habits() == {"login-for-each-operation": "C_Login"}


def test_a_login_that_is_repeated_while_the_program_is_logged_in(start, habits):
    program = start()
    for _ in REQUESTS:
        new_key(program)
        with refused(ReturnCode.USER_ALREADY_LOGGED_IN):
            program.login(PIN)
    assert habits() == {"login-for-each-operation": "C_Login"}


def test_an_initialization_for_each_operation(start, habits):
    program = start()
    for _ in REQUESTS:
        new_key(program)
        assert program.code("C_Finalize", 0) == 0
        assert program.code("C_Initialize", 0) == 0
        program.open_session()
        program.login(PIN)
    assert habits()["connection-for-each-operation"] == "C_Initialize"


def test_many_short_programs_have_no_habit(start, habits):
    for _ in REQUESTS:
        program = start()
        new_key(program)
        assert program.code("C_Finalize", 0) == 0
    assert habits() == {}


def test_session_keys_that_only_the_end_of_their_session_destroys(start, habits):
    program = start()
    for _ in range(SESSION_KEYS):
        new_key(program)
    program.close_session()
    assert habits() == {"session-keys-never-destroyed": "C_GenerateKey"}


def test_a_session_for_each_key_is_no_habit(start, habits):
    program = start()
    for _ in range(SESSION_KEYS):
        program.open_session()
        new_key(program)
        program.close_session()
    assert habits() == {}
