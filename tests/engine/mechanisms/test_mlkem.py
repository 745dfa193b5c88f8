"""ML-KEM: the mechanism of KMS's own HSMs, which no cluster has."""

import json
from pathlib import Path

import pytest
from cryptography.hazmat.primitives.asymmetric import mlkem

from bridge.engine import Attribute, MechanismType, ReturnCode
from bridge.engine.keys.material import encode
from bridge.engine.mechanisms import mechanism
from bridge.engine.notations import FIELDS
from support.engine.samples import refused

VECTORS = json.loads((Path(__file__).parents[2] / "vectors/wycheproof/excerpts/mlkem.json").read_text())["tests"]


@pytest.mark.parametrize("vector", VECTORS, ids=lambda vector: f"{vector['parameterSet']}-{vector['tcId']}")
def test_decapsulation_matches_wycheproof(vector):
    """No HSM imports such keys, so the vectors go to the mechanism itself."""
    kind = mlkem.MLKEM768PrivateKey if vector["parameterSet"] == "ML-KEM-768" else mlkem.MLKEM1024PrivateKey
    key = kind.from_seed_bytes(bytes.fromhex(vector["seed"]))
    ciphertext = bytes.fromhex(vector["c"])
    decapsulate = mechanism(MechanismType.ML_KEM).decrypt
    if vector["result"] == "valid":
        assert decapsulate(key, None, ciphertext).hex() == vector["K"]
    else:
        with refused(ReturnCode.ENCRYPTED_DATA_LEN_RANGE, f"{len(ciphertext)} bytes"):
            decapsulate(key, None, ciphertext)


def test_encapsulation_refuses_data():
    encapsulate = mechanism(MechanismType.ML_KEM).encrypt
    with refused(ReturnCode.DATA_LEN_RANGE, "no data"):
        encapsulate(mlkem.MLKEM768PrivateKey.generate().public_key(), None, b"x")


def test_a_cluster_neither_makes_nor_imports_such_keys(session):
    with refused(ReturnCode.KEY_TYPE_INCONSISTENT, "ML-KEM exists in KMS only"):
        session.generate_key_pair(MechanismType.ML_KEM_KEY_PAIR_GEN, {Attribute.PARAMETER_SET: 2}, {})
    with refused(ReturnCode.ATTRIBUTE_VALUE_INVALID, "PARAMETER_SET"):
        session.generate_key_pair(MechanismType.ML_KEM_KEY_PAIR_GEN, {}, {})
    key = mlkem.MLKEM768PrivateKey.generate()
    for name, half in ((Attribute.PRIVATE_KEY_INFO, key), (Attribute.PUBLIC_KEY_INFO, key.public_key())):
        with refused(ReturnCode.KEY_TYPE_INCONSISTENT, "MLKEM768 is none of them"):
            session.import_key({name: encode(half)})


def test_commands_do_not_accept_the_key_type():
    parse = FIELDS["key-type"].parse
    with pytest.raises(ValueError, match=r"ec-edwards, ml-dsa$"):
        parse("ml-kem")
