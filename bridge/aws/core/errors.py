"""The error that AWS's services return."""

from __future__ import annotations

from bridge.engine.errors import Picklable
from bridge.quoting import message_line


class AwsError(Picklable):
    """An error with AWS's code, such as ``CloudHsmInvalidRequestException``, and an HTTP status."""

    def __init__(self, code: str, message: str, status: int = 400) -> None:
        # The message may quote the caller's input, which can have characters that XML forbids.
        self.message = message_line(message)
        super().__init__(self.message)
        self.code = code
        self.status = status


def invalid_token() -> AwsError:
    """Return the error for an unknown access key or a wrong session token."""
    return AwsError("UnrecognizedClientException", "The security token included in the request is invalid.")
