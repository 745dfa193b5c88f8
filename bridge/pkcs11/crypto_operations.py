"""Encrypt, decrypt, digest, sign and verify, in one part or several.

A call returns its result as bytes, or the needed size as a number if the caller's ``room`` is too small.
``room`` is in bytes, and None if the caller asks only for the size.
"""

from __future__ import annotations

import hashlib
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from typing import Any

from bridge.engine import Attribute, HsmError, MechanismType, ReturnCode
from bridge.engine.errors import NO_FINDING
from bridge.engine.findings.fallbacks import GET_INSTANCE, Work
from bridge.engine.findings.places import NOWHERE
from bridge.engine.findings.programs import Request
from bridge.engine.model.profiles import Mode
from bridge.engine.operations.marks import operation
from bridge.pkcs11.ciphers import Ciphering, with_gcm_iv
from bridge.pkcs11.program_state import (
    KEY_CODES,
    Calls,
    Operation,
    active_error,
    inactive_error,
    map_codes,
    with_mapped_code,
)
from bridge.pkcs11.signatures import Digest, Signing

_SAMPLE_DATA = bytes(64)  # stands for data that is not hashed
# FIPS mode forbids decrypting with RSA PKCS#1 v1.5.
_DATA_CODES = {ReturnCode.MECHANISM_INVALID: ReturnCode.ENCRYPTED_DATA_INVALID}


