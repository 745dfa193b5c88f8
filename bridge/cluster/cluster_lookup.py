"""Map cluster identifiers to homes (``HSMBRIDGE_CLUSTERS``), and keep the clusters of one process open."""

from __future__ import annotations

import os
import threading
from collections.abc import Mapping
from contextlib import suppress
from pathlib import Path

from bridge.cluster.cluster import Cluster
from bridge.cluster.identifiers import cluster_identifier
from bridge.engine import HsmError, ReturnCode
from bridge.locate.default_hsm import default_hsm
from bridge.store import Passphrase, default_home, passphrase_from_environment
from bridge.store.disk.layout import CLUSTERS, MASTER_KEY
from bridge.system.files import open_file
from bridge.system.path_checks import exists
from bridge.text import absolute_path, setting

VARIABLE = "HSMBRIDGE_CLUSTERS"


def clusters_from_environment() -> dict[str, Path] | None:
    """Parse ``$HSMBRIDGE_CLUSTERS``: pairs ``identifier=home``, separated as in the PATH; None if it is not set.

    Raises:
        HsmError: ``ARGUMENTS_BAD`` if a pair is incomplete, or repeats an identifier.
    """
    text = setting(VARIABLE)
    if not text:
        return None

    homes: dict[str, Path] = {}
    for pair in filter(None, text.split(os.pathsep)):
        identifier, _, home = pair.partition("=")
        if not identifier or not home or identifier in homes:
            raise HsmError(
                ReturnCode.ARGUMENTS_BAD,
                f"{VARIABLE}: {pair!r} is not a pair of an identifier and a home, or repeats an identifier. "
                f"Write identifier=home, several separated by {os.pathsep!r}.",
            )
        homes[identifier] = absolute_path(home)
    return homes


def home_of(identifier: str | None) -> Path:
    """Return the home of a cluster, or for None of the default HSM.

    The identifier is one of ``$HSMBRIDGE_CLUSTERS``, a folder in ``clusters`` of the default home, or that of the
    default home itself. Without that variable and that folder, any identifier means the default home.

    Raises:
        HsmError: ``TOKEN_NOT_PRESENT`` if there is no such cluster; and as :func:`clusters_from_environment`.
    """
    homes = clusters_from_environment()
    if identifier is None:
        return default_hsm().home
    return _resolve_identifier(identifier, homes, default_home())


def _resolve_identifier(identifier: str, homes: Mapping[str, Path] | None, default: Path) -> Path:
    if homes is not None and identifier in homes:
        return homes[identifier]

    # List the folder: as part of a path, an identifier could lead anywhere.
    found = {}
    with suppress(OSError):
        found = {folder.name: folder for folder in (default / CLUSTERS).iterdir()}
    if identifier in found:
        return found[identifier]

    if homes is None and not exists(default / CLUSTERS):
        return default
    own = cluster_identifier(default)
    if identifier == own:
        return default

    named = homes or {}
    known = sorted({*named, *found})
    if own and default not in named.values():
        known.append(own)
    listing = ", ".join(known) or "none"

    message = f"There is no cluster {identifier!r}; the known ones are {listing}."
    if homes is not None:
        message += f" Name its home in {VARIABLE}, as in {VARIABLE}={identifier}=/path/to/home."
    raise HsmError(ReturnCode.TOKEN_NOT_PRESENT, message)


class _OpenCluster:
    """An open cluster. Its master key's file stays open, so that no other file gets that inode number."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        self.key = open_file(cluster.home / MASTER_KEY, os.O_RDONLY, follow_link=True)

    def is_gone(self) -> bool:
        """Return whether the home was removed or replaced."""
        try:
            return not os.path.samestat((self.cluster.home / MASTER_KEY).stat(), os.fstat(self.key))
        except OSError:
            return True

    def close(self) -> None:
        self.cluster.close()
        os.close(self.key)


class Clusters:
    """Opens each cluster once, on first use, and closes it when its home is removed."""

    def __init__(
        self,
        cluster: Cluster,
        homes: Mapping[str, Path | str] | None = None,
        passphrase: Passphrase = passphrase_from_environment,
        beside: Path | None = None,
    ) -> None:
        """Begin with the open default cluster.

        Args:
            homes: further clusters by identifier, as from :func:`clusters_from_environment`.
            beside: the home whose folder ``clusters`` has still more; None for that of the default cluster.
        """
        self._default = cluster.home
        self._beside = beside or cluster.home
        self.name_homes(homes)

        self._open = {cluster.home.resolve(): _OpenCluster(cluster)}
        self._locks: dict[Path, threading.Lock] = {}
        self._removing = threading.Lock()
        self._passphrase = passphrase

    def name_homes(self, homes: Mapping[str, Path | str] | None) -> None:
        """Replace the further clusters, for the sessions that are opened from now on."""
        self._homes = None if homes is None else {name: Path(folder).absolute() for name, folder in homes.items()}

    def find(self, identifier: str | None) -> Cluster:
        """Return a cluster, or for None the default one.

        Raises:
            HsmError: ``TOKEN_NOT_PRESENT`` if there is no such cluster; and as :func:`bridge.store.open_home`.
        """
        home = self._default
        if identifier is not None:
            home = _resolve_identifier(identifier, self._homes, self._beside)
        self.close_removed()

        folder = home.resolve()
        # One lock for each home, so that a slow one does not block the others.
        with self._locks.setdefault(folder, threading.Lock()):
            known = self._open.get(folder)
            if known is None:
                cluster = Cluster(home, self._passphrase)
                known = _OpenCluster(cluster)
                self._open[folder] = known
            return known.cluster

    def require_present(self, cluster: Cluster) -> None:
        """Check that a cluster still exists.

        Raises:
            HsmError: ``SESSION_HANDLE_INVALID`` if its home was removed or replaced.
        """
        self.close_removed()
        if all(known.cluster is not cluster for known in list(self._open.values())):
            raise HsmError(
                ReturnCode.SESSION_HANDLE_INVALID,
                f"The HSM of this session was removed from {cluster.home}; open a new session.",
            )

    def close_removed(self) -> None:
        """Close the clusters whose homes were removed, except the default one, whose loss ends the process."""
        with self._removing:
            for folder, known in list(self._open.items()):
                if known.cluster.home != self._default and known.is_gone():
                    del self._open[folder]
                    # Closing blocks while a thread waits for another program's lock.
                    threading.Thread(target=known.close, daemon=True).start()

    def end_delays(self) -> None:
        """Let no fault delay an operation any more, so that the clusters can be closed soon."""
        for known in list(self._open.values()):
            known.cluster.closing.set()

    def close(self) -> None:
        """Close all clusters."""
        while self._open:
            _, known = self._open.popitem()
            known.close()
