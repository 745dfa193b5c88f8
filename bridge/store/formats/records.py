"""Encode keys, users and settings as records: a readable part in canonical JSON, and a secret part.

The functions that decode expect that the record's seal was verified.
"""

from __future__ import annotations

import dataclasses
import json
from collections.abc import Mapping
from enum import StrEnum
from functools import lru_cache
from typing import Any

from bridge.engine.keys.attribute_rules import RULES
from bridge.engine.keys.attributes import Attribute, Value
from bridge.engine.model.objects import Certificate, HsmObject
from bridge.engine.model.passwords import PasswordHash
from bridge.engine.model.profiles import HsmType, Mode
from bridge.engine.model.quorum import NO_QUORUM, KeyQuorum, Service, Timeouts, Token
from bridge.engine.model.settings import MtlsEnforcement, QuorumValues, Settings, TrustAnchor
from bridge.engine.model.users import Role, User
from bridge.engine.state.checkpoints import CheckpointStack, Level
from bridge.engine.state.membership import Faults, Membership, Power
from bridge.engine.state.storage import Record
from bridge.store.formats.passphrase import from_base64, to_base64

_RECORDS: Mapping[str, type[QuorumValues] | type[Timeouts]] = {"quorum_values": QuorumValues, "timeouts": Timeouts}
_ENUMS: Mapping[str, type[StrEnum]] = {"mode": Mode, "hsm_type": HsmType, "mtls_enforcement": MtlsEnforcement}

# Attributes by name, and those whose values have no JSON type; precomputed, because a home has very many.
_BY_NAME = {name.name: name for name in Attribute}
_BYTES = frozenset(name.name for name in Attribute if RULES[name].kind is bytes)
_TEMPLATES = frozenset(name.name for name in Attribute if RULES[name].kind is tuple)

# Markers in a key's JSON. Names are sorted and quotes in texts are escaped, so the first label is the key's own, unless
# a template precedes it.
_LABEL = b'"LABEL":"'
_CLASS = b'"CLASS":'
_VERSION = b',"version":'
_INNER_LABELS = b'"DERIVE_TEMPLATE":{"'

# Prefixes of record names, and the names of single records.
KEY = b"key"
USER = b"user "
TOKEN = b"token "
CERTIFICATE = b"certificate "
SETTINGS_NAME = b"settings"
SERIAL_NAME = b"serial number"
MEMBERSHIP_NAME = b"membership"
CLUSTER_NAME = b"cluster"  # the masking key, with its lineage in clear
CHECKPOINTS_NAME = b"checkpoints"


def object_name(handle: int) -> bytes:
    """Return the name of a key's record."""
    return KEY + handle.to_bytes(8, "big")


def handle_in(name: bytes) -> int:
    """Return the handle in the name of a key's record."""
    return int.from_bytes(name.removeprefix(KEY), "big")


def user_name(role: str, name: str) -> bytes:
    """Return the name of a user's record."""
    return USER + f"{role} {name}".encode()


def token_name(number: int) -> bytes:
    """Return the name of a quorum token's record."""
    return TOKEN + str(number).encode()


def encode(record: Record) -> tuple[bytes, bytes, bytes]:
    """Return a record's name, its readable part, and the part to be sealed."""
    match record:
        case HsmObject():
            return object_name(record.handle), encode_object(record), record.material
        case User():
            return user_name(record.role, record.name), b"", encode_user(record)
        case Token():
            return token_name(record.number), _dump(dataclasses.asdict(record)), b""
        case Certificate():
            return CERTIFICATE + str(record.handle).encode(), _dump(dataclasses.asdict(record)), b""
        case Membership():
            return MEMBERSHIP_NAME, _dump(dataclasses.asdict(record)), b""
        case CheckpointStack():
            return CHECKPOINTS_NAME, _dump(vars(record)), b""
        case Settings():
            return SETTINGS_NAME, *encode_settings(record)


def decode(name: bytes, readable: bytes, secret: bytes) -> Record:
    """Decode a record.

    Raises:
        KeyError, TypeError, ValueError: for an unknown kind or field.
    """
    if name.startswith(KEY):
        return decode_object(handle_in(name), readable, secret)
    if name.startswith(USER):
        role, user = name.removeprefix(USER).decode().split(" ")
        return decode_user(role, user, secret)
    if name.startswith(TOKEN):
        return _decode_token(readable)
    if name.startswith(CERTIFICATE):
        return _decode_certificate(readable)
    if name == MEMBERSHIP_NAME:
        return decode_membership(readable)
    if name == SETTINGS_NAME:
        return decode_settings(readable, secret)
    raise KeyError(name)


def _decode_token(readable: bytes) -> Token:
    content = json.loads(readable)
    content["service"] = Service(content["service"])
    content["role"] = Role(content["role"])
    content["nonce"] = bytes.fromhex(content["nonce"])
    return Token(**content)


def _decode_certificate(readable: bytes) -> Certificate:
    content = json.loads(readable)
    for field in content.keys() - {"handle", "label"}:
        content[field] = bytes.fromhex(content[field])
    return Certificate(**content)


def encode_object(obj: HsmObject) -> bytes:
    """Return the readable part of a key: everything but its value."""
    content: dict[str, Any] = {
        "owner": obj.owner,
        "shared_with": sorted(obj.shared_with),
        "attributes": {name.name: _to_json(value) for name, value in obj.attributes.items()},
    }
    if obj.quorum != NO_QUORUM:
        content["quorum"] = obj.quorum._asdict()
    if obj.version:
        content["version"] = obj.version
    return _dump(content)


