"""Create, destroy, change, read and find keys and certificates for C programs."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from contextlib import suppress

from bridge.cluster.rates import try_add_load
from bridge.engine import Attribute, HsmError, KeyType, ObjectClass, ReturnCode
from bridge.engine.findings.clues import ClueKind
from bridge.engine.findings.fallbacks import IMPORT, Work
from bridge.engine.findings.places import NOWHERE
from bridge.engine.findings.programs import Request
from bridge.engine.keys.attributes import Attributes, number
from bridge.engine.limits import CERTIFICATE_RATES
from bridge.engine.model.objects import Certificate
from bridge.engine.operations.marks import operation
from bridge.engine.operations.new_keys import work_of
from bridge.pkcs11 import certificates
from bridge.pkcs11.attribute_tables import DOUBTFUL_READS, Call, findings_in, is_readable, kind_of
from bridge.pkcs11.attributes import RECOVER, attribute_name, engine_template, long_bytes, parse_long, read_attribute
from bridge.pkcs11.constants import Cka
from bridge.pkcs11.key_components import import_template
from bridge.pkcs11.keys import NEW_KEY_CODES, KeyCalls
from bridge.pkcs11.program_state import active_error, inactive_error, map_codes
from bridge.system import real_time

_IMPORT_CODES = {ReturnCode.KEY_TYPE_INCONSISTENT: ReturnCode.ATTRIBUTE_VALUE_INVALID, **NEW_KEY_CODES}
_PRIVATE_KEY_CODES = {ReturnCode.KEY_SIZE_RANGE: ReturnCode.FUNCTION_FAILED}
_FOREIGN_HANDLE = "foreign-handle-read"  # the row for calls that do not use the key
# Seconds before each retry of a throttled call. AWS publishes none; together these outlast the slowest rate.
_CERTIFICATE_PAUSES = (0.15, 0.3, 0.6)
_OF_A_LISTING = {Cka.CLASS, Cka.TOKEN, Cka.CERTIFICATE_TYPE}  # a search by these finds all objects of a class


class ObjectCalls(KeyCalls):
    """The calls of PKCS#11's object management."""

    @operation(quick=True)
    def create_object(self, session: int, template: tuple[object, ...]) -> int:
        """Import a key or store a certificate, and return its handle.

        Raises:
            HsmError: ``SESSION_READ_ONLY``; ``FUNCTION_FAILED`` for a private key of a size that the HSM lacks, or if
                the storage of certificates is off or full; and like :func:`import_template` and the engine's import.
        """
        with self._attempt(Work(IMPORT)), map_codes(_IMPORT_CODES):
            self._require_write(session, template)
            found = self._parse_template(template)
            if certificates.is_certificate(found):
                self._work = None
                return self._create_certificate(found)
            if not self._session.logged_in:
                # This raises: without a login, do not start on the key's numbers, which can take long.
                self._session.import_key({})

            wanted = import_template(found)
            self._work = work_of(IMPORT, wanted)
            object_class = ObjectClass(number(wanted, Attribute.CLASS))
            given = self._without_implicit_uses(self._add_defaults(wanted, object_class), template)
            findings = findings_in(Call.CREATE, kind_of(object_class, wanted.get(Attribute.KEY_TYPE)), found)

            codes = {}
            if object_class is ObjectClass.PRIVATE_KEY:
                codes = _PRIVATE_KEY_CODES
            with self._with_findings(findings), map_codes(codes):
                key = self._session.import_key(given)
        return self._register_key(session, key, template, Call.CREATE)

    def _create_certificate(self, template: Mapping[int, object]) -> int:
        if not self._stores_certificates:
            raise HsmError(
                ReturnCode.FUNCTION_FAILED,
                "Certificates are stored only if that is configured: "
                "`hsmbridge configure --enable-certificate-storage`, or HSMBRIDGE_PKCS11=certificates.",
                finding="certificates",
            )

        with map_codes({ReturnCode.DEVICE_MEMORY: ReturnCode.FUNCTION_FAILED}):
            certificate = certificates.from_template(template)
            self._use_certificates("write")
            return self._session.put_certificate(certificate)

    def _use_certificates(self, use: str) -> None:
        """Record a read or a write of certificates; see :meth:`_keep_certificate_rate`."""
        self._session.record_finding("certificates")
        self._keep_certificate_rate(use)

    def _keep_certificate_rate(self, use: str) -> None:
        """Record it if a read or a write of certificates exceeds the rate of real HSMs.

        Where the limits apply, it waits and tries again, as AWS's library does.

        Raises:
            HsmError: ``FUNCTION_FAILED`` if the last try exceeds the rate too.
        """
        rate = CERTIFICATE_RATES[use] * len(self._session.hsms())
        load = self._home / f"rate-certificates-{use}"
        if try_add_load(load, real_time.time(), rate):
            return

        try:
            self._session.record_finding("certificate-rate", use if self._retries else f"{use} without retries")
        except HsmError:
            if not self._retries:
                raise
            for pause in _CERTIFICATE_PAUSES:
                real_time.sleep(pause)
                if try_add_load(load, real_time.time(), rate):
                    return
            raise

    def _certificate(self, handle: int) -> Certificate | None:
        """Return the certificate with this handle, if there is one."""
        if not self._stores_certificates:
            return None
        return next((each for each in self._session.certificates() if each.handle == handle), None)

    def _prepare_change(self, session: int, handle: int) -> Certificate | None:
        """Check that a session may change an object; return it if it is a certificate."""
        certificate = self._certificate(handle)
        if certificate is not None or self._key_attributes(handle, _FOREIGN_HANDLE)[Attribute.TOKEN]:
            self._require_write(session, is_token=True)
        if certificate is not None:
            self._use_certificates("write")
        return certificate

    @operation(quick=True)
    def destroy_object(self, session: int, handle: int) -> None:
        """Destroy a key or a certificate."""
        if self._prepare_change(session, handle) is None:
            self._session.destroy(handle)
            self._keys.forget(handle)
            self._state(session).keys.discard(handle)
        else:
            self._session.delete_certificate(handle)

    def set_values(self, session: int, key: int, template: tuple[object, ...]) -> None:
        """Change attributes of a certificate, or of a key, which CloudHSM's library refuses.

        Raises:
            HsmError: ``FUNCTION_NOT_SUPPORTED`` for a key, unless the program runs with ``standard``;
                ``SESSION_READ_ONLY`` for a token object in a read-only session.
        """
        if self._certificate(key) is None:
            why = "CloudHSM's library changes no attributes: use `hsmbridge key set-attribute`."
            self._refuse_as_aws("standard-change", "", ReturnCode.FUNCTION_NOT_SUPPORTED, why)

        if (certificate := self._prepare_change(session, key)) is None:
            self._session.set_attributes(key, engine_template(self._parse_template(template)))
            if self._session.attributes(key)[Attribute.TOKEN]:
                self._state(session).keys.discard(key)
        else:
            self._session.put_certificate(certificates.with_attributes(certificate, self._parse_template(template)))

    @operation(quick=True, name="values")
    def get_values(self, _session: int, handle: int, numbers: tuple[object, ...]) -> list[object]:
        """Return an object's attributes; an unavailable one is a ``CKR_`` number."""
        requested = [number for number in numbers if isinstance(number, int)]
        if (certificate := self._certificate(handle)) is not None:
            self._use_certificates("read")
            if Cka.VALUE in requested:
                self._note(Request.ATTRIBUTES, hash((handle, *requested)), "C_GetAttributeValue")
            return [certificates.read_attribute(certificate, number) for number in requested]

        attributes = self._key_attributes(handle, _FOREIGN_HANDLE)
        self._note(Request.ATTRIBUTES, hash((handle, *requested)), "C_GetAttributeValue")
        values = [self._key_attribute(handle, number, attributes) for number in requested]
        if int(ReturnCode.ATTRIBUTE_SENSITIVE) in values:
            self._session.record_clue(ClueKind.NO_BYTES, "", NOWHERE)
        return values

    def _is_hidden(self, number: int, attributes: Attributes) -> bool:
        """Return whether the strict mode hides an attribute that AWS's library does not have on such a key.

        Nothing is recorded: tools and libraries try one attribute after another, and go on without those that lack.
        """
        if not self._is_refused("unsupported-read"):
            return False
        kind = kind_of(attributes[Attribute.CLASS], attributes[Attribute.KEY_TYPE])
        return kind is not None and not is_readable(kind, self._numbers.attributes.get(number, number))

    def _key_attribute(self, handle: int, number: int, attributes: Attributes) -> object:
        if self._is_hidden(number, attributes):
            return int(ReturnCode.ATTRIBUTE_TYPE_INVALID)

        if number in DOUBTFUL_READS and RECOVER.get(number, number) in attributes:
            self._session.record_finding(DOUBTFUL_READS[number], attribute_name(number))

        is_secret = attributes[Attribute.CLASS] == ObjectClass.SECRET_KEY
        if is_secret and number == Attribute.VALUE and not attributes[Attribute.SENSITIVE]:
            with suppress(HsmError):  # the HSM or the key does not allow it
                if self._session.settings.clear_extraction and attributes[Attribute.EXTRACTABLE]:
                    self._session.record_finding("secret-value")
                return self._session.export(handle)

        is_edwards = attributes[Attribute.KEY_TYPE] == KeyType.EC_EDWARDS
        if self._standard and is_edwards and number in (Attribute.KEY_TYPE, Attribute.EC_POINT):
            self._session.record_finding("standard-numbers", "CKK_EC_EDWARDS")

        ours = self._numbers.attributes.get(number)
        if ours is None:
            return read_attribute(number, attributes, self._standard)
        return self._parameter_set(ours, attributes)

    def _parameter_set(self, number: int, attributes: Attributes) -> object:
        """Read the vendor's attribute for a parameter set, with the value that the program's header has for it."""
        value = read_attribute(number, attributes, self._standard)
        if not isinstance(value, bytes):
            return value

        ours = parse_long(value)
        theirs = next(theirs for theirs, same in self._numbers.sets.items() if same == ours)
        return long_bytes(theirs)

    @operation(quick=True)
    def begin_search(self, session: int, template: tuple[object, ...]) -> None:
        """Find the objects that match a template; before login, only certificates are visible.

        Raises:
            HsmError: ``OPERATION_ACTIVE`` if the session's last search has not ended.
        """
        state = self._state(session)
        if state.found is not None:
            raise active_error("search")

        wanted = self._parse_template(template)
        found = []
        if self._stores_certificates:
            found = [each.handle for each in self._session.certificates() if certificates.matches(each, wanted)]
        if found:
            self._use_certificates("read")
        elif self._stores_certificates and not self._standard and certificates.is_certificate(wanted):
            self._keep_certificate_rate("read")  # a program that finds none needs no storage

        if self._session.logged_in and not certificates.is_certificate(wanted):
            keys = self._find_keys(wanted)
            # A search that finds nothing is known by its template, under a number that no handle has.
            subject = max(keys, default=-abs(hash(repr(template))))
            self._note(_search_request(wanted, keys), subject, "C_FindObjectsInit")
            self._keys.handles.update(keys)
            found += keys
        state.found = found

        if wanted.keys() <= _OF_A_LISTING:
            if wanted.get(Cka.CLASS) == long_bytes(ObjectClass.PRIVATE_KEY):
                state.private_keys = found
            elif certificates.is_certificate(wanted) and state.private_keys:
                self._note_hidden_keys(state.private_keys)

    def _note_hidden_keys(self, keys: Sequence[int]) -> None:
        """Record why SunPKCS11 misses a key. It lists private keys, then certificates, and joins them by their IDs."""
        if not self._stores_certificates:
            self._session.record_finding("certificate-storage-off")
            return

        certified = {each.id for each in self._session.certificates()} - {b""}
        with suppress(HsmError):  # another program has just deleted a key
            if any(self._session.attributes(key)[Attribute.ID] not in certified for key in keys):
                self._session.record_finding("key-without-certificate")

    def _find_keys(self, template: Mapping[int, object]) -> list[int]:
        try:
            wanted = engine_template(template)
            found = self._session.find(wanted)
            if wanted.get(Attribute.KEY_TYPE) == KeyType.EC:  # Ed25519 keys report this type too
                found = sorted(found + self._session.find({**wanted, Attribute.KEY_TYPE: KeyType.EC_EDWARDS}))
            return found
        except HsmError as error:
            if error.code is ReturnCode.ATTRIBUTE_TYPE_INVALID:
                return []  # no key has such an attribute
            raise

    @operation(quick=True)
    def search(self, session: int, count: int | None) -> object:
        """Return up to ``count`` more results; for None, return the number of remaining ones."""
        found = self._results(session)
        if count is None:
            return len(found)
        self._states[session].found = found[count:]
        return found[:count]

    @operation(quick=True)
    def end_search(self, session: int) -> None:
        """End a search."""
        self._results(session)
        self._states[session].found = None

    def _results(self, session: int) -> list[int]:
        if (found := self._state(session).found) is None:
            raise inactive_error("search")
        return found


def _search_request(template: Mapping[int, object], found: Sequence[int]) -> Request:
    """Tell a lookup by label or ID that has found nothing from other searches."""
    return Request.SEARCH if found or template.keys().isdisjoint({Cka.LABEL, Cka.ID}) else Request.FOUND_NO_KEY
