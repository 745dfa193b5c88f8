"""``hsmbridge temporary``: create HSMs for a program in another language, which sends requests through a pipe."""

from __future__ import annotations

import json
import os
from collections import Counter
from collections.abc import Collection, Iterator, Sequence
from contextlib import ExitStack, closing
from pathlib import Path
from typing import Any, TextIO

from bridge.client.machine_files import property_of
from bridge.cluster import VARIABLE
from bridge.engine import HsmError, ReturnCode
from bridge.engine.findings.observations import Observation
from bridge.production.declarations import Declarations
from bridge.production.judge import WITH_KEYS, FailOn
from bridge.production.report_file import observations_from_json
from bridge.properties.reading import read_properties
from bridge.properties.settings import Properties
from bridge.properties.switches import command_line
from bridge.server.threaded_daemon import prepare_process
from bridge.system.process_privacy import forget_secrets
from bridge.system.resources import allow_open_files
from bridge.testing.checks import Check, parse_fail_on
from bridge.testing.client_files import ClientFiles, library_note
from bridge.testing.failure_clues import ClueLog
from bridge.testing.hsm import TemporaryHsm
from bridge.testing.network_access import Endpoint, open_endpoint, serve_in_threads
from bridge.testing.policy import Policy
from bridge.testing.run_report import RunReport
from bridge.testing.servers.hsm_requests import Answer, HsmRequests, Parser
from bridge.testing.servers.line_protocol import LineProtocol
from bridge.testing.servers.other_sources import OtherSources
from bridge.text import words
from bridge.twin.key_files import PASSWORD_VARIABLES

_OPEN_FILES = 65536  # for all HSMs and their clients together
_FREE_FILES = 64  # what a new HSM needs, and what it must leave to the others


def serve_hsms(requests: Iterator[str], responses: TextIO, parse_faults: Parser, parse_options: Parser) -> None:
    """Handle the requests that the help of ``hsmbridge temporary`` describes, then remove all remaining HSMs."""
    forget_secrets(but=PASSWORD_VARIABLES)
    # A program that names a cluster must get the new HSM too, not one of the developer's.
    os.environ.pop(VARIABLE, None)
    prepare_process()
    allow_open_files(_OPEN_FILES)

    with closing(_Server(requests, responses, parse_faults, parse_options)) as server:
        server.serve()


class _ServedHsm:
    """An HSM of the client. Closing ``parts`` ends its daemon, and removes it."""

    def __init__(self, control: HsmRequests, hsm: TemporaryHsm, parts: ExitStack) -> None:
        self.control = control
        self.properties = hsm.properties
        self.fail_on = hsm.policy.fail_on
        self.parts = parts
        self.client = parts.enter_context(closing(ClientFiles(control.home, self.endpoint)))

    def serve(self, home: Path) -> None:
        self.parts.enter_context(closing(serve_in_threads(home)))

    def endpoint(self) -> Endpoint:
        """Return its address; serve it again if a test has stopped its daemon."""
        return open_endpoint(self.control.home, self.serve)


