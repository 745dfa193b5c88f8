"""Benchmarks of whole programs: opening a large home, and signing jars."""

from __future__ import annotations

import json
import sys
import time
import zipfile
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import NamedTuple

from bridge.jvm import find_jdk
from bridge.speed.measured_hsm import COMMAND, MeasuredHsm, run_program
from bridge.speed.measurement import Progress

_ENTRY = b"An entry of a jar, as long as a small class file is.\n" * 20
_VARIABLE = "STOREPASS"  # holds the password of the keystore files


class Opening(NamedTuple):
    """The time from opening a home to the first signature, and the peak memory in MiB."""

    seconds: float
    keys: int
    memory: float


def time_opening(hsm: MeasuredHsm, rounds: int) -> list[Opening]:
    """Open a home once per round, each time in a new process."""
    command = [sys.executable, "-m", "bridge.speed.open_home_timer"]
    openings = []
    for _ in range(rounds):
        output = run_program(command, hsm.environment)
        openings.append(Opening(**json.loads(output)))
    return openings


def time_jarsigner(
    hsm: MeasuredHsm, entries: Sequence[int], rounds: int, progress: Progress
) -> tuple[dict[int, list[float]], list[float]]:
    """Sign jars with RSA-2048 in turns, and return the seconds per process.

    The first result has ``hsmbridge jarsigner`` by number of entries. The second has the JDK's on the first jar.
    """
    folder = hsm.home.parent
    environment = {**hsm.environment, _VARIABLE: hsm.environment["HSM_PASSWORD"]}
    stock = [str(find_jdk() / "bin" / "jarsigner")]
    jars = {number: _write_jar(folder / f"{number}.jar", number) for number in entries}
    ours_store, stock_store = _create_keystores(folder, environment)

    ours: dict[int, list[float]] = {number: [] for number in entries}
    theirs: list[float] = []
    for turn in range(rounds):
        progress("signing jars", turn, rounds)
        for number, jar in jars.items():
            ours[number].append(_time_signing([*COMMAND, "jarsigner", *ours_store], jar, environment))
            if number == entries[0]:
                theirs.append(_time_signing([*stock, *stock_store], jar, environment))
    return ours, theirs


def _write_jar(path: Path, entries: int) -> Path:
    with zipfile.ZipFile(path, "w", zipfile.ZIP_DEFLATED) as jar:
        for number in range(entries):
            jar.writestr(f"com/example/Entry{number}.class", _ENTRY + str(number).encode())
    return path


def _create_keystores(folder: Path, environment: Mapping[str, str]) -> tuple[list[str], list[str]]:
    """Create one key in the HSM and one in a PKCS#12 file. Return the options that select each keystore."""
    key = ["-genkeypair", "-alias", "signer", "-keyalg", "RSA", "-keysize", "2048", "-dname", "CN=signer"]
    ours = ["-keystore", str(folder / "ours.p12"), "-storetype", "CloudHSM", "-storepass:env", _VARIABLE]
    stock = ["-keystore", str(folder / "stock.p12"), "-storetype", "PKCS12", "-storepass:env", _VARIABLE]

    run_program([*COMMAND, "keytool", *key, *ours, "-keypass:env", _VARIABLE], environment)
    run_program([str(find_jdk() / "bin" / "keytool"), *key, *stock], environment)
    return ours, stock


def _time_signing(command: Sequence[str], jar: Path, environment: Mapping[str, str]) -> float:
    signed = jar.with_suffix(".signed.jar")
    began = time.perf_counter()
    run_program([*command, "-signedjar", str(signed), str(jar), "signer"], environment)
    return time.perf_counter() - began
