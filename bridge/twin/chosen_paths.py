"""Put the machine's files at the paths that a team has chosen.

A mark lies beside each. Its lock keeps other processes from the path, and its content tells our file from the team's.
"""

from __future__ import annotations

import filecmp
import hashlib
import os
from contextlib import ExitStack, suppress
from pathlib import Path

from bridge.client.machine_files import (
    CERTIFICATE_FILES,
    LIBRARY,
    SUNPKCS11,
    Files,
    file_name,
    further_keystore,
    property_of,
    variable_of,
)
from bridge.engine import HsmError, ReturnCode
from bridge.properties.lines import escaped
from bridge.properties.places import NamedPath
from bridge.properties.settings import SETTINGS, Properties
from bridge.store.disk.private_files import write_new
from bridge.system import real_time
from bridge.system.files import is_held_open, is_removed, open_file, remove_open_file, replace
from bridge.system.locks import try_lock
from bridge.system.path_checks import is_dir, is_file
from bridge.text import MAX_FILE_BYTES, file_bytes

_HANDOVER_SECONDS = 3  # the process of the last JVM ends a moment after it
_PAUSE_SECONDS = 0.05
_MARK_BYTES = 64


def chosen_paths(properties: Properties) -> dict[str, NamedPath]:
    """Return the paths that a file chooses, by the names of :data:`Files`."""
    paths = {name: getattr(properties, name) for name in (*CERTIFICATE_FILES, LIBRARY, SUNPKCS11)}
    paths |= {further_keystore(name): path for name, path in properties.keystore_paths.items()}
    return {name: path for name, path in paths.items() if path}


def _key_of(name: str) -> str:
    """Return the key of the line that chooses a file's path."""
    return SETTINGS[name].key if name in SETTINGS else name.replace(".", "-path.")


def _example_of(name: str) -> str:
    return SETTINGS[name].example if name in SETTINGS else f"{_key_of(name)} = target/{file_name(name)}"


def shared_path_error(name: str, chosen: NamedPath) -> HsmError:
    """Return the refusal of a path that processes with different HSMs would share."""
    return chosen.line.error(
        f"Tests that run in parallel cannot share {chosen.path}, because each process has its own HSM. "
        f"Write `{_key_of(name)} =` without a path, and name ${{{property_of(name)}}} in your configuration "
        f"({variable_of(name)} under pytest). Or run the tests in one process at a time, "
        "as you must if java.security names the file.",
        code=ReturnCode.ACTION_PROHIBITED,
    )


class ChosenPaths:
    """The chosen paths of a file, reserved for this process until :meth:`close`."""

    def __init__(self, properties: Properties) -> None:
        """Reserve the paths. Each may have a file that an earlier process has left there.

        Raises:
            HsmError: with the line of a path that is in use, has a file of the team, or cannot be written.
        """
        self._chosen = chosen_paths(properties)
        self._marks: dict[str, int] = {}
        self._removals = ExitStack()
        self._ends = ExitStack()
        try:
            for name, chosen in self._chosen.items():
                self._reserve(name, chosen)
        except BaseException:
            self.close()
            raise

    def _reserve(self, name: str, chosen: NamedPath) -> None:
        if any(self._chosen[other].path == chosen.path for other in self._marks):
            raise chosen.line.error("Another line has the same path. Each file needs its own.", _example_of(name))
        if is_dir(chosen.path):
            raise chosen.line.error(f"{chosen.path} is a folder. Add the name of a file.", _example_of(name))

        mark = chosen.path.with_name(f".{chosen.path.name}.hsmbridge")
        try:
            chosen.path.parent.mkdir(parents=True, exist_ok=True)
            descriptor = _lock(mark)
            if descriptor is None:
                raise shared_path_error(name, chosen)
            self._marks[name] = descriptor
            self._ends.callback(_release, descriptor, mark, chosen.path)
            _draft_of(chosen.path).unlink(missing_ok=True)  # of a killed process

            if os.path.lexists(chosen.path) and not _is_ours(descriptor, chosen.path):
                raise _foreign_file_error(name, chosen)
        except OSError as error:
            raise _unwritable(name, chosen, error) from None

    def place(self, files: Files) -> Files:
        """Put files at their chosen paths, and return all files with those paths.

        The path of a file that is not among them stays empty, so that a team can share a line that one system lacks.

        Raises:
            HsmError: with the line of a file that cannot be written.
        """
        for name, chosen in self._chosen.items():
            try:
                if name in files:
                    self._put(name, files[name], chosen.path)
                else:
                    remove_open_file(chosen.path)  # an earlier process's, which leads to another HSM
            except OSError as error:
                raise _unwritable(name, chosen, error) from None
        return {**files, **{name: chosen.path for name, chosen in self._chosen.items() if name in files}}

    def renew(self, files: Files) -> list[Path]:
        """Put files at those chosen paths that lack them, let them stay, and return these paths.

        Raises:
            HsmError: as :meth:`place`.
        """
        renewed = []
        for name, chosen in self._chosen.items():
            try:
                if name in files and not _has(chosen.path, files[name]):
                    self._put(name, files[name], chosen.path)
                    self.keep()
                    renewed.append(chosen.path)
            except OSError as error:
                raise _unwritable(name, chosen, error) from None
        return renewed

    def _put(self, name: str, file: Path, path: Path) -> None:
        """Write the mark first, and the file in one step: what a killed process leaves at the path is still ours."""
        draft = _draft_of(path)
        self._ends.callback(draft.unlink, missing_ok=True)
        if name == LIBRARY:
            draft.symlink_to(file)  # it finds its configuration from its real path
        else:
            write_new(draft, file.read_bytes())

        try:
            remove_open_file(path, wait=False)
        except PermissionError:
            # Windows cannot remove a file that an earlier test has left open, but usually lets us write into it.
            self._overwrite(name, draft, path)
        else:
            self._write_mark(name, draft)
            replace(draft, path)
        self._removals.callback(self._remove, name, path)

    def _overwrite(self, name: str, draft: Path, path: Path) -> None:
        content = draft.read_bytes()
        if content == path.read_bytes():
            return

        with os.fdopen(open_file(path, os.O_WRONLY | os.O_TRUNC), "wb") as file:
            self._write_mark(name, draft)
            file.write(content)

    def _remove(self, name: str, path: Path) -> None:
        try:
            remove_open_file(path, wait=False)
        except PermissionError:
            self._write_mark(name, path)  # it is still ours if the test has stored keys in it

    def _write_mark(self, name: str, file: Path) -> None:
        os.lseek(self._marks[name], 0, os.SEEK_SET)
        os.write(self._marks[name], _fingerprint(file))

    def keep(self) -> None:
        """Let the files stay after :meth:`close`, until another process reserves their paths."""
        self._removals.pop_all()

    def close(self) -> None:
        """Remove the files, and give up their paths. On Windows, a file that is still open stays, with its mark."""
        with suppress(OSError), self._ends:  # the next process replaces a file that stays, or says why it cannot
            self._removals.close()


