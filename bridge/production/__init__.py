"""Compare with production: the report of differences, and the twin of a real cluster."""
