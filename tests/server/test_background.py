"""A server in the background reports that it is ready, or why it could not start."""

import errno
import os
import time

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


def test_the_caller_waits_until_the_server_has_closed_the_pipe(tmp_path):
    closing = tmp_path / "closing"

    def run(ready, pipe) -> None:
        # The copy stands for a server that loses the processor between its report and the close.
        copy = os.dup(pipe.fileno())
        ready()
        time.sleep(0.2)
        closing.touch()
        os.close(copy)

    pid = run_in_background(tmp_path, run)
    has_waited = closing.exists()
    os.waitpid(pid, 0)

    assert has_waited
