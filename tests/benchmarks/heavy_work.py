"""The slowest of 1,000 P-256 signatures beside each kind of heavy work, in milliseconds.

    make bench BENCH=heavy_work BENCH_ARGS="[HSMBRIDGE …]"

This measures this checkout, in turns with the commands of other ones.
"""

import multiprocessing
import secrets
import subprocess
import sys
import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import ExitStack, closing, contextmanager, suppress
from statistics import median

from bridge.engine import Attribute, HsmError, MechanismType, Role
from bridge.server.client import RemoteSession, connect
from bridge.speed.measured_hsm import COMMAND, P256, MeasuredHsm, measured_hsm

A = Attribute
M = MechanismType
_ROUNDS = 7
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


_KINDS: dict[str, tuple[int, Work]] = {
    "nothing": (0, _prepare_signing),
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
                times.append(1000 * (time.perf_counter() - began))
    return times


@contextmanager
def _serve(command: Sequence[str]) -> Iterator[MeasuredHsm]:
    with measured_hsm(2000) as hsm:
        subprocess.run([*command, "serve"], env=hsm.environment, check=True, stdout=subprocess.DEVNULL)
        try:
            with closing(_client(hsm)) as session:
                session.set_attributes(_rsa(session, 3072), {A.LABEL: "rsa", A.TOKEN: True})
            yield hsm
        finally:
            subprocess.run([*command, "serve", "--stop"], env=hsm.environment, check=True, stdout=subprocess.DEVNULL)


def main() -> None:
    """Measure, and print a column for each daemon."""
    with ExitStack() as stack:
        hsms = [stack.enter_context(_serve(command)) for command in (COMMAND, *([each] for each in sys.argv[1:]))]
        print(f"slowest (median) of {_SIGNATURES} signatures, median of {_ROUNDS} rounds: this checkout", *sys.argv[1:])
        for kind, (clients, work) in _KINDS.items():
            rounds = [[_times(hsm, clients, work) for hsm in hsms] for _ in range(_ROUNDS)]
            cells = (
                f"{median(map(max, own)):8.1f} ({median(map(median, own)):.2f})" for own in zip(*rounds, strict=True)
            )
            print(f"{kind:24}", *cells, flush=True)


if __name__ == "__main__":
    main()
