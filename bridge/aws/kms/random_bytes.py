"""GenerateRandom: random bytes from KMS's own HSM, or from the cluster of a custom key store."""

from __future__ import annotations

from bridge.aws.core.records import Record
from bridge.aws.core.service import Call
from bridge.aws.kms.custom_key_stores import KeyStores, is_external, require_store_state, store_event
from bridge.aws.kms.errors import invalid_input, unsupported
from bridge.aws.kms.model import CONNECTED
from bridge.aws.kms.quotas import count_store_use


class RandomBytes(KeyStores):
    """The operation GenerateRandom."""

    def generate_random(self, call: Call) -> Record:
        params = call.params
        if params.get("Recipient"):
            raise unsupported("hsmbridge does not support enclaves.")
        if "NumberOfBytes" not in params:
            raise invalid_input("NumberOfBytes is required.")

        count = params["NumberOfBytes"]
        if "CustomKeyStoreId" not in params:
            hsm = self.hsms.region_hsm(call.place.region)
            return {"Plaintext": hsm.session.random(count)}

        store = self.find_store(call)
        if is_external(store):
            raise unsupported("External key stores do not generate random bytes.")
        require_store_state(store, CONNECTED)

        name = store["CustomKeyStoreId"]
        count_store_use(call, name)
        random = self.run_in_store(name, lambda: self.hsms.store_hsm(store).session.random(count))
        return {"Plaintext": random, **store_event(store)}
