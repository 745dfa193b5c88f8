"""Every method of the protocol, with valid and invalid arguments."""

import re
from collections.abc import Iterator

import pytest

from bridge import __version__
from bridge.contract.release import PROTOCOL
from bridge.contract.request_dispatch import METHODS
from bridge.engine import ReturnCode
from server.calls import AES, ALL, SIGNATURES, M, all_calls, management_calls
from support.engine.samples import authority, refused
from support.paths import ROOT
from support.server.daemon import Daemon
from support.server.peer import Peer
from support.users import PASSWORDS

Valid = tuple[Peer, dict[str, tuple[object, ...]]]
SIGNATURE = {"username": "alice", "role": "crypto-user", "signature": bytes(256)}
APPROVAL = {"approval_data": bytes(80), "signatures": [SIGNATURE]}
FREE = {"info", "login", "close", "loginAs", "mfaToken"}  # needed to log in
# AWS's command line has these before login too.
PUBLIC = {"users", "quorumValues", "timeouts", "hsmInfo", "settings", "trustAnchors", "mtlsEnforcement", "activate"}
PUBLIC |= {"lineage", "certificates", "hsms", "partialKeys", "partialUsers", "unequalUsers", "strictness"}
PUBLIC |= {"tokenSerial", "recordClue", "locateRefusal"}
PUBLIC |= {"recordFinding", "noteRequest", "recordRefusal", "recordFailure", "partialAnchors"}
BY_ADMIN = {"createUser", "deleteUser", "setQuorumValue", "setTimeouts", "configure", "registerTrustAnchor"}
BY_ADMIN |= {"deregisterTrustAnchor", "setMtlsEnforcement", "extractMaskedUser", "insertMaskedUser"}
# These succeed only after other calls.
PREPARED = {"activate", "changeMfa", "deregisterMfa", "registerApproverKey", "deregisterTrustAnchor"}
PREPARED |= {"insertMasked", "insertMaskedUser", "deleteCertificate"}


@pytest.fixture(scope="module")
def valid(shared: Daemon) -> Iterator[Valid]:
    """A connection of alice's, and a valid call of each method."""
    with shared.alice() as peer:
        yield peer, all_calls(peer)


def assert_bad_arguments(peer: Peer, *request: object) -> None:
    with refused(ReturnCode.ARGUMENTS_BAD):
        peer.call(*request)


def test_docs_java_daemon_and_tests_list_the_same_methods():
    page = (ROOT / "docs/development/protocol.md").read_text()
    of_java, others = page.split("## Methods")[1].split("| record |")[0].split("All other methods")
    rows = re.findall(r"^\| (`.*?) \|", of_java, re.MULTILINE) + re.findall(r"\| (`.*`) \|$", others, re.MULTILINE)
    java = (ROOT / "java/src/main/java/io/hsmbridge/engine/Method.java").read_text()
    assert sorted(name for row in rows for name in re.findall(r"`(\w+)`", row)) == sorted(ALL)
    assert METHODS.keys() == ALL.keys()
    assert {*re.findall(r'^  [A-Z_]+\("(\w+)"', java, re.MULTILINE)} - {"hello"} == set(SIGNATURES)


def test_info_returns_version_home_and_mode(shared):
    with shared.peer() as peer:
        info = peer.call("info")
    assert info == {"VERSION": __version__, "PROTOCOL": PROTOCOL, "HOME": str(shared.home), "MODE": "non-fips"}


def test_only_public_methods_work_without_login(shared, valid):
    with shared.peer() as peer:
        for method in ALL.keys() - FREE - PUBLIC:
            with refused(ReturnCode.USER_NOT_LOGGED_IN):
                peer.call(method, *valid[1][method])
        for method in PUBLIC - {"activate"}:
            arguments = {**valid[1], "partialKeys": ([1],), "recordFinding": ("hkdf", "", {})}[method]
            assert peer.call(method, *arguments) == valid[0].call(method, *arguments)


def test_management_methods_accept_valid_arguments(daemon):
    """In the table's order, one call creates what the next one needs."""
    with daemon.alice() as alice, daemon.peer() as admin:
        admin.call("loginAs", "admin", "admin", PASSWORDS["admin"], None)
        calls = management_calls(alice) | {"registerTrustAnchor": (authority("one"), None)}
        admin.call("createUser", "admin", "officer", b"officers-password", None)
        for method, arguments in calls.items():
            if method == "loginAs":
                alice.call("logout")
            if method not in PREPARED:
                (admin if method in BY_ADMIN else alice).call(method, *arguments)


