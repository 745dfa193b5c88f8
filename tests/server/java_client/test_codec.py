"""The jar's MessagePack against Python's, in both directions, and against invalid bytes."""

import re

import msgpack
import pytest
from hypothesis import HealthCheck, given, settings
from hypothesis import strategies as st

from support.server.java_shell import Shell

QUICK = settings(suppress_health_check=[HealthCheck.function_scoped_fixture, HealthCheck.too_slow])

NUMBERS = st.integers(-(2**63), 2**63 - 1)
NAMES = st.text(st.characters(exclude_categories=["Cs"]), max_size=40)
VALUES = st.one_of(st.booleans(), NUMBERS, NAMES, st.binary(max_size=300))
INNER = st.dictionaries(NAMES, VALUES, max_size=3)
TEMPLATES = st.dictionaries(NAMES, st.one_of(VALUES, INNER), max_size=8)

PROTOCOL = "java.net.ProtocolException"


def assert_round_trip(client: Shell, kind: str, value: object) -> None:
    assert client.call("decode", kind, msgpack.packb(value)) == value


def assert_refused(client: Shell, kind: str, message: bytes, text: str = "") -> None:
    assert re.match(f"{PROTOCOL}.*{text}", client.outcome("decode", kind, message))


@QUICK
@given(template=TEMPLATES, number=NUMBERS, numbers=st.lists(NUMBERS, max_size=70))
def test_values_survive_a_round_trip(client, template, number, numbers):
    for kind, value in {"template": template, "number": number, "numbers": numbers}.items():
        assert_round_trip(client, kind, value)


@pytest.mark.parametrize("edge", [0, 2**7, 2**8, 2**15, 2**16, 2**31, 2**32, 2**63, -32, -(2**7), -(2**15), -(2**31)])
def test_numbers_at_the_edges_of_their_forms_are_read(client, edge):
    for number in (edge - 1, edge, edge + 1):
        if number < 2**63:
            assert_round_trip(client, "number", number)
        else:
            assert_refused(client, "number", msgpack.packb(number), "63 bits")


@pytest.mark.parametrize("size", [0, 1, 15, 16, 31, 32, 255, 256, 65_535, 65_536, 1_044_480])
def test_every_size_has_its_header(client, size):
    assert_round_trip(client, "bytes", bytes(size))
    assert_round_trip(client, "text", "ü" * (size // 2))
    if size <= 65_536:
        assert_round_trip(client, "numbers", [1] * size)
        assert_round_trip(client, "template", {str(number): True for number in range(size)})


@QUICK
@given(kind=st.sampled_from(["template", "bytes", "text", "number", "numbers", "nil"]), message=st.binary(max_size=80))
def test_random_bytes_are_read_or_refused(client, kind, message):
    assert client.outcome("decode", kind, message).startswith(("fine", PROTOCOL))


@QUICK
@given(template=TEMPLATES, cut=st.integers(1, 1000))
def test_truncated_templates_are_refused(client, template, cut):
    message = msgpack.packb(template)
    assert_refused(client, "template", message[: max(0, len(message) - cut)])
