"""Fuzz the native module with invalid answers and made-up attributes, under the sanitizers."""

import os
import subprocess
from pathlib import Path

import pytest

from bridge.pkcs11 import build
from support.needs import needs

_SANITIZED = (build.STANDARD, "-D_DEFAULT_SOURCE", "-g", "-fsanitize=address,undefined", "-fno-sanitize-recover=all")


@needs("libasan")
@pytest.mark.parametrize(
    "inputs", [20_000, pytest.param(50_000_000, marks=[pytest.mark.soak, pytest.mark.timeout(3600)])]
)
def test_no_input_causes_a_memory_error(tmp_path, inputs):
    native = build.HEADERS.parent / "native"
    sources = [Path(__file__).parent / "programs/fuzz.c", *native.glob("*.c")]
    command = [
        *(build.compiler() or []),
        *_SANITIZED,
        *build.rule_macros(),
        "-pthread",
        f"-I{native}",
        f"-I{build.HEADERS}",
    ]
    subprocess.run([*command, *sources, "-o", tmp_path / "fuzz"], check=True)
    ran = subprocess.run([tmp_path / "fuzz", str(inputs)], capture_output=True, text=True, env=dict(os.environ))
    assert ran.returncode == 0, ran.stderr
