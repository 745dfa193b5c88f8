"""What it costs a daemon to count a request, relative to a P-256 signature; fails if the limit is missed."""

import sys
import tempfile
import timeit
from collections.abc import Callable
from pathlib import Path

from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.hashes import SHA256

from bridge.server.metrics import Counters

LIMIT = 0.1


def seconds(work: Callable[[], object]) -> float:
    """Return the best of many short runs, because other programs disturb some."""
    return min(timeit.repeat(work, number=500, repeat=50))


def main() -> int:
    key = ec.generate_private_key(ec.SECP256R1())
    signing = seconds(lambda: key.sign(b"data", ec.ECDSA(SHA256())))
    with tempfile.TemporaryDirectory() as folder:
        counters = Counters(Path(folder, "serve.metrics"), ["sign"])
        counting = seconds(lambda: counters.count("sign", True, 200_000, 1, 1))

    share = counting / signing
    print(f"Counting a request takes {share:.3f} of the time of a signature; the limit is {LIMIT}.")
    return int(share > LIMIT)


if __name__ == "__main__":
    sys.exit(main())
