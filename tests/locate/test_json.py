"""The reader of JSON in the jar, against Python's."""

import json
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from bridge.text import json_value
from support.jvm.probe import IO_EXCEPTION, Refused

VALUES = st.recursive(
    st.none()
    | st.booleans()
    | st.integers(-(2**63), 2**63 - 1)
    | st.floats(-1e300, 1e300).filter(lambda number: not number.is_integer())
    | st.text(),
    lambda inner: st.lists(inner, max_size=4) | st.dictionaries(st.text(), inner, max_size=4),
    max_leaves=15,
)


def dump(value: Any) -> str:
    """Write a value as the probe does."""
    if isinstance(value, dict):
        return "{" + ",".join(f"{dump(name)}:{dump(member)}" for name, member in value.items()) + "}"
    if isinstance(value, list):
        return "[" + ",".join(map(dump, value)) + "]"
    if isinstance(value, float) or (isinstance(value, int) and not -(2**63) <= value < 2**63):
        return dump("a float")
    return f'"{value.encode("utf-16-be", "surrogatepass").hex()}"' if isinstance(value, str) else json.dumps(value)


@given(VALUES, st.sampled_from([None, 1, "\t"]), st.booleans())
def test_json_from_python_is_read(shared_probe, value, indent, ascii_only):
    assert shared_probe("json", json.dumps(value, indent=indent, ensure_ascii=ascii_only)) == dump(value)


@given(VALUES, st.data())
def test_damaged_json_is_refused_or_read_as_in_python(shared_probe, value, data):
    whole = json.dumps(value, indent=1)
    at = data.draw(st.integers(0, len(whole)))
    broken = whole[:at] + data.draw(st.text('{}[],:"\\ue0-1.+\ntrfnN \x00', max_size=2)) + whole[at + 1 :]
    try:
        assert shared_probe("json", broken) == dump(json.loads(broken, strict=False))
    except Refused as refusal:
        assert str(refusal).startswith(f"{IO_EXCEPTION}: test.json, line ")  # noqa: PT017 - either outcome is right


def test_numbers_are_limited_to_the_range_of_a_float_as_in_python(shared_probe):
    for number in ("1e308", "1" * 309, "0." + "1" * 5000):
        assert shared_probe("json", number) == dump(json_value(number.encode()))

    for number in ("1e309", "1" * 310, "NaN", "-Infinity"):
        shared_probe.refuses("json", number, kind=IO_EXCEPTION)
        with pytest.raises(ValueError, match="invalid or too long"):
            json_value(number.encode())


def test_nesting_is_limited_to_100_levels_as_in_python(shared_probe):
    nested = "[" * 100 + "1" + "]" * 100
    assert shared_probe("json", nested) == nested
    json_value(nested.encode())
    nested = "[" * 101 + "]" * 101
    shared_probe.refuses("json", nested, kind=IO_EXCEPTION)
    with pytest.raises(ValueError, match="nested more than 100"):
        json_value(nested.encode())
