"""A server in the background reports why it could not start."""

import errno
import os

import pytest

from bridge.engine import HsmError, ReturnCode
from bridge.server.background import run_in_background


@pytest.mark.parametrize(
    ("error", "message"),
    [
        (OSError(errno.ENOSPC, os.strerror(errno.ENOSPC)), "is full: nothing was changed. Make room"),
        (HsmError(ReturnCode.ARGUMENTS_BAD, "Ünlikely."), "^Ünlikely.$"),
        (RuntimeError("a defect"), "exited at its start; see .*serve.log"),
    ],
    ids=["disk", "refusal", "defect"],
)
def test_the_caller_gets_the_reason_of_a_failed_start(tmp_path, error, message):
    """Through a pipe, because the log may not be writable."""

    def run(*_: object) -> None:
        raise error

    with pytest.raises(HsmError, match=message):
        run_in_background(tmp_path, run)
    assert "the daemon failed" in (tmp_path / "serve.log").read_text()
