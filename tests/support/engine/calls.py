"""One working call of every operation of every mechanism, for matrices over all of them."""

from collections.abc import Callable, Iterator
from functools import cache
from typing import NamedTuple

from cryptography.hazmat.primitives.asymmetric import ec, ed25519, mldsa

from bridge.engine import Attribute, KeyType, MechanismType, ObjectClass, Session
from bridge.engine.keys.attribute_rules import RULES, Origin
from bridge.engine.keys.attributes import KEY_TYPES
from bridge.engine.mechanisms import MECHANISMS
from bridge.engine.mechanisms import parameters as p
from support.engine.samples import AES_KEY, Template, private_info, public_info, software_rsa

M = MechanismType
SECRET = ObjectClass.SECRET_KEY
PUBLIC = ObjectClass.PUBLIC_KEY
PRIVATE = ObjectClass.PRIVATE_KEY

USAGE = {
    "sign": Attribute.SIGN,
    "verify": Attribute.VERIFY,
    "encrypt": Attribute.ENCRYPT,
    "decrypt": Attribute.DECRYPT,
    "wrap": Attribute.WRAP,
    "unwrap": Attribute.UNWRAP,
    "derive": Attribute.DERIVE,
}
"""The attribute that each operation needs (PKCS#11 v3.1, section 4), written down a second time on purpose."""

GIVEN_FLAGS = [
    name
    for name, rule in RULES.items()
    if rule.kind is bool and rule.origin is Origin.CALLER and name is not Attribute.PRIVATE
]
"""The flags that a caller can set to true or false; secret keys have them all."""
_PUBLIC_SIDE = {"verify", "encrypt", "wrap"}
_ASYMMETRIC = {KeyType.RSA, KeyType.EC, KeyType.EC_EDWARDS, KeyType.ML_DSA}


class Use(NamedTuple):
    """An operation of a mechanism with a type of key."""

    mechanism: MechanismType
    operation: str
    key_type: KeyType

    @property
    def object_class(self) -> ObjectClass:
        """The class of key that the operation uses."""
        if self.key_type not in _ASYMMETRIC:
            return SECRET
        return PUBLIC if self.operation in _PUBLIC_SIDE else PRIVATE

    def __str__(self) -> str:
        return f"{self.mechanism.name}-{self.operation}-{self.key_type.name}"


def uses() -> Iterator[Use]:
    """Return every operation that the table of mechanisms has for the keys of CloudHSM."""
    for entry in MECHANISMS.values():
        for operation in USAGE:
            if getattr(entry, operation) is not None:
                for key_type in sorted(entry.key_types & set(KEY_TYPES)):
                    yield Use(entry.type, operation, key_type)


@cache
def _software(key_type: KeyType) -> tuple[bytes, bytes]:
    """Return a public and a private key of a type, as X.509 and PKCS#8."""
    key = {
        KeyType.RSA: software_rsa,
        KeyType.EC: lambda: ec.generate_private_key(ec.SECP256R1()),
        KeyType.EC_EDWARDS: ed25519.Ed25519PrivateKey.generate,
        KeyType.ML_DSA: mldsa.MLDSA44PrivateKey.generate,
    }[key_type]()
    return public_info(key.public_key()), private_info(key)


def import_template(key_type: KeyType, object_class: ObjectClass) -> Template:
    """Return the template that imports the tests' key of that type and class."""
    if object_class is PUBLIC:
        return {Attribute.PUBLIC_KEY_INFO: _software(key_type)[0]}
    if object_class is PRIVATE:
        return {Attribute.PRIVATE_KEY_INFO: _software(key_type)[1]}
    length = 24 if key_type is KeyType.DES3 else 32
    return {Attribute.KEY_TYPE: key_type, Attribute.VALUE: bytes(range(1, length + 1))}


def may_have(object_class: ObjectClass, flag: Attribute) -> bool:
    """Return whether a flag may be true on a class of keys."""
    return object_class in RULES[flag].classes and (flag, object_class) != (Attribute.DERIVE, PUBLIC)


def new_key(session: Session, key_type: KeyType, object_class: ObjectClass, given: Template | None = None) -> int:
    """Import the key of that type and class, with every usage unless ``given`` says otherwise."""
    usages = {name: True for name in USAGE.values() if may_have(object_class, name)}
    return session.import_key(import_template(key_type, object_class) | usages | (given or {}))


