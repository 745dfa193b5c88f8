"""Processes that a test process has started end with it, however that ends."""

import signal
import subprocess
import sys
from pathlib import Path

import pytest

from support.server.daemon import is_alive
from support.waiting import PATIENCE, until

pytestmark = pytest.mark.programs

_PROGRAM = """
import os, signal, time
from support import forking
signal.signal(signal.SIGINT, signal.default_int_handler)  # a shell has its background jobs ignore it
sleep = ['sleep', '1000']
leave = f"import os, subprocess; os.write(1, b'%d\\\\n' % subprocess.Popen({sleep}, start_new_session=True).pid)"
for end in "", "; import time; time.sleep(1000)":
    forking.start(["-c", leave + end], dict(os.environ), stdout=1)
os.write(1, b'%d\\n' % os.getpid())
time.sleep(1000)
"""


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGKILL])
def test_forked_processes_end_with_the_test_process(number):
    command = [sys.executable, "-c", _PROGRAM]
    with subprocess.Popen(command, cwd=Path(__file__).parent, stdout=subprocess.PIPE, text=True) as process:
        left = [int(process.stdout.readline()) for _ in range(3)]
        assert all(map(is_alive, left))
        process.send_signal(number)
        assert process.wait(PATIENCE) != 0
    until(lambda: not any(map(is_alive, left)), "all has ended")
