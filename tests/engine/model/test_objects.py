"""Keys as the HSM holds them."""

import pytest

from bridge.engine import Attribute
from bridge.engine.model.objects import HsmObject


def test_secret_value_cannot_be_among_the_attributes_that_callers_read():
    with pytest.raises(AssertionError, match="secret values belong in material"):
        HsmObject(1, "alice", {Attribute.VALUE: bytes(32)}, bytes(32))
