"""Compile short-lived Java programs, and start them quickly."""

from __future__ import annotations

import subprocess
from collections.abc import Iterable
from pathlib import Path
from typing import TYPE_CHECKING

from bridge.jvm import find_jdk, jar_path
from support.once import make_once

if TYPE_CHECKING:  # the programs that import this have no use for it
    import pytest

QUICK_START = ("-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-XX:C1MaxInlineSize=8")
"""JVM options: little compiling, and a small heap."""

QUICK_KEYSTORES = (
    *(f"-Dkeystore.pkcs12.{purpose}IterationCount=2" for purpose in ("mac", "certPbe", "keyPbe")),
    "-Djdk.jceks.iterationCount=10000",  # the least
)
"""Options of a JVM that writes PKCS#12 or JCEKS files: nobody guesses the passwords of the tests."""


def for_tool(*options: str) -> tuple[str, ...]:
    """Return JVM options in the form that keytool, jarsigner and javac accept."""
    return tuple(f"-J{option}" for option in options)


def compile_java(sources: Path | Iterable[Path], folder: Path, *options: str, libraries: Iterable[Path] = ()) -> Path:
    """Compile files, or all in a folder, against the provider's jar; return the folder of the classes.

    The javac options default to the oldest supported Java. Every warning is an error.
    """
    files = sources.glob("*.java") if isinstance(sources, Path) else sources
    given = options or ("--release", "17", "-Xlint:all")
    # JDK 17's javac would run a library's annotation processor, and warn that it has found no work.
    javac = [str(find_jdk() / "bin" / "javac"), *for_tool(*QUICK_START), *given, "-proc:none", "-Werror"]
    classpath = ":".join(map(str, [jar_path(), *libraries]))
    subprocess.run([*javac, "-cp", classpath, "-d", str(folder), *sorted(map(str, files))], check=True)
    return folder


def compile_java_once(sources: Path, factory: pytest.TempPathFactory, *options: str) -> Path:
    """Compile the programs below a folder, as :func:`compile_java`, for all workers of a test run."""
    files = list(sources.rglob("*.java"))
    return make_once(
        factory, f"classes of {'-'.join(sources.parts[-2:])}", lambda folder: compile_java(files, folder, *options)
    )
