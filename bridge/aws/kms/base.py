"""The base of all KMS operations: find a key by ID, ARN or alias, check that it is usable, and use it in its HSM."""

from __future__ import annotations

import logging
import re
import threading
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from typing import Any

from bridge.aws.cloudhsm import CloudHsm
from bridge.aws.cloudtrail import TrailFile
from bridge.aws.core.errors import AwsError
from bridge.aws.core.records import Place, Record, RecordKind, Records, public_fields
from bridge.aws.core.service import Call
from bridge.aws.iam.authorization import concealed_denial
from bridge.aws.kms.backing_hsms import BackingHsm, BackingHsms
from bridge.aws.kms.errors import invalid_ciphertext, invalid_input, invalid_state, not_found, unsupported
from bridge.aws.kms.key_records import (
    backing_key,
    derive_fields,
    origin_arn,
    place_of,
    place_of_arn,
    replicas,
    sync_replica,
)
from bridge.aws.kms.key_specs import key_class, require_algorithm
from bridge.aws.kms.key_state_checks import (
    PENDING_DELETION,
    check_replica_ready,
    has_material,
    require_enabled,
    require_material,
    require_not_deleted,
)
from bridge.aws.kms.model import ALIAS, CONNECTED, KEY, STORE, KeyState, KeyStore, KmsKey, Scheduled
from bridge.aws.kms.quotas import count_use
from bridge.aws.kms.xks_client import ExternalKey
from bridge.engine import HsmError, ReturnCode

_RETRY_SECONDS = 10.0
_log = logging.getLogger(__name__)

KEY_ID = re.compile(r"[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}|mrk-[0-9a-f]{32}")
_ARN = re.compile(r"(arn:[^:]+:[^:]+:[^:]*):([^:]+):([^/]+)/(.+)")  # AWS takes any word for an account

_BAD_DATA = {ReturnCode.AEAD_DECRYPT_FAILED, ReturnCode.ENCRYPTED_DATA_INVALID, ReturnCode.ENCRYPTED_DATA_LEN_RANGE}
_BAD_INPUT = {ReturnCode.PUBLIC_KEY_INVALID, ReturnCode.SIGNATURE_INVALID, ReturnCode.SIGNATURE_LEN_RANGE}


