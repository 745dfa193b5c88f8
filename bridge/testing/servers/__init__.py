"""The servers through which tests in Java control their HSMs."""
