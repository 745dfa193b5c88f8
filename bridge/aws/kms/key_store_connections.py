"""Changes over time: stores connect, keys are rotated, and deleted when their waiting period is over."""

from __future__ import annotations

import logging
import secrets
from collections.abc import Callable
from functools import partial

from bridge.aws.cloudhsm.resource_records import CLUSTER
from bridge.aws.kms.custom_key_stores import is_external
from bridge.aws.kms.backing_hsms import KMSUSER, Backing
from bridge.aws.kms.key_import import Importing
from bridge.aws.kms.keys import KmsKeys
from bridge.aws.kms.key_records import IMPORTED
from bridge.aws.kms.xks_client import ProxyError
from bridge.aws.kms.key_lookup import CONNECTED, KEY, STORE
from bridge.aws.kms.rotation import Rotation
from bridge.aws.records import Place, Record
from bridge.aws.service_interface import Call
from bridge.engine import HsmError, ReturnCode, Role
from bridge.overriding import override

_log = logging.getLogger(__name__)

_AGAIN = 10.0
"""Seconds until what failed is tried again."""

_PATIENCE = 20.0
"""Seconds for which connecting and disconnecting wait for another thread; less than the time-outs of AWS's SDKs."""

_CODES = {
    ReturnCode.PIN_INCORRECT: "INVALID_CREDENTIALS",
    ReturnCode.PIN_LOCKED: "USER_LOCKED_OUT",
    ReturnCode.USER_ALREADY_LOGGED_IN: "USER_LOGGED_IN",
    ReturnCode.DEVICE_REMOVED: "NETWORK_ERRORS",
}
"""``ConnectionErrorCode`` by what an HSM refused."""


class Progress(KmsKeys, Rotation, Importing):
    """Lets time pass."""

    _begun = False

    def run_due_tasks(self, now: float) -> None:
        """Do what is due."""
        if self._begun and not any(True for kind in (STORE, KEY) for _ in self.records.due(kind, now)):
            return
        with self._working:
            if not self._begun:
                self._return()
                self._begun = True
            self._do_due(KEY, self._change, now)
        self._move_stores(None, now, 0)  # a cluster or a proxy that hangs keeps only one caller waiting

    @override
    def connect_custom_key_store(self, call: Call) -> Record:
        """Connect before answering, unless there is a delay: the next call would not wait for the server's timer."""
        answer = super().connect_custom_key_store(call)
        self._move_stores(call, call.now, _PATIENCE)
        return answer

    @override
    def disconnect_custom_key_store(self, call: Call) -> Record:
        answer = super().disconnect_custom_key_store(call)
        self._move_stores(call, call.now, _PATIENCE)
        return answer

    def _move_stores(self, call: Call | None, now: float, timeout: float) -> None:
        """Connect and disconnect the stores that are due, unless another thread is at it for longer than a time-out."""
        if self._moving.acquire(timeout=timeout):
            try:
                self._do_due(STORE, partial(self._move, call), now)
            finally:
                self._moving.release()

    def _do_due(self, kind: str, change: Callable[[Place, Record, float], None], now: float) -> None:
        for place, name, record in list(self.records.due(kind, now)):
            try:
                change(place, record, now)
            except Exception:
                # Whatever is wrong with one resource, the others go on.
                _log.exception("a change of KMS failed", extra={"what": name})
                with self.records.transaction():
                    if current := self.records.get(kind, place, name):
                        self.records.put(kind, place, name, current | {"_due": now + _AGAIN})

    def _return(self) -> None:
        """Log in where KMS was logged in before the server was stopped."""
        for _, name, store in self.records.scan(STORE):
            if store["ConnectionState"] == CONNECTED and not is_external(store):
                try:
                    self.hsms.of_store(store)
                except HsmError as error:
                    _log.error("a key store cannot be reached", extra={"store": name, "reason": error.message})

    def _change(self, place: Place, key: Record, now: float) -> None:
        if key["KeyState"] == "PendingDeletion":
            self.delete(place, key)
        elif key["Origin"] == IMPORTED:
            self.let_expire(key, now)
        elif key["KeyState"] == "Enabled":
            self.rotate(key, now)
        else:
            self.save(key)  # commit 062df20 looked after disabled keys each day

    def _move(self, call: Call | None, place: Place, store: Record, _now: float) -> None:
        if store["ConnectionState"] == "DISCONNECTING":
            self._end(place, store, "DISCONNECTED")
            return
        if is_external(store):
            try:
                self.hsms.proxy(store, place.region, call).check()
                self._end(place, store, CONNECTED)
            except ProxyError as error:
                self._end(place, store, "FAILED", ConnectionErrorCode=error.failure.connection)
            return
        cluster = self.records.get(CLUSTER, place, store["CloudHsmClusterId"])
        if cluster is None or cluster["State"] == "DELETED":
            self._end(place, store, "FAILED", ConnectionErrorCode="CLUSTER_NOT_FOUND")
        elif not self.active_hsms(place, cluster):
            self._end(place, store, "FAILED", ConnectionErrorCode="INSUFFICIENT_CLOUDHSM_HSMS")
        else:
            try:
                self._connect(place, store)
            except HsmError as error:
                code = _CODES.get(error.code, "INTERNAL_ERROR")
                if error.code is ReturnCode.PIN_INCORRECT and not self.hsms.has_user(store["CloudHsmClusterId"]):
                    code = "USER_NOT_FOUND"
                self._end(place, store, "FAILED", ConnectionErrorCode=code)

    def _connect(self, place: Place, store: Record) -> None:
        """Log in, and give ``kmsuser`` a password that only KMS knows; one that was killed is repeated."""
        name = store["CustomKeyStoreId"]
        backing, password = self._logged_in(store), secrets.token_hex(16).encode()
        try:
            # Before the HSMs have it, so that it is not lost.
            store["_next"] = self.hsms.seal(name, password)
            if not self._update(place, store):
                return
            backing.session.change_password(Role.CRYPTO_USER, KMSUSER, password)
        finally:
            backing.close()
        store["_password"] = store.pop("_next")
        self.hsms.keep(name, self.hsms.log_in(store))
        self._end(place, store, CONNECTED)

    def _logged_in(self, store: Record) -> Backing:
        if "_next" in store:  # KMS was killed while it gave the HSMs this password
            try:
                return self.hsms.log_in(store, "_next")
            except HsmError as error:
                if error.code is not ReturnCode.PIN_INCORRECT:
                    raise
        return self.hsms.log_in(store)

    def _update(self, place: Place, store: Record, **members: str) -> bool:
        """Write a store with other members, unless a call has changed its state meanwhile."""
        with self.records.transaction():
            current = self.records.get(STORE, place, store["CustomKeyStoreId"])
            if current is None or current["ConnectionState"] != store["ConnectionState"]:
                return False
            self.save_store(place, store | members)
        return True

    def _end(self, place: Place, store: Record, state: str, **members: str) -> None:
        store.pop("_due", None)
        if not self._update(place, store, ConnectionState=state, **members):
            self.hsms.let_go(store["CustomKeyStoreId"])
