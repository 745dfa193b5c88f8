"""Every form and page of the console asks the policies of whoever sends it, each time."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
from starlette.routing import Mount, Route

from aws.account import REGION
from aws.customer import ADMIN_PASSWORD, Customer
from aws.visitor import Visitor, text
from bridge.aws.console.one_time_links import PATH
from bridge.aws.console.page import Page
from bridge.aws.console.routes import _PAGES
from bridge.aws.identities import ADMINISTRATOR, FIRST_ACCOUNT
from bridge.aws.policies import decide

FORMS = [(page.path, do) for page in _PAGES if isinstance(page, Page) for do in page.forms]
NOTHING = {"Version": "2012-10-17", "Statement": []}
OWN = {"/login", "/logout", "/region"}
"""Forms that only change the browser's own login."""


def reading() -> Any:
    """Return the policy of docs/aws.md that only describes."""
    page = (Path(__file__).parents[2] / "docs" / "aws.md").read_text()
    found = re.search(r"auditor\.json <<'END'\n(.*?)\nEND\n", page, re.DOTALL)
    assert found
    return json.loads(found[1])


class Desk:
    """A browser that is logged in to the console, and to a cluster as its admin."""

    def __init__(self, customer: Customer) -> None:
        self.customer = customer
        self.visitor = Visitor(customer)
        key = customer.identities.add_user("grace")
        self.visitor.log_in(key, customer.identities.secret(key))
        self.cluster = customer.active_cluster()
        self.backup = customer.cloudhsm.describe_backups()["Backups"][0]["BackupId"]
        self.kms = customer.client("kms")
        self.key = self.kms.create_key()["KeyMetadata"]["KeyId"]
        self.kms.create_alias(AliasName="alias/payments", TargetKeyId=self.key)
        hsm = customer.described(self.cluster)["Hsms"][0]
        self.names = {"cluster": self.cluster, "backup": self.backup, "key": self.key, "name": "ClusterCertificate"}
        password = "another-password"
        self.fields = {
            "token": self.visitor.token("/"),
            **{"name": "carol", "role": "admin", "password": password, "again": password},
            **{"hsm": hsm["HsmId"], "zone": hsm["AvailabilityZone"], "signed": "x", "anchor": "x", "days": "30"},
            **{"subnet": hsm["SubnetId"], "mode": "NON_FIPS", "source": "", "to": "us-west-2", "forever": "yes"},
            **{"key": "0x1", "value": "x", "label": "x", "type": "hsm2m.medium"},
            **{"alias": "payments", "kind": "ENCRYPT_DECRYPT SYMMETRIC_DEFAULT", "store": ""},
        }

    def allow(self, policy: Any) -> None:
        """Log in to the cluster, and then have another policy."""
        self.customer.identities.set_policy("grace", FIRST_ACCOUNT, ADMINISTRATOR)
        users = f"/clusters/{self.cluster}/users"
        login = {"role": "admin", "name": "admin", "password": ADMIN_PASSWORD.decode()}
        assert "logged in as admin" in text(self.send(users, do="log-in", **login))
        self.customer.identities.set_policy("grace", FIRST_ACCOUNT, policy)

    def send(self, path: str, **fields: str) -> Any:
        """Send a form."""
        address = path.format(**self.names)
        return self.visitor.http.post(f"{PATH}{address}", data=self.fields | fields)

    def everything(self) -> Any:
        """Return all that forms could change."""
        client, hsm = self.customer.cloudhsm, self.customer.hsm.homes.open(self.cluster)
        try:
            users = hsm.open_session().users()
        finally:
            hsm.close()
        keys = [self.kms.describe_key(KeyId=key["KeyId"])["KeyMetadata"] for key in self.kms.list_keys()["Keys"]]
        rotation = self.kms.get_key_rotation_status(KeyId=self.key)["KeyRotationEnabled"]
        resources = client.describe_clusters()["Clusters"], client.describe_backups()["Backups"]
        return *resources, users, keys, rotation, self.kms.list_aliases()["Aliases"]


@pytest.fixture(scope="module")
def desk(quick_passwords: None, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Desk]:
    """One for all tests of this module, none of which may change anything."""
    one = Desk(Customer(tmp_path_factory.mktemp("console")))
    yield one
    one.visitor.console.sessions.close()


def test_all_forms_are_on_pages(desk: Desk) -> None:
    (mount,) = (route for route in desk.visitor.console.routes() if isinstance(route, Mount))
    taking = {route.path for route in mount.routes if isinstance(route, Route) and "POST" in (route.methods or ())}
    assert taking == OWN | {page.path for page in _PAGES}
    assert len(FORMS) > 15


@pytest.mark.parametrize("policy", [NOTHING, reading()], ids=["nothing", "reading"])
def test_every_form_is_refused_to_who_may_not_do_it(desk: Desk, policy: Any) -> None:
    desk.allow(policy)
    before = desk.everything()
    answers = {(path, do): text(desk.send(path, do=do)) for path, do in FORMS}
    done = [form for form, answer in answers.items() if "grace is not authorized to perform" not in answer]
    assert done == [], "if a field is wrong, give it a right value above"
    assert desk.everything() == before


def test_every_page_is_refused_to_who_may_not_see_it(desk: Desk) -> None:
    desk.allow(NOTHING)
    paths = [page.path for page in _PAGES if "path" not in page.path]
    answers = {path: text(desk.visitor.http.get(f"{PATH}{path.format(**desk.names)}")) for path in paths}
    assert [path for path, answer in answers.items() if "grace is not authorized to perform" not in answer] == []


def test_a_login_to_a_cluster_ends_with_the_choice_of_another_region(desk: Desk) -> None:
    here = {"Action": "cloudhsm:Connect", "Resource": f"arn:aws:cloudhsm:{REGION}:*:cluster/*"}
    policy = {**ADMINISTRATOR, "Statement": [*ADMINISTRATOR["Statement"], {"Effect": "Deny", **here}]}
    desk.allow(policy)
    before = desk.everything()
    desk.send("/region", region="eu-west-1")
    try:
        assert "Your login to the cluster has ended" in text(desk.send("/clusters/{cluster}/users", do="create-user"))
    finally:
        desk.send("/region", region=REGION)
    assert desk.everything() == before


@pytest.mark.parametrize("action", ["logs:DeleteLogGroup", "logs:PutRetentionPolicy", "cloudhsm:Connect"])
def test_the_policy_of_the_docs_lets_people_only_look(action: str) -> None:
    assert decide([reading()], action, "*", {}) is None
