"""The number of keys that each type of HSM holds, and the other limits of the types."""

import random
from collections import Counter
from collections.abc import Callable, Iterator
from contextlib import ExitStack, closing
from dataclasses import replace
from functools import partial
from pathlib import Path

import pytest
from cryptography.hazmat.primitives.asymmetric import mldsa

from bridge.engine import Attribute, Hsm, KeyType, MechanismType, ObjectClass, ReturnCode, Session
from bridge.engine.model.profiles import PROFILES, HsmType, Mode, Profile
from bridge.engine.model.quorum import Service
from bridge.engine.model.settings import MtlsEnforcement, Settings
from bridge.store import create_home, open_home
from support.engine.calls import Use, import_template, new_key, prepare
from support.engine.memory import Memory, in_memory
from support.engine.samples import NO_PAD, P256, Template, in_threads, new_aes, new_pair, private_info, refused
from support.users import PASSWORDS, log_in

SMALL = replace(PROFILES[HsmType.HSM2M_MEDIUM], keys=6, asymmetric_keys=4)
PUBLIC = {**import_template(KeyType.EC, ObjectClass.PUBLIC_KEY), Attribute.TOKEN: True}
Opener = Callable[[], Hsm]


def counts(hsm: Hsm) -> tuple[int, int]:
    """Return the numbers of token keys and of asymmetric ones."""
    return hsm.count(), hsm.count(asymmetric=True)


@pytest.fixture
def open_small(home: Path) -> Iterator[Opener]:
    """Open the test's home, as another process would, as an HSM that holds 6 keys, 4 of them asymmetric."""
    with ExitStack() as stack:
        yield lambda: stack.enter_context(closing(open_home(home, profiles={HsmType.HSM2M_MEDIUM: SMALL})))


@pytest.fixture
def small(open_small: Opener) -> Session:
    return log_in(open_small(), "alice")


def test_the_limits_are_those_of_the_user_guide():
    assert {name: (profile.keys, profile.asymmetric_keys, profile.users) for name, profile in PROFILES.items()} == {
        HsmType.HSM1_MEDIUM: (3_300, 3_300, 250),
        HsmType.HSM2M_MEDIUM: (16_666, 3_333, 1_024),
    }
    assert Settings().hsm_type is HsmType.HSM2M_MEDIUM


def test_secret_keys_beyond_the_limit_are_refused(small):
    keys = [new_aes(small, TOKEN=True) for _ in range(SMALL.keys)]
    before = small.find({})
    for _ in range(2):
        with refused(ReturnCode.DEVICE_MEMORY, "hsm2m.medium", "6 persistent keys", "has 6", "key delete", "wrap"):
            new_aes(small, TOKEN=True)
    assert small.find({}) == before == sorted(keys)
    small.destroy(keys[0])
    new_aes(small, TOKEN=True)
    with refused(ReturnCode.DEVICE_MEMORY):
        new_aes(small, TOKEN=True)


def test_each_half_of_a_pair_counts_and_a_pair_is_added_whole(small):
    _, private = new_pair(small, TOKEN=True)
    one_token_half = {Attribute.EC_PARAMS: P256, Attribute.TOKEN: True}, {}
    small.generate_key_pair(MechanismType.EC_KEY_PAIR_GEN, *one_token_half)
    with refused(ReturnCode.DEVICE_MEMORY, "has 3"):
        new_pair(small, TOKEN=True)
    small.generate_key_pair(MechanismType.EC_KEY_PAIR_GEN, *one_token_half)
    with refused(ReturnCode.DEVICE_MEMORY, "at most 4 persistent asymmetric keys", "has 4"):
        small.generate_key_pair(MechanismType.EC_KEY_PAIR_GEN, *one_token_half)
    assert len(small.find({})) == 6
    small.destroy(private)
    small.import_key(PUBLIC)
    new_aes(small, TOKEN=True)
    new_aes(small, TOKEN=True)
    with refused(ReturnCode.DEVICE_MEMORY, "at most 6 persistent keys"):
        new_aes(small, TOKEN=True)


def test_import_that_exceeds_the_limit_adds_no_key(small):
    keys: list[Template] = [{Attribute.VALUE: bytes(16), Attribute.TOKEN: True} for _ in range(SMALL.keys + 1)]
    with refused(ReturnCode.DEVICE_MEMORY, "has 0"):
        small.import_keys(keys)
    assert small.find({}) == []
    assert len(small.import_keys(keys[1:])) == SMALL.keys


