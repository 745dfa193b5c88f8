"""The engine's records survive the way through MessagePack."""

import dataclasses

import msgpack
import pytest

from bridge.contract.value_encoding import InvalidValue, from_wire, to_wire
from bridge.engine import Attribute, KeyInfo, KeyType, ReturnCode, Role
from bridge.engine.model.profiles import HsmType, Mode
from bridge.engine.model.quorum import Approval, KeyQuorum, Service, Signature, Timeouts, TokenInfo
from bridge.engine.model.settings import MtlsEnforcement, QuorumValues, Settings, TrustAnchor
from bridge.engine.model.users import UserInfo
from support.engine.samples import refused

TEMPLATE = ((Attribute.TOKEN, True), (Attribute.SIGN, False))
VALUES = [
    Role.APPLIANCE_USER,
    Service.KEY_USAGE,
    MtlsEnforcement.CLUSTER,
    KeyQuorum(2, 3),
    Timeouts(1, 600),
    UserInfo(Role.ADMIN, "admin", 1, True, 5, False, True),
    TokenInfo(Role.CRYPTO_USER, "alice", Service.KEY_MANAGEMENT, 2**63 - 1, 2, 0, 600),
    TokenInfo(Role.ADMIN, "admin", Service.USER, None, 2, 0, 1),
    Approval(bytes(80), (Signature("alice", None, b"1"), Signature("bob", Role.CRYPTO_USER, b"2"))),
    TrustAnchor(2, "PEM"),
    Settings(),
    Settings(
        Mode.FIPS,
        True,
        False,
        HsmType.HSM1_MEDIUM,
        QuorumValues(2, 3, 1),
        Timeouts(5, 6),
        (TrustAnchor(1, "PEM"),),
        MtlsEnforcement.CLUSTER,
        audit_crypto=True,
    ),
    KeyInfo(
        7,
        "alice",
        frozenset({"bob", "carol"}),
        {Attribute.KEY_TYPE: KeyType.AES, Attribute.LABEL: "label", Attribute.WRAP_TEMPLATE: TEMPLATE},
        32,
        KeyQuorum(2, 2),
    ),
]


@pytest.mark.parametrize("value", VALUES, ids=lambda value: type(value).__name__)
def test_every_record_survives_a_round_trip(value):
    crossed = msgpack.unpackb(msgpack.packb(to_wire(value), strict_types=False), use_list=False)
    read = from_wire(type(value), crossed)
    assert read == value
    assert type(read) is type(value)


def test_only_fields_with_defaults_may_be_missing():
    assert from_wire(Settings, {}) == Settings()
    assert from_wire(KeyQuorum, {"use": 2}) == KeyQuorum(0, 2)
    for field in dataclasses.fields(Settings):
        with pytest.raises(InvalidValue, match=field.name):
            from_wire(Settings, {field.name: 1.5})
    whole = to_wire(UserInfo(Role.ADMIN, "admin", 1, True, 5, False, True))
    for name in whole:
        with pytest.raises(InvalidValue, match=name):
            from_wire(UserInfo, {each: value for each, value in whole.items() if each != name})
        with pytest.raises(InvalidValue, match=f"{name}|none of"):
            from_wire(UserInfo, {**whole, name: None})


def test_an_unknown_attribute_is_refused():
    whole = to_wire(VALUES[-1])
    with refused(ReturnCode.ATTRIBUTE_TYPE_INVALID):
        from_wire(KeyInfo, {**whole, "shared_with": (), "attributes": {"NOTHING": 1}})


def test_a_boolean_is_not_accepted_as_a_number():
    with pytest.raises(InvalidValue):
        from_wire(KeyQuorum, {"use": True})
