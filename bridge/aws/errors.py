"""Refusals as AWS's services answer them."""

from __future__ import annotations

from bridge.engine.errors import Picklable
from bridge.quoting import message_line


class AwsError(Picklable):
    """A refusal with AWS's code, such as ``CloudHsmInvalidRequestException``, and the status of the HTTP answer."""

    def __init__(self, code: str, message: str, status: int = 400) -> None:
        # It may quote what a caller sent, which XML cannot always carry.
        self.message = message_line(message)
        super().__init__(self.message)
        self.code = code
        self.status = status
