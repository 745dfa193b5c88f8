"""Protect the file that keytool writes: keytool would truncate it even if the disk is full.

jarsigner writes a new file itself, unless ``-signedjar`` names one, which can be written again.
"""

from __future__ import annotations

import itertools
import os
import shutil
from collections.abc import Sequence
from pathlib import Path

import jpype

from bridge.engine import HsmError, ReturnCode
from bridge.jvm.tool_call import OLD_COMMANDS, WRITING_COMMANDS, expand_conf
from bridge.store.disk.private_files import draft_of, is_device, replace_file
from bridge.system.files import open_file

_KEYSTORE_OPTIONS = ("-keystore", "-destkeystore")
_OUTPUTS = {
    **dict.fromkeys(WRITING_COMMANDS, _KEYSTORE_OPTIONS),
    **dict.fromkeys(("-certreq", "-exportcert", "-gencrl"), ("-file",)),
    "-gencert": ("-outfile",),
}
"""The options that name the file that a command writes."""
_SYSTEM_KEYSTORES = {"-cacerts", "pkcs11", "windows-my", "windows-root", "keychainstore"}
"""Words that select a keystore without a file option."""


class KeytoolOutput:
    """Redirects keytool's output to a draft, which then replaces the file."""

    def __init__(self, arguments: Sequence[str]) -> None:
        """Find the file among the arguments; the JVM must run.

        Raises:
            HsmError: ``FUNCTION_FAILED`` if a draft does not fit on the disk.
        """
        self.arguments = list(arguments)
        self._target: Path | None = None

        lower = [OLD_COMMANDS.get(word, word) for word in map(str.lower, arguments)]
        command = next((at for at, word in enumerate(lower) if word in _OUTPUTS), None)
        if command is None:
            return

        options = _OUTPUTS[lower[command]]
        at = max((at for at, word in enumerate(lower[:-1], 1) if word in options), default=None)
        if at is None:
            implied = _implied_file(expand_conf("keytool", lower[command], arguments), options)
            if implied is None:
                return
            self.arguments[command + 1 : command + 1] = [options[0], implied]
            at = command + 2

        name = self.arguments[at]
        sources = [source for word, source in zip(lower, arguments[1:], strict=False) if word == "-srckeystore"]
        # If a keystore is converted in place, keytool keeps a copy itself.
        if name != "NONE" and os.path.realpath(name) not in map(os.path.realpath, sources) and _can_replace(name):
            self._create_draft(name, copy=options is _KEYSTORE_OPTIONS)
            self.arguments[at] = str(self._draft)

    def _create_draft(self, name: str, *, copy: bool) -> None:
        # Resolved only for links: the JVM may be unable to read names of folders that the user has not given.
        self._target = Path(name)
        if os.path.islink(name):
            self._target = Path(os.path.realpath(name))
        self._draft = draft_of(self._target)
        self._name = name
        jpype.JClass("java.io.File")(str(self._draft)).deleteOnExit()

        if copy and os.path.exists(self._target):
            try:
                os.close(open_file(self._draft, os.O_WRONLY | os.O_CREAT))
                shutil.copyfile(self._target, self._draft)
            except OSError as error:
                raise _write_error(name, error) from None
            os.utime(self._draft, (0, 0))  # changes when keytool writes

        jpype.JClass("io.hsmbridge.launcher.FileNameReplacer").install(str(self._draft), name)

    def publish(self) -> None:
        """Replace the file with the draft, if keytool has written it.

        Raises:
            HsmError: ``FUNCTION_FAILED`` if the file cannot be written. It is then unchanged.
        """
        if self._target is not None and self._draft.exists() and self._draft.stat().st_mtime:
            content = self._draft.read_bytes()
            self._draft.unlink()
            try:
                replace_file(self._target, content, private=False)
            except OSError as error:
                raise _write_error(self._name, error) from None


def _implied_file(words: Sequence[str], options: Sequence[str]) -> str | None:
    """Return the file that ``-conf`` names, or else the default keystore; None if the command writes no file."""
    values = [value for word, value in itertools.pairwise(words) if word.lower() in options]
    if values:
        return values[-1]

    if options is not _KEYSTORE_OPTIONS or _SYSTEM_KEYSTORES.intersection(map(str.lower, words)):
        return None
    user_home = jpype.JClass("java.lang.System").getProperty("user.home")
    return f"{user_home}/.keystore"


def _can_replace(name: str) -> bool:
    """Return whether a file can have a draft; keytool reports other problems itself."""
    folder = os.path.dirname(os.path.realpath(name))
    is_writable = os.access(name, os.W_OK) or not os.path.lexists(name)
    return is_writable and not is_device(Path(name)) and os.access(folder, os.W_OK)


def _write_error(name: str, error: OSError) -> HsmError:
    return HsmError(ReturnCode.FUNCTION_FAILED, f"{name} cannot be written: {error.strerror}. It is unchanged.")
