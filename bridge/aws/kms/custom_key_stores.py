"""Custom key stores: KMS keys in a customer's CloudHSM cluster, or behind an external key store proxy."""

from __future__ import annotations

import secrets

from bridge.aws.cloudhsm.model import ClusterRecord, HsmRecord
from bridge.aws.cloudhsm.resource_records import CLUSTER
from bridge.aws.cloudhsm.waiting import check_active
from bridge.aws.core.errors import AwsError
from bridge.aws.core.pagination import kms_page
from bridge.aws.core.records import Place, Record, public_fields
from bridge.aws.core.service import EVENT, Call
from bridge.aws.kms.base import KmsBase
from bridge.aws.kms.errors import invalid_input, limit_exceeded, unsupported
from bridge.aws.kms.key_specs import SYMMETRIC
from bridge.aws.kms.key_store_checks import check_disconnected, check_no_mutual_tls, check_password_form, disconnection
from bridge.aws.kms.model import (
    CONNECTED,
    EXTERNAL,
    KEY,
    STORE,
    ConnectionAttempt,
    ConnectionState,
    KeyStore,
    ProxyConfiguration,
    StoreBackend,
    StoreLink,
)
from bridge.aws.kms.quotas import MAX_KEY_STORES, MIN_STORE_HSMS, check_store_ready
from bridge.aws.kms.xks_client import ExternalKey, ProxyError
from bridge.engine import HsmError
from bridge.pem import certificates
from bridge.store.disk.layout import CUSTOMER_CA

_CLOUDHSM = "AWS_CLOUDHSM"
_CREDENTIAL = "XksProxyAuthenticationCredential"
_CLUSTER_PARAMETERS = ("CloudHsmClusterId", "TrustAnchorCertificate", "KeyStorePassword")
_PROXY_PARAMETERS = (_CREDENTIAL, "XksProxyConnectivity", "XksProxyUriEndpoint", "XksProxyUriPath")
_CHANGEABLE_WHILE_CONNECTED = frozenset({_CREDENTIAL, "XksProxyUriPath"})

# By the type of key store
_REQUIRED = {_CLOUDHSM: _CLUSTER_PARAMETERS, EXTERNAL: _PROXY_PARAMETERS}
_TITLES = {_CLOUDHSM: "AWS CloudHSM", EXTERNAL: "external"}


