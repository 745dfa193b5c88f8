"""Signatures of a C program, with our module and with SoftHSM2."""

import os
from collections.abc import Callable, Mapping
from functools import partial
from pathlib import Path

from benchmarks.processes import PROGRAMS, Repeater, hsmbridge, start_daemon
from benchmarks.tasks import Setup, Task, new_hsm, warmed_up
from bridge.pkcs11 import build
from bridge.speed.measured_hsm import find_softhsm2, run_program, softhsm2_token
from bridge.speed.operations import Case
from bridge.speed.turns import Turn
from support.pkcs11 import module

_KINDS = {"p256-sign": "ec", "rsa2048-sign": "rsa"}

Start = Callable[[Setup], Repeater]


def compiled_program(setup: Setup, source: str) -> Path:
    program = setup.new_folder() / "program"
    compiler = build.compiler() or ["cc"]
    headers = [f"-I{build.HEADERS}", f"-I{module.PROGRAMS}"]
    run_program(
        [*compiler, build.STANDARD, "-O2", *headers, PROGRAMS / source, "-o", program, "-ldl", "-pthread"],
        os.environ,
    )
    return program


def built_module(setup: Setup) -> Path:
    return Path(hsmbridge(setup, os.environ, "pkcs11", "--build").strip())


def start_signer(setup: Setup, library: Path, pin: str, environment: Mapping[str, str]) -> Repeater:
    program = setup.once(compiled_program, "speed.c")
    return Repeater(setup, [str(program), "--pin", pin, "--library", str(library)], environment, program.parent)


def _with_daemon(setup: Setup) -> Repeater:
    library = setup.once(built_module)
    hsm = new_hsm(setup)
    start_daemon(setup, hsm)
    user, password = hsm.credentials
    return start_signer(setup, library, f"{user}:{password.decode()}", hsm.environment)


def _with_softhsm2(setup: Setup) -> Repeater:
    _, variables = setup.enter_context(softhsm2_token())
    return start_signer(setup, find_softhsm2(), variables["SOFTHSM2_PIN"], {**os.environ, **variables})


def _prepare(setup: Setup, start: Start, case: Case) -> Turn:
    return warmed_up(partial(setup.once(start).seconds, _KINDS[case.operation], case.threads, setup.seconds))


def signing(operation: str, threads: int = 1, way: str = "C", start: Start = _with_daemon) -> tuple[Task, Task]:
    """Return a signature with our module, and with SoftHSM2."""
    case = Case(operation, 32, threads)
    return Task(f"{case}, {way}", _prepare, (start, case)), Task("softhsm2", _prepare, (_with_softhsm2, case))
