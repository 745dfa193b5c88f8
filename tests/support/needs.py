"""What a test may need beyond the README's list: outside programs, and rights.

A test says so with ``@needs("certutil", "root")``; needs_plugin.py acts on it.
"""

import os
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Callable
from dataclasses import dataclass
from functools import cache
from pathlib import Path

import pytest

from bridge.jvm.jdk import release
from bridge.pkcs11 import build
from support.jdk_choice import jdks
from support.mounting import can_hide_users, can_mount
from support.paths import ROOT

SEARCH_PATH = f"{os.environ['PATH']}:/usr/sbin:/sbin"
"""Where programs are looked for. Debian installs nginx in /usr/sbin, which only root has on the PATH."""

_NOBODY = 65534


@dataclass(frozen=True)
class Program:
    """Something to install.

    Attributes:
        package: its package in Debian 13; None if there is none.
        probe: tells whether it is there, if a command of its name does not.
    """

    package: str | None
    probe: Callable[[], bool] | None = None


@dataclass(frozen=True)
class Right:
    """Something that the user or the system must allow; ``description`` follows the word "need"."""

    description: str
    probe: Callable[[], bool]


def find_chromium() -> str | None:
    """Return the browser's path, whichever name the system gives it."""
    paths = (shutil.which(name, path=SEARCH_PATH) for name in ("chromium", "chromium-browser", "google-chrome"))
    return next(filter(None, paths), None)


def tomcat_native() -> Path | None:
    """Return the folder of Tomcat's native library. Only Debian's own JDK looks there by itself."""
    return next((file.parent for file in Path("/usr/lib").glob("*/libtcnative-1.so")), None)


def _has_go() -> bool:
    """Return whether Go is there, and is or can fetch the release that the example names."""
    go = shutil.which("go", path=SEARCH_PATH)
    if go is None:
        return False
    example = ROOT / "examples/pkcs11/go"
    return subprocess.run([go, "list", "-m"], cwd=example, capture_output=True, check=False).returncode == 0


def _has_cmake() -> bool:
    """Return whether CMake is there, in a release that the example accepts. Debian's is too old."""
    cmake = shutil.which("cmake", path=SEARCH_PATH)
    if cmake is None:
        return False
    demand = (ROOT / "examples/pkcs11/c/CMakeLists.txt").read_text().splitlines()[0]
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, "check.cmake").write_text(demand)
        return subprocess.run([cmake, "-P", "check.cmake"], cwd=folder, capture_output=True).returncode == 0


def _has_compose() -> bool:
    """Return whether Compose 2 or newer is there. Debian 12 has version 1, which lacks ``--wait``."""
    compose = shutil.which("docker-compose", path=SEARCH_PATH)
    if compose is None:
        return False

    asked = subprocess.run([compose, "version", "--short"], capture_output=True, text=True, check=False)
    return asked.returncode == 0 and not asked.stdout.startswith("1.")


def _has_sanitizers() -> bool:
    """Return whether the C compiler links their libraries. Debian's gcc brings them along; other compilers do not."""
    with tempfile.TemporaryDirectory() as folder:
        command = [*build.compiler(), "-fsanitize=address,undefined", "-x", "c", "-", "-o", f"{folder}/program"]
        linked = subprocess.run(command, input=b"int main(void) { return 0; }", capture_output=True, check=False)
    return linked.returncode == 0


def _has_libp11() -> bool:
    return any(Path("/usr/lib").glob("*/engines-3/pkcs11.so"))


def _has_debian_keyring() -> bool:
    return Path("/usr/share/keyrings/debian-archive-keyring.gpg").exists() and shutil.which("apt-get") is not None


def _can_be_another_user() -> bool:
    """Try it: the root of a user namespace, or of a container without capabilities, cannot."""
    if os.geteuid() != 0:
        return False
    try:
        subprocess.run(["true"], user=_NOBODY, group=_NOBODY, extra_groups=[], check=True)
    except OSError:
        return False
    return True


def _can_see_into_hidden_processes() -> bool:
    """Try it on a process that hides itself as a server does. Root in a container cannot."""
    code = "import bridge.system.process_privacy as p; p.forget_secrets(); print(flush=True); input()"
    streams = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE}
    with subprocess.Popen([sys.executable, "-c", code], **streams) as hidden:
        hidden.stdout.readline()
        try:
            Path(f"/proc/{hidden.pid}/environ").read_bytes()
        except PermissionError:
            return False
        finally:
            hidden.kill()
    return True


