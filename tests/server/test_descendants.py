"""Tests end the processes that this list names. One that it misses writes to a home that is being removed."""

import os
import subprocess
import threading
import time

from support.server.daemon import descendants


def test_a_child_is_listed_while_threads_end():
    misses = 0
    with subprocess.Popen(["cat"], stdin=subprocess.PIPE) as child:
        for _ in range(50):
            threads = [threading.Thread(target=time.sleep, args=[number / 5000]) for number in range(20)]
            for thread in threads:
                thread.start()

            while any(thread.is_alive() for thread in threads):
                misses += child.pid not in descendants(os.getpid())

    assert misses == 0
