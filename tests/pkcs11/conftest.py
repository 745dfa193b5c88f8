"""The PKCS#11 module, and programs that load it."""

import functools
import json
import shlex
import subprocess
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from bridge.pkcs11 import build
from support.cli import command
from support.pkcs11.cryptoki import Program
from support.pkcs11.module import PIN, PROGRAMS, Module, Run
from support.server.daemon import changed_settings, running

Compile = Callable[[str], Path]
Start = Callable[..., Program]


@pytest.fixture(scope="package")
def module(pristine_home: Path) -> Iterator[Module]:
    """The module, and a daemon for all tests."""
    path = build.build()
    with running(pristine_home) as daemon, changed_settings(daemon, ecdh_without_kdf=True):
        yield Module(path, daemon)


@pytest.fixture(scope="package")
def compiled(tmp_path_factory: pytest.TempPathFactory) -> Compile:
    """Compile a program of ``programs/`` against our headers alone."""
    folder = tmp_path_factory.mktemp("programs")

    @functools.cache
    def compile_(name: str) -> Path:
        program = folder / name
        cc = [*build.compiler(), build.STANDARD, "-Wall", "-Wextra", "-Werror", "-pthread", f"-I{build.HEADERS}"]
        subprocess.run([*cc, PROGRAMS / f"{name}.c", "-o", program, "-ldl"], check=True)
        return program

    return compile_


@pytest.fixture
def run_c(module: Module, compiled: Compile) -> Run:
    """Run a program of ``programs/`` with variables, and return its output."""

    def run(name: str, *variables: str, code: int = 0) -> str:
        return module.run("env", *variables, *module.arguments(compiled(name)), code=code)

    return run


@pytest.fixture
def start(module: Module, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Start]:
    """Load the module in this process and log in; ``cluster`` goes into a configuration file."""
    programs: list[Program] = []

    def start_program(cluster: object = None, pin: str | None = PIN, **variables: str) -> Program:
        if cluster is not None:
            file = tmp_path / "pkcs11.cfg"
            file.write_text(json.dumps({"clusters": [{"cluster": cluster}]}))
            variables["CLOUDHSM_CONFIG_FILENAME"] = str(file)
        if "CLOUDHSM_CONFIG_FILENAME" in variables:
            # The module asks the command about the file. Answer from this process: a start of Python takes long.
            slots = command.run(module.daemon.home, variables, "pkcs11", "--slots").stdout
            script = tmp_path / "slots"
            script.write_text(f"#!/bin/sh\nprintf %s {shlex.quote(slots)}\n")
            script.chmod(0o700)
            variables["HSMBRIDGE_COMMAND"] = str(script)
        for name, value in {**module.environment, **variables}.items():
            monkeypatch.setenv(name, value)
        programs.append(Program(module.path, tmp_path))
        if pin:
            programs[-1].login(pin)
        return programs[-1]

    yield start_program
    for program in programs:
        program.code("C_Finalize", 0)


@pytest.fixture
def program(start: Start) -> Program:
    """A program of alice's."""
    return start()
