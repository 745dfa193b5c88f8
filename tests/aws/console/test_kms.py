"""The console's pages of KMS keys."""

import json
import re
from unittest.mock import Mock

import pytest

from aws.console.visitor import Visitor, denied, logged_in, text
from aws.kms.calls import new_key, state
from aws.kms.key_store import KeyStore
from support.aws.account import DAY, REGION
from support.aws.customer import Customer

SYMMETRIC = "ENCRYPT_DECRYPT SYMMETRIC_DEFAULT"


def create(visitor: Visitor, **fields: str) -> tuple[str, str]:
    """Create a key; return its ID and the text of the next page."""
    response = visitor.submit("/kms/create", "create", **{"kind": SYMMETRIC, "store": ""} | fields)
    return str(response.url.path.rpartition("/")[2]), text(response)


def test_key_is_created_changed_and_deleted(customer, visitor):
    client = customer.client("kms")
    assert f"There is no KMS key in {REGION}" in visitor.read("/kms")
    key, content = create(visitor, alias="payments", description="<b>pay\u202e")
    assert "Description <b>pay\\u202e ARN arn:aws:kms:" in content
    assert f"{key} payments <b>pay\\u202e Enabled SYMMETRIC_DEFAULT Encrypt and decrypt KMS" in visitor.read("/kms")
    assert client.describe_key(KeyId="alias/payments")["KeyMetadata"]["KeyId"] == key
    page = f"/kms/{key}"
    visitor.submit(page, "add-alias", alias="alias/team/ledger")
    visitor.submit(page, "remove-alias", alias="payments")
    assert [alias["AliasName"] for alias in client.list_aliases(KeyId=key)["Aliases"]] == ["alias/team/ledger"]
    for form, unavailable in {
        "rotate": ["Enable key", "Rotate every year"],
        "keep": ["Enable key", "Stop rotation"],
        "disable": ["Disable key"],
        "enable": ["Enable key", "Stop rotation"],
    }.items():
        assert re.findall(" disabled>(.+?)</button>", visitor.submit(page, form).text) == unavailable
    assert "Choose 7 to 30 days" in text(visitor.submit(page, "delete", days="soon"))
    assert "The number of days must be between 7 and 30" in text(visitor.submit(page, "delete", days="5"))
    assert state(client, key) == "Enabled"
    assert "Restore key" in text(visitor.submit(page, "delete", days="7"))
    assert " disabled>Disable key" in visitor.submit(page, "restore").text
    visitor.submit(page, "delete", days="7")
    customer.clock.move(7 * DAY)
    assert f"There is no KMS key {key} in {REGION}" in text(visitor.get(page))


def test_all_key_types_are_offered(customer, visitor):
    kinds = re.findall(r'<option value="(\w+ \w+)"', visitor.get("/kms/create").text)
    assert kinds[0] == SYMMETRIC
    assert len(kinds) > 15
    key, _ = create(visitor, kind="SIGN_VERIFY ECC_NIST_P256")
    assert customer.client("kms").describe_key(KeyId=key)["KeyMetadata"]["SigningAlgorithms"] == ["ECDSA_SHA_256"]
    assert "Encapsulate and decapsulate" in create(visitor, kind=kinds[-1])[1]


def test_key_remains_if_its_alias_is_refused(visitor):
    first, _ = create(visitor, alias="payments")
    reasons = {"payments": "already exists", "a b": "Aliases have letters", "aws/x": "cannot begin with alias/aws/."}
    for alias, reason in reasons.items():
        key, content = create(visitor, alias=alias)
        assert key != first
        assert "has no alias" in content
        assert reason in content


def test_key_is_created_in_a_key_store(customer, visitor):
    store = KeyStore(customer)
    place = f"AWS_CLOUDHSM {store.identifier}"
    offered = visitor.get("/kms/create").text
    assert f'<option value="{place}" disabled>store, not connected</option>' in offered
    store.connect()
    key, content = create(visitor, store=place)
    assert f"Key store store Connected Cluster {store.cluster} Can leave the HSM No" in content
    assert f"{key} Enabled SYMMETRIC_DEFAULT Encrypt and decrypt store Connected" in visitor.read("/kms")


def test_key_store_shows_its_name_and_state_to_those_who_may_describe_it(customer, visitor):
    store = KeyStore(customer)
    store.update(NewCustomKeyStoreName="<b>cards", KeyStorePassword="wrongPassword")
    assert f"<b>cards {store.identifier} Disconnected {store.cluster}" in visitor.read("/kms")

    store.connect()
    assert f"{store.identifier} Failed INVALID_CREDENTIALS" in visitor.read("/kms")
    assert "KMS key store <b>cards Failed" in visitor.read(f"/clusters/{store.cluster}")
    assert "cards" not in visitor.read(f"/clusters/{customer.new_cluster()}")

    store.reset_password()
    store.connect()
    key = store.new_key()
    limited = denied(customer, "kms:DescribeCustomKeyStores")
    for path in ("/kms", "/kms/create", f"/kms/{key}", f"/clusters/{store.cluster}"):
        assert "cards" not in limited.read(path)


@pytest.mark.programs
def test_external_key_store_shows_its_proxy(proxy):
    customer = Customer(proxy.home)
    client = customer.client("kms")
    store = client.create_custom_key_store(**proxy.store())["CustomKeyStoreId"]
    client.connect_custom_key_store(CustomKeyStoreId=store)
    visitor = logged_in(customer)

    _, content = create(visitor, store=f"EXTERNAL_KEY_STORE {store}", external="orders")

    assert "Key store outside Connected External key orders Can leave the HSM Not through KMS" in content
    assert f"outside {store} Connected an external key store https://" in visitor.read("/kms")


def test_details_of_a_page_use_up_no_fault(customer, visitor):
    new_key(customer.client("kms"))
    customer.api.inject_fault = Mock()

    visitor.read("/kms")

    customer.api.inject_fault.assert_called_once_with("kms", "ListKeys")


def test_list_pages_all_keys_and_hides_forbidden_details(customer, visitor):
    client = customer.client("kms")
    keys = {new_key(client) for _ in range(52)}
    hidden = min(keys)
    nobody = json.dumps({"Statement": [{"Effect": "Deny", "Principal": "*", "Action": "kms:*", "Resource": "*"}]})
    client.put_key_policy(KeyId=hidden, Policy=nobody, BypassPolicyLockoutSafetyCheck=True)
    pages = "".join(visitor.pages("/kms"))
    assert sorted(re.findall(r'href="[^"]+/kms/([0-9a-f-]{36})"', pages)) == sorted(keys)
    assert f"{hidden} You may not view this key's details" in visitor.read("/kms")
