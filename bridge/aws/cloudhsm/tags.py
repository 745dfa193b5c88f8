"""Tags of clusters and backups."""

from __future__ import annotations

from collections.abc import Sequence

from bridge.aws.cloudhsm.quotas import MAX_TAGS
from bridge.aws.cloudhsm.resource_records import Resources, tags
from bridge.aws.core.errors import AwsError
from bridge.aws.core.pagination import cloudhsm_page
from bridge.aws.core.records import Record, tag_dict, tag_list
from bridge.aws.core.service import Call

_PAGE_SIZE = 100


class Tags(Resources):
    """The operations on tags."""

    def _tagged_record(self, call: Call) -> tuple[str, Record]:
        identifier = call.params["ResourceId"]
        kind = identifier.partition("-")[0]
        return kind, self.require(kind, call.place, identifier)

    def tag_resource(self, call: Call) -> None:
        added = tag_dict(new_tags(call.params["TagList"]))
        with self.records.transaction():
            kind, record = self._tagged_record(call)
            changed = tags(record) | added
            if len(changed) > MAX_TAGS:
                raise AwsError("CloudHsmResourceLimitExceededException", f"A resource has at most {MAX_TAGS} tags.")
            self.save(kind, call.place, record | {"TagList": tag_list(changed)})

    def untag_resource(self, call: Call) -> None:
        with self.records.transaction():
            kind, record = self._tagged_record(call)
            remaining = [tag for tag in record["TagList"] if tag["Key"] not in call.params["TagKeyList"]]
            self.save(kind, call.place, record | {"TagList": remaining})

    def list_tags(self, call: Call) -> Record:
        _, record = self._tagged_record(call)
        listed, more = cloudhsm_page(record["TagList"], call.params, _PAGE_SIZE, "Key", newest=False)
        return {"TagList": listed, **more}


def new_tags(requested: Sequence[Record] | None) -> list[Record]:
    """Return a request's tags; raise ``CloudHsmTagException`` for a duplicate or reserved key."""
    keys = [tag["Key"] for tag in requested or ()]
    for key in keys:
        if key.lower().startswith("aws:"):
            raise AwsError("CloudHsmTagException", f"The tag key '{key}' begins with aws:, which is reserved.")
        if keys.count(key) > 1:
            raise AwsError("CloudHsmTagException", f"The tag key '{key}' appears more than once.")
    return list(requested or ())
