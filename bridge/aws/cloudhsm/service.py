"""The service as the interface asks it, and the tags of its resources."""

from __future__ import annotations

from collections.abc import Iterable, Mapping

from bridge.aws.cloudhsm.backups import Backups
from bridge.aws.cloudhsm.clusters import Clusters
from bridge.aws.cloudhsm.resource_records import CLUSTER, named_backup, new_tags, tags
from bridge.aws.cloudhsm.state_transitions import Progress
from bridge.aws.errors import AwsError
from bridge.aws.pagination import page
from bridge.aws.records import Place, Record
from bridge.aws.service_interface import Call, Resource, Service
from bridge.engine import HsmError, ReturnCode

_FAILURES = (ReturnCode.DEVICE_ERROR, ReturnCode.DEVICE_MEMORY, ReturnCode.FUNCTION_FAILED)
"""Those of the disk and the database, after which a caller may try again."""

_MOST_TAGS, _PAGE = 50, 100


class CloudHsm(Clusters, Backups, Progress, Service):
    """The service ``cloudhsmv2``."""

    source = "cloudhsm.amazonaws.com"
    denied = "CloudHsmAccessDeniedException"

    def required_permissions(self, call: Call) -> Iterable[tuple[str, Resource]]:
        """See :meth:`Service.required_permissions`; the actions have the names of the operations.

        The service authorization reference has the backup or the cluster that an operation is about. Inferred are the
        new cluster of CreateCluster, the cluster of DeleteHsm, and TagResource for something new with tags.
        """
        given, place = call.params, call.place
        action, new = f"cloudhsm:{call.operation}", tags(given)
        if "ResourceArn" in given:
            resource = self._known(*named_backup(call, given["ResourceArn"]), new)
        elif call.operation == "CreateCluster":
            resource = Resource(place.arn("cloudhsm", f"{CLUSTER}/*"), new_tags=new)
            if source := given.get("SourceBackupId"):
                yield action, self._known(*named_backup(call, source), new)
        elif identifier := given.get("ClusterId") or given.get("BackupId") or given.get("ResourceId"):
            resource = self._known(place, identifier, new)
        else:
            resource = Resource()
        yield action, resource
        if new and call.operation in ("CreateCluster", "CopyBackupToRegion"):
            yield "cloudhsm:TagResource", resource

    def _known(self, place: Place, identifier: str, new: Mapping[str, str]) -> Resource:
        """Return a resource as policies see it, also if it is not there."""
        kind = identifier.partition("-")[0]
        known = tags(self.records.get(kind, place, identifier))
        return Resource(place.arn("cloudhsm", f"{kind}/{identifier}"), known, new)

    def close(self) -> None:
        if self.daemons is not None:
            self.daemons.end()

    def translate_error(self, error: HsmError) -> AwsError:
        if error.code in _FAILURES:
            return AwsError("CloudHsmInternalFailureException", error.message, 500)
        return AwsError("CloudHsmServiceException", error.message)

    def _tagged(self, call: Call) -> tuple[str, Record]:
        identifier = call.params["ResourceId"]
        kind = identifier.partition("-")[0]
        return kind, self.found(kind, call.place, identifier)

    def tag_resource(self, call: Call) -> None:
        given = {tag["Key"]: tag["Value"] for tag in new_tags(call.params["TagList"])}
        with self.records.transaction():
            kind, record = self._tagged(call)
            changed = tags(record) | given
            if len(changed) > _MOST_TAGS:
                message = f"A resource has at most {_MOST_TAGS} tags."
                raise AwsError("CloudHsmResourceLimitExceededException", message)
            self._write(call, kind, record, changed)

    def untag_resource(self, call: Call) -> None:
        with self.records.transaction():
            kind, record = self._tagged(call)
            gone = call.params["TagKeyList"]
            self._write(call, kind, record, {key: value for key, value in tags(record).items() if key not in gone})

    def _write(self, call: Call, kind: str, record: Record, changed: dict[str, str]) -> None:
        self.save(kind, call.place, record | {"TagList": [{"Key": key, "Value": changed[key]} for key in changed]})

    def list_tags(self, call: Call) -> Record:
        _, record = self._tagged(call)
        listed, more = page(record["TagList"], call.params, _PAGE, "Key", newest=False)
        return {"TagList": listed, **more}
