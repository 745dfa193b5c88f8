"""Every method of the protocol, with right and with wrong arguments."""

from __future__ import annotations

import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
from conftest import PASSWORDS
from engine.keys import refused
from engine.test_mtls import authority

from bridge import __version__
from bridge.contract.requests import METHODS
from bridge.engine import HsmError, ReturnCode
from server.calls import (
    AES,
    ALL,
    APPROVAL,
    BY_ADMIN,
    FREE,
    PREPARED,
    PUBLIC,
    SIGNATURES,
    M,
    all_calls,
    management_calls,
    right_calls,
)
from server.daemon import Daemon, changed_settings
from server.peer import Peer

ROOT = Path(__file__).parents[2]


@pytest.fixture
def alice(shared: Daemon) -> Iterator[Peer]:
    with shared.alice() as peer:
        yield peer


@pytest.fixture(scope="module")
def busy(shared: Daemon) -> Iterator[tuple[Peer, dict[str, tuple[object, ...]]]]:
    """A connection for all tests that only send wrong things, and what would have been right."""
    with shared.alice() as peer:
        yield peer, all_calls(peer)


def test_the_protocol_is_the_engine() -> None:
    """Page, Java's table, the daemon's and these tests name the same methods."""
    page = (ROOT / "docs" / "protocol.md").read_text()
    of_java, others = page.split("## Methods")[1].split("Words are strings")[0].split("All other methods")
    rows = re.findall(r"^\| (`.*?) \|", of_java, re.MULTILINE) + re.findall(r"\| (`.*`) \|$", others, re.MULTILINE)
    java = (ROOT / "java/src/main/java/io/hsmbridge/engine/Method.java").read_text()
    assert sorted(name for row in rows for name in re.findall(r"`(\w+)`", row)) == sorted(ALL)
    assert METHODS.keys() == ALL.keys()
    assert {*re.findall(r'^  [A-Z_]+\("(\w+)"', java, re.MULTILINE)} - {"hello"} == set(SIGNATURES)


def test_info_tells_version_home_and_mode(shared: Daemon) -> None:
    with shared.peer() as peer:
        assert peer.call("info") == {"VERSION": __version__, "HOME": str(shared.home), "MODE": "non-fips"}


def test_without_login_nothing_but_what_everybody_may_know(shared: Daemon, busy: tuple[Peer, Any]) -> None:
    with shared.peer() as peer:
        for method in ALL.keys() - FREE - PUBLIC:
            with refused(ReturnCode.USER_NOT_LOGGED_IN):
                peer.call(method, *busy[1][method])
        for method in PUBLIC - {"activate"}:
            arguments = {"partialKeys": ([1],), "useAddition": ("hkdf", "", "")}.get(method, ())
            assert peer.call(method, *arguments) == busy[0].call(method, *arguments)


def test_right_arguments(shared: Daemon) -> None:
    """Those that end something come last."""
    last = ("logout", "login", "close")
    with changed_settings(shared, clear_extraction=True), shared.alice() as peer:
        calls = right_calls(peer)
        for method in [*(name for name in SIGNATURES if name not in last), *last]:
            peer.call(method, *calls[method])


def test_management_with_right_arguments(daemon: Daemon) -> None:
    """In the order of the table, one call makes what the next one needs; those of PREPARED have their own tests."""
    with daemon.alice() as alice, daemon.peer() as admin:
        admin.call("loginAs", "admin", "admin", PASSWORDS["admin"], None)
        calls = management_calls(alice) | {"registerTrustAnchor": (authority("one"), None)}
        calls["setQuorumValue"] = ("quorum", 2, None)
        admin.call("createUser", "admin", "officer", b"officers-password", None)
        for method, arguments in calls.items():
            if method == "loginAs":
                alice.call("logout")
            if method not in PREPARED:
                (admin if method in BY_ADMIN else alice).call(method, *arguments)


EXTENDED: dict[str, tuple[tuple[str, ...], tuple[object, ...]]] = {
    "generateKey": (("array", "template"), ([], {"manage": 0, "use": 0})),
    "generateKeyPair": (("array", "template"), ([], {})),
    "setAttributes": (("template",), (APPROVAL,)),
    "sign": (("template",), (APPROVAL,)),
    "wrap": (("approval", "approval"), (None, APPROVAL)),
    "unwrap": (("template",), (APPROVAL,)),
}
"""The arguments that may follow those of ALL, their types and right ones."""


