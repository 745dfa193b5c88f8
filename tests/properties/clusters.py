"""Look into the cluster of a file."""

import json
from contextlib import closing
from pathlib import Path

import pytest

from bridge.cluster import Cluster
from bridge.engine import HsmError
from bridge.testing.hsm import TemporaryHsm


def keys_of(hsm):
    with closing(Cluster(hsm.home)) as cluster:
        return {each.label: each for each in cluster.first().all()}


def certificates_of(hsm):
    return {each.label: each for each in hsm.session.certificates()}


def list_pairs(**ids):
    pairs = [
        {"attributes": {"label": label, "id": ids[label], "key-type": "ec", "curve": "secp256r1"}} for label in ids
    ]
    Path("resources/keys.json").write_text(json.dumps({"matched_keys": pairs}))


def refusal(file):
    with pytest.raises(HsmError) as caught:
        TemporaryHsm(properties=file)
    return caught.value.message
