"""Read the arguments of keytool and jarsigner as these tools do (the JDK's manual pages of both)."""

from __future__ import annotations

import itertools
import os
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import NamedTuple
from urllib.parse import urlsplit

import jpype

SIGN = "-sign"
"""The name that a ``-conf`` file has for jarsigner without ``-verify``."""
VERIFY = "-verify"

WRITING_COMMANDS = (
    "-genkeypair",
    "-genseckey",
    "-importcert",
    "-importpass",
    "-importkeystore",
    "-changealias",
    "-delete",
    "-storepasswd",
    "-keypasswd",
    "-keyclone",
    "-selfcert",
)
"""The commands of keytool that write the keystore file."""
_READING_COMMANDS = ("-list", "-certreq", "-exportcert", "-gencert", "-gencrl")

OLD_COMMANDS = {
    "-genkey": "-genkeypair",
    "-import": "-importcert",
    "-importpassword": "-importpass",
    "-export": "-exportcert",
}
_SYNONYMS = {
    **OLD_COMMANDS,
    "-destkeystore": "-keystore",
    "-deststoretype": "-storetype",
    "-deststorepass": "-storepass",
    "-destprotected": "-protected",
    "-srcalias": "-alias",
    "-dest": "-destalias",
}

HELP = {"-help", "--help", "-h", "-?"}
_KEYTOOL_FLAGS = {"-v", "-rfc", "-noprompt", "-nowarn", "-trustcacerts", "-cacerts", "-srcprotected"}
_JARSIGNER_FLAGS = {VERIFY, "-verbose", "-certs", "-revcheck", "-internalsf", "-sectionsonly", "-strict"}
_FLAGS = {*_KEYTOOL_FLAGS, *_JARSIGNER_FLAGS, *WRITING_COMMANDS, *_READING_COMMANDS, *HELP, "-protected", "-debug"}
"""The options without a value."""

NO_FILE = "NONE"


class Keystore(NamedTuple):
    """A keystore that a tool opens. ``prefix`` begins the names of its options: ``-`` or ``-src``."""

    prefix: str
    file: str
    is_cloudhsm: bool

    @property
    def is_missing(self) -> bool:
        """Whether it names a file that does not exist. jarsigner also takes a URL."""
        return self.file != NO_FILE and "://" not in self.file and not os.path.exists(self.file)


@dataclass(frozen=True)
class ToolCall:
    """What a tool is asked to do.

    Attributes:
        command: under its newest name; empty if the tool needs no keystore for it.
        options: the last value of each, by its name in lower case and without a modifier such as ``:env``.
        operands: jarsigner's jar and aliases.
    """

    tool: str
    command: str
    options: Mapping[str, str] = field(repr=False)
    operands: Sequence[str]

    @property
    def alias(self) -> str:
        """The alias of the command, with keytool's default; empty if the command is for all entries."""
        if self.command in ("-list", "-importkeystore"):
            return self.options.get("-alias", "")
        if self.tool == "keytool":
            return self.options.get("-alias", "mykey")
        return self.operands[1] if len(self.operands) > 1 else ""

    @property
    def keystore(self) -> Keystore:
        """The keystore of the command; for ``-importkeystore``, the destination."""
        return self._keystore("-")

    @property
    def source(self) -> Keystore:
        """The source of ``-importkeystore``."""
        return self._keystore("-src")

    @property
    def keystores(self) -> list[Keystore]:
        """All that the command opens."""
        if self.command == "-importkeystore":
            return [self.keystore, self.source]
        if not self.command or "-cacerts" in self.options:
            return []
        if self.command == VERIFY and "-keystore" not in self.options:
            return []
        return [self.keystore]

    def _keystore(self, prefix: str) -> Keystore:
        user_home = jpype.JClass("java.lang.System").getProperty("user.home")
        file = self.options.get(f"{prefix}keystore", f"{user_home}/.keystore")
        if self.tool == "jarsigner" and file.startswith("file:"):
            from urllib.request import url2pathname  # it loads slowly

            file = url2pathname(urlsplit(file).path)

        default_type = str(jpype.JClass("java.security.KeyStore").getDefaultType())
        kind = self.options.get(f"{prefix}storetype", default_type)
        return Keystore(prefix, file, kind.lower() == "cloudhsm")


def read_call(tool: str, arguments: Sequence[str]) -> ToolCall:
    """Read a tool's own arguments, with those of its ``-conf`` file. The JVM must run."""
    command = _command(tool, arguments)
    words = iter(expand_conf(tool, command, arguments))

    options = {}
    operands = []
    for word in words:
        name = _option_name(word)
        if not word.startswith("-"):
            operands.append(word)
        elif name in _FLAGS:
            options[name] = ""
        else:
            options[name] = next(words, "")
    return ToolCall(tool, command, options, operands)


def _option_name(word: str) -> str:
    name = word.partition(":")[0].lower()
    return _SYNONYMS.get(name, name)


def _command(tool: str, arguments: Sequence[str]) -> str:
    names = [_option_name(word) for word in arguments]
    if HELP.intersection(names):
        return ""
    if tool == "jarsigner":
        return VERIFY if VERIFY in names else SIGN
    return next((name for name in names if name in WRITING_COMMANDS + _READING_COMMANDS), "")


def expand_conf(tool: str, command: str, arguments: Sequence[str]) -> list[str]:
    """Prepend the arguments that a ``-conf`` file has for a command, which is given under its newest name."""
    files = [value for name, value in itertools.pairwise(arguments) if name.lower() == "-conf"]
    if not files or not command:
        return list(arguments)

    old_name = next((old for old, new in OLD_COMMANDS.items() if new == command), None)
    try:
        expand = jpype.JClass("sun.security.tools.KeyStoreUtil").expandArgs
        return [str(word) for word in expand(tool, files[-1], command, old_name, list(arguments))]
    except jpype.JException:
        return list(arguments)  # the tool reports the error
