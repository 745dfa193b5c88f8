"""Give keytool and jarsigner the password of a CloudHSM keystore file, where the user gives none.

hsmbridge supplies the password that it has, if that opens the file or the file is new. Such a call takes no answers
from a pipe, and no file gets its first password from one.

The tools get only the name of the variable, because ``-debug`` prints their arguments.
"""

from __future__ import annotations

import os
import sys
from collections.abc import Sequence
from contextlib import suppress

import jpype

from bridge.engine import HsmError, ReturnCode
from bridge.jvm.keystores import refuses
from bridge.jvm.tool_call import CREATING_COMMANDS, NO_FILE, Keystore, ToolCall, regular_file_bytes
from bridge.quoting import printable
from bridge.store.disk.layout import KEYSTORE_PASSWORD
from bridge.system.streams import is_terminal

_ANY_PASSWORD = "unused"  # noqa: S105 - for a tool that asks, where no password is checked

_ANSWERS = {
    "inputString": "-dname",
    "getYesNoReply": "-noprompt",
    "getAlias": "-alias, and for a new name -destalias",
    "getNewPasswd": "-new",
    "getKeyPasswd": "-srcalias and -srckeypass",
    "loadSourceKeyStore": "-srcstorepass",
    "doCommands": "-deststorepass",
}
"""The methods of keytool that ask a question, and the options that answer it."""

_CERTIFICATE_STARTS = (b"--", b"\x30\x80", b"\x30\x81", b"\x30\x82", b"\x30\x83")  # PEM, and DER


class Passwords:
    """What hsmbridge supplies to one call.

    Attributes:
        arguments: for the tool.
        notes: why a keystore gets no password.
    """

    def __init__(self, call: ToolCall, origin: str, if_missing: Sequence[str]) -> None:
        """Choose the keystores that get the password of ``HSMBRIDGE_KEYSTORE_PASSWORD``, and guard standard input.

        Args:
            origin: where the variable has its value from.
            if_missing: notes for a call that needs the variable, if that has no value.

        Raises:
            HsmError: ``ARGUMENTS_BAD`` if a new file would need a password from a pipe, or may be offered one.
        """
        self._call = call
        self._origin = origin
        self._gives_first = False
        self.arguments: list[str] = []
        self.notes: list[str] = []

        password = os.environ.get(KEYSTORE_PASSWORD)
        for keystore in _without_password(call):
            is_new = keystore.is_missing and keystore is call.keystore and call.command in CREATING_COMMANDS
            if is_new and not is_terminal(sys.stdin) and (not password or _may_bring_password(call)):
                raise self._first_password_error([] if password else ["Set that variable first.", *if_missing])

            option = call.option(keystore, "storepass")
            if password and _accepts(keystore, password):
                self.arguments += [f"{option}:env", KEYSTORE_PASSWORD]
                self._gives_first |= is_new
            elif password:
                self.notes.append(f"{printable(keystore.file)} has another password than the one in {origin}.")
            elif not is_new and _accepts(keystore, _ANY_PASSWORD):
                self.arguments += [option, _ANY_PASSWORD]
            else:
                self.notes += if_missing

        if self.arguments and not is_terminal(sys.stdin):
            _refuse_questions(" ".join(self.arguments))
        self.arguments += _key_passwords(call)

    def check_before_store(self) -> None:
        """Look once more for a password of a new file, because a pipe's writer may be slow.

        Raises:
            HsmError: ``ARGUMENTS_BAD`` if input is waiting.
        """
        if self._gives_first and not _reads_certificate(self._call) and _has_piped_input():
            raise self._first_password_error([])

    def describe_new_file(self) -> str:
        """Return a sentence on the password that the call has given its file; empty if it has given none."""
        if not self._gives_first:
            return ""
        return f"The password for {printable(self._call.keystore.file)} is the one in {self._origin}."

    def _first_password_error(self, more: Sequence[str]) -> HsmError:
        keystore = self._call.keystore
        why = f"{printable(keystore.file)} is new, and no file gets its first password from a pipe."
        option = self._call.option(keystore, "storepass")
        remedy = f"To use the one in {self._origin}, add `{option}:env {KEYSTORE_PASSWORD}`."
        return HsmError(ReturnCode.ARGUMENTS_BAD, " ".join([why, remedy, *more]))


def _without_password(call: ToolCall) -> list[Keystore]:
    """Return the CloudHSM keystores whose password the tool would ask for."""
    # A file that is converted in place keeps the password of the source.
    keystores = [call.source] if call.is_in_place else call.keystores
    return [keystore for keystore in keystores if keystore.is_cloudhsm and not _has_option(call, keystore)]


def _has_option(call: ToolCall, keystore: Keystore) -> bool:
    return f"{keystore.prefix}storepass" in call.options or f"{keystore.prefix}protected" in call.options


def _accepts(keystore: Keystore, password: str) -> bool:
    """Return whether the tool needs no other password. It then reports a file that is missing or damaged at once."""
    if keystore.file == NO_FILE or keystore.is_missing:
        return True
    return os.path.isfile(keystore.file) and not refuses(regular_file_bytes(keystore.file), password)


def _reads_certificate(call: ToolCall) -> bool:
    return call.command == "-importcert" and "-file" not in call.options


def _may_bring_password(call: ToolCall) -> bool:
    if not _reads_certificate(call) or not sys.__stdin__:
        return _has_piped_input()

    # keytool will wait for its certificate anyway, and would skip the lines before it.
    with suppress(jpype.JClass("java.io.IOException")):  # keytool reports it
        stream = jpype.JClass("java.lang.System").in_
        stream.mark(2)
        start = bytes(stream.readNBytes(2))
        stream.reset()
        return bool(start) and start not in _CERTIFICATE_STARTS
    return False


def _has_piped_input() -> bool:
    with suppress(jpype.JClass("java.io.IOException")):  # a device may not tell
        # If standard input is closed, another file may have its number.
        return bool(sys.__stdin__ and not is_terminal(sys.stdin) and jpype.JClass("java.lang.System").in_.available())
    return False


def _refuse_questions(options: str) -> None:
    messages = {
        method: f"hsmbridge: A call without a password option takes answers only from a terminal, so add {answer}. "
        f"To pipe the answer, add `{options}`, and pipe no password before it. Nothing was stored."
        for method, answer in _ANSWERS.items()
    }
    jpype.JClass("io.hsmbridge.launcher.QuestionGuard").install(jpype.JClass("java.util.HashMap")(messages))


def _key_passwords(call: ToolCall) -> list[str]:
    """Return the options that keep a tool from asking for the password of a key in the HSM, which has none."""
    if not call.keystores or not call.keystore.is_cloudhsm or "-protected" in call.options:
        return []

    options = ["-keypass", "-new"] if call.command in ("-keypasswd", "-keyclone") else ["-keypass"]
    return [word for option in options if option not in call.options for word in (option, _ANY_PASSWORD)]
