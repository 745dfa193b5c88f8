"""The types of pytest's fixtures, for annotations and assertions.

>>> from bridge.testing.api import TestHsm
>>> def test_signs(cloudhsm: TestHsm) -> None:
...     assert cloudhsm.create_key("receipts", "ec secp256r1").attributes["sign"]
"""

from bridge.engine import Attribute, HsmError, MechanismType, ReturnCode, Role, Session
from bridge.engine.mechanisms.parameters import (
    CounterKdf,
    Ecdh,
    Eddsa,
    Gcm,
    Hkdf,
    Iv,
    LabelledKdf,
    Oaep,
    Pss,
    RsaAesKeyWrap,
)
from bridge.testing.aws import ActiveCluster, AwsEndpoint
from bridge.testing.fault_drills import Outcome
from bridge.testing.keys.key import Key
from bridge.testing.plugin.fixture_hsm import TestHsm

__all__ = [
    "ActiveCluster",
    "Attribute",
    "AwsEndpoint",
    "CounterKdf",
    "Ecdh",
    "Eddsa",
    "Gcm",
    "Hkdf",
    "HsmError",
    "Iv",
    "Key",
    "LabelledKdf",
    "MechanismType",
    "Oaep",
    "Outcome",
    "Pss",
    "ReturnCode",
    "Role",
    "RsaAesKeyWrap",
    "Session",
    "TestHsm",
]
