"""``make bench``."""

from benchmarks.command import bench

bench(prog_name="make bench")
