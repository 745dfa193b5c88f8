"""The Java programs of tests/runtime, and the jar of a real runtime."""

import io
import subprocess
import sys
import zipfile
from functools import cache
from pathlib import Path

from bridge import __version__
from bridge.jvm import find_jdk, jar_path
from runtime_builder.platforms import this_platform
from support.paths import ROOT, TESTS

JAVA = Path(find_jdk()) / "bin/java"
BUILD_FOLDER = ROOT / "java/runtime/build"


def compile_programs(classes: Path) -> Path:
    sources = TESTS.glob("runtime/java/*.java")
    subprocess.run([JAVA.with_name("javac"), "--release", "17", "-cp", jar_path(), "-d", classes, *sources], check=True)
    return classes


def class_path(*entries: Path) -> str:
    return ":".join(map(str, entries))


def unpack_runtime(jar: Path, folder: Path) -> None:
    with zipfile.ZipFile(jar) as outer:
        (name,) = (name for name in outer.namelist() if name.endswith(".zip"))
        with zipfile.ZipFile(io.BytesIO(outer.read(name))) as inner:
            inner.extractall(folder)
    for program in folder.glob("bin/*"):
        program.chmod(0o755)


@cache
def real_runtime() -> Path:
    """Let Gradle build this machine's runtime unless it is up to date, and return its jar."""
    command = [sys.executable, ROOT / "java/gradle.py", "--no-daemon", "--quiet", "runtimeJars"]
    subprocess.run(command, cwd=ROOT, stdin=subprocess.DEVNULL, check=True)
    return BUILD_FOLDER / f"libs/hsmbridge-runtime-{__version__}-{this_platform().classifier}.jar"
