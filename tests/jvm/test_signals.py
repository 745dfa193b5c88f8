"""Signals and forks in Python programs that have a JVM."""

import signal
import sys
import time
from subprocess import PIPE, CompletedProcess, Popen

import pytest

from support.jvm.runner import Runner, default_signals
from support.waiting import PATIENCE

PROGRAM = """
import atexit, os, signal, sys, threading, time
atexit.register(print, "atexit")
import jpype
from bridge.jvm import start
{before}
provider = start(jvm_options=["-Xmx64m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"])
Thread, Executors = jpype.JClass("java.lang.Thread"), jpype.JClass("java.util.concurrent.Executors")
busy = threading.Semaphore(0)
def generate():
    generator = jpype.JClass("javax.crypto.KeyGenerator").getInstance("AES", provider)
    generator.init(256)
    generator.generateKey()
    busy.release()  # only now may the next thread start: see the docstring of start()
    while True:
        generator.generateKey()
def ready():
    os.write(1, b"ready\\n")
try:
    {body}
finally:
    print("finally")
"""


def signal_program(runner: Runner, number: int, body: str, before: str = "") -> tuple[int, list[str]]:
    """Send a signal to a program once its body has called ``ready()``; return its exit code and its later output."""
    command = [sys.executable, "-c", PROGRAM.format(body=body, before=before)]
    with Popen(
        command, env=runner.environment, stdout=PIPE, stderr=PIPE, text=True, preexec_fn=default_signals
    ) as child:
        try:
            assert child.stdout.readline() == "ready\n", child.communicate()
            time.sleep(0.3)  # lets the signal meet the body's next call; the result is the same if it comes earlier
            child.send_signal(number)
            output, errors = child.communicate(timeout=PATIENCE)
        finally:
            child.kill()
    assert "Error" not in errors
    return child.returncode, output.split()


def run_python(runner: Runner, program: str) -> CompletedProcess[str]:
    """Not a fork, because the end of the interpreter is the subject."""
    return runner.run([sys.executable, "-W", "ignore::DeprecationWarning", "-c", program], None)


MANY_FILES = """
import os, resource
resource.setrlimit(resource.RLIMIT_NOFILE, (1300, 1300))
files = [os.open(os.devnull, os.O_RDONLY) for _ in range(1100)]"""
# A pool's worker can get the signal just before it waits for a lock, so that the signal does not wake it.
TO_OTHER_THREAD = """
other = threading.Timer(0.2, lambda: signal.pthread_kill(threading.get_ident(), signal.SIGTERM))
signal.signal(signal.SIGUSR1, lambda *_: other.start())"""
# What JPype does when Python happens to collect garbage in the watcher's thread.
COLLECTING_WATCHER = """
from bridge.jvm.signals import _Signals
interrupt = _Signals._interrupt_java
def interrupt_and_collect(*arguments, **options):
    interrupt(*arguments, **options)
    jpype.JClass("java.lang.System").gc()
_Signals._interrupt_java = interrupt_and_collect"""


@pytest.mark.parametrize(
    ("number", "body", "before", "code"),
    [
        pytest.param(signal.SIGINT, "ready(); Thread.sleep(600_000)", "", -signal.SIGINT, id="waiting in Java"),
        pytest.param(signal.SIGINT, "ready(); generate()", "", -signal.SIGINT, id="busy in Java"),
        pytest.param(signal.SIGTERM, "ready(); Thread.sleep(600_000)", MANY_FILES, 143, id="many open files"),
        pytest.param(
            signal.SIGTERM, "ready(); Thread.sleep(600_000)", COLLECTING_WATCHER, 143, id="collecting watcher"
        ),
        pytest.param(signal.SIGUSR1, "ready(); threading.Event().wait()", TO_OTHER_THREAD, 143, id="to another thread"),
    ],
)
def test_signal_ends_a_program_after_its_clean_up(runner, number, body, before, code):
    assert signal_program(runner, number, body, before) == (code, ["finally", "atexit"])


def test_own_handler_runs_while_java_waits(runner):
    own = 'signal.signal(signal.SIGTERM, lambda *_: (print("own"), sys.exit(7)))'
    body = "ready(); Thread.sleep(600_000)"
    assert signal_program(runner, signal.SIGTERM, body, own) == (7, ["own", "finally", "atexit"])


# As on a busy machine: the watcher sees the signal first, and acts only after the main thread has handled it.
LATE_WATCHER = """
from bridge.jvm.signals import _Signals
def delayed(method, seconds):
    return lambda *arguments, **options: (time.sleep(seconds), method(*arguments, **options))
_Signals._handle = delayed(_Signals._handle, 0.05)
_Signals._interrupt_java = delayed(_Signals._interrupt_java, 0.15)"""


@pytest.mark.parametrize(
    ("wait", "before"),
    [
        pytest.param("time.sleep(600)", "", id="waiting in Python"),
        pytest.param("time.sleep(600)", LATE_WATCHER, id="late watcher"),
        pytest.param('jpype.JClass("java.util.concurrent.locks.LockSupport").park()', "", id="parked in Java"),
    ],
)
def test_java_call_after_ctrl_c_is_not_interrupted(runner, wait, before):
    body = f"""
    try:
        ready()
        while True:
            {wait}
    except KeyboardInterrupt:
        Thread.sleep(300)
        print("slept")"""
    assert signal_program(runner, signal.SIGINT, body, before) == (0, ["slept", "finally", "atexit"])


