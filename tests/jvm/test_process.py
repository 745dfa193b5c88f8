"""Signals and forks of Python programs that have a JVM: they end as others do, and no child hangs."""

import signal
import subprocess
import sys
from collections.abc import Mapping
from pathlib import Path

import pytest

from jvm.conftest import Runner, default_signals

PROGRAM = """
import atexit, signal, sys, threading, time
atexit.register(print, "atexit")
import jpype
from bridge.jvm import start
{before}
provider = start(jvm_options=["-Xmx64m"])
Thread, Executors = jpype.JClass("java.lang.Thread"), jpype.JClass("java.util.concurrent.Executors")
def generate():
    generator = jpype.JClass("javax.crypto.KeyGenerator").getInstance("AES", provider)
    generator.init(256)
    while True:
        generator.generateKey()
print("ready", flush=True)
try:
    {body}
finally:
    print("finally")
"""


def ended(environment: Mapping[str, str], number: signal.Signals, body: str, before: str = "") -> tuple[int, list[str]]:
    """Send a signal to a program when it is ready; return its exit code and what it printed after that."""
    program = PROGRAM.format(body=body, before=before)
    with subprocess.Popen(
        [sys.executable, "-c", program],
        env=environment,
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
        text=True,
        preexec_fn=default_signals,
    ) as process:
        assert process.stdout is not None
        assert process.stdout.readline() == "ready\n", process.communicate()
        with pytest.raises(subprocess.TimeoutExpired):
            process.wait(0.3)
        process.send_signal(number)
        try:
            output, errors = process.communicate(timeout=30)
        except subprocess.TimeoutExpired:
            process.kill()
            raise
    assert "Error" not in errors
    return process.returncode, output.split()


@pytest.mark.parametrize(
    ("body", "number", "code"),
    [
        ("time.sleep(60)", signal.SIGTERM, 128 + signal.SIGTERM),
        ("Thread.sleep(60_000)", signal.SIGINT, -signal.SIGINT),
        ("generate()", signal.SIGINT, -signal.SIGINT),
    ],
)
def test_a_signal_ends_a_program_with_its_cleaning_up(
    runner: Runner, body: str, number: signal.Signals, code: int
) -> None:
    """The tests below send the other signal while Python or Java sleeps."""
    assert ended(runner.environment, number, body) == (code, ["finally", "atexit"])


def test_so_does_one_that_does_not_wake_python(runner: Runner) -> None:
    """A worker of a pool gets it now and then just before it waits for a lock, which it would then do for ever."""
    before = """
other = threading.Timer(0.2, lambda: signal.pthread_kill(threading.get_ident(), signal.SIGTERM))
signal.signal(signal.SIGUSR1, lambda *_: other.start())"""
    said = ended(runner.environment, signal.SIGUSR1, "threading.Event().wait()", before)
    assert said == (128 + signal.SIGTERM, ["finally", "atexit"])


def test_a_programs_own_handler_answers_while_java_waits(runner: Runner) -> None:
    own = 'signal.signal(signal.SIGTERM, lambda *_: (print("own"), sys.exit(7)))'
    assert ended(runner.environment, signal.SIGTERM, "Thread.sleep(60_000)", own) == (7, ["own", "finally", "atexit"])


def test_what_a_program_does_in_java_after_ctrl_c_is_not_interrupted(runner: Runner) -> None:
    body = """
    try:
        time.sleep(60)
    except KeyboardInterrupt:
        Thread.sleep(300)
        print("slept")"""
    assert ended(runner.environment, signal.SIGINT, body) == (0, ["slept", "finally", "atexit"])


def test_threads_at_work_neither_crash_the_end_nor_keep_it(runner: Runner) -> None:
    task = 'jpype.JProxy("java.lang.Runnable", dict=dict(run=generate))'
    body = f"""
    Executors.newFixedThreadPool(2).submit({task})
    threading.Thread(target=generate, daemon=True).start()
    time.sleep(60)"""
    code, said = ended(runner.environment, signal.SIGINT, body)
    assert (code, said[0]) == (128 + signal.SIGINT, "finally")


def test_a_signal_ends_a_program_whose_java_threads_go_on(runner: Runner) -> None:
    code, said = ended(runner.environment, signal.SIGTERM, "Executors.newFixedThreadPool(1).submit(Thread())")
    assert (code, said) == (128 + signal.SIGTERM, ["finally"])


LATE = """
import atexit, os, signal, threading, time
def signalled(name):
    os.kill(os.getpid(), signal.SIGTERM)
    time.sleep({seconds})
    print(name, flush=True)
atexit.register(signalled, "after the JVM")
import bridge.jvm.signals
bridge.jvm.signals._GRACE_SECONDS = {patience}
atexit.register(signalled, "before the JVM")
bridge.jvm.start()
atexit.register(signalled, "first")
threading._register_atexit(signalled, "threads")
"""


def test_sigterm_lets_a_program_finish_that_is_ending_already(runner: Runner) -> None:
    """So a pool of processes ends its workers."""
    run = runner.run([sys.executable, "-c", LATE.format(seconds=0.1, patience=50)], None)
    assert (run.returncode, run.stdout, run.stderr) == (0, "threads\nfirst\nbefore the JVM\nafter the JVM\n", "")


