"""An account with CloudWatch and its logs, for the cluster of a test's home."""

from pathlib import Path

from aws.account import REGION, Account, Clock
from bridge.aws.cloudhsm import Homes
from bridge.aws.cloudwatch import CloudWatch
from bridge.aws.cloudwatch_logs import Logs
from bridge.aws.cloudwatch_metrics import Samples
from bridge.aws.identities import FIRST_ACCOUNT
from bridge.aws.records import Place, Records
from bridge.cluster.identifiers import cluster_identifier

HERE = Place(FIRST_ACCOUNT, REGION)


class Watching(Account):
    """An account whose only ``cluster`` is the home's."""

    def __init__(self, home: Path) -> None:
        folder, clock = home / "aws", Clock()
        folder.mkdir()
        records = Records(folder / "state.db")
        homes = Homes(home)
        self.samples = Samples(folder / "metrics.db")
        services = {"logs": Logs(records, homes), "cloudwatch": CloudWatch(records, homes, self.samples, clock)}
        super().__init__(folder, services, records, clock)
        self.cluster = str(cluster_identifier(home))
        self.know(self.cluster)

    def know(self, cluster: str, place: Place = HERE) -> None:
        """Add a cluster's record."""
        self.records.put("cluster", place, cluster, {"ClusterId": cluster})
