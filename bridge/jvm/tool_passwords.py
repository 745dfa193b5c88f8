"""Give keytool and jarsigner the password of a CloudHSM keystore file, where the user gives none.

A tool gets the password whenever that opens the file. It reads the password from standard input only if that is a pipe
or a file, and the call may ask a question or sets the file's first password.

The tools get only the name of the variable, because ``-debug`` prints their arguments.
"""

from __future__ import annotations

import os
import sys
import threading
from collections.abc import Sequence
from dataclasses import dataclass, field
from functools import partial

import jpype

from bridge.jvm.keystore_advice import regular_file_bytes
from bridge.jvm.keystores import opens
from bridge.jvm.signals import private_value
from bridge.jvm.tool_call import GENERATING_COMMANDS, NO_FILE, VERIFY, WRITING_COMMANDS, Keystore, ToolCall
from bridge.quoting import printable
from bridge.store.disk.layout import KEYSTORE_PASSWORD
from bridge.system.streams import has_typed_input, is_input_at_end, is_terminal

_WITH_NEW_KEY = (*GENERATING_COMMANDS, "-importpass")
"""For these, keytool asks for a password of the key, which the HSM has no use for."""

_ANSWERS = {
    "-genkeypair": "-dname",
    "-importcert": "-noprompt",
    "-importkeystore": "-noprompt",
    "-delete": "-alias",
    "-changealias": "-destalias",
    "-keyclone": "-destalias",
    "-storepasswd": "-new",
    "-keypasswd": "-new",
    "-importpass": None,
}
"""The commands that may ask a question, and the option that answers it."""
_INPUT_FILES = {"-importcert": "-file", "-gencert": "-infile"}
"""The commands that read a certificate or a request from standard input, unless the option names a file."""

_ANY_PASSWORD = "unused"  # noqa: S105 - for a tool that asks, where no password is checked

_PROMPT_AFTER_SECONDS = 5
_PEM = b"-----BEGIN"
_LONG_SEQUENCES = (b"\x30\x80", b"\x30\x81", b"\x30\x82", b"\x30\x83")  # how DER begins, and no text does


@dataclass
class Supplied:
    """The arguments to add, and what to tell the user: at once, or if the keystore then does not open.

    Attributes:
        is_withheld: whether the tool must ask for a password, although hsmbridge has one.
        has_no_answers: whether standard input brings a certificate or a request, and so cannot answer a question.
    """

    arguments: list[str] = field(default_factory=list)
    notes: list[str] = field(default_factory=list)
    if_unopened: list[str] = field(default_factory=list)
    is_withheld: bool = False
    has_no_answers: bool = False


def supply_passwords(call: ToolCall, origin: str, if_missing: Sequence[str]) -> Supplied:
    """Choose the keystores that get the password of ``HSMBRIDGE_KEYSTORE_PASSWORD``.

    Args:
        origin: where the variable has its value from.
        if_missing: notes for a call that needs the variable, if that has no value.
    """
    asks_nobody = call.command != VERIFY and not is_terminal(sys.stdin)
    # A pipe that is still empty counts too: its writer may be slow, or wait for the prompt.
    is_piped = asks_nobody and not is_input_at_end()

    supplied = Supplied()
    if password := os.environ.get(KEYSTORE_PASSWORD):
        supplied = _supply_variable(call, password, origin, is_piped)
    elif asks_nobody and _takes_any_password(call):
        supplied.arguments = ["-storepass", _ANY_PASSWORD]
    elif any(keystore.is_cloudhsm and _lacks_password(call, keystore) for keystore in call.keystores):
        supplied.notes += if_missing

    asks_for_key = call.command in _WITH_NEW_KEY and call.keystore.is_cloudhsm and "-keypass" not in call.options
    # That one question would wait for ever, or swallow the lines of a loop.
    is_only_question = is_piped and "-storepass" in call.options and not _may_ask(call)
    if asks_for_key and (supplied.arguments or is_only_question):
        supplied.arguments += ["-keypass", _ANY_PASSWORD]
    return supplied


def _takes_any_password(call: ToolCall) -> bool:
    """Return whether a call only reads a keystore that has no password. It would take any line for one."""
    if not call.keystores or call.command in WRITING_COMMANDS or not call.keystore.is_cloudhsm:
        return False
    if not _lacks_password(call, call.keystore) or not _accepts(call.keystore, _ANY_PASSWORD):
        return False
    return not _may_bring_password(call, _ANY_PASSWORD, is_first=False)


