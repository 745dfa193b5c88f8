"""Add, stop, start and remove the HSMs of a cluster."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from contextlib import contextmanager, suppress
from dataclasses import replace
from ipaddress import ip_address
from typing import Any

from bridge.cluster.clone_lookup import free_address
from bridge.cluster.cluster import Cluster
from bridge.cluster.identifiers import new_identifier, select_hsm, with_identifier
from bridge.cluster.key_sync import delete_objects, replace_tokens, synchronise
from bridge.cluster.token_serial import keep_token_serial
from bridge.engine import Hsm, HsmError, ReturnCode
from bridge.engine.limits import MAX_HSMS
from bridge.engine.state.membership import Membership, Power
from bridge.store.home.hsms import HSMS, add_hsm, remove_files
from bridge.store.home.summary import Device, device


def members(cluster: Cluster) -> list[Device]:
    """Return all HSMs of a cluster, in the order of their numbers."""
    with suppress(HsmError):  # the home may be read-only
        _clear_removed(cluster)

    return [
        # Old homes have no record of the serial number.
        device(cluster.folder(hsm))._replace(membership=membership_of(hsm), serial=hsm.identity)
        for hsm in existing_hsms(cluster)
    ]


def add(cluster: Cluster, address: str = "", identifier: str = "") -> Membership:
    """Add a copy of a reachable HSM while the cluster runs; by default with the next address and a new identifier.

    Raises:
        HsmError: ``DEVICE_MEMORY`` if the cluster is full; ``ARGUMENTS_BAD`` for an invalid or used address; and as
            :meth:`Cluster.first`.
    """
    with _manage(cluster):
        source = cluster.first()
        existing = existing_hsms(cluster)
        if len(existing) >= MAX_HSMS:
            raise HsmError(ReturnCode.DEVICE_MEMORY, f"A cluster has at most {MAX_HSMS} HSMs.")

        number = next_number(cluster)
        identifier = identifier or new_identifier()
        address = _free_address(address, number, cluster)
        membership = Membership(number, identifier, address, clustered=True)
        changes = {"clustered": True, "last": number}

        # Writers of the source wait meanwhile, and then learn about the new HSM.
        folder = None
        try:
            with source.transaction(local=True) as transaction:
                add_hsm(cluster.home, cluster.master_key, source.masker, source.encoded_records(), membership)
                folder = cluster.home / HSMS / membership.identifier
                transaction.put(_next_membership(source, changes))
        except BaseException:
            if folder is not None:
                remove_files(folder)
            raise

        update_membership((each for each in existing if each is not source), **changes)
        synchronise(cluster.reachable_hsms())
        replace_tokens(find(cluster, membership.identifier), [source])
    return membership


def stop(cluster: Cluster, identifier: str) -> Membership:
    """Make an HSM unreachable, as if it had failed.

    Raises:
        HsmError: as :func:`find`.
    """
    with _manage(cluster):
        return _set_power(cluster, find(cluster, identifier), Power.OFF)


def start(cluster: Cluster, identifier: str) -> Membership:
    """Start a stopped HSM, and copy the keys that it missed.

    Raises:
        HsmError: as :func:`find`.
    """
    with _manage(cluster):
        hsm = find(cluster, identifier)
        others = [each for each in cluster.reachable_hsms() if each is not hsm]

        # Copy the keys before programs look for them there.
        synchronise([*others, hsm])
        replace_tokens(hsm, cluster.running)
        return _set_power(cluster, hsm, Power.ON)


def remove(cluster: Cluster, identifier: str) -> Membership:
    """Remove an HSM for good.

    Raises:
        HsmError: ``ACTION_PROHIBITED`` if it is the last one, or has the only copy of a key; and as :func:`find`.
    """
    with _manage(cluster):
        hsm = find(cluster, identifier)
        others = [each for each in existing_hsms(cluster) if each is not hsm]
        if not others:
            raise HsmError(
                ReturnCode.ACTION_PROHIBITED,
                f"{identifier} is the last HSM of the cluster, with the only copy of its keys and users. "
                "Make a backup with `hsmbridge cluster backup`, and remove the home itself.",
            )

        if lost := _only_copies(hsm, others):
            raise HsmError(
                ReturnCode.ACTION_PROHIBITED,
                f"{identifier} has the only copy of {len(lost)} keys, such as 0x{min(lost):016x}. "
                "Start it, so that others get them, and remove it then.",
            )

        # Otherwise an HSM that is started later would bring destroyed keys back.
        for other in others:
            delete_objects(other, hsm.destroyed_handles())
        membership = _set_power(cluster, hsm, Power.REMOVED)
        _clear_removed(cluster)
    return membership


def _only_copies(hsm: Hsm, others: Iterable[Hsm]) -> list[int]:
    """Return the handles of an HSM's keys that the others lack, or have only in an older version."""
    copies = [other.versions() for other in others]
    return [
        handle
        for handle, version in hsm.versions().items()
        if all(versions.get(handle, -1) < version for versions in copies)
    ]


