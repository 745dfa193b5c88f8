"""A bystander that signs over one connection, and must not be disturbed by the test."""

from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from threading import Event
from typing import Any

from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.asymmetric.utils import Prehashed
from cryptography.hazmat.primitives.hashes import SHA256
from cryptography.hazmat.primitives.serialization import load_der_public_key

from server.calls import PAIR, M
from support.server.daemon import Daemon

DIGEST = bytes(range(32))


class Signer:
    """A new EC key pair, used through a Peer or a Shell."""

    def __init__(self, client: Any, **attributes: object) -> None:
        public, private = client.call("generateKeyPair", M.EC_KEY_PAIR_GEN, {**PAIR, **attributes}, attributes)
        self._public = load_der_public_key(client.call("attributes", public)["PUBLIC_KEY_INFO"])
        self.request = ("sign", private, M.ECDSA, None, DIGEST)

    def check(self, signature: bytes) -> None:
        """Fail unless the result of :attr:`request` is valid."""
        self._public.verify(signature, DIGEST, ec.ECDSA(Prehashed(SHA256())))


@contextmanager
def undisturbed_signer(daemon: Daemon) -> Iterator[None]:
    """Sign in another thread during the block, and 50 times after it; all signatures must be valid."""
    done = Event()

    def sign() -> None:
        while not done.wait(0.005):
            signer.check(peer.call(*signer.request))
        for _ in range(50):
            signer.check(peer.call(*signer.request))

    with daemon.alice() as peer, ThreadPoolExecutor(1) as pool:
        signer = Signer(peer)
        thread = pool.submit(sign)
        try:
            yield
        finally:
            done.set()
        thread.result()