def _supply_variable(call: ToolCall, password: str, origin: str, is_piped: bool) -> Supplied:
    supplied = Supplied()
    # Input that is waiting is most likely the password. With an empty pipe, the tool may wait for ever.
    notes = supplied.if_unopened if is_piped and has_typed_input() else supplied.notes

    lacking = [keystore for keystore in call.keystores if _lacks_password(call, keystore)]
    opened = [keystore for keystore in lacking if keystore.is_selected and _accepts(keystore, password)]
    for keystore in lacking:
        if keystore.is_selected and keystore not in opened:
            supplied.is_withheld = True
            file = printable(keystore.file)
            notes.append(f"{file} could not be read with the password in {origin}, so that is not used.")
    if not opened:
        return supplied

    arguments = [word for keystore in opened for word in (f"{keystore.prefix}storepass:env", KEYSTORE_PASSWORD)]
    file = printable(opened[0].file)
    is_first = call.keystore in opened and _gets_first_password(call)
    if is_piped and (opened != lacking or _may_bring_password(call, password, is_first)):
        supplied.is_withheld = True
        # A file without a password opens whatever the input is.
        (supplied.notes if is_first else notes).append(
            f"{call.tool} reads the password of {file} from standard input, because that is a pipe or a file. "
            f"To use the password in {origin}, add `{' '.join(arguments)}`."
        )
        return supplied

    supplied.arguments = arguments
    supplied.has_no_answers = is_piped and _reads_data(call)
    if is_first:
        supplied.notes.append(f"The password for {file} is the one in {origin}.")
    return supplied


def _lacks_password(call: ToolCall, keystore: Keystore) -> bool:
    return not {f"{keystore.prefix}storepass", f"{keystore.prefix}protected"} & call.options.keys()


def _may_bring_password(call: ToolCall, password: str, is_first: bool) -> bool:
    """Return whether standard input may begin with a password that the tool has to read."""
    if _reads_data(call):
        return _begins_with_password(call.keystore, password)
    return is_first or _may_ask(call)


def _reads_data(call: ToolCall) -> bool:
    return call.command in _INPUT_FILES and _INPUT_FILES[call.command] not in call.options


def _may_ask(call: ToolCall) -> bool:
    if call.command in _ANSWERS and _ANSWERS[call.command] not in call.options:
        return True

    # Only in JKS and JCEKS files can a key have a password of its own. Their first byte is not that of DER.
    is_copy = call.command == "-importkeystore" and "-srckeypass" not in call.options
    return is_copy and not regular_file_bytes(call.source.file).startswith(b"\x30")


def _begins_with_password(keystore: Keystore, password: str) -> bool:
    """Return whether a password comes before the certificate or request that keytool will wait for anyway."""
    line = password.encode(errors="surrogateescape")
    start = _peek_line(len(line) + len(_PEM))
    if _accepts(keystore, ""):  # then it accepts any
        return not start.startswith((_PEM, *_LONG_SEQUENCES))
    return start.startswith((line + b"\n", line + b"\r\n"))


def _peek_line(limit: int) -> bytes:
    """Wait for the first line of standard input, up to a number of bytes, and leave it for keytool."""
    # A script that answers prompts writes nothing before it has seen this one.
    prompt = keytool_text("Enter.keystore.password.")
    note = f"hsmbridge: keytool still waits for standard input, which may begin with the answer to: {prompt}"
    timer = threading.Timer(_PROMPT_AFTER_SECONDS, partial(print, note, end="", file=sys.stderr, flush=True))
    timer.start()

    line = bytearray()
    stream = jpype.JClass("java.lang.System").in_
    try:
        stream.mark(limit)
        while len(line) < limit and not line.endswith(b"\n") and (byte := stream.read()) >= 0:
            line.append(byte)
        stream.reset()
    except jpype.JClass("java.io.IOException"):
        return b""  # the tool reports the error
    finally:
        timer.cancel()
    return bytes(line)


def keytool_text(key: str) -> str:
    """Return one of keytool's messages, in the JVM's language."""
    return str(private_value("sun.security.tools.keytool.Main", "rb").getString(key))


def _gets_first_password(call: ToolCall) -> bool:
    """Return whether keytool will write a file that is new, or that has had no password."""
    return call.command in WRITING_COMMANDS and call.keystore.file != NO_FILE and _accepts(call.keystore, "")


def _accepts(keystore: Keystore, password: str) -> bool:
    """Return whether a keystore opens with a password, or has no file yet."""
    if keystore.file == NO_FILE or keystore.is_missing:
        return True
    return opens(regular_file_bytes(keystore.file), password)
