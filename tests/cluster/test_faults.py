"""Each kind of ordered fault, and the programs that it affects."""

from collections.abc import Callable, Iterator
from contextlib import ExitStack
from pathlib import Path
from typing import Any

import pytest

from bridge.cluster import Cluster, hsm_lifecycle
from bridge.cluster.fault_settings import KINDS, Order, current_faults, order
from bridge.engine import Attribute, MechanismType, ReturnCode, Role, Session, SessionRules
from bridge.engine.mechanisms.parameters import Gcm
from bridge.engine.model.profiles import HsmType
from support.engine.samples import code_of, new_aes, new_pair, refused
from support.tampering import new_home
from support.users import PASSWORDS

BUSY = ReturnCode.DEVICE_BUSY


class Program:
    """A program that used a key before any fault was ordered."""

    def __init__(self, home: Path, **rules: Any) -> None:
        self.now = 1_000_000.0
        self.cluster = Cluster(home, clock=lambda: self.now)
        self.session = self.cluster.open_session(SessionRules(min_hsms=1, **rules))
        self.log_in(self.session)
        self.key = next(iter(self.session.find({Attribute.LABEL: "shared"})), 0) or self.generate(LABEL="shared")
        self.sign()

    @staticmethod
    def log_in(session: Session) -> None:
        session.login(Role.CRYPTO_USER, "alice", PASSWORDS["alice"])

    def generate(self, **attributes: object) -> int:
        return new_aes(self.session, **{"TOKEN": True, **attributes})

    def sign(self) -> bytes:
        return self.session.sign(self.key, MechanismType.AES_CMAC, b"data")

    def outcomes(self, count: int) -> str:
        """Sign several times, and return the :func:`outcome` of each."""
        return "".join(map(outcome, [self.sign] * count))


def outcome(work: Callable[[], object]) -> str:
    """Return a dot for success, or else the initial of the code's second word, such as B for DEVICE_BUSY."""
    code = code_of(work)
    return "." if code is None else code.name.partition("_")[2][0]


@pytest.fixture
def start(home: Path) -> Iterator[Callable[..., Program]]:
    """Start programs, which end with the test."""
    with ExitStack() as stack:

        def starter(**rules: Any) -> Program:
            program = Program(home, **rules)
            stack.callback(program.cluster.close)
            return program

        yield starter


@pytest.fixture
def program(start: Callable[..., Program]) -> Program:
    return start()


def test_failures_are_counted_across_programs(cluster, start):
    one = start()
    other = start()
    order(cluster, fail="sign", times=3)
    one.session.random(1)
    assert one.outcomes(1) + other.outcomes(1) + one.outcomes(2) + other.outcomes(1) == "EEE.."
    order(cluster, fail="generate", code="FUNCTION_FAILED", times=1)
    assert one.outcomes(1) == "."
    with refused(ReturnCode.FUNCTION_FAILED, "`hsmbridge fault` ordered it"):
        one.generate()
    other.generate()


def test_seed_decides_which_operations_fail(cluster, start):
    program = start()
    seen = []
    for seed in (1, 1, 2):
        order(cluster, fail="sign", percent=30, seed=seed)
        seen.append(program.outcomes(40))
    assert seen[0] == seen[1] != seen[2]
    assert 5 <= seen[0].count("E") <= 20


def test_busy_hsm_refuses_everything_until_the_fault_is_cleared(cluster, program):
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


def test_session_with_retries_survives_three_busy_answers(cluster, start):
    program = start(repeats=True)
    order(cluster, busy=True, times=3)
    assert program.outcomes(1) == "."
    order(cluster, busy=True, times=4)
    assert program.outcomes(2) == "B."
    program.session.logout()
    order(cluster, busy=True, times=3)
    program.log_in(program.session)


def test_operation_that_discovers_a_new_order_still_runs_correctly(cluster, start):
    program = start()
    session = program.session
    key = program.key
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


def test_full_hsm_accepts_only_session_keys(cluster, program):
    order(cluster, full=True)
    with refused(ReturnCode.DEVICE_MEMORY, "this one has 16,666"):
        program.generate()
    program.generate(TOKEN=False)
    order(cluster)
    program.generate()


def test_limit_applies_to_all_programs_together(cluster, start):
    one = start()
    other = start()
    order(cluster, limit=4)
    assert one.outcomes(3) + other.outcomes(3) == "....BB"
    one.now += 0.5
    assert one.outcomes(3) == "..B"


def test_real_limit_is_that_of_the_hsm_type(tmp_path):
    program = Program(new_home(tmp_path, hsm_type=HsmType.HSM1_MEDIUM))
    _, private = new_pair(program.session)

    def sign() -> bytes:
        return program.session.sign(private, MechanismType.ECDSA, bytes(32))

    order(program.cluster, real_limit=True)
    assert "".join(map(outcome, [sign] * 252)) == "." * 250 + "BB"
    # AWS publishes no rate for other operations.
    assert program.outcomes(2) == ".."
    assert outcome(program.generate) == "."
    program.cluster.close()


def test_faulty_hsm_fails_over_to_another(cluster, program):
    second = hsm_lifecycle.add(cluster)
    for faults in (Order(busy=True), Order(unreachable=True), Order(fail="sign")):
        order(cluster, second.identifier, **faults)
        assert list(current_faults(cluster)) == [second.identifier]
        assert program.outcomes(4) == "...."
    order(cluster, busy=True)
    assert program.outcomes(2) == "BB"
    # The second HSM lacks the key and the first is busy, which is the more useful error.
    order(cluster, second.identifier, full=True)
    order(cluster, "0")
    program.key = program.generate()
    order(cluster, "0", busy=True)
    assert program.outcomes(4) == "BBBB"


def test_full_hsm_gets_the_missed_keys_later(cluster, start):
    second = hsm_lifecycle.add(cluster)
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
def test_invalid_order_is_refused(cluster, faults, message):
    with refused(ReturnCode.ARGUMENTS_BAD, message):
        order(cluster, **faults)
    with refused(ReturnCode.ARGUMENTS_BAD, "no HSM '127.9.9.9'"):
        order(cluster, "127.9.9.9", busy=True)
    assert current_faults(cluster) == {}


def test_each_kind_has_operations():
    names = {name.partition("_")[0] for name in dir(Session)}
    assert set(KINDS) - names == {"all"}


def test_real_limit_covers_ml_dsa(program):
    _, private = program.session.generate_key_pair(MechanismType.ML_DSA_KEY_PAIR_GEN, {Attribute.PARAMETER_SET: 1}, {})

    def sign() -> bytes:
        return program.session.sign(private, MechanismType.ML_DSA, b"message")

    order(program.cluster, real_limit=True)
    assert "".join(map(outcome, [sign] * 41)) == "." * 40 + "B"
