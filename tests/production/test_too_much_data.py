"""A remedy fits what the program has done."""

from contextlib import closing

import pytest

from bridge.cluster import Cluster
from bridge.engine import Attribute, MechanismType, ReturnCode
from bridge.engine.mechanisms.parameters import Eddsa, Gcm
from bridge.production.report import report_of
from bridge.store.home.stored_counts import read_uses
from support.engine.samples import refused
from support.users import log_in

M = MechanismType


@pytest.mark.parametrize("words", [{"IV"}, {"HMAC"}, {"Ed25519ph"}, {"Split"}, {"IV", "HMAC"}])
def test_the_remedy_for_too_much_data_is_that_of_the_algorithm(home, words):
    with closing(Cluster(home)) as cluster:
        session = log_in(cluster, "alice")
        secret = session.generate_key(M.AES_KEY_GEN, {Attribute.VALUE_LEN: 32})
        _, private = session.generate_key_pair(M.EC_EDWARDS_KEY_PAIR_GEN, {}, {})
        calls = {
            "IV": lambda: session.encrypt(secret, M.CLOUDHSM_AES_GCM, bytes(20_000), Gcm(b"", b"", 128)),
            "HMAC": lambda: session.sign(secret, M.SHA256_HMAC, bytes(20_000)),
            "Ed25519ph": lambda: session.sign(private, M.EDDSA, bytes(20_000), Eddsa(0)),
            "Split": lambda: session.sign(secret, M.AES_CMAC, bytes(2**21)),
        }
        for word in words:
            with refused(ReturnCode.DATA_LEN_RANGE):
                calls[word]()

    (finding,) = report_of(read_uses(home))["refused"]
    assert {word for word in calls if word in finding["remedy"]} == words
