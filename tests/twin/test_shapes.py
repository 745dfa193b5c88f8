"""Homes of a given type, mode and number of HSMs."""

from contextlib import closing
from typing import Any

import pytest

from bridge.cluster import Cluster, hsm_lifecycle
from bridge.engine import Role
from bridge.engine.findings.observations import Observation
from bridge.engine.findings.strict_mode import Strictness
from bridge.engine.model.profiles import Mode
from bridge.store.disk.layout import home_strictness
from bridge.store.home.stored_counts import read_uses
from bridge.twin.creation import create
from bridge.twin.plan import plan_of
from support.cli.command import ADMIN, ALICE, run

LOGIN: Any = {"admin_password": b"admin-password", "user": "alice", "password": b"alice-password"}


@pytest.mark.parametrize("beside", [False, True])
def test_a_home_has_the_shape_of_its_plan(tmp_path, beside):
    home = tmp_path / "home"
    if beside:
        (home / "clusters").mkdir(parents=True)
    create(home, plan_of(mode="FIPS", hsms=3), passphrase="a passphrase" if beside else None, **LOGIN)
    with closing(Cluster(home, lambda: "a passphrase")) as cluster:
        assert [hsm.settings.mode for hsm in cluster.running] == [Mode.FIPS] * 3
        assert all(hsm.has_user(Role.CRYPTO_USER, "alice") for hsm in cluster.running)
        hsm_lifecycle.add(cluster)
    assert list(tmp_path.iterdir()) == [home]


def test_a_new_hsm1_is_recorded(tmp_path):
    assert run(tmp_path / "home", ADMIN | ALICE, "init", "--hsm-type", "hsm1.medium").exit_code == 0
    assert read_uses(tmp_path / "home") == {Observation("hsm1-new"): 1}
    assert home_strictness(tmp_path / "home") is Strictness.ON


def test_a_strict_twin_may_be_an_hsm1_and_has_two_hsms(tmp_path):
    (tmp_path / "cluster.json").write_text('{"Clusters": [{"HsmType": "hsm1.medium"}]}')
    made = run(tmp_path / "home", {**ADMIN, **ALICE, "HSMBRIDGE_AS_AWS": ""}, "init", "--as-aws", "--twin", tmp_path)
    assert made.stdout.startswith("Created 2 HSMs in FIPS mode")
    assert home_strictness(tmp_path / "home") == Strictness.ON
    assert read_uses(tmp_path / "home") == {}
