"""Connect and disconnect custom key stores."""

from __future__ import annotations

import logging
import secrets
from collections.abc import Iterator
from functools import partial

from bridge.aws.cloudhsm import REALISTIC
from bridge.aws.cloudhsm.resource_records import CLUSTER
from bridge.aws.cloudhsm.subnets import SUBNET
from bridge.aws.cloudhsm.waiting import check_active
from bridge.aws.core.records import Place, Record
from bridge.aws.core.service import Call
from bridge.aws.kms.backing_hsms import KMSUSER, BackingHsm
from bridge.aws.kms.custom_key_stores import KeyStores, inactive_cluster, is_external, require_store_state, store_event
from bridge.aws.kms.key_store_checks import (
    DISCONNECT_SECONDS,
    check_disconnected,
    check_no_mutual_tls,
    check_same_kmsuser,
    disconnection,
)
from bridge.aws.kms.model import CONNECTED, STORE, ConnectionState, KeyStore
from bridge.aws.kms.xks_client import ProxyError
from bridge.engine import HsmError, ReturnCode, Role

_log = logging.getLogger(__name__)

_LOCK_TIMEOUT = 20.0  # seconds to wait for another thread; less than the time-outs of AWS's SDKs
_ERROR_CODES = {
    ReturnCode.PIN_INCORRECT: "INVALID_CREDENTIALS",
    ReturnCode.PIN_LOCKED: "USER_LOCKED_OUT",
    ReturnCode.USER_ALREADY_LOGGED_IN: "USER_LOGGED_IN",
    ReturnCode.DEVICE_REMOVED: "NETWORK_ERRORS",
}