class Operations(Calls):
    """The calls that begin, feed and finish an operation; ``name`` selects one of a session's operations."""

    @operation(quick=True)
    def begin(self, session: int, name: str, mechanism: tuple[object, ...], key: int) -> bytes | None:
        """Begin an operation; return the IV that the HSM generated, if the caller must know it.

        Raises:
            HsmError: ``OPERATION_ACTIVE``, ``MECHANISM_INVALID``, ``MECHANISM_PARAM_INVALID``, ``KEY_HANDLE_INVALID``;
                ``FUNCTION_FAILED`` for what FIPS mode forbids; and like :meth:`Session.check_use`.
        """
        # A digest has no key and never reaches the engine, so any other replaces it, as with Java's getInstance.
        with self._attempt(Work(GET_INSTANCE) if name == "digest" else Work(name, key)):
            return self._begin(session, name, mechanism, key)

    def _begin(self, session: int, name: str, mechanism: tuple[object, ...], key: int) -> bytes | None:
        state = self._state(session)
        operations = state.operations
        if name in operations:
            raise active_error(name)

        row, sent = self._mechanism(mechanism)
        if name == "digest":
            if row.engine is not None:
                raise HsmError(ReturnCode.MECHANISM_INVALID, "The mechanism is not a digest.")
            row.parameter(sent, {})
            operations[name] = Digest(row.digest)
            self._session.note_request(Request.ALGORITHM, 0, 0, NOWHERE)
            return None

        with map_codes(KEY_CODES):
            if state.key_attributes is None or state.key != key or key not in self._keys.handles:
                state.key_attributes = self._key_attributes(key)
                state.key = key
            attributes = state.key_attributes
            if self._keys.implicit_uses and name in ("sign", "verify", "encrypt", "decrypt"):
                self._record_use(key, Attribute[name.upper()])

            parameter = self._parameter(row, sent, attributes)
            iv = None
            if name == "encrypt" and row.engine is MechanismType.AES_GCM:
                parameter, iv = with_gcm_iv(self._session, parameter)

            # The length of a digest matters to the rules of FIPS mode.
            data = _SAMPLE_DATA
            if row.digest:
                data = bytes(hashlib.new(row.digest).digest_size)
            is_pkcs1 = name == "decrypt" and row.engine is MechanismType.RSA_PKCS and Attribute.MODULUS in attributes
            # FIPS mode refuses that later, with the data.
            if not (is_pkcs1 and self._session.settings.mode is Mode.FIPS):
                with map_codes(row.fips_codes(name)):
                    self._session.check_use(name, key, row.data_mechanism, parameter, data)

            if name in ("sign", "verify"):
                operations[name] = Signing(self._session, key, row, parameter, attributes)
            else:
                encrypts = name == "encrypt"
                operations[name] = Ciphering(
                    self._session, key, row, parameter, attributes, encrypts, self._refuse_size
                )

        if iv or self._has_finding:
            state.last = None  # an IV serves only once, and a finding counts each time
        else:
            state.last = (name, mechanism, key), operations[name]
        return iv

    def _refuse_size(self, work: Work, mechanism: str, code: ReturnCode, message: str) -> None:
        with self._attempt(work):
            self._refuse_as_aws("standard-size", mechanism, code, message)

    @contextmanager
    def _continue_operation(self, session: int, name: str) -> Iterator[Any]:
        """Yield an active operation; a refusal ends it, as PKCS#11 requires."""
        state = self._state(session)
        operations = state.operations
        state.last = None
        if name not in operations:
            raise inactive_error(name)

        try:
            with map_codes(_DATA_CODES):
                yield operations[name]
        except HsmError:
            del operations[name]
            raise

    def _begin_parts(self, session: int, name: str) -> None:
        """Record the first part of an operation that AWS's library has only in one part; a refusal ends it."""
        state = self._state(session)
        running = state.operations.get(name)
        if running is None or running.has_parts or not running.parts_finding:
            return

        try:
            self._session.record_finding(running.parts_finding, work=Work(name, state.key))
        except HsmError:
            state.last = None
            del state.operations[name]
            raise

    @operation(quick=True)
    def cancel(self, session: int, name: str) -> None:
        """End an operation after an error in the native module."""
        self._state(session).operations.pop(name, None)

    @operation(quick=True, name="dropsIv")
    def note_dropped_iv(self, session: int) -> None:
        """Note that the caller of the encryption that has just begun cannot read the HSM's IV."""
        running = self._state(session).operations.get("encrypt")
        if isinstance(running, Ciphering):
            running.drops_iv = True

    @operation(quick=True, name="tooLong")
    def record_long_data(self, session: int, name: str, beginning: bytes) -> None:
        """Record what AWS does with data that the module is about to refuse, because they fit into no message."""
        running = self._state(session).operations.get(name)
        if isinstance(running, Ciphering):
            with suppress(HsmError):
                running.check_size(beginning)

    @operation(quick=True, name="ahead")
    def add_leading_data(self, session: int, name: str, data: bytes) -> None:
        """Add the start of single-part data that is too long for one message."""
        with self._continue_operation(session, name) as running:
            running.add(data)

    @operation(quick=True, name="part")
    def add_part(self, session: int, name: str, data: bytes) -> None:
        """Add a part of the data to digest, sign or verify.

        Raises:
            HsmError: ``OPERATION_NOT_INITIALIZED``; ``FUNCTION_NOT_SUPPORTED`` if the mechanism takes no parts.
        """
        self._begin_parts(session, name)
        with self._continue_operation(session, name) as running:
            if isinstance(running, Signing) and not running.in_parts:
                raise _single_part_error()
            running.has_parts = True
            running.add(data)

    @operation(quick=True, name="whole")
    def process_whole(self, session: int, name: str, data: bytes, room: int | None) -> int | bytes:
        """Run a single-part operation. It stays active only if the answer is a size.

        Raises:
            HsmError: ``OPERATION_NOT_INITIALIZED`` if it was not begun, or has got parts; and the engine's refusals.
        """
        if session not in self._states:
            raise inactive_error(name)
        operations = self._states[session].operations
        running = operations.pop(name, None)
        if running is None or running.has_parts:
            raise inactive_error(name)

        if isinstance(running, Ciphering):
            size = running.max_size(len(data))
        else:
            size = running.size
        if room is not None and (room >= size or not running.exact):
            try:
                result = running.compute(data)
            except HsmError as error:
                raise with_mapped_code(error, _DATA_CODES) from None
            size = len(result)
            if room >= size:
                return result

        operations[name] = running
        return size

    @operation(quick=True, name="atOnce")
    def begin_and_process(
        self, session: int, init: str, mechanism: tuple[object, ...], key: int, name: str, data: bytes, room: int | None
    ) -> int | bytes:
        """Run :meth:`begin` and :meth:`process_whole`, reusing the last operation if it is the same."""
        state = self._states.get(session)
        if state and state.last and not state.operations and init == name:
            begun, running = state.last
            if isinstance(running, Ciphering) and running.exact:
                size = running.max_size(len(data))
            else:
                size = running.size

            if begun == (name, mechanism, key) and data and room and room >= size:
                # The engine checks each use of the key, so beginning again would add nothing.
                try:
                    result = running.compute(data)
                except HsmError as error:
                    raise with_mapped_code(error, {**KEY_CODES, **_DATA_CODES}) from None
                if room >= len(result):
                    return result
                state.operations[name] = running
                return len(result)

        self.begin(session, init, mechanism, key)
        return self.process_whole(session, name, data, room)

    @operation(quick=True, name="next")
    def process_part(self, session: int, name: str, data: bytes, room: int | None) -> int | bytes:
        """Encrypt or decrypt the blocks that the next part completes.

        Raises:
            HsmError: ``OPERATION_NOT_INITIALIZED``; ``FUNCTION_NOT_SUPPORTED`` if the mechanism takes no parts.
        """
        self._begin_parts(session, name)
        with self._continue_operation(session, name) as running:
            if not running.in_parts:
                raise _single_part_error()

            size = running.ready_bytes(len(data))
            if room is None or room < size:
                return int(size)

            result = running.compute_part(data)
            running.commit_part(data, result)
            running.has_parts = True
            return bytes(result)

    @operation(quick=True, name="last")
    def finish_parts(self, session: int, name: str, _data: bytes, room: int | None) -> int | bytes:
        """Finish a multi-part operation."""
        with self._continue_operation(session, name) as running:
            if name != "digest":
                self._expect_parts(running)
            has_parts = running.has_parts
            running.has_parts = False

        result = self.process_whole(session, name, b"", room)
        running.has_parts = has_parts
        return result

    @operation(quick=True, name="check")
    def verify_whole(self, session: int, data: bytes, signature: bytes) -> None:
        """Finish a single-part verification.

        Raises:
            HsmError: ``OPERATION_NOT_INITIALIZED`` if it was not begun, or has got parts;
                and like :meth:`Signing.verify`.
        """
        with self._continue_operation(session, "verify") as running:
            if running.has_parts:
                raise inactive_error("verify")
            running.verify(data, signature)
        del self._states[session].operations["verify"]

    @operation(quick=True, name="checkLast")
    def verify_parts(self, session: int, data: bytes, signature: bytes) -> None:
        """Finish a multi-part verification."""
        with self._continue_operation(session, "verify") as running:
            self._expect_parts(running)
            running.verify(data, signature)
        del self._states[session].operations["verify"]

    def _expect_parts(self, running: Operation) -> None:
        """Record a multi-part operation that ends before its first part."""
        if not running.has_parts:
            self._session.record_finding("final-without-update")

    @operation(quick=True)
    def random(self, _session: int, count: int) -> bytes:
        """Return random bytes."""
        return self._session.random(count)


def _single_part_error() -> HsmError:
    return HsmError(
        ReturnCode.FUNCTION_NOT_SUPPORTED, "The mechanism does not support data in parts.", finding=NO_FINDING
    )
