"""A cluster that was created through AWS's API, with a daemon at its HSMs' addresses."""

import shutil
import tempfile
from collections.abc import Iterator
from contextlib import closing, contextmanager
from pathlib import Path

from bridge.server.client import RemoteSession, connect
from support.aws.customer import Customer, add_alice
from support.server.daemon import Daemon, serving


class Place:
    """The cluster and its daemon. ``ca`` is the file of the customer's CA, ``host`` the first HSM's address."""

    def __init__(self, customer: Customer, cluster: str, daemon: Daemon) -> None:
        self.customer = customer
        self.cluster = cluster
        self.home = customer.home(cluster)
        self.daemon = daemon
        self.ca = self.home / "identity" / "customerCA.crt"
        self.host: str = customer.described(cluster)["Hsms"][0]["EniIp"]

    def add_alice(self) -> None:
        add_alice(self.home)

    def connect(self, host: str = "") -> RemoteSession:
        """Open a session without a certificate."""
        return connect(f"{host or self.host}:2223", ca=self.ca)


@contextmanager
def served_cluster() -> Iterator[Place]:
    """Make an activated cluster with one HSM, and serve it."""
    folder = Path(tempfile.mkdtemp(prefix="hb", dir="/tmp"))  # the socket's path must be short
    try:
        with closing(Customer(folder)) as customer:
            cluster = customer.active_cluster()
            with serving(Daemon(customer.home(cluster))) as daemon:
                yield Place(customer, cluster, daemon)
    finally:
        shutil.rmtree(folder)
