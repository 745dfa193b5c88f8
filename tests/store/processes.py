"""Start other processes on a home, and send them commands."""

import json
import os
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path
from typing import Any, BinaryIO

from bridge.engine import HsmError, ReturnCode
from support import forking
from support.users import PASSWORDS


def start(*arguments: str, **options: Any) -> tuple[forking.Process, BinaryIO]:
    """Start a Python program, and return it with its standard output; see :func:`forking.start` for the options."""
    output, stdout = os.pipe()
    process = forking.start(arguments, os.environ, stdout=stdout, stderr=2, **options)
    os.close(stdout)
    return process, os.fdopen(output, "rb")


class Process:
    """A program that answers each line of JSON with one, such as store/child.py."""

    def __init__(self, *arguments: str) -> None:
        stdin, commands = os.pipe()
        self.process, self.output = start(*arguments, stdin=stdin)
        os.close(stdin)
        self._commands = os.fdopen(commands, "wb", 0)

    def begin(self, *command: object) -> None:
        self._commands.write(json.dumps(command).encode() + b"\n")

    def end(self) -> Any:
        """Return the result of the oldest pending command, or raise its error; EOFError if the process died."""
        line = self.output.readline()
        if not line:
            raise EOFError

        reply = json.loads(line)
        if "error" in reply:
            raise HsmError(ReturnCode[reply["error"]], reply["message"])
        return reply["ok"]

    def __call__(self, *command: object) -> Any:
        self.begin(*command)
        return self.end()

    def kill(self) -> bytes:
        """Kill the process, and return its unread output."""
        self.process.kill()
        self.process.wait()
        self._commands.close()
        if self.output.closed:
            return b""
        with self.output:
            return self.output.read()


@contextmanager
def processes(home: Path, count: int, user: str = "alice") -> Iterator[list[Process]]:
    """Start processes of store/child.py, and log a user in to each."""
    with ExitStack() as stack:
        started = [Process(str(Path(__file__).with_name("child.py")), str(home)) for _ in range(count)]
        for process in started:
            stack.callback(process.kill)
        for process in started:
            process("login", user, PASSWORDS[user].decode())
        yield started