@pytest.mark.parametrize("hanging", ["first", "after the JVM"])
def test_sigterm_ends_a_program_whose_cleaning_up_hangs(runner: Runner, hanging: str) -> None:
    program = LATE.format(seconds=50, patience=0.2).replace("os.kill", f"if name != {hanging!r}: return\n    os.kill")
    run = runner.run([sys.executable, "-c", program], None)
    assert (run.returncode, run.stdout, run.stderr) == (128 + signal.SIGTERM, "", "")


FORKS = """
import multiprocessing, os, sys, time
import jpype
from bridge.engine import HsmError
from bridge.jvm import start

def use(queue):
    try:
        queue.put(str(start().getName()))
    except HsmError as error:
        queue.put(error.code.name)

def use_old(queue):
    try:
        queue.put(str(provider.getName()))
    except jpype.JVMNotRunning as error:
        queue.put(str(error))

def told(kind, target):
    context = multiprocessing.get_context(kind)
    queue = context.Queue()
    process = context.Process(target=target, args=[queue])
    process.start()
    print(queue.get(timeout=20))
    process.join(20)
    assert process.exitcode == 0, process.exitcode

if __name__ == "__main__":
    told("fork", use)
    provider = start()
    told("fork", use)
    told("fork", use_old)
    told("spawn", use)
    idle = multiprocessing.get_context("fork").Process(target=time.sleep, args=[60])
    idle.start()
    idle.terminate()
    idle.join(20)
    print(idle.exitcode, provider.getName())
"""


def test_a_fork_is_told_to_start_a_process_of_its_own(runner: Runner, tmp_path: Path) -> None:
    (tmp_path / "forks.py").write_text(FORKS)
    run = runner.run([sys.executable, "-W", "ignore", str(tmp_path / "forks.py")], None)
    before, refused, old, spawned, last = run.stdout.splitlines()
    assert (before, refused, spawned) == ("CloudHSM", "ACTION_PROHIBITED", "CloudHSM"), run.stderr
    assert old.startswith("A JVM does not survive a fork")
    assert last == f"{-signal.SIGTERM} CloudHSM"


def test_forks_do_not_hang_while_java_is_busy(runner: Runner) -> None:
    program = PROGRAM.format(
        before="import os",
        body="""
    for _ in range(2):
        threading.Thread(target=generate, daemon=True).start()
    time.sleep(0.2)
    for _ in range(20):
        if not os.fork():
            try:
                generate()
            except jpype.JVMNotRunning:
                os._exit(7)
        assert os.waitstatus_to_exitcode(os.wait()[1]) == 7
    print("refused", flush=True)
    os._exit(0)""",
    )
    run = runner.run([sys.executable, "-W", "ignore", "-c", program], None)
    assert (run.stdout.split(), run.returncode) == (["ready", "refused"], 0), run.stderr


MANY_FILES = """
import os, resource
resource.setrlimit(resource.RLIMIT_NOFILE, (1300, 1300))
files = [os.open(os.devnull, os.O_RDONLY) for _ in range(1100)]"""


def test_a_signal_ends_a_program_with_many_open_files(runner: Runner) -> None:
    said = ended(runner.environment, signal.SIGTERM, "Thread.sleep(60_000)", MANY_FILES)
    assert said == (128 + signal.SIGTERM, ["finally", "atexit"])


def test_a_program_ends_quietly_with_all_the_files_that_it_may_open(runner: Runner) -> None:
    body = "while True: os.dup(0)\nexcept OSError: pass"
    run = runner.run([sys.executable, "-c", PROGRAM.format(before=MANY_FILES, body=body)], None)
    assert (run.returncode, run.stdout.split(), run.stderr) == (0, ["ready", "finally", "atexit"], "")


def test_a_program_can_shut_the_jvm_down(runner: Runner) -> None:
    body = """
    jpype.shutdownJVM()
    bridge.jvm.stop()
    start()
except bridge.engine.HsmError as error:
    print(error.code.name, error)"""
    run = runner.run([sys.executable, "-c", PROGRAM.format(before="import bridge.jvm", body=body)], None)
    assert (run.returncode, run.stderr) == (0, "")
    assert "ACTION_PROHIBITED The JVM was shut down" in run.stdout


POOL = """
import multiprocessing
import jpype
from bridge.engine import HsmError
from bridge.jvm import start

def generate(bits):
    provider = start()
    generator = jpype.JClass("javax.crypto.KeyGenerator").getInstance("AES", provider)
    generator.init(bits)
    generator.generateKey()

if __name__ == "__main__":
    with multiprocessing.get_context("forkserver").Pool(1) as pool:
        for call in (start, (None, "alice", "a-wrong-one")), (generate, [7]):
            try:
                pool.apply_async(*call).get(50)
            except HsmError as error:
                print(error.code.name, error)
"""


def test_refusals_and_java_exceptions_get_from_a_worker_to_its_pool(runner: Runner, tmp_path: Path) -> None:
    (tmp_path / "pool.py").write_text(POOL)
    run = runner.run([sys.executable, str(tmp_path / "pool.py")], None)
    assert (run.returncode, run.stderr) == (0, "")
    refusal, exception = run.stdout.splitlines()
    assert refusal.startswith("PIN_INCORRECT ")
    assert " java.security.InvalidParameterException: A key size is" in exception
