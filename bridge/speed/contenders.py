"""The contenders: what does the operations that are measured. Each JVM is a process of its own."""

from __future__ import annotations

import os
import select
import shutil
import signal
import subprocess
import time
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from pathlib import Path
from typing import Protocol

from bridge.engine import HsmError, ReturnCode
from bridge.jvm import find_jdk, jar_path
from bridge.overriding import override
from bridge.speed.measured_hsm import COMMAND, MeasuredHsm
from bridge.speed.operations import OPERATIONS, TRANSPORTS, Case, Operation

SPEED_JAR = Path(__file__).with_name("speed.jar")
_PROGRAM = "io.hsmbridge.speed.Speed"
_FEWEST_SECONDS = 1
_END_SECONDS = 10.0
_LOOK_SECONDS = 0.5
"""A signal that comes just before a read that waits is not seen until that ends, so none waits for longer."""
ENGINE = "engine:"
"""Before an operation: that it is done without JCA."""


class Contender(Protocol):
    """Does operations."""

    name: str
    warms_up: bool = False
    """Whether it gets quicker at first."""

    def does(self, case: Case) -> bool:
        """Tell whether it has such an operation."""

    def rate(self, case: Case, seconds: float) -> float:
        """Do an operation for some time, and return how often it was done in a second."""

    def close(self) -> None:
        """End what runs, if anything does."""
        return


class Jvm(Contender):
    """A JVM that runs ``io.hsmbridge.speed.Speed``."""

    warms_up = True

    def __init__(self, name: str, command: Sequence[str], environment: Mapping[str, str]) -> None:
        self.name = name
        self._process = subprocess.Popen(
            command, env=environment, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True
        )

    @override
    def does(self, case: Case) -> bool:
        # Only our keystores are measured.
        return self.name in TRANSPORTS or case.operation != "find-label"

    @override
    def rate(self, case: Case, seconds: float) -> float:
        if self._process.stdin is None or self._process.stdout is None:
            raise AssertionError("both are pipes")
        try:
            self._process.stdin.write(f"{case.operation} {case.size} {case.threads} {round(seconds * 1000)}\n")
            self._process.stdin.flush()
            while not select.select([self._process.stdout], [], [], _LOOK_SECONDS)[0]:
                pass
            answer = self._process.stdout.readline().strip()
        except BrokenPipeError:
            answer = ""
        except BaseException:
            # Told to end, this program does not wait for the end of the turn.
            self._process.kill()
            raise
        count, _, nanoseconds = answer.partition(" ")
        if not count.isdigit():
            said = answer.removeprefix("! ") or "its process ended, and has said why on standard error"
            raise HsmError(
                ReturnCode.FUNCTION_FAILED, f"{self.name} cannot do {case.operation.removeprefix(ENGINE)}: {said}"
            )
        return int(count) / int(nanoseconds) * 1e9

    @override
    def close(self) -> None:
        try:
            self._process.communicate(timeout=_END_SECONDS)
        except subprocess.TimeoutExpired:
            self._process.kill()
            self._process.communicate()


def in_process(place: MeasuredHsm) -> Jvm:
    """Start hsmbridge with the engine in the JVM's own process."""
    command = [*COMMAND, "java", "-cp", str(SPEED_JAR), _PROGRAM, "hsmbridge"]
    return Jvm("in-process", command, place.environment)


def plain_jvm(name: str, place: MeasuredHsm, *arguments: str, environment: Mapping[str, str] | None = None) -> Jvm:
    """Start a JVM without an engine, whose program takes the arguments."""
    command = [str(find_jdk() / "bin" / "java"), "-cp", f"{jar_path()}{os.pathsep}{SPEED_JAR}", _PROGRAM, *arguments]
    return Jvm(name, command, {**place.environment, **(environment or {})})


class Cryptography(Contender):
    """``cryptography`` in this process."""

    name = "cryptography"

    def __init__(self) -> None:
        self._made: dict[Case, Callable[[], object]] = {}

    @override
    def does(self, case: Case) -> bool:
        return case.threads == 1 and OPERATIONS[case.operation].software is not None

    @override
    def rate(self, case: Case, seconds: float) -> float:
        make = OPERATIONS[case.operation].software
        if make is None:
            raise AssertionError(f"{case.operation} was not to be asked for")
        if case not in self._made:
            self._made[case] = make(case.size)
        return repeated(self._made[case], seconds)


def repeated(work: Callable[[], object], seconds: float) -> float:
    """Do something for some time, and return how often it was done in a second."""
    began = time.perf_counter_ns()
    end, done = began + round(seconds * 1e9), 0
    while (now := time.perf_counter_ns()) < end or not done:
        work()
        done += 1
    return done / (now - began) * 1e9


class OpenSsl(Contender):
    """``openssl speed``, with a process for each worker if several threads are asked for."""

    name = "openssl"

    def __init__(self, workers: int) -> None:
        found = shutil.which("openssl")
        if found is None:
            raise HsmError(ReturnCode.FUNCTION_FAILED, "There is no openssl to compare with: install it.")
        self._openssl = found
        self._workers = workers

    @override
    def does(self, case: Case) -> bool:
        row = OPERATIONS[case.operation]
        # It signs digests, and so cannot be compared with the signing of longer messages.
        return bool(row.openssl) and (_is_of_data(row) or case.size in row.sizes)

    @override
    def rate(self, case: Case, seconds: float) -> float:
        row = OPERATIONS[case.operation]
        multi = ["-multi", str(self._workers)] if case.threads > 1 else []
        # It takes no longer buffers, and gets no quicker with them.
        size = min(case.size, 64 * 1024)
        whole = str(max(_FEWEST_SECONDS, round(seconds)))
        of_data = ["-bytes", str(size)] if _is_of_data(row) else []
        # Without -elapsed a single process counts the processor's time, not the clock's.
        command = [self._openssl, "speed", "-elapsed", "-mr", "-seconds", whole, *multi, *of_data, *row.openssl]
        rate = printed_rate(_printed(command), row.openssl_column)
        if rate is None:
            raise HsmError(ReturnCode.FUNCTION_FAILED, f"`{' '.join(command)}` says something else than it used to.")
        return rate / case.size if of_data else rate


def _printed(command: Sequence[str]) -> str:
    """Run a program, and return what it printed; if that is interrupted, end its children too."""
    with subprocess.Popen(
        command, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True, start_new_session=True
    ) as process:
        try:
            printed = None
            while printed is None:
                with suppress(subprocess.TimeoutExpired):
                    printed, _ = process.communicate(timeout=_LOOK_SECONDS)
        except BaseException:
            os.killpg(process.pid, signal.SIGKILL)
            raise
    return "" if process.returncode else printed


def _is_of_data(row: Operation) -> bool:
    """Tell whether ``openssl speed`` measures it by the bytes of its data."""
    return row.openssl[0].startswith("-")


def printed_rate(printed: str, column: int) -> float | None:
    """Return the operations, or bytes, a second that ``openssl speed -mr`` printed; None if it printed none.

    Its last line has what the processes did together; for a key pair, signatures in column 0 and verifications in 1.
    """
    try:
        last = [line for line in printed.splitlines() if line.startswith("+F")][-1]
        return float(last.split(":")[3 + column])
    except (IndexError, ValueError):
        return None
