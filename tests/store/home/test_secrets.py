"""Secrets never appear in a home's files or in messages."""

import base64
from collections.abc import Iterator
from functools import partial
from itertools import product

import pytest
from cryptography.hazmat.primitives.asymmetric import ec, rsa

from bridge.engine import Attribute, HsmError, MechanismType, ReturnCode, Role, Session
from bridge.engine.keys.attribute_rules import parse
from bridge.engine.keys.attributes import Value
from support.engine.samples import private_info, public_info, refused, software_rsa
from support.tampering import opened
from support.users import PASSWORDS, log_in

RSA_KEY = software_rsa()
EC_KEY = ec.derive_private_key(0xC0FFEE1234567890ABCDEF00112233445566778899AABBCCDDEEFF0123456789, ec.SECP256R1())
AES_KEY = bytes.fromhex("a1b2c3d4e5f60718293a4b5c6d7e8f90a1b2c3d4e5f60718293a4b5c6d7e8f91")


def secret_numbers() -> dict[str, bytes]:
    numbers = RSA_KEY.private_numbers()
    parts = {"d": numbers.d, "p": numbers.p, "q": numbers.q, "dp": numbers.dmp1, "dq": numbers.dmq1, "qi": numbers.iqmp}
    found = {f"RSA {name}": value.to_bytes((value.bit_length() + 7) // 8, "big") for name, value in parts.items()}
    scalar = EC_KEY.private_numbers().private_value.to_bytes(32, "big")
    return {**found, "EC": scalar, "AES": AES_KEY}


def needles(secret: bytes) -> Iterator[bytes]:
    """Yield the encodings in which a secret could appear; 16 bytes from its middle are enough to find it."""
    middle = secret[len(secret) // 2 - 8 :][:16]
    for part in (middle, middle[::-1]):
        yield part
        yield part.hex().encode()
        yield part.hex().upper().encode()
    for shift in range(3):
        # Base64 of a part, wherever in its group of three the part begins.
        yield base64.b64encode(bytes(shift) + middle)[4:-4]
    yield repr(middle)[2:-1].encode()
    yield str(int.from_bytes(secret, "big")).encode()[:40]


def pkcs8_slices(key: rsa.RSAPrivateKey | ec.EllipticCurvePrivateKey) -> Iterator[bytes]:
    """Yield the parts of a private key's DER that the public key's does not have."""
    der = private_info(key)
    public = public_info(key.public_key())
    for at in range(0, len(der) - 24, 8):
        if der[at : at + 12] not in public and der[at + 12 : at + 24] not in public:
            yield der[at : at + 24]


NEEDLES = [
    *(needle for secret in secret_numbers().values() for needle in needles(secret)),
    *(part for key in (RSA_KEY, EC_KEY) for part in pkcs8_slices(key)),
    *(form for each in PASSWORDS.values() for form in (each, each.hex().encode(), base64.b64encode(each)[:-4])),
]


def assert_free_of_secrets(content: bytes) -> None:
    assert not [needle for needle in NEEDLES if needle in content]


def import_all(session: Session, **given: Value) -> list[int]:
    private = [{Attribute.PRIVATE_KEY_INFO: private_info(key)} for key in (RSA_KEY, EC_KEY)]
    return session.import_keys([each | parse(given) for each in (*private, {Attribute.VALUE: AES_KEY})])


def test_search_detects_secrets():
    for content in (
        private_info(RSA_KEY),
        private_info(EC_KEY).hex().encode(),
        b"." + base64.b64encode(AES_KEY),
        b"." + base64.b64encode(b"xy" + private_info(EC_KEY)),
        str(RSA_KEY.private_numbers().d).encode(),
        b"password: " + PASSWORDS["alice"],
    ):
        with pytest.raises(AssertionError):
            assert_free_of_secrets(content)


def test_no_file_holds_a_secret_at_any_time(home):
    def search() -> None:
        assert_free_of_secrets(b"".join(path.read_bytes() for path in home.rglob("*") if path.is_file()))

    with opened(home) as hsm:
        session = log_in(hsm, "alice")
        rsa_handle, ec_handle, aes_handle = import_all(session, TOKEN=True, LABEL="imported")
        search()
        session.sign(rsa_handle, MechanismType.RSA_PKCS, b"data")
        session.sign(ec_handle, MechanismType.ECDSA, bytes(32))
        session.set_attributes(rsa_handle, {Attribute.LABEL: "changed"})
        # People type passwords where names belong, and the audit log must not record them.
        for role in Role:
            with refused(ReturnCode.PIN_INCORRECT):
                hsm.open_session().login(role, PASSWORDS["alice"].decode(), b"wrong-password")
        with pytest.raises(HsmError):
            log_in(hsm, "admin").change_password(Role.ADMIN, PASSWORDS["bob"].decode(), PASSWORDS["bob"])
        search()
        for handle in (rsa_handle, ec_handle, aes_handle):
            session.destroy(handle)
        search()
    search()


def test_destroyed_key_leaves_no_record_in_free_pages(home):
    with opened(home) as hsm:
        session = log_in(hsm, "alice")
        handles = import_all(session, TOKEN=True, LABEL="unmistakable-label")
        for handle in handles:
            session.destroy(handle)
    assert b"unmistakable-label" not in (home / "hsm.db").read_bytes()


def test_attributes_and_representations_hold_no_secret(hsm, session):
    for handle in (*import_all(session), *import_all(session, TOKEN=True)):
        attributes = session.attributes(handle)
        assert not {Attribute.VALUE, Attribute.PRIVATE_KEY_INFO} & attributes.keys()
        assert_free_of_secrets(b"".join(value for value in attributes.values() if isinstance(value, bytes)))
        assert_free_of_secrets(f"{attributes} {hsm.get(handle)} {hsm.get(handle)!r} {session!r} {hsm!r}".encode())


def test_error_messages_hold_no_secret(session):
    rsa_info = private_info(RSA_KEY)
    ec_info = private_info(EC_KEY)
    handle = import_all(session)[0]
    secrets = (rsa_info, ec_info, AES_KEY, AES_KEY[:-1], rsa_info[:-1], ec_info[:-1])
    names = ("PRIVATE_KEY_INFO", "PUBLIC_KEY_INFO", "VALUE", "EC_PARAMS", "PUBLIC_EXPONENT", "MODULUS")
    extras = ({}, {"TRUSTED": True}, {"LABEL": "x" * 128}, {"CLASS": 99}, {"PRIVATE": False}, {"VALUE_LEN": 1})
    operations = (
        *(session.import_key, session.find, partial(session.set_attributes, handle)),
        lambda public: session.generate_key_pair(MechanismType.EC_KEY_PAIR_GEN, public, {}),
        partial(session.generate_key, MechanismType.AES_KEY_GEN),
    )
    errors = {}
    for secret, name, extra, operation in product(secrets, names, extras, operations):
        try:
            operation(parse({name: secret, **extra}))
        except HsmError as error:
            errors[error.message] = error.code
    assert_free_of_secrets("".join(errors).encode())
    assert len(set(errors.values())) >= 6
