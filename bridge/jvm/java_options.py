"""Parse a command line as the ``java`` launcher does (see its man page)."""

from __future__ import annotations

import os
import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from enum import IntEnum
from pathlib import Path

from bridge.engine import HsmError, ReturnCode
from bridge.quoting import printable
from bridge.system.path_checks import is_file
from bridge.text import WrongEncoding, decode_text, file_bytes


class Mode(IntEnum):
    """The kind of program; the numbers are those of ``sun.launcher.LauncherHelper``."""

    CLASS = 1
    JAR = 2
    MODULE = 3
    SOURCE = 4


@dataclass
class Command:
    """A command line of ``java``."""

    options: list[str] = field(default_factory=list)  # of the JVM, one string each
    classpath: list[str] | None = None  # with wildcards expanded
    mode: Mode = Mode.CLASS
    program: str = ""  # main class, jar, module[/class] or source file
    arguments: list[str] = field(default_factory=list)
    informational: bool = False  # java only prints something
    dry_run: bool = False
    settings: str = ""  # the whole option -XshowSettings
    version: str = ""  # -showversion or --show-version


_SYNONYMS = {
    "-cp": "--class-path",
    "-classpath": "--class-path",
    "-m": "--module",
    "-p": "--module-path",
    "--show-module-resolution": "-Djdk.module.showModuleResolution=true",
    "-Xdiag": "-Dsun.java.launcher.diag=true",
    "-debug": "-Xdebug",
    "-noclassgc": "-Xnoclassgc",
    "-noverify": "-Xverify:none",
    "-verbosegc": "-verbose:gc",
    "-verify": "-Xverify:all",
    "-verifyremote": "-Xverify:remote",
    "-Xfuture": "-Xverify:all",
}
_WITH_VALUE = {
    "--add-exports",
    "--add-modules",
    "--add-opens",
    "--add-reads",
    "--enable-native-access",
    "--limit-modules",
    "--class-path",
    "--module",
    "--module-path",
    "--patch-module",
    "--source",
    "--upgrade-module-path",
}
_INFORMATIONAL = {
    "-?",
    "-h",
    "-help",
    "--help",
    "-X",
    "--help-extra",
    "-version",
    "--version",
    "-fullversion",
    "--full-version",
    "--list-modules",
    "-d",
    "--describe-module",
    "--validate-modules",
}
_IGNORED = {"-server", "-client", "-jre-restrict-search", "-no-jre-restrict-search", "--disable-@files"}


def parse(arguments: Sequence[str], environment: Mapping[str, str]) -> Command:
    """Parse arguments, ``@files``, ``JDK_JAVA_OPTIONS`` and ``CLASSPATH``.

    Raises:
        HsmError: ``ARGUMENTS_BAD`` if an argument file is in a wrong encoding.
        OSError: if an argument file cannot be read.
        ValueError: if an option lacks its value.
    """
    command = Command()
    preset = [_IN_VARIABLE.sub(r"\2", word) for word in _VARIABLE.findall(environment.get("JDK_JAVA_OPTIONS", ""))]
    words = _expand_files([*preset, *arguments], command)
    for word in words:
        if command.program:
            command.arguments.append(word)
        elif word.startswith("-"):
            _parse_option(command, word, words)
        else:
            command.program = word

    if command.mode is Mode.CLASS and command.program.endswith(".java") and is_file(Path(command.program)):
        command.mode = Mode.SOURCE
    if command.mode is Mode.JAR:
        command.classpath = [command.program]
    elif command.classpath is None and (command.mode is not Mode.MODULE or "CLASSPATH" in environment):
        command.classpath = expand_class_path(environment.get("CLASSPATH", ""))
    return command


