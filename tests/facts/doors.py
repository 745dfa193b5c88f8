"""Prepare the worker of each door but Java, compiling its facts if needed."""

from __future__ import annotations

import re
import shutil
import subprocess
from collections.abc import Mapping, Sequence
from pathlib import Path

from bridge.pkcs11 import build
from facts.fact import HERE, Door, Fact
from facts.worker import NotStarted, Worker

_WORKERS = HERE / "workers"


def pkcs11(facts: Sequence[Fact], module: str, environment: Mapping[str, str], prefix: str, folder: Path) -> Worker:
    """Compile functions into one program, which loads a module."""
    lines = []
    for fact in facts:
        lines += [f"#define fact {fact.name}", f'#include "{fact.path}"', "#undef fact"]
    table = ", ".join(f'{{"{fact.name}", {fact.name}, {int(fact.is_persistent)}}}' for fact in facts)
    fields = "const char *name; CK_RV (*run)(CK_SESSION_HANDLE); bool is_persistent;"
    lines.append(f"static const struct {{ {fields} }} FACTS[] = {{{table}}};")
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
    """Put a guard in front of the command, under the name ``cloudhsm-cli`` that the scripts use."""
    found = shutil.which(command)
    if found is None:
        raise NotStarted(f"there is no command {command}")
    (folder / "cloudhsm-cli").symlink_to(_WORKERS / "guard.sh")
    variables = {
        "PATH": f"{folder}:{environment['PATH']}",
        "FACTS_CLI": str(Path(found).absolute()),
        "FACTS_STATE": str(folder),
    }
    return Worker(["sh", str(_WORKERS / "run_facts.sh"), prefix], {**environment, **variables}, HERE / Door.CLI)


def aws(python: str, environment: Mapping[str, str], prefix: str) -> Worker:
    """Run programs against the AWS that the environment selects."""
    return Worker([python, str(_WORKERS / "run_facts.py"), prefix], environment, HERE / Door.AWS)


def _first_error(output: str) -> str:
    error = re.search(r"[^/\n]+:\d+:.* error: .+|.+", output)
    return error[0] if error else "no reason given"
