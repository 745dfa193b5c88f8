"""Custom key stores: KMS keys in a customer's CloudHSM cluster, or behind an external key store proxy."""

from __future__ import annotations

import secrets
from typing import Any

from bridge.aws.cloudhsm.model import ClusterRecord, HsmRecord
from bridge.aws.cloudhsm.resource_records import CLUSTER
from bridge.aws.cloudhsm.waiting import check_active
from bridge.aws.core.errors import AwsError
from bridge.aws.core.pagination import kms_page
from bridge.aws.core.records import Place, Record, public_fields
from bridge.aws.core.service import EVENT, Call
from bridge.aws.kms.base import KmsBase
from bridge.aws.kms.errors import invalid_input, limit_exceeded, unsupported
from bridge.aws.kms.key_records import CONNECTED, EXTERNAL, KEY, STORE
from bridge.aws.kms.key_specs import ENCAPSULATE, SPECS, SYMMETRIC
from bridge.aws.kms.key_store_checks import (
    check_disconnected,
    check_no_mutual_tls,
    check_password_form,
    disconnection,
)
from bridge.aws.kms.quotas import MAX_KEY_STORES, MIN_STORE_HSMS, check_store_ready
from bridge.aws.kms.xks_client import ExternalKey, ProxyError
from bridge.engine import HsmError
from bridge.pem import certificates
from bridge.store.disk.layout import CUSTOMER_CA

_CLOUDHSM = "AWS_CLOUDHSM"
_CREDENTIAL = "XksProxyAuthenticationCredential"
_PROXY_FIELDS = {
    "XksProxyConnectivity": "Connectivity",
    "XksProxyUriEndpoint": "UriEndpoint",
    "XksProxyUriPath": "UriPath",
}
_CHANGEABLE_WHILE_CONNECTED = frozenset({_CREDENTIAL, "XksProxyUriPath"})
_REQUIRED = {
    _CLOUDHSM: ("AWS CloudHSM", ("CloudHsmClusterId", "TrustAnchorCertificate", "KeyStorePassword")),
    EXTERNAL: ("external", (_CREDENTIAL, *_PROXY_FIELDS)),
}


