"""HsmSessionCount includes the sessions that use no daemon."""

import math

import pytest

from aws.kms.key_store import KeyStore
from bridge.aws.cloudwatch.service import CloudWatch
from support.aws.customer import ADMIN_PASSWORD, Customer, services_of_server


def session_counts(customer: Customer, metrics: CloudWatch, cluster: str) -> list[float]:
    """Take the next minute's samples, and return the count of each HSM."""
    metrics._clock = customer.clock
    customer.clock.move(60)
    metrics.run_due_tasks(customer.clock.now)

    samples = metrics._samples.between(customer.hsm.home_place, cluster, customer.clock.now, math.inf)
    return [sample.values["HsmSessionCount"] for sample in samples if sample.hsm]


def test_key_store_counts_on_each_hsm_while_it_is_connected(customer):
    store = KeyStore(customer)
    other = customer.active_cluster()
    store.connect()

    with services_of_server(customer.folder) as services:
        assert session_counts(customer, services["cloudwatch"], store.cluster) == [1, 1]
        assert session_counts(customer, services["cloudwatch"], other) == [0]

        store.disconnect()
        assert session_counts(customer, services["cloudwatch"], store.cluster) == [0, 0]


def test_login_in_the_console_counts_until_it_ends(customer, visitor):
    cluster = customer.active_cluster()
    page = f"/clusters/{cluster}/users"

    visitor.submit(page, "log-in", role="admin", name="admin", password=ADMIN_PASSWORD.decode())
    assert session_counts(customer, customer.services["cloudwatch"], cluster) == [1]

    visitor.submit(page, "log-out")
    assert session_counts(customer, customer.services["cloudwatch"], cluster) == [0]


@pytest.mark.programs
def test_proxy_of_an_external_key_store_counts(proxy):
    customer = Customer(proxy.home)
    (cluster,) = customer.cloudhsm.describe_clusters()["Clusters"]

    assert session_counts(customer, customer.services["cloudwatch"], cluster["ClusterId"]) == [1]
