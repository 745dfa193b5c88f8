"""Parameters of mechanisms as bytes."""

import dataclasses
from typing import get_args

import pytest
from hypothesis import given
from hypothesis import strategies as st

from bridge.engine import HsmError, ReturnCode
from bridge.engine.mechanisms.parameters import Gcm, Oaep, Parameter, ParameterClass, decode, encode
from support.engine.samples import expect_code, refused

CLASSES: tuple[ParameterClass, ...] = get_args(Parameter)
UINT32 = st.integers(0, 2**32 - 1)


def parameters() -> st.SearchStrategy[Parameter]:
    def build(kind: ParameterClass) -> st.SearchStrategy[Parameter]:
        fields = {
            item.name: st.binary(max_size=40) if item.type == "bytes" else UINT32 for item in dataclasses.fields(kind)
        }
        return st.builds(kind, **fields)

    return st.one_of([build(kind) for kind in CLASSES])


@given(parameters())
def test_encoding_is_decoded_to_the_same_parameter(parameter):
    assert decode(type(parameter), encode(parameter)) == parameter


@pytest.mark.parametrize("number", [-1, 2**32])
def test_a_number_that_does_not_fit_is_refused(number):
    with refused(ReturnCode.MECHANISM_PARAM_INVALID, "tag_bits"):
        encode(Gcm(b"iv", b"", number))


@given(parameters(), st.data())
def test_a_cut_or_extended_parameter_is_refused(parameter, data):
    encoded = encode(parameter)
    cut = data.draw(st.integers(0, len(encoded) - 1))
    for wrong in (encoded[:cut], encoded + b"\x00"):
        with refused(ReturnCode.MECHANISM_PARAM_INVALID, "malformed"):
            decode(type(parameter), wrong)


@given(kind=st.sampled_from(CLASSES), encoded=st.binary(max_size=60))
def test_arbitrary_bytes_are_decoded_or_refused(kind, encoded):
    try:
        parameter = decode(kind, encoded)
    except HsmError as error:
        expect_code(error, ReturnCode.MECHANISM_PARAM_INVALID)
    else:
        assert encode(parameter) == encoded


def test_encoding_is_the_one_that_java_writes():
    assert encode(Gcm(b"iv", b"", 128)).hex() == "000000026976" + "00000000" + "00000080"
    assert encode(Oaep(0x250, 0x220, b"L")).hex() == "00000250" + "00000220" + "000000014c"
