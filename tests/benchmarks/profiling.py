"""Split the time of a call into layers, by measuring it with one more layer each time."""

from __future__ import annotations

import statistics
from collections.abc import Callable, Sequence
from functools import partial
from itertools import pairwise
from typing import Any, NamedTuple, cast

from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import ec, padding, rsa
from cryptography.hazmat.primitives.asymmetric.utils import NoDigestInfo, Prehashed

from benchmarks.processes import PROGRAMS, start_jvm
from benchmarks.tasks import P256, Setup, new_hsm
from bridge.engine import Attribute, MechanismType, Session
from bridge.engine.mechanisms.parameters import Gcm, Iv
from bridge.speed.contenders import Contender, calls_per_second
from bridge.speed.measured_hsm import MeasuredHsm, logged_in
from bridge.speed.measurement import Effort, Progress, warm_up
from bridge.speed.operations import BUFFER, OPERATIONS, Case, Work, buffer_sizes
from bridge.speed.turns import Turn, take_turns
from support.short_lived import compile_java

PROFILED = ("p256-sign", "rsa2048-sign", "aes256-gcm", "aes256-cbc", "aes256-ctr", "hmac-sha256")

# Java computes the digest, so the layers below it sign a digest or, for RSA, a DigestInfo.
_DIGEST = bytes(32)
_DIGEST_INFO = bytes(51)

_ENGINE_PREFIX = "engine:"  # With this prefix, programs/Layers.java runs an operation without JCA.
_STREAMS = {"aes256-cbc": MechanismType.AES_CBC, "aes256-ctr": MechanismType.AES_CTR}
_TURNS_PER_ROUND = 5  # Within a second, the machine's speed varies by more than the time of a layer.

LAYERS = ("OpenSSL", "engine", "border", "Java")
"""From the bottom up: plain ``cryptography``; the session with its policy; JPype, or socket and daemon; JCA."""


class Profile(NamedTuple):
    """The microseconds that each layer adds to one call, in the order of :data:`LAYERS`."""

    transport: str
    microseconds: tuple[float, ...]


def profile(case: Case, transports: Sequence[str], effort: Effort, progress: Progress) -> list[Profile]:
    """Measure an operation layer by layer, on a temporary HSM."""
    with Setup(effort.seconds) as setup:
        hsm = new_hsm(setup)
        jvms = start_jvms(setup, hsm, transports)
        with logged_in(hsm) as session:
            return profile_layers(case, session, jvms, effort, progress)


def start_jvms(setup: Setup, hsm: MeasuredHsm, transports: Sequence[str]) -> list[Contender]:
    """Start a JVM for each transport, which can also call the engine without JCA."""
    sources = [PROGRAMS / "Layers.java", PROGRAMS / "EngineOperations.java"]
    classes = compile_java(sources, setup.new_folder(), libraries=[setup.installation.speed_jar])
    return [start_jvm(setup, hsm, transport, "Layers", classes) for transport in transports]


def profile_layers(
    case: Case, session: Session, jvms: Sequence[Contender], effort: Effort, progress: Progress
) -> list[Profile]:
    """Measure the layers in turns. The session must be in this process, with a crypto user logged in."""
    effort = Effort(effort.rounds * _TURNS_PER_ROUND, effort.seconds / _TURNS_PER_ROUND)
    below = [openssl_call(case), engine_call(case, session)]
    turns: dict[str, Turn] = {
        name: partial(calls_per_second, work, effort.seconds) for name, work in zip(LAYERS, below, strict=False)
    }

    for jvm in jvms:
        for name, operation in ((f"{jvm.name} engine", _ENGINE_PREFIX + case.operation), (jvm.name, case.operation)):
            turns[name] = partial(jvm.rate, Case(operation, case.size), effort.seconds)
            warm_up(turns[name], case, effort)

    times: dict[str, list[float]] = {name: [] for name in turns}
    rounds = take_turns(list(turns.values()))
    for number in range(effort.rounds):
        progress(str(case), number, effort.rounds)
        for name, rate in zip(turns, next(rounds), strict=True):
            times[name].append(1e6 / rate)

    return [Profile(jvm.name, _layer_times(times, jvm.name)) for jvm in jvms]


