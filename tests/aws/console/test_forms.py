"""Every form and page of the console checks the user's policies, each time."""

import json
from collections.abc import Iterator
from contextlib import closing
from secrets import token_urlsafe
from typing import Any

import pytest
from starlette.routing import Mount, Route

from aws.console.visitor import logged_in, text
from aws.kms.calls import NOTHING
from bridge.aws.console.page import Page
from bridge.aws.console.routes import _PAGES
from bridge.aws.iam.evaluation import Decision, decide
from bridge.aws.iam.identities import ADMINISTRATOR, FIRST_ACCOUNT
from support.aws.account import REGION
from support.aws.customer import ADMIN_PASSWORD, Customer
from support.docs.pages import block

FORMS = [(page.path, do) for page in _PAGES if isinstance(page, Page) for do in page.forms]
OWN = {"/", "/login", "/logout", "/region"}
"""Routes that only lead to a page, or change the browser's session."""


def auditor_policy() -> Any:
    """Return the read-only policy of docs/operating/iam.md."""
    return json.loads(block("iam-auditor").text)


class Desk:
    """A browser that is logged in to the console, and to a cluster as its admin."""

    def __init__(self, customer: Customer) -> None:
        self.customer = customer
        self.visitor = logged_in(customer)
        self.cluster = customer.active_cluster()
        self.backup = customer.backups()[0]["BackupId"]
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
        """Log in to the cluster, then switch to another policy."""
        self.customer.identities.set_policy("grace", FIRST_ACCOUNT, ADMINISTRATOR)
        users = f"/clusters/{self.cluster}/users"
        login = {"role": "admin", "name": "admin", "password": ADMIN_PASSWORD.decode()}
        assert "logged in as admin" in text(self.send(users, do="log-in", **login))
        self.customer.identities.set_policy("grace", FIRST_ACCOUNT, policy)

    def send(self, path: str, region: str = REGION, **fields: str) -> Any:
        return self.visitor.post(
            path.format(**self.names), self.fields | fields | {"form": token_urlsafe()}, region=region
        )

    def everything(self) -> Any:
        """Return everything that forms could change."""
        client = self.customer.cloudhsm
        with closing(self.customer.hsm.homes.open(self.cluster)) as opened:
            users = opened.open_session().users()
        keys = [self.kms.describe_key(KeyId=key["KeyId"])["KeyMetadata"] for key in self.kms.list_keys()["Keys"]]
        rotation = self.kms.get_key_rotation_status(KeyId=self.key)["KeyRotationEnabled"]
        resources = client.describe_clusters()["Clusters"], client.describe_backups()["Backups"]
        return *resources, users, keys, rotation, self.kms.list_aliases()["Aliases"]


@pytest.fixture(scope="module")
def desk(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Desk]:
    """Shared by all tests of this module, so none may change anything."""
    one = Desk(Customer(tmp_path_factory.mktemp("console")))
    yield one
    one.visitor.console.sessions.close()


def test_form_list_covers_every_route(desk):
    (mount,) = (route for route in desk.visitor.console.routes() if isinstance(route, Mount))
    taking = {route.path for route in mount.routes if isinstance(route, Route) and "POST" in (route.methods or ())}
    assert taking == OWN | {f"/{{region}}{page.path}" for page in _PAGES}
    assert len(FORMS) > 15


@pytest.mark.parametrize("policy", [NOTHING, auditor_policy()], ids=["nothing", "reading"])
def test_every_form_is_denied_without_permission(desk, policy):
    desk.allow(policy)
    before = desk.everything()
    answers = {(path, do): text(desk.send(path, do=do)) for path, do in FORMS}
    done = [form for form, answer in answers.items() if "grace is not authorized to perform" not in answer]
    assert done == [], "if a field is wrong, give it a right value above"
    assert desk.everything() == before
    assert ("DeleteCluster", "cloudhsm.amazonaws.com", "AccessDeniedException") in desk.customer.trail


def test_every_page_is_denied_without_permission(desk):
    desk.allow(NOTHING)
    paths = [page.path for page in _PAGES if "path" not in page.path]
    answers = {path: text(desk.visitor.get(path.format(**desk.names))) for path in paths}
    allowed = [path for path, answer in answers.items() if "grace is not authorized to perform" not in answer]
    assert allowed == ["/kms/create"]  # an empty form


def test_login_to_a_cluster_does_not_hold_in_another_region(desk):
    here = {"Action": "cloudhsm:Connect", "Resource": f"arn:aws:cloudhsm:{REGION}:*:cluster/*"}
    policy = {**ADMINISTRATOR, "Statement": [*ADMINISTRATOR["Statement"], {"Effect": "Deny", **here}]}
    desk.allow(policy)
    before = desk.everything()
    answer = desk.send("/clusters/{cluster}/users", "eu-west-1", do="create-user")
    assert "Your login to the cluster has ended" in text(answer)
    assert desk.everything() == before


@pytest.mark.parametrize("action", ["logs:DeleteLogGroup", "logs:PutRetentionPolicy", "cloudhsm:Connect"])
def test_documented_auditor_policy_is_read_only(action):
    assert decide([auditor_policy()], action, "*", {}) is Decision.SILENT
