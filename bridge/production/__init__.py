"""Production: a report of what it would say, and a twin of it."""
