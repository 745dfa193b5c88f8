"""The slowest of 1,000 P-256 signatures while other clients of the daemon do heavy work."""

from functools import partial

from benchmarks.processes import Repeater, start_daemon
from benchmarks.programs import heavy_clients
from benchmarks.tasks import Setup, Task, new_hsm
from bridge.speed.turns import Turn

KINDS = tuple(heavy_clients.KINDS)


def _start_clients(setup: Setup) -> Repeater:
    hsm = new_hsm(setup, 2000)
    start_daemon(setup, hsm)

    command = [str(setup.installation.python), heavy_clients.__file__]
    return Repeater(setup, command, hsm.environment, setup.new_folder())


def _prepare(setup: Setup, kind: str) -> Turn:
    return partial(setup.once(_start_clients).seconds, kind)


def slowest_signature(kind: str) -> tuple[Task, Task]:
    """Return the slowest signature beside a kind of work, and alone."""
    alone = Task("alone", _prepare, (heavy_clients.ALONE,))
    return Task(f"slowest signature while {kind}", _prepare, (kind,)), alone
