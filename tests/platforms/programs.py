"""The installed command and the JDK's tools, and how tests run them."""

import os
import shutil
import subprocess
import sys
import sysconfig
import time
from collections.abc import Callable
from pathlib import Path

PATIENCE = 600.0
"""Seconds after which a wait counts as a hang. It is no claim of speed, so it suits Wine on an overloaded machine."""

PYTEST = [sys.executable, "-m", "pytest", "-p", "hsmbridge", "-p", "no:cacheprovider"]
"""The words that run a user's tests."""


def command() -> list[str]:
    """Return the words that start hsmbridge: the program that pip has installed, or else its module."""
    program = shutil.which("hsmbridge", path=sysconfig.get_path("scripts"))
    if program is None:
        return [sys.executable, "-P", "-m", "bridge.cli"]
    return [program]


def jdk_tool(name: str) -> str:
    """Return the path of a tool such as ``javac``, from JAVA_HOME or else from the PATH."""
    java_home = os.environ.get("JAVA_HOME")
    tool = shutil.which(name, path=Path(java_home, "bin") if java_home else None)
    assert tool is not None, f"These tests need a JDK with {name}: set JAVA_HOME."
    return tool


def run(*words: str | Path, exit_code: int | None = 0, typed: str = "", **options) -> subprocess.CompletedProcess[str]:
    """Run a program to its end, and capture its output as text in the system's encoding.

    Args:
        exit_code: the code that the program must end with; None accepts any.
        typed: the program's input.
        options: further arguments of ``subprocess.run``, such as ``env`` or ``encoding``.
    """
    ended = subprocess.run(
        words, input=typed, capture_output=True, errors="replace", timeout=PATIENCE, check=False, **options
    )
    assert exit_code in (None, ended.returncode), f"{words} ended with {ended.returncode}\n{ended.stdout}{ended.stderr}"
    return ended


def hsmbridge(*arguments: str | Path, **options) -> subprocess.CompletedProcess[str]:
    """Run the command, with the options of :func:`run`."""
    return run(*command(), *arguments, **options)


def until(condition: Callable[[], bool], what: str) -> None:
    """Wait for a condition; ``what`` describes it in the failure."""
    end = time.monotonic() + PATIENCE
    while not condition():
        assert time.monotonic() < end, f"not within {PATIENCE} s: {what}"
        time.sleep(0.02)
