"""Change and save a configuration file of Java or C programs."""

from __future__ import annotations

import json
import os
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path
from typing import Self

from bridge.cluster.interprocess_lock import InterProcessLock
from bridge.engine.errors import HsmError, ReturnCode
from bridge.locate.config_check import Entry
from bridge.locate.config_file import NO_ADDRESS, ConfigFile
from bridge.quoting import for_shell
from bridge.store.disk.private_files import make_folder, replace_file
from bridge.system.locks import SideLock


class ConfigEditor(ConfigFile):
    """A configuration file whose entries can be changed in place; :meth:`update` changes and saves it."""

    def __init__(self, path: Path) -> None:
        """Read the file. A mounted one is changed in place, so this waits for a process that updates it."""
        with _locked(path):
            super().__init__(path)

    def cluster(self, identifier: str | None) -> Entry:
        """Return the entry of a cluster, or for None the first entry.

        A file without clusters gets one, and a cluster without an identifier gets this identifier.

        Raises:
            HsmError: ``ARGUMENTS_BAD`` if all clusters of the file have other identifiers.
        """
        found = self.find(identifier)
        if found is not None:
            return found
        if not self.clusters():
            return self.add_cluster(identifier)

        for entry in self.clusters():
            if "cluster_id" not in entry:
                entry["cluster_id"] = identifier
                return entry

        raise HsmError(
            ReturnCode.ARGUMENTS_BAD,
            f"{self.path} has no cluster {identifier}, but {self.names()}. Add one with "
            f"`hsmbridge configure add-cluster --cluster-id {for_shell(identifier)}`, or remove the others with "
            "`hsmbridge configure remove-cluster`.",
        )

    def add_cluster(self, identifier: str | None) -> Entry:
        """Add a new cluster and return its entry.

        Raises:
            HsmError: ``ACTION_PROHIBITED`` if the file has the cluster already.
        """
        if self.find(identifier) is not None:
            raise HsmError(
                ReturnCode.ACTION_PROHIBITED,
                f"{self.path} has the cluster {identifier} already. Change it with "
                f"`hsmbridge configure --cluster-id {for_shell(identifier)} -a ADDRESS`.",
            )

        # The entry of AWS's package is taken over. As the first one, it would fail every program that names no cluster.
        entry = next(filter(_is_from_package, self.clusters()), None)
        if entry is None:
            entry = {}
            # configure-jce writes this type for every type of HSM.
            self.content.setdefault("clusters", []).append({"type": "hsm1", "cluster": entry})
        if identifier is not None:
            entry["cluster_id"] = identifier
        return entry

    def remove_cluster(self, identifier: str | None) -> None:
        """Remove a cluster; None means the one without an identifier.

        Raises:
            HsmError: ``ARGUMENTS_BAD`` if the file has no such cluster.
        """
        others = [each for each in self.content.get("clusters", []) if each["cluster"].get("cluster_id") != identifier]
        if len(others) == len(self.clusters()):
            present = self.names() or "none"
            if identifier is None:
                message = f"{self.path} has no cluster without an identifier, but {present}."
            else:
                message = f"{self.path} has no cluster {identifier}, but {present}."
            raise HsmError(ReturnCode.ARGUMENTS_BAD, message)

        self.content["clusters"] = others

    def update(self, change: Callable[[Self], object]) -> None:
        """Read the file again, change it and save it, while other processes that update it wait.

        Args:
            change: changes the content in place. It may be called twice, and must not ask a user or a server.

        Raises:
            HsmError: what ``change`` raises; ``FUNCTION_FAILED`` if another process keeps the file for 30 seconds;
                and as :meth:`write`.
        """
        path = self.path.resolve()
        if not os.path.isdir(path.parent):
            # Try the change first, so that a refusal leaves no folder behind.
            self.read()
            change(self)
            self.encoded()
            with self._writing():
                self._make_folder(path.parent)

        # The folder's lock holds for a file that is missing or gets replaced. Containers may share only the file.
        with _locked(path.parent), _locked(path):
            self.read()
            change(self)
            self.write()

    def write(self) -> None:
        """Check the content and save it, readable only by its owner. It replaces what others have saved meanwhile.

        Raises:
            HsmError: ``FUNCTION_FAILED`` if the file cannot be written, and as :meth:`encoded`.
        """
        content = self.encoded()
        path = self.path.resolve()
        with self._writing():
            self._make_folder(path.parent)
            self._save(path, content)
        self.exists = True

    def encoded(self) -> bytes:
        """Check the content, and return it as the file has it.

        Raises:
            HsmError: ``FUNCTION_FAILED`` if the content is invalid; ``ARGUMENTS_BAD`` if a name is not UTF-8.
        """
        self.check()
        try:
            return json.dumps(self.content, indent=2, ensure_ascii=False).encode() + b"\n"
        except UnicodeEncodeError:
            raise HsmError(ReturnCode.ARGUMENTS_BAD, "All names in a configuration file must be valid UTF-8.") from None

    def _make_folder(self, folder: Path) -> None:
        make_folder(folder)

    def _save(self, path: Path, content: bytes) -> None:
        replace_file(path, content)

    def _write_error(self, error: OSError) -> HsmError:
        return self.error(f"cannot be written ({error.strerror})")

    @contextmanager
    def _writing(self) -> Iterator[None]:
        try:
            yield
        except OSError as error:
            raise self._write_error(error) from None


@contextmanager
def _locked(path: Path) -> Iterator[None]:
    """Lock a file or folder, if it can be read. That needs no right to write, and ends with the process.

    A script may hold a lock of its own on either, to take turns with other scripts.
    """
    with ExitStack() as lock:
        if (os.path.isfile(path) or os.path.isdir(path)) and os.access(path, os.R_OK):
            with suppress(OSError):  # some network file systems have no locks
                lock.enter_context(InterProcessLock(path, SideLock))
        yield


def _is_from_package(cluster: Entry) -> bool:
    return "cluster_id" not in cluster and [each.get("hostname") for each in cluster.get("servers", [])] == [NO_ADDRESS]
