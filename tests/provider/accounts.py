"""The JVM of a test run, and its users with their providers and keystores."""

from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from bridge.engine import Attribute, Hsm, Session
from bridge.engine.keys.attributes import ObjectClass
from provider.jca import chars, java
from support.server.daemon import Daemon, serving
from support.transport import over_socket

PASSWORD = "password-of-one-test"
STORE_PASSWORD = "changeit"
FIPS = "fips"


@dataclass(frozen=True)
class Jvm:
    """The JVM of this process.

    Attributes:
        registered: the provider that its host registered, or the one that a program would.
        second: the next one made.
        hsm: their HSM.
        home: its folder.
        server: host and port that a ``CloudHsmServer`` has: the daemon's, if the tests go through one.
        authority: the certificate that issued that server's.
    """

    registered: Any
    second: Any
    hsm: Hsm
    home: Path
    server: tuple[str, int]
    authority: Path


@dataclass(frozen=True)
class Account:
    """A crypto user of one test, who has no keys yet, logged in through a provider of its own."""

    name: str
    provider: Any
    session: Session

    def store(self, content: bytes | None = None, password: str | None = None) -> Any:
        """Load a keystore of this user's: empty, or from a file's content."""
        return load_store(self.provider, content, password)

    def token_keys(self) -> list[int]:
        """Return the private and secret keys that outlive their session."""
        kinds = (ObjectClass.PRIVATE_KEY, ObjectClass.SECRET_KEY)
        return [handle for kind in kinds for handle in self.session.find({Attribute.CLASS: kind})]


def load_store(provider: Any, content: bytes | None = None, password: str | None = None) -> Any:
    """Load a CloudHSM keystore: empty, or from a file's content."""
    store = java("java.security.KeyStore").getInstance("CloudHSM", provider)
    stream = None if content is None else java("java.io.ByteArrayInputStream")(content)
    store.load(stream, chars(password))
    return store


@contextmanager
def daemon_if_needed(home: Path, **environment: str) -> Iterator[None]:
    """Serve a home with variables in the environment, if the tests go through a daemon."""
    if over_socket():
        with serving(Daemon(home, **environment)):
            yield
    else:
        yield


def new_provider() -> Any:
    """Make a provider as a program does."""
    return java("com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider")()


def write(store: Any, password: str | None = STORE_PASSWORD) -> bytes:
    """Return the content of a keystore's file."""
    stream = java("java.io.ByteArrayOutputStream")()
    store.store(stream, chars(password))
    return bytes(stream.toByteArray())