@dataclass(eq=False)
class KmsBase:
    """The state that all operations share. ``asymmetric`` allows key pairs in custom key stores, unlike AWS."""

    records: Records
    clusters: CloudHsm
    trail: TrailFile
    asymmetric: bool = False

    source = "kms.amazonaws.com"

    def __post_init__(self) -> None:
        self.hsms = BackingHsms(self.clusters.homes)
        self._keys_lock = threading.Lock()
        self._stores_lock = threading.Lock()

    def find(self, call: Call, name: str, *, alias: bool = False) -> KmsKey:
        """Return a key by its ID or ARN.

        Args:
            alias: also accept the name or ARN of an alias.

        Raises:
            AwsError: ``NotFoundException`` for a malformed name or a missing key or alias, but
                ``AccessDeniedException`` for a missing key of another account. ``InvalidArnException`` for an alias
                that is not accepted. ``ValidationException`` for an alias as the target of an alias.
        """
        place, kind, identifier = _parse_key_name(call.place, name)
        if kind == "alias" and alias:
            target = self.records.get(ALIAS, place, f"alias/{identifier}")
            if target is None:
                arn = place.arn("kms", f"alias/{identifier}")
                raise not_found(f"Alias {arn} is not found.")
            identifier = target["TargetKeyId"]
        elif kind == "alias" and "TargetKeyId" in call.params:
            raise invalid_input("Aliases must refer to keys. Not aliases")
        elif kind == "alias":
            raise AwsError("InvalidArnException", "Key Aliases are not supported for this operation.")
        elif not KEY_ID.fullmatch(identifier):
            raise not_found(f"Invalid keyId '{name}'")

        key = self.records.get(KEY, place, identifier)
        if key is not None:
            return key

        if place.account != call.caller.account:
            raise AwsError("AccessDeniedException", concealed_denial(call, _action_on_key(call, name)))
        arn = place.arn("kms", f"key/{identifier}")
        raise not_found(f"Key '{arn}' does not exist")

    def load(self, arn: str) -> KmsKey:
        """Read the key with an ARN that KMS has made. For a caller's input, use :meth:`find`.

        Raises:
            AwsError: ``NotFoundException`` if the key was deleted.
        """
        identifier = arn.rpartition("/")[2]
        key = self.records.get(KEY, place_of_arn(arn), identifier)
        if key is None:
            raise not_found(f"Key '{arn}' does not exist")
        return key

    def reload(self, key: KmsKey) -> KmsKey:
        """Read a key again; see :meth:`load`."""
        return self.load(key["Arn"])

    def save(self, key: KmsKey) -> None:
        """Write a key, and update the shared fields of its replicas."""
        self.records.put(KEY, place_of(key), key["KeyId"], derive_fields(key))
        for related in replicas(key):
            replica = self.load(related["Arn"])
            self.save(sync_replica(replica, key))

    @contextmanager
    def modify_key(self, call: Call) -> Iterator[KmsKey]:
        """Yield the call's key in a transaction, and save it afterwards.

        Raises:
            AwsError: ``KMSInvalidStateException`` if the key is pending deletion; see also :meth:`find`.
        """
        with self.records.transaction():
            key = self.find(call, call.params["KeyId"])
            require_not_deleted(key)
            yield key
            self.save(key)

    def process_due[S: Scheduled](
        self, kind: RecordKind[S], change: Callable[[Place, S, float], None], now: float
    ) -> None:
        """Apply a change to each record that is due, and retry later if it fails."""
        for place, name, record in list(self.records.due(kind, now)):
            try:
                change(place, record, now)
            except Exception:
                # One broken record must not block the others.
                _log.exception("a change of KMS failed", extra={"what": name})
                with self.records.transaction():
                    if current := self.records.get(kind, place, name):
                        current["_due"] = now + _RETRY_SECONDS
                        self.records.put(kind, place, name, current)

    def state(self, key: KmsKey) -> KeyState:
        """Return the state of a key. A key in a disconnected store is unavailable."""
        state = key["KeyState"]
        if state in PENDING_DELETION:
            return state
        if not has_material(key):
            return "PendingImport"

        if identifier := key.get("CustomKeyStoreId"):
            store = self.records.get(STORE, place_of(key), identifier)
            if store is None or store["ConnectionState"] != CONNECTED:
                return "Unavailable"
        return state

    def key_metadata(self, key: KmsKey) -> Record:
        """Return the ``KeyMetadata`` of a response."""
        state = self.state(key)
        if "CloudHsmClusterId" in key and state in ("Enabled", "Disabled") and self._is_lost(key):
            state = "Unavailable"
        return {**public_fields(key), "KeyState": state, "Enabled": state == "Enabled"}

    def _is_lost(self, key: KmsKey) -> bool:
        """Return whether the key was deleted directly in the customer's cluster."""
        try:
            return not self.hsm_of(key).has_key(backing_key(key))
        except AwsError, HsmError:
            return False  # unknown while no HSM can be reached

    def hsm_of(self, key: KmsKey) -> BackingHsm:
        """Return the HSM with a key's material. For an external key, this is the material of the inner layer."""
        if "CloudHsmClusterId" in key:
            return self.hsms.store_hsm(self._connected_store(key))
        return self.hsms.region_hsm(place_of_arn(origin_arn(key)).region)

    def external_key(self, call: Call, key: KmsKey) -> ExternalKey:
        """Return the key behind the proxy of a KMS key's external key store.

        Raises:
            AwsError: ``KMSInvalidStateException`` if the store is not connected.
        """
        store = self._connected_store(key)
        proxy = self.hsms.proxy(store["CustomKeyStoreId"], store, place_of(key).region, call)
        return ExternalKey(proxy, key["XksKeyConfiguration"]["Id"])

    def _connected_store(self, key: KmsKey) -> KeyStore:
        store = self.records.get(STORE, place_of(key), key["CustomKeyStoreId"])
        if store is None or store["ConnectionState"] != CONNECTED:
            raise invalid_state(f"The custom key store {key['CustomKeyStoreId']} is not connected.")
        return store

    def find_usable(self, call: Call, usage: str, algorithm: str = "") -> KmsKey:
        """Find the call's key, also by alias, and call :meth:`require_usable`."""
        key = self.find(call, call.params["KeyId"], alias=True)
        self.require_usable(call, key, usage, algorithm)
        return key

    def require_usable(self, call: Call, key: KmsKey, usage: str, algorithm: str = "") -> None:
        """Check that the state and usage of a key allow the operation, and that it has the algorithm if one is given.

        Raises:
            AwsError: ``DisabledException`` or ``KMSInvalidStateException`` for the state,
                ``InvalidKeyUsageException`` for the usage, ``UnsupportedOperationException`` for an enclave's request.
        """
        state = self.state(key)
        name = key["Arn"]
        if call.operation == "GetPublicKey":  # works with a disabled key too
            require_material(key | {"KeyState": state})
        else:
            require_enabled(key | {"KeyState": state})
        if state == "Unavailable":
            raise invalid_state(f"{name} is unavailable.")

        check_replica_ready(call, key)
        if key["KeyUsage"] != usage:
            message = f"{name} key usage is {key['KeyUsage']} which is not valid for {call.operation}."
            raise AwsError("InvalidKeyUsageException", message)
        if call.params.get("Recipient"):
            raise unsupported("hsmbridge does not support enclaves.")
        if algorithm:
            require_algorithm(key, algorithm)

    def use(self, key: KmsKey, operation: str, *arguments: Any, material: str = "") -> Any:
        """Call a session method with the handle of a key's material (by default the newest) and the arguments.

        Raises:
            AwsError: ``InvalidCiphertextException`` for data that does not decrypt, ``ValidationException`` for an
                invalid public key, ``KMSInvalidStateException`` if the cluster of a key store fails.
            HsmError: for a wrong signature, or if the region's HSM fails.
        """
        kind = key_class(key["KeySpec"], public=operation in ("encrypt", "verify"))
        try:
            return self.run_in_hsm(key, lambda hsm: hsm.use(operation, backing_key(key, material), kind, *arguments))
        except HsmError as error:
            if error.code in _BAD_DATA:
                raise invalid_ciphertext() from None
            if error.code is ReturnCode.PUBLIC_KEY_INVALID:
                raise invalid_input("") from None
            raise

    def run_in_hsm[T](self, key: KmsKey, work: Callable[[BackingHsm], T]) -> T:
        """Call a function with the HSM of a key; see :meth:`run_in_store` for a key in a customer's cluster."""
        if "CloudHsmClusterId" not in key:
            return work(self.hsm_of(key))
        return self.run_in_store(key["CustomKeyStoreId"], lambda: work(self.hsm_of(key)))

    def run_in_store[T](self, identifier: str, work: Callable[[], T]) -> T:
        """Call a function that uses a store. If the cluster fails, log in again and retry once.

        Raises:
            AwsError: ``KMSInvalidStateException`` if the second attempt fails too.
            HsmError: if the HSM refuses the caller's data, signature or public key at the first attempt.
        """
        login = self.hsms.opened.get(identifier)
        try:
            return work()
        except HsmError as error:
            if error.code in _BAD_INPUT | _BAD_DATA:
                raise

        try:
            # The cluster may have different HSMs since KMS logged in.
            self.hsms.log_out(identifier, login)
            return work()
        except HsmError as error:
            raise invalid_state(f"KMS cannot communicate with your CloudHSM cluster. {error.message}") from None


