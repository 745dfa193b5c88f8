"""Making HSMs for a program in another language, which asks for them through a pipe."""

from __future__ import annotations

import json
import os
import sys
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, TextIO

from bridge.cluster import VARIABLE
from bridge.engine import HsmError, ReturnCode
from bridge.pkcs11 import INTERFACE
from bridge.privacy import forget_secrets
from bridge.production.report import lines
from bridge.server.daemon import Service, serve_in_background
from bridge.server.home_lock import LOG
from bridge.testing.findings import Rows, in_test, publish, rows_of
from bridge.testing.hsm import TemporaryHsm, keep, new_folder, remove_hsm
from bridge.text import strip_bom_and_newline, words

_IDLE_SECONDS = 300.0
"""After which a daemon ends that nobody could end: this process was killed."""

Parser = Callable[[Sequence[str]], Any]


def supply(requests: Iterator[str], answers: TextIO, faults_in: Parser, shape_in: Parser) -> None:
    """Answer requests as the help of ``hsmbridge temporary`` says, then remove all HSMs that are left.

    The parsers return what options mean to :meth:`TemporaryHsm.fault`, and to :class:`TemporaryHsm`.
    """
    forget_secrets()
    # Programs that name a cluster are to have the new HSM too, and not one of the developer's.
    os.environ.pop(VARIABLE, None)
    # In one folder, which is removed as a whole.
    folder = new_folder("hsms-", None)
    keep(folder)
    try:
        _Supply(requests, answers, faults_in, shape_in, folder).serve_until()
    finally:
        remove_hsm(folder)


class _Stopped(BaseException):
    """The end of a drill that the other side has given up."""


@dataclass
class _Supply:
    requests: Iterator[str]
    answers: TextIO
    faults_in: Parser
    shape_in: Parser
    folder: Path
    made: dict[str, TemporaryHsm] = field(default_factory=dict)
    uses: Rows = field(default_factory=list)

    def serve_until(self, *ends: str) -> str:
        """Answer requests until one begins with one of these words, and return that; empty at the end of the input."""
        for line in map(strip_bom_and_newline, self.requests):
            if line.startswith(ends):
                return line
            try:
                answer = self._answer(line)
            except (HsmError, OSError, ValueError, AssertionError) as error:
                answer = {"error": str(error)}
            print(json.dumps(answer), file=self.answers, flush=True)
        return ""

    def _answer(self, line: str) -> Mapping[str, object]:
        name, more, rest = line.partition(" ")
        if name == "report":
            return {"text": publish(sum(map(_uses_of, self.made.values()), self.uses), adding=True)}
        if name == "used":
            self.uses += json.loads(rest)
            return {}
        if not name or name.startswith("-"):
            hsm = TemporaryHsm(self.folder, **self.shape_in(words(line)))
            self.made[hsm.home.name] = hsm
            _serve(hsm.home)
            return {key: str(getattr(hsm, key)) for key in ("home", "user", "password", "admin_password")}
        if name not in self.made:
            raise HsmError(ReturnCode.ARGUMENTS_BAD, f"There is no HSM {name!r}; the name is that of its folder.")
        match words(rest):
            case [] if not more:
                with self.made.pop(name) as hsm:
                    self.uses += _uses_of(hsm)
            case ["report"]:
                return {"text": "\n".join(lines(self.made[name].report()))}
            case ["drill", drill]:
                with suppress(_Stopped):
                    done = self.made[name].drill(drill.lower().replace("_", "-"), self._call)
                    return vars(done) | {"errors": list(map(str, done.errors)), "sentence": str(done)}
            case options:
                self.made[name].fault(**self.faults_in(options))
        return {}

    def _call(self) -> None:
        """Have the program of a drill called; it may make requests meanwhile."""
        print(json.dumps({"call": True}), file=self.answers, flush=True)
        result, _, error = self.serve_until("returned", "threw", "stop").partition(" ")
        if result == "threw":
            raise ValueError(error)
        if result != "returned":
            raise _Stopped


def _uses_of(hsm: TemporaryHsm) -> Rows:
    # In a file, because an older command would refuse a request with the name.
    test = hsm.home / "test"
    return in_test(test.read_text("utf-8", "replace") if test.exists() else "", rows_of(hsm.home))


def _serve(home: Path) -> None:
    """Start a daemon from a copy of this process, which has loaded all that the daemon needs."""
    # One more process, because who starts a daemon holds its lock until it ends itself.
    starter = os.fork()
    if starter == 0:
        status = os.EX_SOFTWARE
        try:
            service = Service(idle_seconds=_IDLE_SECONDS, on_demand=True, interfaces={"pkcs11": INTERFACE})
            serve_in_background(home, service, lambda: None)
            status = os.EX_OK
        except HsmError as error:
            print(f"hsmbridge: {error.message}", file=sys.stderr, flush=True)
        finally:
            os._exit(status)
    if os.waitpid(starter, 0)[1] != 0:
        raise HsmError(
            ReturnCode.FUNCTION_FAILED, f"No daemon could be started for the HSM in {home}; see {LOG} there."
        )
