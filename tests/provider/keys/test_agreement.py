"""Key agreement: ECDH with and without the KDF of ANSI X9.63, and its refusals."""

from typing import Any

import pytest
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.kdf.x963kdf import X963KDF

from bridge.engine import Role
from bridge.engine.model.audit import Actor, Opcode
from bridge.store import read_audit
from provider.jca import (
    EXCEPTIONS,
    HSM,
    ILLEGAL_STATE,
    INVALID_KEY,
    INVALID_PARAMETER,
    NO_ALGORITHM,
    agreement,
    generate,
    instance,
    java,
    new_helper,
    private_key,
    public_key,
    refused,
)
from provider.maps import PROVIDER, all_keys, attributes, clear_extraction, ecdh_without_kdf, jbytes, null
from support.engine.samples import HASHES, private_info, public_info

CURVES: dict[str, ec.EllipticCurve] = {
    "P-224": ec.SECP224R1(),
    "P-256": ec.SECP256R1(),
    "secp256k1": ec.SECP256K1(),
    "P-384": ec.SECP384R1(),
    "P-521": ec.SECP521R1(),
}

OURS, THEIRS = (ec.generate_private_key(ec.SECP256R1()) for _ in range(2))


def hsm_key(key: ec.EllipticCurvePrivateKey, provider: Any = HSM, **given: Any) -> Any:
    """Import a private key that may derive."""
    params = private_key("EC", private_info(key)).getParams()
    value = key.private_numbers().private_value.to_bytes(66, "big")
    factory = instance("KeyFactory", "EC", provider)
    return factory.generatePrivate(attributes(EC_PARAMS=params, VALUE=value, DERIVE=True, **given))


def peer_key(key: ec.EllipticCurvePrivateKey) -> Any:
    return public_key("EC", public_info(key.public_key()))


def spec(info: bytes, **given: Any) -> Any:
    return java(f"{PROVIDER}.spec.EcdhWithX963KdfParamSpec")(jbytes(info), attributes(**given))


def value_of(key: Any) -> bytes:
    return bytes(key.getEncoded())


def wrong_point() -> Any:
    """Return a public key whose point is on no curve that has a name."""
    parameters = generate("EC", "SunEC").getPublic().getParams()
    one = java("java.math.BigInteger").ONE
    point = java("java.security.spec.ECPoint")(one, one)
    spec = java("java.security.spec.ECPublicKeySpec")(point, parameters)
    return instance("KeyFactory", "EC", "SunEC").generatePublic(spec)


@pytest.mark.parametrize("curve", ["P-256", "P-521"])
def test_plain_ecdh_returns_the_shared_secret(jvm, curve):
    ours = ec.generate_private_key(CURVES[curve])
    theirs = ec.generate_private_key(CURVES[curve])
    shared = ours.exchange(ec.ECDH(), theirs.public_key())
    one = agreement("ECDH", hsm_key(ours, EXTRACTABLE=False))
    for name in ("GenericSecret", "HmacSHA256", *(["AES"] if len(shared) == 32 else [])):
        one.doPhase(peer_key(theirs), True)
        key = one.generateSecret(name)
        assert key.getAlgorithm() == name
        with clear_extraction(jvm.hsm):
            assert value_of(key) == shared
    with ecdh_without_kdf(jvm.hsm):
        one.doPhase(peer_key(theirs), True)
        assert bytes(one.generateSecret()) == shared
        one.doPhase(peer_key(theirs), True)
        premaster = one.generateSecret("TlsPremasterSecret")
        assert premaster.getAlgorithm() == "TlsPremasterSecret"
        assert value_of(premaster) == shared
        one.doPhase(peer_key(theirs), True)
        room = jbytes(bytes(len(shared) + 2))
        with refused("javax.crypto.ShortBufferException", str(len(shared))):
            one.generateSecret(room, 3)
        assert one.generateSecret(room, 2) == len(shared)
        assert bytes(room) == bytes(2) + shared


def test_plain_ecdh_derives_aes_keys_of_the_requested_size(jvm):
    ours = ec.generate_private_key(ec.SECP384R1())
    theirs = ec.generate_private_key(ec.SECP384R1())
    shared = ours.exchange(ec.ECDH(), theirs.public_key())
    one = agreement("ECDH", hsm_key(ours), attributes(SIZE=128, LABEL="agreed", SIGN=False))
    one.doPhase(peer_key(theirs), True)
    key = one.generateSecret("AES")
    with clear_extraction(jvm.hsm):
        assert value_of(key) == shared[-16:]
    one = agreement("ECDH", hsm_key(ours))
    one.doPhase(peer_key(theirs), True)
    with refused(INVALID_KEY, "128, 192 or 256 bits", "384 bits"):
        one.generateSecret("AES")
    one.init(hsm_key(ours), attributes(SIZE=512))
    one.doPhase(peer_key(theirs), True)
    with refused(INVALID_KEY, "48 bytes", "64"):
        one.generateSecret("GenericSecret")


