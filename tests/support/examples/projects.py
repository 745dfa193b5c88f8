"""Build the examples that are separate projects, with Maven and Gradle."""

import fcntl
import os
import re
import shlex
import shutil
import subprocess
import time
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from pathlib import Path
from zlib import crc32

import pytest

from bridge.jvm import find_jdk
from support.docs.pages import Block, block
from support.once import make_once
from support.paths import ROOT
from support.short_lived import QUICK_START
from support.waiting import PATIENCE

EXAMPLES = ROOT / "examples"
REPOSITORY = ROOT / "build" / "m2"  # kept between runs; no test writes to the user's own repository
GRADLE_HOME = ROOT / "build" / "gradle-home"
COPY_DEPENDENCIES = "org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy-dependencies"
# What production-image prints, and what the report then shows.
SIGNED = re.compile(r"Signed order 1: ME[\w+/=]{90,}")
SIGNATURE_IN_REPORT = re.compile(r"\b1 +sign +EC secp256r1")
# Maven only warns if a repository has no list of prefixes, and goes on.
_UNREACHABLE = re.compile(
    r"Could not transfer (?!metadata /\.meta/)|Could not (GET|HEAD)|[Uu]nknown host|Connection (refused|timed out)"
)


def copy_of(example: str, folder: Path) -> Path:
    """Copy the sources of an example, without any build output."""
    built = shutil.ignore_patterns("repository", "target", "build", ".gradle")
    return Path(shutil.copytree(EXAMPLES / example, folder / example, ignore=built))


def commands_in(shown: Block) -> list[list[str]]:
    """Return the words of each command in a block of the manual."""
    return [shlex.split(line) for line in shown.text.replace("\\\n", "").splitlines()]


def maven(project: Path, environment: Mapping[str, str], *arguments: str) -> str:
    """Run Maven as :func:`run_maven` does; it must succeed. Return its output."""
    return output_of(run_maven(project, environment, *arguments))


def run_maven(project: Path, environment: Mapping[str, str], *arguments: str) -> subprocess.CompletedProcess[str]:
    """Run Maven with a local repository that the tests share."""
    command = ["mvn", "--batch-mode", "--no-transfer-progress", f"-Dmaven.repo.local={REPOSITORY}", *arguments]
    quick = {**environment, "MAVEN_OPTS": " ".join(QUICK_START)}
    with exclusive(REPOSITORY):
        # Maven would keep those of an earlier run, which have the same version.
        for artifact in REPOSITORY.glob("io/hsmbridge/hsmbridge*"):
            shutil.rmtree(artifact)
        return _run(command, project, quick)


def gradle(project: Path, environment: Mapping[str, str], *arguments: str) -> str:
    """Run the Gradle on the PATH, which may be Debian's old one; it must succeed. Return its output."""
    return output_of(run_gradle("gradle", project, environment, "--no-daemon", *arguments))


def run_gradle(
    program: str | Path, project: Path, environment: Mapping[str, str], *arguments: str
) -> subprocess.CompletedProcess[str]:
    """Run Gradle with caches that are kept between runs."""
    quick = {**environment, "JAVA_HOME": str(find_jdk()), "JAVA_TOOL_OPTIONS": " ".join(QUICK_START)}
    with exclusive(GRADLE_HOME):
        return _run([str(program), f"--gradle-user-home={GRADLE_HOME}", *arguments], project, quick)


def _run(command: list[str], cwd: Path, environment: Mapping[str, str]) -> subprocess.CompletedProcess[str]:
    return subprocess.run(command, cwd=cwd, env=environment, input="", capture_output=True, text=True)


def install_stand_in(factory: pytest.TempPathFactory) -> Path:
    """Install the stand-in for AWS's jar in the local repository, once for a run, and return a copy of the jar."""

    def install(draft: Path) -> None:
        (command,) = commands_in(block("install-stand-in"))
        maven(copy_of("aws-stand-in", draft), os.environ, *command[1:])

    folder = make_once(factory, "stand-in", install)
    (jar,) = folder.glob("aws-stand-in/target/*.jar")
    return jar


def libraries(project: Path, environment: Mapping[str, str]) -> list[Path]:
    """Return the jars that a project needs. They are kept between runs."""
    folder = ROOT / "build" / f"libraries-{crc32((project / 'pom.xml').read_bytes()):x}"
    folder.parent.mkdir(exist_ok=True)

    with folder.with_suffix(".lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)  # another worker may ask for the same jars
        if not folder.exists():
            draft = folder.with_suffix(".draft")
            maven(project, environment, COPY_DEPENDENCIES, f"-DoutputDirectory={draft}")
            draft.rename(folder)
    return list(folder.glob("*.jar"))


def tomcat(version: str, folder: Path, environment: Mapping[str, str]) -> Path:
    """Unpack Tomcat and return its folder."""
    archive = REPOSITORY / "org" / "apache" / "tomcat" / "tomcat" / version / f"tomcat-{version}.tar.gz"
    if not archive.exists():
        get = "org.apache.maven.plugins:maven-dependency-plugin:3.11.0:get"
        maven(folder, environment, get, f"-Dartifact=org.apache.tomcat:tomcat:{version}:tar.gz", "-Dtransitive=false")
    shutil.unpack_archive(archive, folder)
    return folder / f"apache-tomcat-{version}"


def output_of(ran: subprocess.CompletedProcess[str], exit_code: int = 0) -> str:
    """Return the output of a build that must end with this code.

    Outside CI, skip the test if a download failed: no mark can tell that beforehand.
    """
    output = ran.stdout + ran.stderr
    if ran.returncode != 0 and _UNREACHABLE.search(output) and "CI" not in os.environ:
        pytest.skip("needs a download, and the repository does not answer")  # noqa: TID251
    assert ran.returncode == exit_code, output
    return output


@contextmanager
def exclusive(cache: Path) -> Iterator[None]:
    """Let only one build use a cache at a time."""
    cache.mkdir(parents=True, exist_ok=True)
    with (cache / ".lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        yield


@contextmanager
def running(command: list[str], cwd: Path, environment: Mapping[str, str], ready: str) -> Iterator[re.Match[str]]:
    """Run a server during a block, and yield the match of its ready message."""
    log = cwd / "server.log"
    with log.open("w") as output:
        server = subprocess.Popen(
            command, cwd=cwd, env=environment, stdin=subprocess.DEVNULL, stdout=output, stderr=subprocess.STDOUT
        )
    try:
        deadline = time.monotonic() + PATIENCE
        while (match := re.search(ready, log.read_text())) is None:
            assert server.poll() is None, log.read_text()
            assert time.monotonic() < deadline, log.read_text()
            time.sleep(0.05)
        yield match
    finally:
        server.terminate()
        server.wait(PATIENCE)
