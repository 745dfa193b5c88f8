"""A plain JVM that runs the commands of tests/locate/java/Probe.java."""

import base64
import subprocess
import sys
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from pathlib import Path
from subprocess import PIPE

import pytest

from support.cli.command import run
from support.server import daemon
from support.short_lived import QUICK_START

IO_EXCEPTION = "java.io.IOException"
UNREACHABLE = "com.amazonaws.cloudhsm.jce.jni.exception.ProviderInitializationException"
HSMBRIDGE = Path(sys.executable).with_name("hsmbridge")


class Refused(Exception):
    """An exception of a probe."""

    def __init__(self, kind: str, message: str) -> None:
        super().__init__(f"{kind}: {message}")
        self.kind = kind
        self.message = message


class Probe:
    """A JVM that runs the commands of ``java/Probe.java``."""

    def __init__(self, jdk: Path, classpath: str, environment: Mapping[str, str], errors: Path) -> None:
        self._errors = errors
        command = [jdk / "bin" / "java", *QUICK_START, "-cp", classpath, "io.hsmbridge.locate.Probe"]
        hosts = errors.with_name("hosts")
        hosts.write_text("127.0.0.1 localhost\n")  # no other name is resolved
        command.insert(1, f"-Djdk.net.hosts.file={hosts}")
        with errors.open("ab") as stderr:
            self.process = subprocess.Popen(command, env=environment, stdin=PIPE, stdout=PIPE, stderr=stderr)

    def __call__(self, *words: object) -> str:
        """Run a command; raises Refused if it throws."""
        self.process.stdin.write(b" ".join(base64.b64encode(str(word).encode()) for word in words) + b"\n")
        self.process.stdin.flush()
        kind, _, text = base64.b64decode(self.process.stdout.readline()).decode().partition("\n")
        if kind != "ok":
            raise Refused(kind, text)
        return text

    def refuses(self, *words: object, kind: str = UNREACHABLE) -> str:
        """Run a command that must be refused with an exception of a class, and return its message."""
        with pytest.raises(Refused) as caught:
            self(*words)
        assert caught.value.kind == kind, caught.value
        return caught.value.message

    def take_errors(self) -> str:
        """Return and clear the JVM's standard error."""
        text = self._errors.read_text()
        self._errors.write_text("")
        return text

    def end(self) -> str:
        """End the JVM and return its standard error."""
        self.process.communicate()
        return self.take_errors()


@contextmanager
def short_copy(home: Path) -> Iterator[Path]:
    """Copy a home to a path that is short enough for a socket; at the end, stop its daemon and remove it."""
    with daemon.short_home(home) as copy:
        try:
            yield copy
        finally:
            run(copy, {}, "serve", "--stop")


NewProbe = Callable[..., Probe]
