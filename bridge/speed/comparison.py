"""Measure contenders that are started for the purpose."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import ExitStack, closing, contextmanager

from bridge.engine import Role
from bridge.speed import layers
from bridge.speed.contenders import Contender, Cryptography, OpenSsl, in_process, plain_jvm
from bridge.speed.measured_hsm import MeasuredHsm, daemon, measured_hsm, softhsm2_token
from bridge.speed.operations import Case
from bridge.speed.rounds import Effort, Progress, Result, measure
from bridge.store import open_home

PEERS = ("softhsm2", "jdk", "openssl", "cryptography")


@contextmanager
def running_contenders(
    place: MeasuredHsm, transports: Sequence[str], peers: Sequence[str], workers: int
) -> Iterator[dict[str, Contender]]:
    """Start contenders, and give them by their names; the workers are processes of ``openssl speed``."""
    with ExitStack() as stack:
        yield {
            name: stack.enter_context(closing(_start(name, place, workers, stack))) for name in (*transports, *peers)
        }


def _start(name: str, place: MeasuredHsm, workers: int, stack: ExitStack) -> Contender:
    if name == "in-process":
        return in_process(place)
    if name == "socket":
        stack.enter_context(daemon(place))
        return plain_jvm(name, place, "hsmbridge")
    if name == "softhsm2":
        configuration, environment = stack.enter_context(softhsm2_token())
        return plain_jvm(name, place, name, str(configuration), environment=environment)
    if name == "jdk":
        return plain_jvm(name, place, name)
    return OpenSsl(workers) if name == "openssl" else Cryptography()


def compared(
    cases: Sequence[Case],
    transports: Sequence[str],
    peers: Sequence[str],
    workers: int,
    effort: Effort,
    progress: Progress,
) -> list[Result]:
    """Measure cases with contenders of their own; those that look for a key each in an HSM with as many keys."""
    usual = [case for case in cases if case.operation != "find-label"]
    results = []
    if usual:
        with measured_hsm() as place, running_contenders(place, transports, peers, workers) as there:
            results += measure(usual, list(there.values()), effort, progress)
    for case in [case for case in cases if case.operation == "find-label"]:
        with measured_hsm(case.size) as place, running_contenders(place, transports, peers, workers) as there:
            results += measure([case], list(there.values()), effort, progress)
    return results


def profiled(
    case: Case, transports: Sequence[str], workers: int, effort: Effort, progress: Progress
) -> list[layers.Profile]:
    """Measure an operation layer by layer; arguments and errors are those of :func:`compared`."""
    with (
        measured_hsm() as place,
        running_contenders(place, transports, (), workers) as there,
        closing(open_home(place.home)) as hsm,
    ):
        session = hsm.open_session()
        session.login(Role.CRYPTO_USER, *place.credentials)
        return layers.profile(case, session, list(there.values()), effort, progress)
