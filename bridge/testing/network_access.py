"""The daemon of a test's HSM, its address and its CA.

The daemon listens on loopback from its start, because it cannot add a port later. Nobody can connect until a test asks
for the address: only then is the certificate made.
"""

from __future__ import annotations

import json
import signal
import subprocess
import sys
from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import NamedTuple

from cryptography.hazmat.primitives.serialization import Encoding

from bridge.engine import HsmError, ReturnCode
from bridge.locate.rules import RULES
from bridge.pkcs11 import INTERFACE
from bridge.runtime import own_command
from bridge.server.control import stop
from bridge.server.daemon import Service
from bridge.server.home_lock import RECORD, is_served
from bridge.server.listeners import Address, parse_address
from bridge.server.threaded_daemon import ThreadedDaemon, prepare_process
from bridge.store.disk.layout import CERTIFICATE, CUSTOMER_CA, KEY
from bridge.store.disk.private_files import make_folder, write_new
from bridge.system import real_time
from bridge.system.process_privacy import forget_secrets, hide_variables

_HOST = "127.0.0.1"
_CERTIFICATES = RULES["file.test_identity"]  # with `identity`, it would count as a cluster of AWS's API
_READY = b"serving\n"


class Endpoint(NamedTuple):
    """Where clients reach an HSM with TLS, and the CA with which they verify it."""

    host: str
    port: int
    ca_file: Path


def serve_in_threads(home: Path) -> ThreadedDaemon:
    """Serve an HSM from this process, in the place of any other daemon.

    Raises:
        HsmError, OSError: if the daemon does not start.
    """
    stop(home)
    make_folder(home / _CERTIFICATES)
    service = Service(
        listen=[Address(_HOST, 0)], identity=_CERTIFICATES, on_demand=True, interfaces={"pkcs11": INTERFACE}
    )
    return ThreadedDaemon(home, service)


@contextmanager
def served_by_child(home: Path) -> Iterator[None]:
    """Have a new process call :func:`serve_in_threads`. It ends with the block, or soon after this process.

    A process that runs tests cannot serve itself: a PKCS#11 library may keep the GIL while it waits for an answer.

    Raises:
        HsmError: ``FUNCTION_FAILED`` if the daemon does not start.
    """
    # Not a fork of this process, which may host a JVM.
    command = [*own_command(__name__), str(home)]
    with subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT) as child:
        try:
            _wait_until_serving(home, child.stdout or ())
            yield
        finally:
            child.kill()


def _wait_until_serving(home: Path, output: Iterable[bytes]) -> None:
    reason = ""
    for line in output:
        if line == _READY:
            return
        reason += line.decode(errors="replace")
    raise HsmError(ReturnCode.FUNCTION_FAILED, f"The daemon for the HSM in {home} did not start. {reason}")


def open_endpoint(home: Path, serve: Callable[[Path], object]) -> Endpoint:
    """Let clients connect to an HSM. ``serve`` replaces a daemon without a port, whose session keys are lost.

    Raises:
        HsmError: as ``serve``.
        OSError: if the home cannot be written.
    """
    if not (is_served(home) and _addresses(home)):
        serve(home)

    folder = home / _CERTIFICATES
    if not (folder / CUSTOMER_CA).exists():
        _write_certificates(folder)
    return Endpoint(*_addresses(home)[0], folder / CUSTOMER_CA)


def _addresses(home: Path) -> list[Address]:
    try:
        record = json.loads((home / RECORD).read_bytes())
    except FileNotFoundError:
        return []
    return [parse_address(text) for text in record["listen"]]


def _write_certificates(folder: Path) -> None:
    # X.509 is slow to load, and most tests never ask for the address.
    from bridge.ca.alternative_names import subject_names
    from bridge.ca.certificates import Issuer, new_key, private_pem

    now = real_time.now()
    issuer = Issuer.new(now, RULES["server.test_ca_prefix"])
    key = new_key()
    certificate = issuer.issue("test HSM", key.public_key(), now, subject_names([_HOST, "localhost"]))

    write_new(folder / KEY, private_pem(key))
    write_new(folder / CERTIFICATE, certificate.public_bytes(Encoding.PEM))
    write_new(folder / CUSTOMER_CA, issuer.certificate.public_bytes(Encoding.PEM))


def _serve_as_child(home: Path) -> None:
    hide_variables()
    forget_secrets()
    prepare_process()
    signal.signal(signal.SIGINT, signal.SIG_IGN)  # Ctrl-C is for the tests, or their debugger

    try:
        daemon = serve_in_threads(home)
    except HsmError as error:
        sys.stdout.buffer.write(error.message.encode(errors="replace"))
        sys.exit(1)

    sys.stdout.buffer.write(_READY)
    sys.stdout.buffer.flush()
    daemon.wait()


if __name__ == "__main__":
    _serve_as_child(Path(sys.argv[1]))
