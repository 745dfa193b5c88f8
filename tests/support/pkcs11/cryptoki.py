"""The module's functions for tests in Python, with the methods of an engine session.

A program has one login for all its sessions, so each Program loads its own copy of the module.
"""

import ctypes
import itertools
import shutil
import struct
from collections.abc import Mapping
from ctypes import addressof, c_size_t, create_string_buffer
from pathlib import Path

from bridge.engine import HsmError, MechanismType, ReturnCode
from bridge.engine.mechanisms.parameters import Ecdh, Gcm, Iv, Oaep, Parameter, Pss

Template = Mapping[int, object]

_USER = 1
_READ_WRITE = 0x2 | 0x4  # CKF_RW_SESSION and CKF_SERIAL_SESSION
_FOUND = 100
# PKCS#11's codes for a missing key, where the engine has OBJECT_HANDLE_INVALID.
_HANDLES = {
    ReturnCode.KEY_HANDLE_INVALID,
    ReturnCode.WRAPPING_KEY_HANDLE_INVALID,
    ReturnCode.UNWRAPPING_KEY_HANDLE_INVALID,
}
_MGF = {
    MechanismType.SHA_1: 1,
    MechanismType.SHA256: 2,
    MechanismType.SHA384: 3,
    MechanismType.SHA512: 4,
    MechanismType.SHA224: 5,
}

_copies = itertools.count()


