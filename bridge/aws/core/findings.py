"""Record uses of features that AWS does not have, and refuse them in strict mode."""

from __future__ import annotations

import threading
import time
from collections.abc import Callable, Hashable
from dataclasses import dataclass

from bridge.aws.core.errors import AwsError
from bridge.engine import HsmError
from bridge.engine.findings.observations import NO_COUNTS, ObservationCounts
from bridge.engine.findings.strict_mode import Strictness, record_finding
from bridge.text import TRUE_WORDS, setting

ANY_PRINCIPAL = "HSMBRIDGE_ANY_PRINCIPAL"
PROPAGATION_SECONDS = 5.0  # until a new grant or policy works everywhere; AWS's guides say "a few seconds"


def allows_any_principal() -> bool:
    """Return whether the environment allows policies and grants to name users and roles that do not exist."""
    return setting(ANY_PRINCIPAL).strip().lower() in TRUE_WORDS


@dataclass(eq=False)
class Findings:
    """One server's uses of the findings in :mod:`bridge.engine.findings.rules`. Thread-safe."""

    observations: ObservationCounts = NO_COUNTS
    strictness: Callable[[], Strictness] = lambda: Strictness.OFF  # a command can change it while the server runs
    clock: Callable[[], float] = time.time
    any_principal: bool = False

    def __post_init__(self) -> None:
        self._lock = threading.Lock()
        self._windows: dict[Hashable, tuple[float, int]] = {}
        self._ready_times: dict[str, float] = {}

    @property
    def is_reported(self) -> bool:
        """Whether the calls reach the report; hsmbridge's own do not."""
        return self.observations is not NO_COUNTS

    def use(self, name: str, detail: str = "", code: str = "", text: str = "") -> None:
        """Record a use.

        Args:
            code: AWS's error code. Without one, strict mode does not refuse the use.
            text: AWS's message, without a full stop. It comes before ours.

        Raises:
            AwsError: with ``code``, if strict mode refuses the use.
        """
        strictness = self.strictness() if code else Strictness.OFF
        try:
            record_finding(self.observations, strictness, name, detail)
        except HsmError as error:
            message = error.message
            if text:
                message = f"{text}. {message}"
            raise AwsError(code, message) from None

    def check_unknown_principal(self, principal: str, code: str, text: str) -> None:
        """Refuse a nonexistent user or role, unless any principal is allowed.

        Raises:
            AwsError: with AWS's ``code`` and ``text``, if ``any_principal`` is off.
        """
        if not self.any_principal:
            raise AwsError(
                code,
                f"{text}. There is no {principal}: add it first with `hsmbridge aws add-role` or `add-user`, "
                f"or start the server with --any-principal or {ANY_PRINCIPAL}=true.",
            )

        self.use("any-principal", principal.partition("::")[2])

    def expect(self, change: str, seconds: float) -> None:
        """Note a change that ends at once here, and takes AWS this long. Its name is often the resource's ID."""
        now = self.clock()
        with self._lock:
            self._ready_times = {name: end for name, end in self._ready_times.items() if end > now}
            self._ready_times[change] = now + seconds

    def forget(self, *changes: str) -> None:
        """Note that the program has seen the end of changes."""
        with self._lock:
            for change in changes:
                self._ready_times.pop(change, None)

    def is_early(self, change: str) -> bool:
        """Return whether AWS would still be making a change whose end the program has not seen."""
        return self.clock() < self._ready_times.get(change, 0)

    def count(self, name: str, detail: str, quota: Hashable, limit: int) -> None:
        """Count a request against a quota of ``limit`` per second, and record a use of ``name`` above it.

        Raises:
            AwsError: ``ThrottlingException`` if strict mode refuses that use.
        """
        now = self.clock()
        with self._lock:
            start, count = self._windows.get(quota, (now, 0))
            if 0 <= now - start < 1:
                count += 1
            else:
                start = now
                count = 1
            self._windows[quota] = (start, count)

        if count > limit:
            self.use(name, detail, "ThrottlingException")
