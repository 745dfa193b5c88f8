"""Tell which run of tests a program belongs to, so that a report's file adds up one run and forgets the earlier ones.

A variable names the run, or else the processes above the program show it. Where they leave a doubt, results add up:
an old finding that stays does less harm than a new one that is lost.
"""

from __future__ import annotations

import hashlib
import itertools
import os
import re
from collections.abc import Iterable, Iterator, Sequence
from contextlib import suppress
from pathlib import Path
from typing import NamedTuple

from bridge.production.ancestors import Process
from bridge.text import file_bytes, setting

RUN = "HSMBRIDGE_RUN"

RUN_VARIABLES = (
    (RUN,),
    ("GITHUB_RUN_ID", "GITHUB_RUN_ATTEMPT"),
    ("CI_PIPELINE_ID",),  # GitLab
    ("BUILD_TAG",),  # Jenkins
)
"""The first group whose first variable is set names the run. The rule ``daemon.variables`` lets them through."""

_SHELLS = frozenset({"sh", "ash", "bash", "dash", "ksh", "zsh", "fish"})
_WRAPPERS = frozenset({"env", "flock", "nice", "nohup", "setsid", "stdbuf", "sudo", "time", "timeout", "xargs"})
_MAKES = frozenset({"make", "gmake"})
_SHELL_OPTIONS_WITH_VALUE = re.compile(r"[-+][a-zA-Z]*[oO]|--rcfile|--init-file|--init-command")

_MAVEN = frozenset({"org.codehaus.plexus.classworlds.launcher.Launcher", "org.apache.maven.wrapper.MavenWrapperMain"})
_GRADLE_WORKER = "worker.org.gradle.process.internal.worker.GradleWorkerMain"
_GRADLE_TASK = "-Dorg.gradle.internal.worker.tmpdir="
_AGENTS = ("-javaagent:", "-agentlib:")  # IDEs give them a new port each time
_CODE_OPTIONS = frozenset({"-cp", "-classpath", "--class-path", "-jar"})
_COMPILED = ("target/classes", "target/test-classes", "build/classes/*/main", "build/classes/*/test")


class Origin(NamedTuple):
    """Where a result comes from. Only ``run`` is set if a variable names the run.

    Attributes:
        run: its name, or the identity of the process that stands for it.
        program: equal for two launches of the same program, Maven module or Gradle task.
        launch: equal for the forks of one launch, and for all that one script starts.
        code: the files and folders of the program's code, as far as they are known.
    """

    run: str
    program: str = ""
    launch: str = ""
    code: Sequence[str] = ()

    def replaces(self, earlier: Origin) -> bool:
        """Return whether a result that was there before this program began is obsolete."""
        return self.run != earlier.run or (self.program == earlier.program and self.launch != earlier.launch)


def named_run() -> str:
    """Return the run that the environment names, such as ``CI_PIPELINE_ID=7``; empty if it names none."""
    for names in RUN_VARIABLES:
        if setting(names[0]).strip():
            return " ".join(f"{name}={setting(name).strip()}" for name in names)
    return ""


def origin_of(processes: Sequence[Process], folder: Path) -> Origin:
    """Return the origin of a program that works in a folder, from its process and those above it."""
    if not processes:
        return Origin("an unknown process")

    program = processes[0]
    launchers = list(itertools.takewhile(_only_launches, processes[1:]))
    builds = [process for process in (program, *launchers) if _is_build(process)]
    if builds:
        owner = builds[-1]
    else:
        # The process above the launchers may start many runs: a terminal's shell, an IDE, Gradle's daemon.
        above_launchers = min(len(launchers) + 1, len(processes) - 1)
        owner = processes[above_launchers]
    run = f"process {owner.identity}"

    # A script that repeats a command may give it other variables or files each time, so those results add up.
    launch = (program, *launchers)[-1].identity

    code = [str(path) for pattern in _COMPILED for path in folder.glob(pattern)]
    maven = next(filter(_is_maven, builds), None)
    if maven is not None:
        return Origin(run, _digest([folder, *maven.command]), launch, code)
    if _GRADLE_WORKER in program.command:
        task, task_launch = _gradle_task(program, folder)
        return Origin(run, task, task_launch, code)

    words = [word for word in program.command if not word.startswith(_AGENTS)]
    code += [str(folder / path) for path in _named_code(words)]
    return Origin(run, _digest([folder, *words]), launch, code)


def _named_code(command: Sequence[str]) -> Iterator[str]:
    """Yield the source files, jars and folders of classes that a command of ``java`` names."""
    for option, word in itertools.pairwise(command):
        if option in _CODE_OPTIONS:
            yield from filter(None, word.split(":"))
        elif word.endswith(".java"):
            yield word


def _only_launches(process: Process) -> bool:
    """Return whether a process runs its commands and then ends."""
    return process.name in _WRAPPERS or _is_build(process) or bool(_shell_operand(process))


def _is_build(process: Process) -> bool:
    return process.name in _MAKES or _is_maven(process) or _shell_operand(process) not in ("", "-c")


def _is_maven(process: Process) -> bool:
    # Maven's daemon has the same main class.
    is_daemon = any(word.startswith("-Dmvnd.") for word in process.command)
    return not is_daemon and not _MAVEN.isdisjoint(process.command)


def _shell_operand(process: Process) -> str:
    """Return a shell's script, or ``-c`` if its commands are an argument; empty for any other process."""
    if process.name not in _SHELLS:
        return ""

    words = iter(process.command[1:])
    for word in words:
        if re.fullmatch(r"-[a-zA-Z]*c[a-zA-Z]*", word):
            return "-c"
        if _SHELL_OPTIONS_WITH_VALUE.fullmatch(word):
            next(words, None)
        elif not word.startswith(("-", "+")):
            return word
    return ""


def _gradle_task(worker: Process, folder: Path) -> tuple[str, str]:
    """Return the program and the launch of a worker of Gradle.

    Nothing tells the next fork of a task from the first of its next launch, except that the code has changed.
    """
    class_path = []
    for word in worker.command:
        if word.startswith("@"):
            class_path += _paths_in(folder / word[1:])

    task = [word for word in worker.command if word.startswith(_GRADLE_TASK)] or class_path
    versions = [f"{file} {changed}" for file, changed in sorted(code_files(class_path))]
    return _digest([folder, *task]), _digest(versions)


def _paths_in(argument_file: Path) -> list[str]:
    """Return the entries of the class path and the module path in a file of arguments for ``java``."""
    try:
        text = os.fsdecode(file_bytes(argument_file))
    except OSError:
        return []

    paths = []
    for line in text.splitlines():
        paths += [path for path in line.strip('"').split(":") if os.path.isabs(path)]
    return paths


def code_files(paths: Iterable[str]) -> Iterator[tuple[str, float]]:
    """Yield these files, and the class files in these folders, each with the time of its last change."""
    for path in paths:
        with suppress(OSError, ValueError):
            files: Iterable[Path] = [Path(path)]
            if os.path.isdir(path):
                files = Path(path).rglob("*.class")
            for file in files:
                yield str(file), file.stat().st_mtime


def _digest(words: Iterable[object]) -> str:
    text = "\0".join(map(str, words))
    return hashlib.sha256(os.fsencode(text)).hexdigest()[:16]
