"""The ways to an HSM, and what each of them allows besides the login."""

from __future__ import annotations

from enum import Enum, auto


class Door(Enum):
    """A way to the HSM.

    Whoever opens a session says so, and all that depends on it is asked here.
    """

    FOLDER = auto()
    """A process that reads the home's folder itself, whose mode lets only its owner in."""
    SOCKET = auto()
    """The socket in that folder."""
    CERTIFICATE = auto()
    """TLS with a client certificate that the HSM trusts."""
    NETWORK = auto()
    """TLS without one, or a browser."""

    @property
    def passes_mutual_tls(self) -> bool:
        """Whether an HSM takes logins and orders here that enforces mutual TLS.

        The folder stays open, so that its owner gets in when no certificate does.
        """
        return self in (Door.FOLDER, Door.CERTIFICATE)

    @property
    def starts_mutual_tls(self) -> bool:
        """Whether an admin may start to enforce it here: only where it is shown to work."""
        return self is Door.CERTIFICATE

    @property
    def is_owner(self) -> bool:
        """Whether only the home's owner comes this way, and has places that others cannot take."""
        return self in (Door.FOLDER, Door.SOCKET)

    @property
    def reveals_home(self) -> bool:
        """Whether people learn here where the home is, and may ask for other clusters than the one they called."""
        return self is not Door.NETWORK
