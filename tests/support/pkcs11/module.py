"""The PKCS#11 module with its daemon, for programs in C."""

import subprocess
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

from support.cli.command import clean_environment
from support.paths import TESTS
from support.server.daemon import Daemon
from support.users import PASSWORDS
from support.waiting import PATIENCE

PIN = f"alice:{PASSWORDS['alice'].decode()}"
PROGRAMS = TESTS / "pkcs11/programs"
Run = Callable[..., str]


@dataclass(frozen=True)
class Module:
    """The module, and the daemon that it finds."""

    path: Path
    daemon: Daemon

    @property
    def environment(self) -> dict[str, str]:
        """Variables for a program that loads it."""
        return clean_environment(self.daemon.home, {"HSMBRIDGE_AUTOSTART": "false"})

    def arguments(self, program: Path) -> list[str]:
        """Return the command line of a program, as AWS's samples have it."""
        return [str(program), "--pin", PIN, "--library", str(self.path)]

    def run(self, *words: str | Path, code: int = 0) -> str:
        """Run a program that must end with an exit code, and return its output."""
        ran = subprocess.run(
            words, env=self.environment, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=PATIENCE
        )
        assert ran.returncode == code, ran.stdout
        return ran.stdout
