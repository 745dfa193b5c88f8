"""Tags of keys."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from bridge.aws.core.errors import AwsError
from bridge.aws.core.pagination import kms_page
from bridge.aws.core.records import Record
from bridge.aws.core.service import Call
from bridge.aws.kms.base import KmsBase
from bridge.aws.kms.quotas import MAX_TAGS


class Tags(KmsBase):
    """The operations on tags."""

    def tag_resource(self, call: Call) -> None:
        with self.modify_key(call) as key:
            key["_tags"] = merge_tags(key["_tags"], call.params)

    def untag_resource(self, call: Call) -> None:
        with self.modify_key(call) as key:
            for name in call.params["TagKeys"]:
                key["_tags"].pop(name, None)

    def list_resource_tags(self, call: Call) -> Record:
        tags = self.find(call, call.params["KeyId"])["_tags"]
        listed = [{"TagKey": name, "TagValue": value} for name, value in tags.items()]
        return kms_page("Tags", listed, call.params, "TagKey", default_size=50)


def requested_tags(params: Mapping[str, Any]) -> dict[str, str]:
    """Return the tags in a request."""
    return {tag["TagKey"]: tag["TagValue"] for tag in params.get("Tags") or ()}


def merge_tags(known: dict[str, str], params: Mapping[str, Any]) -> dict[str, str]:
    """Return existing tags together with those of a request.

    Raises:
        AwsError: ``TagException`` for a reserved name, a name that the request has twice, or too many tags.
    """
    tags = requested_tags(params)
    if any(name.lower().startswith("aws:") for name in tags):
        raise AwsError("TagException", "Tags beginning with aws: are reserved")
    if len(tags) < len(params.get("Tags") or ()):
        raise AwsError("TagException", "Duplicate tag keys")

    together = known | tags
    if len(together) > MAX_TAGS:
        raise AwsError("TagException", "Too many tags")
    return together