def other_group() -> int | None:
    """Return a group to which this user can give a file, and which is not that of this process."""
    groups = [_NOBODY] if os.geteuid() == 0 else os.getgroups()
    return next((group for group in groups if group != os.getegid()), None)


def _can_run_setgid_programs() -> bool:
    """Try it: Linux ignores the bit on a ``nosuid`` mount, and in a container without new privileges."""
    group = other_group()
    if group is None:
        return False
    with tempfile.TemporaryDirectory() as folder:
        program = Path(shutil.copy("/usr/bin/id", folder))
        try:
            os.chown(program, -1, group)
        except OSError:
            return False
        program.chmod(0o2755)
        return subprocess.check_output([program, "-g"], text=True) == f"{group}\n"


PROGRAMS = {
    "aardvark-dns": Program("aardvark-dns", Path("/usr/lib/podman/aardvark-dns").exists),
    "apache2": Program("apache2-bin"),
    "apksigner": Program("apksigner", Path("/usr/share/java/apksigner.jar").exists),
    "certutil": Program("libnss3-tools"),
    "chromium": Program("chromium", lambda: find_chromium() is not None),
    "cmake": Program(None, _has_cmake),
    "curl": Program("curl"),
    "dash": Program("dash"),
    "debootstrap": Program("debootstrap"),
    "docker-compose": Program("docker-compose", _has_compose),
    "go": Program("golang-go", _has_go),
    "gpg": Program("gnupg"),
    "gradle": Program("gradle"),
    "ip": Program("iproute2"),
    "iptables": Program("iptables"),
    "jdk21+": Program("openjdk-25-jdk-headless", lambda: release(jdks()[-1]) >= 21),
    "jdk24+": Program("openjdk-25-jdk-headless", lambda: release(jdks()[-1]) >= 24),
    "jq": Program("jq"),
    "libasan": Program("gcc", _has_sanitizers),
    "libp11": Program("libengine-pkcs11-openssl", _has_libp11),
    "libtcnative": Program("libtcnative-1", lambda: tomcat_native() is not None),
    "micromamba": Program(None),
    "modutil": Program("libnss3-tools"),
    "mvn": Program("maven"),
    "netavark": Program("netavark", Path("/usr/lib/podman/netavark").exists),
    "nginx": Program("nginx-light"),
    "objdump": Program("binutils"),
    "osslsigncode": Program("osslsigncode"),
    "p11tool": Program("gnutls-bin"),
    "pk12util": Program("libnss3-tools"),
    "pkcs11-tool": Program("opensc"),
    "podman": Program("podman"),
    "ps": Program("procps"),
    "runc": Program("runc"),
    "slirp4netns": Program("slirp4netns"),
    "ssh-add": Program("openssh-client"),
    "ssh-agent": Program("openssh-client"),
    "ssh-keygen": Program("openssh-client"),
    "systemd-analyze": Program("systemd"),
    "terraform": Program(None),
    "unzip": Program("unzip"),
    "wine": Program("wine"),
    "x86_64-w64-mingw32-gcc": Program("gcc-mingw-w64-x86-64"),
    "zsh": Program("zsh"),
}
RIGHTS = {
    "debian": Right("Debian's package archive", _has_debian_keyring),
    "mount": Right("mount namespaces", can_mount),
    "ordinary user": Right("an ordinary user", lambda: os.geteuid() != 0 or _can_be_another_user()),
    "ptrace": Right("CAP_SYS_PTRACE", _can_see_into_hidden_processes),
    "root": Right("root", _can_be_another_user),
    "setgid": Right("a second group for setgid programs", _can_run_setgid_programs),
    "user namespace": Right("user namespaces", can_hide_users),
}


def needs(*names: str) -> pytest.MarkDecorator:
    """Return the mark of a test, parameter or module that needs these PROGRAMS and RIGHTS.

    Raises:
        LookupError: for a name that is in neither table.
    """
    for name in names:
        if name not in PROGRAMS and name not in RIGHTS:
            raise LookupError(
                f"Nothing is known about '{name}': add it to PROGRAMS or RIGHTS in tests/support/needs.py."
            )
    return pytest.mark.needs(*names)


@cache
def is_available(name: str) -> bool:
    """Return whether this machine and user have one of PROGRAMS or RIGHTS."""
    need = PROGRAMS.get(name) or RIGHTS[name]
    if need.probe is not None:
        return need.probe()
    return shutil.which(name, path=SEARCH_PATH) is not None


def needs_of(item: pytest.Item) -> set[str]:
    return {name for mark in item.iter_markers("needs") for name in mark.args}
