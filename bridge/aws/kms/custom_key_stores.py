"""Custom key stores: keys of KMS in a customer's own cluster, or external ones, which a proxy has."""

from __future__ import annotations

import secrets
from functools import partial
from typing import Any

from bridge.aws.cloudhsm.resource_records import CLUSTER, REALISTIC
from bridge.aws.errors import AwsError
from bridge.aws.kms.xks_client import ExternalKey, ProxyError
from bridge.aws.kms.quotas import count_use, rely_on_store
from bridge.aws.kms.key_lookup import CONNECTED, EXTERNAL, KEY, STORE, Resources, invalid
from bridge.aws.kms.key_specs import ENCAPSULATE, SPECS, SYMMETRIC
from bridge.aws.pagination import kms_page
from bridge.aws.records import Place, Record, public_fields
from bridge.aws.service_interface import EVENT, Call
from bridge.engine import HsmError
from bridge.pem import certificates
from bridge.store.certificate_files import CUSTOMER_CA

_MOST = 10
_TYPE = "AWS_CLOUDHSM"
_CREDENTIAL = "XksProxyAuthenticationCredential"
_CONFIGURED = {
    "XksProxyConnectivity": "Connectivity",
    "XksProxyUriEndpoint": "UriEndpoint",
    "XksProxyUriPath": "UriPath",
}
"""Members of an input, and what the store's configuration calls them."""

_WHEN_CONNECTED = frozenset({_CREDENTIAL, "XksProxyUriPath"})
"""What can change while the store is connected."""

_NEEDED = {
    _TYPE: ("AWS CloudHSM", ("CloudHsmClusterId", "TrustAnchorCertificate", "KeyStorePassword")),
    EXTERNAL: ("external", (_CREDENTIAL, *_CONFIGURED)),
}
"""What a message calls the types of stores, and what a new one takes."""

_HSMS = 2
"""In as many zones, to begin with a cluster and to make a key in it."""