class KeyStores(KmsBase):
    """The operations on custom key stores."""

    def create_custom_key_store(self, call: Call) -> Record:
        params = call.params
        place = call.place
        kind = params.get("CustomKeyStoreType", _CLOUDHSM)
        identifier = f"cks-{secrets.token_hex(9)[:17]}"
        title, required = _REQUIRED[kind]
        if missing := [name for name in required if not params.get(name)]:
            raise invalid_input(f"{', '.join(missing)}: required for an {title} key store.")
        _reject_foreign_fields(kind, call)
        empty = {"CustomKeyStoreId": identifier, "XksProxyConfiguration": {}}
        proxy = self._proxy_fields(call, empty) if kind == EXTERNAL else {}
        self.clusters.run_due_tasks(call.now)
        with self.records.transaction():
            for store in self._stores(place):
                if store["CustomKeyStoreName"] == params["CustomKeyStoreName"]:
                    if kind == store["CustomKeyStoreType"] == _CLOUDHSM and self._is_retry(store, call):
                        return {"CustomKeyStoreId": store["CustomKeyStoreId"]}
                    raise _name_in_use(store)
            if len(self._stores(place)) >= MAX_KEY_STORES:
                raise limit_exceeded(f"An account has at most {MAX_KEY_STORES} custom key stores.")
            store = {
                "CustomKeyStoreId": identifier,
                "CustomKeyStoreName": params["CustomKeyStoreName"],
                "CustomKeyStoreType": kind,
                "ConnectionState": "DISCONNECTED",
                "CreationDate": call.now,
                **(proxy or self._cluster_fields(call, identifier)),
            }
            self._require_unique_proxy(place, store)
            self.save_store(place, store)
        return {"CustomKeyStoreId": identifier, **store_event(store)}

    def _cluster_fields(self, call: Call, identifier: str) -> Record:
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

    def _is_retry(self, store: Record, call: Call) -> bool:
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
        if len({hsm["AvailabilityZone"] for hsm in hsms if not call.additions.is_early(hsm["HsmId"])}) < MIN_STORE_HSMS:
            call.additions.use("hsm-at-once", call.operation)
        check_active(call, cluster)
        check_no_mutual_tls(call, self.clusters.homes, cluster["ClusterId"])

    def active_hsms(self, place: Place, cluster: ClusterRecord) -> list[HsmRecord]:
        return [hsm for hsm in self.clusters.hsms(place, cluster) if hsm["State"] == "ACTIVE"]

    def _stores(self, place: Place) -> list[Record]:
        return list(self.records.all(STORE, place).values())

    def find_store(self, call: Call) -> Record:
        store = self.records.get(STORE, call.place, call.params["CustomKeyStoreId"])
        if store is None:
            raise AwsError("CustomKeyStoreNotFoundException", "")
        return store

    def save_store(self, place: Place, store: Record) -> None:
        self.records.put(STORE, place, store["CustomKeyStoreId"], store)

    def describe_custom_key_stores(self, call: Call) -> Record:
        params = call.params
        names = [name for name in ("CustomKeyStoreId", "CustomKeyStoreName") if name in params]
        if len(names) > 1:
            raise invalid_input("Specify either CustomKeyStoreId or CustomKeyStoreName, but not both.")
        found = [store for store in self._stores(call.place) if all(store[name] == params[name] for name in names)]
        if names and not found:
            raise AwsError("CustomKeyStoreNotFoundException", "")
        for store in found:
            if store["ConnectionState"] not in ("CONNECTING", "DISCONNECTING"):
                call.additions.forget(store["CustomKeyStoreId"], disconnection(store["CustomKeyStoreId"]))
        return kms_page("CustomKeyStores", map(public_fields, found), params, "CustomKeyStoreId")

    def update_custom_key_store(self, call: Call) -> Record:
        params = call.params
        place = call.place
        self.clusters.run_due_tasks(call.now)
        proxy = self._proxy_changes(call, self.find_store(call))
        with self.records.transaction():
            store = self.find_store(call) | proxy
            self._require_unique_proxy(place, store)
            if name := params.get("NewCustomKeyStoreName"):
                for other in self._stores(place):
                    if other["CustomKeyStoreName"] == name and other["CustomKeyStoreId"] != store["CustomKeyStoreId"]:
                        raise _name_in_use(other)
                store["CustomKeyStoreName"] = name
            if {"CloudHsmClusterId", "KeyStorePassword"} & params.keys():
                require_store_state(store, "DISCONNECTED")
                check_disconnected(call, store["CustomKeyStoreId"])
            if identifier := params.get("CloudHsmClusterId"):
                cluster = self._find_free_cluster(place, identifier, store["CustomKeyStoreId"])
                if _identity(cluster) != store["_certificate"]:
                    message = f"{identifier} has another cluster certificate than {store['CloudHsmClusterId']}."
                    raise AwsError("CloudHsmClusterNotRelatedException", message)
                self._require_hsms(call, cluster)
                store["CloudHsmClusterId"] = identifier
            if password := params.get("KeyStorePassword"):
                check_password_form(call)
                store["_password"] = self.hsms.seal(store["CustomKeyStoreId"], password.encode())
                store.pop("_next", None)
            self.save_store(place, store)
        return store_event(store)

    def _proxy_changes(self, call: Call, store: Record) -> Record:
        """Return the proxy fields that a call changes, after checking that the proxy responds."""
        about_proxy = {name for name in call.params if name.startswith("Xks")}
        _reject_foreign_fields(store["CustomKeyStoreType"], call)
        if not about_proxy:
            return {}
        if about_proxy - _CHANGEABLE_WHILE_CONNECTED and store["ConnectionState"] != "DISCONNECTED":
            message = f"Disconnect the external key store {store['CustomKeyStoreName']} first."
            raise AwsError("CustomKeyStoreInvalidStateException", message)
        return self._proxy_fields(call, store)

    def _proxy_fields(self, call: Call, store: Record) -> Record:
        params = call.params
        identifier = store["CustomKeyStoreId"]
        has_vpc_fields = any("VpcEndpoint" in name for name in params)
        if has_vpc_fields or params.get("XksProxyConnectivity") == "VPC_ENDPOINT_SERVICE":
            raise unsupported("hsmbridge does not support VPC endpoint services.")
        new = {name: params[member] for member, name in _PROXY_FIELDS.items() if member in params}
        changed = {"XksProxyConfiguration": store["XksProxyConfiguration"] | new}
        if credential := params.get(_CREDENTIAL):
            changed["XksProxyConfiguration"]["AccessKeyId"] = credential["AccessKeyId"]
            changed["_password"] = self.hsms.seal(identifier, credential["RawSecretAccessKey"].encode())
        try:
            self.hsms.proxy(store | changed, call.place.region, call).check()
        except ProxyError as error:
            raise AwsError(error.failure.store, str(error)) from None
        return changed

    def _require_unique_proxy(self, place: Place, store: Record) -> None:
        address = _proxy_address(store)
        for name, other in self.records.all(STORE, place).items():
            if address and name != store["CustomKeyStoreId"] and _proxy_address(other) == address:
                raise AwsError("XksProxyUriInUseException", f"{address} belongs to {other['CustomKeyStoreName']}.")

    def _external_key_fields(self, call: Call, store: Record) -> Record:
        name = call.params.get("XksKeyId")
        if not name:
            raise invalid_input("XksKeyId is required for a key in an external key store.")
        for key in self.records.all(KEY, call.place).values():
            same = key.get("CustomKeyStoreId") == store["CustomKeyStoreId"]
            if same and key["XksKeyConfiguration"]["Id"] == name:
                raise AwsError("XksKeyAlreadyInUseException", f"The external key {name} belongs to {key['Arn']}.")
        ExternalKey(self.hsms.proxy(store, call.place.region, call), name).require_usable()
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

    def store_fields_for_key(self, call: Call, spec: str) -> Record:
        """Return the fields that tie a new key to its store, if any. Reject a key that the store cannot hold."""
        if "CustomKeyStoreId" not in call.params:
            return {}
        if spec != SYMMETRIC:
            message = f"KeySpec {spec} is not supported for Origin {call.params['Origin']}"
            fits = SPECS[spec].is_pair and ENCAPSULATE not in SPECS[spec].algorithms  # CloudHSM has no ML-KEM
            if not (self.asymmetric and fits and call.params["Origin"] != EXTERNAL):
                raise unsupported(f"{message}.")
            call.additions.use("key-pairs-in-key-store", spec, "UnsupportedOperationException", message)
        self.clusters.run_due_tasks(call.now)
        store = self.find_store(call)
        if is_external(store) is not (call.params["Origin"] == EXTERNAL):
            raise invalid_input(f"{store['CustomKeyStoreName']} is of the type {store['CustomKeyStoreType']}.")
        require_store_state(store, CONNECTED)
        check_store_ready(call, store["CustomKeyStoreId"])
        if is_external(store):
            return self._external_key_fields(call, store)
        cluster = self.records.get(CLUSTER, call.place, store["CloudHsmClusterId"])
        if cluster is not None:
            self._require_hsms(call, cluster)
        return {name: store[name] for name in ("CustomKeyStoreId", "CloudHsmClusterId")}


