"""The address of a test's HSM, its CA, and a PKCS#11 library that is configured for both.

The daemon listens on loopback from its start, because it cannot add a port later. Nobody can connect until a test asks
for the address: only then is the certificate made.
"""

from __future__ import annotations

import json
import subprocess
import sys
from collections.abc import Callable
from datetime import UTC, datetime
from functools import partial
from pathlib import Path
from typing import NamedTuple

from cryptography.hazmat.primitives.serialization import Encoding

from bridge.ca.alternative_names import subject_names
from bridge.ca.certificates import Issuer, new_key, private_pem
from bridge.client.configuration import default_logging
from bridge.client.installation import Installation
from bridge.client.tree import COMPONENTS, Component, Tree
from bridge.engine import HsmError, ReturnCode
from bridge.locate.config_check import Entry
from bridge.locate.config_file import ConfigFile
from bridge.locate.rules import RULES
from bridge.pkcs11 import INTERFACE
from bridge.pkcs11.build import TREE_MODULE
from bridge.runtime import own_command
from bridge.server.control import stop
from bridge.server.daemon_startup import Service, serve_in_background
from bridge.server.home_lock import RECORD
from bridge.server.listeners import Address, parse_address
from bridge.server.timeouts import IDLE_SECONDS
from bridge.store.disk.layout import CERTIFICATE, CONFIG_FILE, CUSTOMER_CA, KEY
from bridge.store.disk.private_files import make_folder, write_new
from bridge.testing.folder_cleanup import is_in_use

_HOST = "127.0.0.1"
_CERTIFICATES = RULES["file.test_identity"]  # with `identity`, it would count as a cluster of AWS's API
_CLIENT = "client"


class Endpoint(NamedTuple):
    """Where clients reach an HSM with TLS, and the CA with which they verify it."""

    host: str
    port: int
    ca_file: Path


def prepare_daemon(home: Path, is_needed: Callable[[], bool]) -> Service:
    """Return the options for the daemon of a test's HSM, and make the folder that they name."""
    make_folder(home / _CERTIFICATES)
    return Service(
        listen=[Address(_HOST, 0)],
        identity=_CERTIFICATES,
        idle_seconds=IDLE_SECONDS,  # for the case that whoever would stop it is killed
        is_needed=is_needed,
        on_demand=True,
        interfaces={"pkcs11": INTERFACE},
    )


def open_endpoint(home: Path) -> Endpoint:
    """Let clients connect to an HSM. A daemon without a port is replaced, and its session keys are lost.

    Raises:
        HsmError: ``FUNCTION_FAILED`` if the daemon does not start.
        OSError: if the home cannot be written.
    """
    if not _addresses(home):
        _start_daemon(home)

    folder = home / _CERTIFICATES
    if not (folder / CUSTOMER_CA).exists():
        _write_certificates(folder)
    return Endpoint(*_addresses(home)[0], folder / CUSTOMER_CA)


def install_library(home: Path) -> Path:
    """Return a PKCS#11 library that reaches an HSM without any variable; the first call makes its client tree.

    Raises:
        HsmError: ``FUNCTION_FAILED`` if this installation has no library; and as :func:`open_endpoint`.
        OSError: if the home cannot be written.
    """
    tree = Tree(home / _CLIENT)
    library = tree.root / "lib" / TREE_MODULE.name
    if library.exists():
        return library
    if not TREE_MODULE.exists():
        raise HsmError(
            ReturnCode.FUNCTION_FAILED,
            "This hsmbridge has no PKCS#11 library, because it was installed without a C compiler. "
            "Install gcc or clang, and then hsmbridge again.",
        )

    endpoint = open_endpoint(home)
    server = {"hostname": endpoint.host, "port": endpoint.port, "enable": True}
    cluster = {"hsm_ca_file": str(endpoint.ca_file), "servers": [server], "options": _switches(home)}

    installation = Installation(tree.root, tree.root, links_runtime=True)
    installation.run()
    for name in COMPONENTS:
        component = Component(tree, name)
        content = {"clusters": [{"type": "hsm1", "cluster": cluster}], "logging": default_logging(component)}
        installation.write_setting(component.config, json.dumps(content).encode())
    return library


def _switches(home: Path) -> Entry:
    """Return the options that the test has given its JCE provider."""
    clusters = ConfigFile(home / CONFIG_FILE).clusters() or [{}]
    return dict(clusters[0].get("options", {}))


def _addresses(home: Path) -> list[Address]:
    try:
        record = json.loads((home / RECORD).read_bytes())
    except FileNotFoundError:
        return []
    return [parse_address(text) for text in record["listen"]]


def _start_daemon(home: Path) -> None:
    # Not a fork of this process, which may host a JVM.
    command = [*own_command(__name__), str(home)]
    ran = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)
    if ran.returncode != 0:
        raise HsmError(ReturnCode.FUNCTION_FAILED, f"The daemon for the HSM in {home} did not start. {ran.stderr}")


def _write_certificates(folder: Path) -> None:
    now = datetime.now(UTC)
    issuer = Issuer.new(now, RULES["server.test_ca_prefix"])
    key = new_key()
    certificate = issuer.issue("test HSM", key.public_key(), now, subject_names([_HOST, "localhost"]))

    write_new(folder / KEY, private_pem(key))
    write_new(folder / CERTIFICATE, certificate.public_bytes(Encoding.PEM))
    write_new(folder / CUSTOMER_CA, issuer.certificate.public_bytes(Encoding.PEM))


def _replace_daemon(home: Path) -> None:
    stop(home)
    serve_in_background(home, prepare_daemon(home, partial(is_in_use, home)), lambda: None)


if __name__ == "__main__":
    try:
        _replace_daemon(Path(sys.argv[1]))
    except HsmError as error:
        sys.exit(error.message)
