"""KMS keys as records: found by their names, described, and fit for use or not."""

from __future__ import annotations

import re
import threading
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass
from functools import partial
from typing import Any, TypeVar

from bridge.aws.authorization import concealed_denial
from bridge.aws.cloudhsm import CloudHsm
from bridge.aws.cloudtrail import TrailFile
from bridge.aws.errors import AwsError
from bridge.aws.kms.ciphertexts import invalid_ciphertext
from bridge.aws.kms.backing_hsms import Backing, Hsms, kind_of
from bridge.aws.kms.key_records import IMPORTED, PENDING_DELETION, replicas, synchronized, written
from bridge.aws.kms.xks_client import ExternalKey
from bridge.aws.kms.quotas import count_use, rely_on_replica
from bridge.aws.kms.key_specs import LISTS, BackingKey
from bridge.aws.records import Place, Record, Records, public_fields
from bridge.aws.service_interface import EVENT, Call
from bridge.engine import HsmError, ReturnCode

_Result = TypeVar("_Result")

KEY, ALIAS, GRANT, STORE = "kms-key", "kms-alias", "kms-grant", "kms-store"
"""Kinds of records."""

CONNECTED = "CONNECTED"
EXTERNAL = "EXTERNAL_KEY_STORE"
"""The type of a store whose keys a proxy has, and the origin of such a key."""

_IDENTIFIER = re.compile(r"[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}|mrk-[0-9a-f]{32}")
_ARN = re.compile(r"arn:aws[a-z-]*:kms:([a-z0-9-]+):([0-9]{12}):(key|alias)/(.+)")

_WRONG_DATA = frozenset(
    {ReturnCode.AEAD_DECRYPT_FAILED, ReturnCode.ENCRYPTED_DATA_INVALID, ReturnCode.ENCRYPTED_DATA_LEN_RANGE}
)
_ABOUT_DATA = _WRONG_DATA | {
    *(ReturnCode.PUBLIC_KEY_INVALID, ReturnCode.SIGNATURE_INVALID, ReturnCode.SIGNATURE_LEN_RANGE),
}
"""Refusals of an HSM that works."""


def place_of(key: Record) -> Place:
    """Return whose key it is, and where."""
    _, _, _, region, account, _ = key["Arn"].split(":", 5)
    return Place(account, region)


wrong_state = partial(AwsError, "KMSInvalidStateException")
"""The refusal of what a key's state does not allow."""

invalid = partial(AwsError, "ValidationException")
"""The refusal of an input that can never be right."""

missing = partial(AwsError, "NotFoundException")
"""The refusal of what is not there."""


