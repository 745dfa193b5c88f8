"""The parts of a session."""

from collections import Counter

from bridge.engine import Session
from bridge.engine.operations.context import Part


def test_a_session_is_its_parts_and_no_part_overrides_another():
    assert all(part.__bases__ == (Part,) for part in Session.__bases__)
    names = Counter(name for part in Session.__bases__ for name in vars(part) if not name.startswith("__"))
    assert [name for name, count in names.items() if count > 1] == []
    assert [name for name in vars(Session) if not name.startswith("__")] == []
