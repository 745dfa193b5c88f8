"""Point a new tree to an HSM: the one that hsmbridge's variables name, or the cluster of the home."""

from __future__ import annotations

import errno
import os
import socket
import ssl
from contextlib import suppress
from functools import partial
from ipaddress import ip_address
from pathlib import Path
from typing import NamedTuple

from bridge.aws.http.published_address import is_loopback, published_address
from bridge.cli.client.editor import Editor
from bridge.cli.configuration.options import apply_changes, server_entry
from bridge.cli.session.cluster_addresses import aws_records, customer_ca, local_addresses
from bridge.cli.session.selection import ENDPOINT
from bridge.cli.terminal.files import read
from bridge.client.installation import Installation
from bridge.client.machine_files import (
    LIBRARY,
    SUNPKCS11,
    certificate_files,
    files_in_tree,
    read_options,
    sunpkcs11_config,
)
from bridge.client.tree import COMPONENTS, Component, Tree
from bridge.engine.errors import HsmError, ReturnCode
from bridge.locate.config_check import Entry
from bridge.locate.default_hsm import default_hsm
from bridge.pem import certificates
from bridge.quoting import printable
from bridge.server.endpoint import CA_DATA, UNIX, ca_data
from bridge.server.listeners import Address, parse_address
from bridge.text import MAX_FILE_BYTES, file_bytes, path_setting, setting


class FirstHsm(NamedTuple):
    """What a client needs of a cluster: its addresses, its CA in PEM, and its identifier if that is known.

    ``home`` is its folder, if it is on this machine.
    """

    addresses: list[str]
    ca: bytes
    identifier: str | None = None
    home: Path | None = None


def hsm_of_variables() -> FirstHsm | None:
    """Return the HSM that ``hsmbridge aws login`` has named; None without its endpoint.

    Raises:
        HsmError: ``ARGUMENTS_BAD`` if no variable has its CA, or the CA cannot be read.
    """
    endpoint = setting(ENDPOINT)
    if not endpoint or endpoint.startswith(UNIX):
        return None

    if data := ca_data():
        trusted = ssl.create_default_context(cadata=data).get_ca_certs(binary_form=True)
        ca = "".join(map(ssl.DER_cert_to_PEM_cert, trusted)).encode()
    elif file := path_setting("HSMBRIDGE_TLS_CA"):
        ca = read(file)
    else:
        message = f"{ENDPOINT} names an HSM without its CA: set {CA_DATA} too, as `hsmbridge aws login` prints it."
        raise HsmError(ReturnCode.ARGUMENTS_BAD, message)

    return FirstHsm([str(parse_address(endpoint))], ca)


def hsm_of_home(first_port: int | None = None) -> FirstHsm:
    """Return the oldest cluster of the home that clients can reach.

    Args:
        first_port: the value of ``--hsm-ports`` for a server that is about to start.

    Raises:
        HsmError: ``TOKEN_NOT_PRESENT`` if there is none.
    """
    records = aws_records("cluster")
    for identifier in sorted(records, key=lambda name: records[name]["CreateTimestamp"]):
        if ca := customer_ca(identifier):
            port = records[identifier].get("_port", first_port)
            if port:
                addresses = [str(Address(_own_host(), port))]
            else:
                addresses = local_addresses(identifier)
            return FirstHsm(addresses, read(ca), identifier, ca.parents[1])

    default_hsm()  # a home that this user cannot enter gets its own message
    raise HsmError(
        ReturnCode.TOKEN_NOT_PRESENT,
        "There is no cluster to configure the client for. `hsmbridge aws --ready` makes one, but only in a home "
        "that never had an HSM: set HSMBRIDGE_HOME to a new folder if yours did. "
        "For a container's, set the variables that `hsmbridge aws login` prints there.",
    )


def _own_host() -> str:
    """Return the host at which clients reach this machine. To another container, loopback is that container itself."""
    host = published_address().host
    if host and not is_loopback(host):
        return host

    if os.environ.get("HSMBRIDGE_CONTAINER"):
        with suppress(OSError):
            return str(ip_address(socket.gethostbyname(socket.gethostname())))
    return "127.0.0.1"


def configure_for(installation: Installation, hsm: FirstHsm) -> None:
    """Write an HSM's CA into a tree, and its addresses into the file of each component; other settings stay."""
    tree = Tree(installation.prefix)
    _write_ca(installation, tree.ca, hsm.ca)

    changes: Entry = {"servers": [server_entry(address) for address in hsm.addresses]}
    if hsm.identifier:
        changes["cluster_id"] = hsm.identifier

    def change(options: Entry, file: Editor) -> None:
        cluster = file.find(hsm.identifier) or file.chosen_cluster(None)
        previous = cluster.pop("cluster_id", None)
        is_same = previous is not None and previous == hsm.identifier
        # With several clusters, configure-cli could not name the entrypoint's CA again, so that one stays.
        keeps_ca = is_same and len(file.clusters()) > 1
        if not keeps_ca:
            cluster["hsm_ca_file"] = str(tree.ca)
        apply_changes(cluster, changes if is_same or not options else {**changes, "options": options})

    for name in COMPONENTS:
        component = Component(tree, name)
        options = read_options(hsm.home, name) if hsm.home and name in ("jce", "pkcs11") else {}
        Editor(component, _written_path(installation, component.config)).update(partial(change, options))
    if hsm.home:
        _copy_machine_files(installation, hsm.home)


def _copy_machine_files(installation: Installation, home: Path) -> None:
    """Give a tree the files that the cluster's hsmbridge.properties has asked for."""
    files = certificate_files(home)
    if not files:
        return

    in_tree = files_in_tree(Tree(installation.prefix), files)
    with installation.writing():
        for name, file in files.items():
            installation.write_setting(in_tree[name], read(file, MAX_FILE_BYTES))
        installation.link_library(in_tree[LIBRARY])
        installation.write_setting(in_tree[SUNPKCS11], sunpkcs11_config(in_tree[LIBRARY]))


def _write_ca(installation: Installation, path: Path, ca: bytes) -> None:
    """Write the CA, unless the file has it already: it may be a team's own, mounted there."""
    file = _written_path(installation, path)
    with suppress(OSError):
        present = certificates(file_bytes(file))
        if present and present == certificates(ca):
            return

    with installation.writing():
        try:
            installation.write_setting(path, ca)
        except OSError as error:
            if error.errno != errno.EBUSY:
                raise
            raise HsmError(
                ReturnCode.ACTION_PROHIBITED,
                f"The file that is mounted at {printable(file)} is not the cluster's CA. Remove that mount, or create "
                "the cluster with that CA: name it in HSMBRIDGE_CA_CERT and HSMBRIDGE_CA_KEY, and use an empty volume.",
            ) from None


def _written_path(installation: Installation, path: Path) -> Path:
    return installation.folder / path.relative_to(installation.prefix)
