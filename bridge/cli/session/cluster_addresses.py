"""Look up the addresses of a cluster's HSMs, and its CA: on this machine, or with DescribeClusters."""

from __future__ import annotations

import os
import re
from collections.abc import Iterable, Mapping
from contextlib import closing, suppress
from pathlib import Path
from typing import TYPE_CHECKING, Literal, overload

from bridge.aws.core.names import CONFIGURE_AGENT
from bridge.cluster.identifiers import cluster_identifier, devices
from bridge.engine import HsmError, ReturnCode
from bridge.installation import command_to_add
from bridge.locate.hsm_address import LOOPBACK, is_missing
from bridge.server.listeners import Address
from bridge.store.disk.layout import CLUSTERS, CUSTOMER_CA, IDENTITY, SERVICE, default_home
from bridge.system.path_checks import exists

if TYPE_CHECKING:  # importing this package would load the whole service
    from bridge.aws.cloudhsm.model import ClusterRecord, HsmRecord

_LAST_REGION = "us-east-1"  # user guide, "configure-tool-params5"

# With another port, such a name is an alias of hsmbridge's container.
_AWS_ENDPOINT = re.compile(
    r"(?i)(https?://)?[\w.-]+\.(amazonaws\.[a-z.]+|amazonwebservices\.[a-z.]+|api\.aws\.?)(:443|:80)?(/.*)?"
)


def chosen_endpoint(option: str | None, environment: Mapping[str, str]) -> str | None:
    """Return the first endpoint that is set and is not AWS's own: scripts for production name those."""
    named = (option, environment.get("AWS_ENDPOINT_URL_CLOUDHSM_V2"), environment.get("AWS_ENDPOINT_URL"))
    return next((each for each in named if each and not _AWS_ENDPOINT.fullmatch(each.strip())), None)


def describe_addresses(cluster: str, endpoint: str | None, region: str | None) -> list[str]:
    """Ask DescribeClusters at the :func:`chosen_endpoint`; empty if there is none.

    Raises:
        HsmError: ``TOKEN_NOT_PRESENT`` if the cluster is unknown or has no HSM; ``FUNCTION_FAILED`` if the request
            fails, or botocore is missing.
    """
    endpoint = chosen_endpoint(endpoint, os.environ)
    if not endpoint:
        return []

    try:
        import botocore.session
        from botocore.exceptions import BotoCoreError, ClientError, NoCredentialsError
    except ImportError:
        raise HsmError(
            ReturnCode.FUNCTION_FAILED,
            "Looking up a cluster's addresses requires botocore. "
            f"Install it with `{command_to_add('aws')}`, or give the addresses with -a.",
        ) from None

    try:
        session = botocore.session.get_session()
        # AWS's SDK for Java reads this variable; botocore reads another one, and the profile.
        region = region or os.environ.get("AWS_REGION") or session.get_config_variable("region") or _LAST_REGION
        session.user_agent_extra = CONFIGURE_AGENT
        client = session.create_client("cloudhsmv2", region, endpoint_url=endpoint)
        answer = client.describe_clusters(Filters={"clusterIds": [cluster]})
    except NoCredentialsError:
        raise HsmError(
            ReturnCode.FUNCTION_FAILED,
            f"Unable to locate credentials for {endpoint}: "
            "set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, as `hsmbridge aws login` prints them.",
        ) from None
    except (BotoCoreError, ClientError, ValueError) as error:
        raise HsmError(ReturnCode.FUNCTION_FAILED, f"{endpoint} does not describe {cluster}: {error}") from None

    # Several HSMs of a cluster can share the address that other machines reach.
    hsms = [hsm for each in answer["Clusters"] for hsm in each["Hsms"]]
    found = dict.fromkeys(hsm["EniIp"] for hsm in hsms if hsm.get("EniIp"))
    if not found:
        message = f"{endpoint} knows no HSM of the cluster {cluster}: name its --region, or create an HSM."
        raise HsmError(ReturnCode.TOKEN_NOT_PRESENT, message)

    port = answer["ResponseMetadata"]["HTTPHeaders"].get("x-hsmbridge-ports")
    return _with_port(found, port)


def local_addresses(cluster: str) -> list[str]:
    """Return the addresses of a cluster on this machine; empty for any other cluster."""
    home = _local_home(cluster)
    port = outside_port(cluster)
    if not home:
        return []

    addresses = [hsm.membership.address for hsm in devices(home)]
    # With such a port, the daemon has one listener for all HSMs, and none that stands in for a missing address.
    if port and any(map(is_missing, addresses)):
        addresses = [LOOPBACK]
    return _with_port(addresses, port)


def outside_port(cluster: str) -> int | None:
    """Return the port at which other machines reach a cluster of the local AWS API; None if it has none."""
    record = aws_records("cluster").get(cluster)
    if record is None:
        return None
    return record.get("_port")


@overload
def aws_records(kind: Literal["cluster"]) -> Mapping[str, ClusterRecord]: ...
@overload
def aws_records(kind: Literal["hsm"]) -> Mapping[str, HsmRecord]: ...
def aws_records(kind: str) -> Mapping[str, ClusterRecord | HsmRecord]:
    """Return the local AWS API's records of a kind, by identifier."""
    # A user may have no home, or one that cannot be opened.
    with suppress(HsmError):
        file = default_home() / SERVICE / "state.db"
        if os.path.exists(file):
            from bridge.aws.core.records import RecordKind, Records  # few commands need it

            stored: RecordKind[ClusterRecord | HsmRecord] = RecordKind(kind)
            with closing(Records(file)) as records:
                return {name: found for _, name, found in records.scan(stored)}
    return {}


def real_address(address: str) -> str:
    """Translate the address that was requested for an HSM into the one that it has on this machine."""
    for hsm in aws_records("hsm").values():
        if hsm.get("EniIp") == address:
            return hsm["_address"]
    return address


def customer_ca(cluster: str) -> Path | None:
    """Return the file of the CA that a cluster on this machine was initialised with."""
    home = _local_home(cluster)
    if home is None:
        return None

    file = home / IDENTITY / CUSTOMER_CA
    return file if exists(file) else None


def has_only_a_socket(cluster: str) -> bool:
    """Return whether a cluster is on this machine and has no customer CA, which TLS requires."""
    return _local_home(cluster) is not None and customer_ca(cluster) is None


def _with_port(addresses: Iterable[str], port: int | str | None) -> list[str]:
    if not port:
        return list(addresses)
    return [str(Address(address, int(port))) for address in addresses]


def _local_home(cluster: str) -> Path | None:
    home = default_home()
    folder = home / CLUSTERS / cluster
    if os.path.exists(folder):
        return folder
    if cluster_identifier(home) == cluster:
        return home
    return None
