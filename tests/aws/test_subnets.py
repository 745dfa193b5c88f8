"""Subnets as a cluster's creator names them."""

from collections.abc import Iterator
from contextlib import closing
from pathlib import Path

import pytest

from bridge.aws.errors import AwsError
from bridge.aws.records import Place, Records
from bridge.aws.subnets import Subnets

HERE, THERE = Place("111122223333", "eu-central-1"), Place("111122223333", "us-east-1")


@pytest.fixture
def subnets(tmp_path: Path) -> Iterator[Subnets]:
    with closing(Records(tmp_path / "aws.db")) as records:
        yield Subnets(records)


def test_subnets_are_there_for_whoever_names_them(subnets: Subnets) -> None:
    first = subnets.all(HERE)
    assert [subnet["AvailabilityZone"] for subnet in first] == ["eu-central-1a", "eu-central-1b", "eu-central-1c"]
    mine = subnets.find(HERE, [first[0]["SubnetId"], "subnet-11111111", "subnet-22222222"])
    assert len({subnet["AvailabilityZone"] for subnet in mine}) == 3
    assert subnets.find(HERE, ["subnet-22222222"]) == [mine[2]]
    everywhere = [*subnets.all(HERE), *subnets.all(THERE)]
    assert len({subnet["CidrBlock"] for subnet in everywhere}) == len(everywhere) == 8
    assert {subnet["VpcId"] for subnet in subnets.all(HERE)} == {subnets.vpc(HERE)["VpcId"]}


def test_clusters_made_elsewhere_always_have_subnets(subnets: Subnets) -> None:
    first = subnets.default_subnets(HERE)
    subnets.delete(HERE, first[0]["SubnetId"])
    assert subnets.default_subnets(HERE) == first[1:]
    for subnet in first[1:]:
        subnets.delete(HERE, subnet["SubnetId"])
    assert len(subnets.default_subnets(HERE)) == 3


def test_a_region_has_only_so_many_subnets(subnets: Subnets) -> None:
    many = [f"subnet-{number:08x}" for number in range(252)]
    with pytest.raises(AwsError, match="'subnet-000000fb' does not exist"):
        subnets.find(HERE, many)
    # None of them was made.
    assert len(subnets.all(HERE)) == 3
