"""Read the arguments of keytool and jarsigner as these tools do. Nothing else in hsmbridge reads them.

The rules are those of ``parseArgs`` in the JDK's ``sun.security.tools.keytool.Main`` and ``jarsigner.Main``. That
method cannot be called instead: it prints, reads password files, and may end the JVM.
"""

from __future__ import annotations

import os
from collections.abc import Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from functools import cache, cached_property
from pathlib import Path
from typing import Any, NamedTuple
from urllib.parse import urlsplit

import jpype

from bridge.text import MAX_FILE_BYTES, file_bytes

SIGN = "-sign"
"""The name that a ``-conf`` file has for jarsigner without ``-verify``."""
VERIFY = "-verify"

GENERATING_COMMANDS = ("-genkeypair", "-genseckey")
CREATING_COMMANDS = (*GENERATING_COMMANDS, "-importcert", "-importpass", "-importkeystore")
"""The commands of keytool that create the keystore file if it is missing."""
WRITING_COMMANDS = (
    *CREATING_COMMANDS,
    "-changealias",
    "-delete",
    "-storepasswd",
    "-keypasswd",
    "-keyclone",
    "-selfcert",
)
"""The commands of keytool that write the keystore file."""
SIGNING_COMMANDS = (SIGN, "-certreq", "-selfcert", "-gencert", "-gencrl")
_READING_COMMANDS = ("-list", "-certreq", "-exportcert", "-gencert", "-gencrl")
_COMMANDS_WITHOUT_KEYSTORE = ("-printcert", "-printcertreq", "-printcrl", "-showinfo", "-version", "-identitydb")
_COMMANDS = (*WRITING_COMMANDS, *_READING_COMMANDS, *_COMMANDS_WITHOUT_KEYSTORE)

_OLD_COMMANDS = {
    "-genkey": "-genkeypair",
    "-import": "-importcert",
    "-importpassword": "-importpass",
    "-export": "-exportcert",
}
_SYNONYMS = {
    **_OLD_COMMANDS,
    "-destkeystore": "-keystore",
    "-deststoretype": "-storetype",
    "-deststorepass": "-storepass",
    "-destprovidername": "-providername",
    "-destprotected": "-protected",
    "-srcalias": "-alias",
    "-dest": "-destalias",
    "-provider": "-providerclass",
    "-h": "-help",
    "-?": "-help",
}

_FLAGS = (VERIFY, "-help", "-noprompt", "-cacerts", "-protected", "-srcprotected")
"""The options without a value that matter to hsmbridge. An unknown option counts as one without a value."""
_PASSWORDS = ("-storepass", "-srcstorepass", "-keypass", "-srckeypass", "-destkeypass", "-signerkeypass", "-new")
_WITH_VALUE = (
    *_PASSWORDS,
    *("-conf", "-keystore", "-storetype", "-providername", "-alias", "-sigalg"),
    *("-srckeystore", "-srcstoretype", "-srcprovidername", "-destalias"),
    *("-providerclass", "-addprovider", "-providerarg", "-providerpath", "-file", "-infile"),
    *("-outfile", "-dname", "-keyalg", "-keysize", "-groupname", "-signer", "-startdate"),
    *("-validity", "-ext", "-id", "-sslserver", "-jarfile", "-certchain", "-sigfile", "-signedjar", "-digestalg"),
    *("-tsa", "-tsacert", "-tsapolicyid", "-tsadigestalg", "-altsigner", "-altsignerpath"),
)
_NAMES = (*_WITH_VALUE, *_COMMANDS, *_FLAGS, *_SYNONYMS)

NO_FILE = "NONE"
_TYPES_WITHOUT_FILE = ("PKCS11", "WINDOWS-", "KEYCHAINSTORE")


