"""``hsmbridge java`` starts and ends a program as ``java`` does."""

import re
import signal
import time

import pytest

from bridge.jvm import jar_path
from bridge.jvm.jdk import release
from support.forking import run
from support.short_lived import QUICK_START
from support.waiting import PATIENCE


@pytest.mark.parametrize("ending", ["exit", "late-failure", "handler", "self input deep open hook thread-throws"])
def test_program_ends_as_under_plain_java(runner, classes, ending):
    runner.assert_same("-cp", str(classes), "Ending", *ending.split())


def test_source_file_runs(runner, tmp_path):
    (tmp_path / "Main.java").write_text(
        "class Main { public static void main(String[] a) { System.out.print(a[0]); } }"
    )
    assert runner.bridge("java", *QUICK_START, "Main.java", "ran", cwd=tmp_path).stdout == "ran"


@pytest.mark.parametrize("arguments", ["", "-jar missing.jar", "Missing", "-unknown Ending", "@missing"])
def test_wrong_command_line_gets_the_message_of_java(runner, arguments):
    runner.assert_same(*arguments.split())


def test_failed_jvm_start_reports_the_reason(runner):
    run = runner.bridge("java", "-Djava.system.class.loader=Mine", "-cp", "\N{GRINNING FACE}", "Ending")
    assert run.returncode == 1
    assert run.stdout == ""
    reason, *java_lines = run.stderr.splitlines()
    assert reason.startswith("hsmbridge: ")
    assert "non ascii characters in the classpath" in reason
    assert java_lines[0] == "Error: Could not create the Java Virtual Machine."


def test_unsafe_memory_access_is_not_needed(runner, classes):
    """JDK 23 and newer can deny it; in an older one, the module is left out."""
    denied = "--sun-misc-unsafe-memory-access=deny" if release(runner.jdk) >= 23 else "--limit-modules=java.se"
    strict = runner.with_variables(_JAVA_OPTIONS=denied)
    ran = strict.bridge("java", *QUICK_START, "-cp", str(classes), "Ending", "hook")
    assert ran.returncode == 0, ran.stderr
    assert ran.stdout == "hook\n", ran.stderr
    assert strict.python("import bridge.jvm; print(bridge.jvm.start().getName())").stdout == "CloudHSM\n"


def test_refused_login_exits_cleanly_after_python_has_grown(runner):
    """When Python has taken memory from malloc, JPype has the JVM collect garbage too, up to Python's last moments."""
    program = (
        "import atexit, bridge.cli; grown = []\n"
        "atexit.register(lambda: grown.extend(bytearray(1 << 16) for _ in range(1 << 10)))\n"
        "bridge.cli.main()"
    )
    ran = run(["-c", program, "java", *QUICK_START, "Ending"], {**runner.environment, "HSM_PASSWORD": "a-wrong-one"})
    assert ran.returncode == 1
    assert ran.stdout == ""
    assert re.fullmatch("hsmbridge: Wrong password.*\n", ran.stderr)


@pytest.mark.parametrize(
    ("number", "work"), [(signal.SIGINT, "wait"), (signal.SIGHUP, "wait"), (signal.SIGTERM, "storm")]
)
def test_signal_runs_the_hooks_and_sets_the_exit_code(runner, classes, number, work):
    """In a storm, eight threads sign."""
    with runner.start("-m", "bridge.cli", "java", *QUICK_START, "-cp", str(classes), "Ending", "hook", work) as started:
        process, output = started
        assert output.readline() == "ready\n"
        time.sleep(0.1)
        process.send_signal(number)
        assert process.wait(PATIENCE) == 128 + number
        assert output.read() == "hook\n"


def test_module_that_requires_the_provider_runs(runner, tmp_path):
    main = """package app; public class Main { public static void main(String[] args) throws Exception {
      System.out.println(com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider.class.getModule());
      System.out.println(java.security.KeyStore.getInstance("CloudHSM").getProvider().getName()); } }"""
    sources = {"module-info.java": "module app { requires com.amazonaws.cloudhsm.jce; }", "Main.java": main}
    runner.compile(tmp_path, sources, "-nowarn", "-p", str(jar_path()), "-d", "out")
    ran = runner.bridge("java", *QUICK_START, "-p", "out", "-m", "app/app.Main", cwd=tmp_path)
    assert ran.stdout == "module com.amazonaws.cloudhsm.jce\nCloudHSM\n", ran.stderr
    assert ran.returncode == 0, ran.stderr