def test_raw_secret_is_refused_with_a_remedy_and_leaves_no_key(account):
    one = agreement("ECDH", hsm_key(OURS, account.provider), provider=account.provider)
    before = all_keys(account.provider)
    one.doPhase(peer_key(THEIRS), True)
    command = "hsmbridge configure --enable-ecdh-without-kdf"
    with refused(ILLEGAL_STATE, command, "generateSecret("):
        one.generateSecret()
    with refused(ILLEGAL_STATE, command):
        one.generateSecret(jbytes(bytes(100)), 0)
    with refused(INVALID_KEY, command):
        one.generateSecret("TlsPremasterSecret")
    assert all_keys(account.provider) == before
    assert one.generateSecret("GenericSecret").getAlgorithm() == "GenericSecret"


def test_raw_secret_needs_extractable(jvm, account):
    key = hsm_key(OURS, account.provider)
    before = all_keys(account.provider)
    for algorithm, switched_on in (("ECDH", ecdh_without_kdf), ("ECDHwithX963SHA256KDF", clear_extraction)):
        one = agreement(algorithm, key, attributes(EXTRACTABLE=False, SIZE=256), provider=account.provider)
        one.doPhase(peer_key(THEIRS), True)
        with switched_on(jvm.hsm), refused(ILLEGAL_STATE, "EXTRACTABLE"):
            one.generateSecret()
    assert all_keys(account.provider) == before


def test_cms_finds_everything_by_object_identifier(jvm, classes):
    """As BouncyCastle does: the factory of the sender's key, the agreement, the key that wraps, and its cipher."""
    shared = OURS.exchange(ec.ECDH(), THEIRS.public_key())
    x509 = java("java.security.spec.X509EncodedKeySpec")(jbytes(public_info(THEIRS.public_key())))
    material = new_helper(classes, "KeyingMaterial")
    for identifiers, hash_ in [
        (("1.3.133.16.840.63.0.2", "1.3.133.16.840.63.0.3"), "SHA1"),
        *(((f"1.3.132.1.11.{i}", f"1.3.132.1.14.{i}"), f"SHA{bits}") for i, bits in enumerate((224, 256, 384, 512))),
    ]:
        for identifier in identifiers:
            sender = instance("KeyFactory", identifier).generatePublic(x509)
            one = agreement(identifier, hsm_key(OURS), material)
            one.doPhase(sender, True)
            key = one.generateSecret("2.16.840.1.101.3.4.1.25")
            assert key.getAlgorithm() == "AES"
            with clear_extraction(jvm.hsm):
                assert value_of(key) == X963KDF(HASHES[hash_.replace("SHA", "SHA-")], 24, b"\1\2\3").derive(shared)
    for arc, size in (("", 16), ("2", 24), ("4", 32)):
        for last in ("5", "8"):
            one.doPhase(sender, True)
            wrapping = one.generateSecret(f"2.16.840.1.101.3.4.1.{arc}{last}")
            cipher = instance("Cipher", f"2.16.840.1.101.3.4.1.{arc}{last}")
            cipher.init(cipher.WRAP_MODE, wrapping)
            assert len(bytes(cipher.wrap(wrapping))) == size + 8


def test_phases_must_come_in_order(jvm):
    peer = peer_key(THEIRS)
    with refused(ILLEGAL_STATE):
        agreement("ECDH").doPhase(peer, True)
    one = agreement("ECDH", hsm_key(OURS))
    with refused(ILLEGAL_STATE):
        one.generateSecret()
    with refused(ILLEGAL_STATE):
        one.generateSecret("GenericSecret")
    with refused(ILLEGAL_STATE, "lastPhase must be true"):
        one.doPhase(peer, False)
    one.doPhase(peer, True)
    with refused(ILLEGAL_STATE, "Phase already executed"):
        one.doPhase(peer, True)
    one.generateSecret("GenericSecret")
    with refused(ILLEGAL_STATE):
        one.generateSecret("GenericSecret")
    one.doPhase(peer, True)
    one.init(hsm_key(OURS))
    with refused(ILLEGAL_STATE):
        one.generateSecret("GenericSecret")