def _normalize(certificate: str) -> str:
    return certificates(certificate.encode()).strip()


def _identity(cluster: ClusterRecord) -> str:
    """Return a value that a cluster shares with all of its clones."""
    return str(cluster["Certificates"].get("ClusterCertificate") or cluster["ClusterId"])


def store_event(store: Record) -> dict[str, Any]:
    """Return a store's fields for the CloudTrail event."""
    more = {"customKeyStoreName": store["CustomKeyStoreName"]}
    if not is_external(store):
        more["clusterId"] = store["CloudHsmClusterId"]
    return {EVENT: {"additionalEventData": more}}


def _reject_foreign_fields(kind: str, call: Call) -> None:
    """Reject parameters that belong to the other type of store."""
    for name in call.params:
        if name in _REQUIRED[_CLOUDHSM][1] if kind == EXTERNAL else name.startswith("Xks"):
            raise invalid_input(f"{name}: not allowed for an {_REQUIRED[kind][0]} key store.")


def require_store_state(store: Record, *states: str) -> None:
    """Reject a store that is in none of these states."""
    if (state := store["ConnectionState"]) not in states:
        message = f"The custom key store {store['CustomKeyStoreName']} is {state}, but must be {' or '.join(states)}."
        raise AwsError("CustomKeyStoreInvalidStateException", message)


def _name_in_use(store: Record) -> AwsError:
    message = f"The custom key store {store['CustomKeyStoreName']} already exists."
    return AwsError("CustomKeyStoreNameInUseException", message)


def inactive_cluster(cluster: ClusterRecord) -> AwsError:
    """Return the error for a cluster that is not active."""
    message = f"{cluster['ClusterId']} is {cluster['State']}: initialize and activate it."
    return AwsError("CloudHsmClusterNotActiveException", message)


def _proxy_address(store: Record) -> str:
    proxy = store.get("XksProxyConfiguration")
    if not proxy:
        return ""
    return f"{proxy['UriEndpoint']}{proxy['UriPath']}"


def is_external(store: Record) -> bool:
    """Return whether the store is an external key store."""
    return bool(store["CustomKeyStoreType"] == EXTERNAL)