class Stores(Resources):
    """The operations on custom key stores."""

    def create_custom_key_store(self, call: Call) -> Record:
        given, place = call.params, call.place
        kind, identifier = given.get("CustomKeyStoreType", _TYPE), f"cks-{secrets.token_hex(9)[:17]}"
        what, needed = _NEEDED[kind]
        if absent := [name for name in needed if not given.get(name)]:
            raise invalid(f"{', '.join(absent)}: an {what} key store needs it.")
        _require_members_of(kind, call)
        empty = {"CustomKeyStoreId": identifier, "XksProxyConfiguration": {}}
        proxy = self._configured(call, empty) if kind == EXTERNAL else {}
        self.clusters.run_due_tasks(call.now)
        with self.records.transaction():
            for store in self._all(place):
                if store["CustomKeyStoreName"] == given["CustomKeyStoreName"]:
                    if kind == store["CustomKeyStoreType"] == _TYPE and self._is_same(store, call):
                        return {"CustomKeyStoreId": store["CustomKeyStoreId"]}
                    raise _name_in_use(store)
            if len(self._all(place)) >= _MOST:
                raise AwsError("LimitExceededException", f"An account has at most {_MOST} custom key stores.")
            store = {
                "CustomKeyStoreId": identifier,
                "CustomKeyStoreName": given["CustomKeyStoreName"],
                "CustomKeyStoreType": kind,
                "ConnectionState": "DISCONNECTED",
                "CreationDate": call.now,
                **(proxy or self._new_cluster(call, identifier)),
            }
            self._require_own_proxy(place, store)
            self.save_store(place, store)
        return {"CustomKeyStoreId": identifier, **_noted(store)}

    def _new_cluster(self, call: Call, identifier: str) -> Record:
        """Return the members of a new store that are about its cluster."""
        given, place = call.params, call.place
        cluster = self._free_cluster(place, given["CloudHsmClusterId"])
        if _plain(given["TrustAnchorCertificate"]) != self._trust_anchor(cluster):
            message = f"It is not the trust anchor with which {cluster['ClusterId']} was initialized."
            raise AwsError("IncorrectTrustAnchorException", message)
        self._require_hsms(call, cluster)
        return {
            "CloudHsmClusterId": cluster["ClusterId"],
            "TrustAnchorCertificate": given["TrustAnchorCertificate"],
            "_certificate": _certificate(cluster),
            "_password": self.hsms.seal(identifier, given["KeyStorePassword"].encode()),
        }

    def _is_same(self, store: Record, call: Call) -> bool:
        """Tell whether a call asks once more for a store that was not connected yet."""
        password = self.hsms.unseal(store["CustomKeyStoreId"], store["_password"])
        same = all(store[name] == call.params[name] for name in ("CloudHsmClusterId", "TrustAnchorCertificate"))
        known = secrets.compare_digest(password, call.params["KeyStorePassword"].encode())
        return same and known and store["ConnectionState"] == "DISCONNECTED"

    def _free_cluster(self, place: Place, identifier: str, store: Record | None = None) -> Record:
        """Return an active cluster that has no store, and no relative that has one, but for this store."""
        cluster = self.records.get(CLUSTER, place, identifier)
        if cluster is None or cluster["State"] == "DELETED":
            raise AwsError("CloudHsmClusterNotFoundException", f"There is no cluster {identifier} in this region.")
        if cluster["State"] != "ACTIVE":
            raise _not_active(cluster)
        for other in self._all(place):
            if (
                not is_external(other)
                and other["CustomKeyStoreId"] != (store or {}).get("CustomKeyStoreId")
                and (other["CloudHsmClusterId"] == identifier or other["_certificate"] == _certificate(cluster))
            ):
                message = f"{identifier}, or one with a backup in common, belongs to {other['CustomKeyStoreName']}."
                raise AwsError("CloudHsmClusterInUseException", message)
        return cluster

    def _trust_anchor(self, cluster: Record) -> str | None:
        """Return the certificate of the customer's CA; None if the cluster was never initialized, or has no HSM."""
        try:
            return _plain(self.clusters.homes.identity(cluster["ClusterId"], CUSTOMER_CA).decode())
        except HsmError:
            return None

    def _require_hsms(self, call: Call, cluster: Record) -> None:
        hsms = self.active_hsms(call.place, cluster)
        if len({hsm["AvailabilityZone"] for hsm in hsms}) < _HSMS:
            raise AwsError(
                "CloudHsmClusterInvalidConfigurationException",
                f"{cluster['ClusterId']} must have {_HSMS} active HSMs or more, in different Availability Zones.",
            )
        if len({hsm["AvailabilityZone"] for hsm in hsms if not call.additions.is_early(hsm["HsmId"])}) < _HSMS:
            call.additions.use("hsm-at-once", call.operation)

    def active_hsms(self, place: Place, cluster: Record) -> list[Record]:
        """Return the HSMs of a cluster that can be reached."""
        return [hsm for hsm in self.clusters.hsms(place, cluster) if hsm["State"] == "ACTIVE"]

    def _all(self, place: Place) -> list[Record]:
        return list(self.records.all(STORE, place).values())

    def _store(self, call: Call) -> Record:
        identifier = call.params["CustomKeyStoreId"]
        store = self.records.get(STORE, call.place, identifier)
        if store is None:
            raise _unknown_store()
        return store

    def save_store(self, place: Place, store: Record) -> None:
        """Write a store."""
        self.records.put(STORE, place, store["CustomKeyStoreId"], store)

    def describe_custom_key_stores(self, call: Call) -> Record:
        given = call.params
        names = [name for name in ("CustomKeyStoreId", "CustomKeyStoreName") if name in given]
        if len(names) > 1:
            raise invalid("Specify either CustomKeyStoreId or CustomKeyStoreName, but not both.")
        found = [store for store in self._all(call.place) if all(store[name] == given[name] for name in names)]
        if names and not found:
            raise _unknown_store()
        for store in found:
            call.additions.ready_times.pop(store["CustomKeyStoreId"], None)
        return kms_page("CustomKeyStores", map(public_fields, found), given, "CustomKeyStoreId")

    def connect_custom_key_store(self, call: Call) -> Record:
        self.clusters.run_due_tasks(call.now)
        with self.records.transaction():
            store = self._store(call)
            _require_state(store, "DISCONNECTED", "CONNECTING", CONNECTED)
            if store["ConnectionState"] == "DISCONNECTED":
                cluster = self.records.get(CLUSTER, call.place, store.get("CloudHsmClusterId", ""))
                if cluster is not None and cluster["State"] not in ("ACTIVE", "DELETED"):
                    raise _not_active(cluster)
                due = call.now + self.clusters.delays.connect_key_store
                self.save_store(call.place, store | {"ConnectionState": "CONNECTING", "_due": due})
                call.additions.ready_times[store["CustomKeyStoreId"]] = call.now + REALISTIC.connect_key_store
        return _noted(store)

    def disconnect_custom_key_store(self, call: Call) -> Record:
        with self.records.transaction():
            store = self._store(call)
            _require_state(store, "CONNECTING", CONNECTED, "FAILED")
            store.pop("ConnectionErrorCode", None)
            self.save_store(call.place, store | {"ConnectionState": "DISCONNECTING", "_due": call.now})
        self.hsms.let_go(store["CustomKeyStoreId"])
        return _noted(store)

    def update_custom_key_store(self, call: Call) -> Record:
        given, place = call.params, call.place
        self.clusters.run_due_tasks(call.now)
        proxy = self._changed_proxy(call, self._store(call))
        with self.records.transaction():
            store = self._store(call) | proxy
            self._require_own_proxy(place, store)
            if name := given.get("NewCustomKeyStoreName"):
                for other in self._all(place):
                    if other["CustomKeyStoreName"] == name and other["CustomKeyStoreId"] != store["CustomKeyStoreId"]:
                        raise _name_in_use(other)
                store["CustomKeyStoreName"] = name
            if {"CloudHsmClusterId", "KeyStorePassword"} & given.keys():
                _require_state(store, "DISCONNECTED")
            if identifier := given.get("CloudHsmClusterId"):
                cluster = self._free_cluster(place, identifier, store)
                if _certificate(cluster) != store["_certificate"]:
                    message = f"{identifier} has another cluster certificate than {store['CloudHsmClusterId']}."
                    raise AwsError("CloudHsmClusterNotRelatedException", message)
                self._require_hsms(call, cluster)
                store["CloudHsmClusterId"] = identifier
            if password := given.get("KeyStorePassword"):
                store["_password"] = self.hsms.seal(store["CustomKeyStoreId"], password.encode())
                store.pop("_next", None)
            self.save_store(place, store)
        return _noted(store)

    def _changed_proxy(self, call: Call, store: Record) -> Record:
        """Return the members of a store that a call changes and that are about its proxy, which answers."""
        about_proxy = {name for name in call.params if name.startswith("Xks")}
        _require_members_of(store["CustomKeyStoreType"], call)
        if not about_proxy:
            return {}
        if about_proxy - _WHEN_CONNECTED and store["ConnectionState"] != "DISCONNECTED":
            message = f"Disconnect the external key store {store['CustomKeyStoreName']} first."
            raise AwsError("CustomKeyStoreInvalidStateException", message)
        return self._configured(call, store)

    def _configured(self, call: Call, store: Record) -> Record:
        given, identifier = call.params, store["CustomKeyStoreId"]
        if given.get("XksProxyConnectivity") == "VPC_ENDPOINT_SERVICE" or any("VpcEndpoint" in name for name in given):
            raise AwsError("UnsupportedOperationException", "hsmbridge has no VPC endpoint services.")
        new = {name: given[member] for member, name in _CONFIGURED.items() if member in given}
        changed = {"XksProxyConfiguration": store["XksProxyConfiguration"] | new}
        if credential := given.get(_CREDENTIAL):
            changed["XksProxyConfiguration"]["AccessKeyId"] = credential["AccessKeyId"]
            changed["_password"] = self.hsms.seal(identifier, credential["RawSecretAccessKey"].encode())
        try:
            self.hsms.proxy(store | changed, call.place.region, call).check()
        except ProxyError as error:
            raise AwsError(error.failure.store, str(error)) from None
        return changed

    def _require_own_proxy(self, place: Place, store: Record) -> None:
        """Refuse the address of another store's proxy: ``XksProxyUriInUseException``."""
        address = _address(store)
        for name, other in self.records.all(STORE, place).items():
            if address and name != store["CustomKeyStoreId"] and _address(other) == address:
                raise AwsError("XksProxyUriInUseException", f"{address} belongs to {other['CustomKeyStoreName']}.")

    def _external_key(self, call: Call, store: Record) -> Record:
        """Return the members of a new key that name the key outside AWS."""
        name = call.params.get("XksKeyId")
        if not name:
            raise invalid("XksKeyId is needed for a key in an external key store.")
        for key in self.records.all(KEY, call.place).values():
            same = key.get("CustomKeyStoreId") == store["CustomKeyStoreId"]
            if same and key["XksKeyConfiguration"]["Id"] == name:
                raise AwsError("XksKeyAlreadyInUseException", f"The external key {name} belongs to {key['Arn']}.")
        ExternalKey(self.hsms.proxy(store, call.place.region, call), name).require_fit()
        return {"CustomKeyStoreId": store["CustomKeyStoreId"], "XksKeyConfiguration": {"Id": name}}

    def delete_custom_key_store(self, call: Call) -> Record:
        with self.records.transaction():
            store = self._store(call)
            identifier = store["CustomKeyStoreId"]
            _require_state(store, "DISCONNECTED")
            keys = self.records.all(KEY, call.place).values()
            if held := [key["KeyId"] for key in keys if key.get("CustomKeyStoreId") == identifier]:
                message = f"{store['CustomKeyStoreName']} has {len(held)} KMS keys, such as {held[0]}."
                raise AwsError("CustomKeyStoreHasCMKsException", message)
            self.records.delete(STORE, call.place, identifier)
        return _noted(store)

    def generate_random(self, call: Call) -> Record:
        given = call.params
        if given.get("Recipient"):
            raise AwsError("UnsupportedOperationException", "hsmbridge has no enclaves.")
        if "NumberOfBytes" not in given:
            raise invalid("NumberOfBytes is required.")
        if "CustomKeyStoreId" not in given:
            return {"Plaintext": self.hsms.of_region(call.place.region).session.random(given["NumberOfBytes"])}
        store = self._store(call)
        if is_external(store):
            raise AwsError("UnsupportedOperationException", "External key stores make no random bytes.")
        _require_state(store, CONNECTED)
        count_use(call, store)
        name, count = store["CustomKeyStoreId"], given["NumberOfBytes"]
        made = self.in_store(name, lambda: self.hsms.of_store(store).session.random(count))
        return {"Plaintext": made, **_noted(store)}

    def store_of_new_key(self, call: Call, spec: str) -> Record:
        """Return the members of a new key that name its store, if it has one; refuse a key that it cannot have."""
        if "CustomKeyStoreId" not in call.params:
            return {}
        if spec != SYMMETRIC:
            message = f"KeySpec {spec} is not supported for Origin {call.params['Origin']}"
            fits = SPECS[spec].is_pair and ENCAPSULATE not in SPECS[spec].algorithms  # CloudHSM has no ML-KEM
            if not (self.asymmetric and fits and call.params["Origin"] != EXTERNAL):
                raise AwsError("UnsupportedOperationException", f"{message}.")
            call.additions.use("key-pairs-in-key-store", spec, "UnsupportedOperationException", message)
        self.clusters.run_due_tasks(call.now)
        store = self._store(call)
        if is_external(store) is not (call.params["Origin"] == EXTERNAL):
            raise invalid(f"{store['CustomKeyStoreName']} is of the type {store['CustomKeyStoreType']}.")
        _require_state(store, CONNECTED)
        rely_on_store(call, store["CustomKeyStoreId"])
        if is_external(store):
            return self._external_key(call, store)
        cluster = self.records.get(CLUSTER, call.place, store["CloudHsmClusterId"])
        if cluster is not None:
            self._require_hsms(call, cluster)
        return {name: store[name] for name in ("CustomKeyStoreId", "CloudHsmClusterId")}


