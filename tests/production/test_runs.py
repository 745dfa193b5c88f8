"""Which results belong to one run, and which replace an earlier one."""

import os
import subprocess
from pathlib import Path

import pytest

from bridge.locate.rules import RULES
from bridge.production.ancestors import Process, ancestors, find_process, from_ps, is_running
from bridge.production.runs import RUN_VARIABLES, origin_of
from support.needs import needs

MAVEN = "java org.codehaus.plexus.classworlds.launcher.Launcher test"
WORKER = "worker.org.gradle.process.internal.worker.GradleWorkerMain"


def origin(chain, folder="/project"):
    """Return the origin for processes that are written as ``PID COMMAND < PID COMMAND``, the program first."""
    lines = [text.split() for text in chain.split(" < ")]
    return origin_of([Process(int(pid), 0, "today", command) for pid, *command in lines], Path(folder))


@pytest.mark.parametrize(
    ("earlier", "later"),
    [
        (f"3 java -jar a.jar < 2 {MAVEN} < 1 -bash", f"5 java -jar a.jar < 4 /bin/sh -c java < 2 {MAVEN} < 1 -bash"),
        (f"3 java < 2 {MAVEN} -pl a < 1 sh all.sh", f"5 java < 4 {MAVEN} -pl b < 1 sh all.sh"),
        ("3 java A < 2 bash -eo pipefail all.sh", "5 java B < 4 timeout 9 java < 2 bash -eo pipefail all.sh"),
        ("3 java A < 2 sh a.sh < 1 make", "5 java B < 4 sh b.sh < 1 make"),
        ("3 java A < 1 python all.py", "5 java B < 4 sh -c java < 1 python all.py"),
        ("3 java A one < 1 -zsh", "4 java A two < 1 -zsh"),
        (f"3 java -jar a.jar < 2 {MAVEN} < 1 sh twice.sh", f"5 java -jar b.jar < 4 {MAVEN} < 1 sh twice.sh"),
        ("3 java A < 2 sh matrix.sh < 1 -zsh", "4 java A < 2 sh matrix.sh < 1 -zsh"),
        ("3 java A < 2 sh -c loop < 1 -zsh", "4 java A < 2 sh -c loop < 1 -zsh"),
    ],
)
def test_results_add_up(earlier, later):
    assert not origin(later).replaces(origin(earlier))


@pytest.mark.parametrize(
    ("earlier", "later"),
    [
        (f"3 java < 2 {MAVEN} < 1 -bash", f"5 java < 4 {MAVEN} -Dtest=One < 1 -bash"),
        ("3 java A < 2 timeout 9 java < 1 -zsh", "5 java A < 4 timeout 9 java < 1 -zsh"),
        ("3 java A < 2 sh all.sh < 1 bash --rcfile rc -i", "5 java B < 4 sh all.sh < 1 bash --rcfile rc -i"),
        ("3 java A < 1 -zsh", "4 java A < 1 -zsh"),
        ("3 java -javaagent:idea=4711 A < 1 idea", "4 java -javaagent:idea=4712 A < 1 idea"),
        ("3 java A < 1 -zsh", "4 java B < 2 -zsh"),
    ],
)
def test_a_later_result_replaces_the_earlier_one(earlier, later):
    assert origin(later).replaces(origin(earlier))


def test_the_same_command_in_another_folder_is_another_program():
    assert not origin("4 java A < 1 -zsh", "/other").replaces(origin("3 java A < 1 -zsh"))


def test_the_code_of_a_plain_program_is_what_its_command_names():
    code = origin("3 java -cp out:/lib/a.jar Main.java < 1 -zsh").code
    assert code == ["/project/out", "/lib/a.jar", "/project/Main.java"]


def test_a_task_of_gradle_replaces_its_own_result_once_its_code_has_changed(tmp_path):
    compiled = tmp_path / "classes" / "Signer.class"
    compiled.parent.mkdir()
    compiled.touch()
    (tmp_path / "options").write_text(f"-cp\n/gradle-worker.jar:{compiled.parent}\n")

    def worker(pid, task):
        options = f"-Dorg.gradle.internal.worker.tmpdir={task} @options"
        return origin(f"{pid} java {options} {WORKER} Executor{pid} < 1 java GradleDaemon", tmp_path)

    first = worker(2, "test")
    assert not worker(3, "test").replaces(first)

    os.utime(compiled, (1, 1))
    assert worker(4, "test").replaces(first)
    assert not worker(5, "integrationTest").replaces(first)


def test_a_jvm_passes_on_the_variables_that_name_a_run():
    beginnings = tuple(RULES["daemon.variables"].split(", "))
    assert [name for names in RUN_VARIABLES for name in names if not f"{name}=".startswith(beginnings)] == []


def test_the_ancestors_begin_with_the_parent():
    assert ancestors()[0].pid == os.getppid()


def test_a_process_runs_until_it_ends():
    with subprocess.Popen(["cat"], stdin=subprocess.PIPE) as child:
        identity = find_process(child.pid).identity
        assert is_running(identity)
        assert not is_running(f"{child.pid} yesterday")
    assert not is_running(identity)


@needs("ps")
def test_ps_describes_a_process_as_on_macos():
    with subprocess.Popen(["cat", "-u"], stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0) as child:
        child.stdin.write(b"x")
        child.stdout.read(1)
        process = from_ps(child.pid)
    assert process.parent == os.getpid()
    assert process.command == ["cat", "-u"]