class _Server:
    def __init__(self, requests: Iterator[str], responses: TextIO, parse_faults: Parser, parse_options: Parser) -> None:
        self._protocol = LineProtocol(requests, responses, self._handle)
        self._parse_faults = parse_faults
        self._parse_options = parse_options
        self._hsms: dict[str, _ServedHsm] = {}
        self._report = RunReport()
        self._others = OtherSources()
        self._clues = ClueLog()
        self._explained: set[str] = set()  # the findings that have failed a test, with their remedies
        self._has_just_reported = False

    def serve(self) -> None:
        """Answer until the input ends. The run of a killed client stays unfinished."""
        self._protocol.serve_until()
        if self._report.is_kept and not self._has_just_reported and self._protocol.has_client():
            self._report.publish(self._of_open())

    def close(self) -> None:
        """Remove the remaining HSMs, even if one of them fails."""
        with ExitStack() as remaining:
            for hsm in self._hsms.values():
                remaining.push(hsm.parts)

    def _of_open(self) -> Counter[Observation]:
        """Return the observations of AWS's API, and of the HSMs that are not removed yet."""
        return sum((hsm.control.observations() for hsm in self._hsms.values()), self._others.all_of_aws())

    def _handle(self, line: str) -> Answer:
        name, more, rest = line.partition(" ")
        self._has_just_reported = name == "report"

        if name == "report":
            return {"text": self._report.publish(self._of_open(), explained=self._explained)}
        if name == "used":
            self._others.add_of_aws(observations_from_json(json.loads(rest)))
            return {}
        if name == "check":
            return self._check(words(rest))
        if name in ("clues", "clues-of-assertion"):
            waiting = sum((hsm.control.waiting() for hsm in self._hsms.values()), Counter[Observation]())
            test, *failure = words(rest) or [""]
            text = self._clues.text(test, " ".join(failure), waiting, self._explained, is_assertion=name != "clues")
            return {"text": text}
        if name == "properties":
            properties = read_properties(" ".join(words(rest)))
            self._report.follow(properties)
            return _for_java(properties)
        if not name or name.lstrip("'\"").startswith("-"):
            return self._add_hsm(self._parse_options(words(line)))

        hsm = self._hsm(name)
        if more:
            return self._answer(hsm, words(rest))
        self._remove_hsm(name)
        return {}

    def _hsm(self, name: str) -> _ServedHsm:
        if name not in self._hsms:
            raise HsmError(ReturnCode.ARGUMENTS_BAD, f"There is no HSM {name!r}; the name is that of its folder.")
        return self._hsms[name]

    def _answer(self, hsm: _ServedHsm, request: Sequence[str]) -> Answer:
        match request:
            case ["watch"]:
                self._others.watch(hsm.control)
                return {}
            case ["close"]:
                return self._close(hsm)
            case ["endpoint"]:
                endpoint = hsm.endpoint()
                return {"host": endpoint.host, "port": endpoint.port, "ca": str(endpoint.ca_file)}
            case ["pkcs11"]:
                return {"library": str(hsm.client.library)}
            case ["files", "own" | "chosen" as paths]:
                files = hsm.client.files(hsm.properties, at_chosen_paths=paths == "chosen")
                paths_by_property = {property_of(name): str(path) for name, path in files.items()}
                return {**paths_by_property, **_missing_library(hsm.properties)}
        return hsm.control.answer(request)

    def _check(self, arguments: Sequence[str]) -> Answer:
        match arguments:
            case [fail_on, test, own, *others]:
                allowed = [self._hsm(name).control for name in others]
                return self._judge(test, parse_fail_on(fail_on), self._hsm(own).control, allowed)
            case [fail_on, test]:
                of_aws = self._others.take_of_aws(test, Declarations())
                return self._verdict(test, parse_fail_on(fail_on), [of_aws])
        raise HsmError(ReturnCode.ARGUMENTS_BAD, "Write `check LEVEL TEST NAME`, with the name of the test's HSM.")

    def _close(self, hsm: _ServedHsm) -> Answer:
        """Remove an HSM, and judge what no check has. The other HSMs have their own tests."""
        own = hsm.control
        try:
            unjudged = [own.waiting(), self._others.take_of_aws(own.test, own.declarations)]
        finally:
            self._remove_hsm(own.home.name)
        return self._verdict(own.test, hsm.fail_on, unjudged)

    def _verdict(self, test: str, fail_on: FailOn, sources: Sequence[Counter[Observation]]) -> Answer:
        answer = Check(test, fail_on, [each.copy for each in sources]).answer()
        self._explained.update(answer.get("names", "").splitlines())
        return answer

    def _judge(self, test: str, fail_on: FailOn, own: HsmRequests, allowed: Collection[HsmRequests]) -> Answer:
        """Judge all that has happened since the last check, with the declarations of the test's own HSM.

        The answer has ``strayed`` if the test has worked with keys on an HSM that is not allowed: that is another
        cluster than the test describes, so its findings prove nothing.
        """
        of_hsms = self._others.take_of_hsms(test, own)
        taken = [own.take(test), self._others.take_of_aws(test, own.declarations), *of_hsms.values()]

        answer = dict(self._verdict(test, fail_on, taken))
        of_forbidden = (each for hsm in of_hsms.keys() - allowed for each in of_hsms[hsm])
        if fail_on is not FailOn.NEVER and any(each.name in WITH_KEYS for each in of_forbidden):
            answer["strayed"] = True
        return answer

    def _add_hsm(self, options: Any) -> Answer:
        self._require_free_files()
        users = dict(login.partition("=")[::2] for login in options.pop("user", ()))
        with ExitStack() as parts:
            hsm = TemporaryHsm(None, users, **options)
            parts.callback(hsm.remove)
            parts.enter_context(closing(serve_in_threads(hsm.home)))
            control = HsmRequests(
                hsm.home, hsm.checkpoints, self._parse_faults, self._protocol.call_program, self._clues
            )
            control.declare(hsm.policy.declarations)
            self._report.follow(hsm.properties)
            self._hsms[hsm.home.name] = _ServedHsm(control, hsm, parts.pop_all())

        logins = {"user": hsm.user, "password": hsm.password, "admin_password": hsm.admin_password}
        return {"home": str(hsm.home), **logins, **hsm.policy.as_answer()}

    def _require_free_files(self) -> None:
        """Refuse a further HSM before the requests of the others fail."""
        try:
            with ExitStack() as trial:
                for _ in range(_FREE_FILES):
                    trial.callback(os.close, os.open(os.devnull, os.O_RDONLY))
        except OSError:
            raise HsmError(
                ReturnCode.FUNCTION_FAILED,
                f"`hsmbridge temporary` has {len(self._hsms)} HSMs, and the system lets it open no files for another: "
                "close those of earlier tests, or raise the limit (ulimit -n).",
            ) from None

    def _remove_hsm(self, name: str) -> None:
        hsm = self._hsms.pop(name)
        with hsm.parts:
            self._others.forget(hsm.control)
            self._clues.add_of_removed(hsm.control.waiting())
            self._report.add(hsm.control.observations())


def _missing_library(properties: Properties) -> Answer:
    """Return what Java needs to explain the failure of a test; nothing if the library exists."""
    if note := library_note(properties):
        return {"library_note": note, "names_pkcs11": properties.names_pkcs11}
    return {}


def _for_java(properties: Properties) -> Answer:
    """Return what annotations can override, and the login of the environment."""
    login = {}
    if user := properties.environment_login:
        login = {"variable.HSM_USER": user, "variable.HSM_PASSWORD": properties.users[user]}

    return {
        "hsm_type": properties.hsm_type or "",
        "mode": properties.mode or "",
        "hsms": str(properties.hsms or ""),
        "twin": "\n".join(str(each.path) for each in properties.twin),
        "configure_jce": command_line("jce", properties.jce),
        **login,
        "wants_files": properties.wants_files,
        **Policy.of(properties).as_answer(),
    }
