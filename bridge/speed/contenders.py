"""The implementations that are compared: providers in JVMs of their own, ``cryptography`` and ``openssl speed``."""

from __future__ import annotations

import os
import shutil
import subprocess
import time
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from pathlib import Path
from subprocess import DEVNULL, PIPE
from typing import Protocol, override

from bridge.engine import HsmError, ReturnCode
from bridge.jvm import find_jdk, jar_path
from bridge.speed.measured_hsm import HSMBRIDGE, MeasuredHsm, NotInstalled
from bridge.speed.operations import OPERATIONS, TRANSPORTS, Case, Operation
from bridge.system.processes import kill_with_children
from bridge.system.streams import wait_for_pipe

SPEED_JAR = Path(__file__).with_name("speed.jar")
_PROGRAM = "io.hsmbridge.speed.Speed"
_EXIT_SECONDS = 10.0
_POLL_SECONDS = 0.5  # A signal that arrives just before a blocking read is not handled until the read ends.


class Contender(Protocol):
    """An implementation of the measured operations."""

    name: str
    warms_up: bool = False

    def supports(self, case: Case) -> bool:
        """Return whether it can run the case."""

    def rate(self, case: Case, seconds: float) -> float:
        """Repeat the operation for some time and return the operations per second.

        Raises:
            HsmError: ``FUNCTION_FAILED`` if the contender's process fails.
        """


class Jvm(Contender):
    """A JVM that runs ``io.hsmbridge.speed.Speed``."""

    warms_up = True

    def __init__(self, name: str, command: Sequence[str], environment: Mapping[str, str]) -> None:
        self.name = name
        self._process = subprocess.Popen(command, env=environment, stdin=PIPE, stdout=PIPE, text=True)

    @override
    def supports(self, case: Case) -> bool:
        # Only our keystores are measured.
        return self.name in TRANSPORTS or case.operation != "find-label"

    @override
    def rate(self, case: Case, seconds: float) -> float:
        assert self._process.stdin and self._process.stdout  # noqa: S101, PT018 - for mypy
        try:
            self._process.stdin.write(f"{case.operation} {case.size} {case.threads} {round(seconds * 1000)}\n")
            self._process.stdin.flush()
            wait_for_pipe(self._process.stdout, _POLL_SECONDS)
            answer = self._process.stdout.readline().strip()
        except BrokenPipeError:
            answer = ""
        except BaseException:
            # On a signal, do not wait for the end of the round.
            self._process.kill()
            raise

        count, _, nanoseconds = answer.partition(" ")
        if not count.isdigit():
            reason = answer.removeprefix("! ") or "its process ended; see standard error for the reason"
            raise HsmError(ReturnCode.FUNCTION_FAILED, f"{self.name} cannot do {case.operation}: {reason}")
        return int(count) / int(nanoseconds) * 1e9

    def close(self) -> None:
        """Stop the JVM."""
        try:
            self._process.communicate(timeout=_EXIT_SECONDS)
        except subprocess.TimeoutExpired:
            self._process.kill()
            self._process.communicate()


def start_in_process(hsm: MeasuredHsm) -> Jvm:
    """Start hsmbridge with the engine in the JVM's own process."""
    command = [*HSMBRIDGE, "java", "-cp", str(SPEED_JAR), _PROGRAM, "hsmbridge"]
    return Jvm("in-process", command, hsm.environment)


def start_plain_jvm(name: str, hsm: MeasuredHsm, *arguments: str, environment: Mapping[str, str] | None = None) -> Jvm:
    """Start a JVM without an embedded engine, and pass the arguments to the benchmark program."""
    class_path = f"{jar_path()}{os.pathsep}{SPEED_JAR}"
    command = [str(find_jdk() / "bin" / "java"), "-cp", class_path, _PROGRAM, *arguments]
    return Jvm(name, command, {**hsm.environment, **(environment or {})})


class Cryptography(Contender):
    """``cryptography`` in this process."""

    name = "cryptography"

    def __init__(self) -> None:
        self._operations: dict[Case, Callable[[], object]] = {}

    @override
    def supports(self, case: Case) -> bool:
        return case.threads == 1 and OPERATIONS[case.operation].software is not None

    @override
    def rate(self, case: Case, seconds: float) -> float:
        make = OPERATIONS[case.operation].software
        if make and case not in self._operations:
            self._operations[case] = make(case.size)
        return calls_per_second(self._operations[case], seconds)


def calls_per_second(work: Callable[[], object], seconds: float) -> float:
    """Call a function repeatedly for some time and return its rate."""
    began = time.perf_counter_ns()
    end = began + round(seconds * 1e9)
    done = 0
    now = time.perf_counter_ns()
    while now < end or not done:
        work()
        done += 1
        now = time.perf_counter_ns()
    return done / (now - began) * 1e9


class OpenSsl(Contender):
    """``openssl speed``. A case with several threads runs in ``workers`` processes."""

    name = "openssl"

    def __init__(self, workers: int) -> None:
        found = shutil.which("openssl")
        if found is None:
            raise NotInstalled("openssl", "`sudo apt-get install openssl` or `brew install openssl`")
        self._openssl = found
        self._workers = workers

    @override
    def supports(self, case: Case) -> bool:
        row = OPERATIONS[case.operation]
        # It signs digests, and so cannot be compared with the signing of longer messages.
        return bool(row.openssl) and (_counts_bytes(row) or case.size in row.sizes)

    @override
    def rate(self, case: Case, seconds: float) -> float:
        row = OPERATIONS[case.operation]
        duration = str(max(1, round(seconds)))
        # Without -elapsed a single process measures processor time instead of wall time.
        command = [self._openssl, "speed", "-elapsed", "-mr", "-seconds", duration]
        if case.threads > 1:
            command += ["-multi", str(self._workers)]
        if _counts_bytes(row):
            # It rejects larger buffers, which would not be faster anyway.
            command += ["-bytes", str(min(case.size, 64 * 1024))]
        command += row.openssl

        rate = parse_rate(_output(command), row.openssl_column)
        if rate is None:
            raise HsmError(ReturnCode.FUNCTION_FAILED, f"`{' '.join(command)}` printed no rate in the expected format.")
        if _counts_bytes(row):
            return rate / case.size
        return rate


def _output(command: Sequence[str]) -> str:
    """Run a program and return its output; empty if it fails. On an interrupt, kill its children too."""
    with subprocess.Popen(command, stdout=PIPE, stderr=DEVNULL, text=True, start_new_session=True) as process:
        try:
            output = None
            while output is None:
                with suppress(subprocess.TimeoutExpired):
                    output, _ = process.communicate(timeout=_POLL_SECONDS)
        except BaseException:
            kill_with_children(process)
            raise

    if process.returncode:
        return ""
    return output


def _counts_bytes(row: Operation) -> bool:
    return row.openssl[0].startswith("-")


def parse_rate(output: str, column: int) -> float | None:
    """Return the operations or bytes per second in the output of ``openssl speed -mr``, or None.

    The last line has the total of all processes. For a key pair, column 0 is signing and column 1 is verification.
    """
    try:
        last = [line for line in output.splitlines() if line.startswith("+F")][-1]
        return float(last.split(":")[3 + column])
    except IndexError, ValueError:
        return None
