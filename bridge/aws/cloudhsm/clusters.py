"""Operations on clusters: create, initialize, describe, modify and delete."""

from __future__ import annotations

from collections.abc import Sequence
from datetime import UTC, datetime

from bridge.aws.cloudhsm.backup_retention import DEFAULT_RETENTION, BackupRetention, validate_retention
from bridge.aws.cloudhsm.certificates import require_signed
from bridge.aws.cloudhsm.delays import REALISTIC, ROLLBACK_SECONDS
from bridge.aws.cloudhsm.describe_filters import filter_clusters
from bridge.aws.cloudhsm.model import BackupRecord, ClusterRecord, HsmRecord, SubnetRecord
from bridge.aws.cloudhsm.resource_records import (
    BACKUP,
    CLUSTER,
    PORT,
    invalid,
    is_changing,
    missing,
    named_backup,
    new_cluster,
    require_ready,
)
from bridge.aws.cloudhsm.tags import new_tags
from bridge.aws.cloudhsm.waiting import Waiting, check_active, check_cluster, check_hsms_gone
from bridge.aws.core.errors import AwsError
from bridge.aws.core.names import CONFIGURE_AGENT
from bridge.aws.core.pagination import cloudhsm_page
from bridge.aws.core.records import Place, Record, public_fields
from bridge.aws.core.service import HEADERS, Call, Resource
from bridge.aws.http.published_address import published_host
from bridge.aws.iam.authorization import is_permitted
from bridge.cluster.identifiers import new_identifier
from bridge.engine.limits import MAX_HSMS
from bridge.engine.model.profiles import HsmType
from bridge.store.disk.layout import CUSTOMER_CA

CREATABLE = HsmType.HSM2M_MEDIUM.value
_PAGE_SIZE = 25
PORTS = "x-hsmbridge-ports"  # header with the clusters' published ports; DescribeClusters has no member for them