class Program:
    """A program that has loaded the module; it offers ``room`` bytes for a result, or asks for its length if None."""

    def __init__(self, module: Path, folder: Path, room: int | None = None) -> None:
        """Load a copy, which finds the HSM by this process's environment."""
        copy = folder / f"{next(_copies)}-{module.name}"
        shutil.copy(module, copy)
        self.library = ctypes.CDLL(str(copy))
        self.room = room
        self._kept: list[object] = []
        self._call("C_Initialize", 0)
        slot = c_size_t()
        count = c_size_t(1)
        self._call("C_GetSlotList", 1, addressof(slot), addressof(count))
        self.slot = slot.value
        self.open_session()

    def open_session(self, flags: int = _READ_WRITE) -> None:
        """Open a session for the following calls."""
        self.session = self._number("C_OpenSession", self.slot, flags, 0, 0)

    def close_session(self) -> None:
        self._call("C_CloseSession", self.session)

    def login(self, pin: str) -> None:
        self._call("C_Login", self.session, _USER, pin.encode())

    def logout(self) -> None:
        self._call("C_Logout", self.session)

    def close(self) -> None:
        self._call("C_Finalize", 0)

    def code(self, name: str, *arguments: int | bytes) -> int:
        """Call a function, passing bytes as a pointer and a length; return its code."""
        function = getattr(self.library, name)
        function.restype = c_size_t
        code: int = function(*map(c_size_t, self._words(*arguments)))
        self._kept.clear()
        return code

    def _call(self, name: str, *arguments: int | bytes) -> None:
        """Call a function, and raise its refusal."""
        if code := self.code(name, *arguments):
            found = ReturnCode(code)
            raise HsmError(ReturnCode.OBJECT_HANDLE_INVALID if found in _HANDLES else found, f"{name}: {found.name}.")

    def _words(self, *fields: int | bytes) -> list[int]:
        words: list[int] = []
        for field in fields:
            words += [self._at(field), len(field)] if isinstance(field, bytes) else [field]
        return words

    def _at(self, data: bytes) -> int:
        """Return the address of a copy of the data, valid until the end of the next call."""
        memory = create_string_buffer(data, len(data) or 1)
        self._kept.append(memory)
        return addressof(memory)

    def _structure(self, *fields: int | bytes) -> bytes:
        """Return a structure whose fields are all as long as a pointer."""
        words = self._words(*fields)
        return struct.pack(f"{len(words)}N", *words)

    def _number(self, name: str, *arguments: int | bytes) -> int:
        """Call a function whose last argument receives a number."""
        number = c_size_t()
        self._call(name, *arguments, addressof(number))
        return number.value

    def _bytes(self, name: str, *arguments: int | bytes) -> bytes:
        """Call a function whose last arguments receive bytes."""
        kept = list(self._kept)
        length = c_size_t(self.room or 0)
        if self.room is None:
            self._call(name, *arguments, 0, addressof(length))
        self._kept = kept
        result = create_string_buffer(length.value or 1)
        self._call(name, *arguments, addressof(result), addressof(length))
        return result.raw[: length.value]

    def _mechanism(self, number: int, parameter: Parameter | None) -> int:
        encoded = b"" if parameter is None else self._parameter(parameter)
        return self._at(self._structure(number, encoded) if encoded else self._structure(number, 0, 0))

    def _parameter(self, parameter: Parameter) -> bytes:
        match parameter:
            case Iv(iv):
                return iv
            case Gcm(iv, aad, tag_bits):
                return self._structure(iv, 8 * len(iv), aad, tag_bits)
            case Oaep(digest, mgf, label):
                return self._structure(digest, _MGF[MechanismType(mgf)], 1, *([label] if label else [0, 0]))
            case Pss(digest, mgf, salt):
                return self._structure(digest, _MGF[MechanismType(mgf)], salt)
            case Ecdh(kdf, shared, point):  # C programs give the point alone
                return self._structure(kdf, len(shared), self._at(shared), len(point), self._at(point))
        raise AssertionError(f"C programs have no {parameter}")

    def _template(self, template: Template) -> tuple[int, int]:
        """Return a template's address and its number of attributes."""
        pairs = [self._structure(int(name), _encoded(value)) for name, value in template.items()]
        return self._at(b"".join(pairs)), len(pairs)

    def find(self, template: Template) -> list[int]:
        """Return the first objects with these attributes."""
        self._call("C_FindObjectsInit", self.session, *self._template(template))
        found = (c_size_t * _FOUND)()
        count = self._number("C_FindObjects", self.session, addressof(found), _FOUND)
        self._call("C_FindObjectsFinal", self.session)
        return found[:count]

    def generate_key(self, mechanism: int, template: Template) -> int:
        return self._number("C_GenerateKey", self.session, self._mechanism(mechanism, None), *self._template(template))

    def generate_key_pair(self, mechanism: int, public: Template, private: Template) -> tuple[int, int]:
        """Return the public and the private key."""
        public_key = c_size_t()
        arguments = (self._mechanism(mechanism, None), *self._template(public), *self._template(private))
        private_key = self._number("C_GenerateKeyPair", self.session, *arguments, addressof(public_key))
        return public_key.value, private_key

    def try_read(self, key: int, attribute: int) -> int:
        """Ask for the length of an attribute, and return the code."""
        return self.code("C_GetAttributeValue", self.session, key, self._at(self._structure(attribute, 0, 0)), 1)

    def begin(self, function: str, key: int, mechanism: int, parameter: Parameter | None = None) -> None:
        """Call ``C_SignInit`` or the like; ``function`` is ``C_Sign``."""
        self._call(f"{function}Init", self.session, self._mechanism(mechanism, parameter), key)

    def update(self, function: str, data: bytes) -> None:
        """Call ``C_SignUpdate`` or the like."""
        call = self._bytes if function in ("C_Encrypt", "C_Decrypt") else self._call
        call(f"{function}Update", self.session, data)

    def finish(self, function: str) -> bytes:
        """Call ``C_SignFinal`` or the like."""
        return self._bytes(f"{function}Final", self.session)

    def create(self, template: Template) -> int:
        """Import a key."""
        return self._number("C_CreateObject", self.session, *self._template(template))

    def destroy(self, key: int) -> None:
        self._call("C_DestroyObject", self.session, key)

    def sign(self, key: int, mechanism: int, data: bytes, parameter: Parameter | None = None) -> bytes:
        self._call("C_SignInit", self.session, self._mechanism(mechanism, parameter), key)
        return self._bytes("C_Sign", self.session, data)

    def verify(
        self, key: int, mechanism: int, data: bytes, signature: bytes, parameter: Parameter | None = None
    ) -> None:
        self._call("C_VerifyInit", self.session, self._mechanism(mechanism, parameter), key)
        self._call("C_Verify", self.session, data, signature)

    def encrypt(self, key: int, mechanism: int, data: bytes, parameter: Parameter | None = None) -> bytes:
        self._call("C_EncryptInit", self.session, self._mechanism(mechanism, parameter), key)
        return self._bytes("C_Encrypt", self.session, data)

    def decrypt(self, key: int, mechanism: int, data: bytes, parameter: Parameter | None = None) -> bytes:
        self._call("C_DecryptInit", self.session, self._mechanism(mechanism, parameter), key)
        return self._bytes("C_Decrypt", self.session, data)

    def wrap(self, wrapping: int, mechanism: int, key: int, parameter: Parameter | None = None) -> bytes:
        return self._bytes("C_WrapKey", self.session, self._mechanism(mechanism, parameter), wrapping, key)

    def unwrap(
        self, unwrapping: int, mechanism: int, wrapped: bytes, template: Template, parameter: Parameter | None = None
    ) -> int:
        how = self._mechanism(mechanism, parameter)
        return self._number("C_UnwrapKey", self.session, how, unwrapping, wrapped, *self._template(template))

    def derive(self, base: int, mechanism: int, template: Template, parameter: Parameter | None = None) -> int:
        how = self._mechanism(mechanism, parameter)
        return self._number("C_DeriveKey", self.session, how, base, *self._template(template))


def _encoded(value: object) -> bytes:
    match value:
        case bool():
            return bytes([value])
        case int():
            return struct.pack("N", value)
        case str():
            return value.encode()
        case bytes():
            return value
    raise AssertionError(f"C programs have no attribute such as {value!r}")
