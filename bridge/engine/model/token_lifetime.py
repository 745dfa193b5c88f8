"""How long a quorum token is valid."""

from __future__ import annotations

from typing import NamedTuple

from bridge.engine.errors import HsmError, ReturnCode
from bridge.engine.limits import MAX_TOKEN_SECONDS, MIN_TOKEN_SECONDS

_DEFAULT_SECONDS = 600


class Timeouts(NamedTuple):
    """A token's lifetime in seconds: from its generation to its approval, and after its approval."""

    generated: int = _DEFAULT_SECONDS
    approved: int = _DEFAULT_SECONDS

    def changed(self, generated: int | None, approved: int | None) -> Timeouts:
        """Return new lifetimes, where None keeps a value; raises ``ATTRIBUTE_VALUE_INVALID``."""
        for seconds in (generated, approved):
            if seconds is not None and not MIN_TOKEN_SECONDS <= seconds <= MAX_TOKEN_SECONDS:
                raise HsmError(
                    ReturnCode.ATTRIBUTE_VALUE_INVALID,
                    f"A timeout of tokens has {MIN_TOKEN_SECONDS} to {MAX_TOKEN_SECONDS} seconds, not {seconds}.",
                )
        return Timeouts(generated or self.generated, approved or self.approved)

    def seconds_left(self, created: int, now_ms: int) -> int:
        """Return the time until a token expires; negative afterwards."""
        return created + self.generated - now_ms // 1000