@pytest.mark.parametrize("method", EXTENDED)
def test_more_arguments(alice: Peer, method: str) -> None:
    kinds, more = EXTENDED[method]
    right = right_calls(alice)[method]
    alice.call(method, *right, *more)
    for position, kind in enumerate(kinds):
        for wrong in WRONG[kind]:
            if not (kind == "approval" and wrong is None):
                with refused(ReturnCode.ARGUMENTS_BAD):
                    alice.call(method, *right, *more[:position], wrong, *more[position + 1 :])
    with refused(ReturnCode.ARGUMENTS_BAD):
        alice.call(method, *right, *more, None)


WRONG_APPROVALS: list[dict[str, object]] = [
    {},
    {"approval_data": bytes(80), "signatures": {}},
    {"approval_data": "text", "signatures": []},
    {"approval_data": bytes(80), "signatures": [bytes(256)]},
    {"approval_data": bytes(80), "signatures": [{"username": "alice", "signature": bytes(256)}]},
    {"approval_data": bytes(80), "signatures": [{"username": "alice", "role": "boss", "signature": b""}]},
    {"approval_data": bytes(80), "signatures": [{"username": 1, "role": None, "signature": b""}]},
]


def test_what_is_no_approval(alice: Peer) -> None:
    sign = right_calls(alice)["sign"]
    for approval in WRONG_APPROVALS:
        with refused(ReturnCode.ARGUMENTS_BAD):
            alice.call("sign", *sign, approval)
        with refused(ReturnCode.ARGUMENTS_BAD):
            alice.call("createUser", "crypto-user", "carol", b"carols-password", approval)


def test_words_that_are_none(alice: Peer) -> None:
    for method, arguments in {
        "loginAs": ("boss", "alice", b"alice-password", None),
        "generateToken": ("everything", None),
        "setMtlsEnforcement": ("some", None),
        "configure": ({"mode": True},),
    }.items():
        with refused(ReturnCode.ARGUMENTS_BAD):
            alice.call(method, *arguments)
    with refused(ReturnCode.ARGUMENTS_BAD):
        alice.call("generateKey", M.AES_KEY_GEN, AES, [1], {})
    with refused(ReturnCode.ARGUMENTS_BAD):
        alice.call("importKeys", [1])


def test_wrong_passwords_lock_the_account_at_every_door(daemon: Daemon) -> None:
    with daemon.peer() as peer, daemon.peer() as other:
        for number in range(5):
            with pytest.raises(HsmError) as caught:
                (peer, other)[number % 2].call("login", "bob", b"not-bobs-password")
            assert caught.value.code is ReturnCode.PIN_INCORRECT
            assert "not-bobs-password" not in caught.value.message
        with refused(ReturnCode.PIN_LOCKED):
            other.call("login", "bob", PASSWORDS["bob"])
        other.call("login", "alice", PASSWORDS["alice"])


def test_another_number_of_arguments(alice: Peer, busy: tuple[Peer, Any]) -> None:
    for method, right in busy[1].items():
        for wrong in (right[:-1], (*right, None), (*right, *right, 1)):
            if wrong != right:
                with refused(ReturnCode.ARGUMENTS_BAD):
                    alice.call(method, *wrong)


WRONG: dict[str, list[object]] = {
    "integer": [None, True, "1", b"1", [], {}],
    "string": [None, True, 1, b"alice", ["alice"], {}],
    "bytes": [None, False, 7, "text", [1, 2], {}],
    "parameter": [True, 0, "text", [b""], {}],
    "key": [True, "1", b"1", [], {}],
    "signatures": [None, 1, "bob", b"bob", {}, [1], [["bob"]], [["bob", "nobody", b""]], [["bob", None, "text"]]],
    "template": [None, True, 1, "LABEL", b"LABEL", [], [["LABEL", "x"]]],
    "approval": [True, 0, "text", b"approval", [], {}],
    "array": [None, True, 1, "text", b"", {}],
    "boolean": [None, 0, "true", b"", [], {}],
    "integer or nil": [True, "1", b"1", [], {}],
}


def test_arguments_of_another_type(busy: tuple[Peer, Any]) -> None:
    peer, calls = busy
    for method, right in calls.items():
        for position, kind in enumerate(ALL[method]):
            for wrong in WRONG[kind]:
                with refused(ReturnCode.ARGUMENTS_BAD):
                    peer.call(method, *right[:position], wrong, *right[position + 1 :])


@pytest.mark.parametrize("method", ["", "Info", "hello", "__init__", "open_session", "keys", "info ", "x" * 1000])
def test_a_method_that_does_not_exist(busy: tuple[Peer, Any], method: str) -> None:
    with refused(ReturnCode.ARGUMENTS_BAD):
        busy[0].call(method)
    assert busy[0].call("info")
