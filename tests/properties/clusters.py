"""Look into the cluster of a file."""

import json
from contextlib import closing
from dataclasses import fields, is_dataclass
from pathlib import Path

import pytest

from bridge.cluster import Cluster
from bridge.engine import HsmError
from bridge.properties.lines import Line
from bridge.properties.options import Options
from bridge.testing.hsm import TemporaryHsm

_OF_SPELLING = ("ambiguous", "size_ambiguities", "start")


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


def meaning(value):
    """Return what a file says, without its lines."""
    if isinstance(value, Line | Options):
        return None
    if is_dataclass(value):
        return [meaning(getattr(value, each.name)) for each in fields(value) if each.name not in _OF_SPELLING]
    if isinstance(value, dict):
        return {name: meaning(each) for name, each in value.items()}
    if isinstance(value, list | tuple):
        return list(map(meaning, value))
    return value


def refusal(file):
    with pytest.raises(HsmError) as caught:
        TemporaryHsm(properties=file)
    return caught.value.message
