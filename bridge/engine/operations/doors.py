"""The ways to reach an HSM, and the permissions of each besides the login."""

from __future__ import annotations

from enum import Enum, auto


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
