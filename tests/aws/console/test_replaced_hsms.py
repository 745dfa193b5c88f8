"""After HSMs were replaced, the console shows today's keys, or asks for a new login."""

from contextlib import closing

import pytest

from aws.console.visitor import Visitor, text
from bridge.cluster import hsm_lifecycle
from support.aws.customer import Customer, add_alice, session_in
from support.engine.samples import new_aes
from support.users import PASSWORDS

ALICE = {"role": "crypto-user", "name": "alice", "password": PASSWORDS["alice"].decode()}


def cluster_with_login(customer: Customer, visitor: Visitor) -> str:
    cluster = customer.active_cluster()
    add_alice(customer.home(cluster))
    assert "logged in as" in text(visitor.submit(f"/clusters/{cluster}/users", "log-in", **ALICE))
    return cluster


def add_key(customer: Customer, cluster: str) -> str:
    with session_in(customer.home(cluster), "alice") as alice:
        return f"{new_aes(alice, TOKEN=True, LABEL='today'):#018x}"


def test_login_ends_with_the_last_hsm_of_its_cluster(customer, visitor):
    cluster = cluster_with_login(customer, visitor)
    other = cluster_with_login(customer, visitor)
    page = f"/clusters/{cluster}/users"

    customer.cloudhsm.delete_hsm(ClusterId=cluster, HsmId=customer.described(cluster)["Hsms"][0]["HsmId"])
    customer.add_hsm(cluster)
    key = add_key(customer, cluster)

    assert "Log in to the cluster" in visitor.read(page)
    assert "has ended: log in again" in text(visitor.submit(page, "delete-key", key=key))
    assert "today" in text(visitor.submit(page, "log-in", **ALICE))
    assert "is deleted" in text(visitor.submit(page, "delete-key", key=key))
    assert "logged in as" in visitor.read(f"/clusters/{other}/users")


@pytest.mark.parametrize("times", [1, 2])
def test_login_moves_to_an_hsm_that_was_added_before_the_old_one_went(customer, visitor, times):
    cluster = cluster_with_login(customer, visitor)
    page = f"/clusters/{cluster}/users"

    with closing(customer.hsm.homes.open(cluster)) as opened:
        for _ in range(times):
            hsm_lifecycle.renew(opened, opened.first().membership.identifier)
    key = add_key(customer, cluster)

    assert "today" in visitor.read(page)
    assert "is deleted" in text(visitor.submit(page, "delete-key", key=key))


def test_new_login_leads_back_to_the_key_and_a_form_keeps_the_filter(customer, visitor):
    cluster = cluster_with_login(customer, visitor)
    key = add_key(customer, cluster)
    users = f"/clusters/{cluster}/users"
    visitor.submit(users, "log-out")

    asked = visitor.get(f"/clusters/{cluster}/keys/{key}").url
    answer = visitor.submit(f"{users}?{asked.query.decode()}", "log-in", **ALICE)

    assert answer.url.path.endswith(f"/keys/{key}")
    deleted = visitor.submit(f"{users}?label=today", "delete-key", key=key)
    assert deleted.url.query == b"label=today"
    assert "is deleted" in text(deleted)


def test_deleting_one_of_two_hsms_warns_of_the_availability_check(customer, visitor):
    cluster = customer.active_cluster()
    warned = []
    for _ in range(3):
        warned.append("the key availability check refuses" in visitor.read(f"/clusters/{cluster}"))
        customer.add_hsm(cluster)
    assert warned == [False, True, False]
