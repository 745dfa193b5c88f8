"""Tasks that run whole programs: opening a large home, jarsigner and keytool."""

from __future__ import annotations

import json
import sys
import time
import zipfile
from collections.abc import Mapping
from functools import partial
from pathlib import Path
from typing import NamedTuple

from benchmarks.processes import PROGRAMS
from benchmarks.tasks import Setup, Task, new_hsm, time_program, warmed_up
from bridge.jvm import find_jdk
from bridge.jvm.class_archive import ARCHIVE, LISTED_RUNS
from bridge.speed.measured_hsm import MeasuredHsm, run_program
from bridge.speed.turns import Turn

_ENTRY = b"An entry of a jar, as long as a small class file is.\n" * 20
_VARIABLE = "STOREPASS"  # holds the password of the keystore files
_OURS = "CloudHSM"
_STOCK = "PKCS12"
_ARCHIVE_SECONDS = 60


class Opening(NamedTuple):
    """The time from opening a home to the first signature, and the peak memory in MiB."""

    seconds: float
    keys: int
    memory: float


def time_opening(setup: Setup, hsm: MeasuredHsm) -> Opening:
    """Open a home in a new process."""
    output = run_program([str(setup.installation.python), str(PROGRAMS / "open_home_timer.py")], hsm.environment)
    return Opening(**json.loads(output))


def opening(many: int, few: int) -> tuple[Task, Task]:
    """Return the opening of a home with many keys, and with few."""
    name = f"opening a home of {many + 2:,} keys, to the first signature"  # with the pair that signs
    return Task(name, _prepare_opening, (many,), _memory), Task(f"{few:,} keys", _prepare_opening, (few,))


def _prepare_opening(setup: Setup, keys: int) -> Turn:
    hsm = setup.once(new_hsm, keys)
    return lambda: time_opening(setup, hsm).seconds


def _memory(setup: Setup, keys: int) -> str:
    return f"{time_opening(setup, setup.once(new_hsm, keys)).memory:.0f} MiB of memory"


def jarsigner(entries: int) -> tuple[Task, Task]:
    """Return the signing of a jar with RSA-2048 by ``hsmbridge jarsigner``, and by the JDK with a PKCS#12 file."""
    return (
        Task(f"hsmbridge jarsigner, {entries:,} entries", _prepare_jarsigner, (_OURS, entries)),
        Task("stock jarsigner", _prepare_jarsigner, (_STOCK, entries)),
    )


def larger_jar(many: int, few: int) -> tuple[Task, Task]:
    """Return ``hsmbridge jarsigner`` with many entries, and with few."""
    larger, _ = jarsigner(many)
    return larger, Task(f"{few:,} entries", _prepare_jarsigner, (_OURS, few))


def keytool_list() -> tuple[Task, Task]:
    """Return the listing of one key by ``hsmbridge keytool``, and by the JDK with a PKCS#12 file."""
    return (
        Task("hsmbridge keytool -list", _prepare_tool, (_OURS, "keytool", "-list")),
        Task("stock keytool", _prepare_tool, (_STOCK, "keytool", "-list")),
    )


def _prepare_jarsigner(setup: Setup, store_type: str, entries: int) -> Turn:
    folder = setup.new_folder()
    jar = _write_jar(folder / "unsigned.jar", entries)
    return _prepare_tool(setup, store_type, "jarsigner", "-signedjar", str(folder / "signed.jar"), str(jar), "signer")


def _write_jar(path: Path, entries: int) -> Path:
    with zipfile.ZipFile(path, "w", zipfile.ZIP_DEFLATED) as jar:
        for number in range(entries):
            jar.writestr(f"com/example/Entry{number}.class", _ENTRY + str(number).encode())
    return path


def _prepare_tool(setup: Setup, store_type: str, tool: str, *arguments: str) -> Turn:
    options, environment = setup.once(_create_keystore, store_type)
    command = [*_tool(setup, store_type, tool), *options, *arguments]
    turn = warmed_up(partial(time_program, command, environment), LISTED_RUNS)

    _wait_for_archive(Path(environment["HSMBRIDGE_CACHE"]))
    return turn


def _wait_for_archive(cache: Path) -> None:
    """Wait for the class archive that a tool's first runs have begun in the background."""
    end = time.monotonic() + _ARCHIVE_SECONDS
    while any(not mark.with_name(ARCHIVE).exists() for mark in cache.glob("classes/*/*.tried")):
        if time.monotonic() > end:
            print(f"hsmbridge: No class archive after {_ARCHIVE_SECONDS} s; measuring without it.", file=sys.stderr)
            return
        time.sleep(0.1)


def _tool(setup: Setup, store_type: str, name: str) -> list[str]:
    if store_type == _OURS:
        return [*setup.installation.command, name]
    return [str(find_jdk() / "bin" / name)]


def _create_keystore(setup: Setup, store_type: str) -> tuple[list[str], Mapping[str, str]]:
    """Create a keystore with one key. Return the options and the variables that select it."""
    hsm = new_hsm(setup)
    environment = {**hsm.environment, _VARIABLE: hsm.environment["HSM_PASSWORD"]}
    environment["HSMBRIDGE_CACHE"] = str(setup.new_folder())
    options = ["-keystore", str(hsm.home.with_name("keys.p12")), "-storetype", store_type, "-storepass:env", _VARIABLE]

    key = ["-genkeypair", "-alias", "signer", "-keyalg", "RSA", "-keysize", "2048", "-dname", "CN=signer"]
    run_program([*_tool(setup, store_type, "keytool"), *key, *options, "-keypass:env", _VARIABLE], environment)
    return options, environment
