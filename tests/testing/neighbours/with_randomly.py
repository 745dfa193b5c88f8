import random

import pytest

SEEN = set()


@pytest.mark.parametrize("turn", range(2))
def test_a_seed_decides_nothing_in_the_hsm(cloudhsm, turn):
    random.seed(1)
    state = random.getstate()

    drawn = cloudhsm.session.random(16)

    assert drawn not in SEEN
    assert random.getstate() == state
    SEEN.add(drawn)
