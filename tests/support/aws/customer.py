"""A CloudHSM customer: an account with all services, a CA, and the steps that make a cluster active."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from contextlib import closing, contextmanager
from datetime import UTC, datetime
from pathlib import Path
from typing import Any
from unittest.mock import Mock

from cryptography import x509
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.hashes import SHA256
from cryptography.hazmat.primitives.serialization import Encoding
from cryptography.x509.oid import NameOID

from bridge.aws.cloudhsm import CloudHsm, Homes
from bridge.aws.cloudtrail import TrailFile
from bridge.aws.cloudwatch.logs import Logs
from bridge.aws.cloudwatch.samples import Samples
from bridge.aws.cloudwatch.service import CloudWatch
from bridge.aws.core.records import Place, Records
from bridge.aws.ec2 import Ec2
from bridge.aws.http.server_files import DATABASE, aws_folder
from bridge.aws.iam.identities import FIRST_ACCOUNT
from bridge.aws.kms import Kms
from bridge.aws.server import Options, create_services
from bridge.aws.state import open_state
from bridge.cluster import Cluster
from bridge.engine import Role, Session
from bridge.engine.model.profiles import HsmType
from bridge.store import Passphrase
from support.aws.account import REGION, Account, Clock
from support.users import PASSWORDS, log_in

_BEGIN = datetime(2020, 1, 1, tzinfo=UTC)
_END = datetime(2060, 1, 1, tzinfo=UTC)
CA = (x509.BasicConstraints(ca=True, path_length=None),)
ADMIN_PASSWORD = PASSWORDS["admin"]
NEW = {"HsmType": "hsm2m.medium", "SubnetIds": ["subnet-11111111"], "Mode": "NON_FIPS"}


class Authority:
    """A CA; its certificate is self-signed unless another signs it."""

    def __init__(
        self, name: str = "customer", extensions: Sequence[x509.ExtensionType] = CA, above: Authority | None = None
    ) -> None:
        self._key = ec.generate_private_key(ec.SECP256R1())
        self._name = x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, name)])
        self.certificate = (above or self)._issue(self._name, self._key.public_key(), extensions)

    def sign(self, request: str, end: datetime = _END) -> str:
        """Return the certificate for a CSR."""
        csr = x509.load_pem_x509_csr(request.encode())
        return self._issue(csr.subject, csr.public_key(), (), end)  # type: ignore[arg-type] # it is an RSA key

    def _issue(
        self,
        name: x509.Name,
        key: ec.EllipticCurvePublicKey,
        extensions: Sequence[x509.ExtensionType],
        end: datetime = _END,
    ) -> str:
        builder = (
            x509.CertificateBuilder()
            .subject_name(name)
            .issuer_name(self._name)
            .public_key(key)
            .serial_number(x509.random_serial_number())
            .not_valid_before(_BEGIN)
            .not_valid_after(end)
        )
        for extension in extensions:
            builder = builder.add_extension(extension, critical=True)
        return builder.sign(self._key, SHA256()).public_bytes(Encoding.PEM).decode()


@contextmanager
def session_in(home: Path, name: str) -> Iterator[Session]:
    """Log in to a cluster as one of the users of PASSWORDS."""
    with closing(Cluster(home)) as cluster, closing(log_in(cluster, name)) as session:
        yield session


def add_alice(home: Path) -> None:
    with session_in(home, "admin") as admin:
        admin.create_user(Role.CRYPTO_USER, "alice", PASSWORDS["alice"])


def activate(home: Path) -> None:
    """Give the admin of a new cluster its password."""
    with closing(Cluster(home)) as cluster:
        cluster.open_session().activate(ADMIN_PASSWORD)


@contextmanager
def services_of_server(home: Path, **options: Any) -> Iterator[Mapping[str, Any]]:
    """Create the services as a server with these options does."""
    with closing(open_state(home)) as records, closing(TrailFile(home / "trail")) as trail:
        services = create_services(home, records, trail, Options(**options))
        yield services
        for service in services.values():
            service.close()


class Customer(Account):
    """An account with all services."""

    def __init__(self, folder: Path, passphrase: Passphrase = lambda: None, **options: Any) -> None:
        records = Records(aws_folder(folder) / DATABASE)
        self.hsm = CloudHsm(records, Homes(folder, passphrase), Place(FIRST_ACCOUNT, REGION), **options)
        self.service = Kms(records, self.hsm, Mock(TrailFile, events=lambda _: ()))
        homes = Homes(folder, lambda: None)
        self.samples = Samples(folder / "metrics.db")
        metrics = CloudWatch(records, homes, self.samples)
        services = {
            "kms": self.service,
            "cloudhsmv2": self.hsm,
            "ec2": Ec2(records),
            "logs": Logs(records, homes),
            "cloudwatch": metrics,
        }
        super().__init__(folder, services, records, Clock())
        self.authority = Authority()
        self.cloudhsm = self.client("cloudhsmv2")
        self.names: dict[str, Any] = {}

    def with_ids(self, params: Any) -> Any:
        """Replace the placeholders of ``names`` in a call's parameters."""
        if isinstance(params, dict):
            return {name: self.with_ids(value) for name, value in params.items()}
        return list(map(self.with_ids, params)) if isinstance(params, list) else self.names.get(params, params)

    def service_events(self) -> list[tuple[str, Mapping[str, Any]]]:
        """Return the events that KMS itself has logged, each with its name."""
        return [call.args[2:] for call in self.service.trail.record_service_event.call_args_list]

    def home(self, cluster: str) -> Path:
        """Return the home of a cluster."""
        return self.folder / "clusters" / cluster

    def described(self, cluster: str, client: Any = None) -> dict[str, Any]:
        """Return a cluster's current description."""
        (found,) = (client or self.cloudhsm).describe_clusters(Filters={"clusterIds": [cluster]})["Clusters"]
        return dict(found)

    def backups(self, **params: Any) -> list[dict[str, Any]]:
        return list(self.cloudhsm.describe_backups(**params)["Backups"])

    def new_cluster(self, **params: Any) -> str:
        """Create a cluster without HSMs, and return its ID."""
        subnets = {"SubnetIds": ["subnet-11111111", "subnet-22222222"]}
        return str(self.cloudhsm.create_cluster(**NEW | subnets | params)["Cluster"]["ClusterId"])

    def add_hsm(self, cluster: str, zone: str = "a", **params: str) -> dict[str, Any]:
        """Create an HSM, and return its description."""
        made = self.cloudhsm.create_hsm(ClusterId=cluster, AvailabilityZone=f"{REGION}{zone}", **params)["Hsm"]
        (hsm,) = (each for each in self.described(cluster)["Hsms"] if each["HsmId"] == made["HsmId"])
        return dict(hsm)

    def active_cluster(self) -> str:
        """Create and activate a cluster with one HSM, and return its ID."""
        cluster = self.new_cluster()
        self.add_hsm(cluster)
        self.initialize(cluster)
        assert self.described(cluster)["State"] == "INITIALIZED"
        activate(self.home(cluster))
        return cluster

    def initialize(self, cluster: str) -> None:
        """Sign the certificate of a cluster that has an HSM."""
        signed = self.authority.sign(self.described(cluster)["Certificates"]["ClusterCsr"])
        self.cloudhsm.initialize_cluster(ClusterId=cluster, SignedCert=signed, TrustAnchor=self.authority.certificate)

    def make_old(self, cluster: str) -> None:
        """Change a cluster's HSMs to the retired type."""
        self.hsm.homes.change_type(cluster, HsmType.HSM1_MEDIUM)
        with self.hsm.editing("cluster", self.hsm.home_place, {"ClusterId": cluster}) as record:
            record["HsmType"] = "hsm1.medium"
