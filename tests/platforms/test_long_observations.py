"""The whole text of a long observation is written behind the part of its file that is mapped."""

from contextlib import closing

from bridge.engine.findings.earlier_places import place_in
from bridge.engine.findings.observations import Observation
from bridge.store.home.stored_counts import StoredCounts, read_uses, take_uses


def test_it_is_read_and_cleared_while_its_process_counts(tmp_path):
    long = Observation("key-usage", "", place_in("a place " * 60 + "at its end"))
    with closing(StoredCounts(tmp_path)) as counts:
        counts.add(long)
        assert take_uses(tmp_path) == {long: 1}

        counts.add(long, 2)
        assert read_uses(tmp_path) == {long: 2}
