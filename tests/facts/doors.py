"""Prepare the worker of each door, compiling its facts if needed."""

from __future__ import annotations

import re
import shutil
import subprocess
from collections.abc import Mapping, Sequence
from pathlib import Path

from bridge.jvm import find_jdk
from bridge.pkcs11 import build
from facts.fact import HERE, Door, Fact
from facts.worker import NotStarted, Worker
from support.short_lived import QUICK_START, for_tool

_WORKERS = HERE / "workers"
_LIBRARIES = "/opt/cloudhsm/lib"  # the native part of AWS's jar


def java(
    facts: Sequence[Fact], classpath: str, environment: Mapping[str, str], prefix: str, folder: Path
) -> tuple[Worker, dict[str, str]]:
    """Compile programs against a provider's jar. Return the worker, and the compiler errors by fact name."""
    jdk = find_jdk()
    javac = [str(jdk / "bin/javac"), *for_tool(*QUICK_START), "-proc:none", "-nowarn"]
    sources = {str(fact.path): fact.name for fact in facts}
    failures: dict[str, str] = {}
    while True:
        files = [str(_WORKERS / "RunFacts.java"), *sources]
        ran = subprocess.run([*javac, "-cp", classpath, "-d", str(folder), *files], capture_output=True, text=True)
        if ran.returncode == 0:
            break
        errors = re.findall(r"^(.+\.java):\d+: error: (.+)", ran.stderr, re.MULTILINE)
        bad = {file: reason for file, reason in reversed(errors) if file in sources}
        if not bad:
            raise NotStarted(f"the programs do not compile: {_first_error(ran.stderr)}")
        failures |= {sources.pop(file): f"does not compile: {reason}" for file, reason in bad.items()}
    options = [*QUICK_START, f"-Djava.library.path={_LIBRARIES}", "-cp", f"{folder}:{classpath}"]
    return Worker([str(jdk / "bin/java"), *options, "RunFacts", prefix], environment, folder), failures


def pkcs11(facts: Sequence[Fact], module: str, environment: Mapping[str, str], prefix: str, folder: Path) -> Worker:
    """Compile functions into one program, which loads a module."""
    lines = []
    for fact in facts:
        lines += [f"#define fact {fact.name}", f'#include "{fact.path}"', "#undef fact"]
    table = ", ".join(f'{{"{fact.name}", {fact.name}}}' for fact in facts)
    lines.append(f"static const struct {{ const char *name; CK_RV (*run)(CK_SESSION_HANDLE); }} FACTS[] = {{{table}}};")
    constants = (build.HEADERS / "pkcs11_constants.h").read_text(encoding="utf-8")
    codes = ", ".join(f'{{{name}, "{name}"}}' for name in re.findall(r"#define (CKR_\w+) 0x", constants))
    lines.append(f"static const struct {{ CK_RV code; const char *name; }} CODES[] = {{{codes}}};")
    (folder / "facts.h").write_text("\n".join(lines) + "\n", encoding="utf-8")
    program = folder / "facts"
    compiler = build.compiler()
    if compiler is None:
        raise NotStarted("there is no C compiler")
    headers = [f"-I{each}" for each in (folder, _WORKERS, build.HEADERS)]
    command = [*compiler, "-std=c11", "-Wall", "-Wextra", *headers, _WORKERS / "run_facts.c", "-o", program, "-ldl"]
    compiled = subprocess.run([*map(str, command)], capture_output=True, text=True, check=False)
    if compiled.returncode != 0:
        raise NotStarted(f"the programs do not compile: {_first_error(compiled.stderr)}")
    return Worker([str(program), module, prefix], environment, folder)


def cli(command: str, environment: Mapping[str, str], prefix: str, folder: Path) -> Worker:
    """Link the command as ``cloudhsm-cli``, the name that the scripts use."""
    found = shutil.which(command)
    if found is None:
        raise NotStarted(f"there is no command {command}")
    (folder / "cloudhsm-cli").symlink_to(Path(found).absolute())
    path = f"{folder}:{environment['PATH']}"
    worker = ["sh", str(_WORKERS / "run_facts.sh"), prefix]
    return Worker(worker, {**environment, "PATH": path}, HERE / Door.CLI)


def aws(python: str, environment: Mapping[str, str], prefix: str) -> Worker:
    """Run programs against the AWS that the environment selects."""
    return Worker([python, str(_WORKERS / "run_facts.py"), prefix], environment, HERE / Door.AWS)


def _first_error(output: str) -> str:
    error = re.search(r"[^/\n]+:\d+:.* error: .+|.+", output)
    return error[0] if error else "no reason given"
