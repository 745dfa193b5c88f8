"""The number of HSMs that a rate of requests takes, by the figures that AWS publishes."""

from __future__ import annotations

import math
from collections.abc import Mapping
from typing import NamedTuple

from bridge.cluster.rates import RATES
from bridge.engine import KeyType
from bridge.engine.findings.observations import Observation
from bridge.engine.findings.rules.rule import Evidence
from bridge.engine.findings.rules.sources import guide
from bridge.engine.limits import MAX_HSMS
from bridge.engine.model.profiles import HsmType

SOURCE = guide("performance")
NO_CLUSTER_IS_ENOUGH = MAX_HSMS + 1

_WITH_PRIVATE_KEYS = frozenset({"sign", "decrypt", "unwrap", "derive"})
_PUBLISHED = frozenset({("sign", "RSA 2048"), ("sign", "EC secp256r1")})
_LARGEST_PUBLISHED = 6


class Speeds(NamedTuple):
    """The signatures per second of clusters with two, three and six HSMs."""

    two: int
    three: int
    six: int


def _speeds(hsm_type: HsmType, kind: KeyType, six: int) -> Speeds:
    one = RATES[hsm_type][kind]
    return Speeds(2 * one, 3 * one, six)


_SPEEDS: Mapping[HsmType, Mapping[str, Speeds]] = {
    HsmType.HSM1_MEDIUM: {
        "RSA": _speeds(HsmType.HSM1_MEDIUM, KeyType.RSA, 5000),
        "EC": _speeds(HsmType.HSM1_MEDIUM, KeyType.EC, 1500),
    },
    HsmType.HSM2M_MEDIUM: {
        "RSA": _speeds(HsmType.HSM2M_MEDIUM, KeyType.RSA, 5000),
        "EC": _speeds(HsmType.HSM2M_MEDIUM, KeyType.EC, 7000),
        # For ML-DSA-44; the larger sets are slower.
        "ML-DSA": Speeds(two=2 * RATES[HsmType.HSM2M_MEDIUM][KeyType.ML_DSA], three=140, six=190),
    },
}


class Size(NamedTuple):
    """A number of HSMs, and how well it is known."""

    hsms: int
    evidence: Evidence


def is_sized(observation: Observation) -> bool:
    """Return whether an operation uses a kind of private key whose speed AWS publishes."""
    return (
        observation.name in _WITH_PRIVATE_KEYS and observation.detail.partition(" ")[0] in _SPEEDS[HsmType.HSM2M_MEDIUM]
    )


def size_for(observation: Observation, hsm_type: HsmType, rate: int, searches: float) -> Size | None:
    """Return the size for requests that each do an operation once; None if AWS publishes no speed of its kind.

    Args:
        rate: requests per second.
        searches: how many each request also makes. Every HSM serves each of them, and AWS does not say how quickly.
            This assumes that a search costs an HSM as much as a signature with its quickest kind of key.
    """
    free = 1 - rate * searches / max(RATES[hsm_type].values())  # the part of each HSM's time that searches leave
    if free <= 0:
        if observation.name != "find":
            return None
        return Size(NO_CLUSTER_IS_ENOUGH, Evidence.INFERRED)

    speeds = _SPEEDS[hsm_type].get(observation.detail.partition(" ")[0])
    if speeds is None or not is_sized(observation):
        return None

    hsms = _hsms(speeds, rate / free)
    is_published = (observation.name, observation.detail) in _PUBLISHED and hsms <= _LARGEST_PUBLISHED and not searches
    if is_published:
        return Size(hsms, Evidence.DOCUMENTED)
    return Size(hsms, Evidence.INFERRED)


def _hsms(speeds: Speeds, rate: float) -> int:
    if rate <= speeds.two / 2:
        return 1
    if rate <= speeds.two:
        return 2
    if rate <= speeds.three:
        return 3

    each_further = (speeds.six - speeds.three) / 3
    return 3 + math.ceil(round((rate - speeds.three) / each_further, 6))
