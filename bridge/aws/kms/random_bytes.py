"""GenerateRandom: random bytes from KMS's own HSM, or from the cluster of a custom key store."""

from __future__ import annotations

from bridge.aws.core.records import Record
from bridge.aws.core.service import Call
from bridge.aws.kms.custom_key_stores import KeyStores, is_external, require_store_state, store_event
from bridge.aws.kms.errors import invalid_input, unsupported
from bridge.aws.kms.key_records import CONNECTED
from bridge.aws.kms.quotas import count_use


class RandomBytes(KeyStores):
    """The operation GenerateRandom."""

    def generate_random(self, call: Call) -> Record:
        params = call.params
        if params.get("Recipient"):
            raise unsupported("hsmbridge does not support enclaves.")
        if "NumberOfBytes" not in params:
            raise invalid_input("NumberOfBytes is required.")
        if "CustomKeyStoreId" not in params:
            return {"Plaintext": self.hsms.region_hsm(call.place.region).session.random(params["NumberOfBytes"])}
        store = self.find_store(call)
        if is_external(store):
            raise unsupported("External key stores do not generate random bytes.")
        require_store_state(store, CONNECTED)
        count_use(call, store)
        name = store["CustomKeyStoreId"]
        count = params["NumberOfBytes"]
        random = self.run_in_store(name, lambda: self.hsms.store_hsm(store).session.random(count))
        return {"Plaintext": random, **store_event(store)}
