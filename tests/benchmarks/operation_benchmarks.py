"""Tasks that repeat one operation, with hsmbridge or with a peer."""

from __future__ import annotations

from functools import partial

from benchmarks.processes import start_jvm
from benchmarks.tasks import Setup, Task, new_hsm
from bridge.speed.comparison import start_contender
from bridge.speed.contenders import Contender
from bridge.speed.measurement import Effort, warm_up
from bridge.speed.operations import TRANSPORTS, Case
from bridge.speed.turns import Turn

_WARM_UP_FACTOR = 3  # A JVM compiles for a second or more, so its warm-up takes longer turns.
_WARM_UP_ROUNDS = 5
_OPENSSL_PROCESSES = 2  # Fixed, so that the figures of different machines can be compared.


def operation(case: Case, transport: str, peer: str) -> tuple[Task, Task]:
    """Return a case through a transport, and the same with a peer."""
    return Task(f"{case}, {transport}", _prepare, (case, transport)), Task(peer, _prepare, (case, peer))


def lookup(many: int, few: int) -> tuple[Task, Task]:
    """Return the search for one key among many, and among few."""
    name = f"a key found by its label among {many:,} keys"
    return (
        Task(name, _prepare, (Case("find-label", many), "in-process", many)),
        Task(f"among {few:,}", _prepare, (Case("find-label", few), "in-process", few)),
    )


def _prepare(setup: Setup, case: Case, name: str, keys: int = 0) -> Turn:
    contender = setup.once(_start, name, keys)
    if contender.warms_up:
        effort = Effort(_WARM_UP_ROUNDS, _WARM_UP_FACTOR * setup.seconds)
        warm_up(partial(contender.rate, case, effort.seconds), case, effort)
    return lambda: 1 / contender.rate(case, setup.seconds)


def _start(setup: Setup, name: str, keys: int) -> Contender:
    hsm = setup.once(new_hsm, keys)
    if name in TRANSPORTS:
        return start_jvm(setup, hsm, name)
    return start_contender(name, hsm, _OPENSSL_PROCESSES, setup)
