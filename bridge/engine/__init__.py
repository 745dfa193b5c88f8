"""One HSM: keys, attributes, policy, users, sessions, mechanisms. Storage and clock are passed in."""

# Most modules need only errors and attributes from here. Python 3.15 imports these when their names are used (PEP 810).
__lazy_modules__ = [
    "bridge.engine.hsm",
    "bridge.engine.mechanisms",
    "bridge.engine.model.users",
    "bridge.engine.operations.search",
    "bridge.engine.operations.session_rules",
    "bridge.engine.session",
]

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
