"""Hypothesis strategies for keys and users."""

from hypothesis import strategies as st

from bridge.engine import Attribute, KeyType, ObjectClass, Role, User
from bridge.engine.keys.attribute_rules import RULES, SECRET_VALUES
from bridge.engine.keys.attributes import Value
from bridge.engine.model.objects import HsmObject
from bridge.engine.model.passwords import PasswordHash
from bridge.engine.model.quorum import KeyQuorum

TEXT = st.text(st.characters(codec="utf-8"), max_size=127)
OF_KIND: dict[type, st.SearchStrategy[Value]] = {
    bool: st.booleans(),
    int: st.integers(0, 2**64 - 1),
    str: TEXT,
    bytes: st.binary(max_size=600),
}
SIMPLE = {name: OF_KIND[rule.kind] for name, rule in RULES.items() if rule.kind is not tuple}
TEMPLATES = st.fixed_dictionaries({}, optional=SIMPLE).map(lambda template: tuple(sorted(template.items())))
OF_KIND[tuple] = TEMPLATES
REQUIRED = {
    Attribute.CLASS: st.sampled_from(ObjectClass),
    Attribute.KEY_TYPE: st.sampled_from(KeyType),
    Attribute.LABEL: TEXT,
}
OPTIONAL = {name: OF_KIND[rule.kind] for name, rule in RULES.items() if name not in {*SECRET_VALUES, *REQUIRED}}
ATTRIBUTES = st.fixed_dictionaries(REQUIRED, optional=OPTIONAL)
OBJECTS = st.builds(
    HsmObject,
    handle=st.integers(0, 2**63 - 1),
    owner=TEXT,
    attributes=ATTRIBUTES,
    material=st.binary(),
    shared_with=st.frozensets(TEXT),
    quorum=st.builds(KeyQuorum, st.integers(0, 8), st.integers(0, 8)),
    version=st.integers(0, 2**60),
)
HASHES = st.builds(PasswordHash, st.binary(), st.integers(8, 2**31), st.integers(1, 100), st.binary())
USERS = st.builds(
    User,
    role=st.sampled_from(Role),
    name=TEXT,
    password=HASHES,
    failures=st.integers(0, 5),
    number=st.integers(0, 2**32 - 1),
    approver_key=st.none() | st.binary(),
    mfa=st.booleans(),
)