class KeyStores(KmsBase):
    """The operations on custom key stores."""

    def create_custom_key_store(self, call: Call) -> Record:
        params = call.params
        place = call.place
        kind = params.get("CustomKeyStoreType", _CLOUDHSM)
        if missing := [name for name in _REQUIRED[kind] if not params.get(name)]:
            raise invalid_input(f"{', '.join(missing)}: required for an {_TITLES[kind]} key store.")
        _reject_foreign_fields(kind, call)

        identifier = f"cks-{secrets.token_hex(9)[:17]}"
        backend = None
        if kind == EXTERNAL:
            # Outside the transaction, because it waits for the proxy.
            backend = self._new_proxy(call, identifier)

        self.clusters.run_due_tasks(call.now)
        with self.records.transaction():
            for store in self._stores(place):
                if store["CustomKeyStoreName"] == params["CustomKeyStoreName"]:
                    if kind == store["CustomKeyStoreType"] == _CLOUDHSM and self._is_retry(store, call):
                        return {"CustomKeyStoreId": store["CustomKeyStoreId"]}
                    raise _name_in_use(store)
            if len(self._stores(place)) >= MAX_KEY_STORES:
                raise limit_exceeded(f"An account has at most {MAX_KEY_STORES} custom key stores.")

            if backend is None:
                backend = self._cluster_fields(call, identifier)
            store = {
                "CustomKeyStoreId": identifier,
                "CustomKeyStoreName": params["CustomKeyStoreName"],
                "CustomKeyStoreType": kind,
                "ConnectionState": "DISCONNECTED",
                "CreationDate": call.now,
                **backend,
                **ConnectionAttempt(),  # empty: mypy needs a source for each optional field
            }
            self._require_unique_proxy(place, store)
            self.save_store(place, store)

        return {"CustomKeyStoreId": identifier, **store_event(store)}

    def _cluster_fields(self, call: Call, identifier: str) -> StoreBackend:
        """Check the cluster of a new CloudHSM key store, and return its fields."""
        params = call.params
        place = call.place
        cluster = self._find_free_cluster(place, params["CloudHsmClusterId"])
        if _normalize(params["TrustAnchorCertificate"]) != self._trust_anchor(cluster):
            message = f"This is not the trust anchor with which {cluster['ClusterId']} was initialized."
            raise AwsError("IncorrectTrustAnchorException", message)
        self._require_hsms(call, cluster)
        check_password_form(call)

        return {
            "CloudHsmClusterId": cluster["ClusterId"],
            "TrustAnchorCertificate": params["TrustAnchorCertificate"],
            "_certificate": _identity(cluster),
            "_password": self.hsms.seal(identifier, params["KeyStorePassword"].encode()),
        }

    def _is_retry(self, store: KeyStore, call: Call) -> bool:
        """Return whether the call repeats the creation of a store that is not connected yet."""
        password = self.hsms.unseal(store["CustomKeyStoreId"], store["_password"])
        same = all(store[name] == call.params[name] for name in ("CloudHsmClusterId", "TrustAnchorCertificate"))
        same_password = secrets.compare_digest(password, call.params["KeyStorePassword"].encode())
        return same and same_password and store["ConnectionState"] == "DISCONNECTED"

    def _find_free_cluster(self, place: Place, identifier: str, own: str = "") -> ClusterRecord:
        """Return an active cluster if no store other than ``own`` uses it or one of its clones."""
        cluster = self.records.get(CLUSTER, place, identifier)
        if cluster is None or cluster["State"] == "DELETED":
            raise AwsError("CloudHsmClusterNotFoundException", f"There is no cluster {identifier} in this region.")
        if cluster["State"] != "ACTIVE":
            raise inactive_cluster(cluster)

        for other in self._stores(place):
            if is_external(other) or other["CustomKeyStoreId"] == own:
                continue
            if other["CloudHsmClusterId"] == identifier or other["_certificate"] == _identity(cluster):
                message = f"{identifier} or a clone of it belongs to {other['CustomKeyStoreName']}."
                raise AwsError("CloudHsmClusterInUseException", message)
        return cluster

    def _trust_anchor(self, cluster: ClusterRecord) -> str | None:
        """Return the customer's CA certificate, or None if the cluster is not initialized or has no HSM."""
        try:
            return _normalize(self.clusters.homes.identity(cluster["ClusterId"], CUSTOMER_CA).decode())
        except HsmError:
            return None

    def _require_hsms(self, call: Call, cluster: ClusterRecord) -> None:
        hsms = self.active_hsms(call.place, cluster)
        if len({hsm["AvailabilityZone"] for hsm in hsms}) < MIN_STORE_HSMS:
            message = f"{cluster['ClusterId']} must have {MIN_STORE_HSMS} active HSMs in different Availability Zones."
            raise AwsError("CloudHsmClusterInvalidConfigurationException", message)

        active_at_aws = [hsm for hsm in hsms if not call.findings.is_early(hsm["HsmId"])]
        if len({hsm["AvailabilityZone"] for hsm in active_at_aws}) < MIN_STORE_HSMS:
            call.findings.use("hsm-at-once", call.operation)
        check_active(call, cluster)
        check_no_mutual_tls(call, self.clusters.homes, cluster["ClusterId"])

    def active_hsms(self, place: Place, cluster: ClusterRecord) -> list[HsmRecord]:
        return [hsm for hsm in self.clusters.hsms(place, cluster) if hsm["State"] == "ACTIVE"]

    def _stores(self, place: Place) -> list[KeyStore]:
        return list(self.records.all(STORE, place).values())

    def find_store(self, call: Call) -> KeyStore:
        """Return the call's key store.

        Raises:
            AwsError: ``CustomKeyStoreNotFoundException`` if there is none.
        """
        store = self.records.get(STORE, call.place, call.params["CustomKeyStoreId"])
        if store is None:
            raise AwsError("CustomKeyStoreNotFoundException", "")
        return store

    def save_store(self, place: Place, store: KeyStore) -> None:
        self.records.put(STORE, place, store["CustomKeyStoreId"], store)

    def describe_custom_key_stores(self, call: Call) -> Record:
        params = call.params
        names = [name for name in ("CustomKeyStoreId", "CustomKeyStoreName") if name in params]
        if len(names) > 1:
            raise invalid_input("Specify either CustomKeyStoreId or CustomKeyStoreName, but not both.")

        found = self._stores(call.place)
        for name in names:
            found = [store for store in found if store.get(name) == params[name]]
        if names and not found:
            raise AwsError("CustomKeyStoreNotFoundException", "")

        for store in found:
            if store["ConnectionState"] not in ("CONNECTING", "DISCONNECTING"):
                call.findings.forget(store["CustomKeyStoreId"], disconnection(store["CustomKeyStoreId"]))

        return kms_page("CustomKeyStores", map(public_fields, found), params, "CustomKeyStoreId")

    def update_custom_key_store(self, call: Call) -> Record:
        params = call.params
        place = call.place
        self.clusters.run_due_tasks(call.now)
        # Outside the transaction, because it waits for the proxy.
        proxy = self._changed_proxy(call, self.find_store(call))

        with self.records.transaction():
            store = self.find_store(call)
            if proxy is not None:
                store["XksProxyConfiguration"] = proxy["XksProxyConfiguration"]
                if params.get(_CREDENTIAL):
                    store["_password"] = proxy["_password"]
            self._require_unique_proxy(place, store)

            if name := params.get("NewCustomKeyStoreName"):
                self._require_unique_name(place, store, name)
                store["CustomKeyStoreName"] = name

            if {"CloudHsmClusterId", "KeyStorePassword"} & params.keys():
                require_store_state(store, "DISCONNECTED")
                check_disconnected(call, store["CustomKeyStoreId"])

            if identifier := params.get("CloudHsmClusterId"):
                self._require_related_cluster(call, store, identifier)
                store["CloudHsmClusterId"] = identifier

            if password := params.get("KeyStorePassword"):
                check_password_form(call)
                store["_password"] = self.hsms.seal(store["CustomKeyStoreId"], password.encode())
                store.pop("_next", None)

            self.save_store(place, store)
        return store_event(store)

    def _require_unique_name(self, place: Place, store: KeyStore, name: str) -> None:
        for other in self._stores(place):
            if other["CustomKeyStoreName"] == name and other["CustomKeyStoreId"] != store["CustomKeyStoreId"]:
                raise _name_in_use(other)

    def _require_related_cluster(self, call: Call, store: KeyStore, identifier: str) -> None:
        """Check that a store can move to a cluster: only a clone has the store's keys."""
        cluster = self._find_free_cluster(call.place, identifier, store["CustomKeyStoreId"])
        if _identity(cluster) != store["_certificate"]:
            message = f"{identifier} has another cluster certificate than {store['CloudHsmClusterId']}."
            raise AwsError("CloudHsmClusterNotRelatedException", message)
        self._require_hsms(call, cluster)

    def _new_proxy(self, call: Call, identifier: str) -> StoreBackend:
        """Return the fields of a new external key store, after checking that its proxy responds."""
        _reject_vpc_endpoint(call)

        credential = call.params[_CREDENTIAL]
        backend: StoreBackend = {
            "XksProxyConfiguration": {
                "Connectivity": call.params["XksProxyConnectivity"],
                "UriEndpoint": call.params["XksProxyUriEndpoint"],
                "UriPath": call.params["XksProxyUriPath"],
                "AccessKeyId": credential["AccessKeyId"],
            },
            "_password": self.hsms.seal(identifier, credential["RawSecretAccessKey"].encode()),
        }

        self._check_proxy(call, identifier, backend)
        return backend

    def _changed_proxy(self, call: Call, store: KeyStore) -> StoreBackend | None:
        """Return a store's proxy with a call's changes, after checking that it responds; None without changes."""
        params = call.params
        _reject_foreign_fields(store["CustomKeyStoreType"], call)
        about_proxy = {name for name in params if name.startswith("Xks")}
        if not about_proxy:
            return None

        if about_proxy - _CHANGEABLE_WHILE_CONNECTED and store["ConnectionState"] != "DISCONNECTED":
            message = f"Disconnect the external key store {store['CustomKeyStoreName']} first."
            raise AwsError("CustomKeyStoreInvalidStateException", message)
        _reject_vpc_endpoint(call)

        old = store["XksProxyConfiguration"]
        new: ProxyConfiguration = {
            "Connectivity": params.get("XksProxyConnectivity", old["Connectivity"]),
            "UriEndpoint": params.get("XksProxyUriEndpoint", old["UriEndpoint"]),
            "UriPath": params.get("XksProxyUriPath", old["UriPath"]),
            "AccessKeyId": old["AccessKeyId"],
        }
        secret = store["_password"]
        if credential := params.get(_CREDENTIAL):
            new["AccessKeyId"] = credential["AccessKeyId"]
            secret = self.hsms.seal(store["CustomKeyStoreId"], credential["RawSecretAccessKey"].encode())

        backend: StoreBackend = {"XksProxyConfiguration": new, "_password": secret}
        self._check_proxy(call, store["CustomKeyStoreId"], backend)
        return backend

    def _check_proxy(self, call: Call, identifier: str, backend: StoreBackend) -> None:
        try:
            self.hsms.proxy(identifier, backend, call.place.region, call).check()
        except ProxyError as error:
            raise AwsError(error.failure.store, str(error)) from None

    def _require_unique_proxy(self, place: Place, store: KeyStore) -> None:
        address = _proxy_address(store)
        for name, other in self.records.all(STORE, place).items():
            if address and name != store["CustomKeyStoreId"] and _proxy_address(other) == address:
                raise AwsError("XksProxyUriInUseException", f"{address} belongs to {other['CustomKeyStoreName']}.")

    def _external_key_fields(self, call: Call, store: KeyStore) -> StoreLink:
        name = call.params["XksKeyId"]
        for key in self.records.all(KEY, call.place).values():
            is_in_store = key.get("CustomKeyStoreId") == store["CustomKeyStoreId"]
            if is_in_store and key["XksKeyConfiguration"]["Id"] == name:
                raise AwsError("XksKeyAlreadyInUseException", f"The external key {name} belongs to {key['Arn']}.")

        proxy = self.hsms.proxy(store["CustomKeyStoreId"], store, call.place.region, call)
        ExternalKey(proxy, name).require_usable()
        return {"CustomKeyStoreId": store["CustomKeyStoreId"], "XksKeyConfiguration": {"Id": name}}

    def delete_custom_key_store(self, call: Call) -> Record:
        with self.records.transaction():
            store = self.find_store(call)
            identifier = store["CustomKeyStoreId"]
            require_store_state(store, "DISCONNECTED")

            keys = self.records.all(KEY, call.place).values()
            if own_keys := [key["KeyId"] for key in keys if key.get("CustomKeyStoreId") == identifier]:
                message = f"{store['CustomKeyStoreName']} has {len(own_keys)} KMS keys, such as {own_keys[0]}."
                raise AwsError("CustomKeyStoreHasCMKsException", message)

            check_disconnected(call, identifier)
            self.records.delete(STORE, call.place, identifier)
        return store_event(store)

    def store_fields_for_key(self, call: Call, spec: str) -> StoreLink:
        """Return the fields that tie a new key to its store, if it has one.

        Raises:
            AwsError: ``ValidationException`` for the wrong origin, ``CustomKeyStoreInvalidStateException`` if the
                store is not connected, and the errors of CreateKey for an unfit cluster or external key.
        """
        if "CustomKeyStoreId" not in call.params:
            return {}
        if spec != SYMMETRIC:
            call.findings.use("key-pairs-in-key-store", spec)

        self.clusters.run_due_tasks(call.now)
        store = self.find_store(call)
        wants_external = call.params["Origin"] == EXTERNAL
        if is_external(store) != wants_external:
            raise invalid_input(f"{store['CustomKeyStoreName']} is of the type {store['CustomKeyStoreType']}.")
        require_store_state(store, CONNECTED)
        check_store_ready(call, store["CustomKeyStoreId"])

        if is_external(store):
            return self._external_key_fields(call, store)

        cluster = self.records.get(CLUSTER, call.place, store["CloudHsmClusterId"])
        if cluster is not None:
            self._require_hsms(call, cluster)
        return {"CustomKeyStoreId": store["CustomKeyStoreId"], "CloudHsmClusterId": store["CloudHsmClusterId"]}


