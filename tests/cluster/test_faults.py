"""Faults on order: each kind, and who notices."""

from __future__ import annotations

import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import pytest
from conftest import PASSWORDS
from engine.keys import new_pair, refused

from bridge.cluster import Cluster, members
from bridge.cluster.faults import KINDS, Order, current_faults, order
from bridge.engine import Attribute, HsmError, MechanismType, ReturnCode, Role, Session, SessionRules
from bridge.engine.parameters import Gcm
from bridge.engine.settings import HsmType
from bridge.store import create_home

TOKEN = {Attribute.TOKEN: True}
BUSY = ReturnCode.DEVICE_BUSY


@pytest.fixture
def cluster(home: Path) -> Iterator[Cluster]:
    """The cluster as who orders faults opens it."""
    cluster = Cluster(home)
    yield cluster
    cluster.close()


class Program:
    """A program that has used a key before anything was ordered."""

    def __init__(self, home: Path, **rules: Any) -> None:
        self.now = 1_000_000.0
        self.cluster = Cluster(home, clock=lambda: self.now)
        self.session = self.cluster.open_session(SessionRules(min_hsms=1, **rules))
        self.log_in(self.session)
        self.key = next(iter(self.session.find({Attribute.LABEL: "shared"})), 0) or self.generate(LABEL="shared")
        self.sign()

    @staticmethod
    def log_in(session: Session) -> None:
        """Log alice in."""
        session.login(Role.CRYPTO_USER, "alice", PASSWORDS["alice"])

    def generate(self, **attributes: object) -> int:
        """Generate a key."""
        given = {Attribute[name]: value for name, value in attributes.items()}
        return self.session.generate_key(MechanismType.AES_KEY_GEN, {Attribute.VALUE_LEN: 32, **TOKEN, **given})

    def sign(self) -> bytes:
        """Use the key."""
        return self.session.sign(self.key, MechanismType.AES_CMAC, b"data")

    def outcomes(self, count: int) -> str:
        """Sign so often, and return a letter for each time: the first one of the return code's name, or a point."""
        return "".join(map(outcome, [self.sign] * count))


def outcome(work: Callable[[], object]) -> str:
    """Return the second word of the return code's name that something is refused with; a point if it is done."""
    try:
        work()
    except HsmError as error:
        return error.code.name.partition("_")[2][0]
    return "."


@pytest.fixture
def start(home: Path) -> Iterator[Callable[..., Program]]:
    """Start programs, which end with the test."""
    started: list[Program] = []

    def starter(**rules: Any) -> Program:
        started.append(Program(home, **rules))
        return started[-1]

    yield starter
    for program in started:
        program.cluster.close()


def test_the_next_operations_of_a_kind_fail_in_all_programs_together(
    cluster: Cluster, start: Callable[..., Program]
) -> None:
    one, other = start(), start()
    order(cluster, fail="sign", times=3)
    one.session.random(1)
    assert one.outcomes(1) + other.outcomes(1) + one.outcomes(2) + other.outcomes(1) == "EEE.."
    order(cluster, fail="generate", code="FUNCTION_FAILED", times=1)
    assert one.outcomes(1) == "."
    with refused(ReturnCode.FUNCTION_FAILED, "`hsmbridge fault` ordered it"):
        one.generate()
    other.generate()


def test_a_share_fails_by_its_seed(cluster: Cluster, start: Callable[..., Program]) -> None:
    program, seen = start(), []
    for seed in (1, 1, 2):
        order(cluster, fail="sign", percent=30, seed=seed)
        seen.append(program.outcomes(40))
    assert seen[0] == seen[1] != seen[2]
    assert 5 <= seen[0].count("E") <= 20


def test_busy_until_it_ends(cluster: Cluster, start: Callable[..., Program]) -> None:
    program = start()
    order(cluster, busy=True)
    assert program.outcomes(2) == "BB"
    later = program.cluster.open_session()
    with refused(BUSY):
        program.log_in(later)
    with refused(BUSY):
        program.session.random(1)
    order(cluster)
    assert program.outcomes(1) == "."
    program.log_in(later)


def test_who_repeats_as_awss_client_does_notices_a_short_time_no_more(
    cluster: Cluster, start: Callable[..., Program]
) -> None:
    program = start(repeats=True)
    order(cluster, busy=True, times=3)
    assert program.outcomes(1) == "."
    order(cluster, busy=True, times=4)
    assert program.outcomes(2) == "B."
    program.session.logout()
    order(cluster, busy=True, times=3)
    program.log_in(program.session)


