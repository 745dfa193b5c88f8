"""HSMs of a cluster that come, fail, come back and go."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from contextlib import contextmanager, suppress
from dataclasses import replace
from ipaddress import ip_address
from typing import Any

from bridge.cluster.clones import free_address
from bridge.cluster.cluster import Cluster
from bridge.cluster.identifiers import new_identifier, select_hsm, with_identifier
from bridge.cluster.key_sync import delete_objects, replace_tokens, synchronise
from bridge.engine import Hsm, HsmError, ReturnCode
from bridge.engine.membership import Membership, Power
from bridge.store.contents import Device, device
from bridge.store.hsm_folders import HSMS, add_hsm, remove_files

MAX_HSMS = 28
"""HSMs of a cluster (user guide, "limits")."""


def members(cluster: Cluster) -> list[Device]:
    """Return all HSMs of a cluster, in the order of their numbers."""
    with suppress(HsmError):  # somebody may only read, and look at a cluster that has none left
        _clear_removed(cluster)
    return [
        # Old homes have no record of the serial number.
        device(cluster.folder(hsm))._replace(membership=membership_of(hsm), serial=hsm.identity)
        for hsm in existing_hsms(cluster)
    ]


def add(cluster: Cluster, address: str = "", identifier: str = "") -> Membership:
    """Add an HSM, which begins as a copy of one that can be reached.

    The cluster works on meanwhile. Without an address the HSM gets the next one, without an identifier a new one.
    Raises ``DEVICE_MEMORY`` if the cluster has as many as it can, ``ARGUMENTS_BAD`` for a wrong address or another
    HSM's, and as :meth:`Cluster.first`.
    """
    with _managing(cluster):
        source = cluster.first()
        there = existing_hsms(cluster)
        if len(there) >= MAX_HSMS:
            raise HsmError(ReturnCode.DEVICE_MEMORY, f"A cluster has at most {MAX_HSMS} HSMs.")
        number = next_number(cluster)
        made = Membership(
            number, identifier or new_identifier(), _free_address(address, number, cluster), clustered=True
        )
        news = {"clustered": True, "last": number}
        # Who changes the source waits meanwhile, and learns then that there is another.
        folder = None
        try:
            with source.changing(local=True) as transaction:
                add_hsm(cluster.home, cluster.master_key, source.masker, source.encoded(), made)
                folder = cluster.home / HSMS / made.identifier
                transaction.put(_changed(source, news))
        except BaseException:
            if folder is not None:
                remove_files(folder)
            raise
        update_membership((each for each in there if each is not source), **news)
        synchronise(cluster.reachable_hsms())
        replace_tokens(find(cluster, made.identifier), [source])
    return made


def stop(cluster: Cluster, identifier: str) -> Membership:
    """Let an HSM fail: it is there, and nobody reaches it."""
    with _managing(cluster):
        return _switch(cluster, find(cluster, identifier), Power.OFF)


def start(cluster: Cluster, identifier: str) -> Membership:
    """Bring an HSM back, and the keys to it that were made meanwhile."""
    with _managing(cluster):
        hsm = find(cluster, identifier)
        # Before anybody looks for them there.
        synchronise([*(each for each in cluster.reachable_hsms() if each is not hsm), hsm])
        replace_tokens(hsm, cluster.running)
        return _switch(cluster, hsm, Power.ON)


def remove(cluster: Cluster, identifier: str) -> Membership:
    """Remove an HSM for good.

    Raises ``ACTION_PROHIBITED`` if it has the only copy of a key or is the last one, and as :func:`find`.
    """
    with _managing(cluster):
        hsm = find(cluster, identifier)
        others = [each for each in existing_hsms(cluster) if each is not hsm]
        if not others:
            raise HsmError(
                ReturnCode.ACTION_PROHIBITED,
                f"{identifier} is the last HSM of the cluster, with the only copy of its keys and users. Make a backup "
                "with `hsmbridge cluster backup`, and remove the home itself.",
            )
        there = [other.versions() for other in others]
        lost = [
            handle
            for handle, version in hsm.versions().items()
            if all(versions.get(handle, -1) < version for versions in there)
        ]
        if lost:
            raise HsmError(
                ReturnCode.ACTION_PROHIBITED,
                f"{identifier} has the only copy of {len(lost)} keys, such as 0x{min(lost):016x}. Start it, so that "
                "others get them, and remove it then.",
            )
        # One that comes back later would bring them back.
        for other in others:
            delete_objects(other, hsm.destroyed_handles())
        membership = _switch(cluster, hsm, Power.REMOVED)
        _clear_removed(cluster)
    return membership


def renew(cluster: Cluster, identifier: str) -> None:
    """Put a new HSM at a new address in the place of one; raises as :func:`add` and :func:`remove`."""
    with _managing(cluster):
        clustered = find(cluster, identifier).membership.clustered
        add(cluster)
        remove(cluster, identifier)
        # Clients that did not want two copies of a key before do not want them now.
        update_membership(existing_hsms(cluster), clustered=clustered)


@contextmanager
def _managing(cluster: Cluster) -> Iterator[None]:
    with cluster.exclusive_access():
        _clear_removed(cluster)
        yield


def _clear_removed(cluster: Cluster) -> None:
    """Delete all that removed HSMs know but their settings, also those of a process that was killed before."""
    for hsm in cluster.all():
        if hsm.membership.power is not Power.REMOVED:
            continue
        folder, known = cluster.folder(hsm), hsm.records()[1:]
        if known or folder != cluster.home:
            with hsm.changing(local=True) as transaction:
                for record in known:
                    transaction.delete(record)
            remove_files(folder)
            cluster.invalidate()


def find(cluster: Cluster, identifier: str) -> Hsm:
    """Return an HSM by its identifier, its address or number; raises as :func:`select_hsm`."""
    return select_hsm(identifier, ((membership_of(hsm), hsm) for hsm in existing_hsms(cluster)))


def next_number(cluster: Cluster) -> int:
    """Return a number that no HSM of the cluster has or had: keys keep the handles that a removed one gave them."""
    return 1 + max(max(hsm.membership.number, hsm.membership.last) for hsm in cluster.all())


def _free_address(wanted: str, number: int, cluster: Cluster) -> str:
    taken = {membership_of(hsm).address for hsm in existing_hsms(cluster)}
    if not wanted:
        return free_address(cluster.home, cluster.first().masker.lineage, number, taken)
    try:
        address = str(ip_address(wanted))
    except ValueError:
        raise HsmError(ReturnCode.ARGUMENTS_BAD, f"{wanted!r} is no IP address.") from None
    if address in taken:
        raise HsmError(
            ReturnCode.ARGUMENTS_BAD, f"Another HSM has the address {address}; `hsmbridge cluster list` lists them."
        )
    return address


def membership_of(hsm: Hsm) -> Membership:
    """Return an HSM's place in its cluster."""
    return with_identifier(hsm.membership, hsm.identity)


def existing_hsms(cluster: Cluster) -> list[Hsm]:
    """Return the HSMs that were not removed."""
    return [hsm for hsm in cluster.all() if hsm.membership.power is not Power.REMOVED]


def _switch(cluster: Cluster, hsm: Hsm, power: Power) -> Membership:
    others = [each for each in existing_hsms(cluster) if each is not hsm]
    update_membership([hsm], power=power)
    update_membership(others)
    return hsm.membership


def update_membership(hsms: Iterable[Hsm], **changes: Any) -> None:
    """Change the membership of HSMs, and have each process that uses them look anew at the cluster."""
    for hsm in hsms:
        with hsm.changing(local=True) as transaction:
            transaction.put(_changed(hsm, changes))


def _changed(hsm: Hsm, changes: Mapping[str, Any]) -> Membership:
    known = membership_of(hsm)
    return replace(known, revision=known.revision + 1, **changes)
