"""A twin of any HSM that the engine can build prints the same lists, apart from references and the keys' values."""

import json
import tempfile
from collections import defaultdict
from contextlib import closing, suppress
from functools import cache
from pathlib import Path

import pytest
from Cryptodome.PublicKey import RSA
from cryptography.hazmat.primitives.asymmetric import ec, ed25519
from cryptography.hazmat.primitives.serialization import load_der_private_key
from hypothesis import given
from hypothesis import strategies as st

from bridge.cluster import Cluster
from bridge.engine import Attribute, HsmError, KeyType, MechanismType, ObjectClass, Role, Session
from bridge.engine.keys.attribute_rules import RULES, Origin
from bridge.engine.keys.curves import CURVES, ED25519_PARAMS
from bridge.engine.keys.material import encode
from bridge.engine.model.quorum import NO_QUORUM, KeyQuorum
from bridge.twin.creation import create
from bridge.twin.plan import plan_of
from support.cli.command import answer
from twin.outputs import PASSWORD, QUICK, as_user

pytestmark = pytest.mark.programs

SHAPES = [("hsm2m.medium", "NON_FIPS"), ("hsm2m.medium", "FIPS"), ("hsm1.medium", "FIPS")]
NAMES = ["alice", "bob", "kmsuser", "admin"]
FLAGS = [name for name, rule in RULES.items() if rule.kind is bool and rule.origin is Origin.CALLER]
TEMPLATES = [Attribute.WRAP_TEMPLATE, Attribute.UNWRAP_TEMPLATE, Attribute.DERIVE_TEMPLATE]

names = st.sampled_from(NAMES)
labels = st.sampled_from(["", "same", "inconsistent", "\x1b[31m", '"{']) | st.text(max_size=127)
flags = st.dictionaries(st.sampled_from([name for name in FLAGS if name is not Attribute.PRIVATE]), st.booleans())
inner_templates = st.dictionaries(st.sampled_from(FLAGS), st.booleans(), max_size=2).map(
    lambda template: tuple(sorted(template.items()))
)
attributes = st.builds(
    lambda *parts: {name: value for part in parts for name, value in part.items()} | {Attribute.TOKEN: True},
    flags,
    st.fixed_dictionaries({Attribute.LABEL: labels, Attribute.ID: st.binary(max_size=4)}),
    st.dictionaries(st.sampled_from(TEMPLATES), inner_templates, max_size=1),
)
secret_kinds = st.sampled_from(
    [
        (MechanismType.AES_KEY_GEN, {Attribute.VALUE_LEN: 16}),
        (MechanismType.AES_KEY_GEN, {Attribute.VALUE_LEN: 32}),
        (MechanismType.DES3_KEY_GEN, {}),
        (MechanismType.GENERIC_SECRET_KEY_GEN, {Attribute.VALUE_LEN: 20}),
    ]
)
pair_kinds = st.sampled_from(
    [
        *((MechanismType.EC_KEY_PAIR_GEN, {Attribute.EC_PARAMS: curve.params}) for curve in CURVES),
        (MechanismType.EC_EDWARDS_KEY_PAIR_GEN, {Attribute.EC_PARAMS: ED25519_PARAMS}),
        (MechanismType.ML_DSA_KEY_PAIR_GEN, {Attribute.PARAMETER_SET: 2}),
        (MechanismType.RSA_PKCS_KEY_PAIR_GEN, {Attribute.MODULUS_BITS: 2048}),
    ]
)


@cache
def importable() -> list[dict]:
    """Return the values of keys to import, among them some that the HSM cannot generate."""
    pairs = [
        load_der_private_key(RSA.generate(1024, e=3).export_key("DER", pkcs=8), None),  # noqa: S505 - an old key
        load_der_private_key(RSA.generate(2048, e=17).export_key("DER", pkcs=8), None),
        ec.generate_private_key(ec.SECP256K1()),
        ed25519.Ed25519PrivateKey.generate(),
    ]
    return [
        {Attribute.KEY_TYPE: KeyType.GENERIC_SECRET, Attribute.VALUE: bytes(1024)},
        {Attribute.KEY_TYPE: KeyType.AES, Attribute.VALUE: bytes(24)},
        *({Attribute.PRIVATE_KEY_INFO: encode(pair)} for pair in pairs),
        *({Attribute.PUBLIC_KEY_INFO: encode(pair.public_key())} for pair in pairs),
    ]


def for_class(template: dict, object_class: ObjectClass) -> dict:
    own = {name: value for name, value in template.items() if object_class in RULES[name].classes}
    if object_class is ObjectClass.PUBLIC_KEY:
        own.pop(Attribute.DERIVE, None)
    return own


def access(data, others: list[str]) -> tuple[list[str], KeyQuorum]:
    shared = data.draw(st.lists(st.sampled_from(others), unique=True)) if others else []
    quorum = data.draw(st.sampled_from([NO_QUORUM, KeyQuorum(2, 1 + len(shared))])) if shared else NO_QUORUM
    return shared, quorum


