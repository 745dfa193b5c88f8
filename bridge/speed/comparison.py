"""Start the contenders, and compare them."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import ExitStack, closing, contextmanager

from bridge.speed.contenders import Contender, Cryptography, OpenSsl, start_in_process, start_plain_jvm
from bridge.speed.measured_hsm import MeasuredHsm, daemon, measured_hsm, softhsm2_token
from bridge.speed.measurement import Effort, Progress, Result, measure
from bridge.speed.operations import Case

PEERS = ("softhsm2", "jdk", "openssl", "cryptography")


@contextmanager
def running_contenders(
    hsm: MeasuredHsm, transports: Sequence[str], peers: Sequence[str], workers: int
) -> Iterator[dict[str, Contender]]:
    """Start contenders and yield them by name. ``workers`` is the number of ``openssl speed`` processes.

    Raises:
        HsmError: ``FUNCTION_FAILED`` if a peer is not installed, or the daemon does not start.
    """
    with ExitStack() as stack:
        yield {name: start_contender(name, hsm, workers, stack) for name in (*transports, *peers)}


def start_contender(name: str, hsm: MeasuredHsm, workers: int, stack: ExitStack) -> Contender:
    """Start a transport or a peer. It runs until the stack is closed."""
    if name == "openssl":
        return OpenSsl(workers)
    if name == "cryptography":
        return Cryptography()

    if name == "in-process":
        jvm = start_in_process(hsm)
    elif name == "socket":
        stack.enter_context(daemon(hsm))
        jvm = start_plain_jvm(name, hsm, "hsmbridge")
    elif name == "softhsm2":
        configuration, environment = stack.enter_context(softhsm2_token())
        jvm = start_plain_jvm(name, hsm, name, str(configuration), environment=environment)
    else:
        jvm = start_plain_jvm(name, hsm, name)
    return stack.enter_context(closing(jvm))


def compare(
    cases: list[Case], transports: Sequence[str], peers: Sequence[str], workers: int, effort: Effort, progress: Progress
) -> list[Result]:
    """Measure the cases. Each ``find-label`` case gets its own HSM, with the number of keys that it specifies."""
    others = [case for case in cases if case.operation != "find-label"]
    groups = []
    if others:
        groups.append((0, others))
    groups += [(case.size, [case]) for case in cases if case.operation == "find-label"]

    results = []
    for keys, group in groups:
        with measured_hsm(keys) as hsm, running_contenders(hsm, transports, peers, workers) as contenders:
            results += measure(group, list(contenders.values()), effort, progress)
    return results