_SHA256 = M.SHA256.value
_OAEP = p.Oaep(_SHA256, _SHA256)
_PARAMETERS: dict[MechanismType, p.Parameter] = {
    M.AES_CBC: p.Iv(bytes(16)),
    M.AES_CBC_PAD: p.Iv(bytes(16)),
    M.AES_CTR: p.Iv(bytes(16)),
    M.AES_GCM: p.Gcm(bytes(12), b"aad"),
    M.CLOUDHSM_AES_GCM: p.Gcm(b"", b"aad"),
    M.DES3_CBC: p.Iv(bytes(8)),
    M.DES3_CBC_PAD: p.Iv(bytes(8)),
    M.RSA_PKCS_OAEP: _OAEP,
    M.RSA_AES_KEY_WRAP: p.RsaAesKeyWrap(256, _SHA256, _SHA256),
    M.RSA_PKCS_PSS: p.Pss(_SHA256, _SHA256, 32),
    M.EDDSA: p.Eddsa(0),
    M.HKDF_DERIVE: p.Hkdf(_SHA256, b"salt", b"info"),
    M.SP800_108_COUNTER_KDF: p.CounterKdf(32, b"prefix", b"suffix"),
}


def parameter_of(mechanism: MechanismType, key_type: KeyType | None = None) -> p.Parameter | None:
    """Return a parameter that works, with a type of key if that matters."""
    if mechanism is M.CLOUDHSM_SP800_108_COUNTER_KDF:
        prf = M.AES_CMAC if key_type is KeyType.AES else M.SHA256_HMAC
        return p.LabelledKdf(prf, 32, 1, 32, b"label", b"context")
    if mechanism is M.ECDH1_DERIVE:
        return p.Ecdh(1, b"", _software(KeyType.EC)[0])
    return _PARAMETERS.get(mechanism)


def _data(mechanism: MechanismType) -> bytes:
    return bytes(64) if mechanism is M.ML_DSA_EXTERNAL_MU else bytes(range(32))


def new_payload(session: Session, given: Template | None = None) -> int:
    """Return an AES key to be wrapped."""
    return new_key(session, KeyType.AES, SECRET, given)


def derived_template(given: Template | None = None) -> Template:
    """Return a template for a derived key."""
    return {Attribute.KEY_TYPE: KeyType.AES, Attribute.VALUE_LEN: 32} | (given or {})


def perform(session: Session, use: Use, key: int, parameter: p.Parameter | None, data=b"", given=None) -> object:
    """Do an operation; ``given`` is the template of a new key.

    ``data`` is the signature, the ciphertext, the wrapped key, or the handle of the key to wrap.
    """
    mechanism = use.mechanism
    message = _data(use.mechanism)
    return {
        "sign": lambda: session.sign(key, mechanism, message, parameter),
        "verify": lambda: session.verify(key, mechanism, message, data, parameter),
        "encrypt": lambda: session.encrypt(key, mechanism, message, parameter),
        "decrypt": lambda: session.decrypt(key, mechanism, data, parameter),
        "wrap": lambda: session.wrap(key, mechanism, data or new_payload(session), parameter),
        "unwrap": lambda: session.unwrap(key, mechanism, data, AES_KEY | (given or {}), parameter),
        "derive": lambda: session.derive(key, mechanism, derived_template(given), parameter),
    }[use.operation]()


def valid_input(session: Session, use: Use) -> bytes:
    """Return a signature, ciphertext or wrapped key that the use accepts; empty if it needs none."""
    operation = {"decrypt": "encrypt", "unwrap": "wrap", "verify": "sign"}.get(use.operation)
    if operation is None:
        return b""
    # AES_GCM does not encrypt with a given IV, and AES_CBC does not wrap.
    mechanism = M.CLOUDHSM_AES_GCM if use.mechanism is M.AES_GCM else use.mechanism
    inverse = Use(mechanism, "encrypt" if mechanism is M.AES_CBC else operation, use.key_type)
    return perform(session, inverse, new_key(session, use.key_type, inverse.object_class), parameter_of(mechanism))


def prepare(session: Session, use: Use) -> Callable[[int, Template], object]:
    """Return a function that does the operation on valid data; it takes a key, and the template of a new key."""
    if use == (M.AES_GCM, "encrypt", KeyType.AES):
        return lambda key, _: perform(session, use, key, p.Gcm(session.make_iv(), b"aad"))
    parameter = parameter_of(use.mechanism, use.key_type)
    data = new_payload(session) if use.operation == "wrap" else valid_input(session, use)
    if use.mechanism is M.AES_GCM and use.operation != "wrap":
        parameter = p.Gcm(data[:12], b"aad")
        data = data[12:]
    return lambda key, given: perform(session, use, key, parameter, data, given)
