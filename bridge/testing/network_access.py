"""The daemon of a test's HSM, its address and its CA.

The daemon listens on loopback from its start, because it cannot add a port later. Nobody can connect until a test asks
for the address: only then is the certificate made.
"""

from __future__ import annotations

import json
from collections.abc import Callable
from pathlib import Path
from typing import NamedTuple

from cryptography.hazmat.primitives.serialization import Encoding

from bridge.locate.rules import RULES
from bridge.pkcs11 import INTERFACE
from bridge.server.control import stop
from bridge.server.daemon import Service
from bridge.server.home_lock import RECORD, is_served
from bridge.server.listeners import Address, parse_address
from bridge.server.threaded_daemon import ThreadedDaemon
from bridge.store.disk.layout import CERTIFICATE, CUSTOMER_CA, KEY
from bridge.store.disk.private_files import make_folder, write_new
from bridge.system import real_time
from bridge.system.path_checks import exists

HOST = "127.0.0.1"
CERTIFICATES = RULES["file.test_identity"]  # with `identity`, it would count as a cluster of AWS's API


class Endpoint(NamedTuple):
    """Where clients reach an HSM with TLS, and the CA with which they verify it."""

    host: str
    port: int
    ca_file: Path


def serve_in_threads(home: Path, port: int = 0) -> ThreadedDaemon:
    """Serve an HSM from this process, in the place of any other daemon; by default at a new port.

    Raises:
        HsmError, OSError: if the daemon does not start.
    """
    stop(home)
    make_folder(home / CERTIFICATES)
    service = Service([Address(HOST, port)], CERTIFICATES, on_demand=True, interfaces={"pkcs11": INTERFACE})
    return ThreadedDaemon(home, service)


def open_endpoint(home: Path, serve: Callable[[Path], object], port: int = 0) -> Endpoint:
    """Let clients connect to an HSM. ``serve`` replaces a daemon without that port, whose session keys are lost.

    Args:
        port: 0 for any.

    Raises:
        HsmError: as ``serve``.
        OSError: if the home cannot be written.
    """
    if not (is_served(home) and any(port in (0, each.port) for each in _addresses(home)[:1])):
        serve(home)

    _require_certificates(home)
    return Endpoint(*_addresses(home)[0], home / CERTIFICATES / CUSTOMER_CA)


def _addresses(home: Path) -> list[Address]:
    try:
        record = json.loads((home / RECORD).read_bytes())
    except FileNotFoundError:
        return []
    return [parse_address(text) for text in record["listen"]]


def _require_certificates(home: Path) -> None:
    """Write a new CA and a daemon's certificate, unless the home has them."""
    folder = home / CERTIFICATES
    if exists(folder / CUSTOMER_CA):
        return

    # X.509 is slow to load, and most tests never ask for the address.
    from bridge.ca.alternative_names import subject_names
    from bridge.ca.certificates import Issuer, new_key, private_pem

    now = real_time.now()
    issuer = Issuer.new(now, RULES["server.test_ca_prefix"])
    key = new_key()
    certificate = issuer.issue("test HSM", key.public_key(), now, subject_names([HOST, "localhost"]))

    make_folder(folder)
    write_new(folder / KEY, private_pem(key))
    write_new(folder / CERTIFICATE, certificate.public_bytes(Encoding.PEM))
    write_new(folder / CUSTOMER_CA, issuer.certificate.public_bytes(Encoding.PEM))
