"""FIPS mode: the operations and keys that it bans, and those that it allows."""

from dataclasses import replace

import pytest
from cryptography.hazmat.primitives.asymmetric import ec

from bridge.engine import Attribute, KeyType, MechanismType, ObjectClass, ReturnCode, Session
from bridge.engine.keys.curves import CURVES
from bridge.engine.mechanisms.parameters import Ecdh
from bridge.engine.model.profiles import Mode
from support.engine.calls import SECRET, Use, derived_template, new_key, parameter_of, perform, prepare, uses
from support.engine.memory import initialized
from support.engine.samples import NO_PAD, import_both, new_pair, private_info, refused, software_rsa
from support.users import log_in

RSA_PKCS = MechanismType.RSA_PKCS


@pytest.fixture(scope="module")
def fips() -> Session:
    """A session of an HSM in FIPS mode, with ECDH without a KDF enabled."""
    hsm = initialized(Mode.FIPS)
    hsm.configure(ecdh_without_kdf=True)
    return log_in(hsm, "alice")


def test_hsm_info_reports_the_mode_and_that_it_is_emulated(fips, session):
    assert fips.hsm_info()["fips-state"] == "2 [FIPS mode with single factor authentication]"
    info = session.hsm_info()
    assert info["fips-state"] == "0 [non-FIPS mode with single factor authentication]"
    assert "emulated" in info["vendor"]
    assert "not validated" in info["model"]


def is_banned(use: Use) -> bool:
    if use.key_type is KeyType.DES3:
        return use.operation == "encrypt"
    return use.mechanism is RSA_PKCS and use.operation in {"encrypt", "decrypt", "wrap", "unwrap"}


DECRYPT_DES3 = [use for use in uses() if (use.operation, use.key_type) == ("decrypt", KeyType.DES3)]


@pytest.mark.parametrize("use", [use for use in uses() if use not in DECRYPT_DES3], ids=str)
def test_only_banned_operations_are_refused(fips, use):
    if use.key_type is KeyType.EC_EDWARDS:
        with refused(ReturnCode.KEY_TYPE_INCONSISTENT, "FIPS mode", "Ed25519"):
            new_key(fips, use.key_type, use.object_class)
    elif is_banned(use):
        key = new_key(fips, use.key_type, use.object_class)
        with refused(ReturnCode.MECHANISM_INVALID, "FIPS mode", use.mechanism.name, use.operation):
            perform(fips, use, key, parameter_of(use.mechanism))
    else:
        prepare(fips, use)(new_key(fips, use.key_type, use.object_class), {})


def test_banned_keys_are_not_generated(fips):
    with refused(ReturnCode.MECHANISM_INVALID, "FIPS mode", "DES3_KEY_GEN"):
        fips.generate_key(MechanismType.DES3_KEY_GEN, {})
    with refused(ReturnCode.MECHANISM_INVALID, "FIPS mode", "EC_EDWARDS_KEY_PAIR_GEN"):
        fips.generate_key_pair(MechanismType.EC_EDWARDS_KEY_PAIR_GEN, {}, {})


@pytest.mark.parametrize("use", DECRYPT_DES3, ids=str)
def test_triple_des_still_decrypts(fips, session, use):
    data = bytes(range(32))
    parameter = parameter_of(use.mechanism)
    encrypted = session.encrypt(new_key(session, use.key_type, SECRET), use.mechanism, data, parameter)
    assert fips.decrypt(new_key(fips, use.key_type, SECRET), use.mechanism, encrypted, parameter) == data


def test_triple_des_keys_are_unwrapped(fips):
    wrapping = new_key(fips, KeyType.AES, SECRET)
    wrapped = fips.wrap(wrapping, NO_PAD, new_key(fips, KeyType.DES3, SECRET))
    key = fips.unwrap(wrapping, NO_PAD, wrapped, {Attribute.CLASS: SECRET, Attribute.KEY_TYPE: KeyType.DES3})
    with refused(ReturnCode.MECHANISM_INVALID, "FIPS mode", "Triple DES"):
        fips.encrypt(key, MechanismType.DES3_ECB, bytes(8))


