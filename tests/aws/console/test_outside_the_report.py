"""A person in the console is no program: nothing that they do reaches the report."""

from collections.abc import Iterator
from contextlib import closing
from unittest.mock import Mock

import pytest

from aws.console.visitor import logged_in, text
from aws.kms.key_store import KeyStore
from bridge.aws.core.findings import Findings
from bridge.engine.findings.strict_mode import Strictness
from bridge.production.collection import collect
from bridge.store.disk.layout import SERVICE, set_strictness
from bridge.store.home.stored_counts import StoredCounts
from bridge.store.home.unseen_changes import UnseenChanges
from support.aws.account import REGION
from support.aws.customer import ADMIN_PASSWORD, Customer, add_alice, session_in
from support.engine.samples import new_aes
from support.users import PASSWORDS

ADMIN = {"role": "admin", "name": "admin", "password": ADMIN_PASSWORD.decode()}
ALICE = {"role": "crypto-user", "name": "alice", "password": PASSWORDS["alice"].decode()}


@pytest.fixture(autouse=True)
def _reported_api(customer: Customer) -> Iterator[None]:
    with closing(StoredCounts(customer.folder / SERVICE)) as counts:
        customer.api.findings = Findings(counts, clock=customer.clock)
        yield


def test_forms_of_users_and_keys_are_not_observed(customer, visitor):
    cluster = customer.active_cluster()
    add_alice(customer.home(cluster))
    with session_in(customer.home(cluster), "alice") as alice:
        key = new_aes(alice, TOKEN=True)
    page = f"/clusters/{cluster}/users"
    before = collect(customer.folder)

    answers = [
        visitor.submit(page, "log-in", **ADMIN | {"password": "wrong-password"}),
        visitor.submit(page, "log-in", **ADMIN),
        visitor.submit(page, "create-user", role="crypto-user", name="bob", password="secret"),
        visitor.submit(page, "create-user", role="crypto-user", name="bob", password="bobs-password"),
        visitor.submit(page, "log-in", **ALICE),
        visitor.get(f"/clusters/{cluster}/keys/{key:x}"),
        visitor.submit(page, "delete-key", key=f"{key:x}"),
    ]

    assert [answer.status_code for answer in answers] == [400, 200, 400, 200, 200, 200, 200]
    assert collect(customer.folder) == before


def test_calls_of_the_api_are_not_observed(customer):
    # To name this action in a policy is a finding for a program.
    allow = {"Effect": "Allow", "Action": ["cloudhsm:Connect", "*"], "Resource": "*"}
    visitor = logged_in(customer, policy={"Version": "2012-10-17", "Statement": [allow]})

    made = visitor.submit("/create", "create", type="hsm2m.medium", mode="FIPS", days="30", subnet="subnet-11111111")
    cluster = made.url.path.rpartition("/")[2]
    assert "You created hsm-" in text(visitor.submit(f"/clusters/{cluster}", "create-hsm", zone=f"{REGION}a"))
    visitor.read(f"/clusters/{cluster}/users")

    assert not collect(customer.folder)
    assert UnseenChanges(customer.home(cluster)).names() == set()


def test_a_look_at_a_page_does_not_wait_for_a_program(customer, visitor):
    store = KeyStore(customer)
    store.client.connect_custom_key_store(CustomKeyStoreId=store.identifier)
    hsm = customer.cloudhsm.create_hsm(ClusterId=store.cluster, AvailabilityZone=f"{REGION}a")["Hsm"]["HsmId"]

    for page in ("/", f"/clusters/{store.cluster}", "/kms", "/kms/create"):
        visitor.read(page)

    assert customer.api.findings.is_early(store.identifier)
    assert customer.api.findings.is_early(hsm)
    assert hsm in UnseenChanges(store.home).names()


def test_pages_use_up_no_quota_of_a_program(customer, visitor):
    customer.api.findings.count = Mock()

    visitor.read("/kms")

    customer.api.findings.count.assert_not_called()


def test_strict_mode_applies_to_a_person_too(customer, visitor):
    cluster = customer.active_cluster()
    add_alice(customer.home(cluster))
    with session_in(customer.home(cluster), "alice") as alice:
        new_aes(alice, TOKEN=True, LABEL="payments")
    set_strictness(customer.home(cluster), Strictness.ON)

    page = text(visitor.submit(f"/clusters/{cluster}/users", "log-in", **ALICE))

    assert "disable-key-availability-check" in page
    assert "payments" not in page
    assert "Log out of the cluster" in page
