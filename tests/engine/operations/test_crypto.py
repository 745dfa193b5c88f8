"""What all uses of keys share: the check in advance, the limits of data and IVs, and the order of refusals."""

from bridge.engine import MechanismType, ReturnCode, Role, SessionRules
from bridge.engine.limits import MAX_DATA_BYTES, MAX_UNUSED_IVS
from bridge.engine.mechanisms.parameters import Gcm
from support.engine.calls import derived_template, parameter_of
from support.engine.samples import new_aes, refused
from support.users import PASSWORDS, log_in

M = MechanismType


def test_use_is_checked_without_running_it(session):
    half_a_block = bytes(8)
    session.check_use("encrypt", new_aes(session), M.AES_ECB, None, half_a_block)
    with refused(ReturnCode.KEY_FUNCTION_NOT_PERMITTED):
        session.check_use("encrypt", new_aes(session, ENCRYPT=False), M.AES_ECB, None, half_a_block)


def test_mechanism_without_the_operation_is_named_before_the_key(session):
    with refused(ReturnCode.MECHANISM_INVALID, "does not encrypt"):
        session.encrypt(new_aes(session), M.ECDSA, bytes(32))


def test_limits_of_data_are_inclusive(session):
    assert session.random(0) == b""
    assert len(session.encrypt(new_aes(session), M.AES_ECB, bytes(MAX_DATA_BYTES))) == MAX_DATA_BYTES


def test_only_the_oldest_unused_iv_is_dropped(session):
    key = new_aes(session)
    oldest, second, *_ = (session.make_iv() for _ in range(MAX_UNUSED_IVS + 1))

    assert session.encrypt(key, M.AES_GCM, b"data", Gcm(second, b""))
    with refused(ReturnCode.MECHANISM_PARAM_INVALID):
        session.encrypt(key, M.AES_GCM, b"data", Gcm(oldest, b""))


def test_derived_secret_leaves_in_clear_only_with_clear_extraction(hsm, session):
    key = new_aes(session, DERIVE=True)
    kdf = M.SP800_108_COUNTER_KDF
    with refused(ReturnCode.KEY_UNEXTRACTABLE):
        session.derive_value(key, kdf, derived_template(), parameter_of(kdf))

    hsm.configure(clear_extraction=True)
    assert len(session.derive_value(key, kdf, derived_template(), parameter_of(kdf))) == 32


def test_session_can_forbid_the_clear_extraction_that_the_hsm_allows(hsm):
    hsm.configure(clear_extraction=True)
    session = log_in(hsm, "alice", SessionRules(clear_extraction=False))
    with refused(ReturnCode.KEY_UNEXTRACTABLE):
        session.export(new_aes(session))


def test_sessions_that_share_their_ivs_use_each_others(hsm):
    """A cluster's session may ask one HSM for the IV, and have another encrypt."""
    ivs = {}
    iv = hsm.open_session(ivs=ivs).make_iv()

    session = hsm.open_session(ivs=ivs)
    session.login(Role.CRYPTO_USER, "alice", PASSWORDS["alice"])
    assert session.encrypt(new_aes(session), M.AES_GCM, b"data", Gcm(iv, b""))
