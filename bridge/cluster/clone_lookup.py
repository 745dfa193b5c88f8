"""Find clones on this machine by address: beside the home, in the default home, and in ``$HSMBRIDGE_CLUSTERS``."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from contextlib import closing, suppress
from itertools import count
from pathlib import Path

from bridge.cluster.cluster import Cluster
from bridge.cluster.cluster_lookup import clusters_from_environment
from bridge.cluster.identifiers import address_of, devices
from bridge.engine import HsmError
from bridge.locate.default_hsm import local_clusters
from bridge.store import Passphrase
from bridge.store.disk.sqlite import DATABASE
from bridge.store.home.summary import Device


def free_address(home: Path, lineage: bytes, number: int, taken: Iterable[str] = ()) -> str:
    """Return an address for a new HSM that neither ``taken`` nor any clone has."""
    known = set(taken)
    for _, hsms in _homes(home):
        if any(hsm.lineage == lineage for hsm in hsms):
            known.update(hsm.membership.address for hsm in hsms)

    return next(address for address in map(address_of, count(number)) if address not in known)


def home_at(address: str, home: Path, passphrase: Passphrase) -> Path:
    """Return the home that has an HSM with an address, or else ``home``.

    ``home`` comes first, then its clones, which have its passphrase, and the clusters of the default home.
    """
    known = {home.absolute(), *local_clusters().values()}
    for folder, hsms in _homes(home):
        if address not in {hsm.membership.address for hsm in hsms}:
            continue
        with suppress(HsmError):
            if folder in known or _lineage(folder, passphrase) == _lineage(home, passphrase):
                return folder
    return home


def _homes(home: Path) -> Iterator[tuple[Path, Sequence[Device]]]:
    """Yield a home and its possible clones, each with its HSMs."""
    home = home.absolute()
    others = {file.parent for file in home.parent.glob(f"*/{DATABASE}")}
    others.update(local_clusters().values())
    if named := clusters_from_environment():
        others.update(named.values())
    others.discard(home)

    for folder in (home, *sorted(others)):
        with suppress(HsmError):
            yield folder, devices(folder)


def _lineage(home: Path, passphrase: Passphrase) -> bytes:
    with closing(Cluster(home, passphrase)) as cluster:
        return cluster.first().masker.lineage
