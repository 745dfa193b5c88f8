"""The pages of KMS keys: the list, the form that creates one, and one key with its aliases."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Mapping, Sequence
from contextlib import suppress
from typing import Any

from bridge.aws.console.page import Done, Form, Page, Visit, asking
from bridge.aws.console.responses import refusal
from bridge.aws.errors import AwsError
from bridge.aws.kms.key_specs import AGREE, ENCAPSULATE, ENCRYPT, MAC, SIGN, SPECS, SYMMETRIC
from bridge.aws.pagination import number_in

_PAGE = 50
_USES = {
    ENCRYPT: "Encrypt and decrypt",
    SIGN: "Sign and verify",
    MAC: "Make and verify HMACs",
    AGREE: "Agree on secrets",
    ENCAPSULATE: "Encapsulate and decapsulate",
}


def _list(visit: Visit) -> Mapping[str, Any]:
    found = visit.ask("kms", "ListKeys", Limit=_PAGE, Marker=visit.query.get("after"))
    keys = []
    for key in found["Keys"]:
        with suppress(AwsError):  # its own policy may keep this user out
            key = visit.ask("kms", "DescribeKey", KeyId=key["KeyId"])["KeyMetadata"]
        keys.append(key)
    return {"keys": keys, "aliases": _aliases(visit), "uses": _USES, "after": found.get("NextMarker")}


def _aliases(visit: Visit, key: str | None = None) -> Mapping[str, Sequence[str]]:
    """Return the aliases of a key, or of all, by the identifiers of the keys."""
    names, page = defaultdict[str, list[str]](list), dict[str, Any](Truncated=True)
    while page["Truncated"]:
        page = dict(visit.ask("kms", "ListAliases", KeyId=key, Limit=100, Marker=page.get("NextMarker")))
        for alias in page["Aliases"]:
            names[alias.get("TargetKeyId", "")].append(alias["AliasName"].removeprefix("alias/"))
    return names


def _offer(visit: Visit) -> Mapping[str, Any]:
    stores = visit.ask("kms", "DescribeCustomKeyStores")["CustomKeyStores"]
    return {"specs": SPECS, "uses": _USES, "stores": stores}


def _create(visit: Visit) -> Done:
    usage, _, spec = visit.field("kind").partition(" ")
    origin, _, store = visit.field("store").partition(" ")
    made = visit.ask(
        "kms",
        "CreateKey",
        KeySpec=spec,
        KeyUsage=usage,
        Description=visit.field("description"),
        Origin=origin,
        CustomKeyStoreId=store,
        XksKeyId=visit.field("external"),
    )["KeyMetadata"]["KeyId"]
    notice = "You created this key."
    if visit.field("alias"):
        try:
            _name(visit, made)
        except AwsError as error:
            notice = f"You created this key, but it has no alias. {refusal(error).message}"
    return Done(notice, f"/kms/{made}")


def _name(visit: Visit, key: str) -> None:
    name = visit.field("alias").removeprefix("alias/")
    visit.ask("kms", "CreateAlias", AliasName=f"alias/{name}", TargetKeyId=key)


def _show(visit: Visit) -> Mapping[str, Any]:
    name = visit.names["key"]
    try:
        key = visit.ask("kms", "DescribeKey", KeyId=name)["KeyMetadata"]
    except AwsError as error:
        if error.code != "NotFoundException":
            raise
        raise AwsError(error.code, f"There is no KMS key {name} in {visit.region}.", 404) from None
    rotation = None
    if (key["KeySpec"], key["Origin"]) == (SYMMETRIC, "AWS_KMS"):
        with suppress(AwsError):  # who may see a key need not see this
            rotation = visit.ask("kms", "GetKeyRotationStatus", KeyId=name)
    return {"key": key, "aliases": _aliases(visit, key["KeyId"])[key["KeyId"]], "uses": _USES, "rotation": rotation}


def _add_alias(visit: Visit) -> Done:
    _name(visit, visit.names["key"])
    return Done(f"The key has the alias {visit.field('alias')}.")


def _remove_alias(visit: Visit) -> Done:
    visit.ask("kms", "DeleteAlias", AliasName=f"alias/{visit.field('alias')}")
    return Done(f"The alias {visit.field('alias')} is removed.")


def _delete(visit: Visit) -> Done:
    days = visit.field("days")
    # What is no number goes as it was typed, and is refused.
    visit.ask("kms", "ScheduleKeyDeletion", KeyId=visit.names["key"], PendingWindowInDays=number_in(days) or days)
    return Done("Until the key is deleted, you can restore it.")


_FORMS: Mapping[str, Form] = {
    "add-alias": _add_alias,
    "remove-alias": _remove_alias,
    "enable": asking("kms", "EnableKey", "Programs can use the key.", KeyId="key"),
    "disable": asking("kms", "DisableKey", "No program can use the key.", KeyId="key"),
    "rotate": asking("kms", "EnableKeyRotation", "The key is rotated every year.", KeyId="key"),
    "keep": asking("kms", "DisableKeyRotation", "The key is not rotated.", KeyId="key"),
    "delete": _delete,
    "restore": asking("kms", "CancelKeyDeletion", "The key is not deleted. Enable it to use it.", KeyId="key"),
}

PAGES = (
    Page("/kms", "kms.html", _list),
    Page("/kms/create", "create_key.html", _offer, {"create": _create}),
    Page("/kms/{key}", "key.html", _show, _FORMS),
)
