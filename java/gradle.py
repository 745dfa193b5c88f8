"""Run Gradle 9 or newer: ``python java/gradle.py ARGUMENTS`` does what ``gradle ARGUMENTS`` does.

It takes the Gradle on the PATH if that is new enough. Debian's is not, so otherwise it fetches conda-forge's into the
user's cache, once.
"""

import fcntl
import hashlib
import http.client
import os
import re
import shutil
import subprocess
import sys
import tarfile
import urllib.request
import zipfile
from pathlib import Path
from typing import NamedTuple

import build_jar

OLDEST = 9


class Package(NamedTuple):
    """A conda package that has Gradle in ``share/gradle-VERSION``."""

    version: str
    url: str
    sha256: str


PINNED = Package(
    version="9.3.1",
    url="https://conda.anaconda.org/conda-forge/noarch/gradle-9.3.1-h707e725_0.conda",
    sha256="b6a6e817bec22eef67e046b4b4f6cf023cabafd8b20a8872b6bcfe66967b3299",
)


class NoGradle(Exception):
    """Gradle cannot be fetched; the message has the reason and the remedy."""


def find_gradle() -> Path:
    """Return the command of a Gradle that is new enough.

    Raises:
        NoGradle: if it must be fetched, and that fails.
    """
    on_path = shutil.which("gradle")
    if on_path is not None and _major_version(on_path) >= OLDEST:
        return Path(on_path)

    user_cache = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache")
    return fetch(PINNED, user_cache / "hsmbridge-build")


def fetch(package: Package, cache: Path) -> Path:
    """Unpack a package into ``cache`` unless it is there, and return its command.

    Processes that do this at the same time wait for the first. One that is killed leaves no half of a Gradle.

    Raises:
        NoGradle: if the download fails or has another hash, or the cache cannot be written.
    """
    home = cache / f"gradle-{package.version}"
    try:
        if not home.exists():
            _install(package, home)
    except (OSError, http.client.HTTPException) as error:
        raise NoGradle(
            f"Gradle could not be fetched from {package.url} into {cache}: {error}. "
            f"Try again, or put Gradle {OLDEST} or newer on the PATH."
        ) from None
    return home / "bin/gradle"


def _major_version(command: str) -> int:
    """Return 0 for a command that does not tell its version."""
    # An installation's files tell it without the start of a JVM. A version manager's shim must be asked.
    for jar in Path(command).resolve().parent.glob("../lib/gradle-launcher-[0-9]*.jar"):
        return int(jar.name.removeprefix("gradle-launcher-").partition(".")[0])

    ran = subprocess.run([command, "--version"], input=b"", capture_output=True, check=False)
    found = re.search(rb"^Gradle (\d+)\.", ran.stdout, re.MULTILINE)
    return int(found[1]) if found else 0


def _install(package: Package, home: Path) -> None:
    home.parent.mkdir(parents=True, exist_ok=True)
    with (home.parent / "lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if home.exists():
            return

        print(f"Fetching Gradle {package.version} into {home}", file=sys.stderr)
        draft = home.parent / "draft"
        shutil.rmtree(draft, ignore_errors=True)  # of a process that was killed
        draft.mkdir()
        try:
            _download(package, draft / "gradle.conda")
            _unpack(draft / "gradle.conda", draft)
            (draft / "share" / home.name).rename(home)
        finally:
            shutil.rmtree(draft)


def _download(package: Package, file: Path) -> None:
    with urllib.request.urlopen(package.url, timeout=60) as response, file.open("wb") as output:  # noqa: S310
        shutil.copyfileobj(response, output)

    with file.open("rb") as content:
        sha256 = hashlib.file_digest(content, "sha256").hexdigest()
    if sha256 != package.sha256:
        raise OSError(f"its SHA-256 is {sha256}, and must be {package.sha256}")


def _unpack(conda_file: Path, folder: Path) -> None:
    """Unpack a package whose hash is checked. It is a zip file, with the files to install in ``pkg-*.tar.zst``."""
    if sys.version_info >= (3, 14):
        from compression import zstd
    else:
        from backports import zstd

    with zipfile.ZipFile(conda_file) as outer:
        (name,) = (name for name in outer.namelist() if name.startswith("pkg-"))
        with zstd.open(outer.open(name)) as stream, tarfile.open(fileobj=stream, mode="r|") as archive:
            # Debian 12's Python has no filters, and so no argument for one.
            archive.extraction_filter = getattr(tarfile, "data_filter", None)
            archive.extractall(folder)  # noqa: S202


def main() -> None:
    """Become Gradle, on the JDK that builds the package's jar; exit with 1 and a message if either is missing."""
    try:
        os.environ["JAVA_HOME"] = str(build_jar.find_javac().parents[1])
        gradle = find_gradle()
    except (build_jar.BuildError, NoGradle) as error:
        sys.exit(str(error))
    os.execv(gradle, [str(gradle), *sys.argv[1:]])  # noqa: S606


if __name__ == "__main__":
    main()
