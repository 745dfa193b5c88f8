"""The pages of KMS keys: the list, the creation form, and one key with its aliases and tags."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any
from urllib.parse import urlencode

from bridge.aws.console.cluster_names import visible_clusters
from bridge.aws.console.key_stores import visible_key_stores
from bridge.aws.console.page import Done, Form, Page, Visit, kms_form
from bridge.aws.console.responses import for_display
from bridge.aws.core.errors import AwsError
from bridge.aws.core.pagination import parse_token
from bridge.aws.core.records import Tag
from bridge.aws.kms.key_specs import AGREE, ENCAPSULATE, ENCRYPT, MAC, SIGN, SPECS, SYMMETRIC
from bridge.aws.kms.quotas import MAX_ALIASES_PER_KEY, MAX_TAGS

_PAGE_SIZE = 50
_USES = {
    ENCRYPT: "Encrypt and decrypt",
    SIGN: "Sign and verify",
    MAC: "Generate and verify HMACs",
    AGREE: "Agree on secrets",
    ENCAPSULATE: "Encapsulate and decapsulate",
}


def _list(visit: Visit) -> Mapping[str, Any]:
    found = visit.call("kms", "ListKeys", Limit=_PAGE_SIZE, Marker=visit.query.get("after"))
    keys = [_listed_key(visit, key["KeyId"]) for key in found["Keys"]]
    stores = visible_key_stores(visit)
    clusters = {store["CloudHsmClusterId"] for store in stores.values() if "CloudHsmClusterId" in store}

    return {
        "keys": keys,
        "stores": stores,
        "clusters": visible_clusters(visit, clusters),
        "uses": _USES,
        "after": found.get("NextMarker"),
    }


def _listed_key(visit: Visit, key: str) -> Mapping[str, Any]:
    """Return as much of a key's description, ``aliases`` and ``tags`` as the user may see."""
    description = visit.look_up("kms", "DescribeKey", KeyId=key).get("KeyMetadata", {"KeyId": key})
    return {**description, "aliases": _aliases(visit, key) or [], "tags": _tags(visit, key) or []}


def _aliases(visit: Visit, key: str) -> Sequence[str] | None:
    """Return a key's aliases; None if the user may not list them."""
    found = visit.look_up("kms", "ListAliases", KeyId=key, Limit=MAX_ALIASES_PER_KEY)
    if not found:
        return None
    return [alias["AliasName"].removeprefix("alias/") for alias in found["Aliases"]]


def _tags(visit: Visit, key: str) -> Sequence[Tag] | None:
    """Return a key's tags in CloudHSM's format; None if the user may not list them."""
    found = visit.look_up("kms", "ListResourceTags", KeyId=key, Limit=MAX_TAGS)
    if not found:
        return None
    return [Tag(Key=tag["TagKey"], Value=tag["TagValue"]) for tag in found["Tags"]]


def _show_create_form(visit: Visit) -> Mapping[str, Any]:
    return {"specs": SPECS, "uses": _USES, "stores": list(visible_key_stores(visit).values())}


def _create(visit: Visit) -> Done:
    usage, _, spec = visit.field("kind").partition(" ")
    origin, _, store = visit.field("store").partition(" ")
    response = visit.call(
        "kms",
        "CreateKey",
        KeySpec=spec,
        KeyUsage=usage,
        Description=visit.field("description"),
        Origin=origin,
        CustomKeyStoreId=store,
        XksKeyId=visit.field("external"),
    )
    key = response["KeyMetadata"]["KeyId"]

    if alias := visit.field("alias"):
        try:
            _create_alias(visit, key)
        except AwsError as error:
            reason = for_display(error).message.replace("`", "")  # a notice is plain text, since it repeats input
            notice = f"You created this key, but it has no alias. {reason}"
            return Done(notice, f"/kms/{key}?{urlencode({'alias': alias})}")
    return Done("You created this key.", f"/kms/{key}")


def _create_alias(visit: Visit, key: str) -> None:
    name = visit.field("alias").removeprefix("alias/")
    visit.call("kms", "CreateAlias", AliasName=f"alias/{name}", TargetKeyId=key)


def _show(visit: Visit) -> Mapping[str, Any]:
    name = visit.path_params["key"]
    try:
        key = visit.call("kms", "DescribeKey", KeyId=name)["KeyMetadata"]
    except AwsError as error:
        if error.code != "NotFoundException":
            raise
        raise AwsError(error.code, f"There is no KMS key {name} in {visit.region}.", 404) from None

    rotation = None
    if key["KeySpec"] == SYMMETRIC and key["Origin"] == "AWS_KMS":
        rotation = visit.look_up("kms", "GetKeyRotationStatus", KeyId=name)

    return {
        "key": key,
        "aliases": _aliases(visit, key["KeyId"]),
        "key_tags": _tags(visit, key["KeyId"]),
        "uses": _USES,
        "rotation": rotation,
        "stores": visible_key_stores(visit),
    }


def _add_alias(visit: Visit) -> Done:
    _create_alias(visit, visit.path_params["key"])
    return Done(f"The key has the alias {visit.field('alias')}.", f"/kms/{visit.path_params['key']}")


def _remove_alias(visit: Visit) -> Done:
    alias = visit.field("alias")
    # DeleteAlias names no key, and the alias may have moved to another one since the page was shown.
    aliases = _aliases(visit, visit.path_params["key"])
    if aliases is not None and alias not in aliases:
        raise AwsError("NotFoundException", f"This key no longer has the alias {alias}.")

    visit.call("kms", "DeleteAlias", AliasName=f"alias/{alias}")
    return Done(f"The alias {alias} is removed.")


def _tag(visit: Visit) -> Done:
    tag = {"TagKey": visit.field("key"), "TagValue": visit.field("value")}
    visit.call("kms", "TagResource", KeyId=visit.path_params["key"], Tags=[tag])
    return Done(f"The tag {tag['TagKey']} is now {tag['TagValue'] or 'empty'}.")


def _untag(visit: Visit) -> Done:
    # Not field(): a trailing space is part of the name.
    name = visit.form.get("key", [""])[0]
    visit.call("kms", "UntagResource", KeyId=visit.path_params["key"], TagKeys=[name])
    return Done(f"The tag {name} is removed.")


def _delete(visit: Visit) -> Done:
    days = parse_token(visit.field("days")) or visit.field("days")  # the service refuses anything but a number
    visit.call("kms", "ScheduleKeyDeletion", KeyId=visit.path_params["key"], PendingWindowInDays=days)
    return Done("Until the key is deleted, you can restore it.")


_FORMS: Mapping[str, Form] = {
    "add-alias": _add_alias,
    "remove-alias": _remove_alias,
    "tag": _tag,
    "untag": _untag,
    "enable": kms_form("EnableKey", "Programs can use the key.", KeyId="key"),
    "disable": kms_form("DisableKey", "No program can use the key.", KeyId="key"),
    "rotate": kms_form("EnableKeyRotation", "The key is rotated every year.", KeyId="key"),
    "keep": kms_form("DisableKeyRotation", "The key is no longer rotated.", KeyId="key"),
    "delete": _delete,
    "restore": kms_form("CancelKeyDeletion", "The deletion is canceled. Enable the key to use it.", KeyId="key"),
}

PAGES = (
    Page("/kms", "kms.html", _list),
    Page("/kms/create", "create_key.html", _show_create_form, {"create": _create}),
    Page("/kms/{key}", "key.html", _show, _FORMS),
)
