"""Run the facts of a door in one process, which prints a line for each.

A worker waits FACTS_PAUSE seconds before each fact. If FACTS_PERSISTENT is set and the user has keys, it ends with that
text before it runs anything.
"""

from __future__ import annotations

import os
import signal
import subprocess
import tempfile
import threading
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path

READY = "ready"  # printed by a worker once it is logged in, with what it knows about the client
NOT_SETTLED = "not settled: "  # in the output of a fact whose control has failed
NOT_REMOVED = "Not removed: "  # begins a line on standard error

_GAVE_UP = 1
_ON_PURPOSE = (0, _GAVE_UP, -signal.SIGPIPE, 120)  # the last is Python's exit code after a broken pipe


class NotStarted(Exception):
    """A worker has ended before it ran anything. Another must not try, because the login may be wrong."""


@dataclass
class Worker:
    """A program that takes names of facts, prints ``ready``, and then for each one its name, a tab and its output.

    Attributes:
        left: a line for each resource that it could not remove.
        crashed: the facts during which it crashed or was killed.
        client: what it has said about the client, such as its version.
        failure: why it has given up; no other worker may run then.
    """

    command: Sequence[str]
    environment: Mapping[str, str]
    folder: Path
    left: list[str] = field(default_factory=list)
    crashed: list[str] = field(default_factory=list)
    client: str = ""
    failure: str = ""

    def run(self, names: Sequence[str], timeout: float) -> dict[str, str]:
        """Run facts and return their outputs by name; raises NotStarted.

        A fact that crashes the worker is not settled, and a new worker runs the rest. After a time-out, nothing runs.
        """
        outputs: dict[str, str] = {}
        waiting = list(names)
        while waiting and not self.failure:
            outputs |= self._run_once(waiting, timeout)
            waiting = [name for name in names if name not in outputs]
        return {name: outputs.get(name, f"{NOT_SETTLED}not run") for name in names}

    def _run_once(self, names: Sequence[str], timeout: float) -> dict[str, str]:
        """Run facts until the worker ends, and return their outputs."""
        outputs: dict[str, str] = {}
        ready = timed_out = False
        with (
            tempfile.TemporaryFile("w+", encoding="utf-8", errors="replace") as errors,
            subprocess.Popen(
                [*self.command, *names],
                env=dict(self.environment),
                cwd=self.folder,
                stdin=subprocess.DEVNULL,
                stdout=subprocess.PIPE,
                stderr=errors,
                encoding="utf-8",
                errors="replace",
                start_new_session=True,
            ) as process,
        ):
            assert process.stdout is not None

            def stop() -> None:
                nonlocal timed_out
                timed_out = True
                os.killpg(process.pid, signal.SIGKILL)  # it may wait for a program of its own

            watch = threading.Timer(timeout, stop)
            watch.start()
            try:
                for line in process.stdout:
                    name, tab, seen = line.rstrip("\n").partition("\t")
                    if not tab and name.partition(" ")[0] == READY:
                        ready = True
                        self.client = name.partition(" ")[2]
                    if tab and name in names:
                        outputs[name] = seen.strip()
                        watch.cancel()
                        watch = threading.Timer(timeout, stop)
                        watch.start()
            except KeyboardInterrupt:
                process.stdout.close()  # it cleans up, and then ends when it prints its next line
                raise
            finally:
                code = process.wait()
                watch.cancel()
                errors.seek(0)
                stderr_lines = errors.read().strip().splitlines()
                self.left += [line for line in stderr_lines if line.startswith(NOT_REMOVED)]
                current = [name for name in names if name not in outputs][:1]
                if ready and code not in _ON_PURPOSE:
                    self.crashed += current

        ending = f"no answer in {timeout:.0f} seconds" if timed_out else _ending(code, stderr_lines)
        if not ready:
            raise NotStarted(ending)
        if timed_out or code == _GAVE_UP:
            self.failure = ending
        return outputs | dict.fromkeys(current, NOT_SETTLED + ending)


def _ending(code: int, errors: Sequence[str]) -> str:
    # In a stack trace, the last of these is the line with the exception.
    reasons = [line for line in errors if not line.startswith(("\t", " "))]
    if code == _GAVE_UP and reasons:
        return reasons[-1]
    return ": ".join([f"the program ended with code {code}", *reasons[-1:]])
