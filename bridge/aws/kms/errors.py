"""KMS's common errors. Each takes the message."""

from __future__ import annotations

from functools import partial

from bridge.aws.core.errors import AwsError
from bridge.aws.kms.model import KmsKey

invalid_input = partial(AwsError, "ValidationException")
invalid_state = partial(AwsError, "KMSInvalidStateException")
limit_exceeded = partial(AwsError, "LimitExceededException")
not_found = partial(AwsError, "NotFoundException")
unsupported = partial(AwsError, "UnsupportedOperationException")
invalid_ciphertext = partial(AwsError, "InvalidCiphertextException", "")  # AWS never gives a reason


def wrong_origin(key: KmsKey) -> AwsError:
    """Return the error for an operation that keys of this origin do not support."""
    return unsupported(f"{key['Arn']} origin is {key['Origin']} which is not valid for this operation.")