def decode_object(handle: int, readable: bytes, material: bytes) -> HsmObject:
    """Decode a key from its readable part and its value."""
    content = json.loads(readable.decode())
    attributes = _parse_attributes(content["attributes"])
    quorum = NO_QUORUM
    if "quorum" in content:
        quorum = KeyQuorum(**content["quorum"])

    shared_with = frozenset(content["shared_with"])
    version = content.get("version", 0)
    return HsmObject(handle, content["owner"], attributes, material, shared_with, quorum, version)


@lru_cache(maxsize=1)
def label_marker(label: str) -> bytes:
    """Return the bytes that the readable part of a key with this label contains."""
    return b'"LABEL":' + json.dumps(label, ensure_ascii=False).encode(errors="surrogatepass")


def label_and_class(readable: bytes) -> tuple[str, int]:
    """Return a key's label and class without parsing the JSON, which takes ten times as long.

    Raises:
        ValueError: for some damaged records; for others it returns garbage.
    """
    at = readable.index(_LABEL)
    start = at + len(_LABEL)
    label = readable[start : readable.index(b'"', start)]
    if b"\\" in label or readable.find(_INNER_LABELS, 0, at + 1) >= 0:
        obj = decode_object(0, readable, b"")
        return obj.label, obj.object_class

    class_digit = readable[readable.index(_CLASS, 0, at) + len(_CLASS)]
    return label.decode(), class_digit - ord("0")


def version_of(readable: bytes) -> int:
    """Return a key's version without parsing the JSON."""
    _, _, rest = readable.partition(_VERSION)  # it is the last field, and absent if it is 0
    return int(rest.removesuffix(b"}") or 0)


def decode_membership(readable: bytes) -> Membership:
    """Decode an HSM's place in its cluster."""
    content = json.loads(readable)
    content["faults"] = Faults(**content.get("faults", {}))
    content["power"] = Power(content["power"])
    return Membership(**content)


def decode_checkpoints(readable: bytes) -> CheckpointStack:
    """Decode the checkpoints of a test's cluster."""
    content = json.loads(readable)
    levels = tuple(Level(*level) for level in content["levels"])
    return CheckpointStack(content["revision"], levels, content.get("restart", 0))


def encode_user(user: User) -> bytes:
    """Encode a user; the whole record is sealed."""
    approver_key = None
    if user.approver_key is not None:
        approver_key = to_base64(user.approver_key)

    content = {
        "failures": user.failures,
        "number": user.number,
        "argon2id": {
            "salt": to_base64(user.password.salt),
            "digest": to_base64(user.password.digest),
            "memory_kib": user.password.memory_kib,
            "iterations": user.password.iterations,
        },
        "mfa": user.mfa,
        "approver_key": approver_key,
    }
    return _dump(content)


def decode_user(role: str, name: str, record: bytes) -> User:
    """Decode a user; old records have no number, approver's key or second factor."""
    content = json.loads(record)
    argon2 = content["argon2id"]
    salt = from_base64(argon2["salt"])
    digest = from_base64(argon2["digest"])
    password = PasswordHash(salt, argon2["memory_kib"], argon2["iterations"], digest)

    approver_key = None
    if content.get("approver_key") is not None:
        approver_key = from_base64(content["approver_key"])

    number = content.get("number", 0)
    mfa = content.get("mfa", False)
    return User(Role(role), name, password, content["failures"], number, approver_key, mfa)


def encode_settings(settings: Settings) -> tuple[bytes, bytes]:
    """Return the readable and the sealed part of the settings."""
    content = dict(vars(settings))
    later = {name: content.pop(name) for name in ("ecdh_without_kdf", "weak_hash")}

    for name in _RECORDS:
        content[name] = content[name]._asdict()
    content["trust_anchors"] = [anchor._asdict() for anchor in settings.trust_anchors]
    return _dump(content), _dump(later)


def decode_settings(readable: bytes = b"{}", later: bytes = b"") -> Settings:
    """Decode the settings; without arguments, return those of old homes, which have no such record."""
    content = json.loads(readable)

    # Before this setting existed, it was on in non-FIPS mode with clear extraction.
    is_non_fips = content.get("mode", Mode.NON_FIPS) == Mode.NON_FIPS
    content["ecdh_without_kdf"] = is_non_fips and content.get("clear_extraction", False)
    if later:
        content |= json.loads(later)

    # Fields that an older record lacks get their defaults.
    for name, kind in _ENUMS.items():
        if name in content:
            content[name] = kind(content[name])
    for name, record in _RECORDS.items():
        if name in content:
            content[name] = record(**content[name])
    if "trust_anchors" in content:
        content["trust_anchors"] = tuple(TrustAnchor(**anchor) for anchor in content["trust_anchors"])
    return Settings(**content)


def _dump(content: dict[str, Any]) -> bytes:
    return json.dumps(content, sort_keys=True, separators=(",", ":"), ensure_ascii=False, default=bytes.hex).encode()


def _to_json(value: Value) -> object:
    if isinstance(value, tuple):
        return {name.name: _to_json(inner) for name, inner in value}
    return value


def _parse_attributes(values: Mapping[str, Any]) -> dict[Attribute, Value]:
    attributes: dict[Attribute, Value] = {_BY_NAME[name]: value for name, value in values.items()}
    for name in _BYTES.intersection(values):
        attributes[_BY_NAME[name]] = bytes.fromhex(values[name])
    for name in _TEMPLATES.intersection(values):
        if inner := values[name]:
            attributes[_BY_NAME[name]] = tuple(sorted(_parse_attributes(inner).items()))
        else:
            attributes[_BY_NAME[name]] = ()
    return attributes
