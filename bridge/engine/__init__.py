"""One HSM: keys, attributes, policy, users, sessions, mechanisms. Storage and clock are passed in."""

from bridge.engine.attributes import Attribute, KeyType, ObjectClass
from bridge.engine.errors import HsmError, ReturnCode
from bridge.engine.hsm import Hsm
from bridge.engine.key_search import KeyInfo
from bridge.engine.mechanisms import MechanismType
from bridge.engine.session import Session
from bridge.engine.session_context import SessionRules
from bridge.engine.users import Role, User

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