class KeyStoreConnections(KeyStores):
    """The connection states of custom key stores."""

    def connect_custom_key_store(self, call: Call) -> Record:
        self.clusters.run_due_tasks(call.now)
        with self.records.transaction():
            store = self.find_store(call)
            require_store_state(store, "DISCONNECTED", "CONNECTING", CONNECTED)
            if store["ConnectionState"] == "DISCONNECTED":
                check_disconnected(call, store["CustomKeyStoreId"])
                self._check_cluster(call, store)

                due = call.now + self.clusters.delays.connect_key_store
                self.save_store(call.place, store | {"ConnectionState": "CONNECTING", "_due": due})
                call.findings.expect(store["CustomKeyStoreId"], REALISTIC.connect_key_store)

        if store["ConnectionState"] == "DISCONNECTED" and not is_external(store):
            # Outside the transaction, because it hashes the password for each HSM.
            password = self.hsms.unseal(store["CustomKeyStoreId"], store["_password"])
            check_same_kmsuser(call, self.clusters.homes, store["CloudHsmClusterId"], password)

        # Connect now unless there is a delay, because the next call would not wait for the server's timer.
        self.update_connections(call, call.now, _LOCK_TIMEOUT)
        return store_event(store)

    def _check_cluster(self, call: Call, store: KeyStore) -> None:
        """Refuse to connect to a cluster that is not active, and record what would keep AWS from connecting."""
        cluster = self.records.get(CLUSTER, call.place, store.get("CloudHsmClusterId", ""))
        if cluster is None or cluster["State"] == "DELETED":
            return
        if cluster["State"] != "ACTIVE":
            raise inactive_cluster(cluster)

        hsms = self.active_hsms(call.place, cluster)
        if not hsms:
            return
        if all(call.findings.is_early(hsm["HsmId"]) for hsm in hsms):
            call.findings.use("hsm-at-once", call.operation)
        check_active(call, cluster)
        check_no_mutual_tls(call, self.clusters.homes, cluster["ClusterId"])

    def disconnect_custom_key_store(self, call: Call) -> Record:
        with self.records.transaction():
            store = self.find_store(call)
            require_store_state(store, "CONNECTING", CONNECTED, "FAILED")
            store.pop("ConnectionErrorCode", None)
            self.save_store(call.place, store | {"ConnectionState": "DISCONNECTING", "_due": call.now})

        if not is_external(store):
            call.findings.expect(disconnection(store["CustomKeyStoreId"]), DISCONNECT_SECONDS)
        self.hsms.log_out(store["CustomKeyStoreId"])
        self.update_connections(call, call.now, _LOCK_TIMEOUT)
        return store_event(store)

    def update_connections(self, call: Call | None, now: float, timeout: float) -> None:
        """Connect and disconnect the stores that are due.

        Args:
            call: the request that a proxy's health check names; None for KMS's own timer.
            timeout: seconds to wait for another thread that does the same. After that, nothing is done.
        """
        if self._stores_lock.acquire(timeout=timeout):
            try:
                self.process_due(STORE, partial(self._update_connection, call), now)
            finally:
                self._stores_lock.release()

    def connected_clusters(self) -> Iterator[str]:
        """Yield the cluster ID of each connected CloudHSM key store."""
        for _, _, store in self.records.scan(STORE):
            if store["ConnectionState"] == CONNECTED and not is_external(store):
                yield store["CloudHsmClusterId"]

    def restore_logins(self) -> None:
        """Log in again to the stores that were connected when the server stopped."""
        for _, name, store in self.records.scan(STORE):
            if store["ConnectionState"] == CONNECTED and not is_external(store):
                try:
                    self.hsms.store_hsm(store)
                except HsmError as error:
                    _log.error("a key store cannot be reached", extra={"store": name, "reason": error.message})

    def _update_connection(self, call: Call | None, place: Place, store: KeyStore, _now: float) -> None:
        if store["ConnectionState"] == "DISCONNECTING":
            self._finish(place, store, "DISCONNECTED")
        elif is_external(store):
            self._connect_proxy(call, place, store)
        else:
            self._connect_cluster(place, store)

    def _connect_proxy(self, call: Call | None, place: Place, store: KeyStore) -> None:
        try:
            self.hsms.proxy(store["CustomKeyStoreId"], store, place.region, call).check()
        except ProxyError as error:
            self._fail(place, store, error.failure.connection)
        else:
            self._finish(place, store, CONNECTED)

    def _connect_cluster(self, place: Place, store: KeyStore) -> None:
        if code := self._cluster_error(place, store):
            self._fail(place, store, code)
            return

        try:
            if self.hsms.all_have_user(store["CloudHsmClusterId"]):
                self._take_over_kmsuser(place, store)
            else:
                self._fail(place, store, "USER_NOT_FOUND")
        except HsmError as error:
            self._fail(place, store, _ERROR_CODES.get(error.code, "INTERNAL_ERROR"))

    def _cluster_error(self, place: Place, store: KeyStore) -> str | None:
        """Return the ``ConnectionErrorCode`` if a store's cluster, its HSMs or one of its subnets are missing."""
        cluster = self.records.get(CLUSTER, place, store["CloudHsmClusterId"])
        if cluster is None or cluster["State"] == "DELETED":
            return "CLUSTER_NOT_FOUND"
        if not self.active_hsms(place, cluster):
            return "INSUFFICIENT_CLOUDHSM_HSMS"
        if not all(self.records.get(SUBNET, place, subnet) for subnet in cluster["SubnetMapping"].values()):
            return "SUBNET_NOT_FOUND"
        return None

    def _take_over_kmsuser(self, place: Place, store: KeyStore) -> None:
        """Log in and give ``kmsuser`` a password that only KMS knows. This can be repeated after a crash."""
        name = store["CustomKeyStoreId"]
        backing = self._log_in(store)
        password = secrets.token_hex(16).encode()
        try:
            # Store it before the HSMs get it, so that a crash cannot lose it.
            store["_next"] = self.hsms.seal(name, password)
            if not self._save_if_in_state(place, store, store["ConnectionState"]):
                return
            backing.session.change_password(Role.CRYPTO_USER, KMSUSER, password)
        finally:
            backing.close()

        store["_password"] = store.pop("_next")
        login = self.hsms.log_in(store)
        self.hsms.set_login(name, login)
        self._finish(place, store, CONNECTED)

    def _log_in(self, store: KeyStore) -> BackingHsm:
        if "_next" in store:  # KMS was killed while it gave the HSMs this password
            try:
                return self.hsms.log_in(store, "_next")
            except HsmError as error:
                if error.code is not ReturnCode.PIN_INCORRECT:
                    raise
        return self.hsms.log_in(store)

    def _save_if_in_state(self, place: Place, store: KeyStore, expected: ConnectionState) -> bool:
        """Save a store, unless a call has changed its stored state meanwhile. Return whether it was saved."""
        with self.records.transaction():
            current = self.records.get(STORE, place, store["CustomKeyStoreId"])
            if current is None or current["ConnectionState"] != expected:
                return False
            self.save_store(place, store)
        return True

    def _fail(self, place: Place, store: KeyStore, code: str) -> None:
        self._finish(place, store | {"ConnectionErrorCode": code}, "FAILED")

    def _finish(self, place: Place, store: KeyStore, state: ConnectionState) -> None:
        finished = store | {"ConnectionState": state}
        finished.pop("_due", None)
        if not self._save_if_in_state(place, finished, store["ConnectionState"]):
            self.hsms.log_out(store["CustomKeyStoreId"])
