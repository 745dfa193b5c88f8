"""Keep AWS's records, backups and logs up to date when ``hsmbridge cluster`` adds or removes an HSM."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator
from contextlib import closing, contextmanager, suppress
from pathlib import Path

from bridge.aws.cloudhsm.cluster_files import Homes
from bridge.aws.cloudhsm.hsms import not_activated
from bridge.aws.cloudhsm.model import ClusterRecord, HsmBasics, HsmRecord
from bridge.aws.cloudhsm.resource_records import CLUSTER, HSM
from bridge.aws.cloudhsm.service import CloudHsm
from bridge.aws.core.clock import Clock
from bridge.aws.core.errors import AwsError
from bridge.aws.core.records import Place, Records
from bridge.engine import HsmError, ReturnCode
from bridge.engine.state.membership import Membership
from bridge.store import Passphrase


class CliHooks:
    """The hooks for one cluster."""

    def __init__(self, records: Records, homes: Homes, place: Place, cluster: ClusterRecord) -> None:
        self._place = place
        self._cluster = cluster
        self._service = CloudHsm(records, homes, place)
        self._now = Clock(records).now()

    @contextmanager
    def add_hsm(self, address: str) -> Iterator[Membership]:
        """Back up, then let the block add an HSM in the zone with the fewest. An empty address means any.

        Raises:
            HsmError: ``ARGUMENTS_BAD`` if no subnet has the address free, or the cluster is not activated.
        """
        try:
            hsm = self._new_hsm(address or None)
        except AwsError as error:
            raise HsmError(ReturnCode.ARGUMENTS_BAD, error.message) from None

        self._service.back_up(self._place, self._cluster, self._now)
        yield Membership(identifier=hsm["HsmId"], address=hsm["_address"])

        record: HsmRecord = {**hsm, **hsm["_shown"], "State": "ACTIVE"}
        self._service.save(HSM, self._place, record)

    def _new_hsm(self, address: str | None) -> HsmBasics:
        service = self._service
        place = self._place
        cluster = self._cluster
        if not service.homes.devices(cluster["ClusterId"])[0].activated:
            raise not_activated(cluster["ClusterId"])

        used = Counter(hsm["AvailabilityZone"] for hsm in service.hsms(place, cluster))
        *others, last = sorted(cluster["SubnetMapping"], key=lambda zone: (used[zone], zone))
        for zone in others:
            with suppress(AwsError):
                return service.new_hsm(place, cluster, zone, address)
        return service.new_hsm(place, cluster, last, address)

    @contextmanager
    def remove_hsm(self, identifier: str) -> Iterator[None]:
        """Save the log of the HSM that the block removes, then back up."""
        homes = self._service.homes
        cluster = self._cluster["ClusterId"]
        for device in homes.devices(cluster):
            if device.membership.identifier == identifier:
                homes.save_log(self._place, cluster, device)

        yield
        self._service.back_up(self._place, self._cluster, self._now)


@contextmanager
def cli_hooks(file: Path, home: Path, passphrase: Passphrase) -> Iterator[CliHooks | None]:
    """Yield the hooks for the cluster in a home, or None if the database ``file`` has no record of it."""
    with closing(Records(file)) as records:
        clusters = {name: (place, cluster) for place, name, cluster in records.scan(CLUSTER)}
        if home.name not in clusters:
            yield None
            return

        place, cluster = clusters[home.name]
        yield CliHooks(records, Homes(home.parents[1], passphrase), place, cluster)
