"""Keys, assertions and small helpers that many tests use."""

import datetime
import subprocess
import threading
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from dataclasses import dataclass
from functools import cache
from pathlib import Path

import pytest
from cryptography import x509
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import ec, rsa
from cryptography.hazmat.primitives.keywrap import aes_key_unwrap_with_padding
from cryptography.hazmat.primitives.serialization import (
    Encoding,
    NoEncryption,
    PrivateFormat,
    PublicFormat,
    load_pem_private_key,
)

from bridge.engine import Attribute, HsmError, KeyType, MechanismType, ObjectClass, ReturnCode, Session
from bridge.engine.keys.attributes import Value
from bridge.engine.keys.curves import curve_named
from bridge.engine.keys.material import PrivateKey, PublicKey

P256 = curve_named("secp256r1").params
CLASSES = (ObjectClass.SECRET_KEY, ObjectClass.PUBLIC_KEY, ObjectClass.PRIVATE_KEY)
HASHES: dict[str, hashes.HashAlgorithm] = {
    "SHA-1": hashes.SHA1(),  # noqa: S303 - the HSM has it
    "SHA-224": hashes.SHA224(),
    "SHA-256": hashes.SHA256(),
    "SHA-384": hashes.SHA384(),
    "SHA-512": hashes.SHA512(),
}
Template = dict[Attribute, Value]
_RSA_KEYS = Path(__file__).with_name("rsa")
AES_KEY: Template = {Attribute.CLASS: ObjectClass.SECRET_KEY, Attribute.KEY_TYPE: KeyType.AES}
GENERIC_KEY: Template = {**AES_KEY, Attribute.KEY_TYPE: KeyType.GENERIC_SECRET}
NO_PAD = MechanismType.CLOUDHSM_AES_KEY_WRAP_NO_PAD
ZERO_PAD = MechanismType.CLOUDHSM_AES_KEY_WRAP_ZERO_PAD


@dataclass
class Refusal:
    """The error that ended a block."""

    error: HsmError | None = None

    @property
    def message(self) -> str:
        assert self.error is not None
        return self.error.message


def expect_code(error: HsmError, *codes: ReturnCode) -> None:
    """Fail unless a refusal has one of these codes."""
    if error.code not in codes:
        pytest.fail(f"{error.code.name}: {error.message}")


@contextmanager
def refused(code: ReturnCode, *texts: str) -> Iterator[Refusal]:
    """Expect a refusal with that code, whose message is a sentence that has all these texts."""
    refusal = Refusal()
    with pytest.raises(HsmError) as caught:
        yield refusal
    refusal.error = caught.value
    assert caught.value.code is code, f"{caught.value.code.name}: {caught.value.message}"
    assert caught.value.message.endswith(".")
    assert str(caught.value) == caught.value.message
    for text in texts:
        assert text in caught.value.message


def new_pair(session: Session, curve: bytes = P256, /, **both: Value) -> tuple[int, int]:
    """Generate an EC key pair; keywords are attributes of both halves."""
    template = {Attribute[name]: value for name, value in both.items()}
    return session.generate_key_pair(MechanismType.EC_KEY_PAIR_GEN, {Attribute.EC_PARAMS: curve, **template}, template)


def new_aes(session: Session, length: int = 32, /, **given: Value) -> int:
    """Generate an AES key; keywords are its attributes."""
    template = {Attribute[name]: value for name, value in given.items()}
    return session.generate_key(MechanismType.AES_KEY_GEN, {Attribute.VALUE_LEN: length, **template})


def import_secret(session: Session, value: bytes, key_type: KeyType = KeyType.AES, /, **given: Value) -> int:
    """Import a secret key that may be used for everything; keywords are its attributes."""
    template = {Attribute[name]: value for name, value in given.items()}
    return session.import_key(
        {Attribute.KEY_TYPE: key_type, Attribute.VALUE: value, Attribute.DERIVE: True, **template}
    )


def public_info(key: PublicKey) -> bytes:
    return key.public_bytes(Encoding.DER, PublicFormat.SubjectPublicKeyInfo)


def private_info(key: PrivateKey) -> bytes:
    return key.private_bytes(Encoding.DER, PrivateFormat.PKCS8, NoEncryption())


@cache
def software_rsa(bits: int = 2048) -> rsa.RSAPrivateKey:
    """Return a software RSA key; the usual sizes come from files, because generating is slow."""
    file = _RSA_KEYS / f"{bits}.pem"
    if file.exists():
        return load_pem_private_key(file.read_bytes(), None, unsafe_skip_rsa_key_validation=True)
    return rsa.generate_private_key(65537, bits)


def import_both(session: Session, key: PrivateKey) -> tuple[int, int]:
    """Import both halves of a key pair."""
    public = session.import_key({Attribute.PUBLIC_KEY_INFO: public_info(key.public_key())})
    return public, session.import_key({Attribute.PRIVATE_KEY_INFO: private_info(key)})


def value_of(session: Session, handle: int) -> bytes:
    """Return a key's value, by having the engine wrap it."""
    return aes_key_unwrap_with_padding(bytes(32), session.wrap(import_secret(session, bytes(32)), ZERO_PAD, handle))


def flipped(data: bytes, at: int = -1) -> bytes:
    """Return the data with one bit changed."""
    changed = bytearray(data)
    changed[at] ^= 1
    return bytes(changed)


def code_of(call: Callable[[], object]) -> ReturnCode | None:
    """Return the code of a call's refusal, or None if it succeeds."""
    try:
        call()
    except HsmError as error:
        return error.code
    return None


def in_threads(*calls: Callable[[], object]) -> list[ReturnCode | None]:
    """Start all calls at the same moment, and return their codes."""
    start = threading.Barrier(len(calls))

    def run(call: Callable[[], object]) -> ReturnCode | None:
        start.wait()
        return code_of(call)

    with ThreadPoolExecutor(len(calls)) as pool:
        return list(pool.map(run, calls))


def openssl(line: str, data: bytes = b"", cwd: Path | None = None) -> bytes:
    """Run the openssl program with the data as input, and return its output."""
    return subprocess.run(["openssl", *line.split()], input=data, cwd=cwd, capture_output=True, check=True).stdout


def run_after(monkeypatch: pytest.MonkeyPatch, owner: object, name: str, *actions: Callable[[], object]) -> None:
    """Run actions right after the next call of a function, as another thread might."""
    original = getattr(owner, name)

    def patched(*arguments: object, **keywords: object) -> object:
        result = original(*arguments, **keywords)
        monkeypatch.setattr(owner, name, original)
        for action in actions:
            action()
        return result

    monkeypatch.setattr(owner, name, patched)


def one_of_each(session: Session, **given: Value) -> dict[ObjectClass, int]:
    public, private = new_pair(session, **given)
    return dict(zip(CLASSES, (new_aes(session, **given), public, private), strict=True))


def authority(name: str) -> bytes:
    """Return a new self-signed certificate in PEM."""
    key = ec.generate_private_key(ec.SECP256R1())
    subject = x509.Name.from_rfc4514_string(f"CN={name}")
    now = datetime.datetime(2026, 1, 1, tzinfo=datetime.UTC)
    builder = x509.CertificateBuilder().subject_name(subject).issuer_name(subject).public_key(key.public_key())
    builder = builder.serial_number(x509.random_serial_number()).not_valid_before(now)
    return builder.not_valid_after(now.replace(year=2036)).sign(key, hashes.SHA256()).public_bytes(Encoding.PEM)