def test_derived_and_unwrapped_keys_count(small):
    by = new_key(small, KeyType.AES, ObjectClass.SECRET_KEY)
    calls = [
        prepare(small, Use(*use, KeyType.AES)) for use in ((MechanismType.HKDF_DERIVE, "derive"), (NO_PAD, "unwrap"))
    ]
    for call in calls * (SMALL.keys // 2):
        call(by, {Attribute.TOKEN: True})
    for call in calls:
        with refused(ReturnCode.DEVICE_MEMORY):
            call(by, {Attribute.TOKEN: True})


def test_a_session_key_becomes_persistent_if_there_is_room(small):
    _, private = new_pair(small)
    for _ in range(SMALL.keys):
        new_aes(small, TOKEN=True)
    with refused(ReturnCode.DEVICE_MEMORY):
        small.set_attributes(private, {Attribute.TOKEN: True, Attribute.LABEL: "kept"})
    attributes = small.attributes(private)
    assert attributes[Attribute.TOKEN] is False
    assert attributes[Attribute.LABEL] == ""
    small.destroy(small.find({Attribute.TOKEN: True})[0])
    small.set_attributes(private, {Attribute.TOKEN: True})
    assert small.attributes(private)[Attribute.TOKEN]


def test_concurrent_keys_do_not_exceed_the_limit(open_small):
    sessions = [log_in(open_small(), name) for name in ("alice", "bob", "alice", "bob")]
    codes = in_threads(*[partial(new_aes, session, TOKEN=True) for session in sessions] * SMALL.keys)
    assert Counter(codes) == {None: SMALL.keys, ReturnCode.DEVICE_MEMORY: 3 * SMALL.keys}
    assert counts(open_small()) == (SMALL.keys, 0)


def test_every_process_has_the_same_counts_and_labels(open_hsm):
    rng = random.Random(7)
    machines = [open_hsm(), open_hsm()]
    labels = {}
    sessions = [log_in(hsm, "alice") for hsm in machines]
    for _ in range(60):
        session = rng.choice(sessions)
        action = rng.randrange(4)
        label = rng.choice("ab")
        if action == 0:
            labels |= dict.fromkeys(new_pair(session, TOKEN=True, LABEL=label), label)
        elif action == 1 and labels:
            key = rng.choice(sorted(labels))
            session.destroy(key)
            del labels[key]
        elif action == 2 and labels:
            key = rng.choice(sorted(labels))
            session.set_attributes(key, {Attribute.LABEL: label})
            labels[key] = label
        else:
            labels[new_aes(session, TOKEN=True, LABEL=label)] = label
        expected = len(labels), len(labels) - len(session.find({Attribute.CLASS: ObjectClass.SECRET_KEY}))
        for hsm, each in zip(machines, sessions, strict=True):
            assert each.find({Attribute.LABEL: "a"}) == sorted(key for key in labels if labels[key] == "a")
            assert counts(hsm) == expected
    assert counts(open_hsm()) == expected


@pytest.fixture
def hsm1() -> Hsm:
    hsm = in_memory(Memory())
    hsm.initialize(PASSWORDS["admin"], "alice", PASSWORDS["alice"], hsm_type=HsmType.HSM1_MEDIUM)
    return hsm


def test_hsm1_has_only_fips_mode(hsm1, tmp_path):
    assert hsm1.settings == Settings(Mode.FIPS, hsm_type=HsmType.HSM1_MEDIUM)
    users = {"admin_password": PASSWORDS["admin"], "user": "alice", "password": PASSWORDS["alice"]}
    with refused(ReturnCode.ARGUMENTS_BAD, "hsm1.medium", "mode non-fips", "has fips"):
        create_home(tmp_path / "other", mode=Mode.NON_FIPS, hsm_type=HsmType.HSM1_MEDIUM, **users)
    assert not (tmp_path / "other").exists()


def test_the_type_stays_when_settings_change(hsm1):
    admin = log_in(hsm1, "admin")
    admin.configure(clear_extraction=True, implicit_import=False)
    assert hsm1.settings.hsm_type is HsmType.HSM1_MEDIUM
    with pytest.raises(TypeError, match="hsm_type"):
        admin.configure(hsm_type=HsmType.HSM2M_MEDIUM)  # type: ignore[call-arg]


FIXED: list[Template] = [{Attribute.ID: b"new"}, {Attribute.EXTRACTABLE: False}]


@pytest.mark.parametrize("token", [False, True])
@pytest.mark.parametrize("change", FIXED, ids=lambda change: next(iter(change)).name)
def test_hsm1_does_not_change_id_or_extractable(hsm1, session, token, change):
    old = log_in(hsm1, "alice")
    (name,) = change
    for handle in (new_aes(old, TOKEN=token), new_pair(old, TOKEN=token)[1]):
        before = old.attributes(handle)
        with refused(ReturnCode.ATTRIBUTE_READ_ONLY, name.name.lower(), "never"):
            old.set_attributes(handle, change)
        assert old.attributes(handle) == before
        old.set_attributes(handle, {name: before[name], Attribute.LABEL: "a label", Attribute.SIGN: False})
        assert old.attributes(handle)[Attribute.LABEL] == "a label"
    given = {attribute.name: value for attribute, value in change.items()}
    assert old.attributes(new_aes(old, TOKEN=token, **given))[name] == change[name]
    newer = new_aes(session, TOKEN=token)
    session.set_attributes(newer, change)
    assert session.attributes(newer)[name] == change[name]


def test_hsm1_changes_derive_except_on_rsa_keys(hsm1):
    session = log_in(hsm1, "alice")
    session.set_attributes(new_aes(session), {Attribute.DERIVE: True})
    rsa = new_key(session, KeyType.RSA, ObjectClass.PRIVATE_KEY, {Attribute.DERIVE: False})
    with refused(ReturnCode.ATTRIBUTE_READ_ONLY, "derive", "never"):
        session.set_attributes(rsa, {Attribute.DERIVE: True})


def test_hsm1_has_no_ml_dsa(hsm1):
    session = log_in(hsm1, "alice")
    with refused(ReturnCode.KEY_TYPE_INCONSISTENT, "ML-DSA", "hsm2m.medium only"):
        session.generate_key_pair(MechanismType.ML_DSA_KEY_PAIR_GEN, {Attribute.PARAMETER_SET: 1}, {})
    with refused(ReturnCode.KEY_TYPE_INCONSISTENT, "ML-DSA"):
        session.import_key({Attribute.PRIVATE_KEY_INFO: private_info(mldsa.MLDSA44PrivateKey.generate())})
    assert session.find({}) == []


def test_hsm1_has_no_mutual_tls(hsm1):
    admin = log_in(hsm1, "admin")
    assert admin.quorum_values() == {Service.USER: 1, Service.QUORUM: 1}
    with refused(ReturnCode.ARGUMENTS_BAD, "cluster", "user, quorum have"):
        admin.set_quorum_value(Service.CLUSTER, 2)
    with refused(ReturnCode.ARGUMENTS_BAD, "no service cluster"):
        admin.generate_token(Service.CLUSTER)
    for change in (
        lambda: admin.register_trust_anchor(b""),
        lambda: admin.deregister_trust_anchor(1),
        lambda: admin.set_mtls_enforcement(MtlsEnforcement.NONE),
    ):
        with refused(ReturnCode.ACTION_PROHIBITED, "hsm1.medium", "hsm2m.medium"):
            change()
    assert admin.trust_anchors() == []
    assert admin.mtls_enforcement() is MtlsEnforcement.NONE


@pytest.mark.soak
def test_full_hsm_holds_the_documented_number_of_keys(home):
    profile: Profile = PROFILES[HsmType.HSM2M_MEDIUM]
    hsm = open_home(home)
    session = log_in(hsm, "alice")
    session.import_keys(PUBLIC for _ in range(profile.asymmetric_keys - 1))
    with refused(ReturnCode.DEVICE_MEMORY, "3,333"):
        new_pair(session, TOKEN=True)
    session.import_key(PUBLIC)
    rest = profile.keys - profile.asymmetric_keys
    secret: Template = {Attribute.VALUE: bytes(16), Attribute.TOKEN: True}
    session.import_keys(secret for _ in range(rest - 1))
    new_aes(session, TOKEN=True)
    for make in (new_aes, new_pair):
        with refused(ReturnCode.DEVICE_MEMORY, "16,666"):
            make(session, TOKEN=True)
    assert counts(hsm) == (profile.keys, profile.asymmetric_keys)
    hsm.close()
    with closing(open_home(home)) as hsm:
        assert counts(hsm) == (profile.keys, profile.asymmetric_keys)