def make_key(data, session: Session, others: list[str]) -> None:
    template = data.draw(attributes)
    way = data.draw(st.sampled_from(["secret", "pair", "import"]))
    if way == "secret":
        mechanism, size = data.draw(secret_kinds)
        session.generate_key(mechanism, template | size, *access(data, others))
    elif way == "pair":
        mechanism, size = data.draw(pair_kinds)
        public = for_class(data.draw(attributes), ObjectClass.PUBLIC_KEY) | size
        session.generate_key_pair(
            mechanism, public, for_class(template, ObjectClass.PRIVATE_KEY), *access(data, others)
        )
    else:
        value = importable()[data.draw(st.integers(0, len(importable()) - 1))]
        if Attribute.PRIVATE_KEY_INFO in value:
            template = for_class(template, ObjectClass.PRIVATE_KEY)
        if Attribute.PUBLIC_KEY_INFO in value:
            template = for_class(template, ObjectClass.PUBLIC_KEY)
        session.import_key(template | value)


def change_key(data, session: Session, admin: Session) -> None:
    handles = session.find({})
    if not handles:
        return
    handle = handles[data.draw(st.integers(0, 20)) % len(handles)]
    way = data.draw(st.sampled_from(["flag", "share", "trust", "delete"]))
    if way == "flag":
        session.set_attributes(handle, {data.draw(st.sampled_from(FLAGS)): data.draw(st.booleans())})
    elif way == "share":
        session.share(handle, data.draw(names))
    elif way == "trust":
        admin.set_attributes(handle, {Attribute.TRUSTED: True})
    else:
        session.destroy(handle)


def build(data, home: Path) -> list[str]:
    """Give an HSM users and keys by random calls, and return its crypto users."""
    with closing(Cluster(home)) as cluster:
        admin = cluster.open_session()
        admin.login(Role.ADMIN, "admin", QUICK["admin_password"])
        roles = st.sampled_from([Role.CRYPTO_USER, Role.CRYPTO_USER, Role.ADMIN])
        for role, name in data.draw(st.lists(st.tuples(roles, names), max_size=4)):
            with suppress(HsmError):
                admin.create_user(role, name, PASSWORD.encode())

        users = [user.name for user in admin.users() if user.role is Role.CRYPTO_USER]
        sessions = {name: cluster.open_session() for name in users}
        for name, session in sessions.items():
            session.login(Role.CRYPTO_USER, name, PASSWORD.encode())

        for step in [make_key] * data.draw(st.integers(3, 8)) + [change_key] * data.draw(st.integers(0, 8)):
            name = data.draw(st.sampled_from(users))
            # What the engine refuses is not in the HSM.
            with suppress(HsmError):
                step(data, sessions[name], [each for each in users if each != name] if step is make_key else admin)
    return users


def printed_lists(home: Path, users: list[str]) -> dict[str, str]:
    lists = {"users": as_user(home, "alice", "user list").stdout}
    for user in users:
        listed = as_user(home, user, "key list --verbose --max-items 100")
        answer(listed)
        lists[f"keys-{user}"] = listed.stdout
    return lists


def without_values(lists: dict[str, str]) -> dict:
    """Number references and the values of key pairs by their first place, so that only their equality counts."""
    numbers = defaultdict(dict)

    def numbered(kind: str, value: str) -> int:
        return numbers[kind].setdefault(value, len(numbers[kind]))

    parsed = {name: json.loads(text) for name, text in lists.items()}
    for answer_of_user in parsed.values():
        for key in answer_of_user["data"].get("matched_keys", []):
            key["key-reference"] = numbered("reference", key["key-reference"])
            fields = key["attributes"]
            value = str([fields.pop(name, None) for name in ("check-value", "modulus", "ec-point")])
            if fields["class"] != "secret-key":
                fields["pair"] = numbered("pair", value)
            if (fields["key-type"], fields["class"]) == ("rsa", "private-key"):
                del fields["key-length-bytes"]  # of PKCS#8, which depends on the primes
    return parsed


@given(st.data())
def test_a_twin_prints_the_lists_of_its_original(data):
    hsm_type, mode = data.draw(st.sampled_from(SHAPES))
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        create(folder / "original", plan_of(hsm_type=hsm_type, mode=mode), **QUICK)
        users = build(data, folder / "original")
        lists = printed_lists(folder / "original", users)

        (folder / "files").mkdir()
        (folder / "files/cluster.json").write_text(json.dumps({"Clusters": [{"HsmType": hsm_type, "Mode": mode}]}))
        for file, text in lists.items():
            (folder / "files" / file).write_text(text)
        plan = plan_of([folder / "files"])
        create(folder / "twin", plan, **QUICK | {"user": plan.user})

        assert plan.notes == ()
        assert without_values(printed_lists(folder / "twin", users)) == without_values(lists)