def _parse_key_name(here: Place, name: str) -> tuple[Place, str, str]:
    """Split an ID, alias or ARN into the place, the word "key" or "alias", and the rest."""
    if name.startswith("alias/"):
        return here, "alias", name.removeprefix("alias/")
    if not name.startswith("arn:"):
        return here, "key", name

    arn = _ARN.fullmatch(name)
    if arn is None:
        raise not_found(f"Invalid arn {name}")

    start, account, kind, identifier = arn.groups()
    for part, expected in zip(start.split(":"), here.arn("kms", "").split(":"), strict=False):
        if part != expected:
            raise not_found(f"Invalid arn {part or name}")
    if kind not in ("key", "alias"):
        raise not_found(f"Invalid arn {name}")
    return Place(account, here.region), kind, identifier


def _action_on_key(call: Call, name: str) -> str:
    """Return the permission that a call needs for the key with this name."""
    if call.operation != "ReEncrypt":
        return f"kms:{call.operation}"
    if name == call.params.get("SourceKeyId"):
        return "kms:ReEncryptFrom"
    return "kms:ReEncryptTo"


def begin_use(call: Call, key: KmsKey) -> None:
    """Stop a dry run, or count the use for the quotas. Call it after all checks, so that a dry run makes them too."""
    stop_if_dry_run(call)
    count_use(call, key)


def stop_if_dry_run(call: Call) -> None:
    """End a dry run that has passed all checks.

    Raises:
        AwsError: ``DryRunOperationException`` if the call is a dry run.
    """
    if call.params.get("DryRun"):
        message = "The request would have succeeded, but the DryRun option is set."
        raise AwsError("DryRunOperationException", message)
