"""HMAC with every hash; the copied files have only SHA-256."""

import hashlib
import hmac
import secrets
from collections.abc import Iterator

from support.engine.samples import flipped
from wycheproof.own.build import OwnFile


def files() -> Iterator[OwnFile]:
    """Return MACs with each hash, whole and truncated, with keys and data up to the limits."""
    limits = {"1": 16288, "224": 16256, "256": 16288, "384": 16224, "512": 16224}
    for name, limit in limits.items():
        file = OwnFile(f"own_hmac_sha{name}_test.json", f"HMACSHA{name}")
        size = hashlib.new(f"sha{name}").digest_size
        for key_length, tag_length in ((1, size), (size, size), (size, size // 2), (size, 4), (200, size), (800, size)):
            file.group("MacTest", keySize=8 * key_length, tagSize=8 * tag_length)
            for length in (0, 1, 300, limit):
                key = secrets.token_bytes(key_length)
                message = secrets.token_bytes(length)
                tag = hmac.digest(key, message, f"sha{name}")[:tag_length]
                file.valid(key=key, msg=message, tag=tag)
                file.invalid(key=key, msg=message, tag=flipped(tag))
        yield file
