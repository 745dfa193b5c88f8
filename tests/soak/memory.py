"""Check that memory stays flat: samples of processes over time, and the straight line through them."""

import math
import statistics
import threading
import time
from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from dataclasses import dataclass

from support.server.daemon import memory

Samples = Sequence[tuple[float, int]]  # seconds and bytes
MIB = 1 << 20  # less growth does not count: a few running requests need as much


@dataclass(frozen=True)
class Trend:
    """A straight line through the samples of several processes, in bytes: one slope for all, a level for each."""

    level: float  # the mean
    growth: float  # in the whole run
    scatter: float  # twice the standard deviation from the line

    def is_flat(self, share: float) -> bool:
        """Return whether the growth is less than a share of the level, or lost in the scatter."""
        return self.growth <= max(share * self.level, self.scatter, MIB)

    def __str__(self) -> str:
        return f"{self.level / MIB:.1f} MiB, growth {self.growth / MIB:+.2f}, scatter {self.scatter / MIB:.2f}"


def trend(processes: Iterable[Samples], warm_up: float, seconds: float, least: float = 0.0) -> Trend:
    """Fit the line for a run of ``seconds``; skip each process's ``warm_up``, and those that lasted under ``least``."""
    settled = [[(t, m) for t, m in samples if t >= samples[0][0] + warm_up] for samples in processes if samples]
    settled = [samples for samples in settled if len(samples) > 2 and samples[-1][0] - samples[0][0] >= least]
    count = sum(map(len, settled))
    assert count > 10, "nothing lasted long enough"
    centred = []
    for samples in settled:
        mean_t, mean_m = map(statistics.fmean, zip(*samples, strict=True))
        centred += [(t - mean_t, m - mean_m) for t, m in samples]
    level = statistics.fmean(m for samples in settled for _, m in samples)
    slope = statistics.linear_regression(*zip(*centred, strict=True)).slope
    deviation = math.sqrt(math.fsum((m - slope * t) ** 2 for t, m in centred) / (count - len(settled) - 1))
    return Trend(level, slope * seconds, 2 * deviation)


@contextmanager
def sample_memory(pids: Callable[[], Iterable[int]]) -> Iterator[Mapping[int, Samples]]:
    """Sample the memory of the current processes every second during the block; yield the samples by process id."""
    samples: defaultdict[int, list[tuple[float, int]]] = defaultdict(list)
    over = threading.Event()

    def watch() -> None:
        while not over.wait(1):
            for pid in pids():
                with suppress(ProcessLookupError):
                    samples[pid].append((time.monotonic(), memory(pid)))

    watcher = threading.Thread(target=watch)
    watcher.start()
    try:
        yield samples
    finally:
        over.set()
        watcher.join()
