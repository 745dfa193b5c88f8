"""Run Gradle 9 or newer: ``python java/gradle.py ARGUMENTS`` does what ``gradle ARGUMENTS`` does.

It takes the Gradle on the PATH if that is new enough. Debian's is not, so otherwise it fetches conda-forge's into the
user's cache, once. If the user's JDK is too new for that Gradle, it takes another one that is installed.
"""

import hashlib
import http.client
import os
import re
import shutil
import sqlite3
import subprocess
import sys
import tarfile
import urllib.parse
import urllib.request
import zipfile
from compression import zstd
from contextlib import closing, suppress
from pathlib import Path
from typing import NamedTuple

import build_jar

OLDEST = 9

NEWEST_JDKS = {(9, 0): 24, (9, 1): 25, (9, 4): 26, (9, 8): 27}
"""The newest JDK that Gradle runs on, from each version on: https://docs.gradle.org/9.9.0/userguide/compatibility.html"""

FORMATTER_JDK = 26
"""The newest JDK for the google-java-format of format.gradle: JDK-8372948 removed a class of javac that it uses."""

_SCRIPT = "gradle.bat" if os.name == "nt" else "gradle"

jdk = build_jar.jdk_module()


class Package(NamedTuple):
    """A conda package that has Gradle in ``share/gradle-VERSION``."""

    version: str
    url: str
    sha256: str


CHANNEL = (os.environ.get("CONDA_FORGE_MIRROR") or "https://conda.anaconda.org/conda-forge").rstrip("/")

PINNED = Package(
    version="9.3.1",
    url=f"{CHANNEL}/noarch/gradle-9.3.1-h707e725_0.conda",
    sha256="b6a6e817bec22eef67e046b4b4f6cf023cabafd8b20a8872b6bcfe66967b3299",
)


class NoGradle(Exception):
    """Gradle cannot be fetched, or has no JDK to run on; the message has the reason and the remedy."""


class Gradle(NamedTuple):
    """A Gradle's command, and the folder of a JDK that it runs on."""

    command: Path
    java_home: Path


def find_gradle() -> Gradle:
    """Return a Gradle that is new enough, with the user's JDK, or with an older one if that is too new for it.

    Raises:
        NoGradle: if there is no such JDK; or if Gradle must be fetched, and that fails.
    """
    on_path = shutil.which(_SCRIPT)
    if on_path is not None:
        with suppress(jdk.NoJdk):
            return Gradle(Path(on_path), jdk.find_jdk(newest=_newest_jdk(_version(on_path))))

    try:
        java_home = jdk.find_jdk(newest=_newest_jdk(PINNED.version))
    except jdk.NoJdk:
        raise NoGradle(_why_no_jdk()) from None

    user_cache = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache")
    return Gradle(fetch(PINNED, user_cache / "hsmbridge-build"), java_home)


def _newest_jdk(version: str) -> int:
    """Return the newest JDK that a Gradle is known to run on; 0 if that Gradle is too old for this build."""
    numbers = tuple(map(int, re.findall(r"\d+", version)))
    return max((release for first, release in NEWEST_JDKS.items() if numbers >= first), default=0)


def _why_no_jdk() -> str:
    try:
        home = jdk.find_jdk()
    except jdk.NoJdk as missing:
        return f"hsmbridge compiles Java. {missing}"

    release = jdk.release(home)
    message = (
        f"JDK {release} in {home} is too new for Gradle {PINNED.version}. Install a JDK from {jdk.OLDEST} to "
        f"{_newest_jdk(PINNED.version)} beside it ({jdk.INSTALLATION}), or set JAVA_HOME to one."
    )
    for (major, minor), newest in NEWEST_JDKS.items():
        if newest >= release:
            return f"{message} Or put Gradle {major}.{minor} or newer on the PATH."
    return f"{message} If you have a Gradle that runs on it, call that directly, as in `gradle publish`."


def fetch(package: Package, cache: Path) -> Path:
    """Unpack a package into ``cache`` unless it is there, and return its command.

    Processes that do this at the same time wait for the first. One that is killed leaves no half of a Gradle.

    Raises:
        NoGradle: if the download fails or has another hash, or the cache cannot be written.
    """
    if urllib.parse.urlsplit(package.url).username is not None:
        raise NoGradle("CONDA_FORGE_MIRROR must have no login, because errors show it. Name a mirror that needs none.")

    home = cache / f"gradle-{package.version}"
    try:
        if not home.exists():
            _install(package, home)
    except (OSError, sqlite3.Error, http.client.HTTPException) as error:
        raise NoGradle(
            f"Gradle could not be fetched from {package.url} into {cache}: {error}. "
            f"Try again, or put Gradle {OLDEST} or newer on the PATH."
        ) from None
    return home / "bin" / _SCRIPT


def _version(command: str) -> str:
    """Return a Gradle's version; empty for a command that does not tell it."""
    # An installation's files tell it without the start of a JVM. A version manager's shim must be asked.
    for jar in Path(command).resolve().parent.glob("../lib/gradle-launcher-[0-9]*.jar"):
        return jar.stem.removeprefix("gradle-launcher-")

    ran = subprocess.run([command, "--version"], input=b"", capture_output=True, check=False)
    found = re.search(rb"^Gradle ([\d.]+)", ran.stdout, re.MULTILINE)
    return found[1].decode() if found else ""


def _install(package: Package, home: Path) -> None:
    home.parent.mkdir(parents=True, exist_ok=True)
    # SQLite has the standard library's only lock that all systems have, and that ends with a killed process.
    with closing(sqlite3.connect(home.parent / "lock", timeout=3600)) as lock:
        lock.execute("BEGIN EXCLUSIVE")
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
    with zipfile.ZipFile(conda_file) as outer:
        (name,) = (name for name in outer.namelist() if name.startswith("pkg-"))
        with zstd.open(outer.open(name)) as stream, tarfile.open(fileobj=stream, mode="r|") as archive:
            archive.extractall(folder, filter="data")


def main() -> None:
    """Become Gradle; exit with 1 and a message if it or its JDK is missing."""
    try:
        gradle = find_gradle()
    except NoGradle as error:
        sys.exit(str(error))

    os.environ["JAVA_HOME"] = str(gradle.java_home)
    with suppress(jdk.NoJdk):  # format.gradle says so, if it is asked to format
        os.environ["FORMATTER_JAVA"] = str(jdk.program(jdk.find_jdk(newest=FORMATTER_JDK), "java"))

    command = [str(gradle.command), *sys.argv[1:]]
    if os.name == "nt":  # there, execv ends this process at once, and the exit code is lost
        sys.exit(subprocess.call(command))
    os.execv(gradle.command, command)  # noqa: S606


if __name__ == "__main__":
    main()
