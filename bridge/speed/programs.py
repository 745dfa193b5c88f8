"""Measure whole programs: opening a large home, and signing jars."""

from __future__ import annotations

import json
import sys
import time
import zipfile
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import NamedTuple

from bridge.jvm import find_jdk
from bridge.speed.measured_hsm import COMMAND, MeasuredHsm, ran
from bridge.speed.rounds import Progress

_ENTRY = b"An entry of a jar, as long as a small class file is.\n" * 20
_VARIABLE = "STOREPASS"
"""Of the environment; it has the password of the key stores' files."""


class Opening(NamedTuple):
    """The seconds from before a home is opened to the first signature, and the process's memory in MiB."""

    seconds: float
    keys: int
    memory: float


def opening(place: MeasuredHsm, rounds: int) -> list[Opening]:
    """Open a home so many times, in a new process each time."""
    command = [sys.executable, "-m", "bridge.speed.opening"]
    return [Opening(**json.loads(ran(command, place.environment))) for _ in range(rounds)]


def signing(
    place: MeasuredHsm, entries: Sequence[int], rounds: int, progress: Progress
) -> tuple[dict[int, list[float]], list[float]]:
    """Sign jars with RSA-2048, in turns, and return the seconds of whole processes.

    Those of ``hsmbridge jarsigner`` come by the number of entries. Those of the JDK's, with a PKCS#12 key, are for the
    first of these numbers.
    """
    folder = place.home.parent
    environment = {**place.environment, _VARIABLE: place.environment["HSM_PASSWORD"]}
    stock = [str(find_jdk() / "bin" / "jarsigner")]
    jars = {number: _jar(folder / f"{number}.jar", number) for number in entries}
    ours_store, stock_store = _stores(folder, environment)
    ours: dict[int, list[float]] = {number: [] for number in entries}
    theirs: list[float] = []
    for turn in range(rounds):
        progress("signing jars", turn, rounds)
        for number, jar in jars.items():
            ours[number].append(_seconds([*COMMAND, "jarsigner", *ours_store], jar, environment))
            if number == entries[0]:
                theirs.append(_seconds([*stock, *stock_store], jar, environment))
    return ours, theirs


def _jar(path: Path, entries: int) -> Path:
    with zipfile.ZipFile(path, "w", zipfile.ZIP_DEFLATED) as jar:
        for number in range(entries):
            jar.writestr(f"com/example/Entry{number}.class", _ENTRY + str(number).encode())
    return path


def _stores(folder: Path, environment: Mapping[str, str]) -> tuple[list[str], list[str]]:
    """Make a key in the HSM and one in a file; return the options that name their stores."""
    key = ["-genkeypair", "-alias", "signer", "-keyalg", "RSA", "-keysize", "2048", "-dname", "CN=signer"]
    ours = ["-keystore", str(folder / "ours.p12"), "-storetype", "CloudHSM", "-storepass:env", _VARIABLE]
    stock = ["-keystore", str(folder / "stock.p12"), "-storetype", "PKCS12", "-storepass:env", _VARIABLE]
    ran([*COMMAND, "keytool", *key, *ours, "-keypass:env", _VARIABLE], environment)
    ran([str(find_jdk() / "bin" / "keytool"), *key, *stock], environment)
    return ours, stock


def _seconds(command: Sequence[str], jar: Path, environment: Mapping[str, str]) -> float:
    signed = jar.with_suffix(".signed.jar")
    began = time.perf_counter()
    ran([*command, "-signedjar", str(signed), str(jar), "signer"], environment)
    return time.perf_counter() - began
