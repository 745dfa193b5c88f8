"""Change and save the configuration file of a tree's component, in the form that AWS's tools write."""

from __future__ import annotations

import os
import stat
from contextlib import suppress
from pathlib import Path
from typing import override

from bridge.cli.configuration.editor import ConfigEditor
from bridge.client.configuration import Configuration, default_cluster, default_logging, has_address
from bridge.engine.errors import HsmError, ReturnCode
from bridge.locate.config_check import DEFAULT_PORT, Entry
from bridge.quoting import printable
from bridge.store.disk.private_files import replace_file, sync, write_new
from bridge.system.path_checks import exists

_ORDER = ("client_cert_path", "client_key_path", "hsm_ca_file", "cluster_id", "servers")
"""The first keys of a cluster's entry, in AWS's order."""

_NEW_FILE = 0o644
_ALL_READ = 0o444
_ALL_WRITE = 0o222


class Editor(Configuration, ConfigEditor):
    """A component's file, which need not exist; :meth:`write` adds what AWS's files always have."""

    def chosen_cluster(self, identifier: str | None) -> Entry:
        """Return the entry that a tool changes without a subcommand: the only one, or else the named or first one.

        Raises:
            HsmError: ``ARGUMENTS_BAD`` if the file has several clusters, but not the named one.
        """
        clusters = self.clusters()
        if not clusters:
            return self.add_cluster(None)
        if len(clusters) == 1:
            return clusters[0]
        return self.require_cluster(identifier)

    def added_cluster(self, identifier: str, servers: list[Entry]) -> Entry:
        """Return the entry for ``add-cluster``: the one that the file has for this cluster, or else a new one.

        A mounted tree has the cluster before the entrypoint adds it. AWS's guide does not say that this is an error.

        Args:
            servers: the cluster's, if they are known. They identify an entry without an identifier.

        Raises:
            HsmError: ``FUNCTION_FAILED`` if the file has an invalid value.
        """
        named = self.find(identifier)
        if named is not None:
            return named

        self.check()
        for cluster in self.clusters():
            is_same = _addresses(cluster.get("servers", [])) & _addresses(servers)
            if "cluster_id" not in cluster and (is_same or not has_address(cluster)):
                return cluster
        return self.add_cluster(identifier)

    @override
    def write(self) -> None:
        """Complete the content, check it and save it, readable by everybody.

        Raises:
            HsmError: ``FUNCTION_FAILED`` if the file cannot be written, and as :meth:`encoded`.
        """
        for entry in self.content.get("clusters", []):
            cluster = default_cluster(self.component) | entry["cluster"]
            entry["cluster"] = {key: cluster[key] for key in _ORDER if key in cluster} | cluster
        self.content["logging"] = default_logging(self.component) | self.content.get("logging", {})
        super().write()

    @override
    def _make_folder(self, folder: Path) -> None:
        with suppress(FileExistsError):
            folder.mkdir()
            folder.chmod(0o755)

    @override
    def _save(self, path: Path, content: bytes) -> None:
        mode = _mode_for_all(path)
        try:
            _replace(path, content, mode)
        except OSError:
            # It may still be writable in place: a mounted file, or one in a folder that this user cannot change.
            replace_file(path, content, private=False)
            with suppress(PermissionError):  # another user's file
                path.chmod(mode)

    @override
    def _write_error(self, error: OSError) -> HsmError:
        return HsmError(
            ReturnCode.FUNCTION_FAILED,
            f"The configuration file {printable(self.path)} cannot be written ({error.strerror}). "
            "Run this as root, or let this user write to its folder.",
        )


def _addresses(servers: list[Entry]) -> set[tuple[str, int]]:
    """Return hosts and ports to compare. A login says localhost where DescribeClusters says 127.0.0.1."""
    found = set()
    for server in servers:
        host = server["hostname"]
        if host == "localhost":
            host = "127.0.0.1"
        found.add((host, server.get("port", DEFAULT_PORT)))
    return found


def _mode_for_all(path: Path) -> int:
    """Return the mode with which all users can read a file, and write it if they can write its folder."""
    mode = _NEW_FILE
    if exists(path):
        mode = stat.S_IMODE(path.stat().st_mode) | _ALL_READ
    if path.parent.stat().st_mode & stat.S_IWOTH:
        mode |= _ALL_WRITE
    return mode


def _replace(path: Path, content: bytes, mode: int) -> None:
    """Replace a file in one step, even if that changes its owner: programs read it without a lock."""
    # The file is locked, so a draft with this name is that of a killed run.
    draft = path.with_name(f".{path.name}-unfinished")
    draft.unlink(missing_ok=True)
    write_new(draft, content)
    try:
        draft.chmod(mode)
        with suppress(OSError):  # a member of the group can keep that, but only root can keep the owner
            old = path.stat()
            os.chown(draft, -1, old.st_gid)
            os.chown(draft, old.st_uid, -1)
        draft.replace(path)
    finally:
        draft.unlink(missing_ok=True)
    sync(path.parent)
