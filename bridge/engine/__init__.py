"""One HSM: keys, attributes, policy, users, sessions, mechanisms. Storage and clock are passed in."""

import sys

from bridge.engine.errors import HsmError, ReturnCode
from bridge.engine.hsm import Hsm
from bridge.engine.keys import attributes, curves
from bridge.engine.keys.attributes import Attribute, KeyType, ObjectClass
from bridge.engine.mechanisms import MechanismType, parameters
from bridge.engine.model import objects, quorum, settings, users
from bridge.engine.model import profiles as hsm_types_and_modes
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

# Users of bridge.server.client and of the fixtures import a session's arguments, such as Gcm, by these released paths.
sys.modules.update(
    {
        "bridge.engine.attributes": attributes,
        "bridge.engine.curves": curves,
        "bridge.engine.hsm_types_and_modes": hsm_types_and_modes,
        "bridge.engine.objects": objects,
        "bridge.engine.parameters": parameters,
        "bridge.engine.quorum": quorum,
        "bridge.engine.settings": settings,
        "bridge.engine.users": users,
    }
)
