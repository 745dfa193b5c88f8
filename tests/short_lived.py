"""Java programs that live for a second, or for a few tests: how they start quickly, and how they are compiled."""

from __future__ import annotations

import subprocess
from collections.abc import Iterable
from pathlib import Path
from typing import TYPE_CHECKING

from once import make_once

from bridge.jvm import find_jdk, jar_path

if TYPE_CHECKING:  # the programs that import this have no use for it
    import pytest

QUICK_START = ("-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC")
"""Options of a JVM: what it runs is not worth much compiling, and its heap stays small."""

QUICK_KEYSTORES = (
    *(f"-Dkeystore.pkcs12.{purpose}IterationCount=2" for purpose in ("mac", "certPbe", "keyPbe")),
    "-Djdk.jceks.iterationCount=10000",  # the least
)
"""Options of a JVM that writes PKCS#12 or JCEKS files: nobody guesses the passwords of the tests."""


def for_tool(*options: str) -> tuple[str, ...]:
    """Return options of a JVM as keytool, jarsigner and javac take them."""
    return tuple(f"-J{option}" for option in options)


def compile_java(sources: Path | Iterable[Path], folder: Path, *options: str, libraries: Iterable[Path] = ()) -> Path:
    """Compile programs against the provider's jar, without a warning.

    Args:
        sources: the programs; of a folder, all in it.
        folder: for the classes.
        options: of javac; by default for the oldest Java that the project supports, and with every warning.
        libraries: further jars that they need.

    Returns:
        The folder of the classes.
    """
    files = sources.glob("*.java") if isinstance(sources, Path) else sources
    given = options or ("--release", "17", "-Xlint:all")
    javac = [str(find_jdk() / "bin" / "javac"), *for_tool(*QUICK_START), *given, "-Werror"]
    classpath = ":".join(map(str, [jar_path(), *libraries]))
    subprocess.run([*javac, "-cp", classpath, "-d", str(folder), *sorted(map(str, files))], check=True)
    return folder


def compile_java_once(sources: Path, factory: pytest.TempPathFactory, *options: str) -> Path:
    """Compile the programs below a folder, as :func:`compile_java`, for all workers of a test run."""
    files = list(sources.rglob("*.java"))
    return make_once(
        factory, f"classes of {'-'.join(sources.parts[-2:])}", lambda folder: compile_java(files, folder, *options)
    )