def _layer_times(times: dict[str, list[float]], transport: str) -> tuple[float, ...]:
    """Return the median time that each layer adds. Noise can make it slightly negative."""
    layers = [times[name] for name in (*LAYERS[:2], f"{transport} engine", transport)]
    medians = [statistics.median(layers[0])]
    for below, above in pairwise(layers):
        added = [upper - lower for lower, upper in zip(below, above, strict=True)]
        medians.append(statistics.median(added))
    return tuple(medians)


def openssl_call(case: Case) -> Work:
    """Return the call of ``cryptography`` that the engine needs for a case."""
    if case.operation == "p256-sign":
        ec_key = ec.generate_private_key(ec.SECP256R1())
        return partial(ec_key.sign, _DIGEST, ec.ECDSA(Prehashed(hashes.SHA256())))
    if case.operation == "rsa2048-sign":
        rsa_key = rsa.generate_private_key(65537, 2048)
        return partial(rsa_key.sign, _DIGEST_INFO, padding.PKCS1v15(), NoDigestInfo())
    return cast("Callable[[int], Work]", OPERATIONS[case.operation].software)(case.size)


def engine_call(case: Case, session: Session) -> Work:
    """Generate a key, and return the call of the session that Java makes for a case."""
    if case.operation == "p256-sign":
        _, key = session.generate_key_pair(MechanismType.EC_KEY_PAIR_GEN, {Attribute.EC_PARAMS: P256}, {})
        return partial(session.sign, key, MechanismType.ECDSA, _DIGEST)
    if case.operation == "rsa2048-sign":
        _, key = session.generate_key_pair(MechanismType.RSA_PKCS_KEY_PAIR_GEN, {Attribute.MODULUS_BITS: 2048}, {})
        return partial(session.sign, key, MechanismType.RSA_PKCS, _DIGEST_INFO)
    if case.operation == "hmac-sha256":
        key = session.generate_key(MechanismType.GENERIC_SECRET_KEY_GEN, {Attribute.VALUE_LEN: 32})
        return partial(session.sign, key, MechanismType.SHA256_HMAC, bytes(case.size))

    key = session.generate_key(MechanismType.AES_KEY_GEN, {Attribute.VALUE_LEN: 32})
    if case.operation == "aes256-gcm":
        return partial(session.encrypt, key, MechanismType.CLOUDHSM_AES_GCM, bytes(case.size), Gcm(b"", b""))

    mechanism = _STREAMS[case.operation]
    iv = Iv(bytes(16))
    memory = memoryview(bytearray(BUFFER))

    def encrypt_stream() -> None:
        for size in buffer_sizes(case.size):
            session.encrypt(key, mechanism, memory[:size], iv)

    return encrypt_stream


def table(case: Case, profiles: Sequence[Profile]) -> str:
    """Format profiles as a table with one column per transport."""
    lines = [f"{case}: {OPERATIONS[case.operation].title}"]
    lines.append("  " + " " * 10 + "".join(f"{each.transport:>24}" for each in profiles))

    totals = [sum(each.microseconds) for each in profiles]
    rows = [*zip(LAYERS, *(each.microseconds for each in profiles), strict=True)]
    for name, *times in [*reversed(rows), ("in all", *totals)]:
        cells = (f"{time:.1f} µs {time / total:>6.1%}" for time, total in zip(times, totals, strict=True))
        lines.append(f"  {name:<10}" + "".join(f"{cell:>24}" for cell in cells))
    return "\n".join(lines)


def as_json(case: Case, profiles: Sequence[Profile]) -> dict[str, Any]:
    """Return profiles for ``--json``, in microseconds."""
    return {
        "operation": case.operation,
        "size": case.size,
        "profile": {each.transport: dict(zip(LAYERS, each.microseconds, strict=True)) for each in profiles},
    }
