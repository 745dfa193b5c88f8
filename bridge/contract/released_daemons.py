"""Recognise that a daemon is older than its client.

Released daemons refuse a newer request with ``ARGUMENTS_BAD``, like many other requests, so only the words of the
message tell. No other Python code matches them. Released clients match the same words, so they must not change.
"""

from bridge.engine.errors import HsmError


def lacks_method(error: HsmError) -> bool:
    """Return whether a daemon refused a request because it has no such method."""
    return error.message.startswith("There is no method")


def lacks_arguments(error: HsmError) -> bool:
    """Return whether a daemon refused a request because its method does not take these arguments."""
    return error.message.startswith("The arguments have another number")