def test_busy_threads_neither_crash_nor_delay_the_exit(runner):
    task = 'jpype.JProxy("java.lang.Runnable", dict=dict(run=generate))'
    body = f"""
    Executors.newFixedThreadPool(2).submit({task})
    busy.acquire()
    threading.Thread(target=generate, daemon=True).start()
    busy.acquire()
    ready()
    time.sleep(600)"""
    code, lines = signal_program(runner, signal.SIGINT, body)
    assert code == 128 + signal.SIGINT
    assert lines[0] == "finally"


def test_signal_ends_a_program_that_only_java_threads_keep_alive(runner):
    body = "Executors.newFixedThreadPool(1).submit(Thread()); ready()"
    code, lines = signal_program(runner, signal.SIGTERM, body)
    assert code == 128 + signal.SIGTERM
    assert lines == ["finally"]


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


def test_sigterm_lets_an_exiting_program_finish(runner):
    """This is how a process pool ends its workers."""
    run = run_python(runner, LATE.format(seconds=0.1, patience=50))
    assert run.returncode == 0, run.stderr
    assert run.stdout == "threads\nfirst\nbefore the JVM\nafter the JVM\n"
    assert run.stderr == ""


@pytest.mark.parametrize("hanging", ["first", "after the JVM"])
def test_sigterm_ends_a_program_whose_clean_up_hangs(runner, hanging):
    program = LATE.format(seconds=50, patience=0.2).replace("os.kill", f"if name != {hanging!r}: return\n    os.kill")
    run = run_python(runner, program)
    assert run.returncode == 128 + signal.SIGTERM
    assert run.stdout == ""
    assert run.stderr == ""


FORKS = """
import multiprocessing, os, sys, time
import jpype
from bridge.engine import HsmError
from bridge.jvm import start

def use(queue):
    try:
        queue.put(str(start(jvm_options=["-XX:TieredStopAtLevel=1"]).getName()))
    except HsmError as error:
        queue.put(error.code.name)

def use_old(queue):
    try:
        queue.put(str(provider.getName()))
    except jpype.JVMNotRunning as error:
        queue.put(str(error))

def show(kind, target):
    context = multiprocessing.get_context(kind)
    queue = context.Queue()
    process = context.Process(target=target, args=[queue])
    process.start()
    print(queue.get())
    process.join()
    assert process.exitcode == 0, process.exitcode

if __name__ == "__main__":
    show("fork", use)
    provider = start(jvm_options=["-XX:TieredStopAtLevel=1"])
    show("fork", use)
    show("fork", use_old)
    show("spawn", use)
    idle = multiprocessing.get_context("fork").Process(target=time.sleep, args=[60])
    idle.start()
    idle.terminate()
    idle.join()
    print(idle.exitcode, provider.getName())
"""


def test_fork_is_refused_and_spawn_works(runner, tmp_path):
    (tmp_path / "forks.py").write_text(FORKS)
    run = runner.run([sys.executable, "-W", "ignore", str(tmp_path / "forks.py")], None)
    before, refused, old, spawned, last = run.stdout.splitlines()
    assert before == "CloudHSM", run.stderr
    assert refused == "ACTION_PROHIBITED", run.stderr
    assert spawned == "CloudHSM", run.stderr
    assert old.startswith("A JVM does not survive a fork")
    assert last == f"{-signal.SIGTERM} CloudHSM"


def test_forks_do_not_hang_while_java_is_busy(runner):
    program = PROGRAM.format(
        before="",
        body="""
    for _ in range(2):
        threading.Thread(target=generate, daemon=True).start()
        busy.acquire()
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
    run = run_python(runner, program)
    assert run.stdout.split() == ["refused"], run.stderr
    assert run.returncode == 0, run.stderr


def test_program_exits_quietly_at_the_limit_of_open_files(runner):
    body = "while True: os.dup(0)\nexcept OSError: pass"
    run = run_python(runner, PROGRAM.format(before=MANY_FILES, body=body))
    assert run.returncode == 0, run.stderr
    assert run.stdout.split() == ["finally", "atexit"]
    assert run.stderr == ""


def test_start_after_a_shutdown_is_refused(runner):
    body = """
    jpype.shutdownJVM()
    bridge.jvm.stop()
    start()
except bridge.engine.HsmError as error:
    print(error.code.name, error)"""
    run = run_python(runner, PROGRAM.format(before="import bridge.jvm", body=body))
    assert run.returncode == 0, run.stderr
    assert run.stderr == ""
    assert "ACTION_PROHIBITED The JVM was shut down" in run.stdout


POOL = """
import multiprocessing
import jpype
from bridge.engine import HsmError
from bridge.jvm import start

def generate(bits):
    provider = start(jvm_options=["-XX:TieredStopAtLevel=1"])
    generator = jpype.JClass("javax.crypto.KeyGenerator").getInstance("AES", provider)
    generator.init(bits)
    generator.generateKey()

if __name__ == "__main__":
    with multiprocessing.get_context("forkserver").Pool(1) as pool:
        for call in (start, (None, "alice", "a-wrong-one")), (generate, [7]):
            try:
                pool.apply_async(*call).get()
            except HsmError as error:
                print(error.code.name, error)
"""


def test_errors_get_from_a_worker_to_its_pool(runner, tmp_path):
    (tmp_path / "pool.py").write_text(POOL)
    run = runner.run([sys.executable, str(tmp_path / "pool.py")], None)
    assert run.returncode == 0, run.stderr
    assert run.stderr == ""
    refusal, exception = run.stdout.splitlines()
    assert refusal.startswith("PIN_INCORRECT ")
    assert " java.security.InvalidParameterException: A key size is" in exception