def test_a_use_that_is_the_first_to_notice_is_done_as_asked(cluster: Cluster, start: Callable[..., Program]) -> None:
    session, key = (program := start()).session, program.key
    known = key, MechanismType.AES_CMAC, b"data"
    signature = session.sign(*known)

    def encrypt() -> None:
        parameter = Gcm(session.make_iv(), b"")
        order(cluster, full=True)
        ciphertext = session.encrypt(key, MechanismType.AES_GCM, b"data", parameter)
        assert session.decrypt(key, MechanismType.AES_GCM, ciphertext, parameter) == b"data"
        with refused(ReturnCode.MECHANISM_PARAM_INVALID, "an IV that the HSM made for this one encryption"):
            session.encrypt(key, MechanismType.AES_GCM, b"data", parameter)

    def check() -> None:
        with refused(ReturnCode.MECHANISM_INVALID):
            session.check_use("encrypt", *known[:2], None, b"")

    for use in (lambda: session.verify(*known, signature), lambda: session.random(1), encrypt, check):
        order(cluster)
        use()
        order(cluster, full=True)
        use()


def test_an_unreachable_hsm_comes_back(cluster: Cluster, start: Callable[..., Program]) -> None:
    program = start()
    order(cluster, unreachable=True)
    assert program.outcomes(2) == "RR"
    order(cluster)
    assert program.outcomes(1) == "."


def test_a_full_hsm_takes_session_keys_only(cluster: Cluster, start: Callable[..., Program]) -> None:
    program = start()
    order(cluster, full=True)
    with refused(ReturnCode.DEVICE_MEMORY, "this one has 16,666"):
        program.generate()
    program.generate(TOKEN=False)
    order(cluster)
    program.generate()


def test_a_slow_hsm(cluster: Cluster, start: Callable[..., Program]) -> None:
    program = start()
    order(cluster, slow=60)
    begun = time.monotonic()
    program.sign()
    assert time.monotonic() - begun >= 0.06


def test_a_limit_of_operations_a_second(cluster: Cluster, start: Callable[..., Program]) -> None:
    one, other = start(), start()
    order(cluster, limit=4)
    assert one.outcomes(3) + other.outcomes(3) == "....BB"
    one.now += 0.5
    assert one.outcomes(3) == "..B"


def test_the_limit_of_the_real_type(tmp_path: Path) -> None:
    home = tmp_path / "hsm1"
    passwords = {"admin_password": PASSWORDS["admin"], "password": PASSWORDS["alice"]}
    create_home(home, user="alice", hsm_type=HsmType.HSM1_MEDIUM, **passwords)
    program = Program(home)
    _, private = new_pair(program.session)

    def sign() -> bytes:
        return program.session.sign(private, MechanismType.ECDSA, bytes(32))

    order(program.cluster, real_limit=True)
    assert "".join(map(outcome, [sign] * 252)) == "." * 250 + "BB"
    # Nobody knows how many others the real one does.
    assert program.outcomes(2) == ".."
    program.cluster.close()


def test_another_hsm_does_what_one_cannot(cluster: Cluster, start: Callable[..., Program]) -> None:
    program = start()
    second = members.add(cluster)
    for faults in (Order(busy=True), Order(unreachable=True), Order(fail="sign")):
        order(cluster, second.identifier, **faults)
        assert list(current_faults(cluster)) == [second.identifier]
        assert program.outcomes(4) == "...."
    order(cluster, busy=True)
    assert program.outcomes(2) == "BB"
    # The second HSM misses a key, and the first is busy: that tells more.
    order(cluster, second.identifier, full=True)
    order(cluster, "0")
    program.key = program.generate()
    order(cluster, "0", busy=True)
    assert program.outcomes(4) == "BBBB"


def test_a_full_hsm_gets_the_keys_later_that_it_missed(cluster: Cluster, start: Callable[..., Program]) -> None:
    second = members.add(cluster)
    program = start()
    order(cluster, second.address, full=True)
    handles = [program.generate(), program.generate()]

    def copies() -> list[list[int]]:
        cluster.refresh()
        return [[hsm.version(handle) for handle in handles] for hsm in cluster.reachable_hsms()]

    assert copies() == [[0, 0], [-1, -1]]
    order(cluster)
    assert copies() == [[0, 0], [0, 0]]


@pytest.mark.parametrize(
    ("faults", "message"),
    [
        (Order(fail="signing"), "Say which operations fail: all, login, find"),
        (Order(times=2), "Say which operations fail"),
        (Order(fail="sign", code="BROKEN"), "There is no return code 'BROKEN'"),
    ],
)
def test_refused_orders(cluster: Cluster, faults: Order, message: str) -> None:
    with refused(ReturnCode.ARGUMENTS_BAD, message):
        order(cluster, **faults)
    with refused(ReturnCode.ARGUMENTS_BAD, "no HSM '127.9.9.9'"):
        order(cluster, "127.9.9.9", busy=True)
    assert current_faults(cluster) == {}


def test_each_kind_has_operations() -> None:
    names = {name.partition("_")[0] for name in dir(Session)}
    assert set(KINDS) - names == {"all"}