@dataclass(eq=False)
class Resources:
    """The resources, and what all parts of the service need to change them.

    ``clusters`` manages the customers' clusters. ``trail`` logs calls, and what the service does by itself. With
    ``asymmetric``, custom key stores also have key pairs, which AWS's do not.
    """

    records: Records
    clusters: CloudHsm
    trail: TrailFile
    asymmetric: bool = False

    source = "kms.amazonaws.com"

    def __post_init__(self) -> None:
        self.hsms = Hsms(self.clusters.homes)
        self._working, self._moving = threading.Lock(), threading.Lock()

    def find(self, call: Call, name: str, *, alias: bool = False) -> Record:
        """Return a key by its identifier or its ARN, or with ``alias`` by an alias too; raise AwsError for none."""
        place, kind, identifier = call.place, "key", name
        if name.startswith("arn:"):
            found = _ARN.fullmatch(name)
            if found is None:
                raise AwsError("InvalidArnException", f"Invalid arn {name}")
            if found[1] != place.region:
                raise missing(f"Invalid arn {found[1]}")
            place, kind, identifier = Place(found[2], found[1]), found[3], found[4]
        elif name.startswith("alias/"):
            kind, identifier = "alias", name.removeprefix("alias/")
        if kind == "alias" and alias:
            target = self.records.get(ALIAS, place, f"alias/{identifier}")
            if target is None:
                raise missing(f"Alias {place.arn('kms', f'alias/{identifier}')} is not found.")
            identifier = target["TargetKeyId"]
        elif kind == "alias" and "TargetKeyId" in call.params:
            raise invalid("Aliases must refer to keys. Not aliases")
        elif kind == "alias":
            raise AwsError("InvalidArnException", "Key Aliases are not supported for this operation.")
        elif not _IDENTIFIER.fullmatch(identifier):
            raise missing(f"Invalid keyId '{name}'")
        key = self.records.get(KEY, place, identifier)
        if key is None and place.account != call.caller.account:
            action = f"kms:{call.operation}"
            if call.operation == "ReEncrypt":
                action += "From" if name == call.params.get("SourceKeyId") else "To"
            raise AwsError("AccessDeniedException", concealed_denial(call, action))
        if key is None:
            raise missing(f"Key '{place.arn('kms', f'key/{identifier}')}' does not exist")
        return key

    def current(self, key: Record) -> Record:
        """Return a key as it is now; raises ``NotFoundException`` if it was deleted."""
        found = self.records.get(KEY, place_of(key), key["KeyId"])
        if found is None:
            raise missing(f"Key '{key['Arn']}' does not exist")
        return found

    def save(self, key: Record) -> None:
        """Write a key, and in other regions what its replicas have in common with it."""
        self.records.put(KEY, place_of(key), key["KeyId"], written(key))
        for each in replicas(key):
            self.save(synchronized(self.current(each), key))

    @contextmanager
    def changing(self, call: Call) -> Iterator[Record]:
        """Change the key that a call names; raise ``KMSInvalidStateException`` if its deletion is pending."""
        with self.records.transaction():
            key = self.find(call, call.params["KeyId"])
            require_kept(key)
            yield key
            self.save(key)

    def state(self, key: Record) -> str:
        """Return the state of a key; one in a store that is not connected is unavailable."""
        state = str(key["KeyState"])
        if state in PENDING_DELETION:
            return state
        if not has_material(key):
            return "PendingImport"
        if identifier := key.get("CustomKeyStoreId"):
            store = self.records.get(STORE, place_of(key), identifier)
            if store is None or store["ConnectionState"] != CONNECTED:
                return "Unavailable"
        return state

    def described(self, key: Record) -> Any:
        """Return a key as answers have it."""
        state = self.state(key)
        if "CloudHsmClusterId" in key and state in ("Enabled", "Disabled") and self._is_lost(key):
            state = "Unavailable"
        return public_fields(key) | {"KeyState": state, "Enabled": state == "Enabled"}

    def _is_lost(self, key: Record) -> bool:
        """Tell whether somebody has deleted a key in the customer's cluster."""
        try:
            return not self.backing(key).has(backing_key(key))
        except (AwsError, HsmError):
            return False  # nobody knows as long as no HSM can be reached

    def backing(self, key: Record) -> Backing:
        """Return the HSMs that have a key, or KMS's own material for an external one; raises HsmError."""
        if "CloudHsmClusterId" in key:
            return self.hsms.of_store(self._connected(key))
        return self.hsms.of_region(place_of({"Arn": _origin(key)}).region)

    def external(self, call: Call, key: Record) -> ExternalKey:
        """Return the key outside AWS that is behind a key in an external key store."""
        proxy = self.hsms.proxy(self._connected(key), place_of(key).region, call)
        return ExternalKey(proxy, key["XksKeyConfiguration"]["Id"])

    def _connected(self, key: Record) -> Record:
        store = self.records.get(STORE, place_of(key), key["CustomKeyStoreId"])
        if store is None or store["ConnectionState"] != CONNECTED:
            raise wrong_state(f"The custom key store {key['CustomKeyStoreId']} is not connected.")
        return store

    def usable(self, call: Call, usage: str) -> Record:
        """Return the key that a call names, by its alias too; raises as :meth:`find` and :meth:`require_usable`."""
        key = self.find(call, call.params["KeyId"], alias=True)
        self.require_usable(call, key, usage)
        return key

    def require_usable(self, call: Call, key: Record, usage: str) -> None:
        """Refuse a key as :meth:`require_fit` does, end a dry run, and count the use for the quotas."""
        self.require_fit(call, key, usage)
        require_wet(call)
        if call.operation != "GetPublicKey":
            count_use(call, key)

    def require_fit(self, call: Call, key: Record, usage: str) -> None:
        """Raise AwsError for a key that cannot be used now, or not for that."""
        state, name = self.state(key), key["Arn"]
        (require_material if call.operation == "GetPublicKey" else require_enabled)(key | {"KeyState": state})
        if state == "Unavailable":
            raise wrong_state(f"{name} is unavailable.")
        rely_on_replica(call, key)
        if key["KeyUsage"] != usage:
            message = f"{name} key usage is {key['KeyUsage']} which is not valid for {call.operation}."
            raise AwsError("InvalidKeyUsageException", message)
        if call.params.get("Recipient"):
            raise AwsError("UnsupportedOperationException", "hsmbridge has no enclaves.")

    def use(self, key: Record, operation: str, *arguments: Any, material: str = "") -> Any:
        """Call an operation of :class:`bridge.engine.Session` with the handle of a key, and then the arguments.

        ``material`` says which key in the HSM; the newest if empty. Raises ``InvalidCiphertextException``,
        ``ValidationException`` or ``KMSInvalidStateException``; HsmError for a wrong signature, or if the region's HSM
        fails.
        """
        try:
            kind = kind_of(key["KeySpec"], public=operation in ("encrypt", "verify"))
            return self.in_hsm(
                key, lambda backing: backing.use(operation, backing_key(key, material), kind, *arguments)
            )
        except HsmError as error:
            if error.code in _WRONG_DATA:
                raise invalid_ciphertext() from None
            if error.code is ReturnCode.PUBLIC_KEY_INVALID:
                raise invalid("") from None
            raise

    def in_hsm(self, key: Record, work: Callable[[Backing], _Result]) -> _Result:
        """Do something with the HSM of a key.

        Raises ``KMSInvalidStateException`` if a customer's cluster does not do it; HsmError if the region's HSM does
        not, or the data are wrong.
        """
        if "CloudHsmClusterId" not in key:
            return work(self.backing(key))
        return self.in_store(key["CustomKeyStoreId"], lambda: work(self.backing(key)))

    def in_store(self, identifier: str, work: Callable[[], _Result]) -> _Result:
        """Do something with a custom key store, again if KMS must log in again; raises as :meth:`in_hsm`."""
        login = self.hsms.opened.get(identifier)
        try:
            return work()
        except HsmError as error:
            if error.code in _ABOUT_DATA:
                raise
        try:
            # The cluster may have got other HSMs since KMS logged in.
            self.hsms.let_go(identifier, login)
            return work()
        except HsmError as error:
            raise wrong_state(f"KMS cannot communicate with your CloudHSM cluster. {error.message}") from None