class Clusters(BackupRetention, Waiting):
    """The operations on clusters."""

    def create_cluster(self, call: Call) -> Record:
        """Create a cluster. One from a backup is usable as soon as it has an HSM."""
        params = call.params
        place = call.place
        if params["HsmType"] != CREATABLE:
            raise invalid("Provided HsmType is not supported.")
        retention = validate_retention(params.get("BackupRetentionPolicy") or DEFAULT_RETENTION)
        tags = new_tags(params.get("TagList"))

        with self.records.transaction():
            existing = [each for each in self.records.all(CLUSTER, place).values() if each["State"] != "DELETED"]
            if len(existing) >= self.max_clusters:
                raise invalid(f"The account has {len(existing)} clusters in this region, which is the limit.")

            source = self._source_backup(call)
            identifier = new_identifier("cluster")
            subnets = self._require_subnets(place, params["SubnetIds"])
            mode = _mode(params.get("Mode"), source)

            cluster = new_cluster(
                identifier, call.now, subnets, retention, HsmType=CREATABLE, Mode=mode, State="CREATE_IN_PROGRESS"
            )
            cluster["NetworkType"] = params.get("NetworkType") or "IPV4"
            cluster["TagList"] = tags
            cluster["_due"] = call.now + self.delays.create_cluster
            if source:
                # The backup may be deleted before the cluster has an HSM.
                self.homes.copy_backup(source["BackupId"], identifier)
                cluster["SourceBackupId"] = source["BackupId"]
                cluster["Certificates"] = self.homes.certificates(source["BackupId"])
            self.save(CLUSTER, place, cluster)

        for subnet in subnets:
            if subnet.get("_only_named"):
                call.findings.use("any-subnet", subnet["SubnetId"])
        # The role stays after a cluster is deleted, but an account's first cluster needs it.
        if not is_permitted(call, "iam:CreateServiceLinkedRole", _service_linked_role(place)):
            call.findings.use("service-linked-role")
        call.findings.expect(identifier, REALISTIC.create_cluster)

        return {"Cluster": self._describe(call, cluster)}

    def _source_backup(self, call: Call) -> BackupRecord | None:
        """Return the backup to restore, which this account owns or another one shares; None if the call names none."""
        name = call.params.get("SourceBackupId")
        if not name:
            return None

        place, identifier = named_backup(call, name)
        found = self.records.get(BACKUP, place, identifier)
        own = place == call.place
        if found is None or not (own or self.is_shared(call, found, "cloudhsm:CreateCluster")):
            raise missing(BACKUP, name)
        return require_ready(found)

    def _require_subnets(self, place: Place, identifiers: list[str]) -> Sequence[SubnetRecord]:
        try:
            subnets = self.subnets.find(place, list(dict.fromkeys(identifiers)))
        except AwsError as error:
            raise AwsError("CloudHsmResourceNotFoundException", error.message) from None

        if len({subnet["AvailabilityZone"] for subnet in subnets}) < len(subnets):
            raise invalid("Only one subnet can be specified for each Availability Zone.")
        if len({subnet["VpcId"] for subnet in subnets}) > 1:
            raise invalid("All the subnets provided must be in the same VPC.")
        return subnets

    def describe_clusters(self, call: Call) -> Record:
        clusters = self.records.all(CLUSTER, call.place).values()
        found = filter_clusters(clusters, call.params, lambda each: self._describe(call, each)["State"])
        listed, more = cloudhsm_page(found, call.params, _PAGE_SIZE, "CreateTimestamp", "ClusterId")
        described = [self._describe(call, cluster) for cluster in listed]

        hsms = [hsm["HsmId"] for cluster in described for hsm in cluster["Hsms"]]
        if CONFIGURE_AGENT not in call.client.agent:
            self.note_described(call)
        elif hsms and all(map(call.findings.is_early, hsms)):
            # A client's configure tool asks once, and AWS would have no address for it yet.
            call.findings.use("hsm-at-once", "configure --cluster-id")

        output: Record = {"Clusters": described, **more}
        ports = [str(cluster[PORT]) for cluster in listed if PORT in cluster]
        if ports:
            output[HEADERS] = {PORTS: ",".join(ports)}
        return output

    def modify_cluster(self, call: Call) -> Record:
        """Change the backup retention or the HSM type. A change of type can be rolled back for a day."""
        params = call.params
        place = call.place
        if not (params.get("HsmType") or params.get("BackupRetentionPolicy")):
            raise invalid("Specify an HsmType or a BackupRetentionPolicy.")

        with self.records.transaction():
            cluster = self.cluster(call)
            if policy := params.get("BackupRetentionPolicy"):
                cluster["BackupRetentionPolicy"] = validate_retention(policy)
            wanted = params.get("HsmType")
            if wanted and wanted != cluster["HsmType"]:
                self._change_type(call, cluster, wanted)
            self.save(CLUSTER, place, cluster)

            for backup in self.records.all(BACKUP, place).values():
                if backup.get("ClusterId") == cluster["ClusterId"] and backup["BackupState"] == "READY":
                    with self.editing(BACKUP, place, backup) as current:
                        current["_due"] = self.expiry(place, backup)

        return {"Cluster": self._describe(call, cluster)}

    def _change_type(self, call: Call, cluster: ClusterRecord, wanted: str) -> None:
        """Begin a migration or a rollback in ``cluster``. The caller stores it."""
        is_rollback = cluster.get("_before") == wanted and cluster.get("HsmTypeRollbackExpiration", 0) > call.now
        is_upgrade = wanted == CREATABLE and cluster["HsmType"] == HsmType.HSM1_MEDIUM
        if not (is_rollback or is_upgrade):
            raise invalid("Provided HsmType is not supported.")

        state = cluster["State"]
        if is_rollback and state == "MODIFY_IN_PROGRESS":
            # Inferred: AWS's model has this state, but no documentation explains it.
            cluster["State"] = "PENDING_ROLLBACK"
        elif state != "ACTIVE":
            raise _wrong_state(cluster, "ACTIVE")
        elif is_rollback:
            cluster["State"] = "ROLLBACK_IN_PROGRESS"
            cluster["_due"] = call.now
        else:
            self._require_room_to_migrate(call, cluster)
            check_active(call, cluster)
            cluster["State"] = "MODIFY_IN_PROGRESS"
            cluster["_due"] = call.now

        cluster["_before"] = cluster["HsmType"]
        cluster["HsmType"] = wanted
        # AWS loses nothing if the migration is still under way.
        if cluster["State"] == "ROLLBACK_IN_PROGRESS" and not call.findings.is_early(cluster["ClusterId"]):
            call.findings.use("rollback")
        self.begin_migration(call, cluster)

        if is_rollback:
            del cluster["HsmTypeRollbackExpiration"]
        else:
            cluster["HsmTypeRollbackExpiration"] = call.now + ROLLBACK_SECONDS

    def _require_room_to_migrate(self, call: Call, cluster: ClusterRecord) -> None:
        if len(self.hsms(call.place, cluster)) >= MAX_HSMS:
            raise invalid(f"A cluster can migrate with at most {MAX_HSMS - 1} HSMs: delete one first.")

    def delete_cluster(self, call: Call) -> Record:
        with self.records.transaction():
            cluster = self.cluster(call)
            if self.hsms(call.place, cluster):
                raise invalid(f"Cluster '{cluster['ClusterId']}' still contains HSMs: delete them first.")
            if is_changing(cluster["State"]):
                raise _wrong_state(cluster, "UNINITIALIZED, INITIALIZED, ACTIVE")

            cluster["State"] = "DELETE_IN_PROGRESS"
            cluster["StateMessage"] = "The cluster is being deleted."
            cluster["_due"] = call.now + self.delays.delete_cluster
            self.save(CLUSTER, call.place, cluster)

        check_cluster(call, cluster)
        check_hsms_gone(call, cluster)
        call.findings.expect(cluster["ClusterId"], REALISTIC.delete_cluster)
        return {"Cluster": self._describe(call, cluster)}

    def initialize_cluster(self, call: Call) -> Record:
        params = call.params
        with self.records.transaction():
            cluster = self.cluster(call)
            if cluster["State"] != "UNINITIALIZED":
                raise _wrong_state(cluster, "UNINITIALIZED")
            request = cluster["Certificates"].get("ClusterCsr")
            if not request:
                raise invalid(f"Cluster '{cluster['ClusterId']}' has no HSM and therefore no CSR: create an HSM first.")
            require_signed(request, params["SignedCert"], params["TrustAnchor"], datetime.fromtimestamp(call.now, UTC))

            cluster["State"] = "INITIALIZE_IN_PROGRESS"
            cluster["StateMessage"] = "Cluster is initializing. State will change to INITIALIZED upon completion."
            cluster["_signed"] = [params["SignedCert"], params["TrustAnchor"]]
            cluster["_due"] = call.now + self.delays.initialize

            # The cluster can be activated from now on, even if no request moves its state forward.
            self.homes.write_identity(cluster["ClusterId"], {CUSTOMER_CA: params["TrustAnchor"].encode()})
            self.save(CLUSTER, call.place, cluster)

        if any(call.findings.is_early(hsm["HsmId"]) for hsm in self.hsms(call.place, cluster)):
            call.findings.use("hsm-at-once", call.operation)
        self.begin_initialization(call, cluster)
        return {"State": cluster["State"], "StateMessage": cluster["StateMessage"]}

    def _published_hsms(self, call: Call, cluster: ClusterRecord) -> Sequence[HsmRecord]:
        """Return the HSMs of a cluster, with the address at which the caller reaches them."""
        hsms = self.hsms(call.place, cluster)
        host = published_host(call.client.host)
        if self.outside is None or not host:
            return hsms

        if host == "localhost":
            host = "127.0.0.1"
        for hsm in hsms:
            if "EniIp" in hsm:
                hsm["EniIp"] = host
        return hsms

    def _describe(self, call: Call, cluster: ClusterRecord) -> Record:
        hsms: Sequence[HsmRecord] = []
        if cluster["State"] != "DELETED":
            hsms = self._published_hsms(call, cluster)

        described: Record = public_fields({**cluster, "Hsms": hsms})
        if cluster["State"] == "ACTIVE" and any(hsm["State"] == "DEGRADED" for hsm in hsms):
            described["State"] = "DEGRADED"
        return described


def _service_linked_role(place: Place) -> Resource:
    service = "cloudhsm.amazonaws.com"
    arn = f"arn:aws:iam::{place.account}:role/aws-service-role/{service}/AWSServiceRoleForCloudHSM"
    return Resource(arn, context={"iam:AWSServiceName": service})


def _wrong_state(cluster: ClusterRecord, states: str) -> AwsError:
    return invalid(f"Cluster '{cluster['ClusterId']}' is {cluster['State']}, but must be {states}.")


def _mode(wanted: str | None, source: BackupRecord | None) -> str:
    if source is None:
        if wanted is None:
            raise invalid("Mode is a required argument for this hsm type.")
        return wanted

    if wanted not in (None, source["Mode"]):
        raise invalid(f"The backup '{source['BackupId']}' is of a cluster in {source['Mode']} mode, not {wanted}.")
    return source["Mode"]
