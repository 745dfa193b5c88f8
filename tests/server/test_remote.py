"""A session in a daemon behaves like one in this process."""

import inspect
from collections.abc import Callable, Iterator, Mapping
from contextlib import closing
from typing import Any

import pytest

from bridge.engine import Attribute, Hsm, HsmError, KeyType, MechanismType, ObjectClass, Role, Session
from bridge.engine.findings.clues import ClueKind
from bridge.engine.findings.places import NOWHERE
from bridge.engine.findings.programs import Request
from bridge.engine.keys.attributes import Attributes
from bridge.engine.mechanisms.parameters import Hkdf, Iv
from bridge.engine.model.objects import Certificate
from bridge.engine.model.quorum import Approval, KeyQuorum, Service, Signature
from bridge.engine.model.settings import MtlsEnforcement
from bridge.server.client import RemoteSession, connect
from bridge.store import open_home
from support.engine.samples import P256
from support.server.daemon import Daemon
from support.users import PASSWORDS, log_in

A = Attribute
M = MechanismType
AES: Attributes = {A.VALUE_LEN: 32}
UNWRAPPED: Attributes = {A.CLASS: ObjectClass.SECRET_KEY, A.KEY_TYPE: KeyType.AES}
NOBODYS = 1 << 40
NO_APPROVAL = Approval(bytes(80), (Signature("alice", None, bytes(256)),))

AnySession = Session | RemoteSession


# Only the daemon calls these, for itself, for C programs or for Java.
NOT_FOR_CLIENTS = {"admit", "check_use", "record_end", "enter", "is_restarting", "make_iv", "token", "user_name"}


def public_members(kind: type) -> dict[str, Any]:
    members = inspect.getmembers(kind)
    return {name: member for name, member in members if not name.startswith("_") and name not in NOT_FOR_CLIENTS}


@pytest.fixture
def remote(shared: Daemon) -> Iterator[RemoteSession]:
    with closing(connect(f"unix:{shared.socket}")) as session:
        yield session


@pytest.fixture(scope="module")
def here(shared: Daemon) -> Iterator[Hsm]:
    """The daemon's HSM, opened in this process too."""
    with closing(open_home(shared.home)) as hsm:
        yield hsm


