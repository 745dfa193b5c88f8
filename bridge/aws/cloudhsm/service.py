"""The service ``cloudhsmv2``: its permissions and its errors."""

from __future__ import annotations

from collections.abc import Iterable, Mapping

from bridge.aws.cloudhsm.backups import Backups
from bridge.aws.cloudhsm.hsms import Hsms
from bridge.aws.cloudhsm.resource_records import CLUSTER, kind_of, named_backup, tags
from bridge.aws.cloudhsm.state_transitions import StateTransitions
from bridge.aws.cloudhsm.tags import Tags
from bridge.aws.core.errors import AwsError
from bridge.aws.core.records import Place
from bridge.aws.core.service import Call, Resource, Service
from bridge.engine import HsmError, ReturnCode

_RETRYABLE_FAILURES = (ReturnCode.DEVICE_ERROR, ReturnCode.DEVICE_MEMORY, ReturnCode.FUNCTION_FAILED)


class CloudHsm(Hsms, Backups, Tags, StateTransitions, Service):
    """The service ``cloudhsmv2``."""

    source = "cloudhsm.amazonaws.com"

    def required_permissions(self, call: Call) -> Iterable[tuple[str, Resource]]:
        """Return the permissions, as the service authorization reference lists them.

        Inferred: the new cluster of CreateCluster, the cluster of DeleteHsm, and TagResource for a new tagged resource.
        """
        params = call.params
        place = call.place
        action = f"cloudhsm:{call.operation}"
        new = tags(params)

        if "ResourceArn" in params:
            resource = self._resource(*named_backup(call, params["ResourceArn"]), new)
        elif call.operation == "CreateCluster":
            resource = Resource(place.arn("cloudhsm", f"{CLUSTER}/*"), new_tags=new)
            if source := params.get("SourceBackupId"):
                yield action, self._resource(*named_backup(call, source), new)
        elif identifier := params.get("ClusterId") or params.get("BackupId") or params.get("ResourceId"):
            resource = self._resource(place, identifier, new)
        else:
            resource = Resource()

        yield action, resource
        if new and call.operation in ("CreateCluster", "CopyBackupToRegion"):
            yield "cloudhsm:TagResource", resource

    def _resource(self, place: Place, identifier: str, new: Mapping[str, str]) -> Resource:
        """Return a resource for policies, even if it does not exist."""
        kind = kind_of(identifier)
        current = tags(self.records.get(kind, place, identifier))
        return Resource(place.arn("cloudhsm", f"{kind}/{identifier}"), current, new)

    def close(self) -> None:
        if self.daemons is not None:
            self.daemons.stop()

    def translate_error(self, error: HsmError) -> AwsError:
        if error.code in _RETRYABLE_FAILURES:
            return AwsError("CloudHsmInternalFailureException", error.message, 500)
        return AwsError("CloudHsmServiceException", error.message)
