"""The calls of PKCS#11, for the sessions of a C program that share one connection.

A session is a number that the module chose; its lowest bit tells whether it may write. 0 stands for the slot.
"""

from __future__ import annotations

from collections.abc import Mapping
from contextlib import suppress

from bridge.engine import Attribute, HsmError, KeyType, ObjectClass, ReturnCode, Role
from bridge.engine.attributes import Attributes
from bridge.engine.limits import MAX_PKCS11_SESSIONS
from bridge.engine.operation_marks import operation
from bridge.pkcs11 import certificates
from bridge.pkcs11.calls import State, active, not_begun
from bridge.pkcs11.keys import KeyCalls
from bridge.pkcs11.mechanisms import row_of
from bridge.pkcs11.operations import Operations
from bridge.pkcs11.values import attributes_of, long_bytes, long_of, told

_OFFICER, _USER = 0, 1
_PUBLIC_SESSION, _USER_FUNCTIONS, _READ_WRITE = 0, 1, 2
"""``CKS_`` numbers are sums of these."""

_TOKEN_FLAGS = 0x1 | 0x4 | 0x400
"""It has random numbers, wants a login, and is initialised."""
_PIN_SET = 0x8
"""That the user's PIN is, which NSS wants to hear, and AWS's library does not say."""
_PIN_LENGTHS = (32, 8)
_MEMORY = 4 * (2**64 - 1,)
"""Nothing is said of it."""
_HARDWARE, _FIRMWARE = (5, 4), (10, 23)


