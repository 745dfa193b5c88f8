"""The ways to reach an HSM, and the permissions of each besides the login."""

from __future__ import annotations

from collections.abc import Sequence
from enum import Enum, auto

from bridge.engine.errors import HsmError, ReturnCode
from bridge.engine.state.hsm import State


class Door(Enum):
    """The way in which a session reaches the HSM."""

    FOLDER = auto()  # a process that opens the home's folder, which only its owner can read
    SOCKET = auto()  # the socket in that folder
    CERTIFICATE = auto()  # TLS with a trusted client certificate
    NETWORK = auto()  # TLS without one, or a browser

    @property
    def passes_mutual_tls(self) -> bool:
        """Whether it works while mutual TLS is enforced; the folder does, so that its owner is never locked out."""
        return self in (Door.FOLDER, Door.CERTIFICATE)

    @property
    def is_closed_by_mutual_tls(self) -> bool:
        """Whether enforcing mutual TLS also ends what needs no login. The owner's socket goes on showing that."""
        return self is Door.NETWORK

    @property
    def starts_mutual_tls(self) -> bool:
        """Whether an admin may start enforcing mutual TLS here, which proves that it works."""
        return self is Door.CERTIFICATE

    @property
    def is_owner(self) -> bool:
        """Whether only the home's owner can use it; such sessions have reserved slots."""
        return self in (Door.FOLDER, Door.SOCKET)

    @property
    def reveals_home(self) -> bool:
        """Whether callers may learn the home's path, and ask for other clusters than the one they called."""
        return self is not Door.NETWORK


def require_connection(door: Door, hsms: Sequence[State]) -> None:
    """Refuse a client that none of these HSMs lets connect (user guide, "cloudhsm_cli-cluster-mtls-set-enforcement").

    Raises:
        HsmError: ``DEVICE_REMOVED``.
    """
    if door.is_closed_by_mutual_tls and hsms and all(hsm.enforces_mtls for hsm in hsms):
        raise no_certificate()


def no_certificate() -> HsmError:
    """Return the refusal of a client without a certificate, while mutual TLS is enforced."""
    return HsmError(
        ReturnCode.DEVICE_REMOVED,
        "HSM is disconnected: "
        "its mutual TLS enforcement is `cluster`, and this connection shows no client certificate. "
        "Connect over TLS with one, which the console cannot, "
        "or have the admin set the enforcement to `none` on the home itself, without a daemon.",
    )
