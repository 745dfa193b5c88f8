"""Programs that have the provider's jar on the module path."""

import subprocess
from pathlib import Path

import pytest

from bridge.jvm import find_jdk, jar_path
from support.machine import Machine
from support.short_lived import QUICK_START, compile_java, for_tool

pytestmark = pytest.mark.programs

SOURCES = Path(__file__).with_name("modular")

PRINTED = [
    "module: com.amazonaws.cloudhsm.jce",
    "verified: true",
    "inherited: 2048",
    "reflected: RSA",
    "service: true",
]


@pytest.fixture(scope="module")
def program(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """The compiled module ``app``."""
    options = ("--release", "17", "-Xlint:all", "--module-path", str(jar_path()))
    return compile_java(SOURCES.rglob("*.java"), tmp_path_factory.mktemp("app"), *options)


# A runtime that jlink has made may have no more than the required modules, and the JDK's curves.
@pytest.mark.parametrize("options", [(), ("--limit-modules", "app,jdk.crypto.ec")], ids=["whole JDK", "few modules"])
def test_a_module_signs_with_a_temporary_hsm(machine: Machine, program: Path, options: tuple[str, ...]) -> None:
    java = [str(find_jdk() / "bin" / "java"), *QUICK_START, *options]
    command = [*java, "--module-path", f"{program}:{jar_path()}", "--module", "app/app.Main"]

    ran = subprocess.run(command, env=machine.environment, input="", capture_output=True, text=True)

    assert ran.returncode == 0, ran.stderr
    assert ran.stdout.splitlines() == PRINTED


def test_a_module_cannot_import_an_internal_class(tmp_path: Path) -> None:
    module = tmp_path / "module-info.java"
    module.write_text("module app { requires com.amazonaws.cloudhsm.jce; }", encoding="utf-8")
    source = tmp_path / "Main.java"
    source.write_text("package app; class Main { io.hsmbridge.engine.Engine engine; }", encoding="utf-8")
    javac = [str(find_jdk() / "bin" / "javac"), *for_tool(*QUICK_START), "-XDrawDiagnostics"]
    command = [*javac, "--module-path", str(jar_path()), "-d", str(tmp_path / "out"), str(module), str(source)]

    ran = subprocess.run(command, capture_output=True, text=True)

    assert "compiler.err.package.not.visible: io.hsmbridge.engine" in ran.stderr
