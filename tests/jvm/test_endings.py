"""A program run by ``hsmbridge java`` cannot be told from one run by ``java``, except that the HSM is there."""

import re
import signal
import subprocess
import time
import zipfile
from dataclasses import replace
from pathlib import Path

import pytest
from forking import run
from short_lived import QUICK_START, for_tool

from bridge.jvm.jdk import release
from jvm.conftest import SOURCES, Runner

ENDINGS = ["exit", "late-failure", "handler", "self input deep hook thread-throws"]


def assert_same(runner: Runner, *arguments: str, cwd: Path | None = None) -> None:
    """Run a command line both ways and compare exit code and both streams."""
    plain = runner.java(*QUICK_START, *arguments, cwd=cwd)
    hosted = runner.bridge("java", *QUICK_START, *arguments, cwd=cwd)
    assert (hosted.returncode, hosted.stdout) == (plain.returncode, plain.stdout)
    assert _without_frame_sizes(hosted.stderr) == _without_frame_sizes(plain.stderr)


def _without_frame_sizes(text: str) -> str:
    return re.sub(r"0x[0-9a-f]{8,}", "0x", text)


@pytest.mark.parametrize("ending", ENDINGS)
def test_a_program_ends_as_under_plain_java(runner: Runner, classes: Path, ending: str) -> None:
    assert_same(runner, "-cp", str(classes), "Ending", *ending.split())


def test_a_jar_runs_with_its_arguments(runner: Runner, classes: Path, tmp_path: Path) -> None:
    jar = tmp_path / "app.jar"
    with zipfile.ZipFile(jar, "w") as archive:
        archive.writestr("META-INF/MANIFEST.MF", "Main-Class: Ending\n")
        archive.write(classes / "Ending.class", "Ending.class")
    assert_same(runner, "-jar", str(jar), "one", "--two", "-J3")


def test_a_source_file_runs(runner: Runner) -> None:
    assert_same(runner, str(SOURCES / "Ending.java"), "from source")


def test_options_and_an_argument_file_reach_the_jvm(runner: Runner, classes: Path, tmp_path: Path) -> None:
    (tmp_path / "options").write_text(f"# comment\n-Dgreeting='good day' -cp\n\"{classes}\"\nEnding self\n")
    assert_same(runner, "-Xmx64m", "-ea", "@options", cwd=tmp_path)


@pytest.mark.parametrize(
    "arguments",
    [
        [],
        ["-jar", "missing.jar"],
        ["Missing"],
        ["-unknown", "Ending"],
        ["@missing"],
    ],
    ids=" ".join,
)
def test_wrong_command_lines_get_javas_own_words(runner: Runner, arguments: list[str]) -> None:
    assert_same(runner, *arguments)


def test_why_no_jvm_could_be_made_is_said(runner: Runner) -> None:
    run = runner.bridge("java", "-Djava.system.class.loader=Mine", "-cp", "\N{GRINNING FACE}", "Ending")
    assert (run.returncode, run.stdout) == (1, "")
    why, *javas_words = run.stderr.splitlines()
    assert why.startswith("hsmbridge: ")
    assert "non ascii characters in the classpath" in why
    assert javas_words[0] == "Error: Could not create the Java Virtual Machine."


def test_nothing_needs_unsafe_access_to_memory(runner: Runner, classes: Path) -> None:
    """JDK 23 and newer can deny it; in an older one, the module is left out."""
    denied = "--sun-misc-unsafe-memory-access=deny" if release(runner.jdk) >= 23 else "--limit-modules=java.se"
    strict = replace(runner, environment={**runner.environment, "_JAVA_OPTIONS": denied})
    ran = strict.bridge("java", *QUICK_START, "-cp", str(classes), "Ending", "hook")
    assert (ran.returncode, ran.stdout) == (0, "hook\n"), ran.stderr
    ran = run(["-c", "import bridge.jvm; print(bridge.jvm.start().getName())"], strict.environment)
    assert ran.stdout == "CloudHSM\n", ran.stderr


def test_the_jdks_packages_stay_closed_to_a_program(runner: Runner, classes: Path) -> None:
    assert_same(runner, "-cp", str(classes), "Ending", "open")


def test_a_refused_login_ends_in_order_after_python_has_grown(runner: Runner) -> None:
    """When Python has taken memory from malloc, JPype has the JVM collect garbage too, up to Python's last moments."""
    program = (
        "import atexit, bridge.cli; grown = []\n"
        "atexit.register(lambda: grown.extend(bytearray(1 << 16) for _ in range(1 << 10)))\n"
        "bridge.cli.main()"
    )
    ran = run(["-c", program, "java", *QUICK_START, "Ending"], {**runner.environment, "HSM_PASSWORD": "a-wrong-one"})
    assert (ran.returncode, ran.stdout) == (1, "")
    assert re.fullmatch("hsmbridge: Wrong password.*\n", ran.stderr)


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGHUP], ids=lambda s: s.name)
def test_a_signal_runs_the_hooks_and_gives_javas_exit_code(
    runner: Runner, classes: Path, number: signal.Signals
) -> None:
    with runner.start("java", *QUICK_START, "-cp", str(classes), "Ending", "wait") as process:
        assert process.stdout is not None
        assert process.stdout.readline() == "ready\n"
        process.send_signal(number)
        output, errors = process.communicate(timeout=30)
    assert (process.returncode, output, errors) == (128 + number, "hook\n", "")


def test_a_signal_while_eight_threads_sign_ends_the_process_at_once(runner: Runner, classes: Path) -> None:
    with runner.start("java", "-cp", str(classes), "Ending", "storm") as process:
        assert process.stdout is not None
        assert process.stdout.readline() == "ready\n"
        time.sleep(0.2)
        process.send_signal(signal.SIGTERM)
        output, errors = process.communicate(timeout=30)
    assert (process.returncode, output, errors) == (128 + signal.SIGTERM, "", "")


def test_a_module_that_requires_the_provider_runs(runner: Runner, tmp_path: Path) -> None:
    source = tmp_path / "source"
    (source / "app").mkdir(parents=True)
    (source / "module-info.java").write_text("module app { requires com.amazonaws.cloudhsm.jce; }")
    (source / "app" / "Main.java").write_text(
        "package app; public class Main { public static void main(String[] args) throws Exception {"
        " System.out.println(com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider.class.getModule());"
        ' System.out.println(java.security.KeyStore.getInstance("CloudHSM").getProvider().getName()); } }'
    )
    from bridge.jvm import jar_path

    files = [str(source / "module-info.java"), str(source / "app" / "Main.java")]
    javac = [
        str(runner.jdk / "bin" / "javac"),
        *for_tool(*QUICK_START),
        "-nowarn",
        "-p",
        str(jar_path()),
        "-d",
        str(tmp_path / "out"),
    ]
    subprocess.run([*javac, *files], check=True, capture_output=True)
    run = runner.bridge("java", *QUICK_START, "-p", str(tmp_path / "out"), "-m", "app/app.Main")
    assert (run.stdout, run.returncode) == ("module com.amazonaws.cloudhsm.jce\nCloudHSM\n", 0), run.stderr