class Keystore(NamedTuple):
    """A keystore that a tool opens.

    Attributes:
        prefix: begins the names of its options: ``-`` or ``-src``.
        is_selected: whether an option, or the JVM's ``keystore.type``, selects the type CloudHSM.
        is_probed: whether keytool takes the type from the file instead. It then never finds CloudHSM.
    """

    prefix: str
    file: str
    is_selected: bool
    is_probed: bool

    @property
    def is_cloudhsm(self) -> bool:
        """Whether the tool opens it with the type CloudHSM."""
        return self.is_selected and not self.is_probed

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
        arguments: what the tool must get.
        positions: where the value of an option stands in ``arguments``, unless it comes from a ``-conf`` file.
        modifiers: ``env`` or ``file`` for an option whose value names where its password is; else empty.
        secrets: where passwords themselves stand in ``arguments``.
    """

    tool: str
    command: str
    options: Mapping[str, str] = field(repr=False)
    operands: Sequence[str]
    arguments: Sequence[str] = field(repr=False)
    positions: Mapping[str, int]
    modifiers: Mapping[str, str]
    secrets: Sequence[int]

    @property
    def alias(self) -> str:
        """The alias of the command, with keytool's default; empty if the command is for all entries."""
        if self.command in ("-list", "-importkeystore"):
            return self.options.get("-alias", "")
        if self.tool == "keytool":
            return self.options.get("-alias", "mykey")
        return self.operands[-1] if len(self.operands) > 1 else ""

    @cached_property
    def keystore(self) -> Keystore:
        """The keystore of the command, before the tool has changed it; for ``-importkeystore``, the destination."""
        keystore = self._keystore("-")
        if self.is_in_place:
            return keystore._replace(is_probed=False)
        return keystore

    @cached_property
    def source(self) -> Keystore:
        """The source of ``-importkeystore``."""
        return self._keystore("-src")

    @property
    def is_in_place(self) -> bool:
        """Whether ``-importkeystore`` converts a file: keytool then begins it anew, and keeps a copy."""
        if self.command != "-importkeystore" or "-srckeystore" not in self.options:
            return False
        return os.path.realpath(self.source.file) == os.path.realpath(self._keystore("-").file)

    @property
    def keystores(self) -> list[Keystore]:
        """All that the command opens."""
        if not self.command or "-cacerts" in self.options:
            return []
        if self.command == "-importkeystore":
            return [self.keystore, self.source]
        if self.command == VERIFY and "-keystore" not in self.options:
            return []
        return [self.keystore]

    def option(self, keystore: Keystore, name: str) -> str:
        """Return a keystore's option, such as ``storetype``, as the command's help spells it."""
        is_destination = self.command == "-importkeystore" and keystore.prefix == "-"
        return f"-dest{name}" if is_destination else f"{keystore.prefix}{name}"

    def password(self, keystore: Keystore) -> str | None:
        """Return the password that an option gives a keystore; empty if only the tool can read it."""
        option = f"{keystore.prefix}storepass"
        if option not in self.options:
            return None

        value = self.options[option]
        match self.modifiers[option]:
            case "env":
                return os.environ.get(value, "")
            case "file":
                return regular_file_bytes(value).decode(errors="replace").partition("\n")[0].removesuffix("\r")
        return value

    def with_value(self, value: str, *options: str) -> list[str]:
        """Return the arguments with another value for some options. keytool warns if it finds an option twice."""
        added = []
        arguments = list(self.arguments)
        for option in options:
            if (position := self.positions.get(_SYNONYMS.get(option, option))) is not None:
                arguments[position] = value
            else:
                added += [option, value]
        return [*added, *arguments]

    def _keystore(self, prefix: str) -> Keystore:
        default_type = str(jpype.JClass("java.security.KeyStore").getDefaultType())
        kind = self.options.get(f"{prefix}storetype", default_type).upper()

        default_file = NO_FILE
        if not kind.startswith(_TYPES_WITHOUT_FILE):
            default_file = f"{jpype.JClass('java.lang.System').getProperty('user.home')}{os.sep}.keystore"
        file = self.options.get(f"{prefix}keystore", default_file)
        if self.tool == "jarsigner" and file.lower().startswith("file:"):
            from urllib.request import url2pathname  # it loads slowly

            file = url2pathname(urlsplit(file).path)

        has_type = bool({f"{prefix}storetype", f"{prefix}providername"} & self.options.keys())
        is_probed = self.tool == "keytool" and not has_type and file != NO_FILE and os.path.exists(file)
        return Keystore(prefix, file, kind == "CLOUDHSM", is_probed)


