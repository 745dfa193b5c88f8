"""The drill ``refuse-login`` fails a service that locks its account, and waits for one that pauses."""

import math
from contextlib import suppress

import pytest

from bridge.engine import HsmError, ReturnCode, Role
from bridge.testing import fault_drills
from bridge.testing.hsm import TemporaryHsm


class Clock:
    """The drill's time, which passes only while it sleeps."""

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

    def __init__(self, hsm, clock, pauses):
        self._hsm = hsm
        self._clock = clock
        self._pauses = iter(pauses)
        self._next_try = 0.0

    def log_in(self):
        if self._clock.now < self._next_try:
            raise TimeoutError("pausing")
        self._next_try = self._clock.now + next(self._pauses, math.inf)
        self._hsm.session.login(Role.CRYPTO_USER, self._hsm.user, self._hsm.password.encode())


@pytest.fixture
def clock(monkeypatch):
    clock = Clock()
    monkeypatch.setattr(fault_drills, "time", clock)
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
    assert "5 logins were tried, which locks the account" in str(outcome)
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


@pytest.mark.parametrize("pauses", [[0.5, 0.5], [0, 0, 0]])
def test_a_service_that_retries_and_stops_before_the_lock_passes(hsm, clock, pauses):
    outcome = hsm.drill("refuse-login", Service(hsm, clock, pauses).log_in)

    assert outcome.recovered is True
    assert "stopped trying, which protects its account" in str(outcome)


@pytest.mark.parametrize("pauses", [[], [0, 0], [60]])
def test_a_service_that_caches_the_refusal_fails(hsm, clock, pauses):
    outcome = hsm.drill("refuse-login", Service(hsm, clock, pauses).log_in)

    assert outcome.recovered is False
    assert "give the drill more patience" in str(outcome)


def test_a_service_that_logs_in_again_but_stays_broken_fails(hsm, clock):
    service = Service(hsm, clock, [1, 5])

    def request():
        service.log_in()
        raise LookupError("the key was never loaded")

    assert not hsm.drill("refuse-login", request).recovered


@pytest.mark.parametrize(("pause", "recovers"), [(60, True), (5, False)])
def test_more_patience_waits_longer_and_refuses_longer(hsm, clock, pause, recovers):
    assert hsm.drill("refuse-login", Service(hsm, clock, [pause] * 9).log_in, patience=70).recovered is recovers


@pytest.mark.parametrize(("pause", "recovers"), [(10, True), (1, False)])
def test_logins_in_the_background_count(hsm, clock, pause, recovers):
    clock.in_background = Service(hsm, clock, [pause] * 9).log_in

    assert hsm.drill("refuse-login", lambda: hsm.session.find({})).recovered is recovers
