"""Sessions that several connections share, and how they end."""

import hashlib
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, suppress

import pytest

from bridge.contract.release import PROTOCOL
from bridge.engine import HsmError, ReturnCode, Role
from server.calls import AES, CLEAR, M
from support.engine.approvers import key_of, pem, signed
from support.engine.samples import refused
from support.server.daemon import Daemon, admin_session, changed_settings
from support.server.peer import Ended, Peer
from support.users import PASSWORDS
from support.waiting import until


@contextmanager
def join(daemon: Daemon, first: Peer, count: int = 1) -> Iterator[list[Peer]]:
    with ExitStack() as stack:
        yield [stack.enter_context(daemon.peer(session=first.token)) for _ in range(count)]


def has_ended(daemon: Daemon, token: bytes) -> bool:
    with Peer.unix(daemon.socket) as peer:
        peer.send("hello", [PROTOCOL], {"session": token})
        return peer.receive()[1] == ReturnCode.SESSION_HANDLE_INVALID


def test_connections_share_their_sessions_keys(shared):
    with shared.alice() as first, join(shared, first, 2) as (second, third):
        assert first.token == second.token == third.token
        # One connection creates a token key while another one creates a session key.
        token = {"TOKEN": True}
        sent = second.send("generateKeyPair", M.RSA_PKCS_KEY_PAIR_GEN, {"MODULUS_BITS": 2048, **token}, token)
        key = first.call("generateKey", M.AES_KEY_GEN, AES)
        assert set(third.call("find", {}) + second.result(sent)) == set(second.call("find", {}))
        second.call("setAttributes", key, {"LABEL": "new"})
        assert third.call("attributes", key)["LABEL"] == "new"
        third.call("destroy", key)
        with refused(ReturnCode.OBJECT_HANDLE_INVALID):
            first.call("attributes", key)


def test_connections_share_their_sessions_login(shared):
    with shared.peer() as first, join(shared, first, 4) as others:
        others[0].call("login", "alice", PASSWORDS["alice"])
        key = first.call("generateKey", M.AES_KEY_GEN, AES)
        assert all(len(peer.call("random", 3)) == 3 for peer in others)
        with refused(ReturnCode.USER_ALREADY_LOGGED_IN):
            others[1].call("login", "bob", PASSWORDS["bob"])
        others[2].call("logout")
        for peer in (first, *others):
            with refused(ReturnCode.USER_NOT_LOGGED_IN):
                peer.call("attributes", key)
        others[3].call("login", "bob", PASSWORDS["bob"])
        for peer in (first, *others):
            with refused(ReturnCode.OBJECT_HANDLE_INVALID):
                peer.call("attributes", key)


def test_a_session_ends_with_its_last_connection(shared):
    first = shared.alice()
    with join(shared, first) as (second,):
        key = first.call("generateKey", M.AES_KEY_GEN, AES)
        first.close()
        with join(shared, second, 3) as others:
            assert all(peer.call("attributes", key) for peer in others)
        assert second.call("attributes", key)
    until(lambda: has_ended(shared, first.token), "the session ends with its last connection")
    with shared.alice() as later, refused(ReturnCode.OBJECT_HANDLE_INVALID):
        later.call("attributes", key)


def test_close_ends_the_session_on_all_its_connections(shared):
    with shared.alice() as first, join(shared, first, 4) as others:
        others[0].call("close")
        for peer in (first, *others[1:]):
            with pytest.raises((HsmError, Ended)) as caught:
                peer.call("random", 1)
            if isinstance(caught.value, HsmError):
                assert caught.value.code is ReturnCode.SESSION_CLOSED
    until(lambda: has_ended(shared, first.token), "a closed session has ended")


def test_a_wrong_token_is_refused_and_hello_may_follow(shared):
    with shared.alice() as first, Peer.unix(shared.socket) as peer:
        for token in (bytes(32), first.token[:-1] + bytes([first.token[-1] ^ 1]), first.token[::-1]):
            with refused(ReturnCode.SESSION_HANDLE_INVALID) as refusal:
                peer.hello(session=token)
            assert first.token.hex() not in refusal.message
        peer.hello()
        with refused(ReturnCode.USER_NOT_LOGGED_IN):
            peer.call("random", 1)


def test_a_session_can_give_up_clear_extraction(shared):
    with changed_settings(shared, clear_extraction=True), shared.alice() as other:
        assert other.call("export", other.call("importKey", CLEAR)) == bytes(32)
        with shared.alice(clear_extraction=False) as careful, join(shared, careful) as (second,):
            key = careful.call("importKey", CLEAR)
            for peer in (careful, second):
                with pytest.raises(HsmError):
                    peer.call("export", key)


def test_connections_share_their_sessions_mfa_and_quorum_tokens(daemon):
    key = key_of("alice")
    user = ("crypto-user", "alice", PASSWORDS["alice"])
    with daemon.alice() as first, join(daemon, first) as (second,), daemon.alice() as stranger:
        data = first.call("generateToken", "registration", None)
        proof = (pem(key), data, signed(key, hashlib.sha256(data).digest()))
        with refused(ReturnCode.QUORUM_FAILED):
            stranger.call("registerApproverKey", *proof)
        stranger.call("logout")
        assert second.call("registerApproverKey", *proof)["quorum"] is True
        assert second.call("changeMfa", *user, pem(key), signed(key, first.call("mfaToken")), None)["mfa"] is True
        first.call("logout")
        first.call("loginAs", *user, signed(key, second.call("mfaToken")))


def test_a_lost_connection_ends_its_login(shared):
    """A login keeps the admin, in another process, from changing its user."""

    def can_change_bob() -> bool:
        with suppress(HsmError):
            admin.change_password(Role.CRYPTO_USER, "bob", PASSWORDS["bob"])
            return True
        return False

    with admin_session(shared.home) as admin:
        with Peer.unix(shared.socket).open_session(("bob", PASSWORDS["bob"])):
            assert not can_change_bob()
        until(can_change_bob, "the login ends")
