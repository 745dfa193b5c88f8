"""The benchmarks of ``make bench``; docs/speed.md describes them."""
