"""Notice a script that does not wait for a cluster or an HSM.

Here a change ends at once; with AWS it takes minutes. A script has waited if DescribeClusters has shown it the end of
the change, or if as much time has passed as AWS needs. Any other call that depends on the change is recorded.
"""

from __future__ import annotations

from collections.abc import Iterable

from bridge.aws.cloudhsm.delays import DAY, REALISTIC
from bridge.aws.cloudhsm.model import ClusterRecord, HsmRecord
from bridge.aws.cloudhsm.resource_records import CLUSTER, HSM, Resources, is_changing
from bridge.aws.core.service import Call
from bridge.store.home.unseen_changes import INITIALIZATION, MIGRATION, UnseenChanges


def _activation(cluster: ClusterRecord) -> str:
    return f"{cluster['ClusterId']} is being activated"


def _loss(cluster: ClusterRecord, subnet: str) -> str:
    return f"{cluster['ClusterId']} is losing an HSM in {subnet}"


def check_cluster(call: Call, cluster: ClusterRecord) -> None:
    """Record a call that needs the end of a cluster's creation, initialization, migration or deletion."""
    if call.findings.is_early(cluster["ClusterId"]):
        call.findings.use("cluster-at-once", call.operation)


def check_active(call: Call, cluster: ClusterRecord) -> None:
    """Do the same for a call that also needs the state ACTIVE, which AWS shows some time after the activation."""
    is_just_activated = call.now < cluster.get("_activated_at", 0) + REALISTIC.activate
    if is_just_activated and call.findings.is_early(_activation(cluster)):
        call.findings.use("cluster-at-once", call.operation)
    else:
        check_cluster(call, cluster)


def check_hsms_gone(call: Call, cluster: ClusterRecord, subnets: Iterable[str] | None = None) -> None:
    """Record a call that needs the end of the deletion of a cluster's HSMs: of all, or of those in some subnets."""
    if subnets is None:
        subnets = cluster["SubnetMapping"].values()

    for subnet in subnets:
        if call.findings.is_early(_loss(cluster, subnet)):
            call.findings.use("deleted-hsm-at-once", call.operation)
            return


class Waiting(Resources):
    """Keeps track of the changes whose end a script has not seen."""

    def begin_initialization(self, call: Call, cluster: ClusterRecord) -> None:
        """Expect the script to wait for INITIALIZED, and after the activation for ACTIVE."""
        call.findings.expect(cluster["ClusterId"], REALISTIC.initialize)
        call.findings.expect(_activation(cluster), DAY)
        self._tell_clients(call, cluster, INITIALIZATION, REALISTIC.initialize)

    def begin_migration(self, call: Call, cluster: ClusterRecord) -> None:
        """Expect the script to wait until the HSMs have their new type."""
        seconds = REALISTIC.modify_hsm * len(self.hsms(call.place, cluster))
        call.findings.expect(cluster["ClusterId"], seconds)
        self._tell_clients(call, cluster, MIGRATION, seconds)

    def begin_new_hsm(self, call: Call, cluster: ClusterRecord, hsm: HsmRecord) -> None:
        """Expect the script to wait until an HSM is ACTIVE."""
        call.findings.expect(hsm["HsmId"], REALISTIC.create_hsm)
        self._tell_clients(call, cluster, hsm["HsmId"], REALISTIC.create_hsm)

    def begin_hsm_deletion(self, call: Call, cluster: ClusterRecord, hsm: HsmRecord) -> None:
        """Expect the script to wait until an HSM is gone."""
        call.findings.expect(_loss(cluster, hsm["SubnetId"]), REALISTIC.delete_hsm)
        self._unseen(cluster).remove(hsm["HsmId"])

    def note_described(self, call: Call) -> None:
        """Note the ends of changes that a call of DescribeClusters reveals.

        Only the filter for identifiers narrows this: a script may wait until a list no longer has a cluster.
        """
        named = (call.params.get("Filters") or {}).get("clusterIds")
        hsms = self.records.all(HSM, call.place).values()
        for identifier, cluster in self.records.all(CLUSTER, call.place).items():
            if named is None or identifier in named:
                self._note_seen(call, cluster, [hsm for hsm in hsms if hsm["ClusterId"] == identifier])

    def _note_seen(self, call: Call, cluster: ClusterRecord, hsms: list[HsmRecord]) -> None:
        ready = [hsm["HsmId"] for hsm in hsms if not is_changing(hsm["State"])]
        call.findings.forget(*ready)

        if not is_changing(cluster["State"]):
            call.findings.forget(cluster["ClusterId"])
            ready += [INITIALIZATION, MIGRATION]
        if cluster["State"] == "ACTIVE":
            call.findings.forget(_activation(cluster))

        losing = {hsm["SubnetId"] for hsm in hsms if hsm["State"] == "DELETE_IN_PROGRESS"}
        for subnet in set(cluster["SubnetMapping"].values()) - losing:
            call.findings.forget(_loss(cluster, subnet))

        if call.findings.is_reported and cluster["State"] != "DELETED":
            unseen = self._unseen(cluster)
            for name in unseen.names().intersection(ready):
                unseen.remove(name)

    def _tell_clients(self, call: Call, cluster: ClusterRecord, change: str, seconds: float) -> None:
        if call.findings.is_reported:
            self._unseen(cluster).add(change, seconds)

    def _unseen(self, cluster: ClusterRecord) -> UnseenChanges:
        return UnseenChanges(self.homes.folder(cluster["ClusterId"]))
