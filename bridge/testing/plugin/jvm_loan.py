"""Give the JVM in pytest's process the HSM of one test, and restore that JVM's providers afterwards."""

from __future__ import annotations

import functools
import os
from collections.abc import Sequence
from contextlib import AbstractContextManager, ExitStack, closing
from typing import Any

import jpype

from bridge.client.machine_files import property_of
from bridge.cluster import clusters_from_environment
from bridge.engine import HsmError
from bridge.jvm import host
from bridge.jvm.signals import handle_signals
from bridge.properties.settings import NO_PROPERTIES
from bridge.testing.hsm import TemporaryHsm
from bridge.testing.patches import unpatched_call
from bridge.testing.plugin.java_sessions import JavaSessions
from bridge.testing.plugin.lasting_hsm import LastingHsm

_waiting: list[JvmLoan] = []  # for a JVM that the test may start


class JvmLoan(AbstractContextManager["JvmLoan"]):
    """Within the ``with`` block, Java's new providers get a test's HSM. It starts no JVM.

    The variables cannot do that, because a JVM keeps those that it has started with.
    """

    def __init__(
        self, hsm: TemporaryHsm, class_path: Sequence[str], lasting: LastingHsm | None = None, is_marked: bool = False
    ) -> None:
        """Prepare the loan.

        Args:
            lasting: it keeps Java's sessions for later tests; None for an HSM of the project's own.
            is_marked: whether to replace a provider that the project has registered for the default HSM.
        """
        self._hsm = hsm
        self._class_path = class_path
        self._lasting = lasting
        self._has_file = hsm.properties is not NO_PROPERTIES
        self._is_marked = is_marked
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
        sessions = self._lasting.java if self._lasting else self._undo.enter_context(closing(JavaSessions(hsm.home)))
        sessions.clusters.name_homes(clusters_from_environment())
        self._undo.callback(sessions.rest)
        if sessions.fixture is None or not self._has_file:
            sessions.fixture = jpype.JClass("io.hsmbridge.fixture.PytestFixture")(sessions, self._has_file)
        self._java = sessions.fixture

        # As under JUnit, hsmbridge.properties says whether production has the variables.
        has_variables = not self._has_file or hsm.properties.environment_login
        variables = jpype.JClass("java.util.HashMap")(hsm.login_variables if has_variables else {})
        self._java.begin(str(hsm.home), variables, sessions.ended_keys.__contains__)
        self._undo.callback(self._end_in_java)
        for name, path in hsm.files.items():
            jpype.JClass("java.lang.System").setProperty(property_of(name), str(path))

        host.loans.append(host.Served(hsm.home.resolve(), None, None, self._undo.close))
        self._undo.callback(host.loans.clear)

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
