"""The proxy's errors, with the names from the specification, "Error codes"."""

from __future__ import annotations

import re
from collections.abc import Mapping

from bridge.aws.core.errors import AwsError
from bridge.engine import ReturnCode

VALIDATION = "ValidationException"
STATE = "InvalidStateException"
CIPHERTEXT = "InvalidCiphertextException"
KEY_USAGE = "InvalidKeyUsageException"
AUTHENTICATION = "AuthenticationFailedException"
NO_KEY = "KeyNotFoundException"
NO_PATH = "InvalidUriPathException"
THROTTLING = "ThrottlingException"
UNSUPPORTED = "UnsupportedOperationException"
TIMEOUT = "DependencyTimeoutException"
INTERNAL = "InternalException"

_HTTP_STATUS: Mapping[str, int] = {
    AUTHENTICATION: 401,
    NO_KEY: 404,
    NO_PATH: 404,
    THROTTLING: 429,
    INTERNAL: 500,
    UNSUPPORTED: 501,
    TIMEOUT: 503,
}

BY_RETURN_CODE: Mapping[ReturnCode, str] = {
    ReturnCode.AEAD_DECRYPT_FAILED: CIPHERTEXT,
    ReturnCode.DATA_LEN_RANGE: UNSUPPORTED,
    ReturnCode.DEVICE_BUSY: THROTTLING,
    # Another process holds the HSM's database for too long.
    ReturnCode.FUNCTION_FAILED: TIMEOUT,
    ReturnCode.KEY_FUNCTION_NOT_PERMITTED: KEY_USAGE,
    ReturnCode.KEY_TYPE_INCONSISTENT: KEY_USAGE,
    ReturnCode.OBJECT_HANDLE_INVALID: NO_KEY,
    ReturnCode.QUORUM_REQUIRED: STATE,
    ReturnCode.SESSION_CLOSED: STATE,
    ReturnCode.USER_NOT_LOGGED_IN: STATE,
}

_MAX_MESSAGE_LENGTH = 511
_NOT_PRINTABLE = re.compile(r"[^ -~]")


class XksError(AwsError):
    """An error response. The message is printable ASCII, because it goes into KMS's logs."""

    def __init__(self, name: str, message: str) -> None:
        plain = _NOT_PRINTABLE.sub("?", message[:_MAX_MESSAGE_LENGTH])
        super().__init__(name, plain, _HTTP_STATUS.get(name, 400))
