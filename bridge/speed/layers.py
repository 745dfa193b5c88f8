"""Profile one call layer by layer: the same operation is done by one layer more each time."""

from __future__ import annotations

import functools
import statistics
from collections.abc import Callable, Sequence
from itertools import pairwise
from typing import Any, NamedTuple

from bridge.engine import Attribute, MechanismType, Session
from bridge.engine.parameters import Gcm, Iv
from bridge.speed.contenders import ENGINE, Contender, repeated
from bridge.speed.measured_hsm import P256
from bridge.speed.operations import BUFFER, OPERATIONS, Case, p256_sign_digest, pieces, rsa2048_sign_digest
from bridge.speed.rounds import Effort, Progress, warm_up

_DIGEST = bytes(32)
_DIGEST_INFO = bytes(51)
_OF_DIGESTS = {"p256-sign": p256_sign_digest, "rsa2048-sign": rsa2048_sign_digest}
"""The digest is Java's part, so that the layers below begin with it."""
_STREAMS = {"aes256-cbc": MechanismType.AES_CBC, "aes256-ctr": MechanismType.AES_CTR}
_TURNS_A_ROUND = 5
"""Short ones: within a second the machine's speed changes by more than a layer takes."""

LAYERS = ("OpenSSL", "engine", "border", "Java")
"""From the bottom up: ``cryptography`` alone; the session, with its policy; JPype, or socket and daemon; JCA."""


class Profile(NamedTuple):
    """The microseconds that each layer adds to one call, in the order of :data:`LAYERS`."""

    transport: str
    microseconds: tuple[float, ...]


def profile(
    case: Case, session: Session, jvms: Sequence[Contender], effort: Effort, progress: Progress
) -> list[Profile]:
    """Measure an operation layer by layer, in turns; a crypto user is logged in to the session, in this process."""
    alone = _OF_DIGESTS.get(case.operation) or OPERATIONS[case.operation].software
    if alone is None:
        raise AssertionError(f"{case.operation} is not profiled")
    effort = Effort(effort.rounds * _TURNS_A_ROUND, effort.seconds / _TURNS_A_ROUND)
    below = [alone(case.size), _in_the_engine(case, session)]
    turns: dict[str, Callable[[], float]] = {
        name: functools.partial(repeated, work, effort.seconds) for name, work in zip(LAYERS, below, strict=False)
    }
    for jvm in jvms:
        for name, operation in ((f"{jvm.name} engine", f"{ENGINE}{case.operation}"), (jvm.name, case.operation)):
            turns[name] = functools.partial(jvm.rate, Case(operation, case.size), effort.seconds)
            warm_up(turns[name], case, effort)
    times: dict[str, list[float]] = {name: [] for name in turns}
    for number in range(effort.rounds):
        progress(str(case), number, effort.rounds)
        for name, turn in turns.items():
            times[name].append(1e6 / turn())
    return [Profile(jvm.name, _differences(times, jvm.name)) for jvm in jvms]


def _differences(times: dict[str, list[float]], transport: str) -> tuple[float, ...]:
    """Return what each layer adds, the median of the turns; noise can make it a little less than nothing."""
    layers = [times[name] for name in (*LAYERS[:2], f"{transport} engine", transport)]
    added = [[upper - lower for lower, upper in zip(*pair, strict=True)] for pair in pairwise(layers)]
    return statistics.median(layers[0]), *map(statistics.median, added)


def _in_the_engine(case: Case, session: Session) -> Callable[[], object]:
    if case.operation == "p256-sign":
        key = session.generate_key_pair(MechanismType.EC_KEY_PAIR_GEN, {Attribute.EC_PARAMS: P256}, {})[1]
        return lambda: session.sign(key, MechanismType.ECDSA, _DIGEST)
    if case.operation == "rsa2048-sign":
        key = session.generate_key_pair(MechanismType.RSA_PKCS_KEY_PAIR_GEN, {Attribute.MODULUS_BITS: 2048}, {})[1]
        return lambda: session.sign(key, MechanismType.RSA_PKCS, _DIGEST_INFO)
    if case.operation in _STREAMS:
        return _stream_in_the_engine(case, session)
    data = bytes(case.size)
    if case.operation == "hmac-sha256":
        key = session.generate_key(MechanismType.GENERIC_SECRET_KEY_GEN, {Attribute.VALUE_LEN: 32})
        return lambda: session.sign(key, MechanismType.SHA256_HMAC, data)
    key = session.generate_key(MechanismType.AES_KEY_GEN, {Attribute.VALUE_LEN: 32})
    return lambda: session.encrypt(key, MechanismType.CLOUDHSM_AES_GCM, data, Gcm(b"", b""))


def _stream_in_the_engine(case: Case, session: Session) -> Callable[[], object]:
    key = session.generate_key(MechanismType.AES_KEY_GEN, {Attribute.VALUE_LEN: 32})
    mechanism, iv, memory = _STREAMS[case.operation], Iv(bytes(16)), memoryview(bytearray(BUFFER))

    def encrypted() -> None:
        for piece in pieces(case.size):
            session.encrypt(key, mechanism, memory[:piece], iv)

    return encrypted


def table(case: Case, profiles: Sequence[Profile]) -> str:
    """Lay profiles out, a column a transport."""
    lines = [f"{case}: {OPERATIONS[case.operation].title}"]
    lines.append("  " + " " * 10 + "".join(f"{each.transport:>24}" for each in profiles))
    totals = [sum(each.microseconds) for each in profiles]
    rows = [*zip(LAYERS, *(each.microseconds for each in profiles), strict=True)]
    for name, *times in [*reversed(rows), ("in all", *totals)]:
        cells = (f"{time:.1f} µs {time / total:>6.1%}" for time, total in zip(times, totals, strict=True))
        lines.append(f"  {name:<10}" + "".join(f"{cell:>24}" for cell in cells))
    return "\n".join(lines)


def as_json(case: Case, profiles: Sequence[Profile]) -> dict[str, Any]:
    """Return profiles as JSON holds them, in microseconds."""
    return {
        "operation": case.operation,
        "size": case.size,
        "profile": {each.transport: dict(zip(LAYERS, each.microseconds, strict=True)) for each in profiles},
    }
