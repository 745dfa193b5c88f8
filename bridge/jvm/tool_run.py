"""Carry out a call of keytool or jarsigner, with what hsmbridge adds: passwords, advice, and a protected file."""

from __future__ import annotations

import os
import sys
from collections.abc import Sequence
from contextlib import ExitStack, suppress
from dataclasses import replace
from typing import NamedTuple

import jpype

from bridge.engine import HsmError, ReturnCode
from bridge.jvm.default_login import DefaultLogin
from bridge.jvm.java_options import Command
from bridge.jvm.kept_password import KeptPassword
from bridge.jvm.keytool_output import KeytoolOutput, is_writable
from bridge.jvm.launcher import call_main
from bridge.jvm.tool_advice import advise, warnings_of
from bridge.jvm.tool_call import GENERATING_COMMANDS, NO_FILE, VERIFY, ToolCall
from bridge.jvm.tool_passwords import keytool_text, supply_passwords
from bridge.jvm.tool_remedies import Remedies
from bridge.quoting import printable
from bridge.store.disk.layout import KEYSTORE_PASSWORD


class Defaults(NamedTuple):
    """What the command ``hsmbridge`` adds to a call.

    Attributes:
        login: for a program that gives none.
        password_origin: where ``HSMBRIDGE_KEYSTORE_PASSWORD`` has its value from, for messages.
        program: ``hsmbridge`` with the options that have selected the HSM, for remedies.
        kept_password: the home's own password for keystore files, whatever the variable says.
        unusable_lines: messages on why the home has no such password, although its login has a line for it.
    """

    login: DefaultLogin | None = None
    password_origin: str = KEYSTORE_PASSWORD
    program: str = "hsmbridge"
    kept_password: KeptPassword | None = None
    unusable_lines: Sequence[str] = ()


class ToolRun:
    """One call of a tool, in a JVM that runs already."""

    def __init__(self, call: ToolCall, command: Command, defaults: Defaults) -> None:
        """Check the call, before anybody is asked for a login.

        Raises:
            HsmError: ``ARGUMENTS_BAD`` if a key that is meant for the HSM would be made in software.
            SystemExit: with keytool's own message, if a new key's file cannot be written.
        """
        self._call = call
        self._command = command
        self._defaults = defaults
        self._generates = call.command in GENERATING_COMMANDS and bool(call.keystores)

        if self._generates:
            _refuse_probed(call)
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
        """Call the tool's main method, and return the default exit code.

        Raises:
            HsmError: as :func:`advise` and :class:`KeytoolOutput`.
        """
        call = self._call
        passwords = supply_passwords(call, self._defaults.password_origin, self._defaults.unusable_lines)
        for note in [*warnings_of(call), *passwords.notes]:
            warn(note)

        file = "keys.p12" if call.keystore.file == NO_FILE else call.keystore.file
        remedies = Remedies(self._defaults.program, file)
        advise(call, remedies, passwords.if_unopened)

        # After three lines that are no password, keytool gives up with the exit code 0.
        giving_up = None
        if passwords.is_withheld and call.tool == "keytool":
            text = keytool_text("Too.many.failures.try.later")
            giving_up = jpype.JClass("io.hsmbridge.launcher.ErrorWatcher").install(text)

        with ExitStack() as stack:
            output = KeytoolOutput(call, stack)
            code = call_main(replace(self._command, arguments=[*passwords.arguments, *output.arguments]))
            self._publish(output, remedies)

        if output.has_keystore and output.after is not None:
            self._check_first_password(output.before, output.after)
        elif output.has_keystore and passwords.has_no_answers and code == 0:
            warn("Standard input has brought the certificate, so keytool's question got no yes. Add -noprompt.")
            return 1
        return 1 if giving_up and giving_up.hasSeen() else code

    def _publish(self, output: KeytoolOutput, remedies: Remedies) -> None:
        try:
            output.publish()
        except HsmError as error:
            if self._call.command != "-genkeypair" or not self.is_hsm_first:
                raise
            certify = remedies.self_sign(self._call.alias)
            raise HsmError(
                error.code, f"{error.message} The new key stays in the HSM; {certify} certifies it."
            ) from None

    def _check_first_password(self, before: bytes | None, after: bytes) -> None:
        kept = self._defaults.kept_password
        keystore = self._call.keystore
        if kept and keystore.is_cloudhsm and (warning := kept.warning(keystore.file, before, after)):
            warn(warning)


def _refuse_probed(call: ToolCall) -> None:
    if call.keystore.is_selected and call.keystore.is_probed:
        raise HsmError(
            ReturnCode.ARGUMENTS_BAD,
            f"keytool ignores the default keystore type for {printable(call.keystore.file)}, because that exists, "
            "and would make the key in software. Add -storetype CloudHSM.",
        )


def _refuse_unwritable(name: str) -> None:
    """Refuse a keystore file that cannot be written, before a key is made for it; the message is keytool's."""
    if name == NO_FILE or is_writable(name):
        return

    reason = "No such file or directory"
    if os.path.isdir(os.path.dirname(os.path.abspath(name))):
        reason = "Permission denied"
    print(f"keytool error: java.io.FileNotFoundException: {name} ({reason})", flush=True)
    raise SystemExit(1)


def warn(text: str) -> None:
    """Print a line of hsmbridge among a tool's output."""
    with suppress(OSError):  # the tool ignores a closed stream too
        print(f"hsmbridge: {text}", file=sys.stderr, flush=True)
