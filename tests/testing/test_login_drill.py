"""The drill ``refuse-login`` fails a service that locks its account, and no other."""

import itertools
import math
import re
import subprocess
import sys
from contextlib import suppress

import pytest

from bridge.cluster import drill_faults
from bridge.engine import HsmError, ReturnCode, Role
from bridge.testing import fault_drills
from bridge.testing.hsm import TemporaryHsm
from bridge.testing.servers.hsm_requests import HsmRequests
from support.docs.pages import block


class Clock:
    """The drill's time, which passes only while the drill or the service sleeps."""

    def __init__(self):
        self.now = 0.0
        self.in_background = lambda: None

    def monotonic(self):
        return self.now

    def sleep(self, seconds):
        self.now += seconds
        with suppress(HsmError, TimeoutError):
            self.in_background()


class Service:
    """Takes the next of its pauses after each refused login, and gives up when there is none left."""

    def __init__(self, hsm, clock, pauses, user=""):
        self._hsm = hsm
        self._user = user or hsm.user
        self._clock = clock
        self._pauses = iter(pauses)
        self._next_try = 0.0

    def log_in(self):
        if self._clock.now < self._next_try:
            raise TimeoutError("pausing")
        self._next_try = self._clock.now + next(self._pauses, math.inf)
        self._hsm.session.login(Role.CRYPTO_USER, self._user, self._hsm.password.encode())


def retrying(hsm, clock, pauses):
    """Return a call that sleeps after each refused login, and raises the refusal when no pause is left."""

    def call():
        for pause in pauses:
            with suppress(HsmError):
                return log_in(hsm)
            clock.sleep(pause)
        return log_in(hsm)

    return call


def log_in(hsm):
    hsm.session.login(Role.CRYPTO_USER, hsm.user, hsm.password.encode())


@pytest.fixture
def clock(monkeypatch):
    clock = Clock()
    monkeypatch.setattr(fault_drills, "real_time", clock)
    monkeypatch.setattr(drill_faults, "real_time", clock)
    return clock


@pytest.fixture
def hsm():
    with TemporaryHsm() as hsm:
        hsm.session.logout()
        yield hsm


@pytest.mark.parametrize("pauses", [[0] * 9, [2] * 9, [0.2, 0.4, 0.8, 1.6, 3.2]])
def test_a_service_that_keeps_trying_locks_its_account(hsm, clock, pauses):
    outcome = hsm.drill("refuse-login", Service(hsm, clock, pauses).log_in)

    assert outcome.recovered is False
    assert f"tried 5 logins in {outcome.calls} calls, which locks the account" in str(outcome)
    assert outcome.errors[0].code is ReturnCode.PIN_INCORRECT


def test_a_service_that_hides_the_lock_fails_and_the_lock_ends_with_the_drill(hsm, clock):
    service = Service(hsm, clock, [0] * 9)
    codes = []

    def request():
        for _ in range(2):
            with pytest.raises(HsmError) as refusal:
                service.log_in()
            codes.append(refusal.value.code)

    assert not hsm.drill("refuse-login", request).survived
    assert codes == [ReturnCode.PIN_INCORRECT] * 5 + [ReturnCode.PIN_LOCKED]
    assert [user.failures for user in hsm.session.users() if user.name == hsm.user] == [0]


@pytest.mark.parametrize("pauses", [[5, 5], [1, 2, 4, 8], [0, 0, 20]])
def test_the_drill_waits_for_a_service_that_pauses(hsm, clock, pauses):
    assert hsm.drill("refuse-login", Service(hsm, clock, pauses).log_in).recovered
    assert hsm.session.logged_in


@pytest.mark.parametrize(("pauses", "logins"), [([3], 1), ([1, 2, 4], 3), ([0, 0, 0, 3], 4)])
def test_a_pause_inside_a_call_ends_the_fault(hsm, clock, pauses, logins):
    outcome = hsm.drill("refuse-login", retrying(hsm, clock, pauses))

    assert outcome.recovered is True
    assert outcome.survived is True
    assert outcome.logins == logins
    assert outcome.calls == 1


@pytest.mark.parametrize("pauses", [[], [0, 0], [1, 2], [0, 0, 0, 0, 9]])
def test_tries_add_up_over_calls(hsm, clock, pauses):
    outcome = hsm.drill("refuse-login", retrying(hsm, clock, pauses))

    assert outcome.locked is True
    assert outcome.recovered is False


@pytest.mark.parametrize("pauses", [[], [0, 0], [0.5, 0.5], [0, 0, 0], [60]])
def test_a_service_that_stops_before_the_lock_passes(hsm, clock, pauses):
    outcome = hsm.drill("refuse-login", Service(hsm, clock, pauses).log_in)

    assert outcome.recovered is True
    assert outcome.gave_up is True
    assert "stopped trying, which protects its account" in str(outcome)
    assert 'more patience, as in drill("refuse-login", call, patience=60).' in str(outcome)