def require_kept(key: Record) -> None:
    """Refuse a key that will be deleted: ``KMSInvalidStateException``."""
    if state := PENDING_DELETION.get(key["KeyState"]):
        raise wrong_state(f"{key['Arn']} is {state}.")


def has_material(key: Record) -> bool:
    """Tell whether there is a key in the HSM, as far as its owner must import one."""
    return key["Origin"] != IMPORTED or "ExpirationModel" in key


def require_material(key: Record) -> None:
    """Refuse a key that will be deleted, or has no material: ``KMSInvalidStateException``."""
    require_kept(key)
    if not has_material(key):
        raise wrong_state(f"{key['Arn']} is pending import.")


def require_enabled(key: Record) -> None:
    """Refuse a key that cannot be used by anybody: as :func:`require_material`, and ``DisabledException``."""
    require_material(key)
    if key["KeyState"] == "Disabled":
        raise AwsError("DisabledException", f"{key['Arn']} is disabled.")


def wrong_origin(key: Record) -> AwsError:
    """Return the refusal of what keys with another origin can do."""
    message = f"{key['Arn']} origin is {key['Origin']} which is not valid for this operation."
    return AwsError("UnsupportedOperationException", message)


def require_algorithm(key: Record, algorithm: str) -> None:
    """Refuse an algorithm that a key does not have: ``InvalidKeyUsageException``."""
    if algorithm not in key[LISTS[key["KeyUsage"]]]:
        message = f"Algorithm {algorithm} is incompatible with key spec {key['KeySpec']}."
        raise AwsError("InvalidKeyUsageException", message)


def require_wet(call: Call) -> None:
    """End a dry run, which has passed all checks: ``DryRunOperationException``."""
    if call.params.get("DryRun"):
        message = "The request would have succeeded, but the DryRun option is set."
        raise AwsError("DryRunOperationException", message)


def backing_key(key: Record, material: str = "") -> BackingKey:
    """Return the key in the HSM behind a KMS key: the newest, or that of an identifier."""
    return BackingKey(_origin(key), material or key["_materials"][-1]["id"])


def _origin(key: Record) -> str:
    """Return the ARN of the key for which the HSM's keys were made; related multi-Region keys use the same ones."""
    return str(key.get("_origin", key["Arn"]))


def used(key: Record, result: Mapping[str, Any], material: str = "") -> Record:
    """Return a result with what the log of calls says of the key that was used."""
    identifier = material or key["_materials"][-1]["id"]
    more = {"customKeyStoreId": key["CustomKeyStoreId"]} if "CustomKeyStoreId" in key else {}
    if not more and identifier:
        more["keyMaterialId"] = identifier
    if key["Origin"] == EXTERNAL:
        more["xksKeyId"] = key["XksKeyConfiguration"]["Id"]
    elif "CustomKeyStoreId" in key:
        more |= {"clusterId": key["CloudHsmClusterId"], "backingKeys": f'[{{"backingKeyId":"{identifier}"}}]'}
    return {**result, EVENT: {"additionalEventData": more, "resources": resources_of(key)}}


def resources_of(key: Record) -> list[Record]:
    """Return a key as the log of calls names it."""
    return [{"accountId": key["AWSAccountId"], "type": "AWS::KMS::Key", "ARN": key["Arn"]}]
