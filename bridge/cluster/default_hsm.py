"""Choose the HSM for commands and programs that name none.

``io.hsmbridge.locate.ChosenHsm`` repeats it for programs that plain java starts.
"""

from __future__ import annotations

from pathlib import Path
from typing import NamedTuple

from bridge.cluster.config_file import ConfigFile, chosen_path
from bridge.store.home import clusters_in, default_home
from bridge.store.sqlite import DATABASE


class Choice(NamedTuple):
    """The HSM that commands and programs use, and a clause that says ``why``.

    If there is no HSM, ``home`` is where ``hsmbridge init`` makes one. ``cluster`` is its identifier, if it is in the
    folder ``clusters`` of the default home.
    """

    home: Path
    cluster: str | None
    why: str

    @property
    def exists(self) -> bool:
        """Whether there is an HSM."""
        return (self.home / DATABASE).exists()

    @property
    def served_in(self) -> Path:
        """The folder of the daemon that has it: one serves the default home with all clusters in there."""
        own = default_home()
        return own if (own / DATABASE).exists() else self.home


def clusters_here() -> dict[str, Path]:
    """Return the folders of the clusters in the default home, by their identifiers."""
    return clusters_in(default_home())


def usual() -> Choice:
    """Choose the HSM for programs that name none.

    Raises as :func:`bridge.store.default_home`; ``FUNCTION_FAILED`` if there are clusters, and the configuration file
    that may choose one cannot be read.
    """
    home = default_home()
    if clusters := clusters_here():
        file = ConfigFile.read(chosen_path())
        named = str((file.find(None) or {}).get("cluster_id"))
        if named in clusters:
            return Choice(clusters[named], named, f"{file.path} names this cluster first")
    if (home / DATABASE).exists():
        return Choice(home, None, "no configuration file names another")
    if len(clusters) == 1:
        ((name, folder),) = clusters.items()
        return Choice(folder, name, f"it is the only cluster in {home}")
    return Choice(home, None, f"{home} has {len(clusters) or 'no'} clusters, and no configuration file names one")


def usual_home() -> Path:
    """Return the folder of the HSM for programs that name none; raises as :func:`usual`."""
    return usual().home
