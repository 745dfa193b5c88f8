"""Calls in this process. Both sides of a ratio run in one thread, so these ratios are the steadiest."""

from functools import partial

from benchmarks.profiling import engine_call, openssl_call
from benchmarks.tasks import Setup, Task, new_hsm, warmed_up
from bridge.server.metrics import Counters
from bridge.speed.contenders import calls_per_second
from bridge.speed.measured_hsm import logged_in
from bridge.speed.operations import Case, Work
from bridge.speed.turns import Turn

_RUNS = 20
_RUN_SECONDS = 0.001  # Shorter than a time slice, so that no other process disturbs the best run.


def _repeating(work: Work) -> Turn:
    return warmed_up(lambda: 1 / max(calls_per_second(work, _RUN_SECONDS) for _ in range(_RUNS)))


def _prepare_engine(setup: Setup, operation: str) -> Turn:
    session = setup.enter_context(logged_in(new_hsm(setup)))
    return _repeating(engine_call(Case(operation, 32), session))


def _prepare_cryptography(_setup: Setup, operation: str) -> Turn:
    return _repeating(openssl_call(Case(operation, 32)))


def _prepare_counting(setup: Setup) -> Turn:
    counters = Counters(setup.new_folder() / "serve.metrics", ["sign"])
    return _repeating(partial(counters.count, "sign", True, 200_000, 1, 1))


P256 = Task("p256-sign in the engine", _prepare_engine, ("p256-sign",))
RSA = Task("rsa2048-sign in the engine", _prepare_engine, ("rsa2048-sign",))
COUNTING = Task("counting a request for the daemon's metrics", _prepare_counting)

# Signatures by `cryptography` alone. They are also the unit of time for work that has no peer.
PLAIN_P256 = Task("plain p256-sign", _prepare_cryptography, ("p256-sign",))
PLAIN_RSA = Task("plain rsa2048-sign", _prepare_cryptography, ("rsa2048-sign",))