def _normalize(certificate: str) -> str:
    return certificates(certificate.encode()).strip()


def _identity(cluster: ClusterRecord) -> str:
    """Return a value that a cluster shares with all of its clones."""
    return str(cluster["Certificates"].get("ClusterCertificate") or cluster["ClusterId"])


def store_event(store: KeyStore) -> Record:
    """Return a store's fields for the CloudTrail event."""
    more = {"customKeyStoreName": store["CustomKeyStoreName"]}
    if not is_external(store):
        more["clusterId"] = store["CloudHsmClusterId"]
    return {EVENT: {"additionalEventData": more}}


def _reject_foreign_fields(kind: str, call: Call) -> None:
    """Reject parameters that belong to the other type of store."""
    for name in call.params:
        if kind == EXTERNAL:
            is_foreign = name in _CLUSTER_PARAMETERS
        else:
            is_foreign = name.startswith("Xks")

        if is_foreign:
            raise invalid_input(f"{name}: not allowed for an {_TITLES[kind]} key store.")


def _reject_vpc_endpoint(call: Call) -> None:
    has_vpc_fields = any("VpcEndpoint" in name for name in call.params)
    if has_vpc_fields or call.params.get("XksProxyConnectivity") == "VPC_ENDPOINT_SERVICE":
        raise unsupported("hsmbridge does not support VPC endpoint services.")