def renew(cluster: Cluster, identifier: str) -> None:
    """Replace an HSM with a new one at a new address.

    Raises:
        HsmError: as :func:`add` and :func:`remove`.
    """
    with _manage(cluster):
        clustered = find(cluster, identifier).membership.clustered
        add(cluster)
        remove(cluster, identifier)
        # A cluster that did not require two copies of a key before must not require them now.
        update_membership(existing_hsms(cluster), clustered=clustered)


@contextmanager
def _manage(cluster: Cluster) -> Iterator[None]:
    with cluster.exclusive_access():
        _clear_removed(cluster)
        keep_token_serial(cluster)
        yield


def _clear_removed(cluster: Cluster) -> None:
    """Delete the data of removed HSMs except their settings, also if a killed process removed them."""
    for hsm in cluster.all():
        if hsm.membership.power is not Power.REMOVED:
            continue

        folder = cluster.folder(hsm)
        records = hsm.records()[1:]  # the first one has the settings
        if records or folder != cluster.home:
            with hsm.transaction(local=True) as transaction:
                for record in records:
                    transaction.delete(record)
            remove_files(folder)
            cluster.invalidate()


def find(cluster: Cluster, identifier: str) -> Hsm:
    """Return an HSM by its identifier, its address or number.

    Raises:
        HsmError: ``ARGUMENTS_BAD`` if there is none.
    """
    return select_hsm(identifier, ((membership_of(hsm), hsm) for hsm in existing_hsms(cluster)))


def next_number(cluster: Cluster) -> int:
    """Return a number that no HSM ever had: keys keep the handles from a removed HSM."""
    return 1 + max(max(hsm.membership.number, hsm.membership.last) for hsm in cluster.all())


def _free_address(wanted: str, number: int, cluster: Cluster) -> str:
    taken = {membership_of(hsm).address for hsm in existing_hsms(cluster)}
    if not wanted:
        return free_address(cluster.home, cluster.first().masker.lineage, number, taken)

    try:
        address = str(ip_address(wanted))
    except ValueError:
        raise HsmError(ReturnCode.ARGUMENTS_BAD, f"{wanted!r} is not an IP address.") from None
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


def _set_power(cluster: Cluster, hsm: Hsm, power: Power) -> Membership:
    others = [each for each in existing_hsms(cluster) if each is not hsm]
    update_membership([hsm], power=power)
    update_membership(others)
    return hsm.membership


def update_membership(hsms: Iterable[Hsm], **changes: Any) -> None:
    """Change the membership of HSMs, which makes every process that uses them reload the cluster."""
    for hsm in hsms:
        with hsm.transaction(local=True) as transaction:
            transaction.put(_next_membership(hsm, changes))


def _next_membership(hsm: Hsm, changes: Mapping[str, Any]) -> Membership:
    membership = membership_of(hsm)
    return replace(membership, revision=membership.revision + 1, **changes)
