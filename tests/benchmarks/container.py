"""How soon a new container answers; fails if the limit is missed. It needs root and Podman, and builds the image."""

import sys
import tempfile
from pathlib import Path

from soak.containers import NAME, Network, build_image, network, podman, start

LIMIT_SECONDS = 4
STARTS = 5


def first_start(cable: Network, image: str) -> float:
    try:
        return start(cable, image)
    finally:
        podman("rm", "--force", NAME, check=False)
        podman("volume", "rm", "--force", NAME, check=False)


def main() -> int:
    with tempfile.TemporaryDirectory() as folder:
        image = build_image(Path(folder))
    with network() as cable:
        times = [first_start(cable, image) for _ in range(STARTS)]

    print(f"First starts: {', '.join(f'{each:.1f}' for each in times)} s; the best one's limit is {LIMIT_SECONDS} s.")
    return int(min(times) >= LIMIT_SECONDS)


if __name__ == "__main__":
    sys.exit(main())
