"""Let keytool and jarsigner start from an archive of their classes, in the user's cache.

See "Application Class Data Sharing" in the manual page of ``java``. A tool's first two successful runs list the
classes that they load. Then this module runs as a program in the background, and makes the archive. So no run waits
for it, and a machine that runs a tool only once makes none. The archive has no data of a run: another JVM writes it.
"""

from __future__ import annotations

import hashlib
import os
import re
import secrets
import shutil
import subprocess
import sys
from collections.abc import Iterable, Sequence
from contextlib import suppress
from pathlib import Path

from bridge.installation import jar_path
from bridge.jvm.host import jpype_jar, release_options
from bridge.jvm.jdk import library, native_encoding, program, readable_locale, release
from bridge.locate.cache import private_cache
from bridge.runtime import own_command
from bridge.system import real_time
from bridge.system.files import make_private_folder, replace, sync_path
from bridge.system.path_checks import exists
from bridge.system.processes import start_detached

ARCHIVE = "classes.jsa"
LISTED_RUNS = 2

_HARMLESS_OPTIONS = ("-D", "-Xms", "-Xmx", "-Xss")
"""Others may choose their own archive, modules or collector."""
_OPTION_VARIABLES = ("JAVA_TOOL_OPTIONS", "_JAVA_OPTIONS")
_DUMP_VARIABLES = ("HOME", "LANG", "LC_", "LD_", "DYLD_", "PATH", "PYTHON", "SYSTEMROOT", "APPDATA", "TEMP", "TMP")
"""What Python and the JVM need. Any other variable may hold the password of ``-storepass:env``, or JVM options."""
_SPECIAL_TO_JVM = frozenset(f"{os.pathsep}%".encode())  # between two archives, and for a process's number
_KEEP_SECONDS = 7 * 24 * 3600
_DUMP_SECONDS = 600
_NUMBER_OF_CLASS = re.compile(rb" id: \d+$")


class ClassArchive:
    """The archive of one tool, for one JDK and these jars. It may not exist yet."""

    def __init__(self, jdk: Path, folder: Path) -> None:
        self._jdk = jdk
        self._folder = folder
        self.listing = folder / f"{secrets.token_hex(8)}.listing"  # in containers, every run may have the same PID

    def jvm_options(self) -> list[str]:
        """Return the options that use the archive, or write ``listing`` if it still needs one."""
        archive = self._folder / ARCHIVE
        if exists(archive):
            # The JVM goes on without an archive that is damaged or does not fit. It would say so on standard output.
            quiet = ["-Xlog:cds*=off"]
            if release(self._jdk) >= 25:
                quiet.append("-Xlog:aot*=off")
            return [f"-XX:SharedArchiveFile={archive}", "-XX:+VerifySharedSpaces", *quiet]

        if len(_lists_in(self._folder)) < LISTED_RUNS:
            with suppress(OSError):  # the JVM would print a warning
                self.listing.write_bytes(b"")
                return [f"-XX:DumpLoadedClassList={self.listing}"]
        return []

    def note_success(self) -> None:
        """Keep this run's list, and have the archive made if there are enough."""
        with suppress(OSError):  # the tool works without an archive
            if exists(self.listing):
                shutil.copyfile(self.listing, self.listing.with_suffix(".classes"))
            if len(_lists_in(self._folder)) >= LISTED_RUNS and not exists(self._folder / ARCHIVE):
                self._start_dump()

    def _start_dump(self) -> None:
        # Only one of several runs creates this file. If its dump fails or is killed, the next day has another.
        (self._folder / f"{real_time.now().date()}.tried").touch(exist_ok=False)

        variables = {name: value for name, value in os.environ.items() if name.startswith(_DUMP_VARIABLES)}
        start_detached([*own_command(__name__), str(self._jdk), str(self._folder)], variables, b"").close()


