"""Terraform with AWS's own provider: plan, apply, a second plan without changes, destroy."""

import os
import shutil
import subprocess
import sys
from collections.abc import Iterator
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest

from aws.kms.key_store import PASSWORD
from bridge.engine.findings.rules.table import FINDINGS
from bridge.production.collection import collect
from support.aws.container import Container
from support.aws.served import Served
from support.aws.xks_proxy import KEY, USES, Running
from support.cli.command import ALICE
from support.docs.pages import block
from support.needs import needs

EXAMPLE = Path(__file__).parents[3] / "examples" / "terraform" / "main.tf"

pytestmark = [
    pytest.mark.soak,  # the provider waits for half a minute before it looks at what it made
    pytest.mark.timeout(1800),
    needs("terraform"),
]


class Terraform:
    """A folder with a configuration, and the values of its variables."""

    def __init__(self, served: Served, configuration: Path, folder: Path, **variables: str) -> None:
        shutil.copy(configuration, folder)
        self.served = served
        self.folder = folder
        self.variables = variables
        self.run("init")

    def run(self, command: str, *arguments: str) -> str:
        return self._run(["terraform", command, "-no-color", *arguments])

    def type(self, commands: str) -> str:
        """Run a page's commands for this folder, and agree to Terraform's question."""
        return self._run(["sh", "-ec", commands.replace("examples/terraform", ".")], "yes\n")

    def _run(self, words: list[str], answer: str = "") -> str:
        with self.served.environment():
            # Services that we do not serve go to a dead local address, never to AWS.
            environment = {**os.environ, "AWS_ENDPOINT_URL": "http://127.0.0.1:9", "CHECKPOINT_DISABLE": "1"}
        environment |= {f"TF_VAR_{name}": value for name, value in self.variables.items()}
        environment["HSMBRIDGE_HOME"] = str(self.served.home)
        environment["PATH"] = f"{Path(sys.executable).parent}:{environment['PATH']}"

        ran = subprocess.run(
            words, cwd=self.folder, env=environment, input=answer, capture_output=True, text=True, check=False
        )
        assert ran.returncode == 0, ran.stdout + ran.stderr
        return ran.stdout

    def apply(self) -> str:
        """Apply a plan, check that a second plan has no changes, and return the output."""
        self.run("plan", "-out=plan")
        done = self.run("apply", "plan")
        assert "No changes" in self.run("plan", "-detailed-exitcode")
        return done


def test_the_example_makes_a_cluster(tmp_path):
    with Served(tmp_path / "home") as served:
        terraform = Terraform(served, EXAMPLE, tmp_path)

        said = terraform.type(block("terraform-apply").text + 'echo "CLUSTER=$CLUSTER"')

        assert "5 added, 0 changed" in said
        assert "CLUSTER=cluster-" in said
        assert "No changes" in terraform.run("plan", "-detailed-exitcode")
        assert "5 destroyed" in terraform.run("destroy", "-auto-approve")
    # The provider waits for each change.
    assert [use for use in collect(served.home) if use.name in FINDINGS] == []


@pytest.fixture
def container(tmp_path: Path) -> Iterator[Container]:
    """A server with a cluster that can be a key store, and with a role."""
    made = Container(tmp_path / "home", "--hsms", "2", **ALICE)
    made.run_here("user", "create", "--username", "kmsuser", "--role", "crypto-user", "--password", PASSWORD)
    (tmp_path / "role.json").write_text('{"Version": "2012-10-17", "Statement": []}')
    made.run("add-role", "app", "--policy", tmp_path / "role.json")
    yield made
    made.run("--stop")


@pytest.fixture
def proxy(container: Container) -> Iterator[Running]:
    container.run_here(*KEY, *USES)
    (cluster,) = (container.home / "clusters").iterdir()
    running = Running(cluster)
    yield running
    running.run("--stop")


def test_all_resources_are_made_changed_and_destroyed(container, proxy, tmp_path):
    backup = container.client("cloudhsmv2", region="us-east-1").describe_backups()["Backups"][0]
    terraform = Terraform(
        container,
        Path(__file__).with_name("terraform") / "main.tf",
        tmp_path,
        cluster=backup["ClusterId"],
        backup=backup["BackupId"],
        trust_anchor=str(proxy.home / "identity" / "customerCA.crt"),
        password=PASSWORD,
        expiry=f"{datetime.now(UTC) + timedelta(days=30):%Y-%m-%dT%H:%M:%SZ}",
        proxy_endpoint=proxy.variables["XKS_PROXY_URI_ENDPOINT"],
        proxy_path=proxy.variables["XKS_PROXY_URI_PATH"],
        proxy_credentials=proxy.variables["XKS_PROXY_CREDENTIALS"],
    )
    assert 'word = "first"' in terraform.apply()
    terraform.variables["changed"] = "true"
    assert 'word = "second"' in terraform.apply()

    kms = container.client("kms", region="us-east-1")
    stores = [store["CustomKeyStoreId"] for store in kms.describe_custom_key_stores()["CustomKeyStores"]]
    for store in stores:
        kms.connect_custom_key_store(CustomKeyStoreId=store)
    terraform.variables["connected"] = "true"
    assert "2 added, 0 changed" in terraform.apply()
    # As with AWS, a store can be deleted only when its keys are gone.
    assert "2 destroyed" in terraform.run("destroy", "-auto-approve", "-target=aws_kms_key.stored")
    container.run("move-clock", "8d")
    for store in stores:
        kms.disconnect_custom_key_store(CustomKeyStoreId=store)
    assert "20 destroyed" in terraform.run("destroy", "-auto-approve")
