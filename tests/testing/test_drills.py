"""Drills distinguish a robust program from a fragile one."""

import subprocess
import sys
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing, suppress

import pytest

from bridge.cluster import Cluster, hsm_lifecycle
from bridge.cluster.fault_settings import current_faults
from bridge.engine import Attribute, HsmError, MechanismType, ReturnCode, Role
from bridge.engine.findings.observations import DRILL, Observation
from bridge.production.collection import collect
from bridge.testing.fault_drills import DRILLS
from bridge.testing.hsm import TemporaryHsm
from support.engine.samples import refused

LOSSES = ("lose-hsm", "replace-hsm")


@pytest.fixture
def one() -> Iterator[TemporaryHsm]:
    with TemporaryHsm(hsms=1, as_aws=False, fail_on="never") as hsm:
        yield hsm


@pytest.fixture
def two() -> Iterator[TemporaryHsm]:
    with TemporaryHsm(hsms=2, fail_on="never") as hsm:
        yield hsm


def signer(hsm: TemporaryHsm, *, token: bool = True) -> Callable[[], bytes]:
    template = {Attribute.VALUE_LEN: 32, Attribute.TOKEN: token, Attribute.SIGN: True}
    key = hsm.session.generate_key(MechanismType.AES_KEY_GEN, template)
    return lambda: hsm.session.sign(key, MechanismType.AES_CMAC, b"an order")


def addresses(hsm: TemporaryHsm) -> set[str]:
    """Check that no fault is left and all HSMs run, and return their addresses."""
    with closing(Cluster(hsm.home)) as cluster:
        assert current_faults(cluster) == {}
        assert list(cluster.running) == hsm_lifecycle.existing_hsms(cluster)
        return {hsm_lifecycle.membership_of(each).address for each in cluster.running}


@pytest.mark.parametrize("name", LOSSES)
def test_a_program_with_one_hsm_fails_until_it_is_back(one, name):
    before = addresses(one)
    outcome = one.drill(name, signer(one))
    assert outcome.calls == 3
    assert outcome.succeeded == 0
    assert outcome.recovered is True
    assert outcome.survived is False
    assert [error.code for error in outcome.errors] == [ReturnCode.DEVICE_REMOVED] * 3
    assert ", 0 of 3 calls succeeded; afterwards the program worked (" in str(outcome)
    assert "The first exception: No HSM of the cluster" in str(outcome)
    assert len(addresses(one)) == 1
    assert (addresses(one) == before) == (name == "lose-hsm")
    assert signer(one)()


@pytest.mark.parametrize("name", LOSSES)
def test_a_program_with_two_hsms_survives(two, name):
    before = addresses(two)
    outcome = two.drill(name, signer(two))
    assert outcome.calls == 6
    assert outcome.succeeded == 6
    assert outcome.recovered is True
    assert outcome.survived is True
    assert outcome.seconds > 0
    assert len(addresses(two)) == 2
    assert addresses(two) & before == (before if name == "lose-hsm" else set())


def test_a_session_key_is_lost_with_its_hsm(two):
    outcome = two.drill("lose-hsm", signer(two, token=False))
    assert outcome.survived is False
    assert outcome.recovered is False
    assert {error.code for error in outcome.errors} == {ReturnCode.OBJECT_HANDLE_INVALID}
    assert "afterwards the program did not work again" in str(outcome)


def test_only_a_program_that_retries_survives_throttling(two):
    sign = signer(two)

    def patient() -> bytes:
        for _ in range(4):
            with suppress(HsmError):
                return sign()
        return sign()

    outcome = two.drill("throttle", sign)
    assert [error.code for error in outcome.errors] == [ReturnCode.DEVICE_BUSY]
    assert outcome.recovered is True
    assert two.drill("throttle", patient).survived


def retried(work, tries=5):
    for _ in range(tries - 1):
        with suppress(HsmError):
            return work()
    return work()


@pytest.mark.parametrize("name", LOSSES)
@pytest.mark.parametrize("tries", [1, 2])
def test_a_call_with_its_own_session_key_must_begin_anew(two, name, tries):
    outcome = two.drill(name, lambda: retried(lambda: signer(two, token=False)(), tries))

    assert outcome.survived == (tries == 2)
    assert ("in the middle of a call" in str(outcome)) == (tries == 1)
    assert outcome.recovered is True


def test_retrying_with_the_lost_key_does_not_help(two):
    assert not two.drill("lose-hsm", lambda: retried(signer(two, token=False))).survived


