"""One HSM: keys, attributes, policy, users, sessions, mechanisms. Storage and clock are passed in."""

from bridge.engine.errors import HsmError, ReturnCode
from bridge.engine.hsm import Hsm
from bridge.engine.keys.attributes import Attribute, KeyType, ObjectClass
from bridge.engine.mechanisms import MechanismType
from bridge.engine.model.users import Role, User
from bridge.engine.operations.search import KeyInfo
from bridge.engine.operations.session_rules import SessionRules
from bridge.engine.session import Session

__all__ = [
    "Attribute",
    "Hsm",
    "HsmError",
    "KeyInfo",
    "KeyType",
    "MechanismType",
    "ObjectClass",
    "ReturnCode",
    "Role",
    "Session",
    "SessionRules",
    "User",
]
