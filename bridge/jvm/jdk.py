"""Find a JDK. The build of the jar loads this file too, so it imports only the standard library."""

from __future__ import annotations

import locale
import os
import re
import shutil
import subprocess
import sys
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path

OLDEST = 17

MISSING = (
    f"No JDK {OLDEST} or newer was found: set JAVA_HOME to one, or install one "
    "(Debian, Ubuntu: apt-get install default-jdk-headless)."
)

_IN_THE_CONTAINER = (
    "hsmbridge's container has no Java. Run keytool, jarsigner and java outside of it, after a login: set the "
    "variables that `docker exec CONTAINER hsmbridge aws login` prints."
)


class NoJdk(Exception):
    """There is no JDK that is new enough."""

    def __init__(self, message: str = MISSING) -> None:
        super().__init__(message)


def find_jdk() -> Path:
    """Return the folder of a JDK, with ``bin/keytool`` in it.

    Raises:
        NoJdk: if none has release 17 or newer.
    """
    for home in _homes():
        if release(home) >= OLDEST:
            return home

    if os.environ.get("HSMBRIDGE_CONTAINER"):
        raise NoJdk(_IN_THE_CONTAINER)
    raise NoJdk(MISSING)


def readable_locale() -> dict[str, str]:
    """Return the ``LC_ALL`` that a JVM needs to find non-ASCII paths if ``LC_ALL`` is C, or is not installed."""
    is_c = {os.environ.get("LC_ALL"), locale.setlocale(locale.LC_CTYPE)} & {"C", "POSIX"}
    if is_c and os.environ.get("LC_ALL"):
        return {"LC_ALL": "C.UTF-8"}
    return {}


def release(home: Path) -> int:
    """Return the feature release of the JDK in a folder, such as 17; 0 if the folder is not a complete JDK."""
    if shutil.which("javac", path=str(home / "bin")) is None:
        return 0

    with suppress(OSError):
        if found := re.search(rb'^JAVA_VERSION="(\d+)', (home / "release").read_bytes(), re.MULTILINE):
            return int(found[1])

    with suppress(NoJdk, ValueError):
        library(home)
        return int(_property(home / "bin" / "java", "java.specification.version"))
    return 0


def library(home: Path) -> Path:
    """Return the JVM's shared library of a JDK.

    Raises:
        NoJdk: if the folder has none.
    """
    names = {"win32": "bin/server/jvm.dll", "darwin": "lib/server/libjvm.dylib"}
    path = home / names.get(sys.platform, "lib/server/libjvm.so")
    if not path.is_file():
        raise NoJdk
    return path


def _homes() -> Iterator[Path]:
    if java_home := os.environ.get("JAVA_HOME"):
        yield Path(java_home)
    if on_path := shutil.which("javac"):
        yield Path(on_path).resolve().parent.parent

    # asdf, jenv and mise put shims on the PATH, which run the chosen JDK.
    if shim := shutil.which("java"):
        chosen = _property(Path(shim), "java.home")
        if chosen:
            yield Path(chosen)

    installed = {home.resolve() for home in Path("/usr/lib/jvm").glob("*")}
    yield from sorted(installed, key=release, reverse=True)

    chooser = Path("/usr/libexec/java_home")
    if chooser.exists():
        run = subprocess.run([str(chooser), "-v", f"{OLDEST}+"], capture_output=True, text=True, check=False)
        if run.returncode == 0:
            yield Path(run.stdout.strip())


def _property(java: Path, name: str) -> str:
    """Return a system property of a ``java`` program; empty if that fails."""
    command = [str(java), "-XshowSettings:properties", "-version"]
    environment = {**os.environ, **readable_locale()}
    with suppress(OSError, subprocess.TimeoutExpired):
        run = subprocess.run(command, env=environment, input=b"", capture_output=True, timeout=30, check=False)
        if found := re.search(rf"^ +{re.escape(name)} = ([^\r\n]+)", os.fsdecode(run.stderr), re.MULTILINE):
            return found[1]
    return ""