def test_each_use_of_a_session_key_is_interrupted(two):
    def request() -> None:
        retried(lambda: signer(two, token=False)())
        signer(two, token=False)()

    assert two.drill("lose-hsm", request).interrupted == 1


def test_the_destruction_of_a_key_is_not_interrupted(two):
    def request() -> None:
        two.session.destroy(two.session.generate_key(MechanismType.AES_KEY_GEN, {Attribute.VALUE_LEN: 32}))

    assert two.drill("lose-hsm", request).survived


@pytest.mark.parametrize("name", DRILLS)
def test_a_drill_that_has_run_is_observed(one, name):
    with closing(Cluster(one.home)) as cluster:
        one.drill(name, lambda: cluster.open_session().login(Role.CRYPTO_USER, one.user, one.password.encode()))

    assert collect(one.home)[Observation(DRILL, name)] == 1


def in_threads(*works):
    with ExitStack() as stack:
        for result in [stack.enter_context(ThreadPoolExecutor(1)).submit(work) for work in works]:
            result.result()


@pytest.mark.parametrize(
    ("service", "survives"),
    [
        pytest.param(lambda sign, _: [retried(sign), retried(sign), sign()], False, id="last is fragile"),
        pytest.param(lambda sign, find: [find(), retried(sign)], False, id="search is fragile"),
        pytest.param(
            lambda sign, _: [in_threads(lambda: retried(sign)), in_threads(sign)], False, id="a thread is fragile"
        ),
        pytest.param(lambda sign, find: retried(lambda: [find(), sign(), sign()]), True, id="repeats it all"),
        pytest.param(lambda sign, _: in_threads(*[lambda: retried(sign)] * 4), True, id="each thread retries"),
        pytest.param(lambda sign, _: retried(lambda: in_threads(sign), 2), True, id="retries in a new thread"),
    ],
)
def test_each_operation_of_each_thread_is_throttled(two, service, survives):
    sign = signer(two)
    assert two.drill("throttle", lambda: service(sign, lambda: two.session.find({}))).survived is survives


KILLED_DRILL = """
import itertools, os, pathlib, sys
from bridge.cluster import Cluster
from bridge.testing.fault_drills import drill

cluster = Cluster(pathlib.Path(sys.argv[1]))
session = cluster.open_session()
calls = itertools.count()
drill(cluster, sys.argv[2], lambda: os._exit(9) if next(calls) else session.mfa_token())
"""


@pytest.mark.programs
@pytest.mark.parametrize("name", DRILLS)
def test_a_killed_drill_leaves_no_fault_for_a_running_program(one, name):
    sign = signer(one)
    assert subprocess.run([sys.executable, "-c", KILLED_DRILL, one.home, name]).returncode == 9

    assert sign()
    assert one.session.mfa_token()
    one.session.logout()
    one.session.login(Role.CRYPTO_USER, one.user, one.password.encode())
    assert len(addresses(one)) == 1


@pytest.mark.parametrize("name", DRILLS)
def test_a_drill_that_the_program_never_met_fails(one, name):
    with pytest.raises(AssertionError, match=f"The program never met the drill {name}: it did not"):
        one.drill(name, signer(one) if name == "refuse-login" else list)
    assert Observation(DRILL, name) not in collect(one.home)
    assert addresses(one)


def test_a_program_that_caches_its_result_never_meets_the_fault(two):
    sign = signer(two)
    kept = []
    with pytest.raises(AssertionError, match="never met"):
        two.drill("lose-hsm", lambda: kept or kept.append(sign()))


@pytest.mark.parametrize(("good_calls", "error"), [(0, KeyError), (1, AssertionError), (2, KeyboardInterrupt)])
def test_an_aborted_drill_leaves_no_fault(one, good_calls, error):
    calls = iter(range(good_calls))

    def program() -> None:
        if next(calls, None) is None:
            raise error

    with pytest.raises(error):
        one.drill("lose-hsm", program)
    assert len(addresses(one)) == 1


def test_the_fault_ends_for_a_program_that_retries_forever(one):
    sign = signer(one)

    def stubborn() -> bytes:
        while True:
            with suppress(HsmError):
                return sign()

    assert one.drill("lose-hsm", stubborn, patience=0.01).survived


def test_an_unknown_drill_is_refused(one):
    with refused(ReturnCode.ARGUMENTS_BAD, "'fire'", "lose-hsm, replace-hsm, throttle, refuse-login"):
        one.drill("fire", list)