# A call of every method that changes nothing: it is refused, or has the same result in every session.
WRONG_CALLS: Mapping[str, Callable[[AnySession], object]] = {
    "activate": lambda s: s.activate(b"short"),
    "attributes": lambda s: s.attributes(NOBODYS),
    "certificates": lambda s: s.certificates(),
    "change_mfa": lambda s: s.change_mfa(Role.CRYPTO_USER, "nobody", b"password", b"no key", bytes(256)),
    "change_password": lambda s: s.change_password(Role.CRYPTO_USER, "nobody", b"password"),
    "check_generation": lambda s: s.check_generation(M.AES_KEY_GEN, {A.VALUE_LEN: 33}),
    "configure": lambda s: s.configure(implicit_import=True),
    "create_user": lambda s: s.create_user(Role.CRYPTO_USER, "no name", b"password"),
    "decrypt": lambda s: s.decrypt(NOBODYS, M.AES_CBC, b"", Iv(bytes(16))),
    "delete_certificate": lambda s: s.delete_certificate(NOBODYS),
    "delete_tokens": lambda s: s.delete_tokens(everybodys=True),
    "delete_user": lambda s: s.delete_user(Role.CRYPTO_USER, "nobody", NO_APPROVAL),
    "deregister_mfa": lambda s: s.deregister_mfa(Role.ADMIN, "nobody"),
    "deregister_trust_anchor": lambda s: s.deregister_trust_anchor(1),
    "derive": lambda s: s.derive(NOBODYS, M.HKDF_DERIVE, AES, Hkdf(M.SHA256, b"", b"")),
    "derive_value": lambda s: s.derive_value(NOBODYS, M.HKDF_DERIVE, AES, Hkdf(M.SHA256, b"", b"")),
    "destroy": lambda s: s.destroy(NOBODYS),
    "encrypt": lambda s: s.encrypt(NOBODYS, M.AES_CBC, b"", Iv(bytes(16))),
    "export": lambda s: s.export(NOBODYS),
    "extract_masked": lambda s: s.extract_masked(NOBODYS),
    "extract_masked_user": lambda s: s.extract_masked_user(Role.ADMIN, "nobody"),
    "insert_masked": lambda s: s.insert_masked(b"no object"),
    "insert_masked_user": lambda s: s.insert_masked_user(b"no object", NO_APPROVAL),
    "labels": lambda s: s.labels("\U0010ffff"),
    "public_labels": lambda s: s.public_labels("\U0010ffff"),
    "lineage": lambda s: s.lineage,
    "find": lambda s: s.find({A.LABEL: "of nobody"}),
    "generate_key": lambda s: s.generate_key(M.AES_KEY_GEN, {**AES, A.TOKEN: True}, ["nobody"], KeyQuorum(2, 2)),
    "generate_key_pair": lambda s: s.generate_key_pair(
        M.EC_KEY_PAIR_GEN, {A.EC_PARAMS: P256}, {}, quorum=KeyQuorum(1, 2)
    ),
    "generate_token": lambda s: s.generate_token(Service.KEY_USAGE, NOBODYS),
    "hsm_info": lambda s: s.hsm_info(),
    "hsms": lambda s: s.hsms(),
    "token_serial": lambda s: s.token_serial(),
    "check_import": lambda s: s.check_import({A.PUBLIC_KEY_INFO: b"no key"}),
    "import_for_use": lambda s: s.import_for_use({}),
    "import_key": lambda s: s.import_key({A.VALUE: bytes(31), A.KEY_TYPE: KeyType.AES}),
    "import_keys": lambda s: s.import_keys([{A.VALUE: bytes(31), A.KEY_TYPE: KeyType.AES}]),
    "info": lambda s: s.info(NOBODYS),
    "partial_keys": lambda s: s.partial_keys([NOBODYS]),
    "partial_anchors": lambda s: s.partial_anchors(),
    "partial_users": lambda s: s.partial_users(),
    "unequal_users": lambda s: s.unequal_users(),
    "logged_in": lambda s: s.logged_in,
    "login": lambda s: s.login(Role.APPLIANCE_USER, "nobody", b"password", bytes(256)),
    "mtls_enforcement": lambda s: s.mtls_enforcement(),
    "put_certificate": lambda s: s.put_certificate(Certificate(0, b"", b"subject")),
    "quorum_values": lambda s: s.quorum_values(),
    "random": lambda s: s.random(-1),
    "register_approver_key": lambda s: s.register_approver_key(b"no key", bytes(80), bytes(256)),
    "register_trust_anchor": lambda s: s.register_trust_anchor(b"no certificate"),
    "set_attributes": lambda s: s.set_attributes(NOBODYS, {A.LABEL: "new"}, NO_APPROVAL),
    "set_mtls_enforcement": lambda s: s.set_mtls_enforcement(MtlsEnforcement.NONE),
    "set_quorum_value": lambda s: s.set_quorum_value(Service.USER, 9),
    "set_timeouts": lambda s: s.set_timeouts(86_401),
    "settings": lambda s: s.settings,
    "share": lambda s: s.share(NOBODYS, "bob"),
    "sign": lambda s: s.sign(NOBODYS, M.ECDSA, bytes(32), approval=NO_APPROVAL),
    "strictness": lambda s: s.strictness,
    "record_finding": lambda s: s.record_finding("no-such-row"),
    "record_failure": lambda s: s.record_failure("C_Sign", "CKR_DATA_INVALID", NOWHERE),
    "record_clue": lambda s: s.record_clue(ClueKind.MESSAGE, "The key is gone.", NOWHERE),
    "record_refusal": lambda s: s.record_refusal("no-such-row", "", NOWHERE, None),
    "locate_refusal": lambda s: s.locate_refusal(NOWHERE),
    "note_request": lambda s: s.note_request(Request.SESSION_KEY, NOBODYS, 1, NOWHERE),
    "timeouts": lambda s: s.timeouts(),
    "tokens": lambda s: s.tokens(),
    "trust_anchors": lambda s: s.trust_anchors(),
    "unshare": lambda s: s.unshare(NOBODYS, "bob", NO_APPROVAL),
    "unwrap": lambda s: s.unwrap(NOBODYS, M.AES_CBC, b"", UNWRAPPED, Iv(bytes(16)), NO_APPROVAL),
    "users": lambda s: s.users(),
    "verify": lambda s: s.verify(NOBODYS, M.ECDSA, bytes(32), bytes(64)),
    "wrap": lambda s: s.wrap(NOBODYS, M.CLOUDHSM_AES_KEY_WRAP_NO_PAD, NOBODYS, None, NO_APPROVAL, NO_APPROVAL),
}
ELSEWHERE = {"close", "logout", "mfa_token", "revision"}  # these end something, or have a new result each time


