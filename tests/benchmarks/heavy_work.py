"""The slowest of 1,000 P-256 signatures while other clients of the daemon do heavy work."""

import multiprocessing
import secrets
import time
from collections.abc import Callable, Iterator
from contextlib import closing, contextmanager, suppress

from benchmarks.processes import start_daemon
from benchmarks.tasks import P256, Setup, Task, new_hsm
from bridge.engine import Attribute, HsmError, MechanismType, Role
from bridge.server.client import RemoteSession, connect
from bridge.speed.measured_hsm import MeasuredHsm
from bridge.speed.turns import Turn

A = Attribute
M = MechanismType
_SIGNATURES = 1000
_TOKEN = {A.VALUE_LEN: 32, A.TOKEN: True}

# Prepares heavy work, and returns a function that does it once.
Work = Callable[[RemoteSession, MeasuredHsm], Callable[[], object]]


def _client(hsm: MeasuredHsm) -> RemoteSession:
    session = connect(f"unix:{hsm.home}/engine.sock", timeout=120)
    session.login(Role.CRYPTO_USER, *hsm.credentials)
    return session


def _rsa(session: RemoteSession, bits: int) -> int:
    return session.generate_key_pair(M.RSA_PKCS_KEY_PAIR_GEN, {A.MODULUS_BITS: bits}, {})[1]


def _prepare_signing(session: RemoteSession, _hsm: MeasuredHsm) -> Callable[[], object]:
    (key,) = session.find({A.LABEL: "rsa"})
    return lambda: session.sign(key, M.RSA_PKCS, bytes(32))


def _prepare_hashing(session: RemoteSession, _hsm: MeasuredHsm) -> Callable[[], object]:
    session.logout()
    return lambda: session.login(Role.CRYPTO_USER, "nobody", secrets.token_hex(8).encode())


def _prepare_encrypting(session: RemoteSession, _hsm: MeasuredHsm) -> Callable[[], object]:
    key = session.generate_key(M.AES_KEY_GEN, {A.VALUE_LEN: 32})
    return lambda: session.encrypt(key, M.AES_ECB, bytes(960_000))


KINDS: dict[str, tuple[int, Work]] = {
    "1 generates RSA-4096": (1, lambda session, _: lambda: _rsa(session, 4096)),
    "4 generate RSA-4096": (4, lambda session, _: lambda: _rsa(session, 4096)),
    "4 sign with RSA-3072": (4, _prepare_signing),
    "4 log in": (4, lambda _, hsm: lambda: _client(hsm).close()),
    "4 have passwords hashed": (4, _prepare_hashing),
    "2 write token keys": (2, lambda session, _: lambda: session.destroy(session.generate_key(M.AES_KEY_GEN, _TOKEN))),
    "4 encrypt 1 MB": (4, _prepare_encrypting),
    "2 list 2,000 keys": (2, lambda session, _: lambda: session.find({})),
    "4 are refused": (4, lambda session, _: lambda: session.attributes(1 << 31)),
}


@contextmanager
def _background_load(hsm: MeasuredHsm, clients: int, work: Work) -> Iterator[None]:
    """Repeat some work in other processes during the block."""
    forks = multiprocessing.get_context("fork")
    ready = forks.Barrier(clients + 1)
    done = forks.RawValue("b")

    def run() -> None:
        with closing(_client(hsm)) as session:
            once = work(session, hsm)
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


def _times(hsm: MeasuredHsm, clients: int, work: Work) -> list[float]:
    times = []
    with closing(_client(hsm)) as session:
        _, key = session.generate_key_pair(M.EC_KEY_PAIR_GEN, {A.EC_PARAMS: P256}, {})
        session.sign(key, M.ECDSA, bytes(32))
        with _background_load(hsm, clients, work):
            for _ in range(_SIGNATURES):
                began = time.perf_counter()
                session.sign(key, M.ECDSA, bytes(32))
                times.append(time.perf_counter() - began)
    return times


def _serve(setup: Setup) -> MeasuredHsm:
    hsm = new_hsm(setup, 2000)
    start_daemon(setup, hsm)
    with closing(_client(hsm)) as session:
        session.set_attributes(_rsa(session, 3072), {A.LABEL: "rsa", A.TOKEN: True})
    return hsm


def _prepare(setup: Setup, clients: int, work: Work) -> Turn:
    hsm = setup.once(_serve)
    return lambda: max(_times(hsm, clients, work))


def slowest_signature(kind: str) -> tuple[Task, Task]:
    """Return the slowest signature beside a kind of work, and alone."""
    alone = Task("alone", _prepare, (0, _prepare_signing))
    return Task(f"slowest signature while {kind}", _prepare, KINDS[kind]), alone
