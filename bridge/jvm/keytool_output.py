"""Protect the file that keytool writes: keytool would truncate it on a full disk, and undo other commands' changes.

jarsigner writes a new file itself, unless ``-signedjar`` names one, which can be written again.
"""

from __future__ import annotations

import itertools
import os
import shutil
from collections.abc import Callable, Sequence
from contextlib import ExitStack
from pathlib import Path
from typing import Any

import jpype

from bridge.engine import HsmError, ReturnCode
from bridge.jvm.keystores import lacks_password
from bridge.jvm.shared_file import SharedFile, changed_meanwhile, shared_file
from bridge.jvm.tool_call import NO_FILE, SIGN, WRITING_COMMANDS, ToolCall
from bridge.precious_files import refuse_to_replace
from bridge.store.disk.private_files import is_device
from bridge.system.path_checks import exists
from bridge.text import MAX_FILE_BYTES, file_bytes

_KEYSTORE = "-keystore"
_OUTPUT_OPTIONS = {
    **dict.fromkeys(WRITING_COMMANDS, _KEYSTORE),
    **dict.fromkeys(("-certreq", "-exportcert", "-gencrl"), "-file"),
    "-gencert": "-outfile",
}
"""The option that names the file that a command writes."""


class KeytoolOutput:
    """A draft that keytool works on, and that then replaces the file.

    Attributes:
        arguments: keytool's, with the draft in place of the file.
        has_keystore: whether there is a draft of a keystore, and not of a certificate or the like.
    """

    def __init__(self, call: ToolCall, stack: ExitStack, on_store: Sequence[Callable[[], None]]) -> None:
        """Make the draft, if the command writes a file.

        Args:
            stack: removes the draft, and releases the file's lock.
            on_store: are called before a CloudHSM keystore makes its new keys persistent; ``HsmError`` stops it.

        Raises:
            HsmError: ``FUNCTION_FAILED`` if a draft does not fit on the disk.
        """
        self.arguments = list(call.arguments)
        self.has_keystore = False
        self._before: bytes | None = None  # the content of the keystore file that the draft is based on
        self._stack = stack
        self._on_store = on_store
        self._file: SharedFile | None = None
        self._backup: str | None = None
        self._keeps_password = call.command != "-storepasswd"

        option = _OUTPUT_OPTIONS.get(call.command, "")
        self._name = _keystore_file(call) if option == _KEYSTORE else call.options.get(option, "")
        # keytool reports itself why it cannot write a file.
        if not self._name or not is_writable(self._name) or is_device(Path(self._name)):
            return

        self.has_keystore = option == _KEYSTORE
        try:
            self._file = stack.enter_context(shared_file(Path(self._name)))
            self._draft = self._file.drafts / "draft"
            self._prepare_draft(self._file)
        except OSError as error:
            raise self._write_error(error) from None

        options = [option]
        if call.is_in_place:
            options.append("-srckeystore")
            self._prepare_backup()
        self.arguments = call.with_value(str(self._draft), *options)

    def _prepare_draft(self, file: SharedFile) -> None:
        # A tool that fails ends the process at once. The JVM then deletes these, the last one first.
        for path in (file.drafts, *file.drafts.iterdir(), self._draft):
            jpype.JClass("java.io.File")(str(path)).deleteOnExit()
        jpype.JClass("io.hsmbridge.launcher.FileNameReplacer").install(str(self._draft), self._name)

        if self.has_keystore:
            jpype.JClass("io.hsmbridge.spi.KeyStoreMerge").listen(lambda merge: self._merge(file, merge))
            self._before = _content(file.path)
        if self._before is not None:
            self._draft.write_bytes(self._before)
            os.utime(self._draft, (0, 0))  # changes when keytool writes

    def _prepare_backup(self) -> None:
        """Choose the name that keytool would give its copy of a keystore that it converts in place."""
        names = (f"{self._name}.old{number if number > 1 else ''}" for number in itertools.count(1))
        self._backup = next(name for name in names if not os.path.exists(name))

        of_draft = f"{self._draft}.old"
        jpype.JClass("java.io.File")(of_draft).deleteOnExit()
        jpype.JClass("io.hsmbridge.launcher.FileNameReplacer").install(of_draft, self._backup)

    def _merge(self, file: SharedFile, merge: Any) -> str | None:
        """Lock the file, and give a CloudHSM keystore the entries of other commands; return why that failed.

        keytool has read all its input by now, and its new key is not yet persistent. So the command can be repeated.
        """
        try:
            self._stack.enter_context(file.lock)
            newer = _content(file.path)
            # A conversion begins with an empty keystore, so it would leave the others' entries unconverted.
            if newer != self._before and (self._backup or not merge.apply(self._before, newer)):
                return changed_meanwhile(self._name)
            for step in self._on_store:
                step()
        except HsmError as error:
            return error.message
        except OSError as error:
            return self._write_error(error).message

        self._before = newer
        if newer is not None and self._keeps_password and lacks_password(newer):
            merge.dropPassword()
        return None

    def publish(self) -> bool:
        """Replace the file with the draft; return False if keytool has not written one.

        Raises:
            HsmError: ``FUNCTION_FAILED`` if the file cannot be written, or is a keystore that another program has
                changed. It is then unchanged.
        """
        if self._file is None or not exists(self._draft) or not self._draft.stat().st_mtime:
            return False

        content = self._draft.read_bytes()
        self._draft.unlink()
        try:
            with self._file.staged(content, private=False) as put, self._file.lock:
                if self.has_keystore and _content(self._file.path) != self._before:
                    raise HsmError(ReturnCode.FUNCTION_FAILED, changed_meanwhile(self._name))
                if self._backup:
                    shutil.copy(self._file.path, self._backup)
                put()
        except OSError as error:
            raise self._write_error(error) from None
        return True

    def _write_error(self, error: OSError) -> HsmError:
        why = f"{self._name} cannot be written: {error.strerror}. It is unchanged."
        return HsmError(ReturnCode.FUNCTION_FAILED, why)


def refuse_precious_output(call: ToolCall) -> None:
    """Refuse to write a certificate, a request or a jar over a key, a keystore or a backup.

    Raises:
        HsmError: as :func:`refuse_to_replace`.
    """
    option = "-signedjar" if call.command == SIGN else _OUTPUT_OPTIONS.get(call.command, _KEYSTORE)
    if option != _KEYSTORE and option in call.options:
        refuse_to_replace(Path(call.options[option]))


def is_writable(name: str) -> bool:
    """Return whether this user can write a file, or create it."""
    if os.path.exists(name):
        return os.access(name, os.W_OK)
    return os.access(os.path.dirname(os.path.realpath(name)), os.W_OK)


def _keystore_file(call: ToolCall) -> str:
    """Return the keystore file that the command writes; empty if there is none."""
    if not call.keystores or call.keystore.file == NO_FILE:
        return ""
    return call.keystore.file


def _content(path: Path) -> bytes | None:
    if not os.path.exists(path):
        return None
    return file_bytes(path, MAX_FILE_BYTES)
