"""Time P-256 signatures beside other clients of the daemon of ``$HSMBRIDGE_HOME``.

Each line of the input names the others' work. A daemon serves only its own release's client, so this runs in the
daemon's Python, and imports nothing from the benchmarks.
"""

import multiprocessing
import os
import secrets
import sys
import time
from collections.abc import Callable, Iterator
from contextlib import closing, contextmanager, suppress

from bridge.engine import Attribute, HsmError, MechanismType, Role
from bridge.server.client import RemoteSession, connect

A = Attribute
M = MechanismType
ALONE = "alone"
_P256 = bytes.fromhex("06082a8648ce3d030107")
_SIGNATURES = 1000
_TOKEN = {A.VALUE_LEN: 32, A.TOKEN: True}

# Prepares heavy work, and returns a function that does it once.
Work = Callable[[RemoteSession], Callable[[], object]]


def _client() -> RemoteSession:
    session = connect(f"unix:{os.environ['HSMBRIDGE_HOME']}/engine.sock", timeout=120)
    session.login(Role.CRYPTO_USER, os.environ["HSM_USER"], os.environ["HSM_PASSWORD"].encode())
    return session


def _rsa(session: RemoteSession, bits: int) -> int:
    return session.generate_key_pair(M.RSA_PKCS_KEY_PAIR_GEN, {A.MODULUS_BITS: bits}, {})[1]


def _prepare_signing(session: RemoteSession) -> Callable[[], object]:
    (key,) = session.find({A.LABEL: "rsa"})
    return lambda: session.sign(key, M.RSA_PKCS, bytes(32))


def _prepare_hashing(session: RemoteSession) -> Callable[[], object]:
    session.logout()
    return lambda: session.login(Role.CRYPTO_USER, "nobody", secrets.token_hex(8).encode())


def _prepare_encrypting(session: RemoteSession) -> Callable[[], object]:
    key = session.generate_key(M.AES_KEY_GEN, {A.VALUE_LEN: 32})
    return lambda: session.encrypt(key, M.AES_ECB, bytes(960_000))


KINDS: dict[str, tuple[int, Work]] = {
    "1 generates RSA-4096": (1, lambda session: lambda: _rsa(session, 4096)),
    "4 generate RSA-4096": (4, lambda session: lambda: _rsa(session, 4096)),
    "4 sign with RSA-3072": (4, _prepare_signing),
    "4 log in": (4, lambda _: lambda: _client().close()),
    "4 have passwords hashed": (4, _prepare_hashing),
    "2 write token keys": (2, lambda session: lambda: session.destroy(session.generate_key(M.AES_KEY_GEN, _TOKEN))),
    "4 encrypt 1 MB": (4, _prepare_encrypting),
    "2 list 2,000 keys": (2, lambda session: lambda: session.find({})),
    "4 are refused": (4, lambda session: lambda: session.attributes(1 << 31)),
}


@contextmanager
def _background_load(clients: int, work: Work) -> Iterator[None]:
    """Repeat some work in other processes during the block."""
    forks = multiprocessing.get_context("fork")
    ready = forks.Barrier(clients + 1)
    done = forks.RawValue("b")

    def run() -> None:
        with closing(_client()) as session:
            once = work(session)
            ready.wait()
            while not done.value:
                with suppress(HsmError):
                    once()

    processes = [forks.Process(target=run) for _ in range(clients)]
    for process in processes:
        process.start()
    try:
        ready.wait(60)
        yield
    finally:
        done.value = 1
        for process in processes:
            process.join()


def _times(clients: int, work: Work) -> list[float]:
    times = []
    with closing(_client()) as session:
        _, key = session.generate_key_pair(M.EC_KEY_PAIR_GEN, {A.EC_PARAMS: _P256}, {})
        session.sign(key, M.ECDSA, bytes(32))
        with _background_load(clients, work):
            for _ in range(_SIGNATURES):
                began = time.perf_counter()
                session.sign(key, M.ECDSA, bytes(32))
                times.append(time.perf_counter() - began)
    return times


def main() -> None:
    """Print the time of the slowest signature for each line."""
    with closing(_client()) as session:
        session.set_attributes(_rsa(session, 3072), {A.LABEL: "rsa", A.TOKEN: True})

    loads = {**KINDS, ALONE: (0, _prepare_signing)}
    for line in sys.stdin:
        print("seconds", max(_times(*loads[line.strip()])), flush=True)


if __name__ == "__main__":
    main()
