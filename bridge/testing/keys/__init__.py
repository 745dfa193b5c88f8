"""The keys of a test's HSM for Python: by their labels, and with the objects of ``cryptography``."""
