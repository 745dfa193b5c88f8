"""The HSM that pytest's fixture ``cloudhsm`` gives a test."""

from __future__ import annotations

from collections.abc import Callable
from functools import cached_property
from pathlib import Path
from typing import TYPE_CHECKING, Any, override

from bridge.client.machine_files import Files
from bridge.engine import Session
from bridge.engine.forwarding import ForwardingSession
from bridge.testing.fault_drills import FAULT_TIMEOUT, Outcome
from bridge.testing.hsm import JudgedHsm
from bridge.testing.patches import require_real_files, unpatched_call
from bridge.testing.plugin.machine import Machine
from bridge.testing.policy import Policy

if TYPE_CHECKING:
    from bridge.testing.network_access import Endpoint


class _UnpatchedSession(ForwardingSession):
    def __init__(self, session: Session) -> None:
        self._session = session

    @override
    @unpatched_call
    def _run(self, name: str, /, *arguments: Any, **keywords: Any) -> Any:
        member = getattr(self._session, name)
        if isinstance(getattr(Session, name), property):
            return member
        return member(*arguments, **keywords)


class MachineHsm(JudgedHsm):
    """An HSM that has the address and the files of a :class:`Machine`, and that a test's patches do not reach."""

    def __init__(self, machine: Machine, policy: Policy, **options: Any) -> None:
        """Create it with the options of :class:`TemporaryHsm`. Use it within :meth:`Machine.connected_to`."""
        __tracebackhide__ = True  # --showlocals would print passwords
        super().__init__(default_password=machine.password, accept=policy.declarations.accepted, **options)
        self._machine = machine

    @override
    @unpatched_call
    def _new_session(self) -> Session:
        return _UnpatchedSession(super()._new_session())

    @cached_property
    @override
    @unpatched_call
    def _endpoint(self) -> Endpoint:
        return self._machine.endpoint(self)

    @cached_property
    @override
    @unpatched_call
    def pkcs11_library(self) -> Path:
        """A PKCS#11 library that reaches this HSM, and afterwards those of the later tests. Windows has none."""
        library = self._open.enter_context(self._machine.new_library(self))
        self._machine.endpoint(self)
        return library

    @cached_property
    @override
    @unpatched_call
    def files(self) -> Files:
        """The machine's files, if the properties ask for them. The first read puts them at their chosen paths."""
        return self._machine.files(self, lambda: self.pkcs11_library, at_chosen_paths=True)

    @override
    def drill(self, name: str, program: Callable[[], object], patience: float = FAULT_TIMEOUT) -> Outcome:
        """Call a program during a fault and return the outcome. The program keeps its patches."""
        require_real_files("a drill")
        return super().drill(name, program, patience)

    @override
    @unpatched_call
    def close(self) -> None:
        """Remove the HSM. The machine's files stay. Closing twice is harmless."""
        super().close()

    @override
    def __exit__(self, *_: object) -> None:
        # Its test has been judged by now, so the observations need not be read once more.
        self.remove()

    reset = unpatched_call(JudgedHsm.reset)
    operations = unpatched_call(JudgedHsm.operations)
    fault = unpatched_call(JudgedHsm.fault)
    report = unpatched_call(JudgedHsm.report)
    observations = unpatched_call(JudgedHsm.observations)
