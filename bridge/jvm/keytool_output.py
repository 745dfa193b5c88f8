"""Protects the file that keytool writes: keytool would empty it before it knows whether the disk has room.

jarsigner needs no such help: it writes a new file itself, unless ``-signedjar`` names one, which it can write again.
"""

from __future__ import annotations

import itertools
import os
import shutil
from collections.abc import Sequence
from pathlib import Path

import jpype

from bridge.engine import HsmError, ReturnCode
from bridge.store.files import OWNER_ONLY, draft_of, is_device, replace_file

_KEYSTORE = ("-keystore", "-destkeystore")
"""Two names of one option; the last one counts."""
_SAVING = (
    *("-genkeypair", "-genkey", "-genseckey", "-importcert", "-import", "-importpass", "-importpassword"),
    *("-importkeystore", "-changealias", "-delete", "-storepasswd", "-keypasswd", "-keyclone", "-selfcert"),
)
"""Commands that change the keystore."""
_OUTPUTS = dict.fromkeys(_SAVING, _KEYSTORE) | {
    "-certreq": ("-file",),
    "-exportcert": ("-file",),
    "-export": ("-file",),
    "-gencrl": ("-file",),
    "-gencert": ("-outfile",),
}
"""The options that name the file that a command writes."""
_ALSO_NAMED = {
    "-genkey": "-genkeypair",
    "-import": "-importcert",
    "-importpassword": "-importpass",
    "-export": "-exportcert",
}
_ELSEWHERE = {"-cacerts", "pkcs11", "windows-my", "windows-root", "keychainstore"}
"""Words that name a keystore without an option; its file is not protected."""


class KeytoolOutput:
    """Has keytool write a draft, which replaces the file in the end."""

    def __init__(self, arguments: Sequence[str]) -> None:
        """Find the file among the arguments of keytool; the JVM must run.

        Raises ``FUNCTION_FAILED`` if there is no room for a draft.
        """
        self.arguments = list(arguments)
        self._target: Path | None = None
        lower = [argument.lower() for argument in arguments]
        command = next((at for at, word in enumerate(lower) if word in _OUTPUTS), None)
        if command is None:
            return
        options = _OUTPUTS[lower[command]]
        at = max((at for at, word in enumerate(lower[:-1], 1) if word in options), default=None)
        if at is None:
            words = _configured(arguments, lower, lower[command])
            named = [value for word, value in itertools.pairwise(words) if word.lower() in options]
            if not named and (options is not _KEYSTORE or _ELSEWHERE.intersection(map(str.lower, words))):
                return
            at = command + 2
            user_home = jpype.JClass("java.lang.System").getProperty("user.home")
            default = f"{user_home}/.keystore"
            self.arguments[command + 1 : command + 1] = [options[0], named[-1] if named else default]
        name = self.arguments[at]
        sources = [source for word, source in zip(lower, arguments[1:], strict=False) if word == "-srckeystore"]
        # If a keystore is converted in place, keytool keeps a copy itself.
        if name != "NONE" and os.path.realpath(name) not in map(os.path.realpath, sources) and _can_replace(name):
            self._draft_for(name, copied=options is _KEYSTORE)
            self.arguments[at] = str(self._draft)

    def _draft_for(self, name: str, *, copied: bool) -> None:
        # Resolved only if need be: the JVM may be unable to read names of folders that the user has not given.
        self._target = Path(os.path.realpath(name) if os.path.islink(name) else name)
        self._draft = draft_of(self._target)
        self._shown = name
        jpype.JClass("java.io.File")(str(self._draft)).deleteOnExit()
        if copied and os.path.exists(self._target):
            try:
                self._draft.touch(OWNER_ONLY)
                shutil.copyfile(self._target, self._draft)
            except OSError as error:
                raise _unwritable(name, error) from None
            os.utime(self._draft, (0, 0))  # changes when keytool writes
        jpype.JClass("io.hsmbridge.launcher.FileNameReplacer").install(str(self._draft), name)

    def publish(self) -> None:
        """Replace the file by what keytool has written; raises ``FUNCTION_FAILED`` if it cannot be written."""
        if self._target is not None and self._draft.exists() and self._draft.stat().st_mtime:
            content = self._draft.read_bytes()
            self._draft.unlink()
            try:
                replace_file(self._target, content, private=False)
            except OSError as error:
                raise _unwritable(self._shown, error) from None


def _configured(arguments: Sequence[str], lower: Sequence[str], command: str) -> list[str]:
    """Return the arguments, after those that a file of options (``-conf``) has for the command."""
    if "-conf" not in lower[:-1]:
        return list(arguments)
    file, name = arguments[lower.index("-conf") + 1], _ALSO_NAMED.get(command, command)
    other = next((other for other, first in _ALSO_NAMED.items() if first == name), None)
    try:
        expand = jpype.JClass("sun.security.tools.KeyStoreUtil").expandArgs
        return [str(word) for word in expand("keytool", file, name, other, list(arguments))]
    except jpype.JException:
        return list(arguments)  # keytool says what is wrong with the file


def _can_replace(name: str) -> bool:
    """Tell whether a file can have a draft; keytool reports what else is wrong with it."""
    folder = os.path.dirname(os.path.realpath(name))
    return (
        not is_device(Path(name))
        and os.access(folder, os.W_OK)
        and (os.access(name, os.W_OK) or not os.path.lexists(name))
    )


def _unwritable(name: str, error: OSError) -> HsmError:
    return HsmError(ReturnCode.FUNCTION_FAILED, f"{name} cannot be written: {error.strerror}. It is as it was.")