def outcome(session: AnySession, call: Callable[[AnySession], object]) -> object:
    try:
        return "returned", call(session)
    except HsmError as error:
        # A cluster adds to a wrong password where that was.
        return error.code, error.message.partition(" This is the HSM in ")[0]


@pytest.mark.parametrize("user", [None, "alice", "admin"])
def test_every_call_has_the_same_outcome_locally_and_remotely(here, remote, user):
    assert WRONG_CALLS.keys() | ELSEWHERE == public_members(Session).keys()
    local = here.open_session()
    role = Role.ADMIN if user == "admin" else Role.CRYPTO_USER
    if user is not None:
        for session in (local, remote):
            session.login(role, user, PASSWORDS[user])
    for name, call in WRONG_CALLS.items():
        assert outcome(remote, call) == outcome(local, call), name
    local.close()
    remote.close()
    assert outcome(remote, lambda session: session.find({})) == outcome(local, lambda session: session.find({}))


def test_a_key_is_the_same_locally_and_remotely(here, remote):
    local = log_in(here, "alice")
    remote.login(Role.CRYPTO_USER, "alice", PASSWORDS["alice"])
    template: Attributes = {**AES, A.TOKEN: True, A.LABEL: "both", A.WRAP_TEMPLATE: ((A.TOKEN, True),)}
    key = remote.generate_key(M.AES_KEY_GEN, template)
    assert remote.info(key) == local.info(key)
    assert remote.attributes(key) == local.attributes(key)
    memory = memoryview(bytearray(b"so long as block"))
    assert remote.encrypt(key, M.AES_CBC, memory, Iv(bytes(16))) is memory
    assert remote.decrypt(key, M.AES_CBC, bytes(memory), Iv(bytes(16))) == b"so long as block"
    remote.destroy(key)
    assert local.find({A.LABEL: "both"}) == []


def test_an_unwrapped_key_gets_its_users_and_quorum_values(remote):
    remote.login(Role.CRYPTO_USER, "alice", PASSWORDS["alice"])
    key = remote.generate_key(M.AES_KEY_GEN, {**AES, A.WRAP: True, A.UNWRAP: True, A.EXTRACTABLE: True})
    way = M.CLOUDHSM_AES_KEY_WRAP_NO_PAD
    token = {**UNWRAPPED, A.TOKEN: True}
    new = remote.unwrap(key, way, remote.wrap(key, way, key), token, shared_with=["bob"], quorum=KeyQuorum(2, 2))
    assert remote.info(new).shared_with == {"bob"}
    assert remote.info(new).quorum == (2, 2)
    remote.destroy(new)
