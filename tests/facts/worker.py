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

READY = "ready"  # printed by a worker once it is logged in, with the client's version
NOT_SETTLED = "not settled: "  # in the output of a fact whose control has failed
NOT_REMOVED = "Not removed: "  # begins a line on standard error

_GAVE_UP = 1  # the exit code of a worker that ends on purpose


class NotStarted(Exception):
    """A worker has ended, and another must not try: its login may be wrong, or it has left something behind."""


@dataclass
class Worker:
    """A program that takes names of facts, prints ``ready``, and then for each one its name, a tab and its output.

    Attributes:
        left: a line for each resource that it could not remove.
        crashed: the facts during which it crashed or was killed.
        version: the client's, once it was ready.
    """

    command: Sequence[str]
    environment: Mapping[str, str]
    folder: Path
    left: list[str] = field(default_factory=list)
    crashed: list[str] = field(default_factory=list)
    version: str = ""

    def run(self, names: Sequence[str], timeout: float) -> dict[str, str]:
        """Run facts and return their outputs by name; raises NotStarted.

        If a fact crashes the worker or exceeds the time-out, it is not settled, and a new worker runs the rest.
        """
        outputs: dict[str, str] = {}
        while waiting := [name for name in names if name not in outputs]:
            finished, ending = self._run_once(waiting, timeout)
            outputs |= finished
            missing = [name for name in waiting if name not in outputs]
            if missing:
                outputs[missing[0]] = NOT_SETTLED + ending
                self.crashed.append(missing[0])
        return outputs

    def _run_once(self, names: Sequence[str], timeout: float) -> tuple[dict[str, str], str]:
        """Run facts until the worker ends; return their outputs, and how it ended."""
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
                        self.version = name.partition(" ")[2]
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

        if timed_out:
            ending = f"no answer in {timeout:.0f} seconds"
        else:
            ending = f"the program ended with code {code}"
            # In a stack trace, this is the line with the exception.
            reasons = [line for line in stderr_lines if not line.startswith(("\t", " "))]
            ending += f": {reasons[-1]}" if reasons else ""
        if not ready or code == _GAVE_UP:
            raise NotStarted(ending)
        return outputs, ending