def require_store_state(store: KeyStore, *states: ConnectionState) -> None:
    """Check the state of a store.

    Raises:
        AwsError: ``CustomKeyStoreInvalidStateException`` if it is in none of these states.
    """
    state = store["ConnectionState"]
    if state not in states:
        message = f"The custom key store {store['CustomKeyStoreName']} is {state}, but must be {' or '.join(states)}."
        raise AwsError("CustomKeyStoreInvalidStateException", message)


def _name_in_use(store: KeyStore) -> AwsError:
    message = f"The custom key store {store['CustomKeyStoreName']} already exists."
    return AwsError("CustomKeyStoreNameInUseException", message)


def inactive_cluster(cluster: ClusterRecord) -> AwsError:
    """Return the error for a cluster that is not active."""
    message = f"Cluster is not active. {cluster['ClusterId']} is {cluster['State']}: initialize and activate it."
    return AwsError("CloudHsmClusterNotActiveException", message)


def _proxy_address(store: KeyStore) -> str:
    proxy = store.get("XksProxyConfiguration")
    if not proxy:
        return ""
    return f"{proxy['UriEndpoint']}{proxy['UriPath']}"


def is_external(store: KeyStore) -> bool:
    """Return whether the store is an external key store."""
    return store["CustomKeyStoreType"] == EXTERNAL
