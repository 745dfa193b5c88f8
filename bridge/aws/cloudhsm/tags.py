"""Tags of clusters and backups."""

from __future__ import annotations

from collections.abc import Sequence

from bridge.aws.cloudhsm.model import BackupRecord, ClusterRecord
from bridge.aws.cloudhsm.quotas import MAX_TAGS
from bridge.aws.cloudhsm.resource_records import Resources, kind_of, tags
from bridge.aws.core.errors import AwsError
from bridge.aws.core.pagination import cloudhsm_page
from bridge.aws.core.records import Record, Tag, tag_dict, tag_list
from bridge.aws.core.service import Call

_PAGE_SIZE = 100


class Tags(Resources):
    """The operations on tags."""

    def _tagged_record(self, call: Call) -> ClusterRecord | BackupRecord:
        identifier = call.params["ResourceId"]
        try:
            return self.require(kind_of(identifier), call.place, identifier)
        except AwsError as error:
            raise AwsError(error.code, f"The resource '{identifier}' was not found.") from None

    def tag_resource(self, call: Call) -> None:
        added = tag_dict(new_tags(call.params["TagList"]))
        with self.records.transaction():
            record = self._tagged_record(call)
            changed = tags(record) | added
            if len(changed) > MAX_TAGS:
                raise AwsError("CloudHsmResourceLimitExceededException", f"A resource has at most {MAX_TAGS} tags.")

            record["TagList"] = tag_list(changed)
            self.save(kind_of(call.params["ResourceId"]), call.place, record)

    def untag_resource(self, call: Call) -> None:
        with self.records.transaction():
            record = self._tagged_record(call)
            record["TagList"] = [tag for tag in record["TagList"] if tag["Key"] not in call.params["TagKeyList"]]
            self.save(kind_of(call.params["ResourceId"]), call.place, record)

    def list_tags(self, call: Call) -> Record:
        record = self._tagged_record(call)
        listed, more = cloudhsm_page(record["TagList"], call.params, _PAGE_SIZE, "Key", newest=False)
        return {"TagList": listed, **more}


def new_tags(requested: Sequence[Tag] | None) -> list[Tag]:
    """Return a request's tags.

    Raises:
        AwsError: ``CloudHsmTagException`` for a duplicate or reserved key.
    """
    keys = [tag["Key"] for tag in requested or ()]
    for key in keys:
        if key.lower().startswith("aws:"):
            raise AwsError("CloudHsmTagException", f"The tag key '{key}' begins with aws:, which is reserved.")
        if keys.count(key) > 1:
            raise AwsError("CloudHsmTagException", f"The tag key '{key}' appears more than once.")
    return list(requested or ())
