"""Work that can be timed, and the processes and files that it needs."""

from __future__ import annotations

import time
from collections.abc import Callable, Hashable, Mapping, Sequence
from contextlib import ExitStack
from pathlib import Path
from typing import Any, NamedTuple, cast

from benchmarks.installation import THIS, Installation
from bridge.engine import Attribute, MechanismType
from bridge.engine.keys.attributes import Attributes
from bridge.speed.measured_hsm import MeasuredHsm, logged_in, measured_hsm, run_program
from bridge.speed.turns import Turn
from bridge.system.temporary_files import scratch_folder

P256 = bytes.fromhex("06082a8648ce3d030107")  # as EC_PARAMS


class Setup(ExitStack):
    """What tasks have started, until a ``with`` block ends.

    ``seconds`` is the length of a turn that repeats short work.
    """

    def __init__(self, seconds: float, installation: Installation = THIS) -> None:
        super().__init__()
        self.seconds = seconds
        self.installation = installation
        self._made: dict[Hashable, Any] = {}

    def once[T](self, make: Callable[..., T], *arguments: Hashable) -> T:
        """Return ``make(self, *arguments)``. All tasks that ask for the same share one result."""
        if (make, arguments) not in self._made:
            self._made[make, arguments] = make(self, *arguments)
        return cast("T", self._made[make, arguments])

    def new_folder(self) -> Path:
        """Create a temporary folder."""
        return self.enter_context(scratch_folder("hsmbridge-speed-"))


class Task(NamedTuple):
    """Work with a name. ``note`` returns a remark for its result.

    ``prepare(setup, *arguments)`` starts it and warms it up. The turn returns the seconds that the work takes once.
    """

    name: str
    prepare: Callable[..., Turn]
    arguments: tuple[Hashable, ...] = ()
    note: Callable[..., str] = lambda *_: ""

    def turn(self, setup: Setup) -> Turn:
        """Prepare the task, unless that is done, and return its turn."""
        return setup.once(self.prepare, *self.arguments)


def new_hsm(setup: Setup, keys: int = 0) -> MeasuredHsm:
    """Create an HSM as :func:`measured_hsm` does. With ``keys``, it also has the P-256 pair ``signer``."""
    hsm = setup.enter_context(measured_hsm(keys))
    if keys:
        signer: Attributes = {Attribute.LABEL: "signer", Attribute.TOKEN: True}
        with logged_in(hsm) as session:
            session.generate_key_pair(MechanismType.EC_KEY_PAIR_GEN, {Attribute.EC_PARAMS: P256, **signer}, signer)
    return hsm


def time_program(command: Sequence[str], environment: Mapping[str, str]) -> float:
    """Return the seconds from a program's start to its end. It must succeed."""
    began = time.perf_counter()
    run_program(command, environment)
    return time.perf_counter() - began


def warmed_up(turn: Turn, times: int = 1) -> Turn:
    """Return a turn after unmeasured runs, which fill caches."""
    for _ in range(times):
        turn()
    return turn