def regular_file_bytes(file: str) -> bytes:
    """Return the bytes of a regular file; none of anything else, such as a pipe that the tool must read."""
    with suppress(OSError):
        if os.path.isfile(file):
            return file_bytes(Path(file), MAX_FILE_BYTES)
    return b""


def asks_for_help(arguments: Sequence[str]) -> bool:
    """Return True for the usual requests for a tool's help, which need neither an HSM nor a JVM in this process."""
    return not arguments or arguments[0] in ("-help", "--help", "-h", "-?")


def read_call(tool: str, arguments: Sequence[str]) -> ToolCall:
    """Read a tool's own arguments, with those of its ``-conf`` file. The JVM must run.

    If the tool will refuse the arguments, the result is only what they seem to mean.
    """
    arguments, from_conf = _read_conf(tool, arguments)

    options: dict[str, str] = {}
    positions = {}
    modifiers = {}
    secrets = []
    operands = []
    command = SIGN if tool == "jarsigner" else ""
    words = enumerate([*from_conf, *arguments], start=-len(from_conf))
    for _, word in words:
        if not word.startswith("-"):
            operands.append(word)
            continue

        spelling, _, modifier = word.partition(":")
        name = _name(spelling, _NAMES)
        if name in _WITH_VALUE:
            position, options[name] = next(words, (-1, ""))
            modifiers[name] = modifier.lower()
            if position >= 0:
                positions[name] = position
                if name in _PASSWORDS and not modifier:
                    secrets.append(position)
        elif name in _commands_of(tool):
            command = name
        elif name:
            options[name] = ""

    if command in _COMMANDS_WITHOUT_KEYSTORE or {"-help", "-version"} & options.keys():
        command = ""
    return ToolCall(tool, command, options, operands, arguments, positions, modifiers, secrets)


def _commands_of(tool: str) -> Sequence[str]:
    return _COMMANDS if tool == "keytool" else (VERIFY,)


def _read_conf(tool: str, arguments: Sequence[str]) -> tuple[list[str], list[str]]:
    """Return the arguments for the tool, and those that it will put before them from its ``-conf`` file."""
    own = list(arguments)
    position, command = _find_conf(tool, own)
    if position is None or not command:
        return own, []

    old_name = next((old for old, new in _OLD_COMMANDS.items() if new == command), None)
    try:
        expand = jpype.JClass("sun.security.tools.KeyStoreUtil").expandArgs
        from_conf = [str(word) for word in expand(tool, own[position], command, old_name, [])]
    except jpype.JException:
        return own, []  # the tool reports the error

    if os.path.isfile(own[position]):
        return own, from_conf

    # A pipe can be read only once.
    own[position] = os.devnull
    return [*from_conf, *own], []


def _find_conf(tool: str, arguments: Sequence[str]) -> tuple[int | None, str]:
    """Return the position of the last ``-conf`` file, and the command whose options the tool takes from it.

    Like the tools, this looks at every word, even at the value of another option.
    """
    found = None
    command = SIGN if tool == "jarsigner" else ""
    names = ("-conf", *_commands_of(tool), *(_OLD_COMMANDS if tool == "keytool" else ()))

    words = enumerate(arguments)
    for _, word in words:
        if tool == "keytool" and not word.startswith("-"):
            continue

        name = _name(word, names)
        if name == "-conf":
            found, _ = next(words, (None, ""))
        elif name:
            command = name
    return found, command


def _name(word: str, names: Sequence[str]) -> str:
    """Return the newest name of the option that a word spells; empty if it is none of the names."""
    if word not in _NAMES:
        word = next((name for name in names if _collator().equals(word, name)), "")
    elif word not in names:
        word = ""
    return _SYNONYMS.get(word, word)


@cache
def _collator() -> Any:
    """Return what the tools compare options with. It ignores case, accents, hyphens and blanks."""
    kind = jpype.JClass("java.text.Collator")
    collator = kind.getInstance()
    collator.setStrength(kind.PRIMARY)
    return collator
