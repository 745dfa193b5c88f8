"""The benchmarks of ``make bench``; docs/reference/speed.md describes them."""
