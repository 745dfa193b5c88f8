"""Change and save the configuration file of a tree's component, in the form that AWS's tools write."""

from __future__ import annotations

import stat
from contextlib import suppress
from pathlib import Path

from bridge.cli.configuration.editor import ConfigEditor
from bridge.client.configuration import Configuration, default_cluster, default_logging, has_address
from bridge.engine.errors import HsmError, ReturnCode
from bridge.locate.config_check import Entry
from bridge.quoting import for_shell, printable
from bridge.store.disk.private_files import replace_file
from bridge.typing_override import override

_ORDER = ("client_cert_path", "client_key_path", "hsm_ca_file", "cluster_id", "servers")
"""The first keys of a cluster's entry, in AWS's order."""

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

    def new_cluster(self, identifier: str) -> Entry:
        """Return the entry for a further cluster; it takes the place of a new file's placeholder.

        Raises:
            HsmError: ``ACTION_PROHIBITED`` if the file has the cluster already.
        """
        if self.find(identifier) is not None:
            remove = f"{for_shell(self.component.tool)} remove-cluster --cluster-id {for_shell(identifier)}"
            message = f"{self.path} has the cluster {identifier} already. To change it, run `{remove}` first."
            raise HsmError(ReturnCode.ACTION_PROHIBITED, message)

        for cluster in self.clusters():
            if "cluster_id" not in cluster and not has_address(cluster):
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

        try:
            _save(self.path.resolve(), self.encoded())
        except OSError as error:
            raise HsmError(
                ReturnCode.FUNCTION_FAILED,
                f"The configuration file {printable(self.path)} cannot be written ({error.strerror}). "
                "Run this as root, or let this user write to its folder.",
            ) from None


def _save(path: Path, content: bytes) -> None:
    """Replace a file so that all users can read it, whatever the umask; and write it, if they can write its folder."""
    if not path.parent.exists():
        path.parent.mkdir()
        path.parent.chmod(0o755)
    replace_file(path, content, private=False)

    is_shared = path.parent.stat().st_mode & stat.S_IWOTH
    mode = stat.S_IMODE(path.stat().st_mode) | _ALL_READ
    if is_shared:
        mode |= _ALL_WRITE
    with suppress(PermissionError):  # another user's file, which this one may write
        path.chmod(mode)