def _has(path: Path, file: Path) -> bool:
    return is_file(path) and filecmp.cmp(path, file, shallow=False)


def _draft_of(path: Path) -> Path:
    """Return the temporary path of a file, which only the holder of its mark uses."""
    return path.with_name(f".{path.name}.hsmbridge-new")


def _release(descriptor: int, mark: Path, path: Path) -> None:
    """Unlock a mark. It stays as long as its file does."""
    try:
        if not _is_ours(descriptor, path):
            remove_open_file(mark)
    finally:
        os.close(descriptor)


def _is_ours(mark: int, path: Path) -> bool:
    os.lseek(mark, 0, os.SEEK_SET)
    written = os.read(mark, _MARK_BYTES)
    return bool(written) and os.path.lexists(path) and written == _fingerprint(path)


def _lock(mark: Path) -> int | None:
    """Return the locked descriptor of a mark; None if another process keeps it."""
    end = real_time.monotonic() + _HANDOVER_SECONDS
    while True:
        descriptor = open_file(mark, os.O_RDWR | os.O_CREAT)
        if try_lock(descriptor) and not is_removed(descriptor, mark):
            return descriptor

        os.close(descriptor)
        if real_time.monotonic() > end:
            return None
        real_time.sleep(_PAUSE_SECONDS)


def _fingerprint(path: Path) -> bytes:
    content = os.fsencode(path.readlink()) if path.is_symlink() else file_bytes(path, MAX_FILE_BYTES)
    return hashlib.sha256(content).hexdigest().encode()


def _foreign_file_error(name: str, chosen: NamedPath) -> HsmError:
    cause = f"hsmbridge writes a file to this path, but {chosen.path} exists, and is not its own."
    if name not in (LIBRARY, SUNPKCS11):
        cause += f" To use its keys and certificates, add `import.{escaped(chosen.path.as_posix())} = ITS_PASSWORD`."
    example = f"{_key_of(name)} = target/hsmbridge/{chosen.path.name}"
    return chosen.line.error(f"{cause} Choose another path here.", example)


def _unwritable(name: str, chosen: NamedPath, error: OSError) -> HsmError:
    if is_held_open(chosen.path):
        cause = (
            f"{chosen.path} cannot be written, because a program has it open and lets nobody change it. "
            "Close it in the test that reads it, or end the program that still uses it."
        )
        return chosen.line.error(cause, code=ReturnCode.FUNCTION_FAILED)

    cause = f"{chosen.path} cannot be written ({error.strerror}). Choose another path."
    return chosen.line.error(cause, _example_of(name), ReturnCode.FUNCTION_FAILED)
