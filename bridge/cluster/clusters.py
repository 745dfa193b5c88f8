"""The HSMs that one process serves: the default one, and those that programs name by a cluster's identifier."""

from __future__ import annotations

import os
import threading
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import NamedTuple

from bridge.cluster.cluster import Cluster
from bridge.cluster.default_hsm import usual_home
from bridge.cluster.identifiers import cluster_identifier
from bridge.engine import HsmError, ReturnCode
from bridge.store import Passphrase, default_home, passphrase_from_environment
from bridge.store.home import CLUSTERS, MASTER_KEY
from bridge.text import absolute_path, setting

VARIABLE = "HSMBRIDGE_CLUSTERS"


def clusters_from_environment() -> dict[str, Path] | None:
    """Return the homes by identifier that ``$HSMBRIDGE_CLUSTERS`` names, or None if it is not set.

    It holds pairs ``identifier=home``, separated as the PATH is (``:``, on Windows ``;``). Raises ``ARGUMENTS_BAD`` if
    a pair has no identifier or no home, or an identifier comes twice.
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
                f"{VARIABLE}: {pair!r} is no pair of an identifier and a home, or names an identifier again. "
                f"Write identifier=home, several separated by {os.pathsep!r}.",
            )
        homes[identifier] = absolute_path(home)
    return homes


def home_of(identifier: str | None) -> Path:
    """Return the home of a cluster; for None that of :func:`bridge.cluster.default_hsm.usual`.

    The identifier is one of ``$HSMBRIDGE_CLUSTERS``, a folder in ``clusters`` of the default home, or that of the
    default home itself. Without that variable and ``clusters``, any identifier means the default home. Raises
    ``TOKEN_NOT_PRESENT`` if no home belongs to it, and as :func:`clusters_from_environment`.
    """
    homes = clusters_from_environment()
    return usual_home() if identifier is None else _named(identifier, homes, default_home())


def _named(identifier: str, homes: Mapping[str, Path] | None, default: Path) -> Path:
    if homes is not None and identifier in homes:
        return homes[identifier]
    # Looked for in what is there, since an identifier may be any text, and lead anywhere as a path.
    found = {folder.name: folder for folder in _folders(default / CLUSTERS)}
    if identifier in found:
        return found[identifier]
    if homes is None and not (default / CLUSTERS).exists():
        return default
    own = cluster_identifier(default)
    if identifier == own:
        return default
    mapped = default in (homes or {}).values()
    known = ", ".join([*sorted({*(homes or ()), *found}), *([own] if own and not mapped else [])]) or "none"
    # Who names clusters in the variable may have forgotten one; anybody else has mistyped it.
    advice = f" Name its home in {VARIABLE}, as in {VARIABLE}={identifier}=/path/to/home." if homes is not None else ""
    raise HsmError(
        ReturnCode.TOKEN_NOT_PRESENT, f"There is no cluster {identifier!r}; the known ones are {known}.{advice}"
    )


def _folders(parent: Path) -> Sequence[Path]:
    try:
        return list(parent.iterdir())
    except OSError:
        return ()


class _Open(NamedTuple):
    """A cluster that was opened here, with its master key's file, kept open so that no other file gets its number."""

    cluster: Cluster
    key: int

    def is_gone(self) -> bool:
        """Tell whether the home was removed, or another is in its place."""
        try:
            return not os.path.samestat((self.cluster.home / MASTER_KEY).stat(), os.fstat(self.key))
        except OSError:
            return True

    def close(self) -> None:
        """Close both."""
        self.cluster.close()
        os.close(self.key)


class Clusters:
    """Finds the HSM of an identifier; each home is opened once, when it is first asked for.

    Clusters may come and go meanwhile: the HSM of a home that was removed is closed.
    """

    def __init__(
        self,
        cluster: Cluster,
        homes: Mapping[str, Path | str] | None = None,
        passphrase: Passphrase = passphrase_from_environment,
        beside: Path | None = None,
    ) -> None:
        """Take the default cluster, open, and the homes of others by identifier.

        See :func:`home_of` for ``homes`` that are None, and for other identifiers. Others are in the folder
        ``clusters`` of the home ``beside``, by default of the default cluster. The passphrase is asked for homes that
        have one.
        """
        self._default = cluster.home
        self._beside = beside or cluster.home
        self._homes = None if homes is None else {name: Path(folder).absolute() for name, folder in homes.items()}
        self._open = {cluster.home.resolve(): _opened(cluster)}
        self._locks: dict[Path, threading.Lock] = {}
        self._removing = threading.Lock()
        self._passphrase = passphrase

    def find(self, identifier: str | None) -> Cluster:
        """Return the cluster of an identifier; for None the default one.

        Raises ``TOKEN_NOT_PRESENT`` if no home belongs to the identifier, and as :func:`bridge.store.open_home`.
        """
        home = self._default if identifier is None else _named(identifier, self._homes, self._beside)
        self.close_removed()
        folder = home.resolve()
        # One that takes long to open keeps nobody from the others.
        with self._locks.setdefault(folder, threading.Lock()):
            known = self._open.get(folder)
            if known is None:
                known = self._open[folder] = _opened(Cluster(home, self._passphrase))
            return known.cluster

    def require_there(self, cluster: Cluster) -> None:
        """Refuse a cluster whose home was removed since, even if another is there now: ``SESSION_HANDLE_INVALID``."""
        self.close_removed()
        if all(known.cluster is not cluster for known in list(self._open.values())):
            raise HsmError(
                ReturnCode.SESSION_HANDLE_INVALID,
                f"The HSM of this session was removed from {cluster.home}; open a new session.",
            )

    def close_removed(self) -> None:
        """Close the HSMs whose homes were removed, but for the default one, with which the process ends."""
        with self._removing:
            for folder, known in list(self._open.items()):
                if known.cluster.home != self._default and known.is_gone():
                    del self._open[folder]
                    # A thread may wait there for another program.
                    threading.Thread(target=known.close, daemon=True).start()

    def close(self) -> None:
        """Close the HSMs that are open."""
        while self._open:
            self._open.popitem()[1].close()


def _opened(cluster: Cluster) -> _Open:
    return _Open(cluster, os.open(cluster.home / MASTER_KEY, os.O_RDONLY))
