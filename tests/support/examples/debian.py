"""A new Debian 13 with a JDK and Maven, and an ordinary user. Only root can make and enter it."""

import subprocess
from dataclasses import dataclass
from pathlib import Path

from support.paths import ROOT

_USER = "newcomer"
_PACKAGES = "ca-certificates default-jdk-headless maven"

_ENTER = """
mount --bind "$0" "$0"
cd "$0"
mount -t proc proc proc
mount -t sysfs sysfs sys
mount --rbind /dev dev
pivot_root . .
umount --lazy .
exec env -i PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin "$@"
"""
"""A script that takes the system's folder and a command. No other file of this machine stays within reach."""


@dataclass(frozen=True)
class Debian:
    """The system in the folder ``root``. The processes and mounts of a command end with it."""

    root: Path

    @property
    def home(self) -> Path:
        """The user's folder, as this machine sees it."""
        return self.root / "home" / _USER

    def as_root(self, script: str) -> subprocess.CompletedProcess[str]:
        return self._run("sh", "-euc", script)

    def as_user(self, script: str) -> subprocess.CompletedProcess[str]:
        """Run a script in a new login, in the user's folder."""
        return self._run("su", "--login", _USER, "--command", script)

    def _run(self, *command: str) -> subprocess.CompletedProcess[str]:
        namespaces = ["unshare", "--mount", "--pid", "--fork", "--kill-child"]
        entering = [*namespaces, "sh", "-euc", _ENTER, self.root, *command]
        return subprocess.run(entering, input="", capture_output=True, text=True, check=False)


def install(root: Path) -> Debian:
    """Download and install the system, which takes about 1 GB."""
    subprocess.run([ROOT / ".ci/debian", root], check=True)

    debian = Debian(root)
    installed = debian.as_root(
        f"""
        apt-get -qq update
        DEBIAN_FRONTEND=noninteractive apt-get -qq install --no-install-recommends {_PACKAGES}
        useradd --create-home {_USER}
        """
    )
    assert installed.returncode == 0, installed.stdout[-3000:] + installed.stderr[-3000:]
    return debian
