"""One Wycheproof vector for each result and set of flags: the module translates arguments and errors correctly.

tests/wycheproof runs all vectors against the engine.
"""

import hmac
import json
from collections.abc import Callable, Iterator
from contextlib import closing
from hashlib import shake_256
from pathlib import Path
from typing import Any

import pytest

from bridge.engine import Attribute, HsmError, KeyType, MechanismType, ObjectClass, Session
from bridge.engine.mechanisms.parameters import Ecdh, Gcm, Iv, Oaep, Pss
from bridge.store import open_home
from support.engine.samples import P256
from support.pkcs11.cryptoki import Program
from support.pkcs11.module import Module
from support.users import log_in

A = Attribute
M = MechanismType
VECTORS = Path(__file__).parents[1] / "vectors/wycheproof"
SECRET = {A.CLASS: ObjectClass.SECRET_KEY, A.KEY_TYPE: KeyType.GENERIC_SECRET}
AES = {**SECRET, A.KEY_TYPE: KeyType.AES, **dict.fromkeys((A.ENCRYPT, A.DECRYPT, A.WRAP, A.UNWRAP), True)}


class Vector:
    """A vector, whose hexadecimal fields and those of its group are attributes, and the ways to run it."""

    def __init__(self, fields: dict[str, Any], program: Program, session: Session) -> None:
        self.fields = fields
        self.program = program
        self.session = session

    def __getattr__(self, name: str) -> bytes:
        return bytes.fromhex(self.fields[name])

    def aes(self) -> int:
        return self.program.create({**AES, A.VALUE: self.key})

    def has_value(self, key: int, value: bytes) -> bool:
        return self.program.sign(key, M.SHA256_HMAC, b"probe") == hmac.digest(value, b"probe", "sha256")

    def cbc(self) -> bool:
        plain = self.program.decrypt(self.aes(), M.AES_CBC_PAD, self.ct, Iv(self.iv))
        return plain == self.msg and self.program.encrypt(self.aes(), M.AES_CBC_PAD, plain, Iv(self.iv)) == self.ct

    def gcm(self) -> bool:
        return self.program.decrypt(self.aes(), M.AES_GCM, self.ct + self.tag, Gcm(self.iv, self.aad)) == self.msg

    def mac(self, mechanism: int, template: dict[Attribute, object]) -> bool:
        key = self.program.create({**template, A.VALUE: self.key})
        return self.program.sign(key, mechanism, self.msg)[: self.fields["tagSize"] // 8] == self.tag

    def verify(self, mechanism: int, parameter: Pss | None = None) -> bool:
        key = self.session.import_key({A.TOKEN: True, A.PUBLIC_KEY_INFO: self.publicKeyDer})
        self.program.verify(key, mechanism, self.msg, self.sig, parameter)
        return True

    def verify_ml_dsa(self) -> bool:
        if "ctx" not in self.fields:
            return self.verify(0x8000_001D)
        # A context needs the mechanism with an external mu (FIPS 204, algorithms 3 and 8).
        message = shake_256(self.publicKey).digest(64) + bytes([0, len(self.ctx)]) + self.ctx + self.msg
        self.fields["msg"] = shake_256(message).hexdigest(64)
        return self.verify(0x8000_001E)

    def oaep(self) -> bool:
        key = self.session.import_key({A.TOKEN: True, A.PRIVATE_KEY_INFO: self.privateKeyPkcs8})
        return self.program.decrypt(key, M.RSA_PKCS_OAEP, self.ct, Oaep(M.SHA256, M.SHA256, self.label)) == self.msg

    def wrap(self, mechanism: int) -> bool:
        key = self.program.unwrap(self.aes(), mechanism, self.ct, SECRET)
        return self.has_value(key, self.msg) and self.program.wrap(self.aes(), mechanism, key) == self.ct

    def ecdh(self) -> bool:
        private = {A.CLASS: ObjectClass.PRIVATE_KEY, A.KEY_TYPE: KeyType.EC, A.DERIVE: True, A.EC_PARAMS: P256}
        key = self.program.create({**private, A.VALUE: self.private})
        peer = Ecdh(1, b"", self.public)
        return self.has_value(self.program.derive(key, M.ECDH1_DERIVE, {**SECRET, A.VALUE_LEN: 32}, peer), self.shared)


BAD_DATA = "ENCRYPTED_DATA_INVALID ENCRYPTED_DATA_LEN_RANGE"
BAD_SIGNATURE = "SIGNATURE_INVALID SIGNATURE_LEN_RANGE"
BAD_WRAP = "WRAPPED_KEY_INVALID WRAPPED_KEY_LEN_RANGE"
# By file: how to run a vector, and the outcomes that an invalid one may have.
FILES: dict[str, tuple[Callable[[Vector], bool], str]] = {
    "aes_cbc_pkcs5": (Vector.cbc, BAD_DATA),
    "aes_gcm": (Vector.gcm, "ENCRYPTED_DATA_INVALID MECHANISM_PARAM_INVALID"),
    "aes_cmac": (lambda v: v.mac(M.AES_CMAC, AES), "False ATTRIBUTE_VALUE_INVALID"),
    "hmac_sha256": (lambda v: v.mac(M.SHA256_HMAC, SECRET), "False"),
    "aes_wrap": (lambda v: v.wrap(M.CLOUDHSM_AES_KEY_WRAP_NO_PAD), BAD_WRAP),
    "aes_kwp": (lambda v: v.wrap(M.CLOUDHSM_AES_KEY_WRAP_ZERO_PAD), BAD_WRAP),
    "ecdh_secp256r1_ecpoint": (Vector.ecdh, "MECHANISM_PARAM_INVALID"),
    "ecdsa_secp256r1_sha256_p1363": (lambda v: v.verify(0x1044), BAD_SIGNATURE),
    "ed25519": (lambda v: v.verify(0x8000_1057), BAD_SIGNATURE),
    "mldsa_65_verify": (Vector.verify_ml_dsa, f"{BAD_SIGNATURE} ATTRIBUTE_VALUE_INVALID"),
    "rsa_oaep_2048_sha256_mgf1sha256": (Vector.oaep, BAD_DATA),
    "rsa_pss_2048_sha256_mgf1_32": (lambda v: v.verify(0x43, Pss(M.SHA256, M.SHA256, 32)), BAD_SIGNATURE),
    "rsa_signature_2048_sha256": (lambda v: v.verify(0x40), BAD_SIGNATURE),
}


@pytest.fixture
def session(module: Module) -> Iterator[Session]:
    """A session with the engine, which imports the keys that C programs cannot create."""
    with closing(open_home(module.daemon.home)) as hsm:
        yield log_in(hsm, "alice")


@pytest.mark.parametrize("name", FILES)
def test_each_kind_of_vector_has_its_outcome(program, session, name):
    groups = json.loads((VECTORS / f"{name}_test.json").read_text())["testGroups"]
    sample = {(test["result"], *test["flags"]): group | test for group in groups for test in group["tests"]}
    run, refusals = FILES[name]
    for (result, *flags), fields in sample.items():
        # PKCS#11 allows shorter ECDSA numbers, unlike IEEE P1363; a context that is too long has no mu.
        if result == "acceptable" or {"SignatureSize", "InvalidContext"} & {*flags}:
            continue
        try:
            outcome = str(run(Vector(fields, program, session)))
        except HsmError as error:
            outcome = error.code.name
        assert outcome in (["True"] if result == "valid" else refusals.split()), fields["tcId"]
