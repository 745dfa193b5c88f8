"""The benchmarks of ``make bench``; docs/development/benchmarks.md describes them."""