class Application(KeyCalls, Operations):
    """The C program at one connection, with its sessions."""

    _wants_fields = False

    def ready(self, _session: int) -> None:
        """Greet the first released module, which fills in ``CK_TOKEN_INFO`` itself; later ones do not ask this."""
        self._wants_fields = True

    def describe(self, _session: int) -> object:
        """Return the ``CK_TOKEN_INFO`` of the HSM, in which the module counts its sessions."""
        serial = str(self._session.hsm_info()["serial-number"])
        flags = _TOKEN_FLAGS | (_PIN_SET if self._standard else 0)
        if self._wants_fields:
            return ["hsm1", "LS2", serial[:16], flags, *reversed(_PIN_LENGTHS), *_HARDWARE, *_FIRMWARE]
        numbers = (flags, MAX_PKCS11_SESSIONS, 0, MAX_PKCS11_SESSIONS, 0, *_PIN_LENGTHS, *_MEMORY)
        texts = f"{'hsm1':32}{'CloudHSM':32}{'LS2':16}{serial:16.16}".encode()
        return b"".join((texts, *map(long_bytes, numbers), bytes((*_HARDWARE, *_FIRMWARE)), b" " * 16))

    @operation(quick=True)
    def mechanisms(self, _session: int) -> list[int]:
        """Return the numbers of all mechanisms."""
        return list(self._mechanisms)

    @operation(quick=True)
    def mechanism(self, _session: int, number: int) -> list[int]:
        """Return the key sizes and the flags of a mechanism."""
        row = row_of(self._mechanisms, number)
        return [*row.sizes, row.flags]

    def callback(self, _session: int) -> None:
        """Notice a session with a callback. The module knows this refusal from that of an older daemon by its code."""
        self._use("standard-sessions", "a callback", ReturnCode.ACTION_PROHIBITED)

    def login(self, _session: int, user_type: int, pin: bytes) -> None:
        """Log a crypto user in, whose PIN is ``user:password``."""
        if user_type == _OFFICER and self._session.logged_in:
            raise HsmError(
                ReturnCode.USER_ANOTHER_ALREADY_LOGGED_IN, "A crypto user is logged in to this slot already."
            )
        if user_type != _USER:
            raise HsmError(ReturnCode.USER_TYPE_INVALID, "Crypto users log in here, with CKU_USER.")
        name, colon, password = pin.partition(b":")
        try:
            user = name.decode()
        except UnicodeDecodeError:
            user = ""
        if self._session.logged_in:
            raise HsmError(ReturnCode.USER_ALREADY_LOGGED_IN, "A user is logged in to this slot already.")
        if not colon or not user:
            raise HsmError(ReturnCode.PIN_INCORRECT, "The PIN is user:password, of a crypto user.")
        self._session.login(Role.CRYPTO_USER, user, password)

    def logout(self, _session: int) -> None:
        """Log out of all sessions."""
        self._states.clear()
        self._session.logout()

    def leave(self, _session: int) -> None:
        """End the login, which the program's last session takes with it."""
        if self._session.logged_in:
            self.logout(_session)

    @operation(quick=True)
    def state(self, session: int) -> int:
        """Return the ``CKS_`` number of a session."""
        login = _USER_FUNCTIONS if self._session.logged_in else _PUBLIC_SESSION
        return login + (_READ_WRITE if session & 1 else 0)

    def close_session(self, session: int) -> None:
        """End a session, and destroy the session keys that it made."""
        state = self._states.pop(session, State())
        for key in state.keys:
            with suppress(HsmError):  # it was destroyed, made persistent, or went with the login
                if not self._session.attributes(key)[Attribute.TOKEN]:
                    self._session.destroy(key)
                    self._unnamed.pop(key, None)

    @operation(quick=True)
    def values(self, _session: int, handle: int, numbers: tuple[object, ...]) -> list[object]:
        """Return attributes of an object; for one that cannot be told the ``CKR_`` number that says why."""
        asked = [number for number in numbers if isinstance(number, int)]
        if (certificate := self._certificate(handle)) is not None:
            self._use_certificates("read", ReturnCode.DEVICE_ERROR)
            return [certificates.attribute(certificate, number) for number in asked]
        attributes = self._session.attributes(handle)
        return [self._told(handle, number, attributes) for number in asked]

    def _told(self, handle: int, number: int, attributes: Attributes) -> object:
        is_secret = attributes[Attribute.CLASS] == ObjectClass.SECRET_KEY
        if is_secret and number == Attribute.VALUE and not attributes[Attribute.SENSITIVE]:
            with suppress(HsmError):  # the HSM, the key or the strict mode does not allow it
                if self._session.settings.clear_extraction and attributes[Attribute.EXTRACTABLE]:
                    self._session.use_addition("secret-value")
                return self._session.export(handle)
        is_edwards = attributes[Attribute.KEY_TYPE] == KeyType.EC_EDWARDS
        if self._standard and is_edwards and number in (Attribute.KEY_TYPE, Attribute.EC_POINT):
            self._session.use_addition("standard-numbers", "CKK_EC_EDWARDS")
        ours = self._numbers.attributes.get(number)
        value = told(number if ours is None else ours, attributes, self._standard)
        if ours is None or not isinstance(value, bytes):
            return value
        return long_bytes(next(theirs for theirs, same in self._numbers.sets.items() if same == long_of(value)))

    def begin_search(self, session: int, template: tuple[object, ...]) -> None:
        """Find the objects that have all attributes of a template; before the login only certificates are seen."""
        state = self._state(session)
        if state.found is not None:
            raise active("search")
        wanted = self._parsed(template)
        found = []
        if self._keeps_certificates:
            found = [each.handle for each in self._session.certificates() if certificates.matches(each, wanted)]
        if found:
            self._use_certificates("read")
        if self._session.logged_in and not certificates.is_certificate(wanted):
            found += self._keys(wanted)
        state.found = found

    def _keys(self, template: Mapping[int, object]) -> list[int]:
        try:
            wanted = attributes_of(template)
            found = self._session.find(wanted)
            if wanted.get(Attribute.KEY_TYPE) == KeyType.EC:  # as Ed25519 keys say of themselves
                found = sorted(found + self._session.find({**wanted, Attribute.KEY_TYPE: KeyType.EC_EDWARDS}))
            return found
        except HsmError as error:
            if error.code is ReturnCode.ATTRIBUTE_TYPE_INVALID:
                return []  # no key has such an attribute
            raise

    @operation(quick=True)
    def search(self, session: int, count: int | None) -> object:
        """Return the next keys that were found, at most so many; for no number, tell how many there are."""
        state = self._state(session)
        if state.found is None:
            raise not_begun("search")
        if count is None:
            return len(state.found)
        found, state.found = state.found[:count], state.found[count:]
        return found

    @operation(quick=True)
    def end_search(self, session: int) -> None:
        """End a search."""
        state = self._state(session)
        if state.found is None:
            raise not_begun("search")
        state.found = None
