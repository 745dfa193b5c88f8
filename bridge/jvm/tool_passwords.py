"""Give keytool and jarsigner the password of a CloudHSM keystore file, where the user gives none.

The tools get only the name of the variable, because ``-debug`` prints their arguments.
"""

from __future__ import annotations

import os
import sys
from dataclasses import dataclass, field
from pathlib import Path

from bridge.jvm.keystores import KeyStoreFile, WrongPassword
from bridge.jvm.tool_call import NO_FILE, VERIFY, WRITING_COMMANDS, Keystore, ToolCall
from bridge.quoting import printable
from bridge.store.disk.layout import KEYSTORE_PASSWORD
from bridge.system.streams import has_typed_input, is_input_at_end, is_terminal
from bridge.text import MAX_FILE_BYTES, file_bytes

_WITH_NEW_KEY = ("-genkeypair", "-genseckey", "-importpass")
"""For these, keytool asks for a password of the key, which the HSM has no use for."""


@dataclass
class Supplied:
    """The arguments to add, and what to tell the user: at once, or if the keystore then does not open."""

    arguments: list[str] = field(default_factory=list)
    notes: list[str] = field(default_factory=list)
    if_unopened: list[str] = field(default_factory=list)


def supply_passwords(call: ToolCall, origin: str) -> Supplied:
    """Choose the keystores that get the password of ``HSMBRIDGE_KEYSTORE_PASSWORD``; ``origin`` says where that is."""
    supplied = Supplied()
    password = os.environ.get(KEYSTORE_PASSWORD)
    if not password:
        return supplied

    for keystore in call.keystores:
        option = f"{keystore.prefix}storepass"
        if not keystore.is_cloudhsm or {option, f"{keystore.prefix}protected"} & call.options.keys():
            continue

        arguments = [f"{option}:env", KEYSTORE_PASSWORD]
        if call.command in _WITH_NEW_KEY and "-keypass" not in call.options:
            arguments += ["-keypass:env", KEYSTORE_PASSWORD]

        file = printable(keystore.file)
        if call.command != VERIFY and _may_get_piped_password():
            # With an empty pipe, the tool may wait for ever.
            notes = supplied.if_unopened if has_typed_input() else supplied.notes
            notes.append(
                f"{call.tool} reads the password of {file} from standard input, because that is a pipe or a file. "
                f"To use the password in {origin}, add `{' '.join(arguments)}`."
            )
        elif not _accepts(keystore, password):
            supplied.notes.append(f"{file} could not be read with the password in {origin}, so that is not used.")
        else:
            supplied.arguments += arguments
            if _gets_first_password(call, keystore):
                supplied.notes.append(f"The password for {file} is the one in {origin}.")
    return supplied


def _may_get_piped_password() -> bool:
    # A pipe that is still empty counts too: its writer may be slow, or wait for the prompt.
    return not is_terminal(sys.stdin) and not is_input_at_end()


def _gets_first_password(call: ToolCall, keystore: Keystore) -> bool:
    """Return whether keytool will write a file that is new, or that has had no password."""
    is_written = call.command in WRITING_COMMANDS and keystore == call.keystore and keystore.file != NO_FILE
    return is_written and _accepts(keystore, "")


def _accepts(keystore: Keystore, password: str) -> bool:
    """Return whether a keystore opens with a password, or has no file yet."""
    if keystore.file == NO_FILE or keystore.is_missing:
        return True
    if not os.path.isfile(keystore.file):  # a pipe can be read only once
        return False

    try:
        KeyStoreFile(file_bytes(Path(keystore.file), MAX_FILE_BYTES), password)
    except (WrongPassword, ValueError, OSError):
        return False
    return True
