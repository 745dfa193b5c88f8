"""The steps of AWS's guide for copying keys and users to a clone, in both modes.

The pages are "create-cluster-from-backup", "cloudhsm_cli-multi-cluster-add-cluster", "cloudhsm_cli-key-replicate" and
"cloudhsm_cli-user-replicate".
"""

import json
import shutil
from collections.abc import Iterator
from typing import Any, NamedTuple

import pytest

from support.aws.served import Served
from support.cli.command import ADMIN, ALICE, process
from support.client_trees import PIN, Tree, answers
from support.short_folder import short_folder
from support.waiting import until

_REGION = "us-east-1"
_ADMIN_PASSWORD = ADMIN["HSMBRIDGE_ADMIN_PASSWORD"]

_KEY_SESSION = """\
login --username alice --role crypto-user --password {password} --cluster-id {source}
login --username alice --role crypto-user --password {password} --cluster-id {destination}
key generate-symmetric aes --label example-key --key-length-bytes 16
key replicate \\
      --filter attr.label=example-key \\
      --source-cluster-id {source} \\
      --destination-cluster-id {destination}
key list --filter attr.label=example-key --verbose --cluster-id {destination}
"""
_USER_SESSION = """\
login --username admin --role admin --password {password} --cluster-id {source}
login --username admin --role admin --password {password} --cluster-id {destination}
user create --username example_admin --role admin --password example-password --cluster-id {source}
user replicate \\
      --username example_admin \\
      --role admin \\
      --source-cluster-id {source} \\
      --destination-cluster-id {destination}
logout --cluster-id {destination}
login --username example_admin --role admin --password example-password --cluster-id {destination}
"""


class Clones(NamedTuple):
    """A cluster, and one that was made from its backup; each has two HSMs."""

    server: Served
    source: str
    destination: str

    def verdict(self) -> str:
        return json.loads(process(self.server.home, {}, "report", "--json").stdout)["data"]["verdict"]


def is_ready(api: Any, identifier: str) -> bool:
    (cluster,) = api.describe_clusters(Filters={"clusterIds": [identifier]})["Clusters"]
    return cluster["State"] != "CREATE_IN_PROGRESS" and all(hsm["State"] == "ACTIVE" for hsm in cluster["Hsms"])


@pytest.fixture(scope="module", params=[(), ("--as-aws",)], ids=["ordinary", "strict"])
def clones(request: pytest.FixtureRequest) -> Iterator[Clones]:
    options = ("--ready", "--listen", "127.0.0.1:0", "--hsms", "2", *request.param)
    with short_folder() as folder, Served(folder / "home", *options, **ALICE, **ADMIN) as server:
        api = server.client("cloudhsmv2", region=_REGION)
        (source,) = api.describe_clusters()["Clusters"]
        newest = api.describe_backups(SortAscending=False)["Backups"][0]["BackupId"]

        subnets = source["SubnetMapping"]
        made = api.create_cluster(HsmType=source["HsmType"], SubnetIds=list(subnets.values()), SourceBackupId=newest)
        destination = made["Cluster"]["ClusterId"]
        for zone in list(subnets)[:2]:
            until(lambda: is_ready(api, destination), "the cluster is ready for an HSM")
            api.create_hsm(ClusterId=destination, AvailabilityZone=zone)
        until(lambda: is_ready(api, destination), "the HSMs are active")
        yield Clones(server, source["ClusterId"], destination)


@pytest.fixture
def tree(new_tree: Tree, clones: Clones) -> Tree:
    """A tree with both clusters, added in the guide's two ways."""
    shutil.copy(clones.server.home / "clusters" / clones.source / "identity/customerCA.crt", new_tree.ca)
    variables = {**clones.server.variables, "AWS_DEFAULT_REGION": _REGION}
    assert variables["AWS_ENDPOINT_URL_CLOUDHSM_V2"] == clones.server.url

    new_tree.configure("cli", "add-cluster", "--cluster-id", clones.source, **variables)
    where = ("--region", _REGION, "--endpoint", clones.server.url)
    new_tree.configure("cli", "add-cluster", "--cluster-id", clones.destination, *where, **variables)
    return new_tree


def test_a_key_is_replicated_in_interactive_mode(tree, clones):
    session = _KEY_SESSION.format(**clones._asdict(), password=ALICE["HSM_PASSWORD"])
    output = tree.ok("cloudhsm-cli", "interactive", "--cluster-id", clones.source, stdin=session)

    _, _, made, replicated, listed = answers(output)
    assert replicated["message"] == "Successfully replicated key"
    assert replicated["key"]["attributes"] == made["key"]["attributes"]
    assert replicated["key"]["key-info"]["cluster-coverage"] == "full"
    assert listed["matched_keys"] == [replicated["key"]]
    assert clones.verdict() == "passes"


def test_a_user_is_replicated_in_interactive_mode(tree, clones):
    session = _USER_SESSION.format(**clones._asdict(), password=_ADMIN_PASSWORD)
    *_, replicated, _, login = answers(tree.ok("cloudhsm-cli", "interactive", stdin=session))

    assert replicated["message"] == "Successfully replicated user"
    assert replicated["user"]["cluster-coverage"] == "full"
    assert login == {"username": "example_admin", "role": "admin"}
    assert clones.verdict() == "passes"


def test_single_commands_take_the_destinations_login_from_variables(tree, clones):
    between = f"--source-cluster-id {clones.source} --destination-cluster-id {clones.destination}"
    as_user = {"DESTINATION_CLOUDHSM_ROLE": "crypto-user", "DESTINATION_CLOUDHSM_PIN": PIN}
    tree.cli(f"key generate-symmetric aes --label single --key-length-bytes 16 --cluster-id {clones.source}")
    tree.cli(f"key replicate --filter attr.label=single {between}", **as_user)
    assert tree.cli(f"key list --filter attr.label=single --cluster-id {clones.destination}")["total_key_count"] == 1

    as_admin = {"CLOUDHSM_ROLE": "admin", "CLOUDHSM_PIN": f"admin:{_ADMIN_PASSWORD}"}
    as_admin |= {f"DESTINATION_{name}": value for name, value in as_admin.items()}
    bob = "--username bob --role crypto-user"
    tree.cli(f"user create {bob} --password bobs-password --cluster-id {clones.source}", **as_admin)
    tree.cli(f"user replicate {bob} {between}", **as_admin)
    assert "bob" in [user["username"] for user in tree.cli(f"user list --cluster-id {clones.destination}")["users"]]
    assert clones.verdict() == "passes"


def test_interactive_mode_needs_a_login_on_both_clusters(tree, clones):
    lines = _KEY_SESSION.format(**clones._asdict(), password=ALICE["HSM_PASSWORD"]).splitlines(keepends=True)
    del lines[1]
    session = "".join(lines).replace("example-key", "stays")

    output = tree.ok("cloudhsm-cli", "interactive", "--cluster-id", clones.source, stdin=session)
    _, _, replicated, _ = answers(output)
    assert "No user is logged in" in replicated