def _expand_files(arguments: Sequence[str], command: Command) -> Iterator[str]:
    """Yield the arguments, with those of argument files until the command has its program."""
    for number, argument in enumerate(arguments):
        if command.program or "--disable-@files" in arguments[:number]:
            yield argument
        elif argument.startswith("--source "):  # the first line of a script is one argument
            yield from argument.split()
        elif re.match("@[^@]", argument):
            yield from _split(_file_text(Path(argument[1:])))
        else:
            yield argument.removeprefix("@")


def _file_text(file: Path) -> str:
    try:
        # As with the launcher, bytes that are not UTF-8 reach the JVM's options unchanged.
        return decode_text(file_bytes(file), "surrogateescape")
    except WrongEncoding as error:
        raise HsmError(ReturnCode.ARGUMENTS_BAD, f"{printable(file)} cannot be read: {error}.") from None


def parse_jvm_options(arguments: Sequence[str]) -> Command:
    """Parse the ``-J`` options of a tool such as keytool, without the ``-J``.

    Raises:
        ValueError: if an option lacks its value.
    """
    command = Command()
    words = iter(arguments)
    for word in words:
        _parse_option(command, word, words)
    return command


def expand_class_path(path: str) -> list[str]:
    """Split a class path and expand ``folder/*`` to the jars of the folder, as the launcher does."""
    entries = []
    for entry in path.split(os.pathsep):
        if entry == "*" or entry.endswith(("/*", os.sep + "*")):
            folder = Path(entry[:-1] or ".")
            entries += sorted(str(jar) for jar in folder.glob("*") if jar.suffix in (".jar", ".JAR"))
        else:
            entries.append(entry or ".")
    return entries


def _parse_option(command: Command, argument: str, words: Iterator[str]) -> None:
    argument = _SYNONYMS.get(argument, argument)
    argument = re.sub(r"^-(?=(?:ms|mx|ss)\d)", "-X", argument)  # -mx1g is the old form of -Xmx1g
    if argument in _WITH_VALUE:
        if (following := next(words, None)) is None:
            raise ValueError(f"{argument} needs a value")
        argument = f"{argument}={following}"

    name, _, value = argument.partition("=")
    if name in ("--class-path", "-Djava.class.path"):
        command.classpath = expand_class_path(value)
    elif name == "-jar":
        command.mode = Mode.JAR
    elif name == "--module":
        command.mode = Mode.MODULE
        command.program = value
    elif name == "--source":
        command.options.append(f"-Djdk.internal.javac.source={value}")
        command.mode = Mode.SOURCE
    elif name in _INFORMATIONAL:
        command.informational = True
    elif name == "--dry-run":
        command.dry_run = True
    elif name in ("-showversion", "--show-version"):
        command.version = name
    elif name.partition(":")[0] == "-XshowSettings":
        command.settings = name
    elif name not in _IGNORED and not name.startswith("-splash:"):
        command.options.append(argument)


def _split(text: str) -> list[str]:
    """Split an argument file: white space separates, quotes group, a backslash in quotes escapes, # comments."""
    return [_QUOTED.sub(_unquote, word[0]) for word in _WORD.finditer(text) if not word[0].startswith("#")]


def _unquote(found: re.Match[str]) -> str:
    joined = re.sub(r"(\\\\)|\\[\r\n]\s*", r"\1", found[2])
    return re.sub(r"\\(.?)", lambda escaped: _ESCAPES.get(escaped[1], escaped[1]), joined)


_QUOTED = re.compile(r"""(["'])((?:\\[\r\n]\s*|\\.?|(?!\1)[^\\\r\n])*)\1?""")
_WORD = re.compile(rf"""#[^\r\n]*|(?:{_QUOTED.pattern}|[^\s"'])+""")
_ESCAPES = {"n": "\n", "r": "\r", "t": "\t", "f": "\f"}
_IN_VARIABLE = re.compile(r"""(["'])(.*?)\1""", re.DOTALL)
_VARIABLE = re.compile(r"""(?:"[^"]*"|'[^']*'|\S)+""")
"""A word of ``JDK_JAVA_OPTIONS``, which has quotes, but neither escapes nor comments."""