def test_a_service_that_logs_in_again_but_stays_broken_passes_and_is_told(hsm, clock):
    service = Service(hsm, clock, [1, 5])

    def request():
        service.log_in()
        raise LookupError("the key was never loaded")

    outcome = hsm.drill("refuse-login", request)

    assert outcome.recovered is True
    assert outcome.gave_up is False
    assert "but it did not work again" in str(outcome)


@pytest.mark.parametrize("pause", [0.25, 1, 2.9])
def test_the_advised_patience_lets_a_short_pause_pass(hsm, clock, pause):
    call = retrying(hsm, clock, [pause] * 4)
    (advised,) = re.findall(r"less patience: .* patience=(\d+)", str(hsm.drill("refuse-login", call)))

    assert hsm.drill("refuse-login", call, patience=int(advised)).recovered


def test_no_patience_is_advised_for_a_service_without_a_pause(hsm, clock):
    sentence = str(hsm.drill("refuse-login", retrying(hsm, clock, [])))

    assert "pause for 3 s, a tenth of the drill's patience. Its longest pause until then was 0 s. The first" in sentence


def test_the_advice_is_in_the_callers_language(hsm, clock):
    requests = HsmRequests(hsm.home, hsm.checkpoints, dict, retrying(hsm, clock, [1] * 4))

    block("locked-account").assert_part_of(requests.answer(["drill", "REFUSE_LOGIN"])["sentence"])
    assert "less patience: drill refuse-login 5." in requests.answer(["drill", "refuse-login"])["sentence"]


def test_the_drills_own_sleep_is_no_pause(hsm, clock):
    logs_in = itertools.cycle([True, False])

    assert hsm.drill("refuse-login", lambda: next(logs_in) and log_in(hsm), patience=1).locked


@pytest.mark.parametrize(("other_pause", "locks"), [(4, False), (2, True)])
def test_each_account_has_its_own_pause(clock, other_pause, locks):
    with TemporaryHsm(users={"orders": "test-password", "reports": "test-password"}) as hsm:
        hsm.session.logout()
        orders = Service(hsm, clock, [4] * 5, "orders")
        reports = Service(hsm, clock, [other_pause] * 5, "reports")

        def request():
            # After two seconds, the cluster sees a login at least every two seconds.
            for service in [orders, reports] if clock.now >= 2 else [orders]:
                with suppress(HsmError, TimeoutError):
                    service.log_in()

        assert hsm.drill("refuse-login", request).locked is locks


def test_the_pause_of_one_account_does_not_protect_another(clock):
    with TemporaryHsm(users={"orders": "test-password", "reports": "test-password"}) as hsm:
        hsm.session.logout()

        def start():
            for user, tries in (("orders", 1), ("reports", 5)):
                for _ in range(tries):
                    with suppress(HsmError):
                        hsm.session.login(Role.CRYPTO_USER, user, b"test-password")
                clock.sleep(4)

        assert hsm.drill("refuse-login", start).locked


@pytest.mark.parametrize(("start", "fails_before"), [(2, False), (20, True)])
@pytest.mark.parametrize("patience", [30, 5])
def test_the_drill_waits_for_the_first_login(hsm, clock, start, fails_before, patience):
    def request():
        if clock.now >= start:
            log_in(hsm)
        if fails_before:
            raise TimeoutError("starting")

    assert hsm.drill("refuse-login", request, patience).locked


def test_a_still_later_login_needs_more_patience(hsm, clock):
    def request():
        if clock.now >= 5:
            log_in(hsm)

    with pytest.raises(AssertionError, match=r"it did not log in\..*more patience, as in .*patience=60"):
        hsm.drill("refuse-login", request)

    clock.now = 0
    assert hsm.drill("refuse-login", request, patience=60).locked


@pytest.mark.parametrize(("pause", "recovers"), [(60, True), (5, False)])
def test_more_patience_waits_longer_and_refuses_longer(hsm, clock, pause, recovers):
    assert hsm.drill("refuse-login", Service(hsm, clock, [pause] * 9).log_in, patience=70).recovered is recovers


@pytest.mark.parametrize(("pause", "recovers"), [(10, True), (1, False)])
def test_logins_in_the_background_count(hsm, clock, pause, recovers):
    clock.in_background = Service(hsm, clock, [pause] * 9).log_in

    assert hsm.drill("refuse-login", lambda: hsm.session.find({})).recovered is recovers


PAUSING_PROCESS = """
import contextlib, pathlib, sys, time
from bridge.cluster import Cluster
from bridge.engine import HsmError, Role

session = Cluster(pathlib.Path(sys.argv[1])).open_session()
print(flush=True)
for password in sys.stdin:
    for pause in (0, 0.5):
        time.sleep(pause)
        with contextlib.suppress(HsmError):
            session.login(Role.CRYPTO_USER, sys.argv[2], password.strip().encode())
    print(session.logged_in, flush=True)
"""


@pytest.mark.programs
def test_a_pause_in_another_process_counts(hsm):
    command = [sys.executable, "-c", PAUSING_PROCESS, hsm.home, hsm.user]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as process:
        process.stdout.readline()

        def request():
            print(hsm.password, file=process.stdin, flush=True)
            assert process.stdout.readline() == "True\n"

        assert hsm.drill("refuse-login", request, patience=5).logins == 1