@pytest.mark.parametrize("curve", CURVES, ids=lambda curve: curve.name)
def test_ecdsa_does_not_sign_a_hash_that_is_weaker_than_the_key(fips, session, curve):
    key = ec.generate_private_key(curve.curve)
    bits = min(curve.curve.key_size, 512)
    public, private = import_both(fips, key)
    _, elsewhere = import_both(session, key)
    for hash_bits in (160, 224, 256, 384, 512, 160):
        digest = bytes(range(hash_bits // 8))
        if hash_bits < bits:
            with refused(ReturnCode.MECHANISM_INVALID, "FIPS mode", "the hash is weaker than the key"):
                fips.sign(private, MechanismType.ECDSA, digest)
        else:
            fips.verify(public, MechanismType.ECDSA, digest, fips.sign(private, MechanismType.ECDSA, digest))
        # Old signatures still verify, and non-FIPS mode has no such rule.
        fips.verify(public, MechanismType.ECDSA, digest, session.sign(elsewhere, MechanismType.ECDSA, digest))


def test_short_secrets_and_small_rsa_keys_are_refused(fips, session):
    generic = MechanismType.GENERIC_SECRET_KEY_GEN
    with refused(ReturnCode.MECHANISM_INVALID, "FIPS mode", "112 bits"):
        fips.generate_key(generic, {Attribute.VALUE_LEN: 13})
    fips.generate_key(generic, {Attribute.VALUE_LEN: 14})
    session.generate_key(generic, {Attribute.VALUE_LEN: 1})
    with refused(ReturnCode.KEY_SIZE_RANGE, "FIPS mode", "1536"):
        fips.import_key({Attribute.PRIVATE_KEY_INFO: private_info(software_rsa(1536))})


def test_ecdh_without_a_kdf_must_be_enabled(hsm, monkeypatch):
    session = log_in(hsm, "alice")
    ecdh = MechanismType.ECDH1_DERIVE
    key = new_key(session, KeyType.EC, ObjectClass.PRIVATE_KEY, {Attribute.EXTRACTABLE: False})
    plain = parameter_of(ecdh)
    assert isinstance(plain, Ecdh)
    command = "hsmbridge configure --enable-ecdh-without-kdf"
    with refused(ReturnCode.ATTRIBUTE_VALUE_INVALID, command):
        session.derive_value(key, ecdh, derived_template(), plain)
    session.derive(key, ecdh, derived_template(), plain)
    monkeypatch.setattr(hsm, "_settings", replace(hsm.settings, mode=Mode.FIPS))
    with refused(ReturnCode.ATTRIBUTE_VALUE_INVALID, command):
        session.derive(key, ecdh, derived_template(), plain)
    session.derive(key, ecdh, derived_template(), replace(plain, kdf=6))
    hsm.configure(ecdh_without_kdf=True)
    assert len(session.derive_value(key, ecdh, {Attribute.KEY_TYPE: KeyType.GENERIC_SECRET}, plain)) == 32
    with refused(ReturnCode.KEY_UNEXTRACTABLE, "clear key extraction is off"):
        session.derive_value(key, ecdh, derived_template(), replace(plain, kdf=6))


def test_a_derive_template_keeps_the_secret_of_ecdh_in_the_hsm(hsm, session):
    hsm.configure(ecdh_without_kdf=True)
    inside = {Attribute.DERIVE_TEMPLATE: ((Attribute.EXTRACTABLE, False),)}
    key = new_key(session, KeyType.EC, ObjectClass.PRIVATE_KEY, inside)
    ecdh = MechanismType.ECDH1_DERIVE
    with refused(ReturnCode.TEMPLATE_INCONSISTENT, "DERIVE_TEMPLATE"):
        session.derive_value(key, ecdh, derived_template(), parameter_of(ecdh))


def test_switch_for_weak_hashes_lifts_only_the_ban_on_ecdsa():
    hsm = initialized(Mode.FIPS)
    hsm.configure(weak_hash=True)
    session = log_in(hsm, "alice")

    _, key = new_pair(session)
    assert session.sign(key, MechanismType.ECDSA, bytes(20))
    with refused(ReturnCode.MECHANISM_INVALID, "FIPS mode"):
        session.encrypt(new_key(session, KeyType.DES3, SECRET), MechanismType.DES3_ECB, bytes(8))


def test_banned_pair_is_refused_when_only_its_template_is_checked(fips):
    with refused(ReturnCode.MECHANISM_INVALID, "FIPS mode"):
        fips.check_generation(MechanismType.EC_EDWARDS_KEY_PAIR_GEN, {})
