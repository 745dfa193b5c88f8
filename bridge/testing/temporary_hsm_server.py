"""``hsmbridge temporary``: create HSMs for a program in another language, which sends requests through a pipe."""

from __future__ import annotations

import json
import os
import select
import time
from collections.abc import Hashable, Iterator, Mapping, Sequence
from contextlib import closing, suppress
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, NamedTuple, TextIO

from bridge.cluster import VARIABLE
from bridge.engine import HsmError, ReturnCode
from bridge.process_privacy import forget_secrets
from bridge.production.report_file import Rows
from bridge.testing.checks import parse_fail_on
from bridge.testing.daemon_starter import DaemonStarter
from bridge.testing.fixture_options import Shape
from bridge.testing.folder_cleanup import lock_folder, new_folder
from bridge.testing.hsm import TemporaryHsm
from bridge.testing.hsm_requests import Answer, HsmRequests, Parser
from bridge.testing.line_protocol import LineProtocol
from bridge.testing.network_access import install_library, open_endpoint
from bridge.testing.run_checks import RunChecks
from bridge.testing.run_report import RunReport
from bridge.testing.templates import key_of
from bridge.text import setting, words
from bridge.twin.key_files import PASSWORD_VARIABLES

_SECONDS_TO_DIE = 0.2  # a killed client's pipes close before the system shows that it has ended


def serve_hsms(requests: Iterator[str], responses: TextIO, parse_faults: Parser, parse_options: Parser) -> None:
    """Handle the requests that the help of ``hsmbridge temporary`` describes, then remove all remaining HSMs."""
    client = os.getppid()
    forget_secrets(but=PASSWORD_VARIABLES)
    # A program that names a cluster must get the new HSM too, not one of the developer's.
    os.environ.pop(VARIABLE, None)

    folder = new_folder("hsms-", None)
    lock_folder(folder)
    with closing(DaemonStarter(folder)) as daemons:
        server = _Server(requests, responses, parse_faults, parse_options, folder, daemons)
        server.protocol.serve_until()
        # The input also ends if the client is killed. Its run then stays unfinished.
        if setting("HSMBRIDGE_REPORT") and not server.has_just_reported and _is_still_there(client, responses):
            server.report.publish(server.open_rows())


def _is_still_there(client: int, responses: TextIO) -> bool:
    """Return whether the client outlives the end of its requests.

    The parent alone does not show that: it may be a script between the client and this command.
    """
    if os.getppid() == client:
        time.sleep(_SECONDS_TO_DIE)

    poll = select.poll()
    poll.register(responses, select.POLLOUT)
    has_no_reader = any(events & (select.POLLERR | select.POLLHUP) for _, events in poll.poll(0))
    return os.getppid() == client and not has_no_reader


class _Spare(NamedTuple):
    """An unused HSM with a running daemon, and the key of its shape."""

    key: Hashable
    hsm: TemporaryHsm


@dataclass
class _Server:
    requests: Iterator[str]
    responses: TextIO
    parse_faults: Parser
    parse_options: Parser
    folder: Path
    daemons: DaemonStarter
    hsms: dict[str, TemporaryHsm] = field(default_factory=dict)
    controls: dict[str, HsmRequests] = field(default_factory=dict)
    report: RunReport = field(default_factory=RunReport)
    checks: RunChecks = field(default_factory=RunChecks)
    spare: _Spare | None = None
    has_just_reported: bool = False
    last_key: Hashable = None
    expected: Shape | None = None  # the shape for which to make a spare

    def __post_init__(self) -> None:
        self.protocol = LineProtocol(self.requests, self.responses, self._handle, self._make_spare)

    def open_rows(self) -> Rows:
        """Return the uses of AWS's API, and of the HSMs that are not removed yet."""
        return [*self.checks.rows(), *(row for each in self.controls.values() for row in each.rows())]

    def _handle(self, line: str) -> Answer:
        name, more, rest = line.partition(" ")
        self.has_just_reported = name == "report"

        if name == "report":
            return {"text": self.report.publish(self.open_rows(), explained=self.checks.explained)}
        if name == "used":
            self.checks.add(json.loads(rest))
            return {}
        if name == "check":
            return self._check(words(rest))
        if not name or name.startswith("-"):
            return self._add_hsm(self.parse_options(words(line)))

        control = self._control(name)
        if more:
            return self._answer(control, words(rest))
        self._remove_hsm(name)
        return {}

    def _control(self, name: str) -> HsmRequests:
        if name not in self.controls:
            raise HsmError(ReturnCode.ARGUMENTS_BAD, f"There is no HSM {name!r}; the name is that of its folder.")
        return self.controls[name]

    def _answer(self, control: HsmRequests, request: Sequence[str]) -> Answer:
        match request:
            case ["watch"]:
                self.checks.watch(control)
                return {}
            case ["endpoint"]:
                endpoint = open_endpoint(control.home)
                return {"host": endpoint.host, "port": endpoint.port, "ca": str(endpoint.ca_file)}
            case ["pkcs11"]:
                return {"library": str(install_library(control.home))}
        return control.answer(request)

    def _check(self, arguments: Sequence[str]) -> Answer:
        match arguments:
            case [fail_on, test, own, *others]:
                allowed = [self._control(name) for name in others]
                return self.checks.check(test, parse_fail_on(fail_on), self._control(own), allowed)
        raise HsmError(ReturnCode.ARGUMENTS_BAD, "Write `check LEVEL TEST NAME`, with the name of the test's HSM.")

    def _add_hsm(self, options: Any) -> Answer:
        users = dict(login.partition("=")[::2] for login in options.pop("user", ()))
        hsm = self._new_hsm(options, users) if users else self._take_hsm(options)
        name = hsm.home.name
        self.hsms[name] = hsm
        self.controls[name] = HsmRequests(hsm.home, hsm.checkpoints, self.parse_faults, self.protocol.call_program)

        return {"home": str(hsm.home), "user": hsm.user, "password": hsm.password, "admin_password": hsm.admin_password}

    def _remove_hsm(self, name: str) -> None:
        self.daemons.kill(self.hsms[name].home)
        with self.hsms.pop(name):
            control = self.controls.pop(name)
            self.checks.forget(control)
            self.report.add(control.rows())

    def _take_hsm(self, shape: Shape) -> TemporaryHsm:
        key = key_of(shape)
        # Tests that have asked for a shape twice in a row are likely to do so again.
        if key is not None and key == self.last_key:
            self.expected = shape
        self.last_key = key

        spare = self.spare
        self.spare = None
        if spare is not None:
            if spare.key == key:
                return spare.hsm
            self.daemons.kill(spare.hsm.home)
            spare.hsm.close()
        return self._new_hsm(shape)

    def _make_spare(self) -> None:
        """Make the next test's HSM while the client runs this test."""
        shape = self.expected
        self.expected = None
        if shape is not None:
            with suppress(HsmError, OSError):  # the request that needs it reports the error
                hsm = self._new_hsm(shape)
                self.spare = _Spare(self.last_key, hsm)

    def _new_hsm(self, shape: Shape, users: Mapping[str, str] | None = None) -> TemporaryHsm:
        hsm = TemporaryHsm(self.folder, users, **shape)
        self.daemons.start(hsm.home)
        return hsm