_unknown_store = partial(AwsError, "CustomKeyStoreNotFoundException", "")


def _plain(certificate: str) -> str:
    """Return a certificate without what may differ in its file."""
    return certificates(certificate.encode()).strip()


def _certificate(cluster: Record) -> str:
    """Return by what a cluster is known, and each that has a backup in common with it."""
    return str(cluster["Certificates"].get("ClusterCertificate") or cluster["ClusterId"])


def _noted(store: Record) -> dict[str, Any]:
    """Return what the log of calls says of a store."""
    more = {"customKeyStoreName": store["CustomKeyStoreName"]}
    if not is_external(store):
        more["clusterId"] = store["CloudHsmClusterId"]
    return {EVENT: {"additionalEventData": more}}


def _require_members_of(kind: str, call: Call) -> None:
    """Refuse the members of an input that are for the other type of store."""
    for name in call.params:
        if name in _NEEDED[_TYPE][1] if kind == EXTERNAL else name.startswith("Xks"):
            raise invalid(f"{name}: an {_NEEDED[kind][0]} key store has none.")


def _require_state(store: Record, *states: str) -> None:
    if store["ConnectionState"] not in states:
        raise AwsError(
            "CustomKeyStoreInvalidStateException",
            f"The custom key store {store['CustomKeyStoreName']} is {store['ConnectionState']}; this needs one that is "
            f"{' or '.join(states)}.",
        )


def _name_in_use(store: Record) -> AwsError:
    message = f"There is a custom key store {store['CustomKeyStoreName']} already."
    return AwsError("CustomKeyStoreNameInUseException", message)


def _not_active(cluster: Record) -> AwsError:
    message = f"{cluster['ClusterId']} is {cluster['State']}: initialize and activate it."
    return AwsError("CloudHsmClusterNotActiveException", message)


def _address(store: Record) -> str:
    known = store.get("XksProxyConfiguration")
    return f"{known['UriEndpoint']}{known['UriPath']}" if known else ""


def is_external(store: Record) -> bool:
    """Tell whether a proxy has the keys of a store."""
    return bool(store["CustomKeyStoreType"] == EXTERNAL)
