"""Give the JVM in pytest's process the HSM of one test, and restore that JVM's providers afterwards."""

from __future__ import annotations

import functools
import os
from collections.abc import Sequence
from contextlib import AbstractContextManager, ExitStack, closing
from typing import TYPE_CHECKING, Any, NamedTuple

import jpype

from bridge.client.machine_files import property_of
from bridge.cluster import Cluster, Clusters, clusters_from_environment
from bridge.engine import HsmError
from bridge.engine.state.membership import HANDLES_PER_HSM
from bridge.jvm import host
from bridge.jvm.signals import handle_signals
from bridge.store.home.creation import FIRST_HANDLE
from bridge.testing.hsm import TemporaryHsm
from bridge.testing.patches import unpatched_call

if TYPE_CHECKING:
    from bridge.testing.plugin.moving_host import MovingHost


class _Fixture(NamedTuple):
    python: MovingHost
    java: Any


_fixtures: dict[str, _Fixture] = {}  # by production
_waiting: list[JvmLoan] = []  # for a JVM that the test may start


class JvmLoan(AbstractContextManager["JvmLoan"]):
    """Within the ``with`` block, Java's new providers get a test's HSM. It starts no JVM.

    The variables cannot do that, because a JVM keeps those that it has started with.
    """

    def __init__(
        self,
        hsm: TemporaryHsm,
        production: str,
        class_path: Sequence[str],
        *,
        is_marked: bool,
        skipped_handles: int = 0,
    ) -> None:
        """Prepare the loan.

        Args:
            production: names hsmbridge.properties and the twin; empty without that file. Tests with the same value
                share providers.
            is_marked: whether to replace a provider that the project has registered for the default HSM.
            skipped_handles: how many handles the HSM has left to the keys of earlier tests.
        """
        self._hsm = hsm
        self._production = production
        self._class_path = class_path
        self._is_marked = is_marked
        self._skipped_handles = skipped_handles
        self._java: Any = None
        self._provider: Any = None
        self._undo = ExitStack()

    def __enter__(self) -> JvmLoan:
        if jpype.isJVMStarted():
            self._begin_unless_own_hsm()
        else:
            _watch_start()
            _waiting.append(self)
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        """Restore the JVM's state from before the test. Closing twice is harmless."""
        _waiting.clear()
        self._undo.close()
        if self._is_served_by_start():
            host.stop()

    def provider(self) -> Any:
        """Start a JVM unless one runs, and return a provider that is logged in.

        Raises:
            HsmError, NoJdk: as :func:`bridge.jvm.start`.
        """
        _waiting.clear()
        host.ensure_jvm(classpath=self._class_path)
        host.prepare_jvm(self._class_path)
        if self._is_served_by_start():
            return host.start(self._hsm.home)

        if not host.loans:
            self._begin()
        if host.loans[-1].user is not None:
            return self._provider

        host.loans[-1] = host.loans[-1]._replace(user=self._hsm.user)
        self._provider = self._java.createProvider(self._hsm.user, self._hsm.password)
        return self._provider

    def _is_served_by_start(self) -> bool:
        served = host.served()
        return served is not None and served.home == self._hsm.home.resolve()

    @unpatched_call
    def _begin_unless_own_hsm(self) -> None:
        served = host.served()
        has_named_home = served is not None and served.is_named
        if has_named_home or os.environ.get("HSMBRIDGE_HOME") != str(self._hsm.home):
            return

        try:
            host.prepare_jvm(self._class_path)
        except HsmError:
            if self._is_marked:
                raise
            return  # the JVM has AWS's jar, but this test may need only the variables

        if jpype.JClass("io.hsmbridge.run.PytestEnvironment").hasChosenAnother():
            return

        if jpype.JClass("java.security.Security").getProvider("CloudHSM") is None:
            self._begin()
        elif self._is_marked:
            self.provider()

    def _begin(self) -> None:
        hsm = self._hsm
        handle_signals()
        clusters = self._undo.enter_context(closing(Clusters(Cluster(hsm.home), clusters_from_environment())))
        python, self._java = self._fixture(clusters)

        python.begin(clusters, {hsm.user: hsm.password, **hsm.properties.logins})
        self._undo.callback(python.end)

        # As under JUnit, hsmbridge.properties says whether production has the variables.
        has_variables = not self._production or hsm.properties.environment_login
        variables = hsm.login_variables if has_variables else {}
        self._java.begin(str(hsm.home), jpype.JClass("java.util.HashMap")(variables), self._is_of_earlier_test)
        self._undo.callback(self._end_in_java)
        for name, path in hsm.files.items():
            jpype.JClass("java.lang.System").setProperty(property_of(name), str(path))

        host.loans.append(host.Served(hsm.home.resolve(), None, None, self._undo.close))
        self._undo.callback(host.loans.clear)

    def _is_of_earlier_test(self, handle: int) -> bool:
        is_older = handle % HANDLES_PER_HSM < FIRST_HANDLE + self._skipped_handles
        return is_older and not self._hsm.checkpoints.began_with(handle)

    def _fixture(self, clusters: Clusters) -> _Fixture:
        from bridge.testing.plugin.moving_host import MovingHost

        if not self._production or self._production not in _fixtures:
            python = MovingHost(clusters)
            java = jpype.JClass("io.hsmbridge.fixture.PytestFixture")(python, bool(self._production))
            _fixtures[self._production] = _Fixture(python, java)
        return _fixtures[self._production]

    def _end_in_java(self) -> None:
        if not jpype.isJVMStarted():  # the test has shut it down
            return

        for name in self._hsm.files:
            jpype.JClass("java.lang.System").clearProperty(property_of(name))
        self._java.end()


@functools.cache
def _watch_start() -> None:
    def begin() -> None:
        while _waiting:
            _waiting.pop()._begin_unless_own_hsm()

    jpype.onJVMStart(begin)
