"""The checks of a repeated use are cached, and every change invalidates the cache.

tests/contract/test_ended_permissions.py has the changes that each door sees.
"""

import gc
from concurrent.futures import ThreadPoolExecutor
from typing import NamedTuple
from unittest.mock import patch
from weakref import ref

import pytest

from bridge.engine import Attribute, MechanismType, ReturnCode, Session
from bridge.engine.limits import MAX_DATA_BYTES
from bridge.engine.mechanisms import block_modes
from bridge.engine.mechanisms.parameters import Iv, Pss
from bridge.engine.operations import crypto
from bridge.store import read_audit
from support.engine.samples import in_threads, new_aes, new_pair, refused
from support.users import log_in

M = MechanismType
DIGEST = bytes(range(32))
IV = Iv(bytes(16))
STREAMS = pytest.mark.parametrize("mechanism", [M.AES_CBC, M.AES_CTR], ids=lambda mechanism: mechanism.name)


class Use(NamedTuple):
    """Bob's use of a key that alice shares with him."""

    bob: Session
    key: int

    def encrypt(self) -> None:
        self.bob.encrypt(self.key, M.AES_CBC_PAD, DIGEST, IV)

    def expect_refusal(self, code: ReturnCode) -> None:
        """Expect that each further use is refused."""
        for _ in range(2):
            with refused(code):
                self.encrypt()


@pytest.fixture
def use(session: Session, bob: Session) -> Use:
    """A use that was made more than once."""
    key = new_aes(session, TOKEN=True)
    session.share(key, "bob")
    use = Use(bob, key)
    use.encrypt()
    use.encrypt()
    return use


def test_closed_session_refuses_a_cached_use(use):
    use.bob.close()
    use.expect_refusal(ReturnCode.SESSION_CLOSED)


def test_refusal_of_a_cached_use_is_audited(use, open_hsm, home):
    log_in(open_hsm(), "alice").destroy(use.key)
    before = len(list(read_audit(home)))
    use.expect_refusal(ReturnCode.OBJECT_HANDLE_INVALID)
    assert len(list(read_audit(home))) == before + 2


def test_cache_does_not_keep_destroyed_keys_in_memory(hsm, session, use):
    own = new_aes(session)
    Use(session, own).encrypt()
    token_key = ref(hsm.get(use.key))
    session_key = ref(session._context.session.get(own))
    session.destroy(use.key)
    session.logout()
    gc.collect()
    assert token_key() is None
    assert session_key() is None


def test_change_of_a_session_key_invalidates_the_cache(session):
    key = new_aes(session)
    use = Use(session, key)
    use.encrypt()
    use.encrypt()
    session.set_attributes(key, {Attribute.ENCRYPT: False})
    use.expect_refusal(ReturnCode.KEY_FUNCTION_NOT_PERMITTED)
    session.set_attributes(key, {Attribute.ENCRYPT: True})
    use.encrypt()
    session.destroy(key)
    use.expect_refusal(ReturnCode.OBJECT_HANDLE_INVALID)


@STREAMS
def test_a_stream_sets_up_one_cipher_for_each_direction(session, mechanism):
    key = new_aes(session)
    iv = IV
    with patch.object(block_modes, "Cipher", wraps=block_modes.Cipher) as set_up:
        for _ in range(5):
            piece = session.encrypt(key, mechanism, DIGEST, iv)
            assert session.decrypt(key, mechanism, piece, iv) == DIGEST
            iv = Iv(piece[-16:])
    assert set_up.call_count == 2


@STREAMS
@pytest.mark.parametrize(
    ("change", "code"),
    [
        (lambda session, key: session.destroy(key), ReturnCode.OBJECT_HANDLE_INVALID),
        (lambda session, _: session.logout(), ReturnCode.USER_NOT_LOGGED_IN),
        (
            lambda session, key: session.set_attributes(key, {Attribute.ENCRYPT: False}),
            ReturnCode.KEY_FUNCTION_NOT_PERMITTED,
        ),
    ],
    ids=["destroyed", "logout", "attribute"],
)
def test_a_change_stops_a_stream_at_its_next_piece(session, mechanism, change, code):
    key = new_aes(session, TOKEN=True)
    piece = session.encrypt(key, mechanism, DIGEST, IV)
    change(session, key)
    with refused(code):
        session.encrypt(key, mechanism, DIGEST, Iv(piece[-16:]))


@STREAMS
def test_threads_with_equal_streams_never_share_a_cipher(session, mechanism):
    key = new_aes(session)

    def last_block(_):
        iv = IV
        for _ in range(50):
            iv = Iv(session.encrypt(key, mechanism, bytes(1 << 16), iv)[-16:])
        return iv

    with ThreadPoolExecutor(4) as pool:
        assert set(pool.map(last_block, range(8))) == {last_block(0)}


def test_parameters_and_data_are_checked_each_time(use):
    for _ in range(2):
        for wrong in (None, Pss(int(M.SHA256), 1, 32)):
            with refused(ReturnCode.MECHANISM_PARAM_INVALID):
                use.bob.encrypt(use.key, M.AES_CBC_PAD, DIGEST, wrong)
        with refused(ReturnCode.DATA_LEN_RANGE):
            use.bob.encrypt(use.key, M.AES_CBC_PAD, bytes(MAX_DATA_BYTES + 1), IV)
        use.encrypt()


def test_cached_use_does_not_allow_another_operation(session):
    key = new_aes(session, DECRYPT=False)
    for _ in range(2):
        data = session.encrypt(key, M.AES_CBC_PAD, DIGEST, IV)
        with refused(ReturnCode.KEY_FUNCTION_NOT_PERMITTED):
            session.decrypt(key, M.AES_CBC_PAD, data, IV)
        with refused(ReturnCode.KEY_TYPE_INCONSISTENT):
            session.sign(key, M.ECDSA, DIGEST)


def test_more_keys_than_the_cache_holds_still_work(session, monkeypatch):
    monkeypatch.setattr(crypto, "_MAX_CACHED_USES", 4)
    pairs = [new_pair(session) for _ in range(6)]
    for _ in range(2):
        for public, private in pairs:
            session.verify(public, M.ECDSA, DIGEST, session.sign(private, M.ECDSA, DIGEST))


@pytest.mark.parametrize("attempt", range(4))
def test_destroyed_key_is_refused_while_other_threads_use_it(session, attempt):
    use = Use(session, new_aes(session))

    def work() -> None:
        while True:
            use.encrypt()

    def destroy() -> None:
        use.encrypt()
        session.destroy(use.key)
        use.expect_refusal(ReturnCode.OBJECT_HANDLE_INVALID)

    assert in_threads(destroy, work, work, work) == [None] + [ReturnCode.OBJECT_HANDLE_INVALID] * 3


def test_repeated_use_is_not_checked_again(session, monkeypatch):
    _, key = new_pair(session)
    session.sign(key, M.ECDSA, DIGEST)

    monkeypatch.setattr(crypto, "check_usage", lambda *_: pytest.fail("the use was checked again"))
    assert session.sign(key, M.ECDSA, DIGEST)
