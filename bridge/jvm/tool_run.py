"""Carry out a call of keytool or jarsigner, with what hsmbridge adds: passwords, advice, and a protected file."""

from __future__ import annotations

import os
import tempfile
from collections.abc import Sequence
from contextlib import ExitStack
from dataclasses import replace
from pathlib import Path
from typing import Any, NamedTuple

import jpype

from bridge.jvm.default_login import DefaultLogin
from bridge.jvm.java_options import Command
from bridge.jvm.keytool_output import KeytoolOutput, is_writable, refuse_precious_output
from bridge.jvm.launcher import call_main
from bridge.jvm.signals import private_value
from bridge.jvm.tool_advice import ToolAdvice, warn
from bridge.jvm.tool_call import GENERATING_COMMANDS, NO_FILE, VERIFY, ToolCall, read_call
from bridge.jvm.tool_passwords import Passwords
from bridge.jvm.tool_remedies import Remedies
from bridge.jvm.tool_store_type import refuse_other_type
from bridge.store.disk.layout import KEYSTORE_PASSWORD
from bridge.text import MAX_FILE_BYTES, file_bytes

_NOT_DONE = (
    "Too.many.failures.try.later",
    "Entry.for.alias.alias.not.imported.",
    "Problem.importing.entry.for.alias.alias.exception.Entry.for.alias.alias.not.imported.",
)
"""The messages after which keytool exits with 0 all the same."""


class Defaults(NamedTuple):
    """What the command ``hsmbridge`` adds to a call.

    Attributes:
        login: for a program that gives none.
        password_origin: where ``HSMBRIDGE_KEYSTORE_PASSWORD`` has its value from, for messages.
        program: ``hsmbridge`` with the options that have selected the HSM, for remedies.
        unusable_lines: messages on why the home keeps no password for keystore files, although it has a line for it.
    """

    login: DefaultLogin | None = None
    password_origin: str = KEYSTORE_PASSWORD
    program: str = "hsmbridge"
    unusable_lines: Sequence[str] = ()


class ToolRun:
    """One call of a tool, in a JVM that runs already."""

    def __init__(self, call: ToolCall, command: Command, jvm_options: Sequence[str], defaults: Defaults) -> None:
        """Check the call, before anybody is asked for a login.

        Raises:
            HsmError: as :func:`refuse_other_type` and :func:`refuse_precious_output`.
            SystemExit: with keytool's own message, if a new key's file cannot be written.
        """
        self._call = call
        self._command = command
        self._defaults = defaults
        self._generates = call.command in GENERATING_COMMANDS and bool(call.keystores)

        refuse_other_type(call, defaults.program, jvm_options)
        refuse_precious_output(call)
        if self._generates:
            _refuse_unwritable(call.keystore.file)

    @property
    def logs_in(self) -> bool:
        """Whether the tool needs a crypto user."""
        return self._call.command != VERIFY and any(keystore.is_cloudhsm for keystore in self._call.keystores)

    @property
    def is_hsm_first(self) -> bool:
        """Whether the HSM must be the first provider: keytool generates with the first that has the algorithm."""
        return self._generates and self._call.keystore.is_cloudhsm

    @property
    def rules(self) -> dict[str, bool]:
        """The rules for the tool's sessions."""
        if not self._generates:
            return {}

        extractable = "-Dhsmbridge.keytool.extractable=true" in self._command.options
        # If the HSM refuses, keytool makes a key in software and imports it, which must not succeed.
        return {"extractable": extractable, "imports": False, "unique_labels": True}

    def call(self) -> int:
        """Call the tool's main method, and return the exit code, unless the tool ends the process itself.

        Raises:
            HsmError: as :class:`Passwords` and :class:`KeytoolOutput`.
        """
        call = _with_chain_in_file(self._call)
        passwords = Passwords(call, self._defaults.password_origin, self._defaults.unusable_lines)
        file = "keys.p12" if call.keystore.file == NO_FILE else call.keystore.file
        advice = ToolAdvice(call, Remedies(self._defaults.program, file), passwords.notes)
        errors = _watch_keytool() if call.tool == "keytool" else None

        with ExitStack() as stack:
            output = KeytoolOutput(call, stack, [passwords.check_before_store, advice.note_storing])
            code = call_main(replace(self._command, arguments=[*passwords.arguments, *output.arguments]))
            is_written = output.publish()

        if is_written:
            advice.note_stored()
            if note := passwords.describe_new_file():
                warn(note)

        if code or (output.has_keystore and not is_written) or (errors and errors.hasSeen()):
            return 1
        advice.note_success()
        return 0


def _watch_keytool() -> Any:
    texts = private_value("sun.security.tools.keytool.Main", "rb")  # in the JVM's language
    return jpype.JClass("io.hsmbridge.launcher.ErrorWatcher").install([texts.getString(key) for key in _NOT_DONE])


def _with_chain_in_file(call: ToolCall) -> ToolCall:
    """Copy a ``-certchain`` that is a pipe into a file, because both hsmbridge and jarsigner read it."""
    chain = call.options.get("-certchain", "")
    if not Path(chain).is_fifo():
        return call

    with tempfile.NamedTemporaryFile(prefix="hsmbridge-", delete=False) as copy:
        jpype.JClass("java.io.File")(copy.name).deleteOnExit()
        copy.write(file_bytes(Path(chain), MAX_FILE_BYTES))
    return read_call(call.tool, call.with_value(copy.name, "-certchain"))


def _refuse_unwritable(name: str) -> None:
    """Refuse a keystore file that cannot be written, before a key is made for it; the message is keytool's."""
    if name == NO_FILE or is_writable(name):
        return

    reason = "No such file or directory"
    if os.path.isdir(os.path.dirname(os.path.abspath(name))):
        reason = "Permission denied"
    print(f"keytool error: java.io.FileNotFoundException: {name} ({reason})", flush=True)
    raise SystemExit(1)
