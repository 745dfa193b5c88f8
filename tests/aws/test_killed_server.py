"""The server's process is killed while it creates, copies and deletes resources."""

import os
import signal
from contextlib import closing
from pathlib import Path

import pytest

from bridge.cluster import Cluster
from support import forking
from support.aws.customer import Customer

pytestmark = pytest.mark.programs

_PROGRAM = """
import os, signal, sys
from pathlib import Path
from bridge.aws.cloudhsm import CloudHsm, Homes
from bridge.aws.core.records import Place, Records

folder, left = Path(sys.argv[1]), int(sys.argv[2])

def mortal(function):
    def call(*arguments, **options):
        global left
        left -= 1
        if left < 0:
            os.kill(os.getpid(), signal.SIGKILL)
        return function(*arguments, **options)
    return call

records = Records(folder / "aws" / "state.db")
service = CloudHsm(records, Homes(folder, lambda: None), Place("111122223333", "eu-central-1"))
for name in ("fsync", "rename", "replace", "unlink", "rmdir"):
    setattr(os, name, mortal(getattr(os, name)))
Records._execute = mortal(Records._execute)
service.run_due_tasks(float(sys.argv[3]))
"""


def run_due_tasks(customer: Customer, steps: int) -> bool:
    """Run the due tasks in a process that is killed after this many steps; return whether it finished."""
    arguments = ["-c", _PROGRAM, str(customer.folder), str(steps), str(customer.clock.now)]
    ended = forking.run(arguments, dict(os.environ))
    assert ended.returncode in (0, -signal.SIGKILL), ended.stderr
    return ended.returncode == 0


def require_whole(customer: Customer) -> None:
    """Fail unless every cluster folder can be opened."""
    homes = list(customer.folder.glob("clusters/cluster-*"))
    assert homes
    for home in homes:
        with closing(Cluster(home, lambda: None)) as cluster:
            assert cluster.first().settings


@pytest.mark.parametrize("stride", [pytest.param(1, marks=pytest.mark.soak), 9])
def test_killed_server_leaves_nothing_half_done(customer, stride):
    client = customer.cloudhsm
    cluster = customer.active_cluster()
    empty = customer.new_cluster()
    going = customer.new_cluster()
    customer.add_hsm(going)
    (backup,) = client.describe_backups()["Backups"]
    client.create_hsm(ClusterId=cluster, AvailabilityZone="eu-central-1b")
    client.create_hsm(ClusterId=empty, AvailabilityZone="eu-central-1b")
    client.delete_hsm(ClusterId=going, HsmId=customer.hsm.homes.devices(going)[0].membership.identifier)
    client.copy_backup_to_region(BackupId=backup["BackupId"], DestinationRegion="us-east-1")
    steps = stride
    while not run_due_tasks(customer, steps):
        require_whole(customer)
        steps += stride
    assert steps > stride
    states = {name: [hsm["State"] for hsm in customer.described(name)["Hsms"]] for name in (cluster, empty, going)}
    assert states == {cluster: ["ACTIVE", "ACTIVE"], empty: ["ACTIVE"], going: []}
    backups = customer.backups() + customer.client("cloudhsmv2", "us-east-1").describe_backups()["Backups"]
    assert {each["BackupState"] for each in backups} == {"READY"}
    files = {path.name for path in Path(customer.folder / "aws" / "backups").iterdir()}
    assert files == {each["BackupId"] for each in backups} | {"master.key"}