def test_peer_that_is_not_on_the_curve_is_refused(jvm, pairs):
    for algorithm in ("ECDH", "ECDHwithX963SHA256KDF"):
        one = agreement(algorithm, hsm_key(OURS), attributes(SIZE=128))
        for curve in ("P-224", "P-384", "secp256k1"):
            with refused(INVALID_KEY, "on one curve"):
                one.doPhase(peer_key(ec.generate_private_key(CURVES[curve])), True)
        with refused(INVALID_KEY):
            one.doPhase(wrong_point(), True)
        for key in (pairs["RSA"].getPublic(), pairs["EC"].getPrivate()):
            with refused(INVALID_KEY, "needs a public EC key"):
                one.doPhase(key, True)
        one.doPhase(pairs["EC"].getPublic(), True)
        assert one.generateSecret("AES").getAlgorithm() == "AES"


def test_wrong_keys_parameters_and_algorithms_are_refused(jvm, pairs):
    for key in (pairs["RSA"].getPrivate(), pairs["EC"].getPublic(), null("java.security.Key")):
        with refused(INVALID_KEY, "needs a private EC key"):
            instance("KeyAgreement", "ECDH").init(key)
    ours = hsm_key(OURS)
    for algorithm, parameters in [
        ("ECDH", spec(b"", SIZE=256)),
        ("ECDHwithX963SHA1KDF", java("javax.crypto.spec.IvParameterSpec")(bytes(16))),
    ]:
        with refused(INVALID_PARAMETER, "takes a KeyAttributesMap"):
            agreement(algorithm, ours, parameters)
    one = agreement("ECDHwithX963SHA1KDF", ours)
    one.doPhase(pairs["EC"].getPublic(), True)
    for name in ("RSA", "Blowfish", ""):
        with refused(NO_ALGORITHM, "derives keys for AES"):
            one.generateSecret(name)
    with refused(INVALID_KEY, "lack SIZE"):
        one.generateSecret("AES")
    one.init(ours, attributes(SIZE=136))
    one.doPhase(pairs["EC"].getPublic(), True)
    with refused(INVALID_KEY, "128, 192 or 256"):
        one.generateSecret("AES")
    with refused(INVALID_KEY, "KEY_TYPE"):
        one.init(ours, attributes(SIZE=128, KEY_TYPE=java(f"{PROVIDER}.attributes.KeyType").RSA))
        one.doPhase(pairs["EC"].getPublic(), True)
        one.generateSecret("AES")


def test_key_without_derive_is_refused(jvm, pairs):
    one = agreement("ECDHwithX963SHA256KDF", pairs["EC"].getPrivate(), attributes(SIZE=256))
    one.doPhase(pairs["EC"].getPublic(), True)
    with refused(INVALID_KEY, "An attempt has been made", "DERIVE") as caught:
        one.generateSecret("AES")
    assert caught.value.getCause().getClass().getName() == f"{EXCEPTIONS}.KeyUsageException"


def test_desede_and_hmac_keys_get_their_natural_size(jvm, pairs):
    ours = hsm_key(OURS)
    for name, size in [("DESede", 24), ("HmacSHA1", 20), ("HmacSHA512", 64)]:
        one = agreement("ECDHwithX963SHA256KDF", ours)
        one.doPhase(pairs["EC"].getPublic(), True)
        key = one.generateSecret(name)
        assert key.getAlgorithm() == name
        with clear_extraction(jvm.hsm):
            assert len(value_of(key)) == size


def test_the_other_sides_key_is_checked_without_becoming_a_key_of_the_hsm(jvm, account):
    one = agreement("ECDH", hsm_key(OURS, account.provider), provider=account.provider)
    before = len(list(read_audit(jvm.home)))

    one.doPhase(peer_key(THEIRS), True)
    one.generateSecret("GenericSecret")

    # The JVM's cleaner ends the sessions of earlier tests at any time, so only this user's events count.
    user = Actor(Role.CRYPTO_USER, account.name)
    events = [record.event for record in read_audit(jvm.home, before)]
    assert [event.opcode for event in events if event.actor == user] == [Opcode.DERIVE_KEY]


def test_software_key_is_imported_while_in_use(account):
    software = private_key("EC", private_info(OURS))
    one = agreement("ECDH", software, provider=account.provider)
    assert len(all_keys(account.provider)) == 1
    one.doPhase(peer_key(THEIRS), True)
    one.generateSecret("GenericSecret").destroy()
    with refused(INVALID_KEY):
        one.init(peer_key(THEIRS))
    assert all_keys(account.provider) == []
