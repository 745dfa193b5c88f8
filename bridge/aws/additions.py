"""Notes what programs do with AWS's API that AWS would not let them, and refuses it in the strict mode."""

from __future__ import annotations

import threading
import time
from collections.abc import Callable, Hashable
from dataclasses import dataclass

from bridge.aws.errors import AwsError
from bridge.engine import HsmError
from bridge.engine.strictness import NO_TALLY, Strictness, Tally, use_addition
from bridge.text import TRUE_WORDS, setting

ANY_PRINCIPAL = "HSMBRIDGE_ANY_PRINCIPAL"

PROPAGATION_SECONDS = 5.0
"""Until all of AWS knows a new grant or policy; its guides say "a few seconds"."""


def allows_any_principal() -> bool:
    """Tell whether the environment lets policies and grants name users and roles that are not there."""
    return setting(ANY_PRINCIPAL).strip().lower() in TRUE_WORDS


@dataclass(eq=False)
class Additions:
    """Those of one server, by the names of :mod:`bridge.engine.additions`; any thread may use it."""

    tally: Tally = NO_TALLY
    strictness: Strictness = Strictness.OFF
    clock: Callable[[], float] = time.time
    any_principal: bool = False

    def __post_init__(self) -> None:
        self._lock = threading.Lock()
        self._seconds: dict[Hashable, tuple[float, int]] = {}
        self.ready_times: dict[str, float] = {}
        """HSMs, key stores and replicas that nobody has described since the order, and when AWS would have them."""

    def use(self, name: str, detail: str = "", code: str = "", text: str = "") -> None:
        """Record a use; one with AWS's code for it raises AwsError if the strict mode refuses it."""
        try:
            use_addition(self.tally, self.strictness if code else Strictness.OFF, name, detail)
        except HsmError as error:
            raise AwsError(code, f"{text}. {error.message}" if text else error.message) from None

    def check_unknown_principal(self, principal: str, code: str, text: str) -> None:
        """Refuse a user or a role that is not there with AWS's code and text, unless any principal may be named."""
        if not self.any_principal:
            remedy = "add it first with `hsmbridge aws add-role` or `add-user`"
            if self.strictness is Strictness.OFF:
                remedy += f", or start the server with --any-principal or {ANY_PRINCIPAL}=true"
            raise AwsError(code, f"{text}. There is no {principal}: {remedy}.")
        self.use("any-principal", principal.partition("::")[2], code, text)

    def is_early(self, identifier: str) -> bool:
        """Tell whether AWS would not have an HSM or a key store ready yet, and the program has not looked."""
        return self.clock() < self.ready_times.get(identifier, 0)

    def count(self, name: str, detail: str, quota: Hashable, most: int) -> None:
        """Count a request; it uses a limit if a quota has had more than ``most`` within a second."""
        now = self.clock()
        with self._lock:
            begun, count = self._seconds.get(quota, (now, 0))
            begun, count = self._seconds[quota] = (begun, count + 1) if 0 <= now - begun < 1 else (now, 1)
        if count > most:
            self.use(name, detail, "ThrottlingException")
