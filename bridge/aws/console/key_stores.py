"""The custom key stores that the pages of KMS keys and clusters show."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from bridge.aws.console.page import Visit


def visible_key_stores(visit: Visit) -> Mapping[str, Any]:
    """Return the region's key stores by ID, in the order of their names; none if the user may not describe them."""
    stores = visit.look_up("kms", "DescribeCustomKeyStores").get("CustomKeyStores", ())
    by_name = sorted(stores, key=lambda store: store["CustomKeyStoreName"])
    return {store["CustomKeyStoreId"]: store for store in by_name}