# The types of the arguments that may follow those of ALL, and valid values.
EXTENDED: dict[str, tuple[tuple[str, ...], tuple[object, ...]]] = {
    "generateKey": (("array", "template"), ([], {"manage": 0, "use": 0})),
    "generateKeyPair": (("array", "template"), ([], {})),
    "setAttributes": (("template",), (APPROVAL,)),
    "sign": (("template",), (APPROVAL,)),
    "wrap": (("approval", "approval"), (None, APPROVAL)),
    "unwrap": (("approval", "array", "template"), (APPROVAL, [], {})),
}


@pytest.mark.parametrize("method", EXTENDED)
def test_optional_arguments_are_accepted_and_type_checked(valid, method):
    alice, calls = valid
    kinds, more = EXTENDED[method]
    right = calls[method]
    alice.call(method, *right, *more)
    for position, kind in enumerate(kinds):
        for wrong in WRONG[kind]:
            if not (kind == "approval" and wrong is None):
                assert_bad_arguments(alice, method, *right, *more[:position], wrong, *more[position + 1 :])
    assert_bad_arguments(alice, method, *right, *more, None)


WRONG_APPROVALS: list[dict[str, object]] = [
    {},
    {"approval_data": bytes(80), "signatures": {}},
    {"approval_data": "text", "signatures": []},
    {"approval_data": bytes(80), "signatures": [bytes(256)]},
    {"approval_data": bytes(80), "signatures": [{"username": "alice", "signature": bytes(256)}]},
    {"approval_data": bytes(80), "signatures": [{"username": "alice", "role": "boss", "signature": b""}]},
    {"approval_data": bytes(80), "signatures": [{"username": 1, "role": None, "signature": b""}]},
]


def test_a_malformed_approval_is_refused(valid):
    alice, calls = valid
    sign = calls["sign"]
    for approval in WRONG_APPROVALS:
        assert_bad_arguments(alice, "sign", *sign, approval)
        assert_bad_arguments(alice, "createUser", "crypto-user", "carol", b"carols-password", approval)


def test_unknown_words_and_wrong_elements_are_refused(valid):
    alice, _ = valid
    for method, arguments in {
        "loginAs": ("boss", "alice", b"alice-password", None),
        "generateToken": ("everything", None),
        "setMtlsEnforcement": ("some", None),
        "configure": ({"mode": True},),
        "generateKey": (M.AES_KEY_GEN, AES, [1], {}),
        "importKeys": ([1],),
    }.items():
        assert_bad_arguments(alice, method, *arguments)


def test_a_wrong_number_of_arguments_is_refused(valid):
    alice, calls = valid
    for method, right in calls.items():
        for wrong in (right[:-1], (*right, None), (*right, *right, 1)):
            if wrong != right:
                assert_bad_arguments(alice, method, *wrong)


WRONG: dict[str, list[object]] = {
    "integer": [None, True, "1", b"1", [], {}],
    "string": [None, True, 1, b"alice", ["alice"], {}],
    "bytes": [None, False, 7, "text", [1, 2], {}],
    "parameter": [True, 0, "text", [b""], {}],
    "signatures": [None, 1, "bob", b"bob", {}, [1], [["bob"]], [["bob", "nobody", b""]], [["bob", None, "text"]]],
    "template": [None, True, 1, "LABEL", b"LABEL", [], [["LABEL", "x"]]],
    "approval": [True, 0, "text", b"approval", [], {}],
    "array": [None, True, 1, "text", b"", {}],
    "boolean": [None, 0, "true", b"", [], {}],
    "optional": [True, "1", b"1", [], {}],
}


def test_an_argument_of_the_wrong_type_is_refused(valid):
    peer, calls = valid
    for method, right in calls.items():
        for position, kind in enumerate(ALL[method]):
            for wrong in WRONG[kind]:
                assert_bad_arguments(peer, method, *right[:position], wrong, *right[position + 1 :])


@pytest.mark.parametrize("method", ["", "Info", "hello", "__init__", "open_session", "keys", "info ", "x" * 1000])
def test_an_unknown_method_is_refused(valid, method):
    assert_bad_arguments(valid[0], method)
    assert valid[0].call("info")
