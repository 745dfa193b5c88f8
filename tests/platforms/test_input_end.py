"""Whether standard input may still bring a password."""

import os
import subprocess
import sys

import pytest

PROGRAM = [sys.executable, "-c", "from bridge.system.streams import is_input_at_end; print(is_input_at_end())"]


def is_at_end(stdin) -> bool:
    return {"True": True, "False": False}[subprocess.check_output(PROGRAM, stdin=stdin, text=True).strip()]


@pytest.mark.parametrize("content", [b"", b"password\n"])
def test_a_pipe_ends_when_it_is_empty_and_has_no_writer(content):
    reading, writing = os.pipe()
    with open(reading, "rb") as reader:
        with open(writing, "wb", buffering=0) as writer:
            assert not is_at_end(reader)
            if content:
                writer.write(content)

        assert is_at_end(reader) == (not content)
        assert reader.read() == content


def test_the_null_device_is_at_its_end():
    assert is_at_end(subprocess.DEVNULL)