def archive_for(tool: str, jdk: Path, options: Sequence[str]) -> ClassArchive | None:
    """Return a tool's archive; None if the user's JVM options, the JDK or the cache do not allow one.

    Raises:
        HsmError: ``FUNCTION_FAILED`` without the jar.
        NoJdk: if the JDK has no JVM.
    """
    preset = [word for name in _OPTION_VARIABLES for word in os.environ.get(name, "").split()]
    if not all(option.startswith(_HARMLESS_OPTIONS) for option in (*options, *preset)):
        return None

    try:
        name = f"{tool}-{_fingerprint(jdk)}"
        folder = private_cache("classes") / name
        if _SPECIAL_TO_JVM.intersection(str(folder).encode(native_encoding())):
            return None
        make_private_folder(folder, exist_ok=True)
    except OSError, UnicodeError:
        return None

    with suppress(OSError):  # an image may have a cache that is read-only
        os.utime(folder)  # marks it as used
    return ClassArchive(jdk, folder)


def _fingerprint(jdk: Path) -> str:
    """Return a name that changes with the JDK and the jars."""
    digest = hashlib.sha256()
    for file in (library(jdk), jdk / "lib/modules", _default_list(jdk), jar_path(), jpype_jar()):
        status = file.stat()
        digest.update(ascii((str(file), status.st_size, status.st_mtime_ns)).encode())

    # Reproducible installations give all files one time.
    digest.update(jar_path().read_bytes())
    return digest.hexdigest()[:16]


def _default_list(jdk: Path) -> Path:
    """Return the list of the JDK's own archive, which ours replaces."""
    return jdk / "lib/classlist"


def _lists_in(folder: Path) -> list[Path]:
    return list(folder.glob("*.classes"))


def _merged(lists: Iterable[Path]) -> bytes:
    """Join lists, without the numbers that newer JDKs give the classes of one run, and the classes of other loaders."""
    lines = []
    for file in lists:
        whole_lines, _, _ = file.read_bytes().rpartition(b"\n")
        lines += [_NUMBER_OF_CLASS.sub(b"", line) for line in whole_lines.splitlines() if b" source: " not in line]
    return b"".join(line + b"\n" for line in dict.fromkeys(lines))


def _dump(jdk: Path, folder: Path) -> None:
    """Make the archive, which gets its name only when it is whole."""
    merged = folder / "merged"
    merged.write_bytes(_merged([_default_list(jdk), *_lists_in(folder)]))

    for unfinished in (*folder.glob("*.draft"), *folder.glob("*.listing")):  # of a dump or a run that was killed
        unfinished.unlink(missing_ok=True)

    draft = folder / f"{secrets.token_hex(8)}.draft"
    command = [str(program(jdk, "java")), *release_options(jdk), "-cp", f"{jar_path()}{os.pathsep}{jpype_jar()}"]
    command += ["-Xshare:dump", f"-XX:SharedClassListFile={merged}", f"-XX:SharedArchiveFile={draft}"]
    variables = {**os.environ, **readable_locale()}
    try:
        subprocess.run(command, cwd=folder, env=variables, capture_output=True, timeout=_DUMP_SECONDS, check=True)
        draft.chmod(0o600)  # the JVM has made it read-only, and Windows would not delete it
        sync_path(draft)
        replace(draft, folder / ARCHIVE)
    finally:
        draft.unlink(missing_ok=True)


def _remove_unused(archives: Path) -> None:
    for folder in archives.iterdir():
        is_ours = re.fullmatch(r"(keytool|jarsigner)-[0-9a-f]{16}", folder.name)
        with suppress(OSError):  # another process removes it, or has it open on Windows
            if is_ours and folder.stat().st_mtime < real_time.time() - _KEEP_SECONDS:
                shutil.rmtree(folder)


def _main(jdk: Path, folder: Path) -> None:
    _remove_unused(folder.parent)
    _dump(jdk, folder)


if __name__ == "__main__":
    _main(Path(sys.argv[1]), Path(sys.argv[2]))
