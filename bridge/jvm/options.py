"""Reads a command line as the ``java`` launcher does (see the JDK's man page of ``java``)."""

from __future__ import annotations

import os
import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from enum import IntEnum
from pathlib import Path

from bridge.text import decoded, file_bytes


class Mode(IntEnum):
    """How the command line names the program; the numbers are those of ``sun.launcher.LauncherHelper``."""

    CLASS = 1
    JAR = 2
    MODULE = 3
    SOURCE = 4


@dataclass
class Command:
    """A command line of ``java``.

    Attributes:
        options: options of the JVM, one string each, as for the JNI invocation interface.
        classpath: entries of the class path, wildcards expanded; None if the command line has none.
        mode: how the command line names the program.
        program: main class, jar, ``module[/class]`` or source file; empty if there is none.
        arguments: the program's own.
        informational: whether ``java`` would print something and end without running a program.
    """

    options: list[str] = field(default_factory=list)
    classpath: list[str] | None = None
    mode: Mode = Mode.CLASS
    program: str = ""
    arguments: list[str] = field(default_factory=list)
    informational: bool = False


_CLASS_PATH = {"-cp", "-classpath", "--class-path"}
_MODULE = {"-m", "--module"}
_SHORT = {"-p": "--module-path"}
_WITH_VALUE = {
    "--add-exports", "--add-modules", "--add-opens", "--add-reads", "--enable-native-access", "--limit-modules",
    "--module-path", "--patch-module", "--upgrade-module-path",
}  # fmt: skip
_INFORMATIONAL = {
    "-?", "-h", "-help", "--help", "-X", "--help-extra", "-version", "--version", "-fullversion", "--full-version",
    "--list-modules", "-d", "--describe-module", "--validate-modules", "--dry-run",
}  # fmt: skip
_IGNORED = {"-server", "-client", "-Xdiag", "-jre-restrict-search", "-no-jre-restrict-search"}


def parse(arguments: Sequence[str], environment: Mapping[str, str]) -> Command:
    """Read what follows ``java`` on a command line, and the variables ``JDK_JAVA_OPTIONS`` and ``CLASSPATH``.

    ``@file`` arguments before the program are expanded. Raises ValueError if an option lacks its value, or such a file
    is missing.
    """
    command = Command()
    waiting = _split(environment.get("JDK_JAVA_OPTIONS", "")) + list(arguments)
    while waiting:
        argument = waiting.pop(0)
        if argument.startswith("@"):
            try:
                waiting[:0] = _split(decoded(file_bytes(Path(argument[1:]))))
            except OSError as error:
                raise ValueError(f"the argument file {argument[1:]} cannot be read") from error
        elif not argument.startswith("-"):
            if argument.endswith(".java") and Path(argument).is_file():
                command.mode = Mode.SOURCE
            command.program, command.arguments = argument, waiting
            break
        elif argument == "-jar" or argument in _MODULE or argument.startswith("--module="):
            _, equals, value = argument.partition("=")
            command.mode = Mode.JAR if argument == "-jar" else Mode.MODULE
            command.program = value if equals else _value(argument, waiting)
            command.arguments = waiting
            break
        else:
            _option(command, argument, waiting)
    if command.mode is Mode.JAR:
        command.classpath = [command.program]
    elif command.classpath is None and command.mode is not Mode.MODULE:
        command.classpath = expand_class_path(environment.get("CLASSPATH") or ".")
    return command


def parse_jvm_options(arguments: Sequence[str]) -> Command:
    """Read the options that tools such as keytool pass to the JVM, without their ``-J``; there is no program."""
    command = Command()
    waiting = list(arguments)
    while waiting:
        _option(command, waiting.pop(0), waiting)
    return command


def expand_class_path(path: str) -> list[str]:
    """Split a class path and expand ``folder/*`` to the jars of the folder, as the launcher does."""
    entries = []
    for entry in path.split(os.pathsep):
        if entry == "*" or entry.endswith(os.sep + "*"):
            folder = Path(entry[:-1] or ".")
            entries += sorted(str(jar) for jar in folder.glob("*") if jar.suffix in (".jar", ".JAR"))
        else:
            entries.append(entry or ".")
    return entries


def _option(command: Command, argument: str, waiting: list[str]) -> None:
    argument = _SHORT.get(argument, argument)
    name, equals, value = argument.partition("=")
    if argument in _CLASS_PATH or (equals and name == "--class-path"):
        command.classpath = expand_class_path(value if equals else _value(argument, waiting))
    elif argument in _WITH_VALUE:
        command.options.append(f"{argument}={_value(argument, waiting)}")
    elif argument in _INFORMATIONAL or name == "--describe-module" or argument.startswith("-XshowSettings:"):
        command.informational = True
    elif argument == "--source" or name == "--source":
        command.options.append(f"-Djdk.internal.javac.source={value if equals else _value(argument, waiting)}")
        command.mode = Mode.SOURCE
    elif argument not in _IGNORED:
        command.options.append(argument)


def _value(option: str, waiting: list[str]) -> str:
    if not waiting:
        raise ValueError(f"{option} needs a value")
    return waiting.pop(0)


def _split(text: str) -> list[str]:
    """Split an argument file: white space separates, quotes group, a backslash in quotes escapes, # comments."""
    return [_QUOTED.sub(_unquoted, word) for word in _WORD.findall(text) if not word.startswith("#")]


def _unquoted(found: re.Match[str]) -> str:
    return re.sub(r"\\(.?)", lambda escaped: _ESCAPES.get(escaped[1], escaped[1]), found[2], flags=re.DOTALL)


_QUOTED = re.compile(r"""(["'])((?:\\.?|(?!\1)[^\\])*)(?:\1|\Z)""", re.DOTALL)
_WORD = re.compile(r"""#[^\r\n]*|(?:"(?:\\.?|[^"\\])*(?:"|\Z)|'(?:\\.?|[^'\\])*(?:'|\Z)|[^\s"'])+""", re.DOTALL)
_ESCAPES = {"n": "\n", "r": "\r", "t": "\t", "f": "\f"}
