"""The two transports from a test's Java program to the HSM: in process, and through a daemon's socket.

``pytest --transport socket`` runs the provider's tests through the daemon. Tests that inspect or change the engine's
objects are marked ``in_process``, with the reason.
"""

import atexit
import functools
import re
import shutil
import sys
import tempfile
from collections.abc import Sequence
from enum import StrEnum
from pathlib import Path

from bridge.jvm import jar_path
from support.short_lived import QUICK_START

PROVIDER = "com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider"

VARIABLE = "HSMBRIDGE_TEST_TRANSPORT"
"""Passes the transport to the tests' Python programs."""


class Transport(StrEnum):
    IN_PROCESS = "in-process"
    SOCKET = "socket"


_CHOSEN = [Transport.IN_PROCESS]


def choose(transport: Transport) -> None:
    _CHOSEN[0] = transport


def transport() -> Transport:
    return _CHOSEN[0]


def over_socket() -> bool:
    return _CHOSEN[0] is Transport.SOCKET


def java_command(jdk: Path, arguments: Sequence[str]) -> list[str]:
    """Return the command that runs a Java program with the provider registered last.

    The arguments of ``java`` begin with ``-cp``. The JDK matters only if Python does not host the program.
    """
    if not over_socket():
        return [sys.executable, "-m", "bridge.cli", "java", *QUICK_START, *arguments]
    option, path, *rest = arguments
    assert option == "-cp", arguments
    properties = f"-Djava.security.properties={security_properties(jdk)}"
    return [str(jdk / "bin" / "java"), *QUICK_START, properties, option, f"{jar_path()}:{path}", *rest]


@functools.cache
def security_properties(jdk: Path) -> Path:
    """Return a file of security properties that adds the provider behind those of a JDK."""
    properties = (jdk / "conf" / "security" / "java.security").read_text()
    last = max(int(number) for number in re.findall(r"^security\.provider\.(\d+)=", properties, re.MULTILINE))
    folder = Path(tempfile.mkdtemp(prefix="hsmbridge-security-"))
    atexit.register(shutil.rmtree, folder)
    file = folder / "java.security"
    file.write_text(f"security.provider.{last + 1}={PROVIDER}\n")
    return file
